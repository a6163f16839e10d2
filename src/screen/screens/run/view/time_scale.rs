//! Where the Timeline's axis ends. It stays the same while a run plays.

use retryscope_core::lesson::Pane;

use super::RunInput;
use crate::model::Time;
use crate::runs::clock::ROUND;
use crate::runs::grid::{Cell, Grid};
use crate::stage::scene::Scene;
use crate::trace::Snapshot;

/// The most strategies that share an axis, and how many times longer than its run that may make the axis.
const SHARED_MAX: usize = 6;
const STRETCH_MAX: u64 = 3;
const LIVE_MIN_MS: u64 = 5_000;

pub(super) fn end(input: &RunInput<'_>, scene: &Scene<'_>) -> Time {
    if input.view.is_lesson_page() {
        of_page(input.page.page_time(), scene)
    } else if input.live.is_some() && !scene.trace.has_ended() {
        // The axis grows in steps, so that the bars stay in place in between.
        let least = scene.until.as_ms().max(LIVE_MIN_MS);
        ROUND.into_iter().find(|round| *round >= least).map_or(scene.until, Time::from_ms)
    } else if input.view.is_observed() {
        scene.until
    } else {
        of_strategies(input.view.grid, scene.until)
    }
}

/// The page's moment, or the deadline that is running then. The length of the whole run would give away what follows.
fn of_page(moment: Time, scene: &Scene<'_>) -> Time {
    let attempt = Snapshot::at(scene.trace, moment).attempts().next_back();
    let end = match attempt {
        Some(attempt) if attempt.ended.is_none() && !scene.staging.hide.contains(&Pane::Agent) => {
            attempt.times_out_at.unwrap_or(moment)
        }
        _ => moment,
    };
    // A speaker can step beyond the end of a page.
    if scene.world.at > end && scene.staging.hide.is_empty() { scene.until } else { end.max(scene.world.at) }
}

/// The end of the longest run under the chosen fault, so that choosing another strategy moves nothing.
fn of_strategies(grid: &Grid, own_end: Time) -> Time {
    if grid.strategies.len() > SHARED_MAX {
        return own_end;
    }
    let runs = (0..grid.strategies.len()).filter_map(|strategy| grid.run(Cell { strategy, ..grid.chosen }));
    runs.map(|run| run.end()).filter(|end| end.as_ms() <= STRETCH_MAX * own_end.as_ms()).fold(own_end, Time::max)
}
