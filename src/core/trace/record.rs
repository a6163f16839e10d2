//! The record format: a run as JSON Lines, so that a partly written file is still readable.
//!
//! A *record* here is a recording of a whole run, not the record in which a harness pins a key.
//!
//! Every line is an I-JSON (RFC 7493) object, and has one field:
//!
//! ```text
//! {"run":{"version":1,"scenario":{…},"observed":{…}}}     the header
//! {"key":"order-7"}                                       an idempotency key
//! {"args":{"customer":"acme","amountCents":4900}}         the arguments of a call
//! {"fault":{"name":"lost-ack","plan":[…]}}                the faults injected so far
//! {"observed":{…}}                                        a real run's source and gaps, such as an unknown ledger
//! {"event":{"at":2000,"agent":0,"what":{…}}}              an event, with times in ms
//! ```
//!
//! Keys and arguments are each numbered in the order of their lines, and events refer to them by number. The scenario's
//! own arguments take the first numbers, and have no lines.
//!
//! A `fault` or `observed` line replaces the header's value, because both can change while a real client runs.

mod validate;

use std::fmt::Write as _;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::event::Event;
use super::{EventKind, Payload};
use super::{Observed, Recorder, Trace};
use crate::model::json::{self, Errors};
use crate::model::participants::arguments;
use crate::model::task::Args;
use crate::model::{ArgsId, Fault, Scenario, SimDuration, Text, Time};
use validate::EventValidator;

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
    keys_written: usize,
    args_written: u32,
    events_written: usize,
    /// `None` until the header is written.
    last_fault: Option<Fault>,
    last_observed: Option<Observed>,
}

impl Writer {
    /// The lines for everything added since the previous call.
    pub fn lines(&mut self, trace: &Trace) -> String {
        let mut out = String::new();
        let fault = &trace.scenario().fault;
        let needs_header = self.last_fault.is_none();
        if needs_header {
            self.last_fault = Some(fault.clone());
            // A reader derives the scenario's own arguments from the header, so they need no lines.
            self.args_written = saturating_u32(arguments(trace.scenario()).len());
            self.last_observed = trace.observed().cloned();
            // The circumstances have been applied, and the events show the keys, so a reader needs neither.
            let scenario = trace.scenario().to_bare();
            let observed = self.last_observed.clone();
            write_line(&mut out, &Line::Run(Box::new(Header { version: VERSION, scenario, observed })));
        }

        for key in &trace.given_keys()[self.keys_written..] {
            write_line(&mut out, &Line::Key(key.clone()));
        }
        self.keys_written = trace.given_keys().len();

        let args_count = trace.args_known();
        for n in self.args_written..args_count {
            write_line(&mut out, &Line::Args(trace.args(ArgsId(n)).clone()));
        }
        self.args_written = args_count;

        if self.last_fault.as_ref() != Some(fault) {
            self.last_fault = Some(fault.clone());
            write_line(&mut out, &Line::Fault(fault.clone()));
        }
        if let Some(observed) = trace.observed()
            && self.last_observed.as_ref() != Some(observed)
        {
            self.last_observed = Some(observed.clone());
            write_line(&mut out, &Line::Observed(observed.clone()));
        }

        while let Some(event) = trace.event(self.events_written) {
            write_line(&mut out, &Line::Event(*event));
            self.events_written += 1;
        }
        out
    }
}

/// A record does not say whether a simulated charge is unintended, because that follows from its arguments.
fn with_intent_checked(trace: &Trace, mut event: Event) -> Event {
    if let EventKind::Committed { request, is_unintended, .. } = &mut event.what
        && trace.observed().is_none()
        && let Payload::Request { args, .. } = trace.message(*request).payload
    {
        *is_unintended = !trace.scenario().unintended_arguments(event.agent, trace.args(args)).is_empty();
    }
    event
}

fn write_line(out: &mut String, line: &Line) {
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
    line_number: usize,
    trace: Option<Trace>,
}

impl Reader {
    /// Reads the next line. Blank lines are skipped.
    pub fn line(&mut self, text: &str) -> Result<(), Errors> {
        self.line_number += 1;
        if text.trim().is_empty() {
            return Ok(());
        }
        self.parse_and_apply(text).map_err(|errors| errors.on_line(self.line_number))
    }

    fn parse_and_apply(&mut self, text: &str) -> Result<(), Errors> {
        let line: Line = json::from_str(text)?;
        if self.line_number > LINES_MAX {
            return Err(error_at("", format!("found more than {LINES_MAX} lines, allowed: at most that many")));
        }

        let Some(trace) = &mut self.trace else {
            self.trace = Some(start_trace(line)?);
            return Ok(());
        };
        match line {
            Line::Run(_) => return Err(error_at("run", "found a second run, allowed: one per file")),
            Line::Key(key) => _ = trace.learn_key(key),
            Line::Args(args) => _ = trace.learn_args(args),
            Line::Fault(fault) => trace.set_fault(fault),
            Line::Observed(observed) => trace.observe(observed),
            Line::Event(event) => {
                EventValidator { trace }.check_event(&event)?;
                trace.record(with_intent_checked(trace, event));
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

/// The empty trace that a record's first line describes.
fn start_trace(first_line: Line) -> Result<Trace, Errors> {
    let Line::Run(header) = first_line else {
        return Err(error_at("", r#"found an unexpected first line, allowed: {"run":{…}}"#));
    };
    if header.version != VERSION {
        return Err(error_at("run.version", format!("found {}, allowed: {VERSION}", header.version)));
    }
    if !header.scenario.is_bare() {
        return Err(error_at(
            "run.scenario",
            "found whatIf or a pinned or hashed key, allowed: neither, in a recorded run",
        ));
    }
    header.scenario.check().map_err(|errors| errors.under("run.scenario"))?;

    let mut trace = Trace::new(Arc::new(header.scenario));
    if let Some(observed) = header.observed {
        trace.observe(observed);
    }
    Ok(trace)
}

fn error_at(path: &str, message: impl Into<String>) -> Errors {
    json::Error::at_path(path, message).into()
}

fn saturating_u32(n: usize) -> u32 {
    u32::try_from(n).unwrap_or(u32::MAX)
}
