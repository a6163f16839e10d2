//! Finds the smallest change that fixes a retry policy.
//!
//! [`smallest_fix`] tries many *candidates*: variants of the policy with another key, lookup, number of attempts or
//! final report. For example, a candidate that only adds a key beats one that also adds a lookup, if both pass.
//! If none passes, [`least_wrong`] picks the candidate that comes closest.
//!
//! The program does not use this search. Its fixes come from [`crate::recipe::fix`].

use std::sync::atomic::AtomicBool;

use rayon::prelude::*;

use crate::model::spec::RunSpec;
use crate::model::strategy::KeyPolicy;
use crate::model::{Scenario, Strategy};
use crate::search::bounds::Bounds;
use crate::search::fix::{Fix, SweepResult, SweepUntil, candidates, run_plans, sweep};
use crate::trace::OutcomeKind;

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
