//! Names from earlier releases, re-exported at their old paths, and the code that only they need.

#![expect(clippy::disallowed_methods, reason = "released items take plain scenarios")]
#![expect(deprecated, missing_docs, reason = "each deprecation note names the documented replacement")]

pub(crate) mod best_candidate;
#[deprecated = "no command uses it; `search::odds` gives probabilities"]
pub mod risk;
pub(crate) mod variants;

use std::sync::atomic::{AtomicBool, Ordering};

use super::chances::ROUNDING_TOLERANCE;
use super::map::{Axis, KEYS, Map, PARAMETERS, Parameter, VERIFIES};
use super::{Bounds, Chances, Exploration, FaultKind, Findings, Forbid, fix, instants, odds, table};
use crate::model::by_name::Preset;
use crate::model::strategy::{KeyPolicy, Verify};
use crate::model::{Contract, Scenario, SimDuration, Text};
use crate::trace::{OutcomeKind, Verdict};

/// The former name of `FaultKind`. A deprecated alias would break `use Mishap::*`.
pub use super::bounds::FaultKind as Mishap;
#[deprecated = "use `TimeRange`"]
pub type Stretch = instants::TimeRange;

#[deprecated = "use `Parameter`"]
pub type Dial = Parameter;

#[deprecated = "use `PARAMETERS`"]
pub const DIALS: [Parameter; 14] = PARAMETERS;

#[deprecated = "use `CROSSINGS_MAX`"]
pub const MEETINGS_MAX: u32 = instants::CROSSINGS_MAX;

#[deprecated = "use `search::fix`"]
pub mod mend {
    use std::sync::atomic::AtomicBool;

    use crate::model::Scenario;
    use crate::search::Bounds;
    use crate::search::fix::{self, Fix, SweepResult};
    pub use crate::search::fix::{NEVER, all_right, is_unsafe, is_wrong, least_wrong, sweep};
    use crate::trace::OutcomeKind;

    pub type Mend = Fix;
    pub type Swept = SweepResult;

    pub fn looks(escalations: u64) -> String {
        fix::describe_escalations(escalations)
    }

    pub fn mend(
        scenario: &Scenario,
        bounds: &Bounds,
        is_wrong: fn(OutcomeKind) -> bool,
        stop: &AtomicBool,
    ) -> Option<Fix> {
        fix::smallest_fix(scenario, bounds, is_wrong, stop)
    }
}

#[deprecated = "no command uses it; `search::odds` gives probabilities"]
pub mod turn {
    use crate::model::Scenario;
    use crate::search::Bounds;
    pub use crate::search::risk::Moment;
    use crate::search::risk::Risk;
    use crate::sim::TooManyEvents;

    /// Computes, for each moment of a run, how many of the ways in which it could continue end in a duplicate.
    #[derive(Debug)]
    pub struct Turn(Risk);

    impl Turn {
        pub fn new(scenario: Scenario, bounds: Bounds) -> Result<Self, TooManyEvents> {
            Risk::new(scenario, bounds).map(Self)
        }

        pub fn advance(&mut self, steps: u64) -> bool {
            self.0.advance(steps, || false)
        }

        pub fn finish(self) -> Vec<Moment> {
            self.0.finish()
        }

        pub const fn walked(&self) -> u64 {
            self.0.walked()
        }

        pub fn is_done(&self) -> bool {
            self.0.is_done()
        }

        pub fn moments(&self) -> &[Moment] {
            self.0.moments()
        }
    }
}

#[deprecated = "check `Strategy::verify`"]
pub fn looks_up(scenario: &Scenario) -> bool {
    scenario.players().any(|(_, strategy, _)| strategy.verify != Verify::None)
}

impl FaultKind {
    #[deprecated = "read it from `FaultKind::RateLimited.of_call(..)`"]
    pub const RETRY_AFTER: SimDuration = SimDuration::secs(20);
}

impl Findings {
    #[deprecated = "use `summary`"]
    pub fn told(&self) -> String {
        self.summary()
    }
}

impl fix::SweepResult {
    #[deprecated = "use `baseline_problem`"]
    pub fn idle(&self) -> Option<&'static str> {
        self.baseline_problem()
    }
}

impl Chances {
    #[deprecated = "use `Chances::new([])`"]
    pub const fn none() -> Self {
        Self::NO_FAULTS
    }

    /// Makes each kind as likely as no fault, separately for calls and lookups.
    #[deprecated = "use `Chances::new`"]
    pub fn equal(kinds: &[FaultKind]) -> Result<Self, String> {
        let mut chances = Self::NO_FAULTS;
        for &kind in kinds {
            let alternatives = kinds.iter().filter(|other| other.is_of_lookup() == kind.is_of_lookup()).count();
            #[expect(clippy::cast_precision_loss, reason = "there are few kinds")]
            chances.set(kind, 1.0 / (alternatives + 1) as f64)?;
        }
        Ok(chances)
    }

    /// Sets one probability. If the sum then exceeds 1, this returns an error, but the new value stays.
    #[deprecated = "use `Chances::new`"]
    pub fn set(&mut self, kind: FaultKind, probability: f64) -> Result<(), String> {
        if !(0.0..=1.0).contains(&probability) {
            return Err(format!("{kind}: expected a probability from 0 to 1, found {probability}"));
        }
        self.by_kind[kind as usize] = probability;
        let sum = self.sum(kind.is_of_lookup());
        if sum > 1.0 + ROUNDING_TOLERANCE {
            return Err(format!("{kind}: probabilities must sum to at most 1, found {sum}"));
        }
        Ok(())
    }
}

impl odds::Odds {
    #[deprecated = "index `verdicts`"]
    pub const fn verdict(&self, verdict: Verdict) -> f64 {
        self.verdicts[verdict as usize]
    }
}

impl table::Row {
    #[deprecated = "use `counts`"]
    pub fn of(&self, kind: OutcomeKind) -> u64 {
        self.counts.map_or(0, |counts| counts.of(kind))
    }
}

impl risk::Moment {
    /// The share of continuations that end in a duplicate, 0 to 1.
    #[deprecated = "use `ends`"]
    #[expect(clippy::cast_precision_loss, reason = "plan counts are far below 2^53")]
    pub fn duplicates(&self) -> f64 {
        self.ends.duplicates() as f64 / self.ends.all().max(1) as f64
    }
}

impl Parameter {
    /// `count` evenly spaced values from `from` to `to`, clamped to the range.
    #[deprecated = "list the values in `Axis::values`"]
    pub fn values(&self, from: u64, to: u64, count: usize) -> Vec<u64> {
        let (min, max) = self.range;
        let first = i128::from(from.clamp(min, max));
        let last = i128::from(to.clamp(min, max));
        let steps = count.max(2) as i128 - 1;
        (0..count as i128).filter_map(|step| u64::try_from(first + (last - first) * step / steps).ok()).collect()
    }
}

impl Map {
    #[deprecated = "use the fields `x` and `y`"]
    pub const fn axes(&self) -> (&Axis, &Axis) {
        (&self.x, &self.y)
    }
}

#[deprecated = "`Line::measured` holds a pair"]
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Measured {
    /// A percentage from the first version of the paper that `search::study` cites.
    pub first: f64,
    /// The same percentage, as revised later.
    pub recount: f64,
}

#[deprecated = "run an `Exploration` per policy"]
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Policy {
    pub key: KeyPolicy,
    pub verify: Verify,
    pub contract: Text,
    /// `None` if the combination is invalid.
    pub findings: Option<Findings>,
}

/// Searches every combination of preset contract, key and lookup, in that order.
#[deprecated = "run an `Exploration` per policy"]
#[derive(Debug)]
pub struct Policies {
    scenario: Scenario,
    bounds: Bounds,
    forbid: Vec<Forbid>,
    contracts: Vec<Contract>,
    done: Vec<Policy>,
}

impl Policies {
    const PER_CONTRACT: usize = KEYS.len() * VERIFIES.len();

    pub fn new(scenario: Scenario, bounds: Bounds, forbid: Vec<Forbid>) -> Self {
        Self { scenario, bounds, forbid, contracts: Contract::all(), done: Vec::new() }
    }

    /// Searches one more policy, and returns whether any remain. Cancellation leaves its findings partial.
    pub fn advance(&mut self, stop: &AtomicBool) -> bool {
        let (index, total) = self.progress();
        let Some(contract) = self.contracts.get(index / Self::PER_CONTRACT) else { return false };
        let key = KEYS[index % Self::PER_CONTRACT / VERIFIES.len()];
        let verify = VERIFIES[index % VERIFIES.len()];

        let scenario = self.at(key, verify, contract);
        let findings = scenario.check().is_ok().then(|| {
            let mut search = Exploration::new(&scenario, self.bounds.clone(), self.forbid.clone());
            // `usize::MAX` itself could overflow a sum in `Exploration::advance`.
            let all_chunks = usize::MAX / 2;
            search.advance(all_chunks, || stop.load(Ordering::Relaxed));
            search.findings().clone()
        });
        self.done.push(Policy { key, verify, contract: contract.name.clone(), findings });
        index + 1 < total
    }

    /// The scenario with this key, lookup and contract.
    pub fn at(&self, key: KeyPolicy, verify: Verify, contract: &Contract) -> Scenario {
        let mut scenario = Scenario { contract: contract.clone(), expect: None, ..self.scenario.clone() };
        scenario.strategy.key = key;
        scenario.strategy.verify = verify;
        scenario
    }

    /// Searched and total policies.
    pub fn progress(&self) -> (usize, usize) {
        (self.done.len(), Self::PER_CONTRACT * self.contracts.len())
    }

    pub fn done(&self) -> &[Policy] {
        &self.done
    }
}
