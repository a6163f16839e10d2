//! Where the eye should look: the row that the clock is in, and the rows that are *lit* (in colour, and not grey).
//!
//! While a run goes on, its latest event is lit and earlier steps are grey. At its end, the causes of the outcome are
//! lit again. Faults, timeouts, keys and effects keep their colour in any row.

use ratatui::Frame;
use ratatui::layout::Rect;
use retryscope_core::trace::{Message, MessageId};

use super::Stage;
use super::arrows::turns_at;
use super::diagram::{Diagram, Row};
use super::label::Label;
use crate::explain::causes::History;
use crate::stage::scene::Scene;
use crate::widgets::lines::cells;

#[derive(Default)]
pub(super) struct Focus {
    /// Whether nothing is grey, because the run has no cause to point at.
    is_all_lit: bool,
    rows: Vec<usize>,
    /// The messages in those rows. A slow one is lit along its whole path.
    messages: Vec<MessageId>,
}

/// The row that the clock is in. It moves on to a message's row as soon as that message starts to cross.
pub(super) fn present_row(diagram: &Diagram, scene: &Scene<'_>) -> usize {
    let row = diagram.row_at(scene.world.at);
    let now = scene.motion.max(scene.world.at);
    if diagram.rows.get(row).is_none_or(|row| row.is_event() && now <= row.until) {
        return row;
    }

    let next = (row + 1..diagram.rows.len()).find(|index| diagram.rows[*index].is_event());
    let is_crossing = |index: &usize| {
        let message = diagram.message_in(&diagram.rows[*index]).map(|id| scene.trace.message(id));
        message.is_some_and(|message| message.sent_at <= scene.world.at && turns_at(scene.trace, message) < now)
    };
    next.filter(is_crossing).unwrap_or(row)
}

impl Stage<'_> {
    pub(super) fn find_focus(&self) -> Focus {
        let rows = if self.scene.is_finished() { self.rows_of_causes() } else { Some(self.rows_of_latest_event()) };
        let Some(rows) = rows else { return Focus { is_all_lit: true, ..Focus::default() } };

        let messages = rows.iter().filter_map(|index| self.diagram.message_in(&self.diagram.rows[*index]));
        Focus { is_all_lit: false, messages: messages.collect(), rows }
    }

    fn rows_of_latest_event(&self) -> Vec<usize> {
        let so_far = self.diagram.rows.get(..=self.present).unwrap_or_default();
        let Some(latest) = so_far.iter().rfind(|row| row.is_event()) else { return Vec::new() };
        self.event_rows(|index, row| index <= self.present && (row.at == latest.at || row.until == latest.at))
    }

    /// The rows of the causes and of the ledger's entries, with the rows that lead up to them at the same instant.
    fn rows_of_causes(&self) -> Option<Vec<usize>> {
        let Scene { trace, world, causes, .. } = self.scene;
        let explained = if causes.is_empty() { History { trace, world }.explain().causes } else { causes.to_vec() };
        if explained.is_empty() {
            return None;
        }

        let places = explained.iter().filter_map(|cause| self.locate(cause.place));
        let mut times: Vec<_> = places.map(|(index, _)| self.diagram.rows[index].at).collect();
        times.extend(self.rows().filter(|(_, row)| row.ledger.is_some()).map(|(_, row)| row.at));
        Some(self.event_rows(|_, row| times.contains(&row.at)))
    }

    fn event_rows(&self, is_wanted: impl Fn(usize, &Row) -> bool) -> Vec<usize> {
        self.rows().filter(|(index, row)| row.is_event() && is_wanted(*index, row)).map(|(index, _)| index).collect()
    }

    pub(super) fn is_lit(&self, index: usize) -> bool {
        self.focus.is_all_lit || self.focus.rows.contains(&index)
    }

    /// Whether a message is still in flight, or crosses a lit row.
    pub(super) fn is_message_lit(&self, message: &Message) -> bool {
        let is_in_flight = message.arrives_at().is_some_and(|arrival| arrival > self.scene.world.at);
        is_in_flight || self.focus.is_all_lit || self.focus.messages.contains(&message.id)
    }

    /// The label of a row, in grey unless the row is lit.
    pub(super) fn toned(&self, label: Label, index: usize) -> Label {
        if self.is_lit(index) { label } else { label.faded() }
    }

    /// Marks the row of the present across `columns`, until the picture is finished.
    pub(super) fn draw_band(&self, frame: &mut Frame<'_>, columns: Rect) {
        if self.scene.is_finished() {
            return;
        }
        let band = self.line_of(columns, self.present).intersection(frame.area());
        for cell in cells(frame.buffer_mut(), band) {
            cell.set_style(self.scene.appearance.on_band(cell.style()));
        }
    }
}
