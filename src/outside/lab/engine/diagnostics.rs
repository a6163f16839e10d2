//! Warnings and errors that belong to a run rather than to one response.
//!
//! This module also counts two sorts of request that the lab does not test:
//!
//! - An *invalid* request is one that the lab refuses itself, for example because its body is too large.
//! - An *unmatched* request is one that `--match` does not select as a write. It passes through without a fault.

use std::time::Duration;

use hyper::StatusCode;
use retryscope_core::model::Text;
use retryscope_core::model::number::counted;
use retryscope_core::model::text::{capital, fit};
use serde::Serialize;

use super::Engine;
use super::state::State;
use crate::evidence::Doubt;
use crate::evidence::secrets::mask_text;
use crate::http::ApiError;

const REASON_WIDTH_MAX: usize = 200;

#[derive(Default)]
pub(super) struct Diagnostics {
    invalid: InvalidRequests,
    /// The number of requests that did not match `--match`.
    unmatched: u32,
    /// How many of those were a PUT, PATCH or DELETE that was left out only because the user gave no `--match`.
    unmatched_writes: u32,
    error: Option<String>,
    /// Why the client's command could not start. It is also the run's `error`.
    start_error: Option<String>,
    /// Cleared once the upstream responds again.
    connection_error: Option<String>,
    /// Cleared by the next successful count.
    count_error: Option<String>,
    /// How long counting held up the first request whose client gave up because of it.
    pub count_delay: Option<Duration>,
}

/// Requests that the lab could not read. They are not calls, and appear in no event.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct InvalidRequests {
    pub requests: u32,
    /// The problem with the last one.
    pub why: String,
}

impl InvalidRequests {
    pub(crate) fn add(&mut self, requests: u32, why: &str) {
        if requests > 0 {
            self.requests = self.requests.saturating_add(requests);
            self.why = fit(&Text::new(why), REASON_WIDTH_MAX, "...");
        }
    }

    /// A sentence about them, if there are any.
    pub fn message(&self) -> Option<String> {
        if self.requests == 0 {
            return None;
        }
        let requests = counted(self.requests, "request");
        let last = if self.requests > 1 { ", the last" } else { "" };
        Some(format!("The lab refused {requests}{last}: {}.", self.why.trim_end_matches('.')))
    }
}

impl Engine {
    /// Adds a warning to the run.
    pub fn warn(&self, warning: &str) {
        self.lock().live.warn(warning);
    }

    /// Adds a warning and makes the verdict unknown.
    pub fn warn_unknown(&self, warning: &str) {
        let mut state = self.lock();
        state.live.warn(warning);
        state.live.mark_unknown();
    }

    /// Records an error that is not the client's fault. The lab exits with status 2.
    pub fn record_error(&self, error: String) {
        self.lock().record_error(error);
    }

    /// Records an error that also makes the verdict unknown.
    pub fn record_fatal_error(&self, error: String) {
        self.lock().record_fatal_error(error);
    }

    /// Records that the client's command could not start, unless a request shows that it did.
    pub(crate) fn record_start_error(&self, error: String) {
        let mut state = self.lock();
        let Diagnostics { invalid, unmatched_writes, .. } = &state.current.diagnostics;
        let has_other_request = invalid.requests > 0 || *unmatched_writes > 0 || state.has_unmatched_request();
        if state.live.calls() + state.live.lookups() == 0 && !has_other_request {
            state.current.diagnostics.start_error = Some(mask_text(&error));
            state.record_error(error);
        }
    }

    pub(crate) fn client_start_error(&self) -> Option<String> {
        self.lock().current.diagnostics.start_error.clone()
    }

    /// Sets or clears a connection problem. It becomes an error if the run ends with it.
    pub fn set_connection_error(&self, error: Option<String>) {
        self.lock().current.diagnostics.connection_error = error.map(|error| mask_text(&error));
    }

    pub(crate) fn set_count_error(&self, error: Option<String>) {
        self.lock().current.diagnostics.count_error = error.map(|error| mask_text(&error));
    }

    /// The run's latest error, or else a current problem with the upstream.
    pub fn error(&self) -> Option<String> {
        let Diagnostics { error, connection_error, count_error, .. } = &self.lock().current.diagnostics;
        error.as_ref().or(count_error.as_ref()).or(connection_error.as_ref()).cloned()
    }

    /// Counts a request that the lab could not read. If it was meant for a real service, it may have been a write, so
    /// the run can then pass only if `--expect` states the number of effects.
    pub(crate) fn record_invalid_request(&self, why: &str) {
        let mut state = self.lock();
        state.current.diagnostics.invalid.add(1, &mask_text(why));
        if state.upstream.is_some()
            && let Some(ledger) = state.ledger()
        {
            ledger.record_dropped_write();
        }
    }

    /// Counts a write whose body the lab could not buffer, and tells the ledger that a task may be missing.
    pub(crate) fn record_write_over_limit(&self, why: &str) {
        let mut state = self.lock();
        state.current.diagnostics.invalid.add(1, &mask_text(why));
        if let Some(ledger) = state.ledger() {
            ledger.record_dropped_write();
        }
    }

    /// Counts a write that was refused with `error`, and tells the ledger that a task may be missing.
    pub(crate) fn record_refused_write(&self, error: &ApiError) {
        self.record_invalid_request(&error.message);
        let is_over_limit =
            matches!(error.status, StatusCode::PAYLOAD_TOO_LARGE | StatusCode::REQUEST_HEADER_FIELDS_TOO_LARGE);
        match self.lock().ledger() {
            // The size limits are the lab's own, so a valid write may have been lost for good.
            Some(ledger) if is_over_limit => ledger.record_dropped_write(),
            // The ledger forgets an invalid write at the next call, which may be its correction.
            Some(ledger) => ledger.record_invalid_write(),
            None => {}
        }
    }

    /// The requests that the lab could not read.
    pub fn refused(&self) -> InvalidRequests {
        self.lock().current.diagnostics.invalid.clone()
    }

    /// Records that the service rejected a signed request after the lab had replaced its `Host` header.
    pub(crate) fn record_broken_signature(&self) {
        if let Some(ledger) = self.lock().ledger() {
            ledger.record_interference(Doubt::HostRewritten);
        }
    }

    /// Records that the client uses MCP, which changes the advice for a failed run.
    pub(crate) fn record_tool_call(&self) {
        self.lock().current.has_tool_call = true;
    }

    pub(crate) fn record_unmatched_write(&self) {
        let writes = &mut self.lock().current.diagnostics.unmatched_writes;
        *writes = writes.saturating_add(1);
    }

    pub(crate) fn record_unmatched(&self) {
        let unmatched = &mut self.lock().current.diagnostics.unmatched;
        *unmatched = unmatched.saturating_add(1);
    }

    /// A warning if there were requests, but none matched `--match`.
    pub fn unmatched_warning(&self) -> Option<String> {
        self.lock().unmatched_warning()
    }
}

impl State {
    fn record_error(&mut self, mut error: String) {
        error = mask_text(&error);
        self.live.warn(&format!("{}.", capital(&error)));
        self.current.diagnostics.error = Some(error);
    }

    pub(super) fn record_fatal_error(&mut self, error: String) {
        self.record_error(error);
        self.live.mark_unknown();
    }

    /// Turns the problems that have not cleared into errors.
    pub(super) fn record_uncleared_errors(&mut self) {
        if let Some(error) = self.current.diagnostics.connection_error.take() {
            self.record_error(error);
        }
        if let Some(error) = self.current.diagnostics.count_error.take() {
            self.record_fatal_error(error);
        }
    }

    pub(super) const fn has_unmatched_request(&self) -> bool {
        self.current.diagnostics.unmatched > 0
    }

    /// A scenario file that states no latency has the simulator's default, which its author may not expect.
    pub(super) fn latency_warning(&self) -> Option<String> {
        let latency = self.setup.scenario.network.latency;
        if latency.as_ms() == 0 {
            return None;
        }
        let consequence = match self.current.abandoned_within_latency {
            Some(_) => ", and the client stopped waiting within that round trip",
            None => "",
        };
        Some(format!("The scenario's network.latency adds {} each way{consequence}.", latency.human()))
    }

    pub(super) fn unmatched_writes_warning(&self) -> Option<String> {
        let writes = self.current.diagnostics.unmatched_writes;
        if writes == 0 {
            return None;
        }
        let requests = counted(writes, "request");
        Some(format!("{requests} with PUT, PATCH or DELETE passed through untested. Select writes with --match."))
    }

    pub(super) fn unmatched_warning(&self) -> Option<String> {
        let unmatched = self.current.diagnostics.unmatched;
        if unmatched == 0 || self.live.calls() > 0 {
            return None;
        }
        let reason = if !self.has_default_match {
            "none matched --match"
        } else if self.is_any_path {
            "none was a POST or a PATCH"
        } else {
            "none was a POST"
        };
        Some(format!("Nothing was tested: {} passed through, and {reason}.", counted(unmatched, "request")))
    }
}
