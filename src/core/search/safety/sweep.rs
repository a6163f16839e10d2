//! Runs the safety check for `retryscope advise`, the command that recommends a fix for a retry policy.
//!
//! The [check](super) has two parts: the search within the bounds, and the [`ExtraRuns`].
//!
//! Both parts go into one [`SweepResult`], which holds one failure to show to the user, and totals over the plans:
//!
//! | Run | Can be the example | Counts in the totals |
//! |---|---|---|
//! | A plan of the search, or an exhaustion beyond its bounds | Yes | Yes |
//! | Any other extra run | Yes | No |
//!
//! So a policy that fails only after a crash has an example of a failure, but zero failing plans.

use std::cell::LazyCell;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use super::{ExtraRun, ExtraRuns, Failure, Trigger, failure_of};
use crate::model::spec::RunSpec;
use crate::model::{FaultPlan, Scenario};
use crate::search::bounds::{Bounds, Forbid};
use crate::search::extra::priority::FailureRank;
use crate::search::extra::{exhaustion, with_fault_plan};
use crate::search::fix::{self, SweepResult, is_duplicate_or_false_report};
use crate::trace::OutcomeKind;

/// Checks for a duplicate or any false report. Each simulated plan is added to `progress`.
pub(crate) fn check(spec: &RunSpec, bounds: &Bounds, stop: &AtomicBool, progress: &AtomicU64) -> SweepResult {
    let count_plan_and_poll_stop = || {
        progress.fetch_add(1, Ordering::Relaxed);
        stop.load(Ordering::Relaxed)
    };
    let rank_failure = |plan: &FaultPlan, outcome| FailureRank::of(spec.settings(), plan, outcome);

    let mut result = fix::run_ranked_plans(
        spec,
        bounds,
        is_duplicate_or_false_report,
        fix::SweepUntil::LastPlan,
        count_plan_and_poll_stop,
        rank_failure,
    );
    if !stop.load(Ordering::Relaxed) {
        let extra_runs = ExtraRuns::of_spec(spec, bounds);
        extra_runs.merge_outcomes_into(&mut result, spec.settings(), bounds, is_duplicate_or_false_report);
    }
    result
}

impl ExtraRuns {
    /// Adds these runs to the result of the search.
    pub(in crate::search) fn merge_outcomes_into(
        &self,
        result: &mut SweepResult,
        settings: &Scenario,
        bounds: &Bounds,
        is_forbidden: fn(OutcomeKind) -> bool,
    ) {
        // If an extra run had too many events to simulate, the whole check is inconclusive.
        if self.is_partial {
            result.mark_inconclusive();
        }
        self.update_example_failure(result, settings, is_forbidden);
        self.add_exhaustion_to_totals(result, bounds, is_forbidden);
    }

    /// Replaces the result's example if one of these runs has a failure with a lower rank.
    fn update_example_failure(
        &self,
        result: &mut SweepResult,
        settings: &Scenario,
        is_forbidden: fn(OutcomeKind) -> bool,
    ) {
        let mut example_rank = result.example_failure().map(|(plan, kind)| FailureRank::of(settings, plan, *kind));
        for ExtraRun { run, .. } in &self.runs {
            let scenario = run.scenario();
            let plan = &scenario.fault.plan;

            for outcome in run.kinds().into_iter().filter(|outcome| is_forbidden(*outcome)) {
                let rank = FailureRank::of(scenario, plan, outcome);
                if example_rank.is_none_or(|lowest| rank < lowest) {
                    example_rank = Some(rank);
                    result.set_example_failure(plan, outcome);
                }
            }
        }
    }

    /// The totals count plans. An exhaustion is a plan like those of the search, except that it may exceed the bounds.
    fn add_exhaustion_to_totals(
        &self,
        result: &mut SweepResult,
        bounds: &Bounds,
        is_forbidden: fn(OutcomeKind) -> bool,
    ) {
        for ExtraRun { trigger, run, .. } in &self.runs {
            let plan = &run.scenario().fault.plan;
            if *trigger != Trigger::Exhaustion || is_counted_by_search(plan, bounds) {
                continue;
            }

            let calls = exhaustion::MessageCount::of(run).calls;
            let outcomes = run.kinds();
            result.count_plan(calls, |outcome| outcomes.contains(&outcome));
            if outcomes.into_iter().any(is_forbidden) {
                result.count_failing_plan();
            }
        }
    }

    fn has_plan(&self, plan: &FaultPlan) -> bool {
        self.runs.iter().any(|extra| extra.run.scenario().fault.plan == *plan)
    }
}

/// Whether an `Exhaustion` plan is within the bounds of the search. For example, if a client makes two attempts, losing
/// every request takes two faults. A search with up to 3 faults has already counted that plan.
fn is_counted_by_search(plan: &FaultPlan, bounds: &Bounds) -> bool {
    // The search injects a limited number of faults, and none into lookups.
    plan.len() <= bounds.faults as usize && plan.lookups.is_empty()
}

/// Recovers the failing run, so that a report can describe it. `result` must come from a check of `spec` within
/// `bounds`. Returns `None` if it has no failure that recurs.
///
/// A [`SweepResult`] stores only the plan and the outcome of one failing run, its *example*. The plan may not be the
/// whole cause:
///
/// | Stored example | The plan alone gives | So the failing run is |
/// |---|---|---|
/// | Response 1 is lost, and there is a duplicate. | A duplicate | The run of that plan |
/// | No message has a fault, and there is a duplicate. | One charge | One of the [`ExtraRuns`], such as a crash |
pub(crate) fn rebuild_failure(spec: &RunSpec, bounds: &Bounds, result: &SweepResult) -> Option<Failure> {
    let (plan, stored_outcome) = result.example_failure()?;
    let extra_runs = LazyCell::new(|| ExtraRuns::of_spec(spec, bounds));

    let run = with_fault_plan(spec, plan.clone()).simulate().ok()?;

    // A failure's `Trigger` says which part of the check found it, but the result has not stored that. Here it matters
    // for the wording: `Faults` lists every fault, whereas `Exhaustion` abridges them to "…; the same up to call 9".
    let should_abridge = exhaustion::is_too_long_to_list(plan) && extra_runs.has_plan(plan);
    let trigger_for_wording = if should_abridge { Trigger::Exhaustion } else { Trigger::Faults };

    // Look for a run with exactly the stored outcome, by treating only that outcome as forbidden.
    let forbidden = [Forbid::Kind(*stored_outcome)];
    let failure_from_plan_alone = failure_of(trigger_for_wording, &run, &forbidden);
    failure_from_plan_alone.or_else(|| extra_runs.failure(&forbidden))
}
