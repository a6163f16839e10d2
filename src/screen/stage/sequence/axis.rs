//! The time axis, titled Timeline. It is the Agent pane's left border, with the times to its left.
//!
//! ```text
//!  00:00   ┃   an event: heavy, and not to scale
//!  00:10   ┊   a wait: dashed, and to scale
//!  00:17   ●   the present (the clock)
//!          │   the future
//! ```
//!
//! The *gutter* is the column that holds the times.

use ratatui::Frame;
use ratatui::style::Style;
use retryscope_core::lesson::Pane;
use retryscope_core::model::Time;

use super::Stage;
use super::diagram::{Diagram, RowKind};
use crate::stage::scene::Scene;
use crate::theme::symbols::{DOWN, Stroke, UP};
use crate::theme::{Glyph, StyleRole};
use crate::widgets::lines::{capped_u16, write_clipped};

/// The least width of the stage at which the times have margins around them.
pub(super) const MARGINS_FROM_WIDTH: u16 = 70;
/// The three spaces and the sign in ` 00:17 » `. The `»` appears while playback fast-forwards a wait.
const MARGIN_COLUMNS: u16 = 4;
/// Even a narrow stage has room for the `»`.
const FAST_FORWARD_COLUMNS: u16 = 1;
/// The columns of `.000`.
const FRACTION_COLUMNS: u16 = 4;
/// A narrow stage shows the times of a run shorter than this as `0.125`. In whole seconds, many would read `00:00`.
const OMITS_MINUTES_BELOW: Time = Time::from_ms(10_000);
/// How many of a long run's first events decide whether it shows fractions.
const EVENTS_SAMPLED: usize = 64;

/// The width of the times, with their margins.
pub(super) fn width(diagram: &Diagram, scene: &Scene<'_>, stage_columns: u16) -> u16 {
    let time_width = whole_seconds_width(scene);
    if stage_columns < MARGINS_FROM_WIDTH {
        return time_width + FAST_FORWARD_COLUMNS;
    }
    time_width + MARGIN_COLUMNS + if needs_fractions(diagram, scene) { FRACTION_COLUMNS } else { 0 }
}

/// The width of the run's latest time without a fraction: 5 for `01:32`.
fn whole_seconds_width(scene: &Scene<'_>) -> u16 {
    capped_u16(whole_seconds(scene.picture_end).to_string().len())
}

/// Whether the axis needs fractions of a second.
fn needs_fractions(diagram: &Diagram, scene: &Scene<'_>) -> bool {
    // A live run is about to have fractions, and its columns should not move then.
    if !scene.trace.has_ended() {
        return true;
    }

    // The diagram of a long run holds only the part around the clock. Sample the run's first events instead, so that
    // the width stays the same while the stage scrolls.
    let is_part_of_long_run = diagram.starts_midway || diagram.ends_midway;
    if is_part_of_long_run {
        return (0..EVENTS_SAMPLED).filter_map(|index| scene.trace.event(index)).any(|event| has_fraction(event.at));
    }

    diagram.rows.iter().any(|row| match row.kind {
        RowKind::Event => has_fraction(row.at),
        RowKind::Wait(wait) => wait.axis_time.is_some_and(has_fraction),
        RowKind::Filler => false,
    })
}

fn has_fraction(at: Time) -> bool {
    whole_seconds(at) != at
}

const fn whole_seconds(at: Time) -> Time {
    Time::from_ms(at.as_ms() / 1_000 * 1_000)
}

impl Stage<'_> {
    /// The row down to which the axis and the other vertical lines are drawn. This is the clock's row, or a later row
    /// if the scene also shows the future.
    pub(super) fn last_reached_row(&self) -> usize {
        let last_revealed_row = self.diagram.row_at(self.scene.revealed_until());
        self.present_row.max(last_revealed_row)
    }

    /// The row with the clock. That is the present row, unless the clock would cover the earlier time of an event:
    ///
    /// ```text
    ///  00:00   ┃ attempt 1 ├── request 1 ──▶   the present row, while its request travels
    ///  00:01   ●
    /// ```
    pub(super) fn clock_row(&self) -> usize {
        let now = self.scene.clock_time();
        let would_cover_time = self.diagram.rows.get(self.present_row).is_some_and(|row| {
            row.is_event() && row.at < now && self.axis_time_text(row.at) != self.axis_time_text(now)
        });
        let below = self.present_row + 1;
        let is_free_below = self.row_indices_in_view().contains(&below)
            && self.diagram.rows.get(below).is_none_or(|row| !row.is_event() || row.at > self.scene.revealed_until());
        if would_cover_time && is_free_below { below } else { self.present_row }
    }

    fn draw_axis_title(&self, frame: &mut Frame<'_>) {
        let appearance = self.scene.appearance;
        let gutter = self.columns.gutter();
        let title = if usize::from(gutter.width) > "Timeline".len() { "Timeline" } else { "Time" };
        let style = if self.scene.is_pane_highlighted(Pane::Timeline) {
            appearance.filled(StyleRole::Highlight)
        } else {
            appearance.style(StyleRole::Title)
        };
        let row_above_times = gutter.y - 1;
        write_clipped(frame, (gutter.x, row_above_times), title, gutter.width.into(), style);
    }

    /// Draws the title, the times and the clock, and the axis itself in column `x`.
    pub(super) fn draw_axis(&self, frame: &mut Frame<'_>, x: u16) {
        self.draw_axis_title(frame);

        let appearance = self.scene.appearance;
        let gutter = self.columns.gutter();
        let dim_style = appearance.style(StyleRole::Dim);
        let last_reached_row = self.last_reached_row();
        let mut last_shown_time = None;
        for (index, row) in self.rows_in_view().take_while(|(index, _)| *index <= last_reached_row) {
            // Events that share a time show it once, but the start of an attempt shows it again.
            let is_new_time =
                last_shown_time.is_none_or(|shown| self.axis_time_text(shown) != self.axis_time_text(row.at));
            let time = match row.kind {
                RowKind::Event if is_new_time || row.opens_exchange_with_attempt() => Some(row.at),
                RowKind::Wait(wait) => wait.axis_time,
                RowKind::Event | RowKind::Filler => None,
            };
            if let Some(time) = time.filter(|time| *time <= self.scene.revealed_until()) {
                self.draw_time(frame, index, time, dim_style);
                last_shown_time = Some(time);
            }

            let is_top_margin = last_shown_time.is_none() && row.kind == RowKind::Filler;
            if !is_top_margin {
                let stroke = if row.wait().is_some() { Stroke::Dashed } else { Stroke::Heavy };
                let symbol = appearance.line_symbol(stroke, UP | DOWN);
                write_clipped(frame, (x, self.row_area(gutter, index).y), symbol, 1, dim_style);
            }
        }

        if !self.scene.is_finished() {
            self.draw_clock(frame, x);
        }
    }

    fn draw_clock(&self, frame: &mut Frame<'_>, x: u16) {
        let appearance = self.scene.appearance;
        let line = self.row_area(self.columns.gutter(), self.clock_row());
        // The clock's row may have scrolled out of view.
        if line.is_empty() {
            return;
        }
        let time = self.axis_time_text(self.scene.snapshot.at);
        let fast_forward = if self.scene.is_fast_forwarding { appearance.fast_forward_mark() } else { " " };
        let text =
            if self.gutter_margin() > 0 { format!(" {time} {fast_forward}") } else { format!("{time}{fast_forward}") };
        write_clipped(frame, (line.x, line.y), &text, line.width.into(), appearance.line_style(StyleRole::Cursor));
        write_clipped(frame, (x, line.y), appearance.glyph(Glyph::PLAYHEAD), 1, appearance.style(StyleRole::Title));
    }

    pub(super) fn draw_time(&self, frame: &mut Frame<'_>, index: usize, at: Time, style: Style) {
        if !self.scene.is_finished() && index == self.clock_row() {
            // The clock takes this place.
            return;
        }
        let line = self.row_area(self.columns.gutter(), index);
        let margin = self.gutter_margin();
        let text = self.axis_time_text(at);
        // Leave out a time that does not fit, because a clipped time would be misread.
        if text.len() < usize::from(line.width.saturating_sub(margin)) {
            write_clipped(frame, (line.x + margin, line.y), &text, text.len(), style);
        }
    }

    /// A time with the precision that the gutter has room for: `00:01.250`, `1.250` or `00:01`.
    pub(super) fn axis_time_text(&self, at: Time) -> String {
        if self.columns.gutter().width >= whole_seconds_width(self.scene) + MARGIN_COLUMNS + FRACTION_COLUMNS {
            return at.to_string();
        }
        let is_short = self.scene.picture_end < OMITS_MINUTES_BELOW && at < OMITS_MINUTES_BELOW;
        if is_short && needs_fractions(&self.diagram, self.scene) {
            return format!("{}.{:03}", at.as_ms() / 1_000, at.as_ms() % 1_000);
        }
        whole_seconds(at).to_string()
    }

    /// The blank columns before a time: one, or none on a narrow stage.
    pub(super) fn gutter_margin(&self) -> u16 {
        let has_margins = self.columns.gutter().width > whole_seconds_width(self.scene) + FAST_FORWARD_COLUMNS;
        has_margins.into()
    }
}
