//! Lays out and draws the entries of the Ledger column. It shows only what the service did.
//!
//! ```text
//! 00:00  …  │▌ ch_1 acme $49, key 25D8    00:02 │   each effect starts a bar `▌`
//! 00:31  …  │▌ key 25D8 seen before       00:33 │
//!           │▌ no new charge                    │
//! ```
//!
//! An entry has one or two lines. Their text comes from [`effect`](super::effect) for an effect, and otherwise from
//! [`words`]. Each line is a [`Label`].
//!
//! An entry ends with its [time](Stage::entry_time), unless the axis already shows that time.

mod words;

use ratatui::Frame;
use ratatui::layout::Rect;
use retryscope_core::lesson::Pane;
use retryscope_core::model::text::width;
use retryscope_core::trace::EventKind;

use super::Stage;
use super::diagram::{LedgerEntry, Row};
use super::label::Label;
use super::numbers::CAUSE_NUMBER_COLUMNS;
use crate::theme::{Glyph, StyleRole};
use crate::widgets::lines::{capped_u16, replacing_modifiers, write_clipped, write_line};

/// The width of `25D8 seen before` with the padding around the key.
const SEEN_BEFORE_COLUMNS: u16 = 18;

/// The narrowest Ledger column that has room for exact times, such as `00:01.250`.
const EXACT_TIME_WIDTH_MIN: u16 = 36;

/// The text of an entry, in one or two lines.
///
/// Three kinds of entry can have a second line: an effect with a key, a duplicate, and a replayed effect. The diagram
/// reserves the next row for each of those, so a second line never covers another entry. Any other entry can move its
/// time to the next row if that row is free.
pub(super) struct LedgerEntryText {
    pub(super) first: Label,
    pub(super) second: Option<Label>,
    pub(super) time_position: TimePosition,
}

/// Where an entry's time goes. It leaves the first line only for lack of room.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum TimePosition {
    FirstLine,
    /// It continues the words if it can: `no new charge at 00:33`.
    SecondLine,
    /// It stays apart from a value of the task, because `2027-01-08 at 00:33` would read as one value.
    SecondLineEdge,
}

impl LedgerEntryText {
    pub(super) const fn one_line(first: Label) -> Self {
        Self { first, second: None, time_position: TimePosition::FirstLine }
    }
}

impl Stage<'_> {
    pub(super) fn draw_ledger(&self, frame: &mut Frame<'_>) {
        // Start one row above the view, because the second line of that row's entry may be in view.
        for row_index in self.first_row_in_view.saturating_sub(1)..self.row_indices_in_view().end {
            let Some(LedgerEntryText { first, second, time_position }) = self.ledger_entry(row_index) else { continue };
            let time = self.entry_time(row_index);
            let (time_in_first_line, time_in_second_line) =
                if time_position == TimePosition::FirstLine { (time, None) } else { (None, time) };
            self.draw_first_line(frame, row_index, first, time_in_first_line);

            let below = self.row_area(self.ledger_text_area(row_index), row_index + 1);
            // A second line without words may still hold the time.
            let second = second.unwrap_or_else(|| self.empty_label());
            self.draw_second_line_with_time(
                frame,
                below,
                self.grey_unless_in_focus(second, row_index),
                time_in_second_line,
                time_position,
            );
        }
    }

    /// The text of a row. `None` if the row has no entry, or the entry is still in the future.
    fn ledger_entry(&self, row_index: usize) -> Option<LedgerEntryText> {
        let row = self.diagram.rows.get(row_index)?;
        let Some(cell) = row.ledger else {
            // A run that was imported from a log may not record what a request did. The row then says so.
            return self.unknown_effect_label(row).map(LedgerEntryText::one_line);
        };
        if cell.at > self.scene.revealed_until() {
            return None;
        }

        // The words share their line with the time. On the Why screen, they may also share it with a cause number. Each
        // `+ 1` is the space before one of those.
        let number_columns =
            if self.lowest_cause_number_in(row_index, Pane::Ledger).is_some() { CAUSE_NUMBER_COLUMNS + 1 } else { 0 };
        let columns = self.ledger_text_area(row_index).width.saturating_sub(number_columns);
        let time_columns = self.entry_time(row_index).map_or(0, |time| capped_u16(time.len()) + 1);
        match cell.entry {
            LedgerEntry::Event(EventKind::ChargeExisted { charge } | EventKind::Committed { charge, .. }) => {
                let charge = self.scene.trace.ledger().get(charge.index())?;
                Some(self.effect_entry(row_index, charge, columns, time_columns))
            }
            // `key 25D8 seen before`, and below it `no new charge`
            LedgerEntry::Event(event @ EventKind::Replayed { charge: Some(charge), request }) => {
                let is_time_below = time_columns > 0 && columns < SEEN_BEFORE_COLUMNS + time_columns;
                Some(LedgerEntryText {
                    first: self.service_decision_label(event),
                    second: Some(self.no_new_effect_label(cell.agent, request, charge)),
                    time_position: if is_time_below { TimePosition::SecondLine } else { TimePosition::FirstLine },
                })
            }
            _ => {
                let first = self.non_effect_label(row)?;
                let is_cut_by_time =
                    time_columns > 0 && first.required_columns() > columns.saturating_sub(time_columns).into();
                let is_time_below = is_cut_by_time && self.is_ledger_free_below(row_index);
                let time_position = if is_time_below { TimePosition::SecondLine } else { TimePosition::FirstLine };
                Some(LedgerEntryText { first, second: None, time_position })
            }
        }
    }

    /// Whether the next row is in view, and has no entry of its own.
    pub(super) fn is_ledger_free_below(&self, row_index: usize) -> bool {
        let below = self.diagram.rows.get(row_index + 1);
        self.row_indices_in_view().contains(&(row_index + 1))
            && below.is_none_or(|row| row.ledger.is_none() && self.unknown_effect_label(row).is_none())
    }

    fn draw_first_line(&self, frame: &mut Frame<'_>, row_index: usize, label: Label, time: Option<String>) {
        let line = self.ledger_line(row_index);
        let label = self.with_cause_numbers(self.grey_unless_in_focus(label, row_index), row_index, Pane::Ledger);
        let time = time.map(|time| {
            let is_too_long = label.required_columns() + " ".len() + time.len() > usize::from(line.width);
            if is_too_long && self.axis_shows_entry_minute(row_index) { self.shortened_time(time) } else { time }
        });
        let free_columns = self.draw_time_at_right(frame, line, time);
        let words = label.fit_to_width(free_columns).into_line();
        write_line(frame, Rect { width: free_columns, ..line }, &words);

        // The whole line of a duplicate is red, except for the number that marks it as a cause of the outcome.
        if self.is_duplicate(&self.diagram.rows[row_index]) && !line.is_empty() {
            let padding = self.columns.ledger_padding();
            let padded_line = Rect { x: line.x - padding, width: line.width + 2 * padding, ..line };
            let red = replacing_modifiers(self.scene.appearance.style(StyleRole::Alarm));
            frame.buffer_mut().set_style(padded_line, red);
            self.redraw_cause_number(frame, line, &words, row_index);
        }
    }

    /// The line for a row's text in the Ledger column. Empty if the row is out of view.
    pub(super) fn ledger_line(&self, row_index: usize) -> Rect {
        self.row_area(self.ledger_text_area(row_index), row_index)
    }

    /// The Ledger column without the bars at its left, which stand for the effects up to this row.
    fn ledger_text_area(&self, row_index: usize) -> Rect {
        self.columns.ledger_text(self.effect_count_through_row(row_index))
    }

    pub(super) fn is_duplicate(&self, row: &Row) -> bool {
        row.effect().is_some_and(|effect| self.scene.trace.ledger()[effect.index()].nth > 1)
    }

    /// Whether the entry in a row goes on in the next row, with words or with its time. In a wide column, an entry
    /// may not need the line that is reserved for it.
    pub(super) fn has_second_line(&self, row_index: usize) -> bool {
        self.ledger_entry(row_index)
            .is_some_and(|entry| entry.second.is_some() || entry.time_position != TimePosition::FirstLine)
    }

    pub(super) fn continues_entry_above(&self, row_index: usize) -> bool {
        row_index > 0 && self.has_second_line(row_index - 1)
    }

    /// The time of a row's ledger entry. `None` if the axis already shows that time.
    ///
    /// For example, a request leaves at 00:31, and the service handles it in the same row at 00:33.
    ///
    /// ```text
    /// │ch_1 acme $49, key 25D8   00:33.250│   exact, in a wide column
    /// │ch_1 acme $49.00    00:33│             otherwise rounded, as on the axis
    /// │ch_1 $49  :33│                         shortened, if the words need the room
    /// │no new charge at 00:33   │             with `at`, if the time is in the entry's second line
    /// ```
    fn entry_time(&self, row_index: usize) -> Option<String> {
        let row = &self.diagram.rows[row_index];
        let at = row.ledger?.at;
        // Once the running clock has passed the entry, the entry needs its own time.
        let has_clock_passed_entry = self.axis_shows_clock_in(row_index) && at < self.scene.snapshot.at;
        if at == row.at && !has_clock_passed_entry {
            return None;
        }

        // A narrow column has no room for the exact time. The time is then rounded as on the axis, so that an effect
        // never seems to precede its request.
        Some(if self.columns.ledger.width >= EXACT_TIME_WIDTH_MIN { at.to_string() } else { self.axis_time_text(at) })
    }

    /// In the row that playback has reached, the axis shows the running clock in place of the row's time.
    fn axis_shows_clock_in(&self, row_index: usize) -> bool {
        !self.scene.is_finished() && row_index == self.clock_row()
    }

    fn axis_shows_entry_minute(&self, row_index: usize) -> bool {
        const MINUTE_MS: u64 = 60_000;

        let row = &self.diagram.rows[row_index];
        let on_axis = if self.axis_shows_clock_in(row_index) { self.scene.snapshot.at } else { row.at };
        row.ledger.is_some_and(|cell| cell.at.as_ms() / MINUTE_MS == on_axis.as_ms() / MINUTE_MS)
    }

    /// Draws a time at the right end of a line, and returns the columns that remain before it.
    fn draw_time_at_right(&self, frame: &mut Frame<'_>, line: Rect, time: Option<String>) -> u16 {
        let Some(time) = time else { return line.width };
        let x = line.right().saturating_sub(capped_u16(width(&time))).max(line.x);
        let style = self.scene.appearance.style(StyleRole::Dim);
        write_clipped(frame, (x, line.y), &time, (line.right() - x).into(), style);
        (x - line.x).saturating_sub(1)
    }

    /// Shortens a long time to its seconds. The viewer can read the hours and minutes on the axis.
    fn shortened_time(&self, time: String) -> String {
        match time.split(':').collect::<Vec<_>>()[..] {
            // `24:00:00.003` becomes `…:00.003`.
            [_hours, _minutes, seconds] => format!("{}:{seconds}", self.scene.appearance.glyph(Glyph::Ellipsis)),
            // `00:33` becomes `:33`.
            [_minutes, seconds] => format!(":{seconds}"),
            _ => time,
        }
    }

    /// Draws an entry's second line. That line lies in the next row, for which the axis may show a later time. If there
    /// is room, the line reads `no new charge at 00:33`, which makes clear that 00:33 is the time of the entry.
    fn draw_second_line_with_time(
        &self,
        frame: &mut Frame<'_>,
        line: Rect,
        label: Label,
        time: Option<String>,
        position: TimePosition,
    ) {
        if let Some(time) = &time
            && position == TimePosition::SecondLine
        {
            // Fit the words beside `00:33`. Add `at` only if it fits without shortening the words further.
            let words = label.clone().fit_to_width(line.width.saturating_sub(capped_u16(time.len()) + 1));
            let gap = if words.width() > 0 { " " } else { "" };
            let dated = words.text(StyleRole::Dim, format!("{gap}at {time}"));
            if dated.width() <= line.width.into() {
                return write_line(frame, line, &dated.into_line());
            }
        }

        // Otherwise `00:33` goes at the right edge: `no new charge  00:33`.
        let free_columns = self.draw_time_at_right(frame, line, time);
        write_line(frame, Rect { width: free_columns, ..line }, &label.fit_to_width(free_columns).into_line());
    }
}
