//! The commands of the control API, through which a test suite drives one lab.
//!
//! Each test calls [`reset`], which starts a new run, then sends its requests and reads the [`result`]. A command may
//! block until the service has handled all requests in flight.
//!
//! The lab has only one ledger, so tests must not run at the same time. Tests that overlap get a failed result.

use std::num::NonZeroU32;
use std::sync::Arc;

use hyper::StatusCode;
use retryscope_core::model::Fault;
use retryscope_core::sim::live::FaultSchedule;
use serde_json::{Value, json};

use super::ControlError;
use crate::lab::config::scale;
use crate::lab::engine::suite::{RunProgress, TrafficState};
use crate::lab::engine::{Engine, Setup};
use crate::lab::report::suite::{OVERLAP_MESSAGE, has_unread_result, run_failure, unread_failure};

/// Begins a test.
pub(super) fn reset(engine: &Engine, fault: Option<Fault>, expected_effects: Option<NonZeroU32>) -> Value {
    let traffic = traffic(engine);
    engine.lock_suite().overlap_detector.record_reset(traffic);
    engine.lock_suite().expected_effects = expected_effects;
    start_run(engine, fault)
}

/// Starts an empty ledger, with `fault` or else the fault from the command line.
fn start_run(engine: &Engine, fault: Option<Fault>) -> Value {
    let command_line_setup = activate_suite(engine);
    let mut setup = Setup::clone(&command_line_setup);

    if has_unread_result(engine) {
        // No test has read the previous run's result, so judge that run here. `settle` waits for its requests, which
        // also keeps a real service's late effects out of the next test's count.
        let failure = unread_failure(engine, &engine.settle());
        let mut suite = engine.lock_suite();
        if suite.earlier_unread_failure.is_none() {
            suite.earlier_unread_failure = failure;
        }
        suite.has_tested = true;
    }

    if let Some(fault) = fault {
        setup.scenario.fault = scale::fault(fault, setup.time_scale);
        setup.when = FaultSchedule::AsPlanned;
    }
    let response = json!({ "fault": setup.scenario.fault.name });

    // Drop any fault that was injected but not used.
    engine.disarm();
    engine.reset(Some(setup));
    let expected_effects = engine.lock_suite().expected_effects;
    engine.expect(expected_effects);
    response
}

/// Injects `fault`, counting the next request as call 1. The ledger is kept.
pub(super) fn inject_fault(engine: &Engine, fault: Fault) -> Result<Value, ControlError> {
    // Before the first call, a new run loses no effects, and allows any plan.
    if RunProgress::of(engine).call_count == 0 {
        return Ok(start_run(engine, Some(fault)));
    }

    // A fault's plan has an entry for each call that it affects. In the middle of a run, the engine can only apply one
    // entry, to the next call.
    let covers_only_first_call = match fault.plan.len() {
        0 => true,
        1 => fault.plan.call(1).is_some(),
        _ => false,
    };
    if !covers_only_first_call {
        let message = "fault: after the first request, a plan can only cover call 1; reset first";
        return Err(ControlError { status: StatusCode::CONFLICT, ..ControlError::invalid("fault", message) });
    }

    activate_suite(engine);
    engine.lock_suite().overlap_detector.record_fault_added();
    engine.arm(&fault);
    Ok(json!({ "fault": fault.name }))
}

/// The run's result once no request is in flight, with the extra fields `passed` and `failure`.
pub(super) fn result(engine: &Engine) -> Value {
    activate_suite(engine);
    let run_number = engine.run_number();
    let traffic = traffic(engine);
    let is_overlapping = engine.lock_suite().overlap_detector.record_result(traffic);

    let mut summary = engine.settle();
    // The test asks about its own run, so the result of the whole suite must not replace that.
    summary.suite = None;
    // Another test may have reset the lab while `settle` was waiting.
    let was_reset = engine.run_number() != run_number;
    let failure =
        if is_overlapping || was_reset { Some(OVERLAP_MESSAGE.to_owned()) } else { run_failure(engine, &summary) };

    let mut suite = engine.lock_suite();
    suite.progress_at_last_read = Some(RunProgress { run_number, call_count: summary.result.attempts });
    suite.has_tested = true;

    let mut body = json!(summary);
    body["passed"] = failure.is_none().into();
    body["failure"] = failure.into();
    body
}

fn traffic(engine: &Engine) -> TrafficState {
    engine.inspect(|simulator, _| TrafficState::of(simulator))
}

/// Marks the lab as driven by a test suite, by saving the command line's setup on the first call. Returns that setup.
fn activate_suite(engine: &Engine) -> Arc<Setup> {
    let current = engine.setup();
    Arc::clone(engine.lock_suite().original_setup.get_or_insert(current))
}
