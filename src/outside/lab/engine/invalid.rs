//! Counts *invalid* requests: those that the lab refuses itself, for example because they are malformed or too large.
//!
//! If such a request was a write, one of the client's tasks may now be missing. So the write is also noted in the
//! `Ledger`, the lab's own record of requests and effects, from which the verdict is decided.

use hyper::StatusCode;
use retryscope_core::model::Text;
use retryscope_core::model::number::counted;
use retryscope_core::model::text::fit;
use serde::Serialize;

use super::Engine;
use crate::evidence::secrets::mask_text;
use crate::http::ApiError;

const REASON_WIDTH_MAX: usize = 200;

/// Requests that the lab refused itself. They appear in none of the run's events.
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

#[derive(Clone, Copy)]
enum InvalidRequestKind {
    WriteOverLimit,
    MalformedWrite,
    OtherRequest,
}

impl Engine {
    /// The invalid requests of the current run.
    pub fn refused(&self) -> InvalidRequests {
        self.lock().current_run.invalid_requests.clone()
    }

    /// For a request that is not known to be a write, such as one that is not HTTP at all.
    pub(crate) fn record_invalid_request(&self, why: &str) {
        self.record_invalid(InvalidRequestKind::OtherRequest, why);
    }

    /// For a write whose body the lab could not buffer.
    pub(crate) fn record_unreadable_write(&self, why: &str) {
        self.record_invalid(InvalidRequestKind::WriteOverLimit, why);
    }

    /// For any other write that the lab answers with an `error` of its own.
    pub(crate) fn record_invalid_write(&self, error: &ApiError) {
        let kind = match error.status {
            StatusCode::PAYLOAD_TOO_LARGE | StatusCode::REQUEST_HEADER_FIELDS_TOO_LARGE => {
                InvalidRequestKind::WriteOverLimit
            }
            _ => InvalidRequestKind::MalformedWrite,
        };
        self.record_invalid(kind, &error.message);
    }

    fn record_invalid(&self, kind: InvalidRequestKind, why: &str) {
        let mut state = self.lock();
        state.current_run.invalid_requests.add(1, &mask_text(why));

        let is_proxy = state.upstream.is_some();
        let Some(ledger) = state.ledger() else { return };
        // After a refused write, the run can pass only if `--expect` states the number of effects.
        if is_proxy {
            // Any invalid request may be a write that the real service would have accepted.
            return ledger.record_refused_write();
        }
        match kind {
            // The size limits are the lab's own, so a write beyond them may be correct.
            InvalidRequestKind::WriteOverLimit => ledger.record_refused_write(),
            // The ledger forgets this at the next write, which may be the client's correction.
            InvalidRequestKind::MalformedWrite => ledger.record_malformed_write(),
            InvalidRequestKind::OtherRequest => {}
        }
    }
}
