//! `lab`: runs a mock payment API or a reverse proxy, and injects faults into a real client's requests.

mod countdown;
pub(super) mod fault_free;
mod mcp;
mod options;

use std::cell::Cell;
use std::io::{ErrorKind, Write as _, stderr, stdout};
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::slice;

use retryscope_core::model::SimDuration;
use retryscope_core::model::text::cause;
use retryscope_outside::internal::lab::client_start_error;
use retryscope_outside::internal::lab::early_reset::{has_streamed_call, stop_streaming};

use self::countdown::Countdown;
pub use self::options::{LabFormat, LabOptions};
use super::lab_screen;
use super::output::{Failure, print};
use super::terminal::on_a_terminal;
use crate::lab::child::Output;
use crate::lab::engine::Setup;
use crate::lab::event_log::EventLog;
use crate::lab::save::RecordFile;
use crate::lab::session::{Session, SessionOptions, Signals, follow};
use crate::lab::summary::RunSummary;
use crate::lab::{Lab, table};

/// The default time limit for each run of the client under `--faults`, and for the extra run without a fault.
const CLIENT_TIMEOUT: SimDuration = SimDuration::secs(120);

/// Runs the lab and returns the exit status.
pub fn open(options: &LabOptions) -> Result<u8, Failure> {
    options.validate()?;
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
    let setups = options.table_runs(&setup);
    if setups.is_empty() { run_once(options, &lab, setup) } else { run_table(options, &lab, &setups) }
}

fn listen(options: &LabOptions, setup: Setup) -> Result<Lab, String> {
    let ip = options.bind.unwrap_or(IpAddr::V4(Ipv4Addr::LOCALHOST));
    if !ip.is_loopback() {
        _ = writeln!(stderr(), "warning: other machines can reach {ip}, and the lab has no authentication");
    }
    let address = SocketAddr::new(ip, options.port);
    Lab::open_with(address, setup, options.upstream()?, options.engine_options()?).map_err(|error| {
        let reason = match error.kind() {
            ErrorKind::InvalidData => return error.to_string(),
            ErrorKind::AddrInUse => "the port is taken; --port 0 picks a free one".to_owned(),
            ErrorKind::AddrNotAvailable => "this machine has no such address".to_owned(),
            ErrorKind::PermissionDenied => "permission denied for this port".to_owned(),
            _ => cause(&error),
        };
        format!("cannot listen on {address}: {reason}")
    })
}

fn run_once(options: &LabOptions, lab: &Lab, setup: Setup) -> Result<u8, Failure> {
    let expected = setup.scenario.expect.clone();
    let record = options.out.as_deref().map(|file| RecordFile::begin(file, &lab.engine)).transpose()?;
    if options.format.is_none() && on_a_terminal() {
        return lab_screen::open(options, lab, &setup, record);
    }
    let signals = &Signals::capture();
    let is_json = options.format == Some(LabFormat::Json);
    let mut log = EventLog::new(is_json, stdout(), setup.scenario);
    print(&log.address(&lab.url()))?;

    let has_client = !options.session.client.is_empty();
    let is_stdout_closed = Cell::new(false);
    let mut countdown = Countdown::default();
    let on_poll = || {
        countdown.update(&lab.engine);
        if !is_stdout_closed.get()
            && let Err(error) = log.catch_up(&lab.engine)
        {
            if error.kind() != ErrorKind::BrokenPipe {
                return Err(error);
            }
            // The client keeps running, because its exit status matters even without a reader.
            is_stdout_closed.set(true);
        }
        Ok(())
    };
    let mut session = Session::start(lab, options.session.clone(), Output::Passed)?;
    session.save = record;
    let result = follow(&mut session, signals, on_poll, || !has_client && is_stdout_closed.get());
    let mut summary = RunSummary::new(&lab.engine, result.map_err(Failure::Output)?);

    if !is_json && let Some(error) = client_start_error(&lab.engine) {
        return Err(error.into());
    }
    let error = lab.engine.error();
    fault_free::check(options, lab, signals, slice::from_mut(&mut summary))?;
    print(&if is_json { summary.json() } else { summary.text(expected.as_ref()) })?;
    if let Some(error) = error {
        return Err(error.into());
    }
    let has_failed =
        (has_client || lab.engine.options().demands_verdict()) && summary.failure(expected.as_ref()).is_some();
    Ok(signals.status().unwrap_or(u8::from(has_failed)))
}

/// Runs the client once in the lab's current run, without an event log.
fn run_client(options: &LabOptions, lab: &Lab, signals: &Signals) -> Result<RunSummary, Failure> {
    let within = options.session.within.or(Some(CLIENT_TIMEOUT));
    let mut session = Session::start(lab, SessionOptions { within, ..options.session.clone() }, Output::Passed)?;
    let mut countdown = Countdown::default();
    let on_poll = || {
        countdown.update(&lab.engine);
        Ok(())
    };
    let result = follow(&mut session, signals, on_poll, || false).map_err(Failure::Output)?;
    Ok(RunSummary::new(&lab.engine, result))
}

/// `--faults`: runs the client once under each setup, and prints a table of the results.
fn run_table(options: &LabOptions, lab: &Lab, setups: &[Setup]) -> Result<u8, Failure> {
    let signals = &Signals::capture();

    // The other runs are compared with the fault-free one, so it goes first.
    let fault_free = setups.iter().position(|setup| setup.scenario.fault.plan.is_empty());
    let mut queue: Vec<Setup> = setups.iter().filter(|setup| !setup.scenario.fault.plan.is_empty()).cloned().collect();
    if let Some(index) = fault_free {
        queue.insert(0, setups[index].clone());
    }

    let mut runs: Vec<RunSummary> = Vec::new();
    while let Some(setup) = queue.get(runs.len()) {
        _ = writeln!(stderr(), "{} of {}: {}", runs.len() + 1, queue.len(), setup.scenario.fault.name);
        lab.engine.reset(Some(setup.clone()));
        if fault_free.is_some()
            && let Some(first) = runs.first()
        {
            lab.engine.compare_with(first);
        }
        runs.push(run_client(options, lab, signals)?);
        if let Some(status) = signals.status() {
            return Ok(status);
        }
        if let Some(error) = client_start_error(&lab.engine) {
            return Err(error.into());
        }

        // Many MCP clients resend a call only if its connection broke before the response began. If responses were
        // streamed, the resets came after the headers. So after the last planned run, add runs with an earlier reset.
        if runs.len() == setups.len() && has_streamed_call(&lab.engine) {
            queue.extend(options.early_reset_runs(setups));
            if queue.len() > setups.len() {
                stop_streaming(&lab.engine);
            }
        }
    }
    fault_free::check(options, lab, signals, &mut runs)?;
    if let Some(status) = signals.status() {
        return Ok(status);
    }

    // Move the fault-free run back from the front to where the user listed it.
    if let Some(index) = fault_free {
        runs[..=index].rotate_left(1);
    }
    print_table(options, &runs)?;
    if let Some(error) = runs.iter().find_map(|run| run.result.trouble.clone()) {
        return Err(error.into());
    }
    Ok(u8::from(runs.iter().any(|run| run.failure(None).is_some())))
}

fn print_table(options: &LabOptions, runs: &[RunSummary]) -> Result<(), Failure> {
    let format = options.format.unwrap_or(LabFormat::Text);
    let render = match format {
        LabFormat::Text => table::text,
        LabFormat::Json => table::json,
        LabFormat::Markdown => table::markdown,
        LabFormat::Junit => table::junit,
    };
    print(&render(&options.client_command(), runs))?;

    if let Some(notice) = options.omitted_faults_notice() {
        match format {
            LabFormat::Text | LabFormat::Markdown => print(&format!("\n{notice}"))?,
            LabFormat::Json | LabFormat::Junit => _ = write!(stderr(), "{notice}"),
        }
    }
    Ok(())
}
