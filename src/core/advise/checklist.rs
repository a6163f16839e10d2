//! What is left to do, as items that name what is to be shown: from the fields of the scenario as it should be.

use super::{Advice, Answer, Remedy};
use crate::model::Scenario;
use crate::model::contract::{InProgress, ReadPath, Repeat};
use crate::model::strategy::{KeyPolicy, Verify};

pub fn of(advice: &Advice) -> Vec<String> {
    let mut items = Vec::new();
    match &advice.mend {
        Remedy::Policy(mend) => items.extend(super::changes(&advice.scenario, mend)),
        Remedy::Answers { answers, scenario, mend } => {
            items.extend(super::todo(answers, scenario));
            if !super::asks_service(answers) {
                items.extend(super::changes(scenario, mend));
            }
        }
        Remedy::Unneeded | Remedy::None => {}
    }
    // What can be done against the service as it is.
    if let Some(mend) = &advice.meanwhile {
        let until = if matches!(advice.mend, Remedy::None) { "" } else { "Until then: " };
        items.extend(super::changes(&advice.scenario, mend).into_iter().map(|change| format!("{until}{change}")));
    }
    items.extend(standing(advice));
    items
}

/// What there is to see to whatever was changed, each with whether it is so here.
fn standing(advice: &Advice) -> Vec<String> {
    let scenario = advice.mended();
    let Scenario { contract, strategy, .. } = &scenario;
    let sends_key = contract.stores_keys() && strategy.key != KeyPolicy::None;
    let derives = sends_key && matches!(strategy.key, KeyPolicy::PerIntent | KeyPolicy::AfterFirst);
    let repeats_key = strategy.transport.as_ref().map(|transport| transport.repeats_key);
    let is_above = !scenario.others.is_empty() && scenario.tasks().len() == 1;
    // Whether the service may get a key again.
    let again = strategy.max_attempts.get() > 1 || strategy.crash.is_some() || is_above;
    let again = sends_key && (repeats_key == Some(true) || (again && strategy.key != KeyPolicy::PerAttempt));
    let kept = contract.retention.limit().filter(|_| again);
    let lag = contract.reads.lag;
    let kept_for = kept.unwrap_or_default().human();
    // Who has something beneath that sends again has been told by now to turn it off.
    let is_told = advice.scenario.strategy.transport.is_some()
        || matches!(&advice.mend, Remedy::Answers { answers, .. } if answers.iter().any(Answer::is_of_transport));
    let items = [
        (
            derives,
            "Make the key from task, tool and arguments, so that a restart makes the same one; else store it before the \
             first request leaves.",
        ),
        (
            again && strategy.key == KeyPolicy::PerIntent,
            "Show in a log that every attempt of a task carries the same key.",
        ),
        (
            sends_key && strategy.key == KeyPolicy::PerRun,
            "Store the key before the first request leaves, and read it back after a restart.",
        ),
        (
            kept.is_some(),
            &format!(
                "Stop repeating, and ask a person, before {kept_for} have passed since the first request: the service \
                 forgets the key then."
            ),
        ),
        (
            again && contract.in_progress == InProgress::Conflict,
            "Read a conflict (409) while the first request runs as \"not yet\", not as a failure.",
        ),
        (
            again && contract.in_progress == InProgress::BothRun,
            "Wait for the first request to end before a repeat: both would run.",
        ),
        (
            again && contract.repeat == Repeat::Conflict,
            if contract.reads.path == ReadPath::Works {
                "Read the conflict (409) that a repeat gets as \"done already\", and look the charge up."
            } else {
                "Read the conflict (409) that a repeat gets as \"done already\"."
            },
        ),
        (
            strategy.verify != Verify::None && !lag.is_zero(),
            &format!("Wait {} before looking: what is read may be so old.", lag.human()),
        ),
        (
            strategy.verify == Verify::LookAlike,
            "Look for more than a charge of the same customer and amount: two tasks may look the same.",
        ),
        (
            repeats_key == Some(false),
            "Turn off what the library or proxy beneath sends again, or have it send the same key again.",
        ),
        (
            repeats_key == Some(true),
            "Count what the library beneath sends again into the number of calls and the timeout.",
        ),
        (repeats_key.is_none() && !is_told, "Make sure that no library or proxy beneath sends again by itself."),
        (
            derives && is_above,
            "Hand the task's id down from above, so that the same task has the same key whoever starts it.",
        ),
        (
            advice.asks_a_person(),
            if sends_key {
                "Tell a person what to look for: a charge of the same customer and amount since the first request, and its key."
            } else {
                "Tell a person what to look for: a charge of the same customer and amount since the first request."
            },
        ),
        (true, "Put the scenario file beside the client's code, and have its build check it."),
    ];
    items.into_iter().filter(|(is_so, _)| *is_so).map(|(_, item)| scenario.task.effect().say(item)).collect()
}
