//! The first caption of a simulated run: its job, its fault and its strategy, in plain words.

use retryscope_core::internal::Argument;
use retryscope_core::internal::spec::{HasSpec as _, KeySource};
use retryscope_core::model::fault::{CallFault, MessageDelivery, RequestDelivery, ServiceOutcome};
use retryscope_core::model::strategy::{Reaction, Verify};
use retryscope_core::model::text::capital;
use retryscope_core::trace::Trace;

use crate::explain::wording;

/// `The job is one charge: acme $49.00.`
pub(super) fn job(trace: &Trace) -> String {
    let task = &trace.scenario().task;
    let effect = task.effect();
    let arguments = Argument::texts(effect, &task.args).join(" ");
    match trace.scenario().tasks().len() {
        1 if arguments.is_empty() => format!("The job is one {}.", effect.noun),
        1 => format!("The job is one {}: {arguments}.", effect.noun),
        tasks => format!("The job is {}, one for each operation.", effect.counted(tasks)),
    }
}

/// `The first response will be lost.` A plan that one short sentence cannot hold is given as its file states it.
pub(super) fn fault(trace: &Trace) -> String {
    let plan = &trace.scenario().fault.plan;
    let is_one_call = plan.len() == 1 && plan.pauses.is_empty();
    match plan.call(1).filter(|_| is_one_call).and_then(fault_of_first_call) {
        Some(sentence) => sentence,
        None if !plan.is_empty() => format!("{}.", capital(&wording::faults(plan))),
        // A circumstance may still make something fail, and the screen names it.
        None if trace.spec().circumstances().is_empty() => "No message will be lost or late.".to_owned(),
        None => String::new(),
    }
}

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
pub(super) fn strategy(trace: &Trace) -> String {
    const KEY: &str = "An idempotency key lets the service spot a repeat.";
    let strategy = &trace.scenario().strategy;
    let source = match trace.spec().key() {
        KeySource::None => return after_timeout(trace),
        KeySource::Pinned(pin) if pin.sends_once() => return "The agent sends its request only once.".to_owned(),
        _ if !trace.scenario().contract.stores_keys() => {
            return "The agent sends an idempotency key, but this service stores none.".to_owned();
        }
        _ if strategy.max_attempts.get() == 1 => "The agent sends it once.",
        KeySource::PerAttempt => "Each try gets a new one.",
        KeySource::PerIntent | KeySource::Pinned(_) => "All tries share one.",
        KeySource::PerRun => "A restart may lose it.",
        KeySource::AfterFirst => "The first try has none.",
        KeySource::Hashed | KeySource::HashedWithId => "This one is a hash.",
    };
    format!("{KEY} {source}")
}

fn after_timeout(trace: &Trace) -> String {
    let strategy = &trace.scenario().strategy;
    let noun = &trace.scenario().task.effect().noun;
    let may_retry = strategy.max_attempts.get() > 1;
    let action = match strategy.on_timeout {
        Reaction::Retry if strategy.verify != Verify::None && may_retry => {
            format!("looks for the {noun} before it retries")
        }
        Reaction::Retry if strategy.verify != Verify::None => format!("looks for the {noun}"),
        Reaction::Retry if may_retry => "sends the request again".to_owned(),
        Reaction::Retry => "does not retry".to_owned(),
        Reaction::Fail => "reports \"failed\"".to_owned(),
        Reaction::Escalate => "asks a person".to_owned(),
        Reaction::Completed => "reports \"completed\"".to_owned(),
    };
    format!("After a timeout, the agent {action}.")
}
