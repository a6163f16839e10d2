//! The whole safety check as one [`SweepResult`], which is the form that `retryscope advise` stores.
//!
//! The check runs every *plan* (list of faults) within the bounds, and then `ExtraRuns`, such as an agent crash. A
//! run's [`Trigger`] says which part of the check it is from. For example, in `Exhaustion`, every attempt fails.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use super::{ExtraRun, ExtraRuns, Failure, Trigger, failure_of};
use crate::model::spec::RunSpec;
use crate::model::{FaultPlan, Scenario};
use crate::search::assumption::witness::JudgedRun;
use crate::search::bounds::{Bounds, Forbid};
use crate::search::extra::priority::Rank;
use crate::search::extra::{exhaustion, with_fault_plan};
use crate::search::fix::{self, SweepResult, is_wrong as is_duplicate_or_false_report};
use crate::trace::OutcomeKind;

/// Checks for a duplicate or any false report. Each simulated plan is added to `progress`.
pub(crate) fn check(spec: &RunSpec, bounds: &Bounds, stop: &AtomicBool, progress: &AtomicU64) -> SweepResult {
    // The search polls this once for each plan.
    let should_stop = || {
        progress.fetch_add(1, Ordering::Relaxed);
        stop.load(Ordering::Relaxed)
    };
    // Of several failures, the user is shown the one with the lowest rank. A failure that the client can prevent ranks
    // lowest. After that, the more harmful failure ranks lower.
    let rank_failure = |plan: &FaultPlan, outcome| Rank::of(spec.settings(), plan, outcome);
    let continue_after_failures = fix::Until::End;

    let mut result = fix::run_ranked_plans(
        spec,
        bounds,
        is_duplicate_or_false_report,
        continue_after_failures,
        should_stop,
        rank_failure,
    );
    if !stop.load(Ordering::Relaxed) {
        ExtraRuns::of(spec, bounds).merge_outcomes_into(
            &mut result,
            spec.settings(),
            bounds,
            is_duplicate_or_false_report,
        );
    }
    result
}

/// Rebuilds the failing run from a result of [`check`].
///
/// The result stores only the run's plan and outcome. If the run also needed a crash or a circumstance, its plan
/// alone does not give that outcome. The run is then looked for among the [`ExtraRuns`].
pub(crate) fn rebuild_failure(spec: &RunSpec, bounds: &Bounds, result: &SweepResult) -> Option<Failure> {
    let (plan, kind) = result.shown_failure()?;
    let forbid = [Forbid::Kind(*kind)];

    // Judge the run as the search did: by the number of effects, whatever their arguments.
    let run = JudgedRun::ignoring_arguments(with_fault_plan(spec, plan.clone()).simulate().ok()?);

    // The result does not store the run's true trigger. A trigger also decides how the failure is worded, so choose it
    // for its wording. `Faults` lists every fault, and `Exhaustion` shortens the list to "…; the same up to call 5".
    let is_long_plan = exhaustion::is_abridged(plan);
    let trigger = if is_long_plan { Trigger::Exhaustion } else { Trigger::Faults };
    failure_of(trigger, &run, &forbid).or_else(|| ExtraRuns::of(spec, bounds).failure(&forbid))
}

impl ExtraRuns {
    /// Adds these runs to the result of the search of all plans, by two rules:
    ///
    /// - Any extra run can become the failure to show.
    /// - Only `Exhaustion` runs are added to the totals, such as the number of failing plans.
    ///
    /// So a policy that fails only after an agent crash has a failure to show, but no failing plans.
    pub(super) fn merge_outcomes_into(
        &self,
        result: &mut SweepResult,
        settings: &Scenario,
        bounds: &Bounds,
        is_forbidden: fn(OutcomeKind) -> bool,
    ) {
        // If an extra run had too many events to simulate, the whole check is inconclusive.
        if self.is_partial {
            result.too_long += 1;
        }

        let mut shown_rank = result.shown_failure().map(|(plan, kind)| Rank::of(settings, plan, *kind));
        for ExtraRun { trigger, run, .. } in &self.runs {
            let scenario = run.trace.scenario();
            let plan = &scenario.fault.plan;

            // Show the failure with the lowest rank. On a tie, the earlier failure stays.
            let forbidden = run.outcomes.iter().copied().filter(|kind| is_forbidden(*kind));
            let run_failure =
                forbidden.map(|kind| (Rank::of(scenario, plan, kind), kind)).min_by_key(|(rank, _)| *rank);
            if let Some((rank, kind)) = run_failure
                && shown_rank.is_none_or(|shown| rank < shown)
            {
                shown_rank = Some(rank);
                result.set_shown_failure(plan, kind);
            }

            if *trigger == Trigger::Exhaustion && is_beyond_search(plan, bounds) {
                // The totals include the most calls in any run, and how many runs have certain outcomes.
                let calls = exhaustion::MessageCount::of(&run.trace).calls;
                let has_outcome = |outcome| run.outcomes.contains(&outcome);
                result.count_plan(calls, has_outcome);
                if run_failure.is_some() {
                    result.count_forbidden_plan();
                }
            }
        }
    }
}

/// Whether the search has left out this plan. Any other plan is already in the totals.
fn is_beyond_search(plan: &FaultPlan, bounds: &Bounds) -> bool {
    let has_too_many_faults = plan.len() > bounds.faults as usize;
    // The search of `advise` injects faults only into calls.
    let has_lookup_fault = !plan.lookups.is_empty();
    has_too_many_faults || has_lookup_fault
}
