//! The first caption of a simulated run: its operation ("the job"), its fault and its strategy.
//!
//! For example: "The job is one charge: acme $49.00. The first response will be lost. After a timeout, the agent sends
//! the request again."

use retryscope_core::model::effect::argument::DisplayedArgument;
use retryscope_core::model::fault::{CallFault, MessageDelivery, RequestDelivery, ServiceOutcome};
use retryscope_core::model::strategy::{KeySource, Reaction, Verify};
use retryscope_core::model::text::capital;
use retryscope_core::trace::Trace;

use crate::explain::wording;

/// `The job is one charge: acme $49.00.`
pub(super) fn job_sentence(trace: &Trace) -> String {
    let task = &trace.scenario().task;
    let effect = task.effect();
    let arguments = DisplayedArgument::texts(effect, &task.args).join(" ");
    match trace.scenario().tasks().len() {
        1 if arguments.is_empty() => format!("The job is one {}.", effect.noun),
        1 => format!("The job is one {}: {arguments}.", effect.noun),
        tasks => format!("The job is {}, one for each operation.", effect.counted(tasks)),
    }
}

/// `The first response will be lost.` More complex faults are listed as the scenario's file states them.
pub(super) fn fault_sentence(trace: &Trace) -> String {
    let plan = &trace.scenario().fault.plan;
    // Besides faults, a plan can have `pauses`: fixed lengths for random backoff delays. `len` does not count those.
    let has_single_fault = plan.len() == 1 && plan.pauses.is_empty();
    if has_single_fault && let Some(sentence) = plan.call(1).and_then(fault_of_first_call) {
        return sentence;
    }
    if !plan.is_empty() {
        return format!("{}.", capital(&wording::faults_clause(plan)));
    }

    // A circumstance, such as a restart, may still make something fail. Another line of the screen names it.
    if trace.spec().circumstances().is_empty() { "No message will be lost or late.".to_owned() } else { String::new() }
}

/// `None` if no short sentence describes the fault, as when both the request and the response are late.
fn fault_of_first_call(fault: &CallFault) -> Option<String> {
    use MessageDelivery::{Delayed, Delivered, Lost};
    use RequestDelivery::{Copied, Once};

    if fault.service != ServiceOutcome::Works {
        return None;
    }
    Some(match (fault.request, fault.response) {
        (Once(Lost), Delivered) => "The first request will be lost.".to_owned(),
        (Once(Delivered), Lost) => "The first response will be lost.".to_owned(),
        (Once(Delayed(delay)), Delivered) => format!("The first request will take {}.", delay.human()),
        (Once(Delivered), Delayed(delay)) => format!("The first response will take {}.", delay.human()),
        (Copied { copies, .. }, Delivered) if copies.get() == 2 => "The request will arrive twice.".to_owned(),
        _ => return None,
    })
}

/// What distinguishes the strategy: its key, or else what it does after a timeout.
pub(super) fn strategy_sentence(trace: &Trace) -> String {
    const KEY_DEFINITION: &str = "An idempotency key lets the service spot a repeat.";

    // `key_use` follows `KEY_DEFINITION` in the caption, so its "one" or "it" means the key.
    let key_use = match trace.spec().key_source() {
        KeySource::None => return after_timeout(trace),
        KeySource::Pinned(pin) if pin.sends_once() => return "The agent sends its request only once.".to_owned(),
        KeySource::PerAttempt => "Each try gets a new one.",
        KeySource::PerIntent if trace.scenario().strategy.hashes_arguments() => "This one is a hash.",
        KeySource::PerIntent | KeySource::Pinned(_) => "All tries share one.",
        KeySource::PerRun => "A restart may lose it.",
        KeySource::AfterFirst => "The first try has none.",
        KeySource::Hashed => "This one is a hash.",
    };

    // How the key changes between tries matters only if the service stores keys and the agent may retry.
    if !trace.scenario().contract.stores_keys() {
        return "The agent sends an idempotency key, but this service stores none.".to_owned();
    }
    if trace.scenario().strategy.max_attempts.get() == 1 {
        return format!("{KEY_DEFINITION} The agent sends it once.");
    }
    format!("{KEY_DEFINITION} {key_use}")
}

fn after_timeout(trace: &Trace) -> String {
    let strategy = &trace.scenario().strategy;
    let noun = &trace.scenario().task.effect().noun;
    let may_retry = strategy.max_attempts.get() > 1;
    let verifies = strategy.verify != Verify::None;
    let action = match strategy.on_timeout {
        Reaction::Retry if verifies && may_retry => {
            format!("looks for the {noun} before it retries")
        }
        Reaction::Retry if verifies => format!("looks for the {noun}"),
        Reaction::Retry if may_retry => "sends the request again".to_owned(),
        Reaction::Retry => "does not retry".to_owned(),
        Reaction::Fail => "reports \"failed\"".to_owned(),
        Reaction::Escalate => "asks a person".to_owned(),
        Reaction::Completed => "reports \"completed\"".to_owned(),
    };
    format!("After a timeout, the agent {action}.")
}
