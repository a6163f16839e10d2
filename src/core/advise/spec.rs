//! Judges a user's retry policy, and picks the runs that a report shows: a counterexample and the recommended policy.
//!
//! For example, [`SpecAdvice::judge`] searches many faults, and finds that a naive retry charges twice after a lost
//! response. That run is the counterexample. [`SpecAdvice::with_fix`] then pins the client's key and searches again.
//! The changed client is the recommended policy.
//!
//! The user's scenario file may have a fault of its own, the *stated fault*. The search replaces that fault with
//! others, so the stated fault is simulated separately. That gives three versions of the user's run:
//!
//! | Version | Its fault | A service with no lock and no processing time |
//! |---|---|---|
//! | `spec` | The stated fault | Stays as it is |
//! | `searched_spec` | None | Takes 2 s, so that two requests can overlap |
//! | `searched_spec_with_stated_fault` | The stated fault | Takes 2 s |

use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use super::{Advice, Remedy, bounds, recipe, without_fault};
use crate::model::contract::InProgress;
use crate::model::spec::{HasSpec, RunSpec};
use crate::model::{Fault, Scenario, Text};
use crate::recipe::fix::Changes;
use crate::recipe::fix::service::UNLOCKED_PROCESSING_MIN;
use crate::search::Bounds;
use crate::search::extra::priority::needs_service_change;
use crate::search::fix::{SweepResult, is_wrong as is_duplicate_or_false_report};
use crate::search::safety::assumed::{Assumptions, DUPLICATE_OR_FALSE_REPORT};
use crate::search::safety::{ExtraRuns, Failure, sweep};

/// The verdict on a run's client and service, and how to fix them.
#[derive(Clone, Debug)]
pub struct SpecAdvice {
    spec: RunSpec,
    /// The outcomes of the current policy (`now`), its remedy (`mend`), and a stopgap (`meanwhile`). This released type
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
        let mut outcomes = sweep::check(&searched_spec(spec), &bounds(spec.settings()), stop, progress);
        add_failure_under_stated_fault(&mut outcomes, &searched_spec_with_stated_fault(spec));

        let scenario = without_fault(&spec.to_scenario());
        // `Unneeded` is a placeholder here. If the policy is unsafe, `with_fix` replaces it.
        Self::new(spec.clone(), Advice { scenario, now: outcomes, mend: Remedy::Unneeded, meanwhile: None })
    }

    /// Judges the policy, and looks for a fix if it is unsafe. If `stop` is raised, the result is incomplete.
    pub fn advise(spec: &RunSpec, stop: &AtomicBool) -> Self {
        Self::judge(spec, stop).with_fix(stop, &AtomicU64::default())
    }

    /// If the policy was judged unsafe, works out a fix and tests it. It adds each simulated run to `progress`.
    pub fn with_fix(mut self, stop: &AtomicBool, progress: &AtomicU64) -> Self {
        if !self.results.is_safe() && !stop.load(Ordering::Relaxed) {
            let trial = recipe::try_recipe(&self.spec, stop, progress);
            self.results.mend = trial.remedy;
            // If the service has to change too, the stopgap is the best that the client can do until then.
            self.results.meanwhile = trial.stopgap;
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
        self.has_tried_fix().then(|| Changes::to_pass_safety_check(&self.spec))
    }

    /// Whether [`Self::with_fix`] has worked out and tested a fix. It does so only for an unsafe policy.
    const fn has_tried_fix(&self) -> bool {
        !matches!(self.results.mend, Remedy::Unneeded)
    }

    /// The run of [`Self::simulate_example_failure`], named after its strategy and its service.
    pub fn counterexample(&self) -> Option<RunSpec> {
        let Scenario { strategy, contract, .. } = self.spec.base_scenario();
        let name = Text::new(&format!("{} under {}", strategy.name, contract.name));
        Some(self.simulate_example_failure()?.spec().edited(|parts| parts.base_scenario.name = name))
    }

    /// Simulates the search's smallest failing run again. `None` if the policy is safe.
    pub fn simulate_example_failure(&self) -> Option<Failure> {
        sweep::rebuild_failure(&self.searched_spec(), &self.bounds(), self.current_policy_results())
    }

    /// The conditions that the current policy relies on, such as unexpired keys, and which of them have failed.
    pub fn assumptions(&self) -> Assumptions {
        let forbidden = &DUPLICATE_OR_FALSE_REPORT;
        let extra_runs = self.extra_runs();

        // If the service rejects every request, the policy does no harm, but it never works. `simulate_example_failure`
        // looks only for harm, so ask the extra runs about that case.
        let example_failure =
            self.simulate_example_failure().or_else(|| extra_runs.failure_if_always_rejected(forbidden));
        extra_runs.judge_assumptions(&searched_spec_with_stated_fault(&self.spec), forbidden, example_failure.as_ref())
    }

    /// The run that shows the verdict best. For a safe policy, that is the lost response which it survives.
    pub fn example_run(&self) -> RunSpec {
        let faultless = without_fault_or_expectations(&self.spec);
        if self.results.is_safe() {
            return faultless.with_fault(lost_response());
        }
        self.counterexample().unwrap_or(faultless)
    }

    pub(super) fn searched_spec(&self) -> RunSpec {
        searched_spec(&self.spec)
    }

    pub(super) fn searched_spec_with_stated_fault(&self) -> RunSpec {
        searched_spec_with_stated_fault(&self.spec)
    }

    pub(super) const fn current_policy_results(&self) -> &SweepResult {
        &self.results.now
    }

    pub(super) fn extra_runs(&self) -> &ExtraRuns {
        self.extra_runs.get_or_init(|| ExtraRuns::of_spec(&self.searched_spec(), &self.bounds()))
    }

    /// The run to save for CI: the fixed client, or else the current policy.
    pub fn recommended_spec(&self) -> RunSpec {
        let policy =
            if self.has_tried_fix() { recipe::spec_with_fixed_client(&self.spec) } else { self.searched_spec() };
        if self.results.is_recommendation_safe() {
            return policy;
        }

        // The policy is still unsafe, for example because the service ignores keys. If it survives a lost response,
        // save the run with that fault. The saved run passes today, and fails if someone adds an unsafe retry.
        let with_lost_response = policy.with_fault(lost_response());
        // A run that states no expectations is expected to take effect exactly once.
        let takes_effect_once = with_lost_response.simulate().is_ok_and(|run| run.unmet_expectations().is_empty());
        if takes_effect_once { with_lost_response } else { policy }
    }

    /// The `Scenario` that comes closest to [`Self::recommended_spec`], without that run's fault.
    pub fn recommended_scenario(&self) -> Scenario {
        let recommended = without_fault_or_expectations(&self.recommended_spec());
        // A fixed client relies on a record, which a `Scenario` lacks. `closest_scenario` imitates the record by giving
        // every retry the first arguments.
        if self.has_tried_fix() { recipe::closest_scenario(&recommended) } else { recommended.to_scenario() }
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

/// The user's client and service, without the stated fault or the outcome that the file expects.
pub fn without_fault_or_expectations(spec: &RunSpec) -> RunSpec {
    spec.edited(|parts| parts.base_scenario = without_fault(&parts.base_scenario))
}

/// The run into which the search injects faults. It has no stated fault or expectations, and its requests can overlap.
pub(super) fn searched_spec(spec: &RunSpec) -> RunSpec {
    spec.edited(|parts| parts.base_scenario = with_time_for_requests_to_overlap(&without_fault(&parts.base_scenario)))
}

/// The searched run, with the stated fault put back.
pub(super) fn searched_spec_with_stated_fault(spec: &RunSpec) -> RunSpec {
    searched_spec(spec).with_fault(spec.base_scenario().fault.clone())
}

/// Gives a service that does not lock its keys some processing time. Otherwise two requests could never overlap.
pub(super) fn with_time_for_requests_to_overlap(scenario: &Scenario) -> Scenario {
    let mut scenario = scenario.clone();
    if scenario.contract.in_progress == InProgress::BothRun && scenario.contract.processing.is_zero() {
        scenario.contract.processing = UNLOCKED_PROCESSING_MIN;
    }
    scenario
}

fn lost_response() -> Fault {
    Fault::preset("lost-ack").expect("a preset")
}

/// Adds the run under the stated fault to `results`, if it fails. A file may state three faults while the search
/// tries two, and a policy that fails in its own file must not be called safe.
///
/// The user sees one failure as the example. It is the first of these that exists:
///
/// 1. A failure from the search that the client can prevent, such as a duplicate after a lost response.
/// 2. This run, because the user asked about its fault.
/// 3. A failure from the search that only the service can prevent.
fn add_failure_under_stated_fault(results: &mut SweepResult, stated_run: &RunSpec) {
    let stated_plan = &stated_run.base_scenario().fault.plan;
    if stated_plan.is_empty() {
        return;
    }
    let client_can_prevent_example =
        results.example_failure().is_some_and(|(plan, _)| !needs_service_change(stated_run.settings(), plan));
    if client_can_prevent_example {
        return;
    }

    let Ok(trace) = stated_run.simulate() else {
        results.mark_inconclusive();
        return;
    };
    let outcome = trace.worst();
    if !is_duplicate_or_false_report(outcome) {
        return;
    }

    // Add the plan to the totals only if it is certainly new. A search that found failures may have counted it already.
    let search_found_no_failure = results.example_failure().is_none();
    if search_found_no_failure {
        results.plans += 1;
        results.count_failing_plan();
    }
    results.set_example_failure(stated_plan, outcome);
}
