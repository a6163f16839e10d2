//! Numbered badges that mark where on the stage each cause of the outcome happened.
//!
//! The Why screen lists the *causes* of an outcome. If the first is a lost response, the arrow of that response gets a
//! `1` on a coloured background, a *badge*.
//!
//! A cause is located by its row and its [pane](crate::stage#terms).

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::style::Style;
use ratatui::text::Line;
use retryscope_core::lesson::Pane;
use retryscope_core::trace::{Event, EventKind};

use super::Stage;
use super::diagram::{AgentEntry, LedgerEntry};
use super::label::{FieldRank, Label};
use crate::explain::causes::StageAnchor;
use crate::theme::StyleRole;
use crate::widgets::lines::{capped_u16, write_clipped};

/// The columns of a number with its padding.
pub(super) const CAUSE_NUMBER_COLUMNS: u16 = 3;
const BADGE_COLOUR: StyleRole = StyleRole::WARNING;

impl Stage<'_> {
    /// Appends the numbers of the causes in a row to its label in the Agent, In flight or Ledger column.
    ///
    /// A person's decision is located in `Pane::Agent`. But a wide stage shows that person in a fourth column, Person,
    /// which is not a `Pane`. The decision's badge is then drawn in the Person column instead.
    pub(super) fn with_cause_numbers(&self, label: Label, row_index: usize, pane: Pane) -> Label {
        if pane == Pane::Agent && self.has_decision_in_person_column(row_index) {
            return label;
        }
        self.append_badges(label, self.numbers_in(row_index, pane))
    }

    /// Appends the numbers of the causes in a row to its label in the Person column.
    pub(super) fn with_person_cause_numbers(&self, label: Label, row_index: usize) -> Label {
        if !self.has_decision_in_person_column(row_index) {
            return label;
        }
        self.append_badges(label, self.numbers_in(row_index, Pane::Agent))
    }

    fn append_badges(&self, label: Label, numbers: impl Iterator<Item = usize>) -> Label {
        let style = self.scene.appearance.filled(BADGE_COLOUR);
        numbers.fold(label, |label, number| label.with_styled(FieldRank::Required, style, [format!(" {number} ")]))
    }

    fn has_decision_in_person_column(&self, row_index: usize) -> bool {
        let entry = self.diagram.rows.get(row_index).and_then(|row| row.agent_cell).map(|cell| cell.entry);
        self.columns.person.is_some() && matches!(entry, Some(AgentEntry::PersonDecides { .. }))
    }

    pub(super) fn lowest_cause_number_in(&self, row_index: usize, pane: Pane) -> Option<usize> {
        self.numbers_in(row_index, pane).next()
    }

    /// Restores the badge at the end of `words`, after a duplicate's whole line in the ledger was painted red.
    pub(super) fn redraw_cause_number(&self, frame: &mut Frame<'_>, line: Rect, words: &Line<'_>, row_index: usize) {
        if let Some(number) = self.numbers_in(row_index, Pane::Ledger).last() {
            let x = line.x + capped_u16(words.width()).saturating_sub(CAUSE_NUMBER_COLUMNS);
            let appearance = self.scene.appearance;
            // A badge is in reverse video, so a red background would turn its digit red. The dimmed style has the
            // theme's normal background.
            let normal_background = appearance.dimmed().bg;
            let style = Style { bg: normal_background, ..appearance.filled(BADGE_COLOUR) };
            write_clipped(frame, (x, line.y), &format!(" {number} "), CAUSE_NUMBER_COLUMNS.into(), style);
        }
    }

    fn numbers_in(&self, row_index: usize, pane: Pane) -> impl Iterator<Item = usize> {
        let causes = self.scene.causes.iter().zip(1..);
        causes
            .filter(move |(cause, _)| self.locate_anchor(cause.anchor) == Some((row_index, pane)))
            .map(|(_, number)| number)
    }

    /// The index of the row that shows an anchor, and its pane. `None` if the diagram does not include the anchor.
    pub(super) fn locate_anchor(&self, anchor: StageAnchor) -> Option<(usize, Pane)> {
        let mut rows = self.diagram.rows.iter();
        let row_index = match anchor {
            StageAnchor::Arrow(id) => rows.position(|row| self.diagram.message_in(row) == Some(id)),
            StageAnchor::Agent(event) => self.row_of_agent_event(&event),
            // An action of the harness or a person, such as `harness BLOCKS the repeat`.
            StageAnchor::Step(step) => rows.position(|row| match row.agent_entry() {
                Some(AgentEntry::HarnessWithholds(other) | AgentEntry::PersonDecides { step: other, .. }) => {
                    other == step
                }
                _ => false,
            }),
            // The agent's entry from which a request leaves, such as `attempt 2`.
            StageAnchor::Sender(id) => {
                rows.position(|row| row.agent_cell.is_some() && self.diagram.message_in(row) == Some(id))
            }
            // One request can have several entries in the ledger: the service starts processing it, and then crashes.
            // This anchor means the last of them, so search from the bottom.
            StageAnchor::Service(id) => rows.rposition(|row| match row.ledger_entry() {
                Some(LedgerEntry::Event(event)) => event.message() == Some(id),
                _ => false,
            }),
            StageAnchor::Duplicate(id) => rows.position(|row| row.effect() == Some(id)),
        };
        let pane = match anchor {
            StageAnchor::Arrow(_) => Pane::InFlight,
            StageAnchor::Agent(_) | StageAnchor::Step(_) | StageAnchor::Sender(_) => Pane::Agent,
            StageAnchor::Service(_) | StageAnchor::Duplicate(_) => Pane::Ledger,
        };
        Some((row_index?, pane))
    }

    /// The event's own row, or else its agent's first row at that time. For example, an SDK's retry after an error
    /// shares the row of that error.
    fn row_of_agent_event(&self, event: &Event) -> Option<usize> {
        let own_entry = match event.what {
            EventKind::Arrived(id) => AgentEntry::Received(id),
            what => AgentEntry::Event(what),
        };

        let mut shared_row = None;
        for (row_index, row) in self.diagram.rows.iter().enumerate() {
            if let Some(cell) = row.agent_cell
                && cell.agent == event.agent
                && cell.at == event.at
            {
                if cell.entry == own_entry {
                    return Some(row_index);
                }
                shared_row.get_or_insert(row_index);
            }
        }
        shared_row
    }
}
