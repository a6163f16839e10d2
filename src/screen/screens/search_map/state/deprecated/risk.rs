//! For each moment of a run, the share of continuations that end in a duplicate. Only library users still need it.
//!
//! A *continuation* is one way in which the run could go on from a given moment, with or without further faults.

use retryscope_core::model::Scenario;
use retryscope_core::search::Bounds;
use retryscope_core::search::risk::{Moment, Risk};

use crate::runs::task::{AnyTask, Task};

/// Search steps between progress updates.
const STEPS: u64 = 2_000;
/// The task's progress, as completed and total work. This search does not measure it.
const NO_PROGRESS: (usize, usize) = (0, 1);

/// Computes the shares in the background.
#[derive(Debug, Default)]
pub struct RiskLane {
    pub shown: bool,
    /// The continuations at each event time, and the search steps taken so far.
    pub task: Task<(Vec<Moment>, u64)>,
    cached_scenario: Option<Scenario>,
}

/// The bounds of the continuations.
pub fn bounds() -> Bounds {
    // With `pauses: 0`, the lengths of jittered backoffs are not varied. They come from the scenario's seed.
    Bounds { faults: 2, pauses: 0, ..Bounds::default() }
}

impl RiskLane {
    /// Starts the computation if the scenario is new or the task was interrupted. If `shown` is false, interrupts it.
    pub fn open(&mut self, scenario: &Scenario) {
        if !self.shown {
            self.task.leave();
        } else if self.cached_scenario.as_ref() != Some(scenario) || self.task.is_due() {
            self.cached_scenario = Some(scenario.clone());
            let scenario = scenario.clone();
            let initial_result = None;
            self.task.start(initial_result, move |publisher| {
                let Ok(mut risk) = Risk::new(scenario, bounds()) else { return };
                let publish = |risk: &Risk| publisher.publish((risk.moments().to_vec(), risk.walked()), NO_PROGRESS);
                while risk.advance(STEPS, || publisher.is_stopped()) {
                    let should_continue = publish(&risk);
                    if !should_continue {
                        break;
                    }
                }
                publish(&risk);
            });
        }
    }
}
