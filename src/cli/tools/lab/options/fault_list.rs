//! Expands `lab --faults` into a list of runs. Each run is a [`Setup`] of the lab, and a row of the result table.
//!
//! A client may treat a timeout and a broken connection differently. So if `--lost` does not choose between them,
//! `--faults all` tries a fault that loses a message in up to three ways:
//!
//! | Run | The lab |
//! |---|---|
//! | `lost-ack` | Holds the connection open until the client times out |
//! | `lost-ack (reset)` | Resets the connection |
//! | `lost-ack (early reset)` | Resets an MCP connection before the response begins |

use retryscope_core::model::fault::RequestDelivery;
use retryscope_core::model::{Fault, Scenario};
use retryscope_tools::lab::engine::{LossMode, Setup};
use retryscope_tools::lab::faults::{self, for_early_reset};
use retryscope_tools::lab::scale;

use super::{ALL_FAULTS, LabOptions, no_fault};

impl LabOptions {
    /// One run for each selected fault, followed by any "(reset)" runs. Empty without `--faults`.
    pub(in crate::cli::tools::lab) fn table_runs(&self, setup: &Setup) -> Vec<Setup> {
        let selected = self.selected_faults();
        let setup_with = |fault, lost| {
            let scenario = Scenario { fault: scale::fault(fault, setup.time_scale), ..setup.scenario.clone() };
            Setup { scenario, lost, ..setup.clone() }
        };
        let mut runs: Vec<Setup> = selected.iter().map(|fault| setup_with(fault.clone(), setup.lost)).collect();
        if self.lost.is_none() && self.asks_for_all_faults() {
            // `for_reset` returns `None` if a reset would change nothing, as for a fault that loses no message.
            runs.extend(selected.iter().filter_map(faults::for_reset).map(|fault| setup_with(fault, LossMode::Reset)));
        }
        runs
    }

    /// The "(early reset)" runs of `--faults all` for an MCP client whose responses were streamed. They break the
    /// connection before the response begins, because many clients do not resend after a later break.
    pub(in crate::cli::tools::lab) fn early_reset_runs(&self, table_runs: &[Setup]) -> Vec<Setup> {
        if !self.asks_for_all_faults() {
            return Vec::new();
        }
        // Only two modes of `--lost` reset the connection: `Reset`, and `Session`, which also ends the MCP session.
        // `Hold` keeps the connection open, and `Resume` closes a stream that has already begun.
        let lost = match self.lost {
            None => LossMode::Reset,
            Some(lost @ (LossMode::Reset | LossMode::Session)) => lost,
            Some(LossMode::Hold | LossMode::Resume) => return Vec::new(),
        };

        let with_early_reset = |setup: &Setup| {
            let fault = for_early_reset(&setup.scenario.fault)?;
            Some(Setup { scenario: Scenario { fault, ..setup.scenario.clone() }, lost, ..setup.clone() })
        };
        // Leave out the "(reset)" runs at the end, which have the same faults again.
        let one_run_per_fault = table_runs.iter().take(self.selected_faults().len());
        one_run_per_fault.filter_map(with_early_reset).collect()
    }

    fn selected_faults(&self) -> Vec<Fault> {
        let mut selected = Vec::new();
        for name in &self.faults {
            for fault in faults::all() {
                // `--at-most-once` is for a service without keys, with which no client survives a copied request.
                let is_unsurvivable = self.at_most_once && copies_request(fault);
                let is_wanted = if name == ALL_FAULTS { !is_unsurvivable } else { name == fault.name.as_str() };
                if is_wanted && !selected.contains(fault) {
                    selected.push(fault.clone());
                }
            }
        }

        // A client that always gives up would pass `--at-most-once`, so it must also complete a run without a fault.
        let has_fault_free_run = selected.iter().any(|fault| fault.plan.is_empty());
        if self.at_most_once && !selected.is_empty() && !has_fault_free_run {
            selected.insert(0, no_fault());
        }
        selected
    }

    /// Names the faults that `--at-most-once` has removed from `--faults all`.
    pub(in crate::cli::tools::lab) fn omitted_faults_notice(&self) -> Option<String> {
        let selected = self.selected_faults();
        let omitted = faults::all().iter().filter(|fault| !selected.contains(fault));
        let names: Vec<&str> = omitted.map(|fault| fault.name.as_str()).collect();
        if !self.asks_for_all_faults() || names.is_empty() {
            return None;
        }
        let reason = "Without keys, no client can make a copy of its request harmless.";
        Some(format!("Not run under --at-most-once: {}.\n{reason}\n", names.join(", ")))
    }

    pub(super) fn copies_in_all_faults(&self) -> Vec<String> {
        let copies = faults::all().iter().filter(|fault| self.asks_for_all_faults() && copies_request(fault));
        copies.map(|fault| fault.name.to_string()).collect()
    }

    fn asks_for_all_faults(&self) -> bool {
        self.faults.iter().any(|name| name == ALL_FAULTS)
    }
}

fn copies_request(fault: &Fault) -> bool {
    fault.plan.calls.iter().any(|call| matches!(call.request, RequestDelivery::Copied { .. }))
}
