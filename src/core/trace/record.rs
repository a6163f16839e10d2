//! The record format: a run as JSON Lines, so that a partly written file is still readable.
//!
//! Every line is an object with one field (I-JSON, RFC 7493):
//!
//! ```text
//! {"run":{"version":1,"scenario":{…},"observed":{…}}}     the header
//! {"key":"order-7"}                                       an idempotency key, which gets the next id
//! {"args":{"customer":"acme","amountCents":4900}}         arguments, which get the next id
//! {"fault":{"name":"lost-ack","plan":[…]}}                replaces the fault
//! {"observed":{…}}                                        replaces the description of the evidence
//! {"event":{"at":2000,"agent":0,"what":{…}}}              an event, with times in ms
//! ```

use std::fmt::Write as _;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::event::{
    ChargeId, Event, EventKind, Key, Message, MessageId, Payload, Response, agent_event, any_event, wire_event,
};
use super::{Observed, Recorder, Trace};
use crate::model::json::{self, Errors};
use crate::model::participants::arguments;
use crate::model::task::Args;
use crate::model::{AgentId, ArgsId, Fault, Scenario, SimDuration, Text, Time};

/// The only supported format version.
pub const VERSION: u32 = 1;
/// The maximum number of lines. This exceeds what the lab can write.
pub const LINES_MAX: usize = 1_200_000;
/// The latest allowed event time. This exceeds any simulated or imported run.
pub const TIME_MAX: Time = Time::from_ms(10_000 * SimDuration::MAX.as_ms());
/// The note added to a run whose last line is incomplete.
const TRUNCATED: &str = "The record is truncated in the middle of a line: later events are missing.";

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
enum Line {
    Run(Box<Header>),
    Key(Text),
    Args(Args),
    Fault(Fault),
    Observed(Observed),
    Event(Event),
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
struct Header {
    version: u32,
    scenario: Scenario,
    observed: Option<Observed>,
}

/// Serializes a growing trace incrementally.
#[derive(Clone, Debug, Default)]
pub struct Writer {
    keys: usize,
    args: u32,
    events: usize,
    /// The last fault written. `None` until the header is written.
    fault: Option<Fault>,
    observed: Option<Observed>,
}

impl Writer {
    /// The lines for everything added since the previous call.
    pub fn lines(&mut self, trace: &Trace) -> String {
        let mut out = String::new();
        let fault = &trace.scenario().fault;
        if self.fault.is_none() {
            self.fault = Some(fault.clone());
            self.args = count(arguments(trace.scenario()).len());
            self.observed = trace.observed().cloned();
            let scenario = trace.scenario().clone();
            let observed = self.observed.clone();
            write(&mut out, &Line::Run(Box::new(Header { version: VERSION, scenario, observed })));
        }
        for key in &trace.given_keys()[self.keys..] {
            write(&mut out, &Line::Key(key.clone()));
        }
        self.keys = trace.given_keys().len();
        for n in self.args..trace.args_known() {
            write(&mut out, &Line::Args(trace.args(ArgsId(n)).clone()));
        }
        self.args = trace.args_known();
        if self.fault.as_ref() != Some(fault) {
            self.fault = Some(fault.clone());
            write(&mut out, &Line::Fault(fault.clone()));
        }
        if let Some(observed) = trace.observed().filter(|observed| self.observed.as_ref() != Some(*observed)) {
            self.observed = Some(observed.clone());
            write(&mut out, &Line::Observed(observed.clone()));
        }
        while let Some(event) = trace.event(self.events) {
            write(&mut out, &Line::Event(*event));
            self.events += 1;
        }
        out
    }
}

fn write(out: &mut String, line: &Line) {
    let text = serde_json::to_string(line).expect("plain fields");
    _ = writeln!(out, "{text}");
}

/// Whether a record was read to the end of its run. Otherwise later effects may be missing from it.
pub fn is_complete(trace: &Trace) -> bool {
    let mut notes = trace.observed().into_iter().flat_map(|observed| &observed.notes);
    trace.has_ended() && notes.all(|note| note.as_str() != TRUNCATED)
}

/// Serializes a whole trace.
pub fn to_text(trace: &Trace) -> String {
    Writer::default().lines(trace)
}

/// Parses and validates a record line by line.
#[derive(Debug, Default)]
pub struct Reader {
    line: usize,
    trace: Option<Trace>,
}

impl Reader {
    /// Reads the next line. Blank lines are skipped.
    pub fn line(&mut self, text: &str) -> Result<(), Errors> {
        self.line += 1;
        if text.trim().is_empty() {
            return Ok(());
        }
        self.take(text).map_err(|errors| errors.on_line(self.line))
    }

    fn take(&mut self, text: &str) -> Result<(), Errors> {
        let line: Line = json::from_str(text)?;
        if self.line > LINES_MAX {
            return Err(error_at("", format!("found more than {LINES_MAX} lines, allowed: at most that many")));
        }
        let Some(trace) = &mut self.trace else {
            let Line::Run(head) = line else {
                return Err(error_at("", r#"found an unexpected first line, allowed: {"run":{…}}"#));
            };
            if head.version != VERSION {
                return Err(error_at("run.version", format!("found {}, allowed: {VERSION}", head.version)));
            }
            head.scenario.check().map_err(|errors| errors.under("run.scenario"))?;
            let trace = self.trace.insert(Trace::new(Arc::new(head.scenario)));
            if let Some(observed) = head.observed {
                trace.observe(observed);
            }
            return Ok(());
        };
        match line {
            Line::Run(_) => return Err(error_at("run", "found a second run, allowed: one per file")),
            Line::Key(key) => _ = trace.learn_key(key),
            Line::Args(args) => _ = trace.learn_args(args),
            Line::Fault(fault) => trace.set_fault(fault),
            Line::Observed(observed) => trace.observe(observed),
            Line::Event(event) => {
                EventValidator(trace).allows(&event)?;
                trace.record(event);
            }
        }
        Ok(())
    }

    /// Reads a final line that has no newline. If it is invalid, the writer was probably interrupted: the line is
    /// skipped and the trace gets a note. An invalid header is still an error.
    pub fn last_line(&mut self, text: &str) -> Result<(), Errors> {
        let Err(errors) = self.line(text) else { return Ok(()) };
        let Some(trace) = &mut self.trace else { return Err(errors) };
        trace.amend(|observed| observed.notes.push(Text::new(TRUNCATED)));
        Ok(())
    }

    /// The trace read so far. `None` before the header.
    pub const fn so_far(&self) -> Option<&Trace> {
        self.trace.as_ref()
    }

    /// Returns the trace. Fails if no header was read.
    pub fn finish(self) -> Result<Trace, Errors> {
        self.trace.ok_or_else(|| error_at("", r#"found an empty record, allowed: {"run":{…}} followed by its events"#))
    }
}

fn error_at(path: &str, message: impl Into<String>) -> Errors {
    json::Error::at_path(path, message).into()
}

/// Checks that an event only refers to things that were already read.
struct EventValidator<'a>(&'a Trace);

/// The error is a message without a path.
type Validation = Result<(), String>;

impl EventValidator<'_> {
    fn allows(&self, event: &Event) -> Result<(), Errors> {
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
        later(what.until(), event.at)?;
        match (what, what.message()) {
            (EventKind::Sent(message), _) => return self.sent(&message, event.at),
            (any_event!(Arrived | ArrivedToNobody | Unheard), Some(id)) => self.message(id)?,
            (EventKind::Read { .. } | EventKind::ReadFailed { .. } | EventKind::LookupTimedOut { .. }, Some(id)) => {
                self.lookup(id)?
            }
            (_, Some(id)) => self.request(id)?,
            (_, None) => {}
        }
        match what {
            EventKind::Stood { charge } => {
                self.next_charge(charge)?;
                number("charge", charge.number(), 1, count(self.0.scenario().contract.ledger.len()))
            }
            EventKind::AttemptStarted { key, .. } => self.key(key),
            EventKind::Committed { charge, key, task, nth, .. } => {
                self.next_charge(charge)?;
                self.key(key)?;
                let made = charge.number();
                nth.map_or(Ok(()), |nth| number("nth", nth, 1, made))?;
                number("task", task.0, 0, if nth.is_some() { made } else { count(Scenario::AGENTS_MAX) } - 1)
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
        number("message", message.id.number(), next, next)?;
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
        number("agent", u32::from(agent.0), 0, count(self.0.agents().len()) - 1)
    }

    fn args(&self, args: ArgsId) -> Validation {
        number("args", args.0, 0, self.0.args_known() - 1)
    }

    fn key(&self, key: Option<Key>) -> Validation {
        match key {
            None => Ok(()),
            Some(Key::Intent(args)) => self.args(args),
            Some(Key::Attempt(agent, _) | Key::Run(agent, _)) => self.agent(agent),
            Some(Key::Given(id)) => match count(self.0.given_keys().len()) {
                0 => Err(format!("found key {}, allowed: none before a line with a key", id.0)),
                keys => number("key", id.0, 0, keys - 1),
            },
        }
    }

    fn message(&self, id: MessageId) -> Validation {
        match count(self.0.messages().len()) {
            0 => Err(format!("found message {}, allowed: none before one was sent", id.number())),
            sent => number("message", id.number(), 1, sent),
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
            Some(charge) => number("charge", charge.number(), 1, self.charges()),
            None => Ok(()),
        }
    }

    fn charges(&self) -> u32 {
        count(self.0.ledger().len())
    }

    fn next_charge(&self, charge: ChargeId) -> Validation {
        number("charge", charge.number(), self.charges() + 1, self.charges() + 1)
    }
}

/// Checks that an optional scheduled time is in range and not in the past.
fn later(at: Option<Time>, now: Time) -> Validation {
    // The last allowed event can schedule something up to the longest duration ahead.
    let from = now.as_ms();
    let to = (TIME_MAX + SimDuration::MAX).as_ms();
    match at.map(Time::as_ms).filter(|at| !(from..=to).contains(at)) {
        Some(at) => Err(format!("found a time of {at} ms, allowed: {from} ms to {to} ms")),
        None => Ok(()),
    }
}

fn number(of: &str, found: u32, from: u32, to: u32) -> Validation {
    if (from..=to).contains(&found) {
        return Ok(());
    }
    let allowed = if from == to { from.to_string() } else { format!("{from} to {to}") };
    Err(format!("found {of} {found}, allowed: {allowed}"))
}

fn count(n: usize) -> u32 {
    u32::try_from(n).unwrap_or(u32::MAX)
}
