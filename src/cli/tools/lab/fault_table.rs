//! `lab --faults`: runs the client once under each fault, and prints a table of the results.
//!
//! The run without a fault is the *baseline*, which shows how many effects the client intends. It therefore runs first,
//! but keeps its place in the table: `--faults lost-ack,none` runs `none` first, and prints it second.
//!
//! An MCP client may get a second round of runs. Some faults reset the connection. If the mock streams its response,
//! that reset comes after the headers, when many clients no longer resend. So `--faults all` repeats those faults
//! without streaming, which gives an *early reset*: one that comes before any part of the response.

use std::io::{Write as _, stderr};
use std::ops::ControlFlow;

use retryscope_tools::lab::engine::Setup;
use retryscope_tools::lab::session::Signals;
use retryscope_tools::lab::summary::RunSummary;
use retryscope_tools::lab::{Lab, table};

use super::{LabFormat, LabOptions, fault_free, root_certificate_line, root_certificate_path, run_for_summary_only};
use crate::cli::output::{EXIT_FAILED, EXIT_OK, Failure, print};

/// Each of `setups` configures the lab for one row of the table. Returns the exit status.
pub(super) fn run(options: &LabOptions, lab: &Lab, setups: &[Setup]) -> Result<u8, Failure> {
    let signals = &Signals::capture();
    if let Some(root) = root_certificate_path(lab) {
        _ = writeln!(stderr(), "{}", root_certificate_line(&root));
    }

    let baseline_index = setups.iter().position(|setup| setup.scenario.fault.plan.is_empty());
    let mut first_round: Vec<Setup> =
        setups.iter().filter(|setup| !setup.scenario.fault.plan.is_empty()).cloned().collect();
    if let Some(index) = baseline_index {
        first_round.insert(0, setups[index].clone());
    }

    let has_baseline = baseline_index.is_some();
    let mut runs = Vec::new();
    if let ControlFlow::Break(status) = run_round(options, lab, signals, &first_round, has_baseline, &mut runs)? {
        return Ok(status);
    }

    let second_round = if lab.engine.has_streamed_call() { options.early_reset_runs(setups) } else { Vec::new() };
    if !second_round.is_empty() {
        lab.engine.stop_streaming();
        if let ControlFlow::Break(status) = run_round(options, lab, signals, &second_round, has_baseline, &mut runs)? {
            return Ok(status);
        }
    }

    // If the client gave up under a fault, this may run it again without a fault. If the client does not complete even
    // then, the runs in which it gave up are marked as failed.
    fault_free::rerun_if_client_gave_up(options, lab, signals, &mut runs)?;
    if let Some(status) = signals.status() {
        return Ok(status);
    }

    // Move the baseline back from the front to where the user listed it.
    if let Some(index) = baseline_index {
        runs[..=index].rotate_left(1);
    }
    print_table(options, &runs)?;

    // `trouble` is an error of the lab itself, as opposed to a failure of the client.
    if let Some(lab_error) = runs.iter().find_map(|run| run.result.trouble.clone()) {
        return Err(lab_error.into());
    }
    // The `expect` field of a scenario file does not apply to the rows of a table.
    let expected = None;
    let has_failed = runs.iter().any(|run| run.failure(expected).is_some());
    Ok(if has_failed { EXIT_FAILED } else { EXIT_OK })
}

/// Runs the client once for each setup, and appends the results to `runs`. With `has_baseline`, every later run is
/// compared with the first of `runs`. Returns `Break` with the exit status after a signal, such as Ctrl-C.
fn run_round(
    options: &LabOptions,
    lab: &Lab,
    signals: &Signals,
    setups: &[Setup],
    has_baseline: bool,
    runs: &mut Vec<RunSummary>,
) -> Result<ControlFlow<u8>, Failure> {
    let total = runs.len() + setups.len();
    for setup in setups {
        _ = writeln!(stderr(), "{} of {total}: {}", runs.len() + 1, setup.scenario.fault.name);
        lab.engine.reset(Some(setup.clone()));
        if has_baseline && let Some(baseline) = runs.first() {
            lab.engine.compare_with(baseline);
        }

        runs.push(run_for_summary_only(options, lab, signals)?);
        if let Some(status) = signals.status() {
            return Ok(ControlFlow::Break(status));
        }
        if let Some(error) = lab.engine.client_start_error() {
            return Err(error.into());
        }
    }
    Ok(ControlFlow::Continue(()))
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
