//! The time at which the progress bar ends, and the other runs that are drawn to the same time scale. Both
//! stay the same while a run plays.

use retryscope_core::lesson::Pane;
use retryscope_core::model::Time;
use retryscope_core::trace::{Snapshot, Trace};

use super::RunInput;
use crate::runs::clock::ROUND;
use crate::runs::grid::Cell;
use crate::stage::scene::Scene;

/// The most strategies that share a scale, and how many times longer than this run another may be.
const SHARED_MAX: usize = 6;
const STRETCH_MAX: u64 = 3;
const LIVE_MIN_MS: u64 = 5_000;

pub(super) fn end(input: &RunInput<'_>, scene: &Scene<'_>) -> Time {
    if input.view.is_lesson_page() {
        of_page(input.page.page_time(), scene)
    } else if input.live.is_some() && !scene.trace.has_ended() {
        // A live run keeps getting longer. Round its end up, so that the bar's marks do not move in every frame.
        let least = scene.until.as_ms().max(LIVE_MIN_MS);
        ROUND.into_iter().find(|round| *round >= least).map_or(scene.until, Time::from_ms)
    } else {
        scene.same_scale_runs.iter().map(|run| run.end()).fold(scene.until, Time::max)
    }
}

/// The end of the bar on a lesson page, which plays its run up to `moment`. If an attempt is waiting then, the bar
/// extends to its timeout. The length of the whole run would give away what follows.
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

/// The runs of the other strategies under the chosen fault. With one scale, choosing one of them changes only what
/// differs.
pub(super) fn same_scale_runs<'a>(input: &RunInput<'a>) -> Vec<&'a Trace> {
    let grid = input.view.grid;
    if input.view.is_lesson_page() || input.view.is_observed() || grid.strategies.len() > SHARED_MAX {
        return Vec::new();
    }
    let others = (0..grid.strategies.len()).filter(|strategy| *strategy != grid.chosen.strategy);
    let runs = others.filter_map(|strategy| grid.run(Cell { strategy, ..grid.chosen })).map(|run| &**run);
    runs.filter(|run| run.end().as_ms() <= STRETCH_MAX * input.view.trace().end().as_ms()).collect()
}
