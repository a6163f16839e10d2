//! The searches of a run spec. Each public function of the same name does this for a plain scenario.

use std::sync::atomic::AtomicBool;

use super::bounds::{Bounds, Forbid};
use super::chances::Chances;
use super::explore::Exploration;
use super::map::Map;
use super::odds::Odds;
use super::safety::ExtraRuns;
use super::sample::Sample;
use super::{coverage, explore, odds, sample};
use crate::model::spec::RunSpec;
use crate::sim::TooManyEvents;

impl RunSpec {
    /// See [`Exploration::new`].
    pub fn exploration(&self, bounds: Bounds, forbid: Vec<Forbid>) -> Exploration<'_> {
        Exploration::of(self.clone(), self.participants(), bounds, forbid)
    }

    /// Like [`Self::exploration`], but the network delivers no request twice.
    pub fn exploration_without_copies(&self, bounds: Bounds, forbid: Vec<Forbid>) -> Exploration<'_> {
        self.exploration(bounds, forbid).without_copies()
    }

    /// The ordinary events alone, without the rest of the safety check.
    pub fn ordinary_events(&self, bounds: &Bounds) -> ExtraRuns {
        ExtraRuns::default().with_ordinary_events(self, bounds)
    }

    /// See [`explore::is_affordable`].
    pub fn is_affordable(&self, bounds: &Bounds) -> bool {
        explore::is_spec_affordable(self, bounds)
    }

    /// See [`Bounds::untested`].
    pub fn untested(&self, bounds: &Bounds) -> String {
        coverage::untested(self, bounds, &ExtraRuns::of(self, bounds))
    }

    /// See [`odds::odds_in_time`].
    pub fn odds_in_time(&self, chances: &Chances, cut: f64, stop: &AtomicBool) -> Option<Result<Odds, TooManyEvents>> {
        odds::odds_of_spec(self, chances, cut, stop)
    }

    /// See [`sample::sample`].
    pub fn sample(&self, chances: &Chances, runs: u64, seed: u32, stop: &AtomicBool) -> Sample {
        sample::sample_spec(self, chances, runs, seed, stop)
    }

    /// See [`Map::advance`]. The base of the map is this spec's plain scenario.
    pub fn advance_map(&self, map: &mut Map, cells: usize) -> bool {
        map.advance_as(self, cells)
    }
}
