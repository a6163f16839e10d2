//! The advice on any scenario file. The public [`Advice`] holds the results, but not a record or a circumstance.

use std::sync::atomic::{AtomicBool, Ordering};

use super::{Advice, Remedy, bounds, for_search, recipe, without_fault};
use crate::model::spec::{HasSpec, RunSpec};
use crate::model::{Scenario, Text};
use crate::recipe::fix::Changes;
use crate::search::Bounds;
use crate::search::fix::{SweepResult, is_unsafe, is_wrong};
use crate::search::safety::{self, Failure};

/// The verdict on a run's client and service, and how to fix them.
#[derive(Clone, Debug)]
pub struct SpecAdvice {
    spec: RunSpec,
    results: Advice,
}

impl SpecAdvice {
    /// Whether the search will finish in reasonable time.
    pub fn is_affordable(spec: &RunSpec) -> bool {
        faultless(spec).is_affordable(&bounds(spec.settings()))
    }

    /// Judges the policy without looking for a fix. If `stop` is raised, the result is incomplete.
    pub fn judge(spec: &RunSpec, stop: &AtomicBool) -> Self {
        let searched = searched(spec);
        let sweep = |is_forbidden| safety::sweep(&searched, &bounds(spec.settings()), is_forbidden, stop);
        // A duplicate or a false success is the more important counterexample, so look for one first.
        let mut now = sweep(is_unsafe);
        if now.wrong.is_none() && now.false_failures > 0 {
            now = sweep(is_wrong);
        }
        add_own_fault(&mut now, &searched.under(spec.plain().fault.clone()));

        let scenario = without_fault(&spec.to_scenario());
        Self { spec: spec.clone(), results: Advice { scenario, now, mend: Remedy::Unneeded, meanwhile: None } }
    }

    /// Judges the policy, and checks the recipe for it. If `stop` is raised, the result is incomplete.
    pub fn advise(spec: &RunSpec, stop: &AtomicBool) -> Self {
        let mut advice = Self::judge(spec, stop);
        if !advice.results.is_safe() && !stop.load(Ordering::Relaxed) {
            (advice.results.mend, advice.results.meanwhile) = recipe::remedy(spec, stop);
        }
        advice
    }

    /// Joins a spec to the results that [`Self::judge`] or [`Self::advise`] gave for it.
    pub const fn new(spec: RunSpec, results: Advice) -> Self {
        Self { spec, results }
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
        self.needs_fix().then(|| Changes::of(&self.spec))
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

    pub(super) fn failure(&self) -> Option<Failure> {
        safety::failure_behind(&searched(&self.spec), &self.results.now)
    }

    /// The run to save and to check in CI: the recipe, or else the policy that is safe already.
    pub fn recommended(&self) -> RunSpec {
        if self.needs_fix() { recipe::for_today(&self.spec) } else { searched(&self.spec) }
    }

    /// The plain scenario that comes closest to [`Self::recommended`].
    pub fn recommended_scenario(&self) -> Scenario {
        let recommended = self.recommended();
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

/// The client and service of a run, without its fault and expectations.
pub fn faultless(spec: &RunSpec) -> RunSpec {
    spec.with(|parts| parts.plain = without_fault(&parts.plain))
}

/// The run into which the search injects its faults.
pub(super) fn searched(spec: &RunSpec) -> RunSpec {
    spec.with(|parts| parts.plain = for_search(&without_fault(&parts.plain)))
}

/// A file's own fault may lie outside the bounds. A policy that `check` shows to be wrong must not be called safe.
fn add_own_fault(results: &mut SweepResult, own: &RunSpec) {
    let plan = &own.plain().fault.plan;
    if results.wrong.is_some() || plan.is_empty() {
        return;
    }
    if let Some(kind) = own.simulate().ok().map(|run| run.worst()).filter(|kind| is_wrong(*kind)) {
        results.plans += 1;
        results.wrongs += 1;
        results.wrong = Some((plan.clone(), kind));
    }
}
