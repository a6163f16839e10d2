//! The mapping between times and columns.

use ratatui::layout::Rect;

use super::columns;
use crate::model::{SimDuration, TICK, Time};
use crate::runs::clock::ROUND;
use crate::trace::Trace;

/// The width of the rows' names.
pub(super) const NAME_COLUMNS: u16 = 9;
/// The columns that the playhead needs beside its time: its margins, its state, and marks that have pushed it aside.
const BESIDE_CLOCK: u16 = 7;
/// The most columns after the end of the scale.
const TAIL_MAX: u16 = 20;
const SPAN_MIN: u16 = 8;
/// The least distance between two labels of the scale, and the most that fit before its end.
const LABEL_PITCH_MIN: u16 = 11;
const LABELS_MAX: u16 = 5;

/// Columns are counted from that of time zero.
pub(super) struct Axis {
    /// The screen column of time zero.
    pub(super) x: u16,
    /// The column of `end`.
    pub(super) span: u16,
    /// All columns. Those after `span` hold the playhead and the last words.
    pub(super) width: u16,
    pub(super) end: Time,
}

impl Axis {
    /// `None` if the area is too small.
    pub(super) fn new(area: Rect, end: Time, trace: &Trace) -> Option<Self> {
        let before = NAME_COLUMNS + 2;
        let width = area.width.checked_sub(before)?;
        let longest_clock = if trace.observed().is_some() { whole_tick(end) + SimDuration::ms(1) } else { end };
        let duplicate = columns(&trace.scenario().task.effect().counted(2_u32)) + 2;
        let tail = (columns(&longest_clock.to_string()) + BESIDE_CLOCK).max(duplicate.min(TAIL_MAX));
        let span = width.checked_sub(tail)?;

        let end = if end == Time::ZERO { end + TICK } else { end };
        (span >= SPAN_MIN && area.height > 0).then_some(Self { x: area.x + before, span, width, end })
    }

    pub(super) fn column(&self, at: Time) -> u16 {
        u16::try_from(at.min(self.end).as_ms() * u64::from(self.span) / self.end.as_ms()).unwrap_or(self.span)
    }

    fn first_instant(&self, column: u16) -> Time {
        Time::from_ms((u64::from(column) * self.end.as_ms()).div_ceil(self.span.into()))
    }

    pub(super) fn last_instant(&self, column: u16) -> Time {
        self.first_instant(column + 1).back(SimDuration::ms(1))
    }

    /// The round times that the scale names.
    pub(super) fn labelled_times(&self) -> impl Iterator<Item = Time> {
        let end = self.end.as_ms();
        let pitch = u64::from(LABEL_PITCH_MIN.max(self.span / LABELS_MAX));
        let least = TICK.as_ms().min(end / 2).max(pitch * end / u64::from(self.span));
        let day = ROUND[ROUND.len() - 1];
        let step = ROUND.into_iter().find(|step| *step >= least).unwrap_or_else(|| least.next_multiple_of(day));
        (0..=end / step).map(move |index| Time::from_ms(index * step))
    }

    /// The time that a click in a column seeks to: that of its last event, or else the latest stop of the clock.
    pub(super) fn stop_in(&self, column: u16, events: Option<&Trace>) -> Time {
        if column == 0 {
            return Time::ZERO;
        }
        if column >= self.span {
            return self.end;
        }
        let last = self.last_instant(column);
        let event = events.and_then(|trace| trace.event_before(last + SimDuration::ms(1))).unwrap_or_default();
        if event >= self.first_instant(column) { event } else { event.max(whole_tick(last)) }
    }
}

pub(super) const fn whole_tick(at: Time) -> Time {
    Time::from_ms(at.as_ms() - at.as_ms() % TICK.as_ms())
}
