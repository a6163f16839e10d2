//! Judges a user's retry policy, and tests a fix if the policy is unsafe.
//!
//! For example, [`SpecAdvice::judge`] runs the safety check, and finds that a naive retry charges twice after a lost
//! response. [`SpecAdvice::with_fix`] then pins the client's key, and runs the check again.
//!
//! The check works on the *searched* spec, which is a copy of the user's run with two changes:
//!
//! - It has no fault or expected outcome, because the check injects faults of its own.
//! - If the service does not lock its keys and has no processing time, it gets 2 s, so that two requests can overlap.

mod runs;
mod stated_fault;

use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use super::searched::searched_spec;
pub use super::searched::without_fault_or_expectations;
use super::{Advice, bounds, recipe};
use crate::model::spec::{HasSpec, RunSpec};
use crate::recipe::fix::Changes;
use crate::search::Bounds;
use crate::search::fix::SweepResult;
use crate::search::safety::assumed::{Assumptions, DUPLICATE_OR_FALSE_REPORT};
use crate::search::safety::{ExtraRuns, Failure, sweep};
use stated_fault::add_failure_under_stated_fault;

/// The verdict on a run's client and service, and how to fix them.
#[derive(Clone, Debug)]
pub struct SpecAdvice {
    /// The run exactly as the user gave it.
    spec: RunSpec,
    /// The outcomes of the current policy, what has to change, and a policy to use until then. `Advice`
    /// cannot hold a pinned key or a circumstance, so `spec` is kept beside it.
    results: Advice,
    /// Besides fault plans, the safety check tries some extra runs, such as an agent crash. `results` does not keep
    /// those runs, so they are simulated again when a report first needs them.
    extra_runs: OnceLock<ExtraRuns>,
}

impl SpecAdvice {
    /// Whether the search will finish in reasonable time.
    pub fn is_affordable(spec: &RunSpec) -> bool {
        searched_spec(spec).is_affordable(&bounds(spec.settings()))
    }

    /// Judges the policy without looking for a fix. If `stop` is raised, the result is incomplete.
    pub fn judge(spec: &RunSpec, stop: &AtomicBool) -> Self {
        Self::judge_with_progress(spec, stop, &AtomicU64::default())
    }

    /// Like [`Self::judge`]. It adds each simulated run to `progress`.
    pub fn judge_with_progress(spec: &RunSpec, stop: &AtomicBool, progress: &AtomicU64) -> Self {
        let searched = searched_spec(spec);
        let mut outcomes = sweep::check(&searched, &bounds(spec.settings()), stop, progress);

        // The policy must also survive the fault that the user's file states.
        let stated_fault = spec.base_scenario().fault.clone();
        add_failure_under_stated_fault(&mut outcomes, &searched.with_fault(stated_fault));

        Self::new(spec.clone(), Advice::without_fix(&spec.to_scenario(), outcomes))
    }

    /// Judges the policy, and looks for a fix if it is unsafe. If `stop` is raised, the result is incomplete.
    pub fn advise(spec: &RunSpec, stop: &AtomicBool) -> Self {
        Self::judge(spec, stop).with_fix(stop, &AtomicU64::default())
    }

    /// If the policy was judged unsafe, works out a fix and tests it. It adds each simulated run to `progress`.
    pub fn with_fix(mut self, stop: &AtomicBool, progress: &AtomicU64) -> Self {
        if !self.results.is_safe() && !stop.load(Ordering::Relaxed) {
            let trial = recipe::try_recipe(&self.spec, stop, progress);
            let Advice { mend: remedy, meanwhile: stopgap, .. } = &mut self.results;
            *remedy = trial.remedy;
            // If the service has to change too, the stopgap is the best that the client can do until then.
            *stopgap = trial.stopgap;
        }
        self
    }

    /// Joins a spec to the results that [`Self::judge`] or [`Self::advise`] gave for it.
    pub const fn new(spec: RunSpec, results: Advice) -> Self {
        Self { spec, results, extra_runs: OnceLock::new() }
    }

    /// The results of the searches. For texts and example runs, call the methods of `SpecAdvice`, because those of
    /// [`Advice`] know nothing of a pinned key or a circumstance.
    pub const fn results(&self) -> &Advice {
        &self.results
    }

    pub fn into_advice(self) -> Advice {
        self.results
    }

    pub fn bounds(&self) -> Bounds {
        bounds(self.spec.settings())
    }

    /// What has to change. `None` if the policy is safe, or if [`Self::with_fix`] has not run.
    pub fn changes(&self) -> Option<Changes> {
        self.results.proposes_changes().then(|| Changes::to_pass_safety_check(&self.spec))
    }

    /// Simulates the failure that [`Self::judge`] kept as its example, either from the check or under the file's own
    /// fault. `None` if no run did harm.
    pub fn simulate_example_failure(&self) -> Option<Failure> {
        sweep::rebuild_failure(&self.searched_spec(), &self.bounds(), self.current_policy_results())
    }

    /// The conditions that the current policy relies on, such as unexpired keys, and which of them have failed.
    pub fn assumptions(&self) -> Assumptions {
        let forbidden = &DUPLICATE_OR_FALSE_REPORT;
        let extra_runs = self.extra_runs();

        // Assumptions are blamed for a failing run, so find one first.
        //
        // If the service rejects every request, the policy does no harm, but it never works. `simulate_example_failure`
        // looks only for harm, so ask the extra runs about that case.
        let example_failure =
            self.simulate_example_failure().or_else(|| extra_runs.failure_if_always_rejected(forbidden));
        extra_runs.judge_assumptions(&self.searched_spec_with_stated_fault(), forbidden, example_failure.as_ref())
    }

    pub(super) fn searched_spec(&self) -> RunSpec {
        searched_spec(&self.spec)
    }

    pub(super) fn searched_spec_with_stated_fault(&self) -> RunSpec {
        self.searched_spec().with_fault(self.spec.base_scenario().fault.clone())
    }

    pub(super) const fn current_policy_results(&self) -> &SweepResult {
        &self.results.now
    }

    pub(super) fn extra_runs(&self) -> &ExtraRuns {
        self.extra_runs.get_or_init(|| ExtraRuns::of_spec(&self.searched_spec(), &self.bounds()))
    }
}

impl From<&Advice> for SpecAdvice {
    fn from(advice: &Advice) -> Self {
        Self::new(RunSpec::from_scenario(advice.scenario.clone()), advice.clone())
    }
}

impl HasSpec for SpecAdvice {
    fn spec(&self) -> &RunSpec {
        &self.spec
    }
}
