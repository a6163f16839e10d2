//! Warnings and errors that belong to a run rather than to one response.

use serde::Serialize;

use super::Engine;
use super::state::State;
use crate::model::Text;
use crate::model::number::counted;
use crate::model::text::{capital, fit};

#[derive(Default)]
pub(super) struct Diagnostics {
    invalid: InvalidRequests,
    /// The number of requests that did not match `--match`.
    unmatched: u32,
    error: Option<String>,
    /// Cleared once the upstream responds again.
    connection_error: Option<String>,
    /// Cleared by the next successful count.
    count_error: Option<String>,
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
            *self = Self { requests: self.requests.saturating_add(requests), why: fit(&Text::new(why), 200, "...") };
        }
    }

    /// A sentence about them, if there are any.
    pub fn message(&self) -> Option<String> {
        let requests = (self.requests > 0).then(|| counted(self.requests, "request"))?;
        let last = if self.requests > 1 { ", the last" } else { "" };
        Some(format!("The service refused {requests}{last}: {}.", self.why.trim_end_matches('.')))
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

    /// Sets or clears a connection problem. It becomes an error if the run ends with it.
    pub fn set_connection_error(&self, error: Option<String>) {
        self.lock().current.diagnostics.connection_error = error;
    }

    pub(crate) fn set_count_error(&self, error: Option<String>) {
        self.lock().current.diagnostics.count_error = error;
    }

    /// The run's latest error, or else a current problem with the upstream.
    pub fn error(&self) -> Option<String> {
        let Diagnostics { error, connection_error, count_error, .. } = &self.lock().current.diagnostics;
        [error, count_error, connection_error].into_iter().find_map(Clone::clone)
    }

    pub(crate) fn note_refused(&self, why: &str) {
        self.lock().current.diagnostics.invalid.add(1, why);
    }

    /// The requests that the lab could not read.
    pub fn refused(&self) -> InvalidRequests {
        self.lock().current.diagnostics.invalid.clone()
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
    fn record_error(&mut self, error: String) {
        self.live.warn(&format!("{}.", capital(&error)));
        self.current.diagnostics.error = Some(error);
    }

    pub(super) fn record_fatal_error(&mut self, error: String) {
        self.record_error(error);
        self.live.mark_unknown();
    }

    /// Turns the problems that have not cleared into errors.
    pub(super) fn keep_pending_errors(&mut self) {
        if let Some(error) = self.current.diagnostics.connection_error.take() {
            self.record_error(error);
        }
        if let Some(error) = self.current.diagnostics.count_error.take() {
            self.record_fatal_error(error);
        }
    }

    pub(super) fn unmatched_warning(&self) -> Option<String> {
        let unmatched = self.current.diagnostics.unmatched;
        (unmatched > 0 && self.live.calls() == 0).then(|| {
            format!("Nothing was tested: {} passed through, and none matched --match.", counted(unmatched, "request"))
        })
    }
}
