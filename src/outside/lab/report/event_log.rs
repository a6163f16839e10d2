//! Prints a run's events line by line, for use without the TUI.

use std::io::{self, Write};

use retryscope_core::model::{Scenario, Time};
use retryscope_core::trace::Trace;

use crate::lab::engine::Engine;
use crate::report::{json, story};

/// Follows a run and prints each event once.
#[derive(Debug)]
pub struct EventLog<W> {
    /// Whether to print JSON Lines instead of text.
    json: bool,
    out: W,
    trace: Trace,
    /// The number of the run that is followed.
    run: u32,
    printed: usize,
    /// The latest notices about dropped events and invalid requests.
    remarks: [Option<String>; 2],
}

impl<W: Write> EventLog<W> {
    /// Starts at the beginning of the first run.
    pub fn new(json: bool, out: W, scenario: Scenario) -> Self {
        let trace = Trace::new(std::sync::Arc::new(scenario));
        Self { json, out, trace, run: 0, printed: 0, remarks: [None, None] }
    }

    /// The first line, with the lab's URL.
    pub fn address(&self, url: &str) -> String {
        if self.json { json::line(&serde_json::json!({ "serves": url })) } else { format!("The lab serves on {url}\n") }
    }

    pub fn catch_up(&mut self, engine: &Engine) -> io::Result<()> {
        self.follow(|trace, run| engine.catch_up(trace, run))?;
        let overflow = engine.inspect(|live, _| live.dropped_events() > 0);
        let overflow = overflow.then(|| "The event log is full. Effects are still counted.".to_owned());
        let remarks = [overflow, engine.refused().message()];
        for (remark, before) in remarks.iter().zip(&self.remarks) {
            if !self.json
                && remark != before
                && let Some(new) = remark
            {
                writeln!(self.out, "{new}")?;
            }
        }
        self.remarks = remarks;
        self.out.flush()
    }

    /// Prints the events that `catch_up` adds to the trace, starting over after a reset.
    pub fn follow(&mut self, catch_up: impl FnOnce(&mut Trace, &mut u32) -> Time) -> io::Result<()> {
        let before = self.run;
        catch_up(&mut self.trace, &mut self.run);
        if self.run != before {
            self.printed = 0;
        }
        for event in &self.trace.events()[self.printed..] {
            let line = if self.json { json::event(&self.trace, event) } else { story::line(&self.trace, event) + "\n" };
            self.out.write_all(line.as_bytes())?;
        }
        self.printed = self.trace.event_count();
        self.out.flush()
    }
}
