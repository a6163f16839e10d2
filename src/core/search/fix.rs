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

mod candidates;
mod closest;
mod every_plan;
mod result;

use std::sync::atomic::AtomicBool;

use rayon::prelude::*;

pub(crate) use self::candidates::candidates;
pub use self::closest::least_wrong;
pub(super) use self::every_plan::run_ranked_plans;
pub use self::every_plan::sweep;
pub(crate) use self::every_plan::{SweepUntil, run_plans};
pub use self::result::SweepResult;
use super::bounds::Bounds;
use crate::model::number::thousands;
use crate::model::spec::RunSpec;
use crate::model::strategy::KeyPolicy;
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
