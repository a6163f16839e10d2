//! The lab's control API under `/retryscope/`. With it, each of the user's tests gets its own ledger and fault.
//!
//! A test posts `{"fault": "lost-ack"}` to `reset`, runs the code under test, and then gets `result`. It can also post
//! to `fault`, which injects a fault without clearing the ledger.
//!
//! A command may block until the service has handled all requests in flight. The lab has only one ledger, so tests that
//! overlap get a failed result.

mod access;

use std::net::IpAddr;
use std::num::NonZeroU32;
use std::sync::Arc;

use hyper::body::Incoming;
use hyper::{Request, Response, StatusCode};
use retryscope_core::model::by_name::present;
use retryscope_core::model::number::WholeNumber;
use retryscope_core::model::{Fault, json};
use retryscope_core::sim::live::{CALLS_MAX, FaultSchedule};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::config::{faults, scale};
use super::engine::suite::{RunProgress, TrafficState};
use super::engine::{Engine, Setup};
use super::report::suite::{OVERLAP_MESSAGE, has_unread_result, run_failure, unread_failure};
use crate::http::{BODY_BYTES_MAX, Reply, into_reply, read_body};

/// The most effects that a test may expect. It must equal `CALLS_MAX`, the most write requests that a run accepts.
const EFFECTS_MAX: u32 = 1_000_000;
const _: () = assert!(EFFECTS_MAX as usize == CALLS_MAX);
const PREFIX: &str = "/retryscope/";
const ROUTES_HINT: &str = "the routes are POST /retryscope/reset, POST /retryscope/fault and GET /retryscope/result";

#[derive(Clone, Copy)]
enum Route {
    Reset,
    Fault,
    Result,
}

impl Route {
    fn of(path: &str) -> Option<Self> {
        match path.strip_prefix(PREFIX)? {
            "reset" => Some(Self::Reset),
            "fault" => Some(Self::Fault),
            "result" => Some(Self::Result),
            _ => None,
        }
    }

    const fn method(self) -> &'static str {
        match self {
            Self::Reset | Self::Fault => "POST",
            Self::Result => "GET",
        }
    }
}

enum Command {
    Reset {
        fault: Option<Fault>,
        expect: Option<NonZeroU32>,
    },
    /// Injects the fault into the next write request.
    InjectFault(Fault),
    Result,
}

/// The JSON body of `reset`. A field may be omitted, but `present` refuses a null.
///
/// A test can name its fault, or describe it in an object. The object is parsed with `F = Fault`. A known name is
/// parsed with `F = String`, because `Fault` would reject the names that only the lab has, such as `gateway-502`.
#[derive(Deserialize)]
#[serde(deny_unknown_fields, bound = "F: Deserialize<'de>")]
struct ResetBody<F> {
    #[serde(default, deserialize_with = "present")]
    fault: Option<F>,
    #[serde(default, deserialize_with = "present")]
    expect: Option<WholeNumber<1, EFFECTS_MAX>>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct FaultBody<F> {
    fault: F,
}

struct ControlError {
    status: StatusCode,
    message: String,
    /// The path of the invalid field.
    field: Option<String>,
}

impl ControlError {
    fn new(status: StatusCode, message: impl Into<String>) -> Self {
        Self { status, message: message.into(), field: None }
    }

    fn invalid(field: &str, message: impl Into<String>) -> Self {
        Self { field: Some(field.to_owned()), ..Self::new(StatusCode::BAD_REQUEST, message) }
    }
}

/// Whether a path belongs to the control API. `/retryscope/report` does not: the client under test reports its
/// own status there.
pub(super) fn is_control_path(path: &str) -> bool {
    path.strip_prefix(PREFIX).is_some_and(|route| route != "report")
}

pub(super) async fn respond(request: Request<Incoming>, peer: IpAddr, engine: &Engine) -> Reply {
    let mut response =
        Response::builder().header("content-type", "application/json").header("cache-control", "no-store");
    if let Some(route) = Route::of(request.uri().path()) {
        response = response.header("allow", route.method());
    }
    let (status, body) = match execute(request, peer, engine.clone()).await {
        Ok(body) => (StatusCode::OK, body),
        Err(error) => (error.status, json!({ "error": error.message, "field": error.field })),
    };
    into_reply(response.status(status).body(retryscope_core::report::json::line(&body).into()).expect("valid headers"))
}

async fn execute(request: Request<Incoming>, peer: IpAddr, engine: Engine) -> Result<Value, ControlError> {
    access::check(peer, engine.options().scheme(), request.headers())
        .map_err(|reason| ControlError::new(StatusCode::FORBIDDEN, reason))?;
    let command = parse(request).await?;

    // Commands wait for in-flight requests, which this thread has to keep serving. So they run on another thread.
    let run = move || match command {
        Command::Reset { fault, expect } => Ok(reset(&engine, fault, expect)),
        Command::InjectFault(fault) => inject_fault(&engine, fault),
        Command::Result => Ok(result(&engine)),
    };
    let cancelled = |_| ControlError::new(StatusCode::SERVICE_UNAVAILABLE, "the lab is shutting down");
    tokio::task::spawn_blocking(run).await.map_err(cancelled)?
}

async fn parse(request: Request<Incoming>) -> Result<Command, ControlError> {
    let (head, body) = request.into_parts();
    let body = read_body(body, BODY_BYTES_MAX).await.map_err(|error| ControlError::new(error.status, error.message))?;
    let route = Route::of(head.uri.path()).ok_or_else(|| ControlError::new(StatusCode::NOT_FOUND, ROUTES_HINT))?;
    if head.method != route.method() {
        return Err(ControlError::new(StatusCode::METHOD_NOT_ALLOWED, ROUTES_HINT));
    }

    // Refuse any query, and name its first parameter. Ignoring `?fault=lost-ack` would let a test pass without its
    // fault.
    if let Some(name) = head.uri.query().and_then(|query| query.split(['=', '&']).next()) {
        return Err(ControlError::invalid(
            name,
            format!("{name}: query parameters are not supported; use the JSON body"),
        ));
    }

    match route {
        Route::Result => Ok(Command::Result),
        Route::Fault => parse_injection(&body),
        Route::Reset => parse_reset(&body),
    }
}

fn parse_injection(body: &[u8]) -> Result<Command, ControlError> {
    if let Some(fault) = named_fault(body)? {
        // The fault is known, but the rest of the body must still be valid.
        parse_body::<FaultBody<String>>(body)?;
        return Ok(Command::InjectFault(fault));
    }
    // The fault is an object, or an unknown name, for which parsing a `Fault` reports the error.
    Ok(Command::InjectFault(parse_body::<FaultBody<Fault>>(body)?.fault))
}

fn parse_reset(body: &[u8]) -> Result<Command, ControlError> {
    let (fault, expect) = if let Some(fault) = named_fault(body)? {
        let fields = parse_body::<ResetBody<String>>(body)?;
        (Some(fault), fields.expect)
    } else {
        let fields = parse_body::<ResetBody<Fault>>(body)?;
        (fields.fault, fields.expect)
    };
    Ok(Command::Reset { fault, expect: expect.and_then(|count| NonZeroU32::new(count.get())) })
}

/// The fault that the body names, if the lab knows that name.
fn named_fault(body: &[u8]) -> Result<Option<Fault>, ControlError> {
    Ok(parse_body::<Value>(body)?["fault"].as_str().and_then(faults::named))
}

/// Parses JSON, and treats an empty body as `{}`.
fn parse_body<T: DeserializeOwned>(body: &[u8]) -> Result<T, ControlError> {
    let text = std::str::from_utf8(body).map_err(|_| ControlError::invalid("body", "the body is not UTF-8"))?;
    json::from_str(if text.trim().is_empty() { "{}" } else { text }).map_err(|errors| {
        let message = errors.to_string();
        let field = errors.into_iter().map(|error| error.path).find(|path| !path.is_empty());
        ControlError::invalid(field.as_deref().unwrap_or("body"), message)
    })
}

/// Begins a test.
fn reset(engine: &Engine, fault: Option<Fault>, expected_effects: Option<NonZeroU32>) -> Value {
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
        let summary = engine.settle();
        let failure = unread_failure(engine, &summary);
        let mut suite = engine.lock_suite();
        suite.has_earlier_unread_duplicate |= summary.is_duplicate();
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
fn inject_fault(engine: &Engine, fault: Fault) -> Result<Value, ControlError> {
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
fn result(engine: &Engine) -> Value {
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
