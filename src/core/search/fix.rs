//! Finds the smallest change that fixes a retry policy.
//!
//! A *sweep* runs one policy under every plan within the bounds, such as at most 3 faults in 4 calls. The policy
//! *passes* if at least one run without faults completes, and no plan is a *failure*, which means that it has a
//! forbidden outcome. The caller chooses those outcomes with `is_forbidden`, usually [`is_unsafe`] or [`is_wrong`].
//!
//! [`smallest_fix`] sweeps many *candidates*: variants of the policy with another key, lookup, number of attempts or
//! final report. For example, a candidate that only adds a key beats one that also adds a lookup, if both pass.
//! If none passes, [`least_wrong`] picks the candidate that comes closest.
//!
//! A `stop` flag cancels a search, whose result must then be discarded. Runs beyond the bounds, such as an agent crash,
//! are in [`safety`](super::safety).

mod candidates;
mod result;

use std::ops::ControlFlow;
use std::sync::atomic::{AtomicBool, Ordering};

use rayon::prelude::*;

pub(crate) use self::candidates::candidates;
use self::result::FaultlessRuns;
pub use self::result::SweepResult;
use super::bounds::Bounds;
use super::walk::{Target, every_plan_while};
use crate::model::number::thousands;
use crate::model::spec::RunSpec;
use crate::model::strategy::KeyPolicy;
use crate::model::{FaultPlan, Scenario, Strategy};
use crate::trace::{Event, OutcomeKind, Verdict};

/// Whether the outcome is a duplicate or a false success. This is one choice for `is_forbidden`.
pub const fn is_unsafe(kind: OutcomeKind) -> bool {
    matches!(kind, OutcomeKind::QuietDuplicate | OutcomeKind::LoudDuplicate | OutcomeKind::FalseSuccess)
}

/// Whether the outcome is a duplicate, a false success or a false failure. This is a stricter choice for
/// `is_forbidden`.
pub const fn is_wrong(kind: OutcomeKind) -> bool {
    !kind.is_honest()
}

/// A phrase such as "escalates in 12", which means that 12 plans end by asking a person.
pub fn describe_escalations(escalations: u64) -> String {
    match escalations {
        0 => "never escalates".to_owned(),
        n => format!("escalates in {}", thousands(n)),
    }
}

/// A candidate policy and its results.
#[derive(Clone, Debug, PartialEq)]
pub struct Fix {
    /// The changed policy.
    pub strategy: Strategy,
    /// Its results over all plans.
    pub swept: SweepResult,
}

/// A `stop` flag for callers that never cancel.
pub static NEVER: AtomicBool = AtomicBool::new(false);

/// How far a sweep goes.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum SweepUntil {
    LastPlan,
    /// Stops at the first plan with a forbidden outcome.
    FirstFailure,
}

/// Runs the scenario's policy under every plan within `bounds`.
pub fn sweep(
    scenario: &Scenario,
    bounds: &Bounds,
    is_forbidden: fn(OutcomeKind) -> bool,
    stop: &AtomicBool,
) -> SweepResult {
    run_plans(&RunSpec::from_scenario(scenario.clone()), bounds, is_forbidden, SweepUntil::LastPlan, stop)
}

/// Like [`sweep`], for a [`RunSpec`].
pub(crate) fn run_plans(
    spec: &RunSpec,
    bounds: &Bounds,
    is_forbidden: fn(OutcomeKind) -> bool,
    until: SweepUntil,
    stop: &AtomicBool,
) -> SweepResult {
    let equal_rank = |_: &FaultPlan, _| 0;
    run_ranked_plans(spec, bounds, is_forbidden, until, || stop.load(Ordering::Relaxed), equal_rank)
}

/// Like [`run_plans`], but the caller has a say in which failure is shown.
///
/// The failure with the lowest `rank` is shown. For example, a caller can give a duplicate a lower rank than a false
/// report of "failed". Among equal ranks, the fewest faults win, and then the shortest description.
///
/// `should_stop` is called once for each plan.
pub(super) fn run_ranked_plans<R: Ord>(
    spec: &RunSpec,
    bounds: &Bounds,
    is_forbidden: fn(OutcomeKind) -> bool,
    until: SweepUntil,
    should_stop: impl Fn() -> bool,
    rank: impl Fn(&FaultPlan, OutcomeKind) -> R,
) -> SweepResult {
    let participants = spec.participants();
    let mut swept = SweepResult::default();
    let mut faultless = FaultlessRuns::default();

    // The closure gets each plan with its simulated run. `totals` holds the run's effect counts and reports.
    let skipped_plans = every_plan_while(&participants, bounds, |plan, totals, events| {
        if should_stop() {
            return ControlFlow::Break(());
        }

        let agent_outcomes = || totals.kinds(&participants);
        let has_outcome = |outcome| agent_outcomes().any(|kind| kind == outcome);
        swept.count_plan(count_calls(events), has_outcome);

        if plan.is_empty() {
            let gave_up_with = agent_outcomes().find(|kind| gives_up(*kind));
            let lacks_effect = participants.agents().any(|agent| totals.verdict_of(agent.task) == Verdict::Missing);
            faultless.add_run(gave_up_with, lacks_effect);
        }

        let forbidden = agent_outcomes().filter(|kind| is_forbidden(*kind)).min_by_key(|kind| rank(plan, *kind));
        let Some(outcome) = forbidden else { return ControlFlow::Continue(()) };
        swept.count_failing_plan();

        let sort_key = |plan: &FaultPlan, kind| (rank(plan, kind), plan.len(), plan.describe().len());
        if swept.example_failure().is_none_or(|(shown, kind)| sort_key(plan, outcome) < sort_key(shown, *kind)) {
            swept.set_example_failure(plan, outcome);
        }
        if until == SweepUntil::FirstFailure { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    });

    swept.set_baseline(&faultless);

    // A circumstance such as `second-worker` is skipped if the run would have too many agents. Like a skipped plan,
    // that makes the result inconclusive.
    let skipped_circumstances = spec.unsimulated_circumstances().len() as u64;
    swept.set_skipped_runs(skipped_plans + skipped_circumstances);
    swept
}

/// The number of requests that the client sends in a run, not counting lookups.
fn count_calls(events: &[Event]) -> u32 {
    let calls_and_lookups = events.iter().filter_map(Target::sent_in);
    let calls = calls_and_lookups.filter(|message| !message.is_lookup());
    u32::try_from(calls.count()).unwrap_or(u32::MAX)
}

/// Whether the agent reports "failed" or unknown, without having caused a duplicate.
const fn gives_up(kind: OutcomeKind) -> bool {
    matches!(kind, OutcomeKind::HonestFailure | OutcomeKind::HonestUnknown | OutcomeKind::FalseFailure)
}

/// The passing candidate that is smallest by [`Fix::size`], if any.
///
/// A lookup that compares arguments (`looks_alike`) is the last resort. In real use, it could mistake another
/// operation's effect for its own, and no plan tests that.
pub fn smallest_fix(
    scenario: &Scenario,
    bounds: &Bounds,
    is_forbidden: fn(OutcomeKind) -> bool,
    stop: &AtomicBool,
) -> Option<Fix> {
    let passing_fixes = passing_candidates(scenario, bounds, is_forbidden, stop);
    passing_fixes.into_iter().min_by_key(|fix| (fix.strategy.verify.looks_alike(), fix.size(&scenario.strategy)))
}

impl Fix {
    /// A sort key that puts the best fix first. It prefers, in this order: fewer settings changed from `original`, a
    /// longer-lived key, a smaller share of plans that need a person, and fewer calls.
    pub fn size(&self, original: &Strategy) -> impl Ord + use<> {
        let Self { strategy, swept } = self;
        let plans_needing_person = swept.escalations + swept.false_failures;
        // Compare shares instead of counts, because a policy with fewer attempts has fewer plans in total.
        let share_per_million = plans_needing_person * 1_000_000 / swept.plans.max(1);
        (changed_settings(strategy, original), key_rank(strategy), share_per_million, swept.calls)
    }
}

pub(crate) fn passing_candidates(
    scenario: &Scenario,
    bounds: &Bounds,
    is_forbidden: fn(OutcomeKind) -> bool,
    stop: &AtomicBool,
) -> Vec<Fix> {
    let one_fault = Bounds { faults: bounds.faults.min(1), ..bounds.clone() };
    let passing_fixes = candidates(scenario).into_par_iter().filter_map(|strategy| {
        let candidate = RunSpec::from_scenario(Scenario { strategy: strategy.clone(), ..scenario.clone() });
        // One fault breaks most policies, so try that before the full search.
        if !run_plans(&candidate, &one_fault, is_forbidden, SweepUntil::FirstFailure, stop).passes() {
            return None;
        }
        let swept = run_plans(&candidate, bounds, is_forbidden, SweepUntil::FirstFailure, stop);
        swept.passes().then_some(Fix { strategy, swept })
    });
    passing_fixes.collect()
}

/// A fallback if no candidate passes: the one that does best without faults, and then has the fewest failures.
///
/// [`smallest_fix`] chooses among passing policies, so it ranks the size of the change first. This function ranks the
/// results first, and uses the size of the change only to break ties.
pub fn least_wrong(
    scenario: &Scenario,
    bounds: &Bounds,
    is_forbidden: fn(OutcomeKind) -> bool,
    stop: &AtomicBool,
) -> Option<Fix> {
    let try_policy = |strategy: Strategy, bounds: &Bounds| {
        let candidate = Scenario { strategy: strategy.clone(), ..scenario.clone() };
        Fix { strategy, swept: sweep(&candidate, bounds, is_forbidden, stop) }
    };

    // Round 1: sweep all candidates with at most one fault, and keep those that tie for the lowest severity.
    let one_fault = Bounds { faults: bounds.faults.min(1), ..bounds.clone() };
    let mut best: Vec<Fix> =
        candidates(scenario).into_par_iter().map(|policy| try_policy(policy, &one_fault)).collect();
    let lowest_severity = best.iter().map(|fix| fix.swept.severity()).min()?;
    best.retain(|fix| fix.swept.severity() == lowest_severity);

    // Round 2: sweep those with the full bounds.
    let fully_searched = best.into_par_iter().map(|fix| try_policy(fix.strategy, bounds));
    fully_searched.min_by_key(|Fix { strategy, swept }| {
        let changed_settings = changed_settings(strategy, &scenario.strategy);
        (swept.severity(), swept.escalations, swept.calls, changed_settings, key_rank(strategy))
    })
}

/// A sort key that puts longer-lived keys first. They do better in cases that a sweep does not try, such as a crash.
const fn key_rank(strategy: &Strategy) -> u8 {
    match strategy.key {
        KeyPolicy::PerIntent => 0,
        KeyPolicy::PerRun | KeyPolicy::AfterFirst => 1,
        KeyPolicy::None | KeyPolicy::PerAttempt => 2,
    }
}

/// The number of settings that differ. All settings beyond the six named here count as one.
fn changed_settings(one: &Strategy, other: &Strategy) -> usize {
    let Strategy { key, verify, max_attempts, on_exhausted, on_unverified, transport, .. } = one.clone();
    // Copy these six into `other`. If the two strategies still differ, they do so in a further setting.
    let differs_elsewhere =
        *one != Strategy { key, verify, max_attempts, on_exhausted, on_unverified, transport, ..other.clone() };
    let differences = [
        key != other.key,
        verify != other.verify,
        max_attempts != other.max_attempts,
        on_exhausted != other.on_exhausted,
        on_unverified != other.on_unverified,
        one.transport != other.transport,
        differs_elsewhere,
    ];
    differences.into_iter().filter(|differs| *differs).count()
}

/// Every candidate that passes.
pub fn all_right(
    scenario: &Scenario,
    bounds: &Bounds,
    is_forbidden: fn(OutcomeKind) -> bool,
    stop: &AtomicBool,
) -> Vec<Fix> {
    passing_candidates(scenario, bounds, is_forbidden, stop)
}
