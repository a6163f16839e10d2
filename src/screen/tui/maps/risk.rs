//! The point of no return: along the open run's ladder, the share of what may still happen that ends in a duplicate.

use super::work::{AnyTask, Task};
use crate::model::Scenario;
use crate::search::Bounds;
use crate::search::risk::{Moment, Risk};

/// How many steps of the walk are taken before it is told how far it is.
const STEPS: u64 = 2_000;

/// What the ladder shows of it.
#[derive(Debug, Default)]
pub struct RiskLane {
    pub shown: bool,
    /// For each instant at which something happens, what may still happen; and how many steps that took so far.
    pub task: Task<(Vec<Moment>, u64)>,
    about: Option<Scenario>,
}

/// Which continuations there are.
pub fn bounds() -> Bounds {
    Bounds { faults: 2, pauses: 0, ..Bounds::default() }
}

impl RiskLane {
    /// Works it out for a run, unless it is known or not shown.
    pub fn open(&mut self, scenario: &Scenario) {
        if !self.shown {
            self.task.leave();
        } else if self.about.as_ref() != Some(scenario) || self.task.is_due() {
            self.about = Some(scenario.clone());
            let scenario = scenario.clone();
            self.task.start(None, move |publisher| {
                let Ok(mut risk) = Risk::new(scenario, bounds()) else { return };
                let tell = |risk: &Risk| publisher.publish((risk.moments().to_vec(), risk.walked()), (0, 1));
                while risk.advance(STEPS, || publisher.is_stopped()) && tell(&risk) {}
                tell(&risk);
            });
        }
    }
}
