//! The bars down the Ledger column: one for each effect, and one for work that the service has not finished.
//!
//! ```text
//! │  starts processing   │
//! │  ┃ works 150 s       │
//! │▌ ch_1 acme $49       │
//! │▌▌ch_2 $49 DUPLICATE  │
//! ```
//!
//! The column has room for only a few bars of effects. Any further effects share the last bar, which turns red if one
//! of them is a duplicate.
//!
//! The [terms of the stage](super#terms) include *diagram* and *view*.

use ratatui::Frame;
use ratatui::layout::Rect;
use retryscope_core::model::{SimDuration, Time};
use retryscope_core::trace::EventKind;
use retryscope_core::trace::world::Charge;

use super::Stage;
use super::diagram::{LedgerEntry, Row};
use crate::theme::StyleRole;
use crate::theme::symbols::{DOWN, Stroke, UP};
use crate::widgets::geometry::split_at_column;
use crate::widgets::lines::{capped_u16, precise_duration, short_duration, write_clipped, write_line};

/// To colour the shared last bar, the effects above the view are searched for a duplicate. Only this many of the latest
/// effects are searched, which limits the cost of a frame.
const SEARCHED_EFFECTS_MAX: usize = 64;
/// The most bars of work side by side. Further requests share the last bar.
const WORK_BARS_MAX: usize = 3;

impl Stage<'_> {
    /// Draws each effect's bar from its entry down to the last row that playback has reached. An effect keeps its bar
    /// after its entry has scrolled out of view.
    pub(super) fn draw_effect_bars(&self, frame: &mut Frame<'_>, area: Rect) {
        let appearance = self.scene.appearance;
        let last_row = self.last_reached_row();
        // A ledger entry can wrap onto the next row. The bars then run beside both of its lines.
        let bottom_of_bars = if self.has_second_line(last_row) { last_row + 1 } else { last_row };

        let mut bars = self.bars_from_above_view(area.width.into());
        for (index, row) in self.rows_in_view().take_while(|(index, _)| *index <= bottom_of_bars) {
            if let Some(effect) = self.revealed_effect(row) {
                bars.add(effect);
            }
            let line = self.row_area(area, index);
            for (x, role) in (line.x..).zip(&bars.roles) {
                write_clipped(frame, (x, line.y), appearance.effect_bar(), 1, appearance.without_emphasis(*role));
            }
        }
    }

    /// At most `capacity` bars, for the effects whose entries have scrolled out of view.
    fn bars_from_above_view(&self, capacity: usize) -> Bars {
        let ledger = self.scene.trace.ledger();
        // Effects from before the run have `nth` 0, come first and get no bars.
        let pre_existing = ledger.partition_point(|effect| effect.nth == 0);
        let made_in_run = &ledger[pre_existing..];

        let count_above = self.diagram.totals_above_row(self.first_row_in_view).map_or(0, |totals| totals.effects);
        let above_view = &made_in_run[..count_above.min(made_in_run.len())];
        let (within_capacity, beyond_capacity) = above_view.split_at(above_view.len().min(capacity));
        let searched_for_duplicate = beyond_capacity.iter().rev().take(SEARCHED_EFFECTS_MAX);

        // Once the capacity is used up, `add` only turns the last bar red for a duplicate.
        let mut bars = Bars { roles: Vec::new(), capacity };
        for effect in within_capacity.iter().chain(searched_for_duplicate) {
            bars.add(effect);
        }
        bars
    }

    /// The effect in a row. `None` if the row has no effect, or the effect is not revealed yet.
    fn revealed_effect(&self, row: &Row) -> Option<&Charge> {
        if row.ledger?.at > self.scene.revealed_until() {
            return None;
        }
        self.scene.trace.ledger().get(row.effect()?.index())
    }

    /// The number of revealed effects up to and including this row. The row's text starts to the right of their bars.
    pub(super) fn effect_count_through_row(&self, index: usize) -> usize {
        let before_diagram = self.diagram.totals_before_start.map_or(0, |totals| totals.effects);
        before_diagram + self.diagram.rows.iter().take(index + 1).filter_map(|row| self.revealed_effect(row)).count()
    }

    /// Draws a bar below each request on which the service is working, and says how long that has taken.
    pub(super) fn draw_service_work(&self, frame: &mut Frame<'_>) {
        let last_row = self.last_reached_row().min(self.row_indices_in_view().end);
        let mut running: Vec<Work> = Vec::new();
        // Start at the diagram's first row, because work may have begun above the view.
        for (index, row) in self.diagram.rows.iter().enumerate().take(last_row + 1) {
            running.retain(|work| row.at < work.until);
            if !running.is_empty() && row.ledger.is_none() && !self.continues_entry_above(index) {
                self.draw_work_row(frame, index, &mut running);
            }

            if let Some(cell) = row.ledger
                && cell.at <= self.scene.revealed_until()
                && let LedgerEntry::Event(EventKind::Began { until, .. }) = cell.entry
            {
                running.push(Work { from: cell.at, until, is_labelled: false });
            }
        }
    }

    /// Draws one row of the bars of the `running` requests. A row has room for one label, such as `works 150 s`, which
    /// goes to the first request that has no label yet.
    fn draw_work_row(&self, frame: &mut Frame<'_>, index: usize, running: &mut [Work]) {
        let appearance = self.scene.appearance;
        let now = self.scene.revealed_until();
        let bar_count = running.len().min(WORK_BARS_MAX);
        let [bar_area, label_area] = split_at_column(self.ledger_line(index), capped_u16(bar_count) + 1);
        let bars = appearance.line_symbol(Stroke::Heavy, UP | DOWN).repeat(bar_count);
        let style = appearance.line_style(StyleRole::Late);
        write_clipped(frame, (bar_area.x, bar_area.y), &bars, bar_area.width.into(), style);

        // A row out of view has an empty area, so the label is left for a later row.
        if label_area.is_empty() {
            return;
        }
        let Some(work) = running.iter().find(|work| !work.is_labelled) else { return };
        let label = self.empty_label().with_required(StyleRole::Late, work.words(now)).with_all_fields_optional();
        write_line(frame, label_area, &label.fit_to_width(label_area.width).into_line());

        // One label serves all requests that have taken equally long.
        let duration = work.duration(now);
        for other in running {
            other.is_labelled |= other.duration(now) == duration;
        }
    }
}

/// The colours of the effects' bars in one row, from the left.
struct Bars {
    roles: Vec<StyleRole>,
    capacity: usize,
}

impl Bars {
    fn add(&mut self, effect: &Charge) {
        let is_duplicate = effect.nth > 1;
        if self.roles.len() < self.capacity {
            self.roles.push(if is_duplicate { StyleRole::Bad } else { StyleRole::Good });
        } else if is_duplicate && let Some(last) = self.roles.last_mut() {
            *last = StyleRole::Bad;
        }
    }
}

/// The period in which the service processes one request.
struct Work {
    from: Time,
    until: Time,
    is_labelled: bool,
}

impl Work {
    fn duration(&self, now: Time) -> SimDuration {
        self.until.min(now).since(self.from)
    }

    /// Alternative labels, longest first.
    fn words(&self, now: Time) -> Vec<String> {
        let duration = self.duration(now);
        let exact = precise_duration(duration);
        if now < self.until {
            vec![format!("working for {exact}"), format!("{exact} so far"), exact, short_duration(duration)]
        } else {
            vec![format!("works for {exact}"), format!("works {}", short_duration(duration)), short_duration(duration)]
        }
    }
}
