//! Warnings and errors that belong to a run rather than to one response.

use std::time::Duration;

use retryscope_core::model::text::capital;

use super::Engine;
use super::state::{EngineState, RunState};
use crate::evidence::Doubt;
use crate::evidence::secrets::mask_text;

#[derive(Default)]
pub(super) struct Diagnostics {
    error: Option<String>,
    /// Why the client's command could not start. It is also the run's `error`.
    start_error: Option<String>,
    /// Why the upstream cannot be reached. Cleared once it responds again.
    connection_error: Option<String>,
    /// Why `--count`, the query that counts the service's effects, has failed. Cleared once it succeeds again.
    count_error: Option<String>,
    /// The lab holds back a response while it counts. This is the length of the first such wait that made a client give
    /// up.
    pub harmful_count_delay: Option<Duration>,
}

impl Engine {
    /// Adds a warning to the run.
    pub fn warn(&self, warning: &str) {
        self.lock().simulator.warn(warning);
    }

    /// Adds a warning and makes the verdict unknown.
    pub fn warn_unknown(&self, warning: &str) {
        let mut state = self.lock();
        state.simulator.warn(warning);
        state.simulator.mark_unknown();
    }

    /// Records an error that is not the client's fault. The lab exits with status 2.
    pub fn record_error(&self, error: String) {
        self.lock().record_error(error);
    }

    /// Records an error that is fatal to the verdict, which becomes unknown. The run itself continues.
    pub fn record_fatal_error(&self, error: String) {
        self.lock().record_fatal_error(error);
    }

    /// Records that the client's command could not start, unless a request shows that it did.
    pub(crate) fn record_start_error(&self, error: String) {
        let mut state = self.lock();
        // The simulator sees neither requests that the lab rejected, nor those that `--match` did not select.
        let RunState { invalid_requests, unmatched_requests, .. } = &state.current_run;
        let has_unsimulated_request = invalid_requests.requests > 0
            || unmatched_requests.count > 0
            || unmatched_requests.puts_patches_and_deletes > 0;
        if state.simulator.calls() + state.simulator.lookups() > 0 || has_unsimulated_request {
            return;
        }
        state.current_run.diagnostics.start_error = Some(mask_text(&error));
        state.record_error(error);
    }

    pub fn client_start_error(&self) -> Option<String> {
        self.lock().current_run.diagnostics.start_error.clone()
    }

    /// Sets or clears a connection problem. It becomes an error if the run ends with it.
    pub fn set_connection_error(&self, error: Option<String>) {
        self.lock().current_run.diagnostics.connection_error = error.map(|error| mask_text(&error));
    }

    pub(crate) fn set_count_error(&self, error: Option<String>) {
        self.lock().current_run.diagnostics.count_error = error.map(|error| mask_text(&error));
    }

    /// The run's latest error, or else a current problem with the upstream.
    pub fn error(&self) -> Option<String> {
        let Diagnostics { error, connection_error, count_error, .. } = &self.lock().current_run.diagnostics;
        error.as_ref().or(count_error.as_ref()).or(connection_error.as_ref()).cloned()
    }

    /// Records that the service rejected a signed request after the lab had replaced its `Host` header.
    pub(crate) fn record_broken_signature(&self) {
        self.lock().ledger_mut().record_interference(Doubt::HostRewritten);
    }

    /// Records that the client uses MCP, which changes the advice for a failed run.
    pub(crate) fn record_tool_call(&self) {
        self.lock().current_run.has_tool_call = true;
    }
}

impl EngineState {
    fn record_error(&mut self, mut error: String) {
        error = mask_text(&error);
        self.simulator.warn(&format!("{}.", capital(&error)));
        self.current_run.diagnostics.error = Some(error);
    }

    pub(super) fn record_fatal_error(&mut self, error: String) {
        self.record_error(error);
        self.simulator.mark_unknown();
    }

    /// Call this when the run ends. If the upstream or its count is still failing, that becomes an error of the run.
    pub(super) fn record_connection_and_count_errors(&mut self) {
        if let Some(error) = self.current_run.diagnostics.connection_error.take() {
            self.record_error(error);
        }
        if let Some(error) = self.current_run.diagnostics.count_error.take() {
            self.record_fatal_error(error);
        }
    }

    /// Warns that the scenario adds network latency. A scenario file that states no latency has the simulator's
    /// default, which its author may not expect.
    pub(super) fn latency_warning(&self) -> Option<String> {
        let latency = self.setup.scenario.network.latency;
        if latency.as_ms() == 0 {
            return None;
        }
        let consequence = match self.current_run.call_abandoned_before_response_was_due {
            Some(_) => ", and the client stopped waiting within that round trip",
            None => "",
        };
        Some(format!("The scenario's network.latency adds {} each way{consequence}.", latency.human()))
    }
}
