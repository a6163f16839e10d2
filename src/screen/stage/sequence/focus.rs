//! Where the eye should look: the row that the clock is in, and the rows that are *in focus* (in colour, not grey).
//!
//! While a run goes on, its latest event is in focus and earlier steps are grey. At its end, the causes of the outcome
//! are in focus. Faults, timeouts, keys and effects keep their colour in any row.

use ratatui::Frame;
use ratatui::layout::Rect;
use retryscope_core::trace::{Message, MessageId};

use super::Stage;
use super::arrows::starts_crossing_at;
use super::diagram::{Diagram, Row};
use super::label::Label;
use crate::explain::causes::History;
use crate::stage::scene::Scene;
use crate::widgets::lines::row_cells;

pub(super) enum Focus {
    /// Nothing is grey, because the finished run has no cause to point at.
    Everything,
    /// These rows are in focus, and so are the messages in them, along their whole paths.
    Only { rows: Vec<usize>, messages: Vec<MessageId> },
}

impl Default for Focus {
    fn default() -> Self {
        Self::Only { rows: Vec::new(), messages: Vec::new() }
    }
}

/// The index of the row that the clock is in.
///
/// The clock moves on to a message's row as soon as the arrow starts to cross that row. With a latency of 2 s, the row
/// in which a late request lands at 01:30 is the present from 01:28 on.
pub(super) fn present_row(diagram: &Diagram, scene: &Scene<'_>) -> usize {
    let clock_row = diagram.row_at(scene.snapshot.at);
    // During playback, `animated_at` runs ahead of the clock by a part of a tick.
    let animated_now = scene.animated_at.max(scene.snapshot.at);
    let Some(row) = diagram.rows.get(clock_row) else { return clock_row };
    // Any row that is not an event is blank, or part of a wait.
    let is_event_in_progress = row.is_event() && animated_now <= row.until;
    if is_event_in_progress {
        return clock_row;
    }

    let next_event = (clock_row + 1..diagram.rows.len()).find(|index| diagram.rows[*index].is_event());
    let Some(next) = next_event else { return clock_row };
    let Some(id) = diagram.message_in(&diagram.rows[next]) else { return clock_row };
    let message = scene.trace.message(id);
    let has_started_to_cross =
        message.sent_at <= scene.snapshot.at && starts_crossing_at(scene.trace, message) < animated_now;
    if has_started_to_cross { next } else { clock_row }
}

impl Stage<'_> {
    pub(super) fn find_focus(&self) -> Focus {
        let rows = if self.scene.is_finished() { self.rows_of_causes() } else { Some(self.rows_of_latest_event()) };
        let Some(rows) = rows else { return Focus::Everything };

        let messages = rows.iter().filter_map(|index| self.diagram.message_in(&self.diagram.rows[*index]));
        Focus::Only { messages: messages.collect(), rows }
    }

    /// The row of the latest event, and the rows above it that start or end at the same instant.
    fn rows_of_latest_event(&self) -> Vec<usize> {
        let so_far = self.diagram.rows.get(..=self.present_row).unwrap_or_default();
        let Some(latest) = so_far.iter().rfind(|row| row.is_event()) else { return Vec::new() };
        self.event_rows(|index, row| index <= self.present_row && (row.at == latest.at || row.until == latest.at))
    }

    /// The rows of the causes and of the ledger's entries, with the rows that lead up to them at the same instant.
    /// `None` if the outcome has no causes.
    fn rows_of_causes(&self) -> Option<Vec<usize>> {
        let Scene { trace, snapshot, causes, .. } = self.scene;
        // A scene lists its causes only if they are numbered on the stage. Otherwise they are worked out here.
        let causes = if causes.is_empty() { History { trace, snapshot }.explain().causes } else { causes.to_vec() };
        if causes.is_empty() {
            return None;
        }

        let places = causes.iter().filter_map(|cause| self.locate(cause.place));
        let mut focused_times: Vec<_> = places.map(|(index, _)| self.diagram.rows[index].at).collect();
        focused_times.extend(self.rows_in_view().filter(|(_, row)| row.ledger.is_some()).map(|(_, row)| row.at));
        Some(self.event_rows(|_, row| focused_times.contains(&row.at)))
    }

    fn event_rows(&self, is_wanted: impl Fn(usize, &Row) -> bool) -> Vec<usize> {
        self.rows_in_view()
            .filter(|(index, row)| row.is_event() && is_wanted(*index, row))
            .map(|(index, _)| index)
            .collect()
    }

    pub(super) fn is_row_in_focus(&self, index: usize) -> bool {
        match &self.focus {
            Focus::Everything => true,
            Focus::Only { rows, .. } => rows.contains(&index),
        }
    }

    /// Whether a message is still in flight, or crosses a row in focus.
    pub(super) fn is_message_in_focus(&self, message: &Message) -> bool {
        let is_in_flight = message.arrives_at().is_some_and(|arrival| arrival > self.scene.snapshot.at);
        match &self.focus {
            Focus::Everything => true,
            Focus::Only { messages, .. } => is_in_flight || messages.contains(&message.id),
        }
    }

    pub(super) fn grey_unless_in_focus(&self, label: Label, index: usize) -> Label {
        if self.is_row_in_focus(index) { label } else { label.faded() }
    }

    /// Marks the row of the present across `columns`, until the picture is finished.
    pub(super) fn highlight_present_row(&self, frame: &mut Frame<'_>, columns: Rect) {
        if self.scene.is_finished() {
            return;
        }
        let band = self.line_of(columns, self.present_row).intersection(frame.area());
        for cell in row_cells(frame.buffer_mut(), band) {
            cell.set_style(self.scene.appearance.on_band(cell.style()));
        }
    }
}
