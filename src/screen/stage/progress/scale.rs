//! Converts between the times of a run and the columns of its progress bar.
//!
//! For example, if a run of 100 s has a bar with columns 0 to 10, then column 3 covers 00:30 to 00:39.999. A click in
//! that column *snaps* to its latest event, such as a charge at 00:33. Without an event, the click seeks to 00:39.

use ratatui::layout::Rect;
use retryscope_core::model::{SimDuration, TICK, Time};
use retryscope_core::trace::Trace;

use crate::runs::clock::tick_at_or_before;
use crate::widgets::lines::capped_u16;

/// The columns before the bar, which hold `▮▮ paused` or the summary's clock.
pub(super) const LABEL_COLUMNS: u16 = 11;
const COLUMNS_MIN: u16 = 8;

pub(super) struct Scale {
    /// The cells of the bar, without the texts on either side.
    pub(super) area: Rect,
    /// The time of the last column.
    pub(super) end: Time,
}

impl Scale {
    /// The bar in the last row of an area. `None` if there is no room for it.
    pub(super) fn new(area: Rect, end: Time) -> Option<Self> {
        // Times are divided by `end`, so it must not be zero.
        let end = if end == Time::ZERO { end + TICK } else { end };
        // The end time follows the bar, with a space on either side.
        let end_columns = capped_u16(end.to_string().len()) + 2;
        let width = area.width.checked_sub(LABEL_COLUMNS + end_columns)?;
        let area = Rect { x: area.x + LABEL_COLUMNS, width, ..area.rows().next_back()? };
        (width >= COLUMNS_MIN).then_some(Self { area, end })
    }

    fn last_column(&self) -> u64 {
        u64::from(self.area.width) - 1
    }

    pub(super) fn column(&self, at: Time) -> u16 {
        u16::try_from(at.min(self.end).as_ms() * self.last_column() / self.end.as_ms()).unwrap_or(0)
    }

    /// The latest time that [`Self::column`] maps to this column: 1 ms before the next column starts.
    pub(super) fn last_instant(&self, column: u16) -> Time {
        let next_column_start_ms = ((u64::from(column) + 1) * self.end.as_ms()).div_ceil(self.last_column());
        Time::from_ms(next_column_start_ms - 1).min(self.end)
    }

    /// Each cell of the bar, with the time that a click on it seeks to.
    pub(super) fn click_targets(&self, snap_to: Option<&Trace>) -> impl Iterator<Item = (Rect, Time)> {
        self.area.columns().zip(0..).map(move |(cell, column)| (cell, self.seek_time(column, snap_to)))
    }

    /// The time to which a click in `column` moves the clock. `snap_to` is the run to whose events the click snaps.
    fn seek_time(&self, column: u16, snap_to: Option<&Trace>) -> Time {
        if column == 0 {
            return Time::ZERO;
        }
        let column_end = self.last_instant(column);
        if column_end == self.end {
            return self.end;
        }

        let whole_second = tick_at_or_before(column_end);
        match snap_to.and_then(|trace| event_at_or_before(trace, column_end)) {
            Some(event_at) if self.column(event_at) == column => event_at,
            // The event is in an earlier column. Rounding down must not take the clock back past that event.
            Some(event_at) => whole_second.max(event_at),
            None => whole_second,
        }
    }
}

fn event_at_or_before(trace: &Trace, at: Time) -> Option<Time> {
    trace.event_before(at + SimDuration::ms(1))
}
