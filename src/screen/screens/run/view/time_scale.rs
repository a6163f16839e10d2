//! The time at which the progress bar ends, and the other runs that are drawn to the same time scale. Both
//! stay the same while a run plays.

use retryscope_core::lesson::Pane;
use retryscope_core::model::Time;
use retryscope_core::trace::{Snapshot, Trace};

use super::RunInput;
use crate::runs::clock::ROUND;
use crate::runs::grid::Cell;
use crate::stage::scene::Scene;

/// With more strategies than this, each run has its own time scale.
const SHARING_STRATEGIES_MAX: usize = 6;
/// Another run shares the scale only if it lasts at most this many times as long as the current run.
const LENGTH_RATIO_MAX: u64 = 3;
const LIVE_BAR_MIN_MS: u64 = 5_000;

/// Usually the end of the longest run on the same scale. `scene.picture_end` is the end of the current run.
pub(super) fn progress_bar_end(input: &RunInput<'_>, scene: &Scene<'_>) -> Time {
    if input.view.is_lesson_page() {
        end_on_lesson_page(input.page.page_end_time(), scene)
    } else if input.live_feed.is_some() && !scene.trace.has_ended() {
        // A live run keeps getting longer. Round its end up, so that the bar's marks do not move in every frame.
        let needed_ms = scene.picture_end.as_ms().max(LIVE_BAR_MIN_MS);
        ROUND.into_iter().find(|round_ms| *round_ms >= needed_ms).map_or(scene.picture_end, Time::from_ms)
    } else {
        scene.same_scale_runs.iter().map(|run| run.end()).fold(scene.picture_end, Time::max)
    }
}

/// A lesson page plays its run only up to `page_end`. The bar ends there too, because the length of the whole run would
/// give away what follows.
fn end_on_lesson_page(page_end: Time, scene: &Scene<'_>) -> Time {
    let hidden_panes = &scene.staging.hide;

    // If the page ends at 00:02 with the agent visibly waiting, the bar extends to the timeout at 00:30.
    let latest_attempt = Snapshot::at(scene.trace, page_end).attempts().next_back();
    let planned_end = match latest_attempt {
        Some(attempt) if attempt.ended.is_none() && !hidden_panes.contains(&Pane::Agent) => {
            attempt.times_out_at.unwrap_or(page_end)
        }
        _ => page_end,
    };
    let now = scene.snapshot.at;
    if now <= planned_end {
        return planned_end;
    }

    // The speaker has stepped beyond the page. Reveal the run's length, unless the page hides a part of the run.
    if hidden_panes.is_empty() { scene.picture_end } else { now }
}

/// The runs of the other strategies under the chosen fault. They share a time scale with the current run, so that
/// switching the strategy moves only the events that differ.
pub(super) fn same_scale_runs<'a>(input: &RunInput<'a>) -> Vec<&'a Trace> {
    let grid = input.view.grid;
    if input.view.is_lesson_page() || input.view.is_observed() || grid.strategies.len() > SHARING_STRATEGIES_MAX {
        return Vec::new();
    }
    let others = (0..grid.strategies.len()).filter(|strategy| *strategy != grid.chosen.strategy);
    let runs = others.filter_map(|strategy| grid.run(Cell { strategy, ..grid.chosen })).map(|run| &**run);
    runs.filter(|run| run.end().as_ms() <= LENGTH_RATIO_MAX * input.view.trace().end().as_ms()).collect()
}
