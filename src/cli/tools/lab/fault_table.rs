//! `lab --faults`: runs the client under each fault, and prints a table with one result for each.
//!
//! The run without a fault is the *baseline*, which shows the client's writes and how many effects it intends. It
//! therefore runs first, but keeps its place in the table: `--faults lost-ack,none` runs `none` first, and prints it
//! second. An aimed fault then gets one run for each of those writes.
//!
//! An MCP client may get a second round of runs. Some faults reset the connection. If the mock streams its response,
//! that reset comes after the headers, when many clients no longer resend. So `--faults all` repeats those faults
//! without streaming, which gives an *early reset*: one that comes before any part of the response.

use std::io::{Write as _, stderr};

use retryscope_tools::lab::engine::{Setup, Write};
use retryscope_tools::lab::session::Signals;
use retryscope_tools::lab::summary::{RunSummary, WriteRun, test_each_write};
use retryscope_tools::lab::{Lab, table};

use super::{LabFormat, LabOptions, fault_free, root_certificate_line, root_certificate_path, run_for_summary_only};
use crate::cli::output::{EXIT_FAILED, EXIT_OK, Failure, print};

/// Why the table ends before its last run.
enum Stop {
    /// A signal such as Ctrl-C, with its exit status.
    Signal(u8),
    Error(Failure),
}

/// Runs the rows of one table.
struct Runner<'a> {
    options: &'a LabOptions,
    lab: &'a Lab,
    signals: &'a Signals,
    baseline: Option<RunSummary>,
    /// The baseline's writes that each get a run under an aimed fault.
    writes: Vec<Write>,
    /// How many runs the rows so far have planned. A row that fails skips its remaining numbers in the progress.
    planned_runs: usize,
}

/// Each of `setups` configures the lab for one row of the table. Returns the exit status.
pub(super) fn run(options: &LabOptions, lab: &Lab, setups: &[Setup]) -> Result<u8, Failure> {
    let signals = &Signals::capture();
    if let Some(root) = root_certificate_path(lab) {
        _ = writeln!(stderr(), "{}", root_certificate_line(&root));
    }

    let runner = Runner { options, lab, signals, baseline: None, writes: Vec::new(), planned_runs: 0 };
    let mut runs = match runner.run_rows(setups) {
        Ok(runs) => runs,
        Err(Stop::Signal(status)) => return Ok(status),
        Err(Stop::Error(failure)) => return Err(failure),
    };

    // If the client gave up under a fault, this may run it again without a fault. If the client does not complete even
    // then, the runs in which it gave up are marked as failed.
    fault_free::rerun_if_client_gave_up(options, lab, signals, &mut runs)?;
    if let Some(status) = signals.status() {
        return Ok(status);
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

impl Runner<'_> {
    /// Returns one result for each of `setups`, in their order, followed by those of any second round.
    fn run_rows(mut self, setups: &[Setup]) -> Result<Vec<RunSummary>, Stop> {
        let mut with_fault = setups.to_vec();
        let baseline_index = setups.iter().position(|setup| setup.scenario.fault.plan.is_empty());
        if let Some(index) = baseline_index {
            let setup = with_fault.remove(index);
            self.run_baseline(&setup, &with_fault)?;
        }

        // The baseline normally shows whether a second round is due. Without one, the total grows after the first round.
        let early_resets = self.options.early_reset_runs(setups);
        let lab = self.lab;
        let second_round = || if lab.engine.has_streamed_call() { &early_resets[..] } else { &[] };
        let later_runs = self.run_count(second_round());
        let mut runs = self.run_round(&with_fault, later_runs)?;
        if !second_round().is_empty() {
            self.lab.engine.stop_streaming();
            runs.extend(self.run_round(&early_resets, 0)?);
        }

        if let Some((index, baseline)) = baseline_index.zip(self.baseline) {
            runs.insert(index, baseline);
        }
        Ok(runs)
    }

    fn run_baseline(&mut self, setup: &Setup, later_rows: &[Setup]) -> Result<(), Stop> {
        let baseline = self.run_client(setup, None, None)?;
        self.planned_runs = 1;

        if later_rows.iter().any(Setup::has_aimed_fault) {
            self.writes = baseline.writes_to_test().map_err(|error| Stop::Error(error.to_string().into()))?.to_vec();
        }
        if self.writes.len() > 1 {
            _ = writeln!(stderr(), "The client has {} writes to test, each in a run of its own.", self.writes.len());
        }
        self.baseline = Some(baseline);
        Ok(())
    }

    fn run_count(&self, setups: &[Setup]) -> usize {
        setups.iter().map(|setup| self.writes_under(setup).len().max(1)).sum()
    }

    fn run_round(&mut self, setups: &[Setup], later_runs: usize) -> Result<Vec<RunSummary>, Stop> {
        let total = Some(self.planned_runs + self.run_count(setups) + later_runs);

        let mut results = Vec::new();
        for setup in setups {
            let result = test_each_write(self.writes_under(setup), |run| self.run_client(setup, Some(run), total))?;
            results.push(match result {
                Some(result) => result,
                None => self.run_client(setup, None, total)?,
            });
            self.planned_runs += self.run_count(std::slice::from_ref(setup));
        }
        Ok(results)
    }

    fn writes_under(&self, setup: &Setup) -> &[Write] {
        if setup.has_aimed_fault() { &self.writes } else { &[] }
    }

    /// Prints the progress, as in `3 of 5: lost-ack on POST /payments`, and runs the client once. The total is
    /// unknown until the baseline has shown the client's writes.
    fn run_client(&self, setup: &Setup, aim: Option<WriteRun<'_>>, total: Option<usize>) -> Result<RunSummary, Stop> {
        let Self { options, lab, signals, .. } = *self;
        let number = self.planned_runs + 1 + aim.map_or(0, |aim| aim.index);
        let write = aim.map_or_default(|aim| {
            let repeat = if aim.is_repeat { ", again, because it came at another position" } else { "" };
            format!(" on {}{repeat}", aim.write.name())
        });
        let total = total.map_or_default(|total| format!(" of {total}"));
        _ = writeln!(stderr(), "{number}{total}: {}{write}", setup.scenario.fault.name);

        lab.engine.reset(Some(setup.clone()));
        if let Some(baseline) = &self.baseline {
            lab.engine.compare_with(baseline);
        }
        if let Some(aim) = aim {
            lab.engine.aim_at(aim.write);
        }

        let summary = run_for_summary_only(options, lab, signals).map_err(Stop::Error)?;
        if let Some(status) = signals.status() {
            return Err(Stop::Signal(status));
        }
        if let Some(error) = lab.engine.client_start_error() {
            return Err(Stop::Error(error.into()));
        }
        Ok(summary)
    }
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
