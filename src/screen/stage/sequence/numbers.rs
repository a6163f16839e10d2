//! The numbers of the causes, at the places on the stage where they happened.

use ratatui::Frame;
use ratatui::layout::Rect;
use ratatui::style::Style;
use ratatui::text::Line;
use retryscope_core::lesson::Pane;

use super::Stage;
use super::diagram::{AgentEntry, LedgerEntry, Row};
use super::label::{Label, Rank};
use crate::explain::causes::Place;
use crate::theme::StyleRole;
use crate::trace::EventKind;
use crate::widgets::lines::{extent, put};

/// The columns of a number with its padding.
pub(super) const NUMBER_COLUMNS: u16 = 3;

impl Stage<'_> {
    /// Adds the numbers of the causes in a row and a column to its label.
    pub(super) fn numbered(&self, label: Label, index: usize, pane: Pane) -> Label {
        let is_in_person_column = pane == Pane::Agent && self.is_person_row(index);
        if is_in_person_column { label } else { self.with_numbers(label, index, pane) }
    }

    /// The same for the Person column, whose rows count as the agent's.
    pub(super) fn numbered_for_person(&self, label: Label, index: usize) -> Label {
        if self.is_person_row(index) { self.with_numbers(label, index, Pane::Agent) } else { label }
    }

    fn with_numbers(&self, label: Label, index: usize, pane: Pane) -> Label {
        let style = self.scene.appearance.filled(StyleRole::Late);
        self.numbers_in(index, pane)
            .fold(label, |label, number| label.with_styled(Rank::Required, style, [format!(" {number} ")]))
    }

    fn is_person_row(&self, index: usize) -> bool {
        let entry = self.diagram.rows.get(index).and_then(|row| row.agent).map(|cell| cell.entry);
        self.columns.person.is_some() && matches!(entry, Some(AgentEntry::PersonDecides { .. }))
    }

    pub(super) fn number_in(&self, index: usize, pane: Pane) -> Option<usize> {
        self.numbers_in(index, pane).next()
    }

    /// Draws the number at the end of `words` again, after their row of the ledger was filled with one colour.
    pub(super) fn restore_number(&self, frame: &mut Frame<'_>, line: Rect, words: &Line<'_>, index: usize) {
        if let Some(number) = self.numbers_in(index, Pane::Ledger).last() {
            let x = line.x + extent(words.width()).saturating_sub(NUMBER_COLUMNS);
            let appearance = self.scene.appearance;
            let style = Style { bg: appearance.dimmed().bg, ..appearance.filled(StyleRole::Late) };
            put(frame, (x, line.y), &format!(" {number} "), NUMBER_COLUMNS.into(), style);
        }
    }

    fn numbers_in(&self, index: usize, pane: Pane) -> impl Iterator<Item = usize> {
        let causes = self.scene.causes.iter().zip(1..);
        causes.filter(move |(cause, _)| self.locate(cause.place) == Some((index, pane))).map(|(_, number)| number)
    }

    /// The row and the column of a place.
    pub(super) fn locate(&self, place: Place) -> Option<(usize, Pane)> {
        let rows = &self.diagram.rows;
        let entry = |row: &Row| row.ledger.map(|cell| cell.entry);
        match place {
            Place::Arrow(id) => {
                Some((rows.iter().position(|row| self.diagram.message_in(row) == Some(id))?, Pane::Wire))
            }
            Place::Agent(event) => {
                let entry = |row: &Row| {
                    let cell = row.agent.filter(|cell| cell.agent == event.agent && cell.at == event.at);
                    cell.map(|cell| cell.entry)
                };
                let own = match event.what {
                    EventKind::Arrived(id) => AgentEntry::Received(id),
                    what => AgentEntry::Event(what),
                };
                // An SDK's retry after an error shares the row of that error.
                let shared = || rows.iter().position(|row| entry(row).is_some());
                Some((rows.iter().position(|row| entry(row) == Some(own)).or_else(shared)?, Pane::Agent))
            }
            Place::Step(step) => {
                let is_there = |row: &Row| match row.agent.map(|cell| cell.entry) {
                    Some(AgentEntry::Step(other) | AgentEntry::PersonDecides { step: other, .. }) => other == step,
                    _ => false,
                };
                Some((rows.iter().position(is_there)?, Pane::Agent))
            }
            Place::Sender(id) => {
                let is_there = |row: &Row| row.agent.is_some() && self.diagram.message_in(row) == Some(id);
                Some((rows.iter().position(is_there)?, Pane::Agent))
            }
            Place::Service(id) => {
                let is_there =
                    |row: &Row| matches!(entry(row), Some(LedgerEntry::Event(event)) if event.message() == Some(id));
                Some((rows.iter().rposition(is_there)?, Pane::Ledger))
            }
            Place::Duplicate(id) => Some((rows.iter().position(|row| row.effect() == Some(id))?, Pane::Ledger)),
        }
    }
}
