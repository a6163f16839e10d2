//! The whole safety check as one [`SweepResult`], which is the form that `retryscope advise` stores.
//!
//! The check runs every *plan* (list of faults) within the bounds, and then `ExtraRuns`, such as an agent crash. A
//! run's [`Trigger`] says which part of the check it is from. For example, in `Exhaustion`, every attempt fails.
//!
//! | Field of the result | Meaning | The extra runs that can change it |
//! |---|---|---|
//! | `wrong` | The plan and outcome of the failing run to show | Any with a forbidden outcome |
//! | `too_long` | If above zero, the check is inconclusive | Any that is left out for having too many events |
//! | `plans`, `wrongs`, `escalations`, `false_failures` | Numbers of runs | `Exhaustion` |
//! | `calls` | The most calls in one run | `Exhaustion` |
//!
//! So a policy that fails only after an agent crash has a `wrong` run, although `wrongs` is 0.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use super::{ExtraRun, ExtraRuns, Failure, Trigger, failure_of};
use crate::model::spec::RunSpec;
use crate::model::{FaultPlan, Scenario};
use crate::search::assumption::witness::JudgedRun;
use crate::search::bounds::{Bounds, Forbid};
use crate::search::extra::priority::Rank;
use crate::search::extra::{exhaustion, with_fault_plan};
use crate::search::fix::{self, SweepResult, is_wrong};
use crate::trace::OutcomeKind;

/// Checks for a duplicate or any false report. Each simulated plan is added to `progress`.
pub(crate) fn check(spec: &RunSpec, bounds: &Bounds, stop: &AtomicBool, progress: &AtomicU64) -> SweepResult {
    // The search polls this once for each plan.
    let should_stop = || {
        progress.fetch_add(1, Ordering::Relaxed);
        stop.load(Ordering::Relaxed)
    };
    let mut result = fix::run_ranked_plans(spec, bounds, is_wrong, fix::Until::End, should_stop, |plan, kind| {
        Rank::of(spec.settings(), plan, kind)
    });
    if !stop.load(Ordering::Relaxed) {
        ExtraRuns::of(spec, bounds).merge_outcomes_into(&mut result, spec.settings(), bounds, is_wrong);
    }
    result
}

/// Rebuilds the failing run that [`check`] has stored in [`SweepResult::wrong`].
///
/// That public field holds a fault plan, which cannot express a crash or a circumstance. If the plan alone does not
/// give the outcome, the run is one of the [`ExtraRuns`].
pub(crate) fn rebuild_failure(spec: &RunSpec, bounds: &Bounds, result: &SweepResult) -> Option<Failure> {
    let (plan, kind) = result.wrong.as_ref()?;
    let forbid = [Forbid::Kind(*kind)];
    let run = JudgedRun::ignoring_arguments(with_fault_plan(spec, plan.clone()).simulate().ok()?);
    // The trigger was not stored, but here it only selects the wording. `Exhaustion` abridges a long list of faults to
    // "…; the same up to call 5", so use it for any plan that is long enough.
    let trigger = if exhaustion::is_abridged(plan) { Trigger::Exhaustion } else { Trigger::Faults };
    failure_of(trigger, &run, &forbid).or_else(|| ExtraRuns::of(spec, bounds).failure(&forbid))
}

impl ExtraRuns {
    /// Adds these runs to the result of a bounded search.
    pub(super) fn merge_outcomes_into(
        &self,
        result: &mut SweepResult,
        settings: &Scenario,
        bounds: &Bounds,
        is_forbidden: fn(OutcomeKind) -> bool,
    ) {
        if self.is_partial {
            result.too_long += 1;
        }

        let mut shown_rank = result.wrong.as_ref().map(|(plan, kind)| Rank::of(settings, plan, *kind));
        for ExtraRun { trigger, run, .. } in &self.runs {
            let scenario = run.trace.scenario();
            let plan = &scenario.fault.plan;

            // Show the failure with the lowest rank: preferably one that the client can prevent, and then the more
            // harmful one. On a tie, the earlier failure stays.
            let forbidden = run.outcomes.iter().copied().filter(|kind| is_forbidden(*kind));
            let lowest_ranked =
                forbidden.map(|kind| (Rank::of(scenario, plan, kind), kind)).min_by_key(|(rank, _)| *rank);
            if let Some((rank, kind)) = lowest_ranked
                && shown_rank.is_none_or(|shown| rank < shown)
            {
                shown_rank = Some(rank);
                result.wrong = Some((plan.clone(), kind));
            }

            if *trigger == Trigger::Exhaustion && is_beyond_search(plan, bounds) {
                result.count_plan(exhaustion::MessageCount::of(&run.trace).calls, |kind| run.outcomes.contains(&kind));
                result.wrongs += u64::from(lowest_ranked.is_some());
            }
        }
    }
}

/// Whether the search has left out this plan, so that adding it to the totals does not count it twice.
fn is_beyond_search(plan: &FaultPlan, bounds: &Bounds) -> bool {
    let has_too_many_faults = plan.len() > bounds.faults as usize;
    // The search of `advise` injects faults only into calls.
    let has_lookup_fault = !plan.lookups.is_empty();
    has_too_many_faults || has_lookup_fault
}
