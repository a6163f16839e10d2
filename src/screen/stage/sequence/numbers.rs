//! The numbers of the causes, at the places on the stage where they happened.
//!
//! The Why screen lists the *causes* of an outcome. If the first is a lost response, the arrow of that response gets a
//! `1`.

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::style::Style;
use ratatui::text::Line;
use retryscope_core::lesson::Pane;
use retryscope_core::trace::{Event, EventKind};

use super::Stage;
use super::diagram::{AgentEntry, LedgerEntry};
use super::label::{Label, Rank};
use crate::explain::causes::StageAnchor;
use crate::theme::StyleRole;
use crate::widgets::lines::{capped_u16, put};

/// The columns of a number with its padding.
pub(super) const CAUSE_NUMBER_COLUMNS: u16 = 3;

impl Stage<'_> {
    /// Adds the numbers of the causes that happened in row `index` of a pane.
    pub(super) fn with_cause_numbers(&self, label: Label, index: usize, pane: Pane) -> Label {
        let is_in_person_column = pane == Pane::Agent && self.is_person_row(index);
        if is_in_person_column { label } else { self.with_numbers(label, index, pane) }
    }

    /// Adds the numbers to a label of the Person column. That column is not a `Pane`, so the cause is located in
    /// `Pane::Agent`, where `with_cause_numbers` skips it.
    pub(super) fn with_person_cause_numbers(&self, label: Label, index: usize) -> Label {
        if self.is_person_row(index) { self.with_numbers(label, index, Pane::Agent) } else { label }
    }

    fn with_numbers(&self, label: Label, index: usize, pane: Pane) -> Label {
        let style = self.scene.appearance.filled(StyleRole::Late);
        self.numbers_in(index, pane)
            .fold(label, |label, number| label.with_styled(Rank::Required, style, [format!(" {number} ")]))
    }

    /// Whether a row has a person's decision, and the Person column shows it.
    fn is_person_row(&self, index: usize) -> bool {
        let entry = self.diagram.rows.get(index).and_then(|row| row.agent).map(|cell| cell.entry);
        self.columns.person.is_some() && matches!(entry, Some(AgentEntry::PersonDecides { .. }))
    }

    pub(super) fn cause_number_in(&self, index: usize, pane: Pane) -> Option<usize> {
        self.numbers_in(index, pane).next()
    }

    /// Draws the number at the end of `words` again, after their row of the ledger was filled with one colour.
    pub(super) fn redraw_cause_number(&self, frame: &mut Frame<'_>, line: Rect, words: &Line<'_>, index: usize) {
        if let Some(number) = self.numbers_in(index, Pane::Ledger).last() {
            let x = line.x + capped_u16(words.width()).saturating_sub(CAUSE_NUMBER_COLUMNS);
            let appearance = self.scene.appearance;
            let style = Style { bg: appearance.dimmed().bg, ..appearance.filled(StyleRole::Late) };
            put(frame, (x, line.y), &format!(" {number} "), CAUSE_NUMBER_COLUMNS.into(), style);
        }
    }

    fn numbers_in(&self, index: usize, pane: Pane) -> impl Iterator<Item = usize> {
        let causes = self.scene.causes.iter().zip(1..);
        causes.filter(move |(cause, _)| self.locate(cause.place) == Some((index, pane))).map(|(_, number)| number)
    }

    /// The index of the row that shows a place, and its pane. `None` if the diagram does not include the place.
    pub(super) fn locate(&self, place: StageAnchor) -> Option<(usize, Pane)> {
        let mut rows = self.diagram.rows.iter();
        let index = match place {
            StageAnchor::Arrow(id) => rows.position(|row| self.diagram.message_in(row) == Some(id)),
            StageAnchor::Agent(event) => self.row_of_agent_event(&event),
            StageAnchor::Step(step) => rows.position(|row| match row.agent_entry() {
                Some(AgentEntry::Step(other) | AgentEntry::PersonDecides { step: other, .. }) => other == step,
                _ => false,
            }),
            StageAnchor::Sender(id) => {
                rows.position(|row| row.agent.is_some() && self.diagram.message_in(row) == Some(id))
            }
            StageAnchor::Service(id) => rows.rposition(|row| match row.ledger_entry() {
                Some(LedgerEntry::Event(event)) => event.message() == Some(id),
                _ => false,
            }),
            StageAnchor::Duplicate(id) => rows.position(|row| row.effect() == Some(id)),
        };
        let pane = match place {
            StageAnchor::Arrow(_) => Pane::Wire,
            StageAnchor::Agent(_) | StageAnchor::Step(_) | StageAnchor::Sender(_) => Pane::Agent,
            StageAnchor::Service(_) | StageAnchor::Duplicate(_) => Pane::Ledger,
        };
        Some((index?, pane))
    }

    /// The event's own row, or else its agent's first row at that time. For example, an SDK's retry after an error
    /// shares the row of that error.
    fn row_of_agent_event(&self, event: &Event) -> Option<usize> {
        let own_entry = match event.what {
            EventKind::Arrived(id) => AgentEntry::Received(id),
            what => AgentEntry::Event(what),
        };

        let mut shared_row = None;
        for (index, row) in self.diagram.rows.iter().enumerate() {
            if let Some(cell) = row.agent
                && cell.agent == event.agent
                && cell.at == event.at
            {
                if cell.entry == own_entry {
                    return Some(index);
                }
                shared_row.get_or_insert(index);
            }
        }
        shared_row
    }
}
