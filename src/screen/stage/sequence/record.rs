//! The record of a pinned key. The harness saves it before the first request, and finds it again for the model's retry.
//!
//! ```text
//! │ model writes "March invoice"   │
//! │ ┏━ harness saves ━━ key 25D8 ┓ │
//! │ ┃ acme  $49  "March invoice" ┃ │
//! │ ┗━ under invoice-7 ━━━━━━━━━━┛ │
//! │ harness then sends it          ├── key 25D8 ──▶
//! │ ◷ timed out                    │
//! │ model "Bill for March" ignored │
//! │ harness resends the saved call ├── key 25D8 ──▶
//! │   acme  $49  "March invoice"   │
//! ```

use ratatui::Frame;
use ratatui::layout::{Margin, Rect};
use retryscope_core::internal::Argument;
use retryscope_core::model::text::width;
use retryscope_core::model::{AgentId, ArgsId, Time};

use super::diagram::{AgentEntry, ModelCall, Origin, RecordRow, Row};
use super::label::{Label, Rank, argument_forms};
use super::{Stage, script};
use crate::theme::symbols::{DOWN, LEFT, RIGHT, Stroke, UP};
use crate::theme::{Glyph, StyleRole};
use crate::widgets::geometry::split;
use crate::widgets::lines::{capped_u16, first_fitting, put, tail, write};
use crate::widgets::pane::fill;

/// The record has the colour of keys.
pub(super) const ROLE: StyleRole = StyleRole::Other;
/// The columns that an operation ID leaves for the words before it.
const BEFORE_ID: usize = 10;
/// The columns of the frame on both sides, with its padding.
const FRAME_COLUMNS: usize = 4;
/// The widest record. The rest of a wider column stays empty.
const COLUMNS_MAX: u16 = 56;

impl Stage<'_> {
    /// Whether the record is the page's point. The picture then leaves out what would compete with it.
    pub(super) fn is_about_record(&self) -> bool {
        self.compares_keys() && script(self.scene).has_record
    }

    /// The words of one of the record's rows, without its frame.
    pub(super) fn record_label(&self, agent: AgentId, at: Time, row: RecordRow) -> Label {
        match row {
            RecordRow::Call(call) => self.written_label(agent, call, self.is_replaced(agent, at, call)),
            RecordRow::Top(_) => self.label().with(StyleRole::Title, ["harness saves", "saves"]),
            RecordRow::Saved(args) => self.saved_arguments_label(agent, args),
            RecordRow::Bottom => {
                let id = self.operation_id(agent);
                self.label().with(StyleRole::Text, [format!("in its database, under {id}"), format!("under {id}"), id])
            }
        }
    }

    /// Whether the picture shows the harness resending its record in place of a call with other words.
    fn is_replaced(&self, agent: AgentId, at: Time, call: ModelCall) -> bool {
        let own = self.diagram.rows.iter().filter_map(|row| row.agent).filter(|cell| cell.agent == agent);
        let mut since_call = own.filter(|cell| (at..=self.scene.revealed()).contains(&cell.at));
        let origin = since_call.find_map(|cell| match cell.entry {
            AgentEntry::Attempt { origin, .. } => Some(origin),
            _ => None,
        });
        matches!(origin, Some(Origin::Record { is_new: false, .. })) && self.is_reworded(agent, call)
    }

    /// An attempt that sends the record. `is_new` if that is drawn just above, with its key.
    pub(super) fn sending_label(&self, label: Label, is_new: bool) -> Label {
        let label = self.harness(label);
        if is_new {
            label.with(StyleRole::Text, ["then sends it", "sends"])
        } else {
            label.with(StyleRole::Title, ["resends the saved call", "resends"])
        }
    }

    /// Related IDs differ at their ends, so a long one loses its start.
    pub(super) fn operation_id(&self, agent: AgentId) -> String {
        let id = &self.scene.trace.task_of(agent).id;
        let room = usize::from(self.columns.agent_text().width).saturating_sub(BEFORE_ID).max(BEFORE_ID);
        if width(id) <= room {
            return id.to_string();
        }
        format!("{}{}", self.scene.appearance.glyph(Glyph::Ellipsis), tail(id, room - 1))
    }

    /// The saved arguments: those that the ledger shows too, and the model's first words.
    pub(super) fn saved_arguments_label(&self, agent: AgentId, args: ArgsId) -> Label {
        let trace = self.scene.trace;
        let words = self.value_forms(agent, ModelCall { attempt: 1, args });
        let args = trace.args(args);

        let mut label = self.label();
        let mut first_argument_columns = None;
        for argument in Argument::all(trace.task_of(agent).effect(), args) {
            if words.first().is_some_and(|whole| is_same_text(whole, &argument.value)) {
                continue;
            }

            let mut forms = argument_forms(self.scene.appearance, &argument);
            if args.amount_cents().is_some()
                && let Some(whole_amount) = argument.value.strip_suffix(".00")
            {
                forms.push(whole_amount.to_owned());
            }
            first_argument_columns = first_argument_columns.or(forms.last().map(|shortest| width(shortest) + 1));
            label = label.with_optional(Rank::High, StyleRole::Text, forms);
        }

        // The words are what the retry changes, so they give way only to the first argument, such as a recipient.
        let room = usize::from(self.columns.agent_text().width.min(COLUMNS_MAX)).saturating_sub(FRAME_COLUMNS);
        let beside_argument = words.iter().find(|form| width(form) + first_argument_columns.unwrap_or(0) <= room);
        let alone = first_fitting(&words, room);
        label.with(ROLE, beside_argument.or(alone).or(words.last()))
    }

    /// Draws a row of the record's frame with its words. Returns `false` for any other row.
    pub(super) fn draw_record_row(&self, frame: &mut Frame<'_>, index: usize, row: &Row, label: &Label) -> bool {
        let appearance = self.scene.appearance;
        let line = self.line_of(self.columns.agent_text(), index);
        let line = Rect { width: line.width.min(COLUMNS_MAX), ..line };
        let inside = line.inner(Margin::new(1, 0));
        let room = inside.width.saturating_sub(2);
        // A piece of line after the corner keeps the frame recognisable.
        let [_, on_edge] = split(inside, 1);

        match row.agent_entry() {
            Some(AgentEntry::Record(RecordRow::Top(key))) => {
                self.draw_record_edge(frame, line, DOWN);
                let shortest_title = capped_u16(label.required_columns());
                let chip = key.map_or_else(|| self.label(), |key| self.with_chip(self.label(), Rank::High, key));
                let chip = chip.fit(room.saturating_sub(shortest_title + 1));
                let chip_columns = capped_u16(chip.width());
                write(frame, on_edge, &label.clone().fit(room.saturating_sub(chip_columns + 1)).padded().line());
                write(frame, Rect { x: inside.right() - chip_columns, width: chip_columns, ..inside }, &chip.line());
            }
            Some(AgentEntry::Record(RecordRow::Saved(_))) => {
                for x in [line.x, inside.right()] {
                    put(frame, (x, line.y), appearance.stroke_of(Stroke::Heavy, UP | DOWN), 1, appearance.style(ROLE));
                }
                write(frame, inside, &label.clone().fit(room).padded().line());
            }
            Some(AgentEntry::Record(RecordRow::Bottom)) => {
                self.draw_record_edge(frame, line, UP);
                write(frame, on_edge, &label.clone().fit(room.saturating_sub(1)).padded().line());
            }
            _ => return false,
        }
        true
    }

    /// A horizontal edge, with corners that turn to the `vertical` side.
    fn draw_record_edge(&self, frame: &mut Frame<'_>, line: Rect, vertical: u8) {
        let appearance = self.scene.appearance;
        let style = appearance.style(ROLE);
        fill(frame, line, appearance.stroke_of(Stroke::Heavy, LEFT | RIGHT), style);
        for (x, side) in [(line.x, RIGHT), (line.right() - 1, LEFT)] {
            put(frame, (x, line.y), appearance.stroke_of(Stroke::Heavy, vertical | side), 1, style);
        }
    }
}

/// Whether the model's words and an argument's value are the same text, although either may be quoted or cut.
fn is_same_text(words: &str, value: &str) -> bool {
    let words = words.trim_matches(['"', '…']);
    let value = value.trim_matches('"');
    !words.is_empty() && (value.starts_with(words) || words.starts_with(value.trim_end_matches("...")))
}
