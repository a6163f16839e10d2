//! Runs the safety check for `retryscope advise`, the command that recommends a fix for a retry policy.
//!
//! The check searches every *plan* (list of faults) within the bounds, such as 3 faults. It then adds [`ExtraRuns`],
//! such as an agent crash, or an *exhaustion*, in which every attempt fails.
//!
//! Both parts go into one [`SweepResult`], which holds one failure to show to the user, and totals over the plans:
//!
//! | Run | Can be the example | Counts in the totals |
//! |---|---|---|
//! | A plan of the search, or an exhaustion beyond its bounds | Yes | Yes |
//! | Any other extra run | Yes | No |
//!
//! So a policy that fails only after a crash has an example of a failure, but zero failing plans.

mod rebuild;

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

pub(crate) use self::rebuild::rebuild_failure;
use super::{ExtraRun, ExtraRuns, Trigger};
use crate::model::spec::RunSpec;
use crate::model::{FaultPlan, Scenario};
use crate::search::bounds::Bounds;
use crate::search::extra::exhaustion;
use crate::search::extra::priority::FailureRank;
use crate::search::fix::{self, SweepResult, is_duplicate_or_false_report};
use crate::trace::OutcomeKind;

/// Checks for a duplicate or any false report. Each simulated plan is added to `progress`.
pub(crate) fn check(spec: &RunSpec, bounds: &Bounds, stop: &AtomicBool, progress: &AtomicU64) -> SweepResult {
    // The search calls this once for each plan, and stops if it returns true.
    let count_plan_and_poll_stop = || {
        progress.fetch_add(1, Ordering::Relaxed);
        stop.load(Ordering::Relaxed)
    };
    // Of several failures, the user is shown the one with the lowest rank. The ranking prefers a failure that the
    // client can prevent. After that, it prefers a duplicate or a false "completed" to a false "failed".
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
            let scenario = run.trace.scenario();
            let plan = &scenario.fault.plan;

            // A run has one outcome for each agent.
            for outcome in run.outcomes.iter().copied().filter(|outcome| is_forbidden(*outcome)) {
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
            let plan = &run.trace.scenario().fault.plan;
            if *trigger != Trigger::Exhaustion || is_counted_by_search(plan, bounds) {
                continue;
            }

            // The totals include the most calls in any run, and how many runs end in outcomes such as "unknown".
            let calls = exhaustion::MessageCount::of(&run.trace).calls;
            let run_has_outcome = |outcome| run.outcomes.contains(&outcome);
            result.count_plan(calls, run_has_outcome);
            if run.outcomes.iter().copied().any(is_forbidden) {
                result.count_failing_plan();
            }
        }
    }
}

/// Whether an `Exhaustion` plan is within the bounds of the search. For example, if a client makes two attempts, losing
/// every request takes two faults. A search with up to 3 faults has already counted that plan.
fn is_counted_by_search(plan: &FaultPlan, bounds: &Bounds) -> bool {
    // The search injects a limited number of faults, and none into lookups.
    plan.len() <= bounds.faults as usize && plan.lookups.is_empty()
}
