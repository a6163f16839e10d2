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
use crate::model::Scenario;
use crate::model::spec::RunSpec;
use crate::search::assumption::witness::JudgedRun;
use crate::search::bounds::{Bounds, Forbid};
use crate::search::extra::priority::Rank;
use crate::search::extra::{exhaustion, with_fault_plan};
use crate::search::fix::{self, Fix, SweepResult, is_wrong};
use crate::trace::OutcomeKind;

/// Checks for a duplicate or any false report. Each simulated plan is added to `progress`.
pub(crate) fn check(spec: &RunSpec, bounds: &Bounds, stop: &AtomicBool, progress: &AtomicU64) -> SweepResult {
    // The search polls this once for each plan.
    let should_stop = || {
        progress.fetch_add(1, Ordering::Relaxed);
        stop.load(Ordering::Relaxed)
    };
    let mut swept = fix::run_ranked_plans(spec, bounds, is_wrong, fix::Until::End, should_stop, |plan, kind| {
        Rank::of(spec.settings(), plan, kind)
    });
    if !stop.load(Ordering::Relaxed) {
        ExtraRuns::of(spec, bounds).add_to(&mut swept, spec.settings(), bounds, is_wrong);
    }
    swept
}

/// Rebuilds the failing run that [`check`] has stored in [`SweepResult::wrong`].
///
/// That public field holds a fault plan, which cannot express a crash or a circumstance. If the plan alone does not
/// give the outcome, the run is one of the [`ExtraRuns`].
pub(crate) fn rebuild_failure(spec: &RunSpec, bounds: &Bounds, swept: &SweepResult) -> Option<Failure> {
    let (plan, kind) = swept.wrong.as_ref()?;
    let forbid = [Forbid::Kind(*kind)];
    let run = JudgedRun::by_effect_count(with_fault_plan(spec, plan.clone()).simulate().ok()?);
    // The original trigger was not stored. A plan with over three faulty calls is taken for `Exhaustion`, whose
    // description lists two calls, and goes on with a phrase such as "the same up to call 5".
    let trigger = if exhaustion::is_abridged(plan) { Trigger::Exhaustion } else { Trigger::Faults };
    failure_of(trigger, &run, &forbid).or_else(|| ExtraRuns::all(spec, bounds).failure(&forbid))
}

impl ExtraRuns {
    /// Adds these runs to the result of a bounded search.
    fn add_to(
        &self,
        swept: &mut SweepResult,
        settings: &Scenario,
        bounds: &Bounds,
        is_forbidden: fn(OutcomeKind) -> bool,
    ) {
        if self.is_partial {
            swept.too_long += 1;
        }

        let mut shown_rank = swept.wrong.as_ref().map(|(plan, kind)| Rank::of(settings, plan, *kind));
        for ExtraRun { trigger, run, .. } in &self.runs {
            let scenario = run.trace.scenario();
            let plan = &scenario.fault.plan;

            // Show the failure with the lowest rank: preferably one that the client can prevent, and then the more
            // harmful one. On a tie, the earlier failure stays.
            let forbidden = run.outcomes.iter().copied().filter(|kind| is_forbidden(*kind));
            let harm = forbidden.map(|kind| (Rank::of(scenario, plan, kind), kind)).min_by_key(|(rank, _)| *rank);
            if let Some((rank, kind)) = harm
                && shown_rank.is_none_or(|shown| rank < shown)
            {
                shown_rank = Some(rank);
                swept.wrong = Some((plan.clone(), kind));
            }

            // Only a run in which every attempt fails adds to the totals, unless the search has already counted it.
            // A search of up to two faults has seen both of two attempts fail, but not all of three.
            let is_counted_by_search = plan.len() <= bounds.faults as usize && plan.lookups.is_empty();
            if *trigger == Trigger::Exhaustion && !is_counted_by_search {
                add_to_totals(swept, run, is_forbidden);
            }
        }
    }
}

fn add_to_totals(swept: &mut SweepResult, run: &JudgedRun, is_forbidden: fn(OutcomeKind) -> bool) {
    swept.plans += 1;
    swept.calls = swept.calls.max(exhaustion::MessageCount::of(&run.trace).calls);
    if run.outcomes.contains(&OutcomeKind::HonestUnknown) {
        swept.escalations += 1;
    }
    if run.outcomes.contains(&OutcomeKind::FalseFailure) {
        swept.false_failures += 1;
    }
    if run.outcomes.iter().copied().any(is_forbidden) {
        swept.wrongs += 1;
    }
}

/// The variants of the scenario's policy that pass a reduced check. Only deprecated functions use this.
///
/// The check leaves out the runs of [`Trigger::OrdinaryEvent`] and [`Trigger::Witness`], because those test settings
/// that the variants do not change.
pub(crate) fn safe_policies(
    scenario: &Scenario,
    bounds: &Bounds,
    is_forbidden: fn(OutcomeKind) -> bool,
    stop: &AtomicBool,
) -> Vec<Fix> {
    let mut policies = fix::all_right(scenario, bounds, is_forbidden, stop);
    policies.retain_mut(|policy| {
        if stop.load(Ordering::Relaxed) {
            return false;
        }
        let variant = RunSpec::from_scenario(Scenario { strategy: policy.strategy.clone(), ..scenario.clone() });
        let mut extra = ExtraRuns::crashes_and_exhaustion(&variant, bounds).with_witnesses(&variant, bounds);
        // A *witness* is a run that tests an assumption. Keep only those with a specific trigger, such as `Rewording`.
        extra.runs.retain(|run| run.trigger != Trigger::Witness);
        extra.add_to(&mut policy.swept, scenario, bounds, is_forbidden);
        policy.swept.is_right()
    });
    policies
}
