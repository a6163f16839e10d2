//! Writes the instructions that turn a retry policy into its fix.
//!
//! Both policies are described by their answers to the questions of `retryscope advise`, and each changed answer gives
//! one instruction. For example, if "Does your client run a lookup before it retries?" changes to "no lookup", the
//! instruction is "Remove the lookup before a retry". Any differences that the answers miss are described afterwards.
//!
//! A [`Fix`] holds the new policy as a `Strategy`, which cannot express a pinned key. So if the fix has one key for all
//! attempts, the user is told to pin that key.

use crate::advise::questionnaire::{ATTEMPTS, CLIENT_KEY, LOOKUP};
use crate::advise::{Question, answered, questions};
use crate::model::number::counted;
use crate::model::strategy::habit::Habit;
use crate::model::strategy::{KeyPolicy, OnExhausted, Verify};
use crate::model::{Scenario, Strategy};
use crate::recipe;
use crate::search::fix::Fix;

/// Lists the changes of a fix, each without a full stop.
pub fn changes(scenario: &Scenario, fix: &Fix) -> Vec<String> {
    let fixed = Scenario { strategy: fix.strategy.clone(), ..scenario.clone() };
    let questions = questions();

    let mut instructions = Vec::new();
    let mut new_answers = Vec::new();
    let mut key_answer_changed = false;
    for question in &questions {
        // `given` finds the listed answer that describes a scenario. A custom setting may match none of the answers.
        let Some(new_answer_index) = question.given(&fixed) else { continue };
        let old_answer_index = question.given(scenario);
        if old_answer_index == Some(new_answer_index) {
            continue;
        }
        instructions.push(instruction(question, scenario, &fixed));
        new_answers.push(&question.answers[new_answer_index]);
        key_answer_changed |= question.id.as_str() == CLIENT_KEY;
    }

    // This is the strategy that the user would have after following the instructions so far. Each remaining difference
    // from the fix needs another instruction.
    let mut strategy_so_far = match answered(scenario, &new_answers) {
        Ok(with_new_answers) => with_new_answers.strategy,
        // The new answers contradict each other or the scenario, so compare the fix with the original strategy.
        Err(_) => scenario.strategy.clone(),
    };

    // Pinning also removes a drift, because it resends the first arguments. Suppose that a client already has one key
    // for all attempts, but changes a timestamp on each retry. Its answer about keys stays the same, so the loop above
    // has not told it to pin the key. Add that instruction here.
    let fix_removes_drift = strategy_so_far.drift.is_some() && fix.strategy.drift.is_none();
    if fix_removes_drift && stands_for_pinned_key(&fix.strategy) {
        if !key_answer_changed {
            instructions.insert(0, pin_the_key());
        }
        strategy_so_far.drift = None;
    }

    // The fix may also change the retries of the transport, which is an SDK or a proxy below the harness.
    if strategy_so_far.transport != fix.strategy.transport {
        let sdk_instruction = match fix.strategy.transport {
            Some(_) => "Make SDK and proxy retries send the same key",
            None => "Turn off SDK and proxy retries",
        };
        instructions.push(sdk_instruction.to_owned());
        strategy_so_far.transport.clone_from(&fix.strategy.transport);
    }

    instructions.extend(habit_changes(scenario, &strategy_so_far, &fix.strategy));
    instructions
}

fn stands_for_pinned_key(fixed_strategy: &Strategy) -> bool {
    fixed_strategy.key == KeyPolicy::PerIntent
}

fn pin_the_key() -> String {
    recipe::PINNING_SUMMARY.trim_end_matches('.').to_owned()
}

/// The instruction for a question whose answer differs between `before` and `after`.
fn instruction(question: &Question, before: &Scenario, after: &Scenario) -> String {
    let strategy = &after.strategy;
    let effect = after.task.effect();
    match (question.id.as_str(), strategy.verify) {
        (CLIENT_KEY, _) if stands_for_pinned_key(strategy) => pin_the_key(),
        (ATTEMPTS, _) if strategy.on_exhausted == OnExhausted::Escalate => match strategy.max_attempts.get() {
            1 => "Do not retry. If the outcome is unknown, say so and let a person decide".to_owned(),
            attempts => format!("After {}, report unknown and let a person decide", counted(attempts, "attempt")),
        },
        (LOOKUP, Verify::None) => "Remove the lookup before a retry".to_owned(),
        (LOOKUP, Verify::ByKey) => {
            effect.substitute_nouns("If an attempt gets no clear response, look up the charge by its key")
        }
        (LOOKUP, _) => effect.substitute_nouns("If an attempt gets no clear response, look for a matching charge"),
        // Any other change has no wording of its own, so quote the new answer and the old one.
        _ => format!(
            "{}: {} (instead of: {})",
            question.label,
            question.answer_text(after),
            question.answer_text(before)
        ),
    }
}

/// The instructions for differences that no question covers. A *habit* is one behaviour of a strategy, such as its
/// reaction to a timeout.
fn habit_changes(scenario: &Scenario, before: &Strategy, after: &Strategy) -> Vec<String> {
    let describe = |habit: Habit| scenario.task.effect().substitute_nouns(habit.sentence().trim_end_matches('.'));
    let old = before.habits();
    let new = after.habits();

    let added = new.iter().filter(|habit| !old.contains(habit)).map(|habit| describe(*habit));
    // Only an optional habit, such as a cache, can be removed. Any other is replaced, which `added` covers.
    let removed = before.optional_habits().into_iter().filter(|habit| !new.contains(habit));
    added.chain(removed.map(|habit| format!("Remove this behavior: {}", describe(habit)))).collect()
}
