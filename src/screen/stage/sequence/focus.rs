//! Where the eye should look: the *present row*, which is highlighted across the stage, and the rows that are *in
//! focus* (in colour, not grey).
//!
//! While a run goes on, its latest event is in focus and earlier steps are grey. At its end, the causes of the outcome
//! are in focus. Faults, timeouts, keys and effects keep their colour in any row.

use ratatui::Frame;
use ratatui::layout::Rect;
use retryscope_core::model::Time;
use retryscope_core::trace::{Message, MessageId};

use super::Stage;
use super::arrows::starts_crossing_at;
use super::diagram::{Diagram, Row};
use super::label::Label;
use crate::explain::causes::RunHistory;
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

/// The index of the row to highlight.
///
/// This is normally the row that the clock's time falls in. But an arrow is animated before its message arrives. With a
/// latency of 2 s, a request that lands at 01:30 starts to cross its row at 01:28. That row is highlighted from 01:28,
/// so that the highlight is where the movement is.
pub(super) fn present_row(diagram: &Diagram, scene: &Scene<'_>) -> usize {
    let clock_row = diagram.row_at(scene.clock_time());
    // The clock advances in steps. Arrows move smoothly, so their time can be slightly ahead.
    let animated_now = scene.animated_at.max(scene.clock_time());
    let Some(row) = diagram.rows.get(clock_row) else { return clock_row };
    // An event's row can span some time, as from a request's departure to its arrival. Stay until that time is over.
    let is_event_in_progress = row.is_event() && animated_now <= row.until;
    if is_event_in_progress {
        return clock_row;
    }
    next_row_if_arrow_is_moving(diagram, scene, clock_row, animated_now).unwrap_or(clock_row)
}

/// The first event's row below `clock_row`, if its arrow has started to cross.
fn next_row_if_arrow_is_moving(
    diagram: &Diagram,
    scene: &Scene<'_>,
    clock_row: usize,
    animated_now: Time,
) -> Option<usize> {
    let next = (clock_row + 1..diagram.rows.len()).find(|index| diagram.rows[*index].is_event())?;
    let message = scene.trace.message(diagram.message_in(&diagram.rows[next])?);
    // A message is not drawn until the clock has reached its departure.
    let is_drawn = message.sent_at <= scene.clock_time();
    let is_moving = is_drawn && starts_crossing_at(scene.trace, message) < animated_now;
    is_moving.then_some(next)
}

impl Stage<'_> {
    pub(super) fn find_focus(&self) -> Focus {
        if self.scene.is_finished() { self.focus_on_causes() } else { self.focus_on(self.rows_of_latest_event()) }
    }

    fn focus_on(&self, rows: Vec<usize>) -> Focus {
        let messages = rows.iter().filter_map(|index| self.diagram.message_in(&self.diagram.rows[*index]));
        Focus::Only { messages: messages.collect(), rows }
    }

    /// The row of the latest event, and the rows above it that start or end at the same instant.
    fn rows_of_latest_event(&self) -> Vec<usize> {
        let so_far = self.diagram.rows.get(..=self.present_row).unwrap_or_default();
        let Some(latest) = so_far.iter().rfind(|row| row.is_event()) else { return Vec::new() };
        self.event_rows(|index, row| index <= self.present_row && (row.at == latest.at || row.until == latest.at))
    }

    /// The rows of the outcome's causes and of the ledger's entries. Any other event at the same time as one of those
    /// rows is included.
    fn focus_on_causes(&self) -> Focus {
        let Scene { trace, snapshot, causes, .. } = self.scene;
        // A scene lists its causes only if they are numbered on the stage. Otherwise they are worked out here.
        let causes = if causes.is_empty() { RunHistory { trace, snapshot }.explain().causes } else { causes.to_vec() };
        if causes.is_empty() {
            return Focus::Everything;
        }

        let locations = causes.iter().filter_map(|cause| self.locate_anchor(cause.anchor));
        let mut focused_times: Vec<_> = locations.map(|(index, _)| self.diagram.rows[index].at).collect();
        focused_times.extend(self.rows_in_view().filter(|(_, row)| row.ledger.is_some()).map(|(_, row)| row.at));
        self.focus_on(self.event_rows(|_, row| focused_times.contains(&row.at)))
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
        let is_in_flight = message.arrives_at().is_some_and(|arrival| arrival > self.scene.clock_time());
        match &self.focus {
            Focus::Everything => true,
            Focus::Only { messages, .. } => is_in_flight || messages.contains(&message.id),
        }
    }

    pub(super) fn grey_unless_in_focus(&self, label: Label, index: usize) -> Label {
        if self.is_row_in_focus(index) { label } else { label.faded() }
    }

    /// Highlights the present row across `columns`. A finished picture has no highlight.
    pub(super) fn mark_present_row(&self, frame: &mut Frame<'_>, columns: Rect) {
        if self.scene.is_finished() {
            return;
        }
        let band = self.row_area(columns, self.present_row).intersection(frame.area());
        for cell in row_cells(frame.buffer_mut(), band) {
            cell.set_style(self.scene.appearance.on_highlight_band(cell.style()));
        }
    }
}
