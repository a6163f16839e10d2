//! Finds the smallest change that fixes a retry policy.
//!
//! [`smallest_fix`] tries many *candidates*: variants of the policy with another key, lookup, number of attempts or
//! final report. For example, a candidate that only adds a key beats one that also adds a lookup, if both pass.
//! If none passes, [`least_wrong`] picks the candidate that comes closest.
//!
//! A [`sweep`] runs one candidate under every plan within the bounds, such as at most 3 faults in 4 calls. The
//! candidate *passes* if no plan has an outcome that `is_forbidden`, such as a duplicate.
//! It must also be able to complete if there is no fault, or else always giving up would count as a fix.
//! A sweep that had to skip a run proves nothing, and never passes.
//!
//! There are two usual choices for `is_forbidden`. [`is_unsafe`] forbids a duplicate and a false report of "completed".
//! [`is_wrong`] also forbids a false report of "failed".
//!
//! A `stop` flag cancels a search, whose result must then be discarded. Runs beyond the bounds, such as an agent crash,
//! are in [`safety`](super::safety).

mod every_plan;

use std::sync::atomic::AtomicBool;

use rayon::prelude::*;

pub(super) use self::every_plan::run_ranked_plans;
pub use self::every_plan::{SweepResult, sweep};
pub(crate) use self::every_plan::{SweepUntil, run_plans};
use super::bounds::Bounds;
use crate::model::number::thousands;
use crate::model::spec::RunSpec;
use crate::model::strategy::{Attempts, KeyPolicy, OnExhausted, Reaction, SuccessCache, Transport, Verify};
use crate::model::{Scenario, Strategy};
use crate::trace::OutcomeKind;

/// A candidate policy and its results.
#[derive(Clone, Debug, PartialEq)]
pub struct Fix {
    /// The changed policy.
    pub strategy: Strategy,
    /// Its results over all plans.
    pub swept: SweepResult,
}

/// The passing candidate that is smallest by [`Fix::size`], if any.
///
/// A lookup that compares arguments is the last resort. In real use, it could mistake another
/// operation's effect for its own, and no plan tests that.
pub fn smallest_fix(
    scenario: &Scenario,
    bounds: &Bounds,
    is_forbidden: fn(OutcomeKind) -> bool,
    stop: &AtomicBool,
) -> Option<Fix> {
    let passing_fixes = passing_candidates(scenario, bounds, is_forbidden, stop);
    passing_fixes.into_iter().min_by_key(|fix| {
        let lookup_compares_arguments = fix.strategy.verify.looks_alike();
        (lookup_compares_arguments, fix.size(&scenario.strategy))
    })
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

impl Fix {
    /// A sort key that puts the best fix first. It prefers, in this order: fewer settings changed from `original`, a
    /// longer-lived key, a smaller share of plans that need a person, and fewer calls.
    pub fn size(&self, original: &Strategy) -> impl Ord + use<> {
        let Self { strategy, swept } = self;
        // A false report of "failed" leaves an effect that the agent does not know of, so it needs a person too.
        let plans_needing_person = swept.escalations + swept.false_failures;
        // Compare shares instead of counts, because a policy with fewer attempts has fewer plans in total.
        let share_per_million = plans_needing_person * 1_000_000 / swept.plans.max(1);
        (changed_settings(strategy, original), key_rank(strategy), share_per_million, swept.calls)
    }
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

/// Whether the outcome is a duplicate or a false success. This is one choice for `is_forbidden`.
pub const fn is_unsafe(kind: OutcomeKind) -> bool {
    is_duplicate_or_false_success(kind)
}

pub(crate) const fn is_duplicate_or_false_success(kind: OutcomeKind) -> bool {
    matches!(kind, OutcomeKind::QuietDuplicate | OutcomeKind::LoudDuplicate | OutcomeKind::FalseSuccess)
}

/// Whether the outcome is a duplicate, a false success or a false failure. This is a stricter choice for
/// `is_forbidden`.
pub const fn is_wrong(kind: OutcomeKind) -> bool {
    is_duplicate_or_false_report(kind)
}

pub(crate) const fn is_duplicate_or_false_report(kind: OutcomeKind) -> bool {
    !kind.is_honest()
}

/// A phrase such as "escalates in 12", which means that 12 plans end by asking a person.
pub fn describe_escalations(escalations: u64) -> String {
    match escalations {
        0 => "never escalates".to_owned(),
        n => format!("escalates in {}", thousands(n)),
    }
}

/// A `stop` flag for callers that never cancel.
pub static NEVER: AtomicBool = AtomicBool::new(false);

// ── The candidates ───────────────────────────────────────────────────────────────────────────────

/// The candidates: the scenario's strategy combined with each key, each lookup, 1 to 3 attempts, and a final report of
/// "failed" or "unknown". If the strategy has defects, such as reporting an error as a success, each combination
/// appears with and without those defects.
///
/// If an SDK retries too (`transport`), there are two more variants: the SDK repeats the key, or it does not retry.
pub(crate) fn candidates(scenario: &Scenario) -> Vec<Strategy> {
    let original = &scenario.strategy;
    let mut all = vec![original.clone()];
    if let Some(transport) = &original.transport {
        let with_same_key = Transport { repeats_key: true, ..transport.clone() };
        let others = [Some(with_same_key), None].map(|transport| Strategy { transport, ..original.clone() });
        all.extend(others.into_iter().filter(|other| other != original));
    }

    // Each of the following steps multiplies the list.
    for strategy in all.clone() {
        push_if_new(&mut all, without_defects(&strategy));
    }
    // A `Strategy` cannot hold a record, so `PerIntent` stands in for the pinned key.
    vary(&mut all, &[KeyPolicy::None, KeyPolicy::PerAttempt, KeyPolicy::PerIntent], |strategy, key| strategy.key = key);
    vary(&mut all, &[Verify::None, Verify::LookAlike, Verify::ByKey], |strategy, verify| {
        // A candidate with a new lookup asks a person if that lookup fails.
        if verify != Verify::None && verify != strategy.verify {
            strategy.on_unverified = Reaction::Escalate;
        }
        strategy.verify = verify;
    });
    vary(&mut all, &[1, 2, 3].map(Attempts::new), |strategy, attempts| strategy.max_attempts = attempts);
    vary(&mut all, &[OnExhausted::Failed, OnExhausted::Escalate], |strategy, end| strategy.on_exhausted = end);

    // A lookup by key needs a key and a service that supports it. The original strategy always stays.
    all.retain(|strategy| {
        let can_look_up_key = strategy.key != KeyPolicy::None && scenario.contract.reads.by_key;
        strategy.verify != Verify::ByKey || can_look_up_key || strategy == original
    });
    all
}

/// Extends `all` with every variation of one setting.
fn vary<T: Copy>(all: &mut Vec<Strategy>, values: &[T], set: fn(&mut Strategy, T)) {
    for strategy in all.clone() {
        for value in values {
            let mut variant = strategy.clone();
            set(&mut variant, *value);
            push_if_new(all, variant);
        }
    }
}

fn push_if_new(all: &mut Vec<Strategy>, strategy: Strategy) {
    if !all.contains(&strategy) {
        all.push(strategy);
    }
}

/// Removes the defects that no idempotency key can fix: errors reported as success, a cache of results (`memo`) that
/// goes by arguments, and arguments that change between attempts (`drift`).
fn without_defects(original: &Strategy) -> Strategy {
    let mut strategy = original.clone();
    let Strategy { on_refused, on_timeout, on_server_error, on_reset, on_conflict, on_unavailable, .. } = &mut strategy;
    for reaction in [on_refused, on_timeout, on_server_error, on_reset, on_conflict, on_unavailable] {
        if *reaction == Reaction::Completed {
            *reaction = Reaction::Retry;
        }
    }
    if strategy.on_unverified == Reaction::Completed {
        strategy.on_unverified = Reaction::Escalate;
    }
    if strategy.memo == SuccessCache::ByArguments {
        strategy.memo = SuccessCache::ByTask;
    }
    Strategy { drift: None, ..strategy }
}

// ── The closest candidate, if none passes ────────────────────────────────────────────────────────

/// A fallback if no candidate passes: the one that does best without faults, and then has the fewest failures.
///
/// Ties go to fewer plans that ask a person, then to fewer calls, and only then to the smaller change.
///
/// For example, a candidate that normally completes, but duplicates in 5 plans, beats one that duplicates in 2 plans,
/// but always asks a person.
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
    let lowest_severity = best.iter().map(|fix| Severity::of(&fix.swept)).min()?;
    best.retain(|fix| Severity::of(&fix.swept) == lowest_severity);

    // Round 2: sweep those with the full bounds.
    let fully_searched = best.into_par_iter().map(|fix| try_policy(fix.strategy, bounds));
    fully_searched.min_by_key(|Fix { strategy, swept }| {
        let changed_settings = changed_settings(strategy, &scenario.strategy);
        (Severity::of(swept), swept.escalations, swept.calls, changed_settings, key_rank(strategy))
    })
}

/// The lowest severity is the best. The fields are compared in order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Severity {
    without_faults: WithoutFaults,
    plans_with_forbidden_outcome: u64,
}

impl Severity {
    fn of(swept: &SweepResult) -> Self {
        Self { without_faults: WithoutFaults::of(swept), plans_with_forbidden_outcome: swept.wrongs }
    }
}

/// How a policy does without any fault, from best to worst.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum WithoutFaults {
    /// Some run ends without giving up, normally by reporting "completed". That report may be false, if the caller
    /// does not forbid false reports.
    DoesNotGiveUp,
    TakesEffectButAsksPerson,
    /// It has a forbidden outcome, reports "failed", or asks a person without having had an effect.
    Broken,
}

impl WithoutFaults {
    fn of(swept: &SweepResult) -> Self {
        let fails_without_fault = swept.example_failure().is_some_and(|(plan, _)| plan.is_empty());
        if fails_without_fault {
            return Self::Broken;
        }

        let gives_up_with = swept.never_works;
        let takes_effect = !swept.does_nothing;
        match gives_up_with {
            None => Self::DoesNotGiveUp,
            Some(OutcomeKind::HonestUnknown) if takes_effect => Self::TakesEffectButAsksPerson,
            Some(_) => Self::Broken,
        }
    }
}
