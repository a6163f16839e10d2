//! The control commands, and the result of a test suite that uses them. The commands block.
//!
//! A reset discards a run, so the last run alone cannot decide the lab's exit status. A run whose result was read is the
//! suite's to judge, through its own exit status. The lab judges the others.

use std::sync::Arc;

use hyper::StatusCode;
use serde::Serialize;
use serde_json::{Value, json};

use super::ControlError;
use crate::lab::engine::{Engine, Setup};
use crate::lab::scale;
use crate::lab::summary::RunSummary;
use crate::model::Fault;
use crate::sim::live::FaultSchedule;

/// The control API's state for one execution of the client.
#[derive(Clone, Default)]
pub(in crate::lab) struct Suite {
    /// The setup from the command line, which a reset restores. `None` until the API is used.
    original: Option<Arc<Setup>>,
    /// The state of the run when its result was last read.
    read_at: Option<Position>,
    /// Whether any earlier run had a request or was read.
    has_tested: bool,
    /// The first failure among the runs that were reset unread.
    unread_failure: Option<String>,
    /// Whether the test command exited with status 0, once it has exited.
    pub(in crate::lab) command_succeeded: Option<bool>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
struct Position {
    run: u32,
    calls: usize,
}

impl Position {
    fn of(engine: &Engine) -> Self {
        engine.inspect_run(|run, live, _| Self { run, calls: live.calls() })
    }
}

/// The result of the whole suite, which replaces the last run's in the exit status.
#[derive(Clone, Debug, Serialize)]
pub(in crate::lab) struct SuiteResult {
    pub(in crate::lab) failure: Option<String>,
}

impl SuiteResult {
    /// `None` unless the control API was used.
    pub(in crate::lab) fn of(engine: &Engine, current: &RunSummary) -> Option<Self> {
        let suite = engine.suite().clone();
        suite.original.as_ref()?;
        let failure = if suite.command_succeeded == Some(false) {
            Some("the test command failed or did not finish".to_owned())
        } else if suite.unread_failure.is_some() {
            suite.unread_failure
        } else if is_unread(engine) {
            unread_failure(engine, current)
        } else if !suite.has_tested {
            Some("no test sent a request or read a result".to_owned())
        } else {
            None
        };
        Some(Self { failure })
    }

    pub(in crate::lab) fn line(&self) -> String {
        let result = self.failure.as_ref().map_or("passed".to_owned(), |failure| format!("failed: {failure}"));
        format!("Test suite {result}. The result below covers only the requests since the last reset.\n")
    }
}

/// Starts an empty ledger, with `fault` or else the fault from the command line.
pub(super) fn reset(engine: &Engine, fault: Option<Fault>) -> Value {
    let mut setup = Setup::clone(&original_setup(engine));
    if is_unread(engine) {
        // Waiting also keeps an upstream's late effects out of the next test's count.
        let failure = unread_failure(engine, &engine.settle());
        let mut suite = engine.suite();
        suite.unread_failure = suite.unread_failure.take().or(failure);
        suite.has_tested = true;
    }
    if let Some(fault) = fault {
        setup.scenario.fault = scale::fault(fault, setup.time_scale);
        setup.when = FaultSchedule::AsPlanned;
    }
    let response = json!({ "fault": setup.scenario.fault.name });
    engine.disarm();
    engine.reset(Some(setup));
    response
}

/// Injects `fault`, counting the next request as call 1. The ledger is kept.
pub(super) fn arm(engine: &Engine, fault: Fault) -> Result<Value, ControlError> {
    if Position::of(engine).calls == 0 {
        return Ok(reset(engine, Some(fault)));
    }
    if fault.plan.len() > usize::from(fault.plan.call(1).is_some()) {
        let message = "fault: after the first request, a plan can only cover call 1; reset first";
        return Err(ControlError { status: StatusCode::CONFLICT, ..ControlError::invalid("fault", message) });
    }
    original_setup(engine);
    engine.arm(&fault);
    Ok(json!({ "fault": fault.name }))
}

/// The run's result once in-flight requests have landed, with `passed` and `failure`.
pub(super) fn result(engine: &Engine) -> Value {
    original_setup(engine);
    let run = engine.run();
    let mut summary = engine.settle();
    summary.suite = None;
    let failure = if engine.run() == run {
        run_failure(engine, &summary)
    } else {
        Some("another test reset the lab meanwhile; give each worker its own lab".to_owned())
    };
    let mut suite = engine.suite();
    suite.read_at = Some(Position { run, calls: summary.result.attempts });
    suite.has_tested = true;
    let mut body = json!(summary);
    body["passed"] = failure.is_none().into();
    body["failure"] = failure.into();
    body
}

/// Marks the API as used, and returns the setup from before that.
fn original_setup(engine: &Engine) -> Arc<Setup> {
    let current = engine.setup();
    Arc::clone(engine.suite().original.get_or_insert(current))
}

/// Whether the run has requests that no result has covered.
fn is_unread(engine: &Engine) -> bool {
    let position = Position::of(engine);
    position.calls > 0 && engine.suite().read_at != Some(position)
}

fn unread_failure(engine: &Engine, summary: &RunSummary) -> Option<String> {
    run_failure(engine, summary).map(|failure| format!("a run whose result no test read failed ({failure})"))
}

fn run_failure(engine: &Engine, summary: &RunSummary) -> Option<String> {
    let result = &summary.result;
    if result.attempts == 0 {
        return Some("no valid write request reached the lab".to_owned());
    }
    let failure = result.trouble.clone().or_else(|| result.failure(None)).or_else(|| summary.strict_failure(None));
    failure.or_else(|| misses_fault(engine).then(|| "the fault was never injected, so nothing was tested".to_owned()))
}

fn misses_fault(engine: &Engine) -> bool {
    let plan = &engine.setup().scenario.fault.plan;
    engine.inspect(|live, _| {
        let hit_lookup = plan.lookups.iter().any(|fault| fault.lookup.get() as usize <= live.lookups());
        live.is_armed() || !(plan.is_empty() || hit_lookup || live.faulted_calls().next().is_some())
    })
}
