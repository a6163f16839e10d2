//! The advice on a `RunSpec`: a `Scenario` (its `plain` part), plus any pinned or hashed keys and circumstances.
//!
//! The public [`Advice`] holds only a `Scenario`, so `SpecAdvice` keeps the whole spec beside it.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use super::{Advice, Remedy, bounds, for_search, recipe, without_fault};
use crate::model::spec::{HasSpec, RunSpec};
use crate::model::{Fault, Scenario, Text};
use crate::recipe::fix::Changes;
use crate::search::Bounds;
use crate::search::extra::priority::needs_service;
use crate::search::fix::{SweepResult, is_wrong};
use crate::search::safety::assumed::{ANY_HARM, Assumptions};
use crate::search::safety::{ExtraRuns, Failure, sweep};

/// The verdict on a run's client and service, and how to fix them.
#[derive(Clone, Debug)]
pub struct SpecAdvice {
    spec: RunSpec,
    results: Advice,
    /// The runs beyond the bounded search, such as an agent crash. `results` does not keep them, so a report simulates
    /// them again on first use.
    extra_runs: OnceLock<ExtraRuns>,
}

impl SpecAdvice {
    /// Whether the search will finish in reasonable time.
    pub fn is_affordable(spec: &RunSpec) -> bool {
        faultless(spec).is_affordable(&bounds(spec.settings()))
    }

    /// Judges the policy without looking for a fix. If `stop` is raised, the result is incomplete.
    pub fn judge(spec: &RunSpec, stop: &AtomicBool) -> Self {
        Self::judge_with_progress(spec, stop, &AtomicU64::default())
    }

    /// Like [`Self::judge`]. It adds each simulated run to `progress`.
    pub fn judge_with_progress(spec: &RunSpec, stop: &AtomicBool, progress: &AtomicU64) -> Self {
        let searched = searched(spec);
        let mut now = sweep::check(&searched, &bounds(spec.settings()), stop, progress);
        add_own_fault(&mut now, &searched.under(spec.plain().fault.clone()));

        let scenario = without_fault(&spec.to_scenario());
        Self::new(spec.clone(), Advice { scenario, now, mend: Remedy::Unneeded, meanwhile: None })
    }

    /// Judges the policy, and checks the recipe for it. If `stop` is raised, the result is incomplete.
    pub fn advise(spec: &RunSpec, stop: &AtomicBool) -> Self {
        Self::judge(spec, stop).with_fix(stop, &AtomicU64::default())
    }

    /// Checks the recipe for a policy that has been judged. It adds each simulated run to `progress`.
    pub fn with_fix(mut self, stop: &AtomicBool, progress: &AtomicU64) -> Self {
        if !self.results.is_safe() && !stop.load(Ordering::Relaxed) {
            (self.results.mend, self.results.meanwhile) = recipe::remedy(&self.spec, stop, progress);
        }
        self
    }

    /// Joins a spec to the results that [`Self::judge`] or [`Self::advise`] gave for it.
    pub const fn new(spec: RunSpec, results: Advice) -> Self {
        Self { spec, results, extra_runs: OnceLock::new() }
    }

    /// The results of the searches. Its own methods would read a scenario without the record and the circumstances.
    pub const fn results(&self) -> &Advice {
        &self.results
    }

    pub fn into_advice(self) -> Advice {
        self.results
    }

    pub fn bounds(&self) -> Bounds {
        bounds(self.spec.settings())
    }

    /// What has to change. `None` if the policy is safe.
    pub fn changes(&self) -> Option<Changes> {
        self.needs_fix().then(|| Changes::for_check(&self.spec))
    }

    pub(super) const fn needs_fix(&self) -> bool {
        !matches!(self.results.mend, Remedy::Unneeded)
    }

    /// The smallest failing run, if there is one.
    pub fn counterexample(&self) -> Option<RunSpec> {
        let Scenario { strategy, contract, .. } = self.spec.plain();
        let name = Text::new(&format!("{} under {}", strategy.name, contract.name));
        Some(self.failure()?.spec().with(|parts| parts.plain.name = name))
    }

    /// The run that proves the verdict, if the policy is not safe.
    pub fn failure(&self) -> Option<Failure> {
        sweep::failure_behind(&searched(&self.spec), &self.bounds(), &self.results.now)
    }

    /// The assumptions of the current policy, and which of them have failed.
    pub fn assumptions(&self) -> Assumptions {
        let example = self.failure().or_else(|| self.extra_runs().failure_to_work(&ANY_HARM));
        let file = searched(&self.spec).under(self.spec.plain().fault.clone());
        self.extra_runs().judge_assumptions(&file, &ANY_HARM, example.as_ref())
    }

    /// The run that shows the verdict best. For a safe policy, that is the lost response which it survives.
    pub fn proof(&self) -> RunSpec {
        let faultless = faultless(&self.spec);
        if self.results.is_safe() {
            return faultless.under(lost_response());
        }
        self.counterexample().unwrap_or(faultless)
    }

    pub(super) fn extra_runs(&self) -> &ExtraRuns {
        self.extra_runs.get_or_init(|| ExtraRuns::of(&searched(&self.spec), &self.bounds()))
    }

    /// The run to save and to check in CI: the recipe, or else the policy that is safe already.
    ///
    /// If the service has a weakness, CI cannot run the whole search. The file then has a lost response, so that
    /// `check` notices a client that retries unsafely.
    pub fn recommended(&self) -> RunSpec {
        let policy = if self.needs_fix() { recipe::for_today(&self.spec) } else { searched(&self.spec) };
        if self.results.is_recommendation_safe() {
            return policy;
        }
        let with_fault = policy.under(lost_response());
        // Leave the fault out if the file would then fail its own check.
        if with_fault.simulate().is_ok_and(|run| run.unmet_expectations().is_empty()) { with_fault } else { policy }
    }

    /// The plain scenario that comes closest to [`Self::recommended`].
    pub fn recommended_scenario(&self) -> Scenario {
        let recommended = faultless(&self.recommended());
        if self.needs_fix() { recipe::as_scenario(&recommended) } else { recommended.to_scenario() }
    }
}

impl From<&Advice> for SpecAdvice {
    fn from(advice: &Advice) -> Self {
        Self::new(RunSpec::of(advice.scenario.clone()), advice.clone())
    }
}

impl HasSpec for SpecAdvice {
    fn spec(&self) -> &RunSpec {
        &self.spec
    }
}

fn lost_response() -> Fault {
    Fault::preset("lost-ack").expect("a preset")
}

/// The client and service of a run, without its fault and expectations.
pub fn faultless(spec: &RunSpec) -> RunSpec {
    spec.with(|parts| parts.plain = without_fault(&parts.plain))
}

/// The run into which the search injects its faults.
pub(super) fn searched(spec: &RunSpec) -> RunSpec {
    spec.with(|parts| parts.plain = for_search(&without_fault(&parts.plain)))
}

/// Adds the run under the scenario file's own fault, if it goes wrong. A file may state three faults while the search
/// tries two, and a policy that fails `retryscope check` must not be called safe.
fn add_own_fault(results: &mut SweepResult, own: &RunSpec) {
    let plan = &own.plain().fault.plan;
    let has_found_client_mistake =
        results.wrong.as_ref().is_some_and(|(found, _)| !needs_service(own.settings(), found));
    // A mistake that the client can correct stays the example.
    if plan.is_empty() || has_found_client_mistake {
        return;
    }
    let Ok(run) = own.simulate() else { return };
    let kind = run.worst();
    if !is_wrong(kind) {
        return;
    }

    if results.wrong.is_none() {
        results.plans += 1;
        results.wrongs += 1;
    }
    // Of several weaknesses of the service, the user is asking about the one in the file's own fault.
    results.wrong = Some((plan.clone(), kind));
}
