//! Validates a record's events, so that no id in a trace can be out of range.

use super::{TIME_MAX, count, error_at};
use crate::model::json::Errors;
use crate::model::{AgentId, ArgsId, Scenario, SimDuration, Time};
use crate::trace::Trace;
use crate::trace::event::{
    ChargeId, Event, EventKind, Key, Message, MessageId, Payload, Response, agent_event, any_event, wire_event,
};

/// Checks that an event only refers to things that were already read.
pub(super) struct EventValidator<'a>(pub(super) &'a Trace);

/// The error is a message without a path.
type Validation = Result<(), String>;

impl EventValidator<'_> {
    pub(super) fn allows(&self, event: &Event) -> Result<(), Errors> {
        if self.0.has_ended() {
            return Err(error_at("event", "found another event, allowed: none after the end"));
        }
        let at = event.at.as_ms();
        let from = self.0.end().as_ms();
        if !(from..=TIME_MAX.as_ms()).contains(&at) {
            let allowed = format!("{from} ms (the previous event) to {} ms", TIME_MAX.as_ms());
            return Err(error_at("event.at", format!("found {at} ms, allowed: {allowed}")));
        }
        self.agent(event.agent).map_err(|message| error_at("event.agent", message))?;
        self.what(event).map_err(|message| error_at("event.what", message))
    }

    fn what(&self, event: &Event) -> Validation {
        let what = event.what;
        check_scheduled_time(what.until(), event.at)?;
        match (what, what.message()) {
            (EventKind::Sent(message), _) => return self.sent(&message, event.at),
            (any_event!(Arrived | ArrivedToNobody | Unheard), Some(id)) => self.message(id)?,
            (EventKind::Read { .. } | EventKind::ReadFailed { .. } | EventKind::LookupTimedOut { .. }, Some(id)) => {
                self.lookup(id)?;
            }
            (_, Some(id)) => self.request(id)?,
            (_, None) => {}
        }

        match what {
            EventKind::Stood { charge } => {
                self.next_charge(charge)?;
                check_range("charge", charge.number(), 1, count(self.0.scenario().contract.ledger.len()))
            }
            EventKind::AttemptStarted { key, .. } => self.key(key),
            EventKind::Committed { charge, key, task, nth, .. } => {
                self.next_charge(charge)?;
                self.key(key)?;
                let Some(nth) = nth else { return check_range("task", task.0, 0, count(Scenario::AGENTS_MAX) - 1) };

                // An observed run can have as many tasks as charges.
                check_range("nth", nth, 1, charge.number())?;
                check_range("task", task.0, 0, charge.number() - 1)
            }
            EventKind::Replayed { charge, .. } | EventKind::Read { found: charge, .. } => self.charge(charge),
            any_event!(Refused | Began | Held | Failed | ServiceCrashed | Unheard | ReadFailed)
            | any_event!(TimedOut | LookupTimedOut | Reported | Ended)
            | agent_event!()
            | wire_event!() => Ok(()),
        }
    }

    fn sent(&self, message: &Message, at: Time) -> Validation {
        let next = count(self.0.messages().len()) + 1;
        check_range("message", message.id.number(), next, next)?;
        self.agent(message.agent)?;
        if message.sent_at != at {
            return Err("found a sentAt that differs from the event's time".to_owned());
        }
        match message.payload {
            Payload::Request { copy_of, key, args, .. } => {
                self.key(key)?;
                self.args(args)?;
                copy_of.map_or(Ok(()), |original| self.request(original))
            }
            Payload::Response { to, answer, .. } => {
                if let Response::Success { charge, .. } = answer {
                    self.charge(charge)?;
                }
                self.request(to)
            }
            Payload::Lookup { .. } | Payload::Notice { .. } => Ok(()),
            Payload::LookupFailed { to } => self.lookup(to),
            Payload::Finding { to, found, .. } => {
                self.charge(found)?;
                self.lookup(to)
            }
        }
    }

    fn agent(&self, agent: AgentId) -> Validation {
        check_range("agent", u32::from(agent.0), 0, count(self.0.agents().len()) - 1)
    }

    fn args(&self, args: ArgsId) -> Validation {
        check_range("args", args.0, 0, self.0.args_known() - 1)
    }

    fn key(&self, key: Option<Key>) -> Validation {
        match key {
            None => Ok(()),
            Some(Key::Intent(args)) => self.args(args),
            Some(Key::Attempt(agent, _) | Key::Run(agent, _)) => self.agent(agent),
            Some(Key::Given(id)) => match count(self.0.given_keys().len()) {
                0 => Err(format!("found key {}, allowed: none before a line with a key", id.0)),
                keys => check_range("key", id.0, 0, keys - 1),
            },
        }
    }

    fn message(&self, id: MessageId) -> Validation {
        match count(self.0.messages().len()) {
            0 => Err(format!("found message {}, allowed: none before one was sent", id.number())),
            sent => check_range("message", id.number(), 1, sent),
        }
    }

    fn request(&self, id: MessageId) -> Validation {
        self.is_a("request", id, |payload| matches!(payload, Payload::Request { .. }))
    }

    fn lookup(&self, id: MessageId) -> Validation {
        self.is_a("lookup", id, |payload| matches!(payload, Payload::Lookup { .. }))
    }

    fn is_a(&self, kind: &str, id: MessageId, is: impl Fn(Payload) -> bool) -> Validation {
        self.message(id)?;
        if is(self.0.message(id).payload) {
            return Ok(());
        }
        Err(format!("found message {}, allowed: one that is a {kind}", id.number()))
    }

    fn charge(&self, charge: Option<ChargeId>) -> Validation {
        match charge {
            Some(charge) if self.charges() == 0 => Err(format!("found {charge}, allowed: none before one was made")),
            Some(charge) => check_range("charge", charge.number(), 1, self.charges()),
            None => Ok(()),
        }
    }

    fn charges(&self) -> u32 {
        count(self.0.ledger().len())
    }

    fn next_charge(&self, charge: ChargeId) -> Validation {
        check_range("charge", charge.number(), self.charges() + 1, self.charges() + 1)
    }
}

/// Checks that an optional scheduled time is in range and not in the past.
fn check_scheduled_time(at: Option<Time>, now: Time) -> Validation {
    // The last allowed event can schedule something up to the longest duration ahead.
    let from = now.as_ms();
    let to = (TIME_MAX + SimDuration::MAX).as_ms();
    match at.map(Time::as_ms).filter(|at| !(from..=to).contains(at)) {
        Some(at) => Err(format!("found a time of {at} ms, allowed: {from} ms to {to} ms")),
        None => Ok(()),
    }
}

fn check_range(of: &str, found: u32, from: u32, to: u32) -> Validation {
    if (from..=to).contains(&found) {
        return Ok(());
    }
    let allowed = if from == to { from.to_string() } else { format!("{from} to {to}") };
    Err(format!("found {of} {found}, allowed: {allowed}"))
}
