//! Runs the safety check for `retryscope advise`, the command that recommends a fix for a retry policy.
//!
//! The check searches every *plan* (list of faults) within the bounds, such as 3 faults. It then adds [`ExtraRuns`].
//! The [`Trigger`] of an extra run says what happens in it: for example, the agent crashes (`Crash`), or every attempt
//! fails (`Exhaustion`).
//!
//! Both parts go into one [`SweepResult`]. It holds one failure to show to the user, and totals, such as how many plans
//! were tried and how many of them failed.

use std::cell::LazyCell;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use super::{ExtraRun, ExtraRuns, Failure, Trigger, failure_of};
use crate::model::spec::RunSpec;
use crate::model::{FaultPlan, Scenario};
use crate::search::assumption::witness::JudgedRun;
use crate::search::bounds::{Bounds, Forbid};
use crate::search::extra::priority::FailurePriority;
use crate::search::extra::{exhaustion, with_fault_plan};
use crate::search::fix::{self, SweepResult, is_wrong as is_duplicate_or_false_report};
use crate::trace::OutcomeKind;

/// Checks for a duplicate or any false report. Each simulated plan is added to `progress`.
pub(crate) fn check(spec: &RunSpec, bounds: &Bounds, stop: &AtomicBool, progress: &AtomicU64) -> SweepResult {
    // The search calls this once for each plan.
    let count_plan_and_poll_stop = || {
        progress.fetch_add(1, Ordering::Relaxed);
        stop.load(Ordering::Relaxed)
    };
    // Of several failures, the user is shown the one with the lowest rank. The ranking prefers a failure that the
    // client can prevent, and then the more harmful failure.
    let rank_failure = |plan: &FaultPlan, outcome| FailurePriority::of(spec.settings(), plan, outcome);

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

/// Rebuilds the failing run from a result of [`check`].
///
/// The result stores only the run's plan and outcome, so this simulates the plan again. If that gives another outcome,
/// the failure needed something more, such as a crash, and is taken from the [`ExtraRuns`].
pub(crate) fn rebuild_failure(spec: &RunSpec, bounds: &Bounds, result: &SweepResult) -> Option<Failure> {
    let (plan, kind) = result.example_failure()?;
    let sought_outcome = [Forbid::Kind(*kind)];
    let extra_runs = LazyCell::new(|| ExtraRuns::of_spec(spec, bounds));

    // Judge the run as the search did: count the charges, and do not check details such as their amounts.
    let run = JudgedRun::ignoring_arguments(with_fault_plan(spec, plan.clone()).simulate().ok()?);

    // Here, the trigger only decides the wording. `Faults` lists every fault, and `Exhaustion` abridges the list: "…;
    // the same up to call 9". Abridge a plan with over three faulty calls, but only if it comes from an extra run,
    // because those runs repeat one fault.
    let should_abridge = exhaustion::is_long_plan(plan) && extra_runs.has_plan(plan);
    let trigger = if should_abridge { Trigger::Exhaustion } else { Trigger::Faults };

    let failure_from_plan_alone = failure_of(trigger, &run, &sought_outcome);
    failure_from_plan_alone.or_else(|| extra_runs.failure(&sought_outcome))
}

impl ExtraRuns {
    fn has_plan(&self, plan: &FaultPlan) -> bool {
        self.runs.iter().any(|extra| extra.run.trace.scenario().fault.plan == *plan)
    }

    /// Adds these runs to the result of the search. Any run may become the failure that is shown. The totals count only
    /// plain lists of faults, so only `Exhaustion` runs add to them.
    pub(super) fn merge_outcomes_into(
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

        let mut shown_rank = result.example_failure().map(|(plan, kind)| FailurePriority::of(settings, plan, *kind));
        for ExtraRun { trigger, run, .. } in &self.runs {
            let scenario = run.trace.scenario();
            let plan = &scenario.fault.plan;

            // Show the failure with the lowest rank. On a tie, the earlier failure stays.
            let forbidden = run.outcomes.iter().copied().filter(|kind| is_forbidden(*kind));
            let run_failure =
                forbidden.map(|kind| (FailurePriority::of(scenario, plan, kind), kind)).min_by_key(|(rank, _)| *rank);
            if let Some((rank, kind)) = run_failure
                && shown_rank.is_none_or(|shown| rank < shown)
            {
                shown_rank = Some(rank);
                result.set_example_failure(plan, kind);
            }

            // With two attempts, "lose every request" has only two faults, so the search may have counted it already.
            if *trigger == Trigger::Exhaustion && !is_counted_by_search(plan, bounds) {
                // The totals include the most calls in any run, and how many runs end in outcomes such as "unknown".
                let calls = exhaustion::MessageCount::of(&run.trace).calls;
                let any_agent_has = |outcome| run.outcomes.contains(&outcome);
                result.count_plan(calls, any_agent_has);
                if run_failure.is_some() {
                    result.count_failing_plan();
                }
            }
        }
    }
}

fn is_counted_by_search(plan: &FaultPlan, bounds: &Bounds) -> bool {
    // The search injects a limited number of faults, and none into lookups.
    plan.len() <= bounds.faults as usize && plan.lookups.is_empty()
}
