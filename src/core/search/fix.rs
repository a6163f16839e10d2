//! Finds the smallest change that makes a retry policy safe under every plan within bounds.
//!
//! A *plan* says which calls get which faults, and a *sweep* runs one policy under every plan.
//!
//! These are the bounded searches alone: [`safety`](super::safety) adds the runs beyond them. They take a `stop` flag
//! for cancellation. If it is set, discard their result.

use std::ops::ControlFlow;
use std::sync::atomic::{AtomicBool, Ordering};

use rayon::prelude::*;

use super::bounds::Bounds;
use super::walk::{Target, every_plan_while};
use crate::model::number::thousands;
use crate::model::spec::RunSpec;
use crate::model::strategy::{Attempts, KeyPolicy, OnExhausted, Reaction, SuccessCache, Transport, Verify};
use crate::model::{FaultPlan, Scenario, Strategy};
use crate::trace::{OutcomeKind, Verdict};

/// A policy's results over all plans.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SweepResult {
    /// The number of plans run.
    pub plans: u64,
    /// Plans that escalate to a person.
    pub escalations: u64,
    /// Plans that report a failure although the effect happened.
    pub false_failures: u64,
    /// The most calls in any plan, including transport retries.
    pub calls: u32,
    /// Plans skipped for too many events. If any were, the result is inconclusive.
    pub too_long: u64,
    /// The outcome without faults, if it is always a failure or an escalation. Such a policy is safe but useless.
    pub never_works: Option<OutcomeKind>,
    /// Whether some task has no effect even without faults.
    pub does_nothing: bool,
    /// Plans with a wrong outcome.
    pub wrongs: u64,
    /// The wrong plan with the fewest faults, then the shortest description, and its outcome.
    pub wrong: Option<(FaultPlan, OutcomeKind)>,
}

impl SweepResult {
    /// Describes [`never_works`](Self::never_works) in a sentence.
    pub fn baseline_problem(&self) -> Option<&'static str> {
        self.never_works.map(|kind| match kind {
            OutcomeKind::HonestUnknown => "It escalates to a person even without faults.",
            OutcomeKind::FalseFailure => "It reports a false failure even without faults.",
            _ => "It never works: the task fails even without faults.",
        })
    }

    /// Whether the search was complete, found no wrong outcome, and the policy works without faults.
    pub const fn is_right(&self) -> bool {
        self.wrong.is_none() && self.too_long == 0 && self.never_works.is_none()
    }
}

/// Whether the outcome is a duplicate or a false success.
pub const fn is_unsafe(kind: OutcomeKind) -> bool {
    matches!(kind, OutcomeKind::QuietDuplicate | OutcomeKind::LoudDuplicate | OutcomeKind::FalseSuccess)
}

/// Whether the outcome is unsafe or a false failure.
pub const fn is_wrong(kind: OutcomeKind) -> bool {
    !kind.is_honest()
}

/// The number of escalating plans as a phrase.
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

/// Runs the scenario's policy under every plan within `bounds`.
pub fn sweep(
    scenario: &Scenario,
    bounds: &Bounds,
    is_wrong: fn(OutcomeKind) -> bool,
    stop: &AtomicBool,
) -> SweepResult {
    let fail_fast = false;
    run_plans(&RunSpec::of(scenario.clone()), bounds, is_wrong, fail_fast, stop)
}

/// With `fail_fast`, stops at the first wrong outcome.
pub(crate) fn run_plans(
    spec: &RunSpec,
    bounds: &Bounds,
    is_wrong: fn(OutcomeKind) -> bool,
    fail_fast: bool,
    stop: &AtomicBool,
) -> SweepResult {
    run_ranked_plans(spec, bounds, is_wrong, fail_fast, || stop.load(Ordering::Relaxed), |_, _| ())
}

/// Like [`run_plans`]. It keeps the smallest of the wrong plans with the lowest `rank`, and calls `should_stop` once
/// for each plan.
pub(super) fn run_ranked_plans<R: Ord>(
    spec: &RunSpec,
    bounds: &Bounds,
    is_wrong: fn(OutcomeKind) -> bool,
    fail_fast: bool,
    should_stop: impl Fn() -> bool,
    rank: impl Fn(&FaultPlan, OutcomeKind) -> R,
) -> SweepResult {
    let participants = spec.participants();
    let mut swept = SweepResult::default();
    let mut works = false;
    let too_long = every_plan_while(&participants, bounds, |plan, tally, events| {
        if should_stop() {
            return ControlFlow::Break(());
        }

        swept.plans += 1;
        let calls = events.iter().filter_map(Target::sent).filter(|target| !target.of_lookup);
        swept.calls = swept.calls.max(u32::try_from(calls.count()).unwrap_or(u32::MAX));
        if tally.kinds(&participants).any(|kind| kind == OutcomeKind::HonestUnknown) {
            swept.escalations += 1;
        }
        if tally.kinds(&participants).any(|kind| kind == OutcomeKind::FalseFailure) {
            swept.false_failures += 1;
        }

        // With jitter there are several plans without a fault. The policy works if it completes under any of them.
        if plan.is_empty() {
            swept.never_works = tally.kinds(&participants).find(|kind| gives_up(*kind));
            swept.does_nothing |= participants.agents().any(|spec| tally.verdict_of(spec.task) == Verdict::Missing);
            works |= swept.never_works.is_none();
        }

        let wrong = tally.kinds(&participants).filter(|kind| is_wrong(*kind)).min_by_key(|kind| rank(plan, *kind));
        let Some(outcome) = wrong else { return ControlFlow::Continue(()) };
        swept.wrongs += 1;
        let size = |plan: &FaultPlan, kind| (rank(plan, kind), plan.len(), plan.describe().len());
        let is_smallest = match &swept.wrong {
            Some((smallest, kind)) => size(plan, outcome) < size(smallest, *kind),
            None => true,
        };
        if is_smallest {
            swept.wrong = Some((plan.clone(), outcome));
        }
        if fail_fast { ControlFlow::Break(()) } else { ControlFlow::Continue(()) }
    });

    if works {
        swept.never_works = None;
    }
    // A circumstance is left out if its agent would exceed the limit on agents. That is inconclusive too.
    SweepResult { too_long: too_long + spec.left_out().len() as u64, ..swept }
}

/// Whether the agent reports "failed" or unknown, without having caused a duplicate.
const fn gives_up(kind: OutcomeKind) -> bool {
    matches!(kind, OutcomeKind::HonestFailure | OutcomeKind::HonestUnknown | OutcomeKind::FalseFailure)
}

/// The safe policy that is smallest by [`Fix::size`], if any.
///
/// A lookup that compares arguments is the last resort: it could match another task's effect, which no plan models.
pub fn smallest_fix(
    scenario: &Scenario,
    bounds: &Bounds,
    is_wrong: fn(OutcomeKind) -> bool,
    stop: &AtomicBool,
) -> Option<Fix> {
    let right = all_right(scenario, bounds, is_wrong, stop).into_iter();
    right.min_by_key(|fix| (fix.strategy.verify.looks_alike(), fix.size(&scenario.strategy)))
}

impl Fix {
    /// A sort key: settings changed from `own`, then key durability, the share of plans that need a person, and the
    /// number of calls.
    pub fn size(&self, own: &Strategy) -> impl Ord + use<> {
        let Self { strategy, swept } = self;
        // Use a share, because fewer attempts mean fewer plans. A false failure also needs a person.
        let manual_share = (swept.escalations + swept.false_failures) * 1_000_000 / swept.plans.max(1);
        (differences(strategy, own), key_rank(strategy), manual_share, swept.calls)
    }
}

/// Every candidate policy that is correct under all plans.
pub fn all_right(
    scenario: &Scenario,
    bounds: &Bounds,
    is_wrong: fn(OutcomeKind) -> bool,
    stop: &AtomicBool,
) -> Vec<Fix> {
    let few = Bounds { faults: bounds.faults.min(1), ..bounds.clone() };
    let tried = |strategy: Strategy| {
        let candidate = RunSpec::of(Scenario { strategy: strategy.clone(), ..scenario.clone() });
        // One fault breaks most policies, so try that before the full search.
        let fail_fast = true;
        if !run_plans(&candidate, &few, is_wrong, fail_fast, stop).is_right() {
            return None;
        }
        let swept = run_plans(&candidate, bounds, is_wrong, fail_fast, stop);
        swept.is_right().then_some(Fix { strategy, swept })
    };
    candidates(scenario).into_par_iter().filter_map(tried).collect()
}

/// The candidate that fails the fewest single-fault plans, which are the likeliest. Ties go to the fewest failures
/// overall, then the lowest cost.
pub fn least_wrong(
    scenario: &Scenario,
    bounds: &Bounds,
    is_wrong: fn(OutcomeKind) -> bool,
    stop: &AtomicBool,
) -> Option<Fix> {
    let try_policy = |strategy: Strategy, bounds: &Bounds| {
        let candidate = Scenario { strategy: strategy.clone(), ..scenario.clone() };
        Fix { strategy, swept: sweep(&candidate, bounds, is_wrong, stop) }
    };

    let one_fault = Bounds { faults: bounds.faults.min(1), ..bounds.clone() };
    let mut best: Vec<Fix> =
        candidates(scenario).into_par_iter().map(|policy| try_policy(policy, &one_fault)).collect();
    let least_harm = best.iter().map(|fix| harm(&fix.swept)).min()?;
    best.retain(|fix| harm(&fix.swept) == least_harm);

    let fully_searched = best.into_par_iter().map(|fix| try_policy(fix.strategy, bounds));
    fully_searched.min_by_key(|Fix { strategy, swept }| {
        let differences = differences(strategy, &scenario.strategy);
        (harm(swept), swept.escalations, swept.calls, differences, key_rank(strategy))
    })
}

/// A sort key: behaviour without faults, then the number of wrong plans.
fn harm(swept: &SweepResult) -> (u8, u64) {
    (baseline_rank(swept), swept.wrongs)
}

/// Ranks behaviour without faults: 0 works, 1 escalates, 2 does harm or nothing.
fn baseline_rank(swept: &SweepResult) -> u8 {
    let is_wrong_always = swept.wrong.as_ref().is_some_and(|(plan, _)| plan.is_empty());
    match swept.never_works {
        None if !is_wrong_always => 0,
        Some(OutcomeKind::HonestUnknown) if !is_wrong_always && !swept.does_nothing => 1,
        _ => 2,
    }
}

/// Prefers longer-lived keys, which do better outside the bounds.
const fn key_rank(strategy: &Strategy) -> u8 {
    match strategy.key {
        KeyPolicy::PerIntent => 0,
        KeyPolicy::PerRun | KeyPolicy::AfterFirst => 1,
        KeyPolicy::None | KeyPolicy::PerAttempt => 2,
    }
}

/// The number of settings that differ. All settings beyond the six named here count as one.
fn differences(one: &Strategy, other: &Strategy) -> usize {
    let Strategy { key, verify, max_attempts, on_exhausted, on_unverified, transport, .. } = one.clone();
    let parts = [
        key != other.key,
        verify != other.verify,
        max_attempts != other.max_attempts,
        on_exhausted != other.on_exhausted,
        on_unverified != other.on_unverified,
        transport != other.transport,
        *one != Strategy { key, verify, max_attempts, on_exhausted, on_unverified, transport, ..other.clone() },
    ];
    parts.into_iter().filter(|differs| *differs).count()
}

/// Removes the defects that no idempotency key can fix: errors reported as success, caching by arguments, and
/// arguments that change between attempts.
fn honest(own: &Strategy) -> Strategy {
    let mut honest = own.clone();
    let Strategy { on_refused, on_timeout, on_server_error, on_reset, on_conflict, on_unavailable, .. } = &mut honest;
    for reaction in [on_refused, on_timeout, on_server_error, on_reset, on_conflict, on_unavailable] {
        if *reaction == Reaction::Completed {
            *reaction = Reaction::Retry;
        }
    }
    if honest.on_unverified == Reaction::Completed {
        honest.on_unverified = Reaction::Escalate;
    }
    if honest.memo == SuccessCache::ByArguments {
        honest.memo = SuccessCache::ByTask;
    }
    Strategy { drift: None, ..honest }
}

/// The candidates: the scenario's policy combined with each key, lookup, attempt limit from 1 to 3 and honest final
/// report. Transport retries are also tried with a repeated key and turned off.
pub(crate) fn candidates(scenario: &Scenario) -> Vec<Strategy> {
    let own = &scenario.strategy;
    let mut all = vec![own.clone()];
    if let Some(transport) = &own.transport {
        let repeats = Transport { repeats_key: true, ..transport.clone() };
        let others = [Some(repeats), None].map(|transport| Strategy { transport, ..own.clone() });
        all.extend(others.into_iter().filter(|other| other != own));
    }

    // Each step multiplies the list. The first has no values to choose from, and adds one variant of each policy.
    vary(&mut all, &[()], |policy, ()| *policy = honest(policy));
    vary(&mut all, &[KeyPolicy::None, KeyPolicy::PerAttempt, KeyPolicy::PerIntent], |policy, key| policy.key = key);
    vary(&mut all, &[Verify::None, Verify::LookAlike, Verify::ByKey], |policy, verify| {
        if verify != Verify::None && verify != policy.verify {
            policy.on_unverified = Reaction::Escalate;
        }
        policy.verify = verify;
    });
    vary(&mut all, &[1, 2, 3].map(Attempts::new), |policy, attempts| policy.max_attempts = attempts);
    vary(&mut all, &[OnExhausted::Failed, OnExhausted::Escalate], |policy, end| policy.on_exhausted = end);

    // A lookup by key needs a key and a service that supports it.
    all.retain(|policy| {
        let can_look_up_key = policy.key != KeyPolicy::None && scenario.contract.reads.by_key;
        policy.verify != Verify::ByKey || can_look_up_key || policy == own
    });
    all
}

/// Extends `all` with every variation of one setting.
fn vary<T: Copy>(all: &mut Vec<Strategy>, values: &[T], set: fn(&mut Strategy, T)) {
    for policy in all.clone() {
        for value in values {
            let mut other = policy.clone();
            set(&mut other, *value);
            if !all.contains(&other) {
                all.push(other);
            }
        }
    }
}
