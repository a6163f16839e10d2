//! The whole safety check as one [`SweepResult`], which is the form that the advice stores.
//!
//! The check runs every *plan* (list of faults) within the bounds, and then `ExtraRuns`, such as an agent crash.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use super::{ExtraRun, ExtraRuns, Failure, Trigger, failure_of};
use crate::model::Scenario;
use crate::model::spec::RunSpec;
use crate::search::assumption::witness::JudgedRun;
use crate::search::bounds::{Bounds, Forbid};
use crate::search::extra::priority::Rank;
use crate::search::extra::{exhaustion, under};
use crate::search::fix::{self, Fix, SweepResult, is_wrong};
use crate::trace::OutcomeKind;

/// Checks for a duplicate or any false report. Each simulated plan is added to `progress`.
pub(crate) fn check(spec: &RunSpec, bounds: &Bounds, stop: &AtomicBool, progress: &AtomicU64) -> SweepResult {
    let should_stop = || {
        progress.fetch_add(1, Ordering::Relaxed);
        stop.load(Ordering::Relaxed)
    };
    let fail_fast = false;
    let mut swept = fix::run_ranked_plans(spec, bounds, is_wrong, fail_fast, should_stop, |plan, kind| {
        Rank::of(spec.settings(), plan, kind)
    });
    if !stop.load(Ordering::Relaxed) {
        ExtraRuns::of(spec, bounds).add_to(&mut swept, spec.settings(), bounds, is_wrong);
    }
    swept
}

/// The variants of the scenario's policy that pass a reduced check, without the fixed list of everyday faults and most
/// tests of assumptions. Only deprecated functions use this, and they do not vary the settings that those runs test.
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
        let variant = RunSpec::of(Scenario { strategy: policy.strategy.clone(), ..scenario.clone() });
        let mut extra = ExtraRuns::for_every_policy(&variant, bounds).with_witnesses(&variant, bounds);
        extra.runs.retain(|run| run.trigger != Trigger::Witness);
        extra.add_to(&mut policy.swept, scenario, bounds, is_forbidden);
        policy.swept.is_right()
    });
    policies
}

/// The run behind [`SweepResult::wrong`] of a [`check`].
///
/// That public field holds a fault plan, which cannot express a crash or a circumstance. If the plan alone does not
/// give the outcome, the run is one of the [`ExtraRuns`].
pub(crate) fn failure_behind(spec: &RunSpec, bounds: &Bounds, swept: &SweepResult) -> Option<Failure> {
    let (plan, kind) = swept.wrong.as_ref()?;
    let forbid = [Forbid::Kind(*kind)];
    let run = JudgedRun::counted(under(spec, plan.clone()).simulate().ok()?);
    // The trigger chooses the wording. A long plan is described in brief, as one in which every attempt fails.
    let trigger = if exhaustion::is_abridged(plan) { Trigger::Exhaustion } else { Trigger::Faults };
    failure_of(trigger, &run, &forbid).or_else(|| ExtraRuns::all(spec, bounds).failure(&forbid))
}

impl ExtraRuns {
    /// Adds these runs to the result of a bounded search. Only those in which every attempt fails count as plans.
    fn add_to(
        &self,
        swept: &mut SweepResult,
        settings: &Scenario,
        bounds: &Bounds,
        is_forbidden: fn(OutcomeKind) -> bool,
    ) {
        swept.too_long += u64::from(self.too_long);
        let mut best = swept.wrong.as_ref().map(|(plan, kind)| Rank::of(settings, plan, *kind));
        for ExtraRun { trigger, run: JudgedRun { trace: run, kinds }, .. } in &self.runs {
            let plan = &run.scenario().fault.plan;
            let rank = |kind: &OutcomeKind| Rank::of(run.scenario(), plan, *kind);
            let wrong = kinds.iter().copied().filter(|kind| is_forbidden(*kind)).min_by_key(rank);
            if let Some(kind) = wrong
                && best.is_none_or(|best| rank(&kind) < best)
            {
                best = Some(rank(&kind));
                swept.wrong = Some((plan.clone(), kind));
            }

            // The bounded search has counted such a plan already.
            let is_within_bounds = plan.len() <= bounds.faults as usize && plan.lookups.is_empty();
            if *trigger == Trigger::Exhaustion && !is_within_bounds {
                swept.plans += 1;
                swept.calls = swept.calls.max(exhaustion::MessageCount::of(run).calls);
                swept.escalations += u64::from(kinds.contains(&OutcomeKind::HonestUnknown));
                swept.false_failures += u64::from(kinds.contains(&OutcomeKind::FalseFailure));
                swept.wrongs += u64::from(wrong.is_some());
            }
        }
    }
}
