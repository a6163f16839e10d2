//! The bars down the Ledger column: one for each effect, and one for work that the service has not finished.
//!
//! ```text
//! │  starts processing   │
//! │  ┃ works 150 s       │
//! │▌ ch_1 acme $49       │
//! │▌▌ch_2 $49 DUPLICATE  │
//! ```

use ratatui::Frame;
use ratatui::layout::Rect;
use retryscope_core::model::{SimDuration, Time};
use retryscope_core::trace::EventKind;
use retryscope_core::trace::world::Charge;

use super::Stage;
use super::diagram::{LedgerEntry, Row};
use crate::theme::StyleRole;
use crate::theme::symbols::{DOWN, Stroke, UP};
use crate::widgets::geometry::split;
use crate::widgets::lines::{approximately, capped_u16, put, time_left, write};

/// How many of the effects above the view are searched for a duplicate, besides the first ones.
const HISTORY: usize = 64;
/// The most bars of work side by side. Further ones share the last.
const WORK_BARS_MAX: usize = 3;

/// The colours of the bars in one row, from the left. Effects beyond the last bar share it.
struct Bars {
    roles: Vec<StyleRole>,
    most: usize,
}

impl Bars {
    fn add(&mut self, effect: &Charge) {
        let role = if effect.nth > 1 { StyleRole::Bad } else { StyleRole::Good };
        if self.roles.len() < self.most {
            self.roles.push(role);
        } else if let Some(last) = self.roles.last_mut()
            && role == StyleRole::Bad
        {
            *last = role;
        }
    }
}

impl Stage<'_> {
    /// The effect in a row, once the picture shows it.
    fn shown_effect(&self, row: &Row) -> Option<&Charge> {
        if row.ledger?.at > self.scene.revealed() {
            return None;
        }
        self.scene.trace.ledger().get(row.effect()?.index())
    }

    /// The number of effects up to and including a row.
    pub(super) fn effects_until(&self, index: usize) -> usize {
        let own = self.diagram.rows.iter().take(index + 1).filter_map(|row| self.shown_effect(row));
        self.diagram.earlier.map_or(0, |earlier| earlier.effects) + own.count()
    }

    /// Draws each effect's bar from its entry down to the present, also if that entry has scrolled out of view.
    pub(super) fn draw_effect_bars(&self, frame: &mut Frame<'_>, area: Rect) {
        let appearance = self.scene.appearance;
        let mut bars = Bars { roles: Vec::new(), most: area.width.into() };
        let ledger = self.scene.trace.ledger();
        let of_run = &ledger[ledger.partition_point(|effect| effect.nth == 0)..];
        let above =
            &of_run[..self.diagram.earlier_than(self.top).map_or(0, |earlier| earlier.effects).min(of_run.len())];
        let (first, later) = above.split_at(above.len().min(bars.most));
        for effect in first.iter().chain(later.iter().rev().take(HISTORY)) {
            bars.add(effect);
        }

        let reach = self.reach();
        let has_second_line = self.diagram.rows.get(reach).is_some_and(|row| row.has_long_entry);
        let last = reach + usize::from(has_second_line && self.second_line(reach).is_some());
        for (index, row) in self.rows().take_while(|(index, _)| *index <= last) {
            if let Some(effect) = self.shown_effect(row) {
                bars.add(effect);
            }
            let line = self.line_of(area, index);
            for (x, role) in (line.x..).zip(&bars.roles) {
                put(frame, (x, line.y), appearance.effect_bar(), 1, appearance.quiet(*role));
            }
        }
    }

    /// Draws a bar below each request on which the service is working, and says how long that has taken.
    pub(super) fn draw_work(&self, frame: &mut Frame<'_>) {
        let appearance = self.scene.appearance;
        let now = self.scene.revealed();
        let reach = self.reach();
        let mut running: Vec<Work> = Vec::new();
        for (index, row) in self.diagram.rows.iter().enumerate().take(reach.min(self.in_view().end) + 1) {
            running.retain(|work| row.at < work.until);
            if row.ledger.is_none() && !running.is_empty() && !self.has_second_line_in(index) {
                let [bars, rest] = split(self.ledger_line(index), capped_u16(running.len().min(WORK_BARS_MAX)) + 1);
                let cells = appearance.stroke_of(Stroke::Heavy, UP | DOWN).repeat(running.len().min(WORK_BARS_MAX));
                put(frame, (bars.x, bars.y), &cells, bars.width.into(), appearance.line_style(StyleRole::Late));
                if let Some(work) = running.iter().find(|work| !work.is_labelled)
                    && !rest.is_empty()
                {
                    let label = self.label().with(StyleRole::Late, work.words(now)).whole_or_nothing();
                    write(frame, rest, &label.fit(rest.width).line());

                    // One label serves all requests that have taken equally long.
                    let duration = work.duration(now);
                    for other in &mut running {
                        other.is_labelled |= other.duration(now) == duration;
                    }
                }
            }

            if let Some(cell) = row.ledger
                && cell.at <= now
                && let LedgerEntry::Event(EventKind::Began { until, .. }) = cell.entry
            {
                running.push(Work { from: cell.at, until, is_labelled: false });
            }
        }
    }
}

struct Work {
    from: Time,
    until: Time,
    is_labelled: bool,
}

impl Work {
    fn duration(&self, now: Time) -> SimDuration {
        self.until.min(now).since(self.from)
    }

    fn words(&self, now: Time) -> Vec<String> {
        let duration = self.duration(now);
        let exact = time_left(duration);
        if now < self.until {
            vec![format!("working for {exact}"), format!("{exact} so far"), exact, approximately(duration)]
        } else {
            vec![format!("works for {exact}"), format!("works {}", approximately(duration)), approximately(duration)]
        }
    }
}
