//! Searches for the smallest fix of an unsafe retry policy, for the deprecated [`prevent`](super::prevent).
//!
//! Often another retry policy is enough, such as one key for all attempts. Otherwise something around the policy has to
//! change too, such as how long the service keeps keys. `retryscope advise` has a questionnaire about those things, so
//! such a change is expressed as a new [`Answer`], such as "24 hours". Applying an answer edits the scenario.
//!
//! The search avoids a *look-alike lookup*, which searches the ledger for a charge with the same arguments. That lookup
//! can pass every simulated run, and still match another task's charge in real use. So a fix with that lookup is
//! offered only if there is no easy alternative.
//!
//! [`find`] runs that search. If no policy is safe, [`least_harmful`] picks the policy that fails least often.

use std::sync::atomic::AtomicBool;
use std::sync::atomic::AtomicU64;

use serde_json::{Value, json};

use crate::advise::questionnaire::preset_name_or;
use crate::advise::spec::with_time_for_requests_to_overlap;
use crate::advise::{
    Answer, Remedy, answered as with_answers_applied, bounds, is_same as have_same_settings, questions,
};
use crate::model::spec::RunSpec;
use crate::model::strategy::{OnExhausted, Reaction};
use crate::model::{Contract, Scenario, Strategy, Text};
use crate::search::fix::{Fix, is_wrong as is_duplicate_or_false_report, least_wrong};
use crate::search::{Bounds, safety};

pub(super) fn find(scenario: &Scenario, stop: &AtomicBool) -> Remedy {
    let Some(fix) = smallest_policy_fix(scenario, &bounds(scenario), stop) else {
        // No policy is safe on its own, so something around the policy has to change.
        return find_answers(scenario, Wanted::AnyFix, stop).unwrap_or(Remedy::None);
    };
    if !uses_look_alike_lookup(&fix) {
        return Remedy::Policy(fix);
    }
    // The only policies that pass use a look-alike lookup. Settle for that unless there is an easy alternative.
    find_answers(scenario, Wanted::EasyAlternativeToLookAlike, stop).unwrap_or(Remedy::Policy(fix))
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

/// The kind of fix that [`find_answers`] looks for.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Wanted {
    /// One new answer about the client, such as turning off SDK retries, that makes a look-alike lookup unnecessary.
    EasyAlternativeToLookAlike,
    /// One or two new answers, about the client or the service.
    AnyFix,
}

/// The first set of new answers with which some policy is safe.
fn find_answers(scenario: &Scenario, wanted: Wanted, stop: &AtomicBool) -> Option<Remedy> {
    let bounds = bounds(scenario);
    let mut tried = vec![scenario.clone()];
    for answers in answer_sets(scenario, wanted) {
        let Some(changed) = apply_answers(scenario, &answers) else { continue };
        let was_tried = tried.iter().any(|earlier| have_same_settings(earlier, &changed));
        if was_tried || changes_too_much(scenario, &changed, wanted) {
            continue;
        }

        if let Some(fix) = smallest_policy_fix(&changed, &bounds, stop) {
            let is_wanted = match wanted {
                Wanted::AnyFix => true,
                Wanted::EasyAlternativeToLookAlike => !uses_look_alike_lookup(&fix),
            };
            if is_wanted {
                return Some(Remedy::Answers { answers, scenario: Box::new(changed), mend: fix });
            }
        }
        tried.push(changed);
    }
    None
}

/// The scenario with the new answers. `None` if they contradict each other or the scenario.
fn apply_answers(scenario: &Scenario, answers: &[Answer]) -> Option<Scenario> {
    let mut scenario = scenario.clone();
    // A service that ignores keys may still have leftover key settings, such as a retention of 20 s. Those would take
    // effect once an answer turns keys on. So reset how long a key is kept, and how a repeated key is answered.
    let changes_service = answers.iter().any(Answer::is_of_service);
    if changes_service && !scenario.contract.stores_keys() {
        let Contract { retention, repeat, in_progress, .. } = Contract::default();
        scenario.contract = Contract { retention, in_progress, repeat, ..scenario.contract };
    }
    with_answers_applied(&scenario, &answers.iter().collect::<Vec<_>>()).ok()
}

/// The safe policy that differs least from the current one. It has a look-alike lookup only if all safe ones do.
fn smallest_policy_fix(scenario: &Scenario, bounds: &Bounds, stop: &AtomicBool) -> Option<Fix> {
    let current = &scenario.strategy;
    // Start from the current policy, and from a copy that asks a person instead of guessing "failed". Try variants of
    // both, such as another key, and keep the variants that pass.
    let mut starting_points = vec![current.clone(), escalating(current)];
    starting_points.dedup();
    let safe_fixes = starting_points.into_iter().flat_map(|strategy| {
        safety::variants::passing_safety_check(
            &Scenario { strategy, ..with_time_for_requests_to_overlap(scenario) },
            bounds,
            is_duplicate_or_false_report,
            stop,
        )
    });

    // `false` sorts first, so any fix without a look-alike lookup wins. The size decides among the rest.
    let smallest = safe_fixes.min_by_key(|fix| {
        let size_of_change = fix.size(current);
        (uses_look_alike_lookup(fix), size_of_change)
    });
    smallest.map(with_strategy_name)
}

const fn uses_look_alike_lookup(fix: &Fix) -> bool {
    fix.strategy.verify.looks_alike()
}

/// The policy, changed to ask a person wherever it reports an unclear result, such as a timeout, as "failed".
fn escalating(policy: &Strategy) -> Strategy {
    let mut policy = policy.clone();
    let Strategy { on_timeout, on_server_error, on_reset, on_conflict, on_unverified, .. } = &mut policy;
    for reaction in [on_timeout, on_server_error, on_reset, on_conflict, on_unverified] {
        if *reaction == Reaction::Fail {
            *reaction = Reaction::Escalate;
        }
    }
    policy
}

/// The sets of answers to try, in order: single answers before pairs, and the client's before the service's.
fn answer_sets(scenario: &Scenario, wanted: Wanted) -> Vec<Vec<Answer>> {
    // The questionnaire asks about the client last.
    let client_first = questions().into_iter().rev().flat_map(|question| question.answers);
    let mut answers: Vec<Answer> = shared_policy_answer(scenario).into_iter().chain(client_first).collect();
    // A `todo` tells the user how to make an answer true. An answer such as "no, or not sure" has none, and is no fix.
    answers.retain(|answer| answer.todo.is_some());
    if wanted == Wanted::EasyAlternativeToLookAlike {
        return answers.into_iter().filter(|answer| !answer.is_of_service()).map(|answer| vec![answer]).collect();
    }

    let mut sets: Vec<Vec<Answer>> = answers.iter().map(|answer| vec![answer.clone()]).collect();
    for (index, first) in answers.iter().enumerate() {
        sets.extend(answers[index + 1..].iter().map(|second| vec![first.clone(), second.clone()]));
    }
    sets
}

/// Whether the new answers have changed more than a fix should.
///
/// For example, one answer says that a task restarts "after a crash, with its key and progress". That answer sets a
/// crash, even if the scenario had none. It also removes all other agents, even those that have a task of their own.
fn changes_too_much(original: &Scenario, changed: &Scenario, wanted: Wanted) -> bool {
    let adds_crash = changed.strategy.crash.is_some() && original.strategy.crash.is_none();
    let drops_task = changed.tasks().len() < original.tasks().len();
    if adds_crash || drops_task {
        return true;
    }

    match wanted {
        Wanted::AnyFix => false,
        Wanted::EasyAlternativeToLookAlike => {
            // Neither of these changes is easy for the user to make.
            let changes_other_agents = changed.others != original.others;
            let changes_crash_recovery = changed.strategy.crash != original.strategy.crash;
            changes_other_agents || changes_crash_recovery
        }
    }
}

/// An answer that gives all agents the first agent's policy, if they do not share it already.
fn shared_policy_answer(scenario: &Scenario) -> Option<Answer> {
    // Do not offer this if an agent crashes. The crash is part of its strategy, so sharing would spread or remove it.
    if scenario.all_agent_settings().any(|(_, strategy, _)| strategy.crash.is_some()) {
        return None;
    }

    // An agent without a `strategy` field uses the first agent's.
    let mut others = scenario.to_expanded_json()["others"].take();
    let mut had_own_strategy = false;
    for agent in others.as_array_mut()?.iter_mut().filter_map(Value::as_object_mut) {
        had_own_strategy |= agent.remove("strategy").is_some();
    }
    if !had_own_strategy {
        return None;
    }
    Some(Answer {
        id: "one-policy".to_owned(),
        say: Text::new("the same as the first agent"),
        todo: Some(Text::new("Give every agent the first agent's retry policy.")),
        set: json!({ "others": others }),
    })
}

/// Names the fixed strategy after the preset that it equals, or else "mended".
fn with_strategy_name(fix: Fix) -> Fix {
    let name = preset_name_or(&fix.strategy, "mended");
    Fix { strategy: Strategy { name, ..fix.strategy }, ..fix }
}
