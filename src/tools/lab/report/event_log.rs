//! Prints a run's events line by line, for use without the TUI.

use std::io::{self, Write};

use retryscope_core::model::Scenario;
use retryscope_core::report::{json, story};
use retryscope_core::trace::Trace;

use crate::lab::engine::Engine;

/// Follows a run and prints each event once.
#[derive(Debug)]
pub struct EventLog<W> {
    /// Whether to print JSON Lines instead of text.
    prints_json: bool,
    out: W,
    trace: Trace,
    run_number: u32,
    printed_events: usize,
    /// Whether the engine was dropping events at the last call of `catch_up`.
    was_dropping_events: bool,
    /// The notice about requests that the lab refused, as it was at the last call of `catch_up`.
    last_refusal_notice: Option<String>,
    /// Whether a client had rejected the lab's certificate by the last call of `catch_up`.
    was_certificate_rejected: bool,
}

impl<W: Write> EventLog<W> {
    /// Starts at the beginning of the first run.
    pub fn new(prints_json: bool, out: W, scenario: Scenario) -> Self {
        let trace = Trace::new(std::sync::Arc::new(scenario));
        Self {
            prints_json,
            out,
            trace,
            run_number: 0,
            printed_events: 0,
            was_dropping_events: false,
            last_refusal_notice: None,
            was_certificate_rejected: false,
        }
    }

    /// The first line, with the lab's URL.
    pub fn address(&self, url: &str) -> String {
        if self.prints_json {
            json::line(&serde_json::json!({ "serves": url }))
        } else {
            format!("The lab serves on {url}\n")
        }
    }

    /// Prints the engine's new events. As text, it also prints any new notice about dropped events, refused requests or
    /// a rejected certificate.
    pub fn catch_up(&mut self, engine: &Engine) -> io::Result<()> {
        self.follow(|trace, run| _ = engine.catch_up(trace, run))?;

        let is_dropping_events = engine.inspect(|simulator, _| simulator.dropped_events() > 0);
        let refusal_notice = engine.refused().message();
        let certificate_notice = engine.certificate_notice();
        if !self.prints_json {
            if let Some(notice) = certificate_notice
                && !self.was_certificate_rejected
            {
                writeln!(self.out, "{notice}")?;
            }
            if is_dropping_events && !self.was_dropping_events {
                writeln!(self.out, "The event log is full. Effects are still counted.")?;
            }
            if let Some(notice) = &refusal_notice
                && refusal_notice != self.last_refusal_notice
            {
                writeln!(self.out, "{notice}")?;
            }
        }
        self.was_dropping_events = is_dropping_events;
        self.last_refusal_notice = refusal_notice;
        self.was_certificate_rejected = certificate_notice.is_some();
        self.out.flush()
    }

    /// Prints the new events from any source. `update` must bring the trace and the run's number up to date.
    pub fn follow(&mut self, update: impl FnOnce(&mut Trace, &mut u32)) -> io::Result<()> {
        let previous_run = self.run_number;
        update(&mut self.trace, &mut self.run_number);
        if self.run_number != previous_run {
            self.printed_events = 0;
        }
        for event in &self.trace.events()[self.printed_events..] {
            let line =
                if self.prints_json { json::event(&self.trace, event) } else { story::line(&self.trace, event) + "\n" };
            self.out.write_all(line.as_bytes())?;
        }
        self.printed_events = self.trace.event_count();
        self.out.flush()
    }
}
