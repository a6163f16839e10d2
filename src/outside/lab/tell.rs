//! What happens in the lab, told line by line where there is no screen.

use std::io::{self, Write};

use super::engine::Engine;
use crate::model::{Scenario, Time};
use crate::report::{json, story};
use crate::trace::Trace;

/// Follows a run, and tells what has not been told.
#[derive(Debug)]
pub struct Teller<W> {
    /// Whether as JSON, an object a line, and not in words.
    json: bool,
    out: W,
    trace: Trace,
    /// The number of the run that is followed.
    run: u32,
    told: usize,
    /// What was said last of events that are not told, and of requests that are none.
    remarks: [Option<String>; 2],
}

impl<W: Write> Teller<W> {
    /// Tells from the beginning of the first run.
    pub fn new(json: bool, out: W, scenario: Scenario) -> Self {
        let trace = Trace::new(std::sync::Arc::new(scenario));
        Self { json, out, trace, run: 0, told: 0, remarks: [None, None] }
    }

    /// Where the lab serves: the first line.
    pub fn address(&self, url: &str) -> String {
        if self.json { json::line(&serde_json::json!({ "serves": url })) } else { format!("The lab serves on {url}\n") }
    }

    pub fn catch_up(&mut self, engine: &Engine) -> io::Result<()> {
        self.follow(|trace, run| engine.catch_up(trace, run))?;
        let let_go = engine.see(|live, _| live.events_let_go() > 0);
        let let_go = let_go.then(|| "So much has happened that no more is told. The ledger counts on.".to_owned());
        let remarks = [let_go, engine.refused().told()];
        for (remark, before) in remarks.iter().zip(&self.remarks) {
            if let Some(new) = remark.as_ref().filter(|_| remark != before && !self.json) {
                writeln!(self.out, "{new}")?;
            }
        }
        self.remarks = remarks;
        self.out.flush()
    }

    /// Tells what has happened since, of a run that `catch_up` takes up in a trace, anew where a fresh one has begun.
    pub fn follow(&mut self, catch_up: impl FnOnce(&mut Trace, &mut u32) -> Time) -> io::Result<()> {
        let before = self.run;
        catch_up(&mut self.trace, &mut self.run);
        if self.run != before {
            self.told = 0;
        }
        for event in &self.trace.events()[self.told..] {
            let told = if self.json { json::event(&self.trace, event) } else { story::line(&self.trace, event) + "\n" };
            self.out.write_all(told.as_bytes())?;
        }
        self.told = self.trace.recorded();
        self.out.flush()
    }
}
