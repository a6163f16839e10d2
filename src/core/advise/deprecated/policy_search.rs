//! Searches for the smallest fix of an unsafe retry policy, for the deprecated [`prevent`](super::prevent).
//!
//! A new policy is often enough. For example, a naive retry becomes safe if it sends one key on all attempts, and asks
//! a person after the last. But if the service ignores keys, the fix also needs a [`SystemChange`].

use std::sync::atomic::{AtomicBool, AtomicU64};

use super::system_change::{self, SystemChange};
use crate::advise::questionnaire::preset_name_or;
use crate::advise::searched::with_time_for_requests_to_overlap;
use crate::advise::{Remedy, bounds};
use crate::model::spec::RunSpec;
use crate::model::strategy::{OnExhausted, Reaction};
use crate::model::{Scenario, Strategy};
use crate::search::deprecated::variants;
use crate::search::fix::{Fix, is_duplicate_or_false_report, least_wrong};
use crate::search::{Bounds, safety};

pub(super) fn find(scenario: &Scenario, stop: &AtomicBool) -> Remedy {
    let Some(fix) = smallest_policy_fix(scenario, &bounds(scenario), stop) else {
        return fix_with_system_change(scenario, stop).unwrap_or(Remedy::None);
    };

    // A lookup that searches the ledger for the same arguments can pass every simulated run, and still match another
    // task's charge in real use. So settle for that lookup only if there is no easy alternative.
    if looks_up_by_arguments(&fix)
        && let Some(alternative) = easy_fix_without_lookup_by_arguments(scenario, stop)
    {
        return alternative;
    }
    Remedy::Policy(fix)
}

/// The first change to the system after which some policy is safe.
fn fix_with_system_change(scenario: &Scenario, stop: &AtomicBool) -> Option<Remedy> {
    let bounds = bounds(scenario);
    system_change::all(scenario).find_map(|change| {
        let fix = smallest_policy_fix(&change.scenario, &bounds, stop)?;
        Some(combined_remedy(change, fix))
    })
}

fn easy_fix_without_lookup_by_arguments(scenario: &Scenario, stop: &AtomicBool) -> Option<Remedy> {
    let bounds = bounds(scenario);
    system_change::easy(scenario).find_map(|change| {
        let fix = smallest_policy_fix(&change.scenario, &bounds, stop)?;
        if looks_up_by_arguments(&fix) { None } else { Some(combined_remedy(change, fix)) }
    })
}

fn combined_remedy(change: SystemChange, policy_fix: Fix) -> Remedy {
    Remedy::Answers { answers: change.answers, scenario: Box::new(change.scenario), mend: policy_fix }
}

/// The safe policy that differs least from the current one. It looks up by arguments only if all safe ones do.
///
/// The search varies the key, the lookup, the number of attempts, the final report and an SDK's retries. It also
/// removes defects, such as reporting an error as a success.
fn smallest_policy_fix(scenario: &Scenario, bounds: &Bounds, stop: &AtomicBool) -> Option<Fix> {
    let current = &scenario.strategy;
    let mut starting_points = vec![current.clone(), asking_person_if_unclear(current)];
    starting_points.dedup();
    let safe_fixes = starting_points.into_iter().flat_map(|strategy| {
        variants::passing_safety_check(
            &Scenario { strategy, ..with_time_for_requests_to_overlap(scenario) },
            bounds,
            is_duplicate_or_false_report,
            stop,
        )
    });

    // `false` sorts first, so any fix without a lookup by arguments wins. The size decides among the rest.
    let smallest = safe_fixes.min_by_key(|fix| {
        let size_of_change = fix.size(current);
        (looks_up_by_arguments(fix), size_of_change)
    });
    smallest.map(with_strategy_name)
}

const fn looks_up_by_arguments(fix: &Fix) -> bool {
    fix.strategy.verify.looks_alike()
}

/// The policy, changed to ask a person wherever it reports an unclear result, such as a timeout, as "failed".
fn asking_person_if_unclear(policy: &Strategy) -> Strategy {
    let mut policy = policy.clone();
    let Strategy { on_timeout, on_server_error, on_reset, on_conflict, on_unverified, .. } = &mut policy;
    for reaction in [on_timeout, on_server_error, on_reset, on_conflict, on_unverified] {
        if *reaction == Reaction::Fail {
            *reaction = Reaction::Escalate;
        }
    }
    policy
}

/// The last resort if no policy is safe: the policy that fails under the fewest combinations of faults.
pub(super) fn least_harmful(scenario: &Scenario, stop: &AtomicBool) -> Option<Fix> {
    let bounds = bounds(scenario);
    // Give the service's work a duration, so that the search can find a race between two requests with one key.
    let mut scenario = with_time_for_requests_to_overlap(scenario);
    let best = least_wrong(&scenario, &bounds, is_duplicate_or_false_report, stop)?.strategy;

    // Make the policy ask a person if all its attempts fail. The search cannot be relied on to choose that: it injects
    // only two faults, so it may never see a third attempt fail.
    scenario.strategy = Strategy { on_exhausted: OnExhausted::Escalate, ..best };
    let unused_progress = AtomicU64::default();
    let results = safety::sweep::check(&RunSpec::from_scenario(scenario.clone()), &bounds, stop, &unused_progress);
    Some(with_strategy_name(Fix { strategy: scenario.strategy, swept: results }))
}

/// Names the fixed strategy after the preset that it equals, or else "mended".
fn with_strategy_name(fix: Fix) -> Fix {
    let name = preset_name_or(&fix.strategy, "mended");
    Fix { strategy: Strategy { name, ..fix.strategy }, ..fix }
}
