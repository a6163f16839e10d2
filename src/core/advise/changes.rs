//! The differences between two released policies as instructions, in the words of the recipe wherever it has them.

use super::questionnaire::{ATTEMPTS, CLIENT_KEY, LOOKUP};
use super::{Question, answered, questions};
use crate::model::number::counted;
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
    for question in &all {
        let Some(given) = question.given(&fixed).filter(|given| question.given(scenario) != Some(*given)) else {
            continue;
        };
        changes.push(instruction(question, scenario, &fixed));
        answers.push(&question.answers[given]);
    }
    // Apply the answers together, because some are invalid on their own.
    let mut explained = answered(scenario, &answers).unwrap_or_else(|_| scenario.clone()).strategy;
    if explained.drift.is_some() && fix.strategy.drift.is_none() && fix.strategy.key == KeyPolicy::PerIntent {
        explained.drift = None;
        if !changes.contains(&pin_the_key()) {
            changes.insert(0, pin_the_key());
        }
    }
    let transport_change = match &fix.strategy.transport {
        fixed if *fixed == explained.transport => None,
        Some(_) => Some("Make SDK and proxy retries send the same key"),
        None => Some("Turn off SDK and proxy retries"),
    };
    changes.extend(transport_change.map(str::to_owned));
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

/// The differences that no question covers, taken from the descriptions of the two strategies.
fn other_changes(scenario: &Scenario, before: &Strategy, after: &Strategy) -> Vec<String> {
    let only_in = |text: &str, other: &str| {
        let other = sentences(scenario, other);
        sentences(scenario, text).into_iter().filter(move |sentence| !other.contains(sentence))
    };
    let added = only_in(&after.describe(), &before.describe());
    let removed = only_in(&before.describe_more(), &after.describe_more());
    added.chain(removed.map(|sentence| format!("Remove this behavior: {sentence}"))).collect()
}

fn sentences(scenario: &Scenario, text: &str) -> Vec<String> {
    let text = scenario.task.effect().reword(text);
    let each = text.split(". ").map(|sentence| sentence.trim().trim_end_matches('.').to_owned());
    each.filter(|sentence| !sentence.is_empty()).collect()
}
