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
//!
//! The model's *words* are the argument that it rewords, here "March invoice". Each text is a [`Label`] with several
//! *forms*, of which the longest that fits is drawn.

use ratatui::Frame;
use ratatui::layout::{Margin, Rect};
use retryscope_core::internal::Argument;
use retryscope_core::model::text::width;
use retryscope_core::model::{AgentId, ArgsId, Time};

use super::diagram::{AgentEntry, ModelCall, Origin, RecordRow, Row};
use super::label::{Label, Rank, argument_forms};
use super::{Stage, row_options};
use crate::theme::StyleRole;
use crate::theme::symbols::{DOWN, LEFT, RIGHT, Stroke, UP};
use crate::widgets::geometry::split_at_column;
use crate::widgets::lines::{capped_u16, first_fitting, put, write};
use crate::widgets::pane::fill;

/// The record has the colour of keys.
pub(super) const RECORD_ROLE: StyleRole = StyleRole::Other;
/// The columns that an operation ID leaves for the words before it.
const COLUMNS_BEFORE_ID: usize = 10;
/// An operation ID is not shortened to less than this.
const ID_COLUMNS_MIN: usize = 10;
/// The columns of the frame on both sides, with its padding.
const FRAME_COLUMNS: usize = 4;
/// The piece of line between a corner and the words on an edge, as in `┗━ under`. It keeps the frame recognisable.
const EDGE_INDENT: u16 = 1;
/// The widest record. The rest of a wider column stays empty.
const COLUMNS_MAX: u16 = 56;

impl Stage<'_> {
    /// Whether this lesson page is about the record. The stage then leaves out details such as the model's error text.
    pub(super) fn is_about_record(&self) -> bool {
        self.compares_keys() && row_options(self.scene).draws_record_box
    }

    /// The words of one of the record's rows, without its frame.
    pub(super) fn record_label(&self, agent: AgentId, at: Time, row: RecordRow) -> Label {
        match row {
            RecordRow::Call(call) if self.is_replaced_by_record(agent, at, call) => {
                self.ignored_call_label(agent, call)
            }
            RecordRow::Call(call) => self.written_call_label(agent, call),
            RecordRow::Top(_) => self.empty_label().with(StyleRole::Title, ["harness saves", "saves"]),
            RecordRow::Saved(args) => self.saved_arguments_label(agent, args),
            RecordRow::Bottom => {
                let id = self.fitted_operation_id(agent);
                self.empty_label()
                    .with(StyleRole::Text, [format!("in its database, under {id}"), format!("under {id}"), id])
            }
        }
    }

    /// Whether the harness has resent its record in place of the reworded `call` that the model wrote at `at`.
    fn is_replaced_by_record(&self, agent: AgentId, at: Time, call: ModelCall) -> bool {
        let cells_of_agent = self.diagram.rows.iter().filter_map(|row| row.agent).filter(|cell| cell.agent == agent);
        let mut since_call = cells_of_agent.filter(|cell| (at..=self.scene.revealed_until()).contains(&cell.at));
        let origin_of_next_attempt = since_call.find_map(|cell| match cell.entry {
            AgentEntry::Attempt { origin, .. } => Some(origin),
            _ => None,
        });
        let resends_record = matches!(origin_of_next_attempt, Some(Origin::DrawnRecord { is_new: false, .. }));
        resends_record && self.is_reworded(agent, call)
    }

    /// Adds the words of an attempt that sends the record. `is_new` means that the record was saved in the rows above.
    pub(super) fn record_attempt_label(&self, label: Label, is_new: bool) -> Label {
        let label = self.with_word_harness(label);
        if is_new {
            label.with(StyleRole::Text, ["then sends it", "sends"])
        } else {
            label.with(StyleRole::Title, ["resends the saved call", "resends"])
        }
    }

    /// The agent's operation ID, short enough to follow a word or two in the Agent column.
    pub(super) fn fitted_operation_id(&self, agent: AgentId) -> String {
        let columns = usize::from(self.columns.agent_text().width).saturating_sub(COLUMNS_BEFORE_ID);
        self.shortened_operation_id(agent, columns.max(ID_COLUMNS_MIN))
    }

    /// For example, `acme  $49  "March invoice"`: the arguments that the ledger shows, then the model's first words.
    pub(super) fn saved_arguments_label(&self, agent: AgentId, args: ArgsId) -> Label {
        let trace = self.scene.trace;
        let word_forms = self.value_forms(agent, ModelCall { attempt: 1, args });
        let args = trace.args(args);

        let mut label = self.empty_label();
        let mut first_argument_columns = None;
        for argument in Argument::all(trace.task_of(agent).effect(), args) {
            // The words are added at the end, so they must not be listed here too.
            if word_forms.first().is_some_and(|whole| is_same_text(whole, &argument.value)) {
                continue;
            }

            // `$49.00` may shrink to `$49`.
            let mut forms = argument_forms(self.scene.appearance, &argument);
            if args.amount_cents().is_some()
                && let Some(whole_amount) = argument.value.strip_suffix(".00")
            {
                forms.push(whole_amount.to_owned());
            }

            if first_argument_columns.is_none() {
                first_argument_columns = forms.last().map(|shortest| width(shortest) + " ".len());
            }
            label = label.with_optional(Rank::High, StyleRole::Text, forms);
        }

        // The words matter most, because the retry changes them. They are shortened to make room for the first
        // argument, such as a recipient, but not for any other.
        let inner_columns = usize::from(self.columns.agent_text().width.min(COLUMNS_MAX)).saturating_sub(FRAME_COLUMNS);
        let beside_argument =
            word_forms.iter().find(|form| width(form) + first_argument_columns.unwrap_or(0) <= inner_columns);
        let alone = first_fitting(&word_forms, inner_columns);
        label.with(RECORD_ROLE, beside_argument.or(alone).or(word_forms.last()))
    }

    /// Draws a row of the record's frame with its words. Returns `false` for any other row.
    pub(super) fn draw_record_row(&self, frame: &mut Frame<'_>, index: usize, row: &Row, label: &Label) -> bool {
        let appearance = self.scene.appearance;
        let line = self.line_of(self.columns.agent_text(), index);
        let line = Rect { width: line.width.min(COLUMNS_MAX), ..line };
        let inside = line.inner(Margin::new(1, 0));
        // The words have a space on each side.
        let room = inside.width.saturating_sub(2);
        let [_, on_edge] = split_at_column(inside, EDGE_INDENT);

        match row.agent_entry() {
            Some(AgentEntry::Record(RecordRow::Top(key))) => {
                self.draw_record_edge(frame, line, DOWN);

                // The key is fitted first, beside the shortest title. The title then takes the remaining columns.
                let shortest_title = capped_u16(label.required_columns());
                let key_label = match key {
                    Some(key) => self.with_key_chip(self.empty_label(), Rank::High, key),
                    None => self.empty_label(),
                };
                let key_text = key_label.fit(room.saturating_sub(EDGE_INDENT + shortest_title));
                let key_columns = capped_u16(key_text.width());
                let title = label.clone().fit(room.saturating_sub(EDGE_INDENT + key_columns));
                write(frame, on_edge, &title.padded().line());
                write(frame, Rect { x: inside.right() - key_columns, width: key_columns, ..inside }, &key_text.line());
            }
            Some(AgentEntry::Record(RecordRow::Saved(_))) => {
                for x in [line.x, inside.right()] {
                    put(
                        frame,
                        (x, line.y),
                        appearance.line_symbol(Stroke::Heavy, UP | DOWN),
                        1,
                        appearance.style(RECORD_ROLE),
                    );
                }
                write(frame, inside, &label.clone().fit(room).padded().line());
            }
            Some(AgentEntry::Record(RecordRow::Bottom)) => {
                self.draw_record_edge(frame, line, UP);
                write(frame, on_edge, &label.clone().fit(room.saturating_sub(EDGE_INDENT)).padded().line());
            }
            _ => return false,
        }
        true
    }

    /// Draws the top edge if `vertical` is `DOWN`, the direction in which its corners turn, or the bottom edge if `UP`.
    fn draw_record_edge(&self, frame: &mut Frame<'_>, line: Rect, vertical: u8) {
        let appearance = self.scene.appearance;
        let style = appearance.style(RECORD_ROLE);
        fill(frame, line, appearance.line_symbol(Stroke::Heavy, LEFT | RIGHT), style);
        for (x, side) in [(line.x, RIGHT), (line.right() - 1, LEFT)] {
            put(frame, (x, line.y), appearance.line_symbol(Stroke::Heavy, vertical | side), 1, style);
        }
    }
}

/// Whether the model's words and an argument's value are the same text, although either may be quoted or cut.
fn is_same_text(words: &str, value: &str) -> bool {
    let words = words.trim_matches(['"', '…']);
    let value = value.trim_matches('"');
    !words.is_empty() && (value.starts_with(words) || words.starts_with(value.trim_end_matches("...")))
}
