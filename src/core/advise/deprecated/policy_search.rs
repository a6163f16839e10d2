//! Searches the variations of an unsafe policy for the smallest fix. Only [`prevent`](super::prevent) still does that.
//!
//! Changes beyond the policy are *answers* to the questions of `retryscope advise`, such as keeping keys for 24 hours.

use std::sync::atomic::AtomicBool;
use std::sync::atomic::AtomicU64;

use serde_json::json;

use crate::advise::questionnaire::name_of;
use crate::advise::{Answer, Remedy, answered, bounds, for_search, is_same, needs_service_change, questions};
use crate::model::spec::RunSpec;
use crate::model::strategy::{OnExhausted, Reaction};
use crate::model::{Contract, Scenario, Strategy, Text};
use crate::search::fix::{Fix, is_wrong, least_wrong};
use crate::search::{Bounds, safety};

/// Prefers, in order: a policy change, another client-side change, a look-alike lookup, a change to the service.
///
/// A look-alike lookup searches the ledger for a charge with the same arguments. It ranks low because it can match
/// another task's charge, which no fault plan simulates. A safe policy that needs one is kept as the *fallback*.
pub(super) fn find(scenario: &Scenario, stop: &AtomicBool) -> Remedy {
    let bounds = bounds(scenario);
    let fallback = match smallest_safe_policy(scenario, &bounds, stop) {
        Some(policy) if !policy.strategy.verify.looks_alike() => return Remedy::Policy(policy),
        other => other,
    };
    let has_fallback = fallback.is_some();
    let keyed = with_default_key_handling(scenario);
    let mut tried = vec![scenario.clone()];
    for answers in candidates(scenario, has_fallback) {
        let base = if needs_service_change(&answers) { &keyed } else { scenario };
        let Ok(changed) = answered(base, &answers.iter().collect::<Vec<_>>()) else { continue };
        if tried.iter().any(|tried| is_same(tried, &changed)) || !is_acceptable(scenario, &changed, has_fallback) {
            continue;
        }
        if let Some(policy) = smallest_safe_policy(&changed, &bounds, stop)
            && !(has_fallback && policy.strategy.verify.looks_alike())
        {
            return Remedy::Answers { answers, scenario: Box::new(changed), mend: policy };
        }
        tried.push(changed);
    }
    fallback.map_or(Remedy::None, Remedy::Policy)
}

/// The policy that fails under the fewest plans.
pub(super) fn least_harmful(scenario: &Scenario, stop: &AtomicBool) -> Option<Fix> {
    let bounds = bounds(scenario);
    let mut scenario = for_search(scenario);
    let best = least_wrong(&scenario, &bounds, is_wrong, stop)?.strategy;
    // Two faults never use up three attempts, so the search may not have tested the report after the last one. Only
    // "unknown" is truthful there.
    scenario.strategy = Strategy { on_exhausted: OnExhausted::Escalate, ..best };
    let swept = safety::sweep::check(&RunSpec::of(scenario.clone()), &bounds, stop, &AtomicU64::default());
    Some(named(Fix { strategy: scenario.strategy, swept }))
}

fn smallest_safe_policy(scenario: &Scenario, bounds: &Bounds, stop: &AtomicBool) -> Option<Fix> {
    let own = &scenario.strategy;
    let mut starts = vec![own.clone(), escalating(own)];
    starts.dedup();
    let safe = starts.into_iter().flat_map(|strategy| {
        safety::sweep::safe_policies(&Scenario { strategy, ..for_search(scenario) }, bounds, is_wrong, stop)
    });
    safe.min_by_key(|policy| (policy.strategy.verify.looks_alike(), policy.size(own))).map(named)
}

/// The policy, changed to escalate wherever it reports an ambiguous outcome as failed.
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

/// The answers to try, singly and then in pairs, client-side ones first. If there is a fallback, only a single
/// client-side change is preferable to it, so nothing else is listed.
fn candidates(scenario: &Scenario, has_fallback: bool) -> Vec<Vec<Answer>> {
    let listed = questions().into_iter().rev().flat_map(|question| question.answers);
    let mut answers: Vec<Answer> = one_policy(scenario).into_iter().chain(listed).collect();
    answers.retain(|answer| answer.todo.is_some() && !(has_fallback && answer.is_of_service()));
    let mut sets: Vec<Vec<Answer>> = answers.iter().map(|answer| vec![answer.clone()]).collect();
    if !has_fallback {
        for (n, first) in answers.iter().enumerate() {
            sets.extend(answers[n + 1..].iter().map(|second| vec![first.clone(), second.clone()]));
        }
    }
    sets
}

/// A fix must not add a crash or drop a task. Changing how tasks are restarted is harder than using the fallback.
fn is_acceptable(original: &Scenario, changed: &Scenario, has_fallback: bool) -> bool {
    let changes_restarts = changed.others != original.others || changed.strategy.crash != original.strategy.crash;
    let adds_crash = changed.strategy.crash.is_some() && original.strategy.crash.is_none();
    let drops_task = changed.tasks().len() < original.tasks().len();
    !(adds_crash || drops_task || (changes_restarts && has_fallback))
}

/// If the service ignores keys, its other key settings mean nothing. Assume the defaults for when it adds support.
fn with_default_key_handling(scenario: &Scenario) -> Scenario {
    let mut scenario = scenario.clone();
    if !scenario.contract.stores_keys() {
        let Contract { retention, repeat, in_progress, .. } = Contract::default();
        scenario.contract = Contract { retention, in_progress, repeat, ..scenario.contract };
    }
    scenario
}

/// An answer that gives all agents the first agent's policy. `None` if they share it already, or if any of them
/// crashes.
fn one_policy(scenario: &Scenario) -> Option<Answer> {
    let mut others = scenario.to_expanded_json()["others"].take();
    let own = others.as_array_mut()?.iter_mut().filter_map(|other| other.as_object_mut()?.remove("strategy")).count();
    let id = "one-policy".to_owned();
    let say = Text::new("the same as the first agent");
    let todo = Some(Text::new("Give every agent the first agent's retry policy."));
    let differ = own > 0 && scenario.all_agent_settings().all(|(_, strategy, _)| strategy.crash.is_none());
    differ.then(|| Answer { id, say, todo, set: json!({ "others": others }) })
}

fn named(fix: Fix) -> Fix {
    let name = name_of(&fix.strategy, "mended");
    Fix { strategy: Strategy { name, ..fix.strategy }, ..fix }
}
