//! `lab`: runs a mock payment API or a reverse proxy, and injects faults into a real client's requests.
//!
//! In `retryscope lab --faults all -- node pay.js`, the *client command* is `node pay.js`. The lab starts that
//! command, and judges the run. Without a client command, the lab serves whichever client the user points at it.
//!
//! If the client gives up under a fault, the lab may *rerun* it without a fault, to check that it can complete at all.

mod countdown;
mod fault_free;
mod fault_table;
mod mcp;
mod options;
mod screen;

use std::cell::Cell;
use std::io::{ErrorKind, Write as _, stderr, stdout};
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::slice;

use retryscope_core::model::scenario::Expect;
use retryscope_core::model::text::cause;
use retryscope_core::model::{SimDuration, Text};
use retryscope_core::report::json;
use retryscope_tools::lab::Lab;
use retryscope_tools::lab::engine::Setup;
use retryscope_tools::lab::event_log::EventLog;
use retryscope_tools::lab::save::RecordFile;
use retryscope_tools::lab::session::child::Output;
use retryscope_tools::lab::session::{Session, SessionOptions, Signals, follow};
use retryscope_tools::lab::summary::RunSummary;
use serde_json::json;

use self::countdown::Countdown;
pub use self::options::{LabFormat, LabOptions};
use crate::cli::output::{EXIT_FAILED, EXIT_OK, Failure, print};
use crate::cli::terminal::on_a_terminal;

/// The default time limit for each run of the client under `--faults`, and for the rerun without a fault.
const CLIENT_TIMEOUT: SimDuration = SimDuration::secs(120);

/// Runs the lab and returns the exit status.
pub fn open(options: &LabOptions) -> Result<u8, Failure> {
    options.validate()?;
    // `--watch` only displays another lab, which an MCP client has started with `--mcp-stdio`.
    if options.watch {
        return mcp::watch(options);
    }
    let setup = options.setup()?;
    if options.mcp_stdio {
        return mcp::serve_stdio(options, setup);
    }

    let lab = listen(options, setup.clone())?;
    if !options.session.client.is_empty() {
        // Try counting the real service's effects now, so that a wrong `--count` fails before the client writes.
        lab.engine.count_upstream();
        if let Some(error) = lab.engine.error() {
            return Err(error.into());
        }
    }

    // `--faults` asks for a table, with one setup for each row.
    let setups = options.table_runs(&setup);
    if setups.is_empty() { show_single_run(options, &lab, setup) } else { fault_table::run(options, &lab, &setups) }
}

fn listen(options: &LabOptions, setup: Setup) -> Result<Lab, String> {
    let ip = options.bind.unwrap_or(IpAddr::V4(Ipv4Addr::LOCALHOST));
    if !ip.is_loopback() {
        _ = writeln!(stderr(), "warning: other machines can reach {ip}, and the lab has no authentication");
    }
    let address = SocketAddr::new(ip, options.port);
    Lab::open(address, setup, options.upstream()?, options.engine_options()?).map_err(|error| {
        let reason = match error.kind() {
            // The proxy or HTTPS could not be set up, as with an unusable CA file. The address is not the problem.
            ErrorKind::InvalidData => return error.to_string(),
            ErrorKind::AddrInUse => "the port is taken; --port 0 picks a free one".to_owned(),
            ErrorKind::AddrNotAvailable => "this machine has no such address".to_owned(),
            ErrorKind::PermissionDenied => "permission denied for this port".to_owned(),
            _ => cause(&error),
        };
        format!("cannot listen on {address}: {reason}")
    })
}

/// The file that a client must trust under `--https`.
fn root_certificate_path(lab: &Lab) -> Option<String> {
    lab.root_certificate().map(|path| path.to_string_lossy().into_owned())
}

fn root_certificate_line(path: &str) -> String {
    format!("Root certificate: {}", Text::new(path))
}

/// Shows a single run in the TUI, or prints its events as they happen and then its summary.
fn show_single_run(options: &LabOptions, lab: &Lab, setup: Setup) -> Result<u8, Failure> {
    let expected = setup.scenario.expect.clone();
    let record = options.out.as_deref().map(|file| RecordFile::begin(file, &lab.engine)).transpose()?;
    if options.format.is_none() && on_a_terminal() {
        return screen::open(options, lab, &setup, record);
    }

    let signals = &Signals::capture();
    let is_json = options.format == Some(LabFormat::Json);
    let mut summary = run_printing_events(options, lab, signals, setup, record)?;

    // If the client could not start, a text summary has nothing to say. With JSON, the summary precedes the error.
    if !is_json && let Some(error) = lab.engine.client_start_error() {
        return Err(error.into());
    }

    // A rerun uses the same engine, so read this run's error first. The rerun may mark `summary` as failed.
    let lab_error = lab.engine.error();
    fault_free::rerun_if_client_gave_up(options, lab, signals, slice::from_mut(&mut summary))?;
    print(&if is_json { summary.json() } else { summary.text(expected.as_ref()) })?;
    if let Some(error) = lab_error {
        return Err(error.into());
    }
    Ok(exit_status(options, lab, signals, &summary, expected.as_ref()))
}

fn exit_status(
    options: &LabOptions,
    lab: &Lab,
    signals: &Signals,
    summary: &RunSummary,
    expected: Option<&Expect>,
) -> u8 {
    if let Some(interrupted_status) = signals.status() {
        return interrupted_status;
    }

    // Without a client command, the user may only have tried some requests, so a missing effect or an unused fault
    // proves nothing. Only a duplicate fails such a run, unless an option such as `--expect` asks for the full verdict.
    let has_client = !options.session.client.is_empty();
    let has_failed = if has_client || lab.engine.options().demands_verdict() {
        summary.failure(expected).is_some()
    } else {
        summary.has_unexpected_duplicate(expected)
    };
    if has_failed { EXIT_FAILED } else { EXIT_OK }
}

/// Serves requests until the run ends, and prints each event as it happens.
fn run_printing_events(
    options: &LabOptions,
    lab: &Lab,
    signals: &Signals,
    setup: Setup,
    record: Option<RecordFile>,
) -> Result<RunSummary, Failure> {
    let is_json = options.format == Some(LabFormat::Json);
    let mut log = EventLog::new(is_json, stdout(), setup.scenario);
    match root_certificate_path(lab) {
        Some(root) if is_json => print(&json::line(&json!({ "serves": lab.url(), "rootCertificate": root })))?,
        Some(root) => print(&format!("{}{}\n", log.address(&lab.url()), root_certificate_line(&root)))?,
        None => print(&log.address(&lab.url()))?,
    }

    let has_client = !options.session.client.is_empty();
    let is_stdout_closed = Cell::new(false);
    // This shows how long the lab still waits for a delayed request.
    let mut countdown = Countdown::default();
    let on_poll = || {
        countdown.update(&lab.engine);
        if is_stdout_closed.get() {
            return Ok(());
        }
        match log.catch_up(&lab.engine) {
            Err(error) if error.kind() == ErrorKind::BrokenPipe => {
                is_stdout_closed.set(true);
                Ok(())
            }
            result => result,
        }
    };
    // The client's output is passed on to standard error.
    let mut session = Session::start(lab, options.session.clone(), Output::Passed)?;
    session.save = record;
    // After `| head` has closed the pipe, a client command keeps running, because the exit status still matters.
    let should_stop = || is_stdout_closed.get() && !has_client;
    let result = follow(&mut session, signals, on_poll, should_stop);
    Ok(RunSummary::new(&lab.engine, result.map_err(Failure::Output)?))
}

/// Runs the client command for a row of `--faults`, or for the rerun without a fault. It prints no events.
fn run_for_summary_only(options: &LabOptions, lab: &Lab, signals: &Signals) -> Result<RunSummary, Failure> {
    let time_limit = options.session.within.unwrap_or(CLIENT_TIMEOUT);
    let session_options = SessionOptions { within: Some(time_limit), ..options.session.clone() };
    let mut session = Session::start(lab, session_options, Output::Passed)?;
    let mut countdown = Countdown::default();
    let on_poll = || {
        countdown.update(&lab.engine);
        Ok(())
    };
    let never_stop = || false;
    let result = follow(&mut session, signals, on_poll, never_stop).map_err(Failure::Output)?;
    Ok(RunSummary::new(&lab.engine, result))
}
