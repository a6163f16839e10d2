//! The searches as methods of [`RunSpec`].

use std::sync::atomic::AtomicBool;

use super::bounds::{Bounds, Forbid};
use super::chances::Chances;
use super::explore::Exploration;
use super::odds::Odds;
use super::safety::ExtraRuns;
use super::sample::Sample;
use super::{explore, odds, sample};
use crate::model::spec::RunSpec;
use crate::sim::TooManyEvents;

impl RunSpec {
    /// Prepares a search of every combination of faults within `bounds`, for an outcome in `forbid`.
    pub fn exploration(&self, bounds: Bounds, forbid: Vec<Forbid>) -> Exploration {
        Exploration::of_spec(self.clone(), bounds, forbid)
    }

    /// Like [`Self::exploration`], but the network delivers no request twice.
    pub fn exploration_without_copies(&self, bounds: Bounds, forbid: Vec<Forbid>) -> Exploration {
        self.exploration(bounds, forbid).without_copies()
    }

    /// Simulates a fixed list of everyday faults, such as a 503. Reports call those faults "ordinary events".
    pub fn run_ordinary_events(&self, bounds: &Bounds) -> ExtraRuns {
        ExtraRuns::default().with_ordinary_events(self, bounds)
    }

    /// Whether the search is small enough to run without `--force`.
    pub fn is_affordable(&self, bounds: &Bounds) -> bool {
        explore::is_spec_affordable(self, bounds)
    }

    /// The probability of each outcome. Combinations of faults that are less likely than `min_probability` are
    /// approximated. That threshold is raised if the work grows too large. `None` if `stop` is set before there is a
    /// first result.
    pub fn odds_within_work_limit(
        &self,
        chances: &Chances,
        min_probability: f64,
        stop: &AtomicBool,
    ) -> Option<Result<Odds, TooManyEvents>> {
        odds::odds_within_work_limit(self, chances, min_probability, stop)
    }

    /// Estimates the probability of each outcome from `runs` runs with random faults.
    pub fn sample(&self, chances: &Chances, runs: u64, seed: u32, stop: &AtomicBool) -> Sample {
        sample::sample_spec(self, chances, runs, seed, stop)
    }
}
