//! Checks that a client which gave up under a fault can complete its task at all.
//!
//! A client that always reports unknown never has a duplicate and never lies, so it would pass every fault.

use std::io::{Write as _, stderr};

use retryscope_tools::lab::Lab;
use retryscope_tools::lab::session::Signals;
use retryscope_tools::lab::summary::RunSummary;

use super::{LabOptions, run_for_summary_only};
use crate::cli::output::Failure;

/// If the client gave up in any of `runs`, and has not been seen to complete, runs it once more without a fault. If the
/// client does not complete even then, the runs in which it gave up are marked as failed. The extra run is not listed.
///
/// A proxy skips the extra run, which would write to a real service. The runs then keep a warning about that.
pub(super) fn rerun_if_client_gave_up(
    options: &LabOptions,
    lab: &Lab,
    signals: &Signals,
    runs: &mut [RunSummary],
) -> Result<(), Failure> {
    let has_client_command = !options.session.client.is_empty();
    let is_interrupted = signals.status().is_some();
    let may_run = has_client_command && !options.is_proxy() && !is_interrupted;
    if !may_run || !runs.iter().any(RunSummary::needs_fault_free_run) {
        return Ok(());
    }

    _ = writeln!(stderr(), "Running the client once more, to check that it completes without a fault.");
    lab.engine.reset_without_fault();
    let fault_free = run_for_summary_only(options, lab, signals)?;
    if signals.status().is_none() {
        for run in runs {
            run.apply_fault_free_run(&fault_free);
        }
    }
    Ok(())
}
