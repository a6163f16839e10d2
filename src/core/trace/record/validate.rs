//! Validates each event that is read from a file, because a trace panics on an id that is out of range.
//!
//! For example, if message 3 arrives when only two have been sent, the error is "found message 3, allowed: 1 to 2".
//! Messages and charges are numbered from 1, and agents, tasks, arguments and keys from 0.

use std::ops::RangeInclusive;

use super::{TIME_MAX, error_at, saturating_u32};
use crate::model::json::Errors;
use crate::model::{AgentId, ArgsId, Scenario, SimDuration, Time};
use crate::trace::Trace;
use crate::trace::event::{
    ChargeId, Event, EventKind, Key, Message, MessageId, Payload, Response, agent_event, any_event, wire_event,
};

/// Checks that an event only refers to things that were already read.
pub(super) struct EventValidator<'a> {
    /// The run up to the previous event.
    pub(super) trace: &'a Trace,
}

/// The error is only the text. `check_event` adds the JSON path.
type Validation = Result<(), String>;

impl EventValidator<'_> {
    pub(super) fn check_event(&self, event: &Event) -> Result<(), Errors> {
        if self.trace.has_ended() {
            return Err(error_at("event", "found another event, allowed: none after the end"));
        }
        let at = event.at.as_ms();
        let from = self.trace.end().as_ms();
        if !(from..=TIME_MAX.as_ms()).contains(&at) {
            let allowed = format!("{from} ms (the previous event) to {} ms", TIME_MAX.as_ms());
            return Err(error_at("event.at", format!("found {at} ms, allowed: {allowed}")));
        }
        self.check_agent(event.agent).map_err(|message| error_at("event.agent", message))?;
        self.check_kind(event).map_err(|message| error_at("event.what", message))
    }

    fn check_kind(&self, event: &Event) -> Validation {
        // An event may name a future time, such as an attempt's deadline or a message's arrival.
        let scheduled_at = event.what.until();
        check_scheduled_time(scheduled_at, event.at)?;

        // First check the message that the event is about.
        if let Some(id) = event.what.message() {
            match event.what {
                EventKind::Sent(message) => self.check_new_message(&message, event.at)?,
                any_event!(Arrived | ArrivedToNobody | DroppedInOutage) => self.check_was_sent(id)?,
                any_event!(Read | ReadFailed | LookupTimedOut) => self.check_is_lookup(id)?,
                _ => self.check_is_request(id)?,
            }
        }

        // Then check its charge, key and task.
        match event.what {
            // This charge was in the ledger before the run, so the contract must list it.
            EventKind::ChargeExisted { charge } => {
                self.check_next_charge(charge)?;
                check_range("charge", charge.number(), 1..=saturating_u32(self.trace.scenario().contract.ledger.len()))
            }
            EventKind::AttemptStarted { key, .. } => self.check_key(key),
            EventKind::Committed { charge, key, task, nth, .. } => {
                self.check_next_charge(charge)?;
                self.check_key(key)?;
                // A run of a real client states `nth`, the charge's number within its task. Such a run can have as many
                // tasks as charges, so charge 3 belongs to task 0, 1 or 2.
                // Any other run has at most one task per agent.
                if let Some(nth) = nth {
                    check_range("nth", nth, 1..=charge.number())?;
                    check_range("task", task.0, 0..=charge.number() - 1)
                } else {
                    check_range("task", task.0, 0..=saturating_u32(Scenario::AGENTS_MAX) - 1)
                }
            }
            EventKind::Replayed { charge, .. } | EventKind::Read { found: charge, .. } => self.check_charge(charge),
            // These events have nothing more to check.
            any_event!(Refused | Began | Held | Failed | ServiceCrashed | DroppedInOutage | ReadFailed)
            | any_event!(TimedOut | LookupTimedOut | Reported | Ended)
            | agent_event!()
            | wire_event!() => Ok(()),
        }
    }

    fn check_new_message(&self, message: &Message, at: Time) -> Validation {
        let next = saturating_u32(self.trace.messages().len()) + 1;
        check_range("message", message.id.number(), next..=next)?;
        self.check_agent(message.agent)?;
        if message.sent_at != at {
            return Err("found a sentAt that differs from the event's time".to_owned());
        }
        match message.payload {
            Payload::Request { copy_of, key, args, .. } => {
                self.check_key(key)?;
                self.check_args(args)?;
                copy_of.map_or(Ok(()), |original| self.check_is_request(original))
            }
            Payload::Response { to, answer, .. } => {
                if let Response::Success { charge, .. } = answer {
                    self.check_charge(charge)?;
                }
                self.check_is_request(to)
            }
            Payload::Lookup { .. } | Payload::Notice { .. } => Ok(()),
            Payload::LookupFailed { to } => self.check_is_lookup(to),
            Payload::LookupResult { to, found, .. } => {
                self.check_charge(found)?;
                self.check_is_lookup(to)
            }
        }
    }

    fn check_agent(&self, agent: AgentId) -> Validation {
        check_range("agent", u32::from(agent.0), 0..=saturating_u32(self.trace.agents().len()) - 1)
    }

    fn check_args(&self, args: ArgsId) -> Validation {
        check_range("args", args.0, 0..=self.trace.args_known() - 1)
    }

    fn check_key(&self, key: Option<Key>) -> Validation {
        match key {
            None => Ok(()),
            Some(Key::Intent(args)) => self.check_args(args),
            Some(Key::Attempt(agent, _) | Key::Run(agent, _)) => self.check_agent(agent),
            Some(Key::Given(id)) => match saturating_u32(self.trace.given_keys().len()) {
                0 => Err(format!("found key {}, allowed: none before a line with a key", id.0)),
                keys => check_range("key", id.0, 0..=keys - 1),
            },
        }
    }

    fn check_was_sent(&self, id: MessageId) -> Validation {
        match saturating_u32(self.trace.messages().len()) {
            0 => Err(format!("found message {}, allowed: none before one was sent", id.number())),
            sent => check_range("message", id.number(), 1..=sent),
        }
    }

    fn check_is_request(&self, id: MessageId) -> Validation {
        self.check_message_kind("request", id, |payload| matches!(payload, Payload::Request { .. }))
    }

    fn check_is_lookup(&self, id: MessageId) -> Validation {
        self.check_message_kind("lookup", id, |payload| matches!(payload, Payload::Lookup { .. }))
    }

    fn check_message_kind(&self, kind: &str, id: MessageId, is_of_kind: impl Fn(Payload) -> bool) -> Validation {
        self.check_was_sent(id)?;
        if is_of_kind(self.trace.message(id).payload) {
            return Ok(());
        }
        Err(format!("found message {}, allowed: one that is a {kind}", id.number()))
    }

    fn check_charge(&self, charge: Option<ChargeId>) -> Validation {
        match charge {
            Some(charge) if self.charge_count() == 0 => {
                Err(format!("found {charge}, allowed: none before one was made"))
            }
            Some(charge) => check_range("charge", charge.number(), 1..=self.charge_count()),
            None => Ok(()),
        }
    }

    fn charge_count(&self) -> u32 {
        saturating_u32(self.trace.ledger().len())
    }

    fn check_next_charge(&self, charge: ChargeId) -> Validation {
        let next = self.charge_count() + 1;
        check_range("charge", charge.number(), next..=next)
    }
}

/// Checks that an optional scheduled time is in range and not in the past.
fn check_scheduled_time(at: Option<Time>, now: Time) -> Validation {
    // The last allowed event can schedule something up to the longest duration ahead.
    let from = now.as_ms();
    let to = (TIME_MAX + SimDuration::MAX).as_ms();
    match at.map(Time::as_ms) {
        Some(at) if !(from..=to).contains(&at) => {
            Err(format!("found a time of {at} ms, allowed: {from} ms to {to} ms"))
        }
        _ => Ok(()),
    }
}

fn check_range(name: &str, value: u32, range: RangeInclusive<u32>) -> Validation {
    if range.contains(&value) {
        return Ok(());
    }
    let (from, to) = range.into_inner();
    let allowed = if from == to { from.to_string() } else { format!("{from} to {to}") };
    Err(format!("found {name} {value}, allowed: {allowed}"))
}
