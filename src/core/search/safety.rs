//! The safety check of a policy.
//!
//! The check first searches every *plan* (list of faults) within [`Bounds`], such as 3 faults in 4 calls. It then adds
//! the [`ExtraRuns`], for situations that the search leaves out:
//!
//! | [`Trigger`] | What happens in the run | Example of a defect that it exposes |
//! |---|---|---|
//! | `Crash` | The agent crashes after its charge, and restarts. | The key was not stored. |
//! | `Exhaustion` | Every attempt fails. | The agent reports "completed" anyway. |
//! | `OrdinaryEvent` | An everyday error from a fixed list, such as a 500 after the charge | The agent reports "failed". |
//!
//! It also adds witnesses, each of which breaks one assumption of the policy. There are two kinds:
//!
//! | Witness | Example | If it would do harm, the verdict is |
//! |---|---|---|
//! | A *required run* is plausible, so the check simulates it. | Two requests with one key overlap. | "Not safe" |
//! | An *illustration* is far-fetched, so the check skips it. | A request arrives just after a person has decided, however long that person waits. | Still "Safe, if" the assumption holds |
//!
//! [`Exploration::failure`](super::Exploration::failure) gives the result of the whole check.

pub(crate) mod assumed;
mod failure;
pub(crate) mod sweep;
pub(crate) mod variants;

pub use self::failure::Failure;
use self::failure::failure_of;
use super::assumption::witness::{JudgedRun, WitnessError};
use super::assumption::{self, Assumption};
use super::bounds::{Bounds, FaultKind, Forbid};
pub use super::extra::Trigger;
use super::extra::ordinary::{self, OrdinaryCoverage};
use super::extra::{crash, exhaustion};
use crate::model::Scenario;
use crate::model::spec::RunSpec;
use crate::sim::TooManyEvents;
use crate::trace::{OutcomeKind, Trace};

impl Bounds {
    /// Whether the check makes its [`ExtraRuns`]. It does so only if the bounds allow all the usual kinds of fault.
    /// A user who selects only lost responses, for example, has not asked about crashes.
    pub(super) fn has_extra_runs(&self) -> bool {
        self.faults > 0 && FaultKind::USUAL.iter().all(|kind| self.kinds.contains(kind))
    }
}

/// The runs that the check adds to the bounded search.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct ExtraRuns {
    /// Grouped by trigger. Each group starts with its simplest run.
    runs: Vec<ExtraRun>,
    /// All assumptions of the policy, including those for which no witness was run.
    assumptions: Vec<Assumption>,
    /// Whether a run was left out for having too many events.
    is_partial: bool,
    /// Which ordinary events were tried, and in how many runs.
    pub(super) ordinary_coverage: OrdinaryCoverage,
}

#[derive(Clone, Debug)]
struct ExtraRun {
    trigger: Trigger,
    run: JudgedRun,
    /// If the run is a witness, the index of its assumption in [`ExtraRuns::assumptions`].
    assumption_index: Option<usize>,
}

impl ExtraRun {
    /// A run that is not a witness. It is judged by the agent's report and the number of effects. Only a witness also
    /// checks the effect's arguments, such as the amount charged.
    fn new(trigger: Trigger, trace: Trace) -> Self {
        Self { trigger, run: JudgedRun::ignoring_arguments(trace), assumption_index: None }
    }
}

impl ExtraRuns {
    /// Simulates the runs. There are none if `bounds` allows no fault, or leaves out one of [`FaultKind::USUAL`].
    pub fn new(scenario: &Scenario, bounds: &Bounds) -> Self {
        Self::of_spec(&RunSpec::from_scenario(scenario.clone()), bounds)
    }

    /// Like [`Self::new`], for a [`RunSpec`].
    pub(crate) fn of_spec(spec: &RunSpec, bounds: &Bounds) -> Self {
        if bounds.has_extra_runs() {
            Self::simulate_all(spec, bounds)
        } else {
            Self::with_assumptions_but_no_runs(spec)
        }
    }

    pub(super) fn simulate_all(spec: &RunSpec, bounds: &Bounds) -> Self {
        Self::crashes_and_exhaustion(spec, bounds).with_ordinary_events(spec, bounds).with_witnesses(spec, bounds)
    }

    fn crashes_and_exhaustion(spec: &RunSpec, bounds: &Bounds) -> Self {
        let mut extra = Self::default();
        for (agent, run) in crash::runs(spec) {
            match run {
                Ok(run) => extra.runs.push(ExtraRun::new(Trigger::Crash(agent), run)),
                Err(TooManyEvents) => extra.is_partial = true,
            }
        }

        let exhaustion = exhaustion::runs(spec, &bounds.delays);
        extra.add(Trigger::Exhaustion, exhaustion.finished);
        extra.is_partial |= exhaustion.is_partial;
        extra
    }

    pub(crate) fn with_ordinary_events(mut self, spec: &RunSpec, bounds: &Bounds) -> Self {
        // There are many such runs, so only a few examples of each outcome are kept.
        let (examples, coverage) = ordinary::runs(spec, bounds);
        self.add(Trigger::OrdinaryEvent, examples);
        self.is_partial |= coverage.has_skipped_runs;
        self.ordinary_coverage = coverage;
        self
    }

    /// Adds the policy's assumptions, and the required runs among their witnesses.
    fn with_witnesses(mut self, spec: &RunSpec, bounds: &Bounds) -> Self {
        self.assumptions = assumption::of(spec);
        for (index, assumption) in self.assumptions.iter().enumerate() {
            for witness in assumption.witnesses() {
                let trigger = witness.trigger;
                match witness.run_within(bounds, spec) {
                    Ok(run) => self.runs.push(ExtraRun { trigger, run, assumption_index: Some(index) }),
                    Err(WitnessError::TooManyEvents) => self.is_partial = true,
                    // These witnesses cannot fail the check, and do not make it partial:
                    // - `OutsideCheck`: an illustration, or a run with a copied request if the bounds exclude copies.
                    // - `InvalidScenario`: a reworded retry that the scenario does not allow, as with `per-intent`.
                    Err(WitnessError::OutsideCheck | WitnessError::InvalidScenario) => {}
                }
            }
        }
        self.runs.sort_by_key(|extra| extra.trigger.order_in_check());
        self
    }

    fn add(&mut self, trigger: Trigger, runs: Vec<Trace>) {
        self.runs.extend(runs.into_iter().map(|run| ExtraRun::new(trigger, run)));
    }

    pub(super) fn with_assumptions_but_no_runs(spec: &RunSpec) -> Self {
        Self { assumptions: assumption::of(spec), ..Self::default() }
    }

    /// Only the crashes and the runs in which every attempt fails. A level of the game adds only these runs to
    /// the faults that it allows.
    pub(crate) fn for_challenge(spec: &RunSpec, bounds: &Bounds) -> Self {
        if bounds.has_extra_runs() { Self::crashes_and_exhaustion(spec, bounds) } else { Self::default() }
    }
}

// The results of the runs.
impl ExtraRuns {
    /// Each trigger that was tried, with its worst outcome. The crashes of all agents count as one.
    pub(crate) fn worst_outcome_by_trigger(&self) -> Vec<(Trigger, OutcomeKind)> {
        let groups = self.runs.chunk_by(|one, next| one.trigger.is_same_kind(next.trigger));
        groups.filter_map(|runs| Some((runs[0].trigger, worst_of(runs.iter())?))).collect()
    }

    /// Whether runs were left out for having too many events.
    pub const fn is_partial(&self) -> bool {
        self.is_partial
    }

    /// The worst outcome after a crash. `None` if no such run was made.
    pub fn after_crash(&self) -> Option<OutcomeKind> {
        worst_of(self.runs.iter().filter(|extra| matches!(extra.trigger, Trigger::Crash(_))))
    }

    /// The worst outcome if every attempt fails. `None` if no such run was made.
    pub fn after_exhaustion(&self) -> Option<OutcomeKind> {
        worst_of(self.runs.iter().filter(|extra| extra.trigger == Trigger::Exhaustion))
    }

    /// Finds a run that ends in a duplicate or a false report, if `forbid` lists that outcome. Prefers a failure that
    /// the client can prevent to a failure that only the service can prevent.
    ///
    /// `forbid` may also list an honest report, such as "unknown". Those entries are ignored here, because no policy
    /// can succeed in a run in which every attempt fails.
    pub fn failure(&self, forbid: &[Forbid]) -> Option<Failure> {
        self.runs
            .iter()
            .filter_map(|extra| failure_of(extra.trigger, &extra.run, forbid))
            // `false` sorts first.
            .min_by_key(Failure::needs_service_change)
    }
}

fn worst_of<'a>(runs: impl Iterator<Item = &'a ExtraRun>) -> Option<OutcomeKind> {
    runs.flat_map(|extra| extra.run.outcomes.iter().copied()).max()
}
