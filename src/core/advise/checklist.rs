//! The checklist: the steps of the fix, then the precautions that apply to the recommended scenario.

use super::recipe::Recipe;
use super::{Advice, Remedy};
use crate::model::Scenario;
use crate::model::contract::{InProgress, ReadPath, Repeat};
use crate::model::strategy::{KeyPolicy, Verify};
use crate::recipe;

pub fn of(advice: &Advice) -> Vec<String> {
    let recipe = Recipe::of(&advice.scenario);
    let needs_fix = !matches!(advice.mend, Remedy::Unneeded);
    let mut items = if needs_fix { recipe.steps } else { Vec::new() };
    if let Remedy::Answers { answers, scenario, .. } = &advice.mend {
        items.extend(super::text::todo(answers, scenario));
    }
    items.extend(precautions(advice, needs_fix && recipe.says_to_pin));
    items
}

/// General precautions, each with the condition under which it applies.
fn precautions(advice: &Advice, fix_pins_key: bool) -> Vec<String> {
    let scenario = advice.recommended();
    let Scenario { contract, strategy, .. } = &scenario;
    let sends_key = contract.stores_keys() && strategy.key != KeyPolicy::None;
    let pins_key = sends_key && matches!(strategy.key, KeyPolicy::PerIntent | KeyPolicy::AfterFirst);
    let repeats_key = strategy.transport.as_ref().map(|transport| transport.repeats_key);
    let is_restarted = !scenario.others.is_empty() && scenario.tasks().len() == 1;
    // Whether the service can receive the same key twice.
    let may_repeat = strategy.max_attempts.get() > 1 || strategy.crash.is_some() || is_restarted;
    let may_repeat = sends_key && (repeats_key == Some(true) || (may_repeat && strategy.key != KeyPolicy::PerAttempt));
    let lag = contract.reads.lag;
    // Do not repeat advice on SDK retries that the fix already gives.
    let fix_covers_sdk = advice.scenario.strategy.transport.is_some();
    let pin_first = if fix_pins_key {
        format!("{} Save the key and the arguments under that ID, before sending.", recipe::STEPS[0])
    } else {
        format!("{} {}", recipe::STEPS[0], recipe::STEPS[1])
    };
    let expiry = match contract.retention.limit() {
        Some(limit) => format!("Stop resending within {} of the first request, before the key expires.", limit.human()),
        None => "Find out how long the service keeps a key, and stop resending before it expires.".to_owned(),
    };
    let items = [
        (pins_key, pin_first.as_str()),
        (
            sends_key && strategy.key == KeyPolicy::PerRun,
            "Pin the key: save it and the first arguments before sending, and read them back after a restart.",
        ),
        (may_repeat, &expiry),
        (
            may_repeat && contract.in_progress == InProgress::Conflict,
            "Treat a 409 during the first request as \"in progress\", not as a failure.",
        ),
        (
            may_repeat && contract.in_progress == InProgress::BothRun,
            "Do not retry while the first request may still be running: the service would process both.",
        ),
        (
            may_repeat && contract.repeat == Repeat::Conflict,
            if contract.reads.path == ReadPath::Works {
                "Treat a 409 for a repeated key as \"already done\", and look the charge up."
            } else {
                "Treat a 409 for a repeated key as \"already done\"."
            },
        ),
        (
            strategy.verify != Verify::None && !lag.is_zero(),
            &format!("Wait {} before a lookup, because reads can be that stale.", lag.human()),
        ),
        (
            strategy.verify == Verify::LookAlike,
            "Match on more than a charge of the same customer and amount: two tasks can look alike.",
        ),
        (repeats_key == Some(false), "Turn off SDK and proxy retries, or make them send the same key."),
        (repeats_key == Some(true), "Include SDK retries in your attempt limit and timeout."),
        (repeats_key.is_none() && !fix_covers_sdk, "Check that no SDK or proxy retries on its own."),
        (
            pins_key && is_restarted,
            "Pass the operation ID down from the caller, so that a restarted task gets the same key.",
        ),
        (
            advice.recommended_results().escalations > 0,
            if sends_key {
                "Tell the person who decides what to look for: a charge of the same customer and amount since the first request, and its key."
            } else {
                "Tell the person who decides what to look for: a charge of the same customer and amount since the first request."
            },
        ),
        (true, "Commit the scenario file with the client's code, and check it in CI."),
    ];
    items.into_iter().filter(|(applies, _)| *applies).map(|(_, item)| scenario.task.effect().reword(item)).collect()
}
