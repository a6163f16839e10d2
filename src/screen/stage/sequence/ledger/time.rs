//! Does a ledger entry show its own time, and in which form?
//!
//! It does if the time axis, at the left of the stage, shows a different time for its row. For example, a request
//! leaves at 00:31, and the service handles it in the same row at 00:33.
//!
//! ```text
//! │ch_1 acme $49, key 25D8   00:33.250│   exact, in a wide column
//! │ch_1 acme $49.00    00:33│             otherwise rounded, as on the axis
//! │ch_1 $49  :33│                         shortened, if the words need the room
//! │no new charge at 00:33   │             with `at`, if the time is in the entry's second line
//! ```

use ratatui::Frame;
use ratatui::layout::Rect;
use retryscope_core::model::text::width;

use super::TimePosition;
use crate::stage::sequence::Stage;
use crate::stage::sequence::label::Label;
use crate::theme::{Glyph, StyleRole};
use crate::widgets::lines::{capped_u16, write_clipped, write_line};

/// The narrowest Ledger column that has room for exact times, such as `00:01.250`.
const EXACT_TIME_WIDTH_MIN: u16 = 36;

impl Stage<'_> {
    /// The time of a row's ledger entry. `None` if the axis already shows that time.
    pub(super) fn entry_time(&self, row_index: usize) -> Option<String> {
        let row = &self.diagram.rows[row_index];
        let at = row.ledger?.at;
        // In the row that playback has reached, the axis shows the running clock in place of the row's time. Once that
        // clock has passed the entry, the entry needs its own time.
        let axis_shows_clock = row_index == self.present_row && !self.scene.is_finished();
        let has_clock_passed_entry = axis_shows_clock && at < self.scene.snapshot.at;
        if at == row.at && !has_clock_passed_entry {
            return None;
        }

        // A narrow column has no room for the exact time. The time is then rounded as on the axis, so that an effect
        // never seems to precede its request.
        Some(if self.columns.ledger.width >= EXACT_TIME_WIDTH_MIN { at.to_string() } else { self.axis_time_text(at) })
    }

    /// Draws a time at the right end of a line, and returns the columns that remain before it. The time is shortened if
    /// it would leave the entry's words fewer than `word_columns_min`.
    pub(super) fn draw_time_at_right(
        &self,
        frame: &mut Frame<'_>,
        line: Rect,
        time: Option<String>,
        word_columns_min: usize,
    ) -> u16 {
        let Some(time) = time else { return line.width };
        let is_too_long = word_columns_min + " ".len() + time.len() > usize::from(line.width);
        let time = if is_too_long { self.shortened_time(time) } else { time };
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
            // On a phone, `00:33` becomes `:33`.
            [_minutes, seconds] if self.columns.is_for_phone => format!(":{seconds}"),
            _ => time,
        }
    }

    /// Draws an entry's second line. That line lies in the next row, for which the axis may show a later time. If there
    /// is room, the line reads `no new charge at 00:33`, which makes clear that 00:33 is the time of the entry.
    pub(super) fn draw_second_line_with_time(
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
        let free_columns = self.draw_time_at_right(frame, line, time, 0);
        write_line(frame, Rect { width: free_columns, ..line }, &label.fit_to_width(free_columns).into_line());
    }
}
