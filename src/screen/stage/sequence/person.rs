//! The Person column. It shows when a person is asked, how long they wait, what they find and what they decide.
//!
//! ```text
//!   Agent           In flight       Ledger            Person
//! │ ◆ unknown     │               │               │ │ is asked         │
//! │               │               │               │ │ waits 10 s       │
//! │               │               │ no charge yet │◀┤ finds nothing    │
//! │ runs it again │◀╌╌╌╌╌╌╌╌╌╌╌╌╌╌│╌╌╌╌╌╌╌╌╌╌╌╌╌╌╌│╌┤ chooses "failed" │
//! ```
//!
//! A stage without room for the column has the person's rows in the Agent column.

use std::ops::Range;

use ratatui::Frame;
use ratatui::layout::Rect;
use retryscope_core::model::Time;
use retryscope_core::trace::steps::{self, HarnessStep, StepKind};
use retryscope_core::trace::{EventKind, Report, Trace};

use super::Stage;
use super::columns::text_area;
use super::diagram::{AgentEntry, Row, RowKind, WaitRow};
use super::label::{FieldRank, Label, padded_forms};
use crate::theme::StyleRole;
use crate::theme::symbols::{DOWN, LEFT, RIGHT, Stroke, UP};
use crate::widgets::lines::{precise_duration, write_clipped, write_line};
use crate::widgets::pane::PaneBorder;

pub(super) const PERSON_STYLE_ROLE: StyleRole = StyleRole::Unknown;
const WAIT_LINE_INDENT: u16 = 2;

/// Whether a person would be asked about an unknown outcome. They resolve the record of a pinned key, so
/// some agent must have such a key.
pub(super) fn takes_part(trace: &Trace) -> bool {
    let spec = trace.spec();
    spec.person_wait_time().is_some() && trace.agents().any(|agent| spec.key_source_of(agent).pin_options().is_some())
}

impl Stage<'_> {
    pub(super) fn draw_person(&self, frame: &mut Frame<'_>) {
        let Some(column) = self.columns.person else { return };
        PaneBorder { role: PERSON_STYLE_ROLE, ..PaneBorder::new(self.scene.appearance, "Person") }.draw(frame, column);

        let appearance = self.scene.appearance;
        let text = text_area(column);
        for (index, row) in self.rows_in_view() {
            let line = self.row_area(text, index);
            if let Some(label) = self.person_label(row) {
                let words = self.with_person_cause_numbers(label, index).fit_to_width(text.width).into_line();
                write_line(frame, line, &words);
                if let Some(target) = self.target_of_person_arrow(row) {
                    let span = Rect { x: target.right(), width: column.x - target.right(), ..line };
                    self.draw_arrow_of_person(frame, span);
                }
            } else if row.at <= self.scene.revealed_until() && self.is_person_waiting(row.at) {
                let dashes = appearance.line_symbol(Stroke::Dashed, UP | DOWN);
                let style = appearance.line_style(PERSON_STYLE_ROLE);
                write_clipped(frame, (line.x + WAIT_LINE_INDENT, line.y), dashes, 1, style);
            }
        }
    }

    /// The column that a row's arrow points at, if the row has an arrow.
    fn target_of_person_arrow(&self, row: &Row) -> Option<Rect> {
        match row.agent_entry()? {
            AgentEntry::PersonLooks(_) => Some(self.columns.ledger),
            AgentEntry::PersonDecides { runs_again: true, .. } => Some(self.columns.agent),
            _ => None,
        }
    }

    fn person_label(&self, row: &Row) -> Option<Label> {
        let trace = self.scene.trace;
        let now = self.scene.revealed_until();
        if let RowKind::Wait(WaitRow { from: previous_event_at, .. }) = row.kind {
            return self.person_wait_label(row, previous_event_at);
        }

        let cell = row.agent_cell.filter(|cell| cell.at <= now)?;
        match cell.entry {
            AgentEntry::Event(EventKind::Reported(Report::UnknownEscalate)) => {
                let is_asked =
                    steps::at(trace, cell.agent, cell.at).any(|step| matches!(step.kind, StepKind::WaitsForPerson(_)));
                is_asked.then(|| {
                    self.empty_label().with_required(PERSON_STYLE_ROLE, ["is asked to check", "is asked", "asked"])
                })
            }
            AgentEntry::PersonLooks(_) => {
                Some(self.empty_label().with_required(StyleRole::Text, action_forms(trace, cell.entry)))
            }
            AgentEntry::PersonDecides { .. } => {
                let forms = action_forms(trace, cell.entry);
                let style = self.scene.appearance.filled(PERSON_STYLE_ROLE);
                Some(self.empty_label().with_styled(FieldRank::Required, style, padded_forms(&forms)))
            }
            _ => None,
        }
    }

    /// `waits 10 s`, if a person is waiting and `row` is the one row that says so.
    fn person_wait_label(&self, row: &Row, previous_event_at: Time) -> Option<Label> {
        let wait = self.waits_of_person().find(|wait| wait.contains(&previous_event_at))?;
        if row != self.row_for_wait_label(wait.start)? {
            return None;
        }
        let now = self.scene.revealed_until();
        let is_in_future = wait.start > now || row.at > now;
        if is_in_future {
            return None;
        }

        // The whole length is shown before the wait is over. The person chose it in advance, so it gives nothing away.
        let duration = precise_duration(wait.end.since(wait.start));
        Some(self.empty_label().with_required(StyleRole::Title, [format!("waits {duration}"), duration]))
    }

    /// Between two events, the stage reserves one row for a label such as `waits 10 s`. This is the first such row in
    /// view after the person was asked.
    fn row_for_wait_label(&self, asked_at: Time) -> Option<&Row> {
        let mut rows = self.rows_in_view().map(|(_, row)| row);
        rows.find(
            |row| matches!(row.kind, RowKind::Wait(WaitRow { shows_duration: true, from, .. }) if from >= asked_at),
        )
    }

    fn is_person_waiting(&self, at: Time) -> bool {
        self.waits_of_person().any(|wait| wait.contains(&at))
    }

    /// When each wait of a person starts and ends.
    fn waits_of_person(&self) -> impl Iterator<Item = Range<Time>> {
        steps::all(self.scene.trace).iter().filter_map(|step| match step.kind {
            StepKind::WaitsForPerson(until) => Some(step.at..until),
            _ => None,
        })
    }

    /// The Agent column's label in a row in which the person looks or decides.
    pub(super) fn person_in_agent_column(&self, entry: AgentEntry) -> Option<Label> {
        let runs_again = matches!(entry, AgentEntry::PersonDecides { runs_again: true, .. });
        let has_person_column = self.columns.person.is_some();
        let label = self.empty_label();
        match (has_person_column, runs_again) {
            // On a phone, say `person reruns it`, because `person chooses "failed"` would shrink to `person failed`.
            (_, true) if self.columns.is_for_phone => Some(
                label
                    .with_required(StyleRole::Title, ["person"])
                    .with_required(PERSON_STYLE_ROLE, ["reruns it", "reruns", "redo"]),
            ),
            // `person finds nothing`, or `person chooses "failed"`
            (false, _) => Some(with_action(label, self.scene.trace, entry)),
            // The Person column has those words, so this column shows only what the agent does as a result.
            (true, true) => {
                Some(label.with_required(PERSON_STYLE_ROLE, ["runs the operation again", "runs it again", "again"]))
            }
            (true, false) => None,
        }
    }

    /// Draws an arrow from the person's border to the start of `span`. It passes behind the borders, and behind the
    /// vertical lines of slow messages.
    fn draw_arrow_of_person(&self, frame: &mut Frame<'_>, span: Rect) {
        let appearance = self.scene.appearance;
        let style = appearance.line_style(PERSON_STYLE_ROLE);
        for x in span.x + 1..span.right() {
            if frame.buffer_mut().cell((x, span.y)).is_some_and(|cell| cell.symbol() == " ") {
                write_clipped(frame, (x, span.y), appearance.line_symbol(Stroke::Dashed, LEFT | RIGHT), 1, style);
            }
        }
        write_clipped(frame, (span.x, span.y), appearance.arrowhead(LEFT), 1, style);
        write_clipped(frame, (span.right(), span.y), appearance.side_tee_symbol(Stroke::Light, LEFT), 1, style);
    }
}

/// Adds words such as `person finds ch_1` to a label outside the Person column.
pub(super) fn with_action(label: Label, trace: &Trace, entry: AgentEntry) -> Label {
    label
        .with_optional(FieldRank::High, StyleRole::Title, ["person"])
        .with_required(PERSON_STYLE_ROLE, action_forms(trace, entry))
}

/// The words for a person's look or decision, longest first.
fn action_forms(trace: &Trace, entry: AgentEntry) -> Vec<String> {
    match entry {
        AgentEntry::PersonLooks(Some(effect)) => {
            let id = trace.effect_id(effect);
            vec![format!("finds {id}"), "finds it".to_owned()]
        }
        AgentEntry::PersonLooks(None) => ["finds nothing", "finds none", "looks"].map(str::to_owned).into(),
        AgentEntry::PersonDecides {
            step: HarnessStep { kind: StepKind::PersonDecides { found, is_accepted }, .. },
            ..
        } => {
            // `found` is the effect that the person saw. The record does not accept every decision. For example, it
            // refuses "failed" while an attempt is in flight.
            let choice = if found.is_some() { "completed" } else { "failed" };
            if is_accepted {
                vec![
                    format!("chooses \"{choice}\""),
                    format!("says {choice}"),
                    format!("\"{choice}\""),
                    choice.to_owned(),
                ]
            } else {
                vec![format!("\"{choice}\" is refused"), "is refused".to_owned(), "refused".to_owned()]
            }
        }
        _ => Vec::new(),
    }
}
