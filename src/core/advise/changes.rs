//! Words the differences between a retry policy and its fix as instructions, such as "Remove the lookup before a
//! retry".
//!
//! It answers the questions of `retryscope advise` for both policies, and each changed answer gives one instruction.

use super::questionnaire::{ATTEMPTS, CLIENT_KEY, LOOKUP};
use super::{Question, answered, questions};
use crate::model::number::counted;
use crate::model::strategy::habit::Habit;
use crate::model::strategy::{KeyPolicy, OnExhausted, Verify};
use crate::model::{Scenario, Strategy};
use crate::recipe;
use crate::search::fix::Fix;

/// Lists the changes of a fix, each without a full stop.
pub fn changes(scenario: &Scenario, fix: &Fix) -> Vec<String> {
    let fixed = Scenario { strategy: fix.strategy.clone(), ..scenario.clone() };
    let all = questions();
    let mut changes = Vec::new();
    let mut answers = Vec::new();
    let mut has_key_change = false;
    for question in &all {
        let Some(given) = question.given(&fixed) else { continue };
        if question.given(scenario) == Some(given) {
            continue;
        }
        changes.push(instruction(question, scenario, &fixed));
        answers.push(&question.answers[given]);
        has_key_change |= question.id.as_str() == CLIENT_KEY;
    }

    // `explained` is the strategy that the instructions so far would give. The rest describes what it still lacks.
    // Apply the answers together, because some are invalid on their own.
    let mut explained = answered(scenario, &answers).unwrap_or_else(|_| scenario.clone()).strategy;
    // A `drift` changes the arguments in a retry. To remove it while keeping one key is to pin the key.
    if explained.drift.is_some() && fix.strategy.drift.is_none() && fix.strategy.key == KeyPolicy::PerIntent {
        explained.drift = None;
        // If the answer about the key has changed, the loop above has added this instruction already.
        if !has_key_change {
            changes.insert(0, pin_the_key());
        }
    }
    if fix.strategy.transport != explained.transport {
        let change = match fix.strategy.transport {
            Some(_) => "Make SDK and proxy retries send the same key",
            None => "Turn off SDK and proxy retries",
        };
        changes.push(change.to_owned());
    }

    let known = Strategy { transport: fix.strategy.transport.clone(), ..explained };
    changes.extend(other_changes(scenario, &known, &fix.strategy));
    changes
}

fn pin_the_key() -> String {
    recipe::SUMMARY.trim_end_matches('.').to_owned()
}

/// How to get from one answer to a question to another.
fn instruction(question: &Question, before: &Scenario, after: &Scenario) -> String {
    let strategy = &after.strategy;
    let effect = after.task.effect();
    match (question.id.as_str(), strategy.verify) {
        (CLIENT_KEY, _) if strategy.key == KeyPolicy::PerIntent => pin_the_key(),
        (ATTEMPTS, _) if strategy.on_exhausted == OnExhausted::Escalate => match strategy.max_attempts.get() {
            1 => "Do not retry. If the outcome is unknown, say so and let a person decide".to_owned(),
            most => format!("After {}, report unknown and let a person decide", counted(most, "attempt")),
        },
        (LOOKUP, Verify::None) => "Remove the lookup before a retry".to_owned(),
        (LOOKUP, Verify::ByKey) => effect.reword("If an attempt gets no clear response, look up the charge by its key"),
        (LOOKUP, _) => effect.reword("If an attempt gets no clear response, look for a matching charge"),
        _ => format!(
            "{}: {} (instead of: {})",
            question.label,
            question.answer_text(after),
            question.answer_text(before)
        ),
    }
}

/// The differences that no question covers.
fn other_changes(scenario: &Scenario, before: &Strategy, after: &Strategy) -> Vec<String> {
    let describe = |habit: Habit| scenario.task.effect().reword(habit.sentence().trim_end_matches('.'));
    let old = before.habits();
    let new = after.habits();

    let added = new.iter().filter(|habit| !old.contains(habit)).map(|habit| describe(*habit));
    let removed = before.optional_habits().into_iter().filter(|habit| !new.contains(habit));
    added.chain(removed.map(|habit| format!("Remove this behavior: {}", describe(habit)))).collect()
}
