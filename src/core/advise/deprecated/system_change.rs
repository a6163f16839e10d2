//! What else could the user change, if a new retry policy is not enough? Only the deprecated policy search asks this.
//!
//! The candidates come from the questionnaire of `retryscope advise`, in which each [`Answer`] edits a scenario. For
//! example, if a service forgets keys after 20 s, one candidate is to answer "How long does the service keep a key?"
//! with "24 hours". This file lists the candidates, and does not test whether they help.

use serde_json::{Value, json};

use crate::advise::{Answer, answered as with_answers_applied, is_same as have_same_settings, questions};
use crate::model::{Contract, Scenario, Text};

/// One or two new answers about the client or the service.
pub(super) struct SystemChange {
    pub(super) answers: Vec<Answer>,
    /// The user's scenario with the answers applied.
    pub(super) scenario: Scenario,
}

/// Every change of one answer, and then every change of two.
pub(super) fn all(original: &Scenario) -> impl Iterator<Item = SystemChange> {
    let answers = actionable_answers(original);
    let mut answer_sets: Vec<Vec<Answer>> = answers.iter().map(|answer| vec![answer.clone()]).collect();
    for (index, first) in answers.iter().enumerate() {
        answer_sets.extend(answers[index + 1..].iter().map(|second| vec![first.clone(), second.clone()]));
    }
    distinct_changes(original, answer_sets)
}

/// The changes that are easy for the user to make, such as a longer timeout. Each is a single answer that affects
/// neither the service, nor other agents, nor the recovery from a crash.
pub(super) fn easy(original: &Scenario) -> impl Iterator<Item = SystemChange> {
    let client_answers = actionable_answers(original).into_iter().filter(|answer| !answer.is_of_service());
    let single_answers = client_answers.map(|answer| vec![answer]).collect();
    distinct_changes(original, single_answers).filter(|change| {
        change.scenario.others == original.others && change.scenario.strategy.crash == original.strategy.crash
    })
}

/// The answers that a user can be told to make true, with the client's before the service's.
fn actionable_answers(scenario: &Scenario) -> Vec<Answer> {
    // The questionnaire asks about the client last.
    let client_first = questions().into_iter().rev().flat_map(|question| question.answers);
    let answers = shared_policy_answer(scenario).into_iter().chain(client_first);
    // `todo` is the instruction to the user. An answer such as "no, or not sure" has none.
    answers.filter(|answer| answer.todo.is_some()).collect()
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
        is_guess: false,
        id: "one-policy".to_owned(),
        say: Text::new("the same as the first agent"),
        todo: Some(Text::new("Give every agent the first agent's retry policy.")),
        set: json!({ "others": others }),
    })
}

/// Applies each set of answers to `original`, and keeps the valid results that have not been seen before.
fn distinct_changes(original: &Scenario, answer_sets: Vec<Vec<Answer>>) -> impl Iterator<Item = SystemChange> {
    let mut seen = vec![original.clone()];
    answer_sets.into_iter().filter_map(move |answers| {
        let changed = apply_answers(original, &answers)?;
        let was_seen = seen.iter().any(|earlier| have_same_settings(earlier, &changed));
        if was_seen || adds_crash_or_drops_task(original, &changed) {
            return None;
        }
        seen.push(changed.clone());
        Some(SystemChange { answers, scenario: changed })
    })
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

/// An answer can have side effects that no fix should have.
///
/// For example, one answer says that a task restarts "after a crash, with its key and progress". That answer sets a
/// crash, even if the scenario had none. It also removes all other agents, so any tasks of their own vanish.
fn adds_crash_or_drops_task(original: &Scenario, changed: &Scenario) -> bool {
    let adds_crash = changed.strategy.crash.is_some() && original.strategy.crash.is_none();
    let drops_task = changed.tasks().len() < original.tasks().len();
    adds_crash || drops_task
}
