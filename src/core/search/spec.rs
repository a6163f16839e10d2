//! The searches as methods of [`RunSpec`].
//!
//! The public functions of the search modules take only a `Scenario`, which cannot hold pinned or hashed keys, or
//! circumstances.

use std::sync::atomic::AtomicBool;

use super::bounds::{Bounds, Forbid};
use super::chances::Chances;
use super::explore::Exploration;
use super::map::Map;
use super::odds::Odds;
use super::safety::ExtraRuns;
use super::sample::Sample;
use super::{explore, odds, sample};
use crate::model::spec::RunSpec;
use crate::sim::TooManyEvents;

impl RunSpec {
    /// Prepares a search of every combination of faults within `bounds`, for an outcome in `forbid`.
    pub fn exploration(&self, bounds: Bounds, forbid: Vec<Forbid>) -> Exploration<'_> {
        Exploration::of_spec(self.clone(), self.participants(), bounds, forbid)
    }

    /// Like [`Self::exploration`], but the network delivers no request twice.
    pub fn exploration_without_copies(&self, bounds: Bounds, forbid: Vec<Forbid>) -> Exploration<'_> {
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

    /// Simulates up to `cells` more cells of `map`, and returns whether any remain.
    ///
    /// Each cell of the [`Map`] runs this spec with one pair of values. The map must have been created from this spec's
    /// `base_scenario()`.
    pub fn advance_map(&self, map: &mut Map, cells: usize) -> bool {
        map.advance_with_spec(self, cells)
    }
}
