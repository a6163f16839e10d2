//! The checklist: the steps of the fix, then the precautions that apply to the recommended scenario.

use super::Advice;
use super::spec::SpecAdvice;
use crate::model::Scenario;
use crate::model::contract::{InProgress, ReadPath, Repeat, StoredOutcomes};
use crate::model::spec::{HasSpec as _, Pin, RunSpec};
use crate::model::strategy::{KeyPolicy, Verify};
use crate::recipe::fix::client::ClientChange;
use crate::recipe::fix::{FixLine, STORED_ERROR};
use crate::recipe::{self, lifetime};

pub fn of(advice: &Advice) -> Vec<String> {
    SpecAdvice::from(advice).checklist()
}

impl SpecAdvice {
    /// The steps of the fix, followed by the precautions.
    pub fn checklist(&self) -> Vec<String> {
        let lines = self.changes().into_iter().flat_map(|changes| [changes.client_lines(), changes.service_lines()]);
        let steps = lines.flatten().filter_map(|line| if let FixLine::Step(step) = line { Some(step) } else { None });
        steps.chain(self.precautions()).collect()
    }

    /// General precautions that apply to the recommended run, and that the fix does not already state.
    pub fn precautions(&self) -> Vec<String> {
        let changes = self.changes();
        let steps = changes.as_ref().map_or(&[][..], |changes| changes.client());
        let states_lifetime = steps.iter().any(|step| matches!(step, ClientChange::StateLifetime(_)));
        // If the scenario has an SDK (`transport`), the user need not be told to check for one.
        let knows_sdk = self.spec().settings().strategy.transport.is_some();
        let may_ask = self.results().recommended_results().escalations > 0;

        let recommended = self.recommended();
        let items = precautions(&recommended, Context { states_lifetime, knows_sdk, may_ask });
        items.iter().map(|item| recommended.settings().task.effect().reword(item)).collect()
    }
}

/// What the rest of the advice has said or found.
#[derive(Clone, Copy)]
struct Context {
    states_lifetime: bool,
    knows_sdk: bool,
    /// Whether some run reports unknown, so that a person has to decide.
    may_ask: bool,
}

/// Each precaution with the condition under which it applies.
fn precautions(run: &RunSpec, Context { states_lifetime, knows_sdk, may_ask }: Context) -> Vec<String> {
    let scenario: &Scenario = run.settings();
    let Scenario { contract, strategy, .. } = scenario;
    let pin = run.key().pin();
    let sends_key = contract.stores_keys() && strategy.key != KeyPolicy::None;
    // `None` if the client has no SDK that retries.
    let repeats_key = strategy.transport.as_ref().map(|transport| transport.repeats_key);
    // Several agents with one task between them: something starts that task again.
    let is_restarted = !scenario.others.is_empty() && scenario.tasks().len() == 1;
    let may_retry = strategy.max_attempts.get() > 1 || strategy.crash.is_some() || is_restarted;
    let resends = may_retry && strategy.key != KeyPolicy::PerAttempt && !pin.is_some_and(Pin::sends_once);
    // Whether the service can receive the same key twice.
    let may_repeat = sends_key && (repeats_key == Some(true) || resends);
    let needs_record = sends_key && pin.is_none() && strategy.key != KeyPolicy::PerAttempt;
    let names_operation = pin.is_some() || needs_record;
    let lag = contract.reads.lag;
    let [name_step, pin_step, ..] = recipe::STEPS;

    let items = [
        (names_operation, name_step),
        (needs_record, pin_step),
        (
            // Without a list, every argument is material.
            resends && pin.is_some_and(|pin| pin.material.is_none()),
            "State the material arguments, or every reworded retry goes to a person.",
        ),
        (may_repeat && !states_lifetime, &expiry(run)),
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
        (may_repeat && contract.stores == StoredOutcomes::Everything, STORED_ERROR),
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
        (repeats_key.is_none() && !knows_sdk, "Check that no SDK or proxy retries on its own."),
        (
            names_operation && is_restarted,
            "Pass the operation ID down from the caller, so that a restarted task gets the same key.",
        ),
        (
            may_ask,
            if sends_key {
                "Tell the person who decides what to look for: a charge of the same customer and amount since the first request, and its key."
            } else {
                "Tell the person who decides what to look for: a charge of the same customer and amount since the first request."
            },
        ),
        (true, "Commit the scenario file with the client's code, and check it in CI."),
    ];
    items.into_iter().filter(|(applies, _)| *applies).map(|(_, item)| item.to_owned()).collect()
}

fn expiry(run: &RunSpec) -> String {
    let stated = run.key().pin().map(|pin| pin.key_lifetime);
    match lifetime::longest(run).map(|longest| stated.unwrap_or(longest).min(longest)) {
        Some(lifetime) if lifetime.is_zero() => {
            "Do not resend: the key can expire before the request arrives.".to_owned()
        }
        Some(lifetime) => {
            format!("Stop resending {} after the first request, before the key expires.", lifetime.human())
        }
        // The scenario keeps keys forever, which few real services do.
        None => "Find out how long the service keeps a key, and stop resending well before it expires.".to_owned(),
    }
}
