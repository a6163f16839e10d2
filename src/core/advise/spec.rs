//! Judges a user's retry policy, and tests a fix if the policy is unsafe.
//!
//! For example, [`SpecAdvice::judge`] runs the safety check, and finds that a naive retry charges twice after a lost
//! response. [`SpecAdvice::with_fix`] then pins the client's key, and runs the check again.
//!
//! The check works on the [searched](super::searched) copy of the user's run. The verdict comes with two runs: an
//! example to watch, and the [recommended](super::advice) policy to save for CI.

use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use serde_json::json;

use super::given::GivenAnswers;
use super::limits::search_bounds;
use super::searched::searched_spec;
pub use super::searched::without_fault_or_expectations;
use super::{Advice, recipe, released};
use crate::judgement::caveat;
use crate::model::fault::{CallFault, RequestDelivery};
use crate::model::spec::RunSpec;
use crate::model::{Fault, FaultPlan, Scenario, Text};
use crate::recipe::fix::Changes;
use crate::search::assumption::is_duplicate;
use crate::search::extra::priority::needs_service_change;
use crate::search::fix::{SweepResult, is_duplicate_or_false_report};
use crate::search::safety::assumed::Assumptions;
use crate::search::safety::{ExtraRuns, Failure, sweep};
use crate::search::{Bounds, Forbid};

/// The verdict on a run's client and service, and how to fix them.
#[derive(Clone, Debug)]
pub struct SpecAdvice {
    /// The user's run, with its own fault.
    spec: RunSpec,
    answered: RunSpec,
    given: GivenAnswers,
    /// The outcomes of the current policy, what has to change, and a policy to use until then. `Advice`
    /// cannot hold a pinned key or a circumstance, so `spec` is kept beside it.
    results: Advice,
    /// Besides fault plans, the safety check tries some extra runs, such as an agent crash. `results` does not keep
    /// those runs, so they are simulated again when a report first needs them.
    extra_runs: OnceLock<ExtraRuns>,
    /// Choosing the bounds takes many simulated runs.
    bounds: OnceLock<Bounds>,
}

impl SpecAdvice {
    /// Whether the search will finish in reasonable time.
    pub fn is_affordable(spec: &RunSpec) -> bool {
        let searched = searched_spec(spec);
        searched.is_affordable(&search_bounds(&searched))
    }

    /// Judges the policy without looking for a fix. If `stop` is raised, the result is incomplete.
    pub fn judge(spec: &RunSpec, stop: &AtomicBool) -> Self {
        Self::judge_with_progress(spec, stop, &AtomicU64::default())
    }

    /// Like [`Self::judge`]. It adds each simulated run to `progress`.
    pub fn judge_with_progress(spec: &RunSpec, stop: &AtomicBool, progress: &AtomicU64) -> Self {
        let searched = searched_spec(spec);
        let mut outcomes = sweep::check(&searched, &search_bounds(&searched), stop, progress);

        // The policy must also survive the fault that the user's file states.
        add_failure_under_stated_fault(&mut outcomes, &whole_stated_run(spec));

        Self::new(spec.clone(), Advice::without_fix(&spec.to_scenario(), outcomes))
    }

    /// Judges the policy, and looks for a fix if it is unsafe. If `stop` is raised, the result is incomplete.
    pub fn advise(spec: &RunSpec, stop: &AtomicBool) -> Self {
        Self::judge(spec, stop).with_fix(stop, &AtomicU64::default())
    }

    /// Works out the changes that the policy needs, and tests them. It adds each simulated run to `progress`.
    pub fn with_fix(mut self, stop: &AtomicBool, progress: &AtomicU64) -> Self {
        if stop.load(Ordering::Relaxed) {
            return self;
        }

        if !self.results.is_safe() {
            let trial = recipe::try_recipe(&self.spec, stop, progress);
            let Advice { mend: remedy, meanwhile: stopgap, .. } = &mut self.results;
            *remedy = trial.remedy;
            // If the service has to change too, the stopgap is the best that the client can do until then.
            *stopgap = trial.stopgap;
        } else if let Some(with_precautions) = self.spec_with_changed_client() {
            self.results.meanwhile = Some(recipe::checked_policy(&with_precautions, stop, progress));
        }
        self
    }

    /// Joins a spec to the results that [`Self::judge`] or [`Self::advise`] gave for it.
    pub fn new(spec: RunSpec, results: Advice) -> Self {
        let given = GivenAnswers::default();
        Self { answered: spec.clone(), spec, given, results, extra_runs: OnceLock::new(), bounds: OnceLock::new() }
    }

    /// Names the answers from which [`GivenAnswers::run_to_judge`] made the spec. That affects only the advice's text.
    #[must_use]
    pub fn with_answers(self, answered: RunSpec, given: GivenAnswers) -> Self {
        Self { answered, given, ..self }
    }

    /// The same advice, with `old` replaced by `new` in each of the user's texts. `None` if that makes a text too long.
    pub(crate) fn with_character_replaced(&self, old: char, new: char) -> Option<Self> {
        let replaced = |run: &RunSpec| RunSpec::from_json(&json!(run).to_string().replace(old, &new.to_string())).ok();
        let advice = Self::new(replaced(&self.spec)?, self.results.clone());
        Some(advice.with_answers(replaced(&self.answered)?, self.given.clone()))
    }

    /// The run from which the user's answers can be read back.
    pub const fn answered_spec(&self) -> &RunSpec {
        &self.answered
    }

    pub(super) const fn given_answers(&self) -> &GivenAnswers {
        &self.given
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
        self.bounds.get_or_init(|| search_bounds(&self.searched_spec())).clone()
    }

    /// What has to change. Even a safe policy may need precautions.
    ///
    /// An unsafe policy has `None` until [`Self::with_fix`] has run.
    pub fn changes(&self) -> Option<Changes> {
        if self.results.is_safe() {
            return Changes::precautions_for_safe_client(&self.spec);
        }
        self.results.proposes_changes().then(|| Changes::for_run(&self.spec))
    }

    /// The client after [`Self::changes`], as the safety check is given it.
    fn spec_with_changed_client(&self) -> Option<RunSpec> {
        if self.results.is_safe() {
            return Some(searched_spec(&self.changes()?.spec_with_client_changes()));
        }
        self.results.proposes_changes().then(|| recipe::spec_with_fixed_client(&self.spec))
    }

    /// Simulates the failure that [`Self::judge`] kept as its example, either from the check or under the file's own
    /// fault. `None` if no run did harm.
    pub fn simulate_example_failure(&self) -> Option<Failure> {
        let results = self.current_policy_results();
        let (plan, _) = results.example_failure()?;
        let is_stated = *plan == self.spec.base_scenario().fault.plan;
        let run = if is_stated { whole_stated_run(&self.spec) } else { self.searched_spec() };
        sweep::rebuild_failure(&run, &self.bounds(), results)
    }

    /// The conditions that the current policy relies on, such as unexpired keys, and which of them have failed.
    pub fn assumptions(&self) -> Assumptions {
        let forbidden = &Forbid::USUAL;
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

    /// The run that shows the verdict best. For a safe policy, that is the lost response which it survives.
    pub fn example_run(&self) -> RunSpec {
        let faultless = without_fault_or_expectations(&self.spec);
        if self.results.is_safe() {
            return faultless.with_fault(lost_response());
        }
        // Show the harm. A policy that merely never completes the task has no counterexample, so show it without
        // faults.
        self.counterexample().unwrap_or(faultless)
    }

    /// A run in which the current policy causes a duplicate or a false report, if one was found. The run is named after
    /// its strategy and its service.
    pub fn counterexample(&self) -> Option<RunSpec> {
        let Scenario { strategy, contract, .. } = self.spec.base_scenario();
        let name = Text::new(&format!("{} under {}", strategy.name, contract.name));
        Some(self.simulate_example_failure()?.spec().edited(|scenario| scenario.name = name))
    }

    /// The run to save for CI. It has the fixed client if the advice proposes changes, and otherwise the current one.
    ///
    /// | That client | The saved fault |
    /// |---|---|
    /// | Passes with the file's queue, at the recommended lease | The file's own |
    /// | Is safe | None |
    /// | Is unsafe, but survives a lost response | The lost response |
    /// | Does not survive a lost response | None |
    ///
    /// The service is saved as the safety check simulated it, which may add some processing time.
    pub fn recommended_spec(&self) -> RunSpec {
        // Start from the run that the safety check was given. It has neither the user's fault nor any expectations.
        let faultless = self.spec_with_changed_client().unwrap_or_else(|| self.searched_spec());
        if let Some(with_queue) = self.with_recommended_lease(&faultless) {
            return with_queue;
        }
        if self.results.is_recommendation_safe() {
            // A safe policy needs no saved fault, because CI injects the faults with `retryscope explore`.
            return faultless;
        }

        // Suppose that the service ignores keys, so the fixed client sends once. A redelivery still charges twice, but
        // a lost response does not. Save the lost response as a regression test, which fails if someone adds a retry.
        let with_lost_response = faultless.with_fault(lost_response());
        // This run has only the default expectation, which is exactly one effect.
        let takes_effect_once = with_lost_response.simulate().is_ok_and(|run| run.unmet_expectations().is_empty());
        if takes_effect_once { with_lost_response } else { faultless }
    }

    /// The `client` under the file's own fault with its lease corrected, or under only those calls that have a lease.
    /// `None` if the file has no queue, or if `check --strict` would fail.
    fn with_recommended_lease(&self, client: &RunSpec) -> Option<RunSpec> {
        let is_leased = |call: &CallFault| matches!(call.request, RequestDelivery::Leased { .. });
        if !self.spec.base_scenario().fault.plan.calls.iter().any(is_leased) {
            return None;
        }

        let fixed = self.changes().map_or_else(|| self.spec.clone(), |changes| changes.spec_with_own_changes());
        let whole = fixed.base_scenario().fault.clone();
        // The fixed client may never make the calls that the other faults are for.
        let calls = whole.plan.calls.iter().filter(|call| is_leased(call)).copied().collect();
        let only_queue = Fault { name: Text::new("queue"), plan: FaultPlan { calls, ..FaultPlan::default() } };

        [whole, only_queue].into_iter().map(|fault| client.with_fault(fault)).find(|spec| {
            spec.simulate().is_ok_and(|run| {
                let is_settled = run.unused_faults().is_empty() && caveat::late_request(&run).is_none();
                is_settled && run.unmet_expectations().is_empty()
            })
        })
    }

    /// [`Self::recommended_spec`] without its fault, for a caller that needs a plain `Scenario`.
    pub fn recommended_scenario(&self) -> Scenario {
        let recommended = without_fault_or_expectations(&self.recommended_spec());
        // A fixed client pins its key, which a `Scenario` cannot express. `closest_scenario` imitates pinning by giving
        // every retry the first arguments.
        if self.spec_with_changed_client().is_some() {
            released::closest_scenario(&recommended)
        } else {
            recommended.to_scenario()
        }
    }
}

impl From<&Advice> for SpecAdvice {
    fn from(advice: &Advice) -> Self {
        Self::new(RunSpec::from_scenario(advice.scenario.clone()), advice.clone())
    }
}

impl SpecAdvice {
    /// The input of the run.
    pub const fn spec(&self) -> &RunSpec {
        &self.spec
    }
}

/// The searched run under the file's own fault, with a horizon that cuts off none of its requests.
fn whole_stated_run(spec: &RunSpec) -> RunSpec {
    caveat::whole_run(&searched_spec(spec).with_fault(spec.base_scenario().fault.clone()))
}

pub(super) fn lost_response() -> Fault {
    Fault::preset("lost-ack").expect("a preset")
}

/// Adds the run under the stated fault to the safety check's `results`, if that run fails. If the run has too many
/// events to simulate, marks the results as inconclusive.
///
/// The *stated fault* is the one in the user's file, which the check replaces with its own. A file may lose three
/// responses while the check loses at most two, and a policy that fails in its own file must not be called safe.
///
/// The user sees one failure as the example. It is the first of these that exists:
///
/// 1. A duplicate from the check that the client can prevent, such as one after a lost response. In this case, the
///    stated fault is not simulated.
/// 2. This run, if it has a duplicate or a worse false report than the next.
/// 3. A false report from the check that the client can prevent.
/// 4. This run, because the user asked about its fault.
/// 5. A failure from the check that only the service can prevent.
fn add_failure_under_stated_fault(results: &mut SweepResult, stated_run: &RunSpec) {
    let stated_plan = &stated_run.base_scenario().fault.plan;
    if stated_plan.is_empty() {
        return;
    }
    let preventable_harm = results
        .example_failure()
        .filter(|(plan, _)| !needs_service_change(stated_run.settings(), plan))
        .map(|(_, harm)| *harm);
    if preventable_harm.is_some_and(is_duplicate) {
        return;
    }

    let Ok(trace) = stated_run.simulate() else {
        results.mark_inconclusive();
        return;
    };
    let outcome = trace.worst();
    let is_worse = is_duplicate(outcome) || preventable_harm.is_none_or(|harm| outcome > harm);
    if !is_duplicate_or_false_report(outcome) || !is_worse {
        return;
    }

    // Add the plan to the totals only if it is certainly new. A check that found failures may have counted it already.
    let check_found_no_failure = results.example_failure().is_none();
    if check_found_no_failure {
        results.plans += 1;
        results.count_failing_plan();
    }
    results.set_example_failure(stated_plan, outcome);
}
