//! No variant of the user's retry policy is safe. Which of those *candidates* comes closest?
//!
//! Each candidate is *swept*, which means that it runs under every plan within the bounds. Its behaviour without
//! faults counts first. For example, a candidate that normally completes, but duplicates in 5 plans, beats one that
//! duplicates in 2 plans, but always asks a person.

use std::sync::atomic::AtomicBool;

use rayon::prelude::*;

use super::{Fix, SweepResult, candidates, changed_settings, key_rank, sweep};
use crate::model::{Scenario, Strategy};
use crate::search::bounds::Bounds;
use crate::trace::OutcomeKind;

/// A fallback if no candidate passes: the one that does best without faults, and then has the fewest failures.
///
/// Ties go to fewer plans that ask a person, then to fewer calls, and only then to the smaller change.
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
