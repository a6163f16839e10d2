//! Counts *invalid* requests: those that the lab refuses itself, for example because they are malformed or too large.
//!
//! The lab may refuse a write that a real service would accept, such as a very large upload. A task is then missing
//! through no fault of the client. So the lab's reconstructed ledger is told of each *possibly valid write*.
//! After such a write, the run can pass only if `--expect` states the number of effects.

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

#[derive(Clone, Copy, PartialEq, Eq)]
enum InvalidRequestKind {
    /// The lab could not read the whole write, for example because of its own size limits. The write may be valid.
    UnreadWrite,
    /// The lab found a mistake in the write.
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

    /// For a write whose body was too large, too slow or cut short, or did not fit in the lab's buffer.
    pub(crate) fn record_unreadable_write(&self, why: &str) {
        self.record_invalid(InvalidRequestKind::UnreadWrite, why);
    }

    /// For any other write that the lab answers with an `error` of its own.
    pub(crate) fn record_invalid_write(&self, error: &ApiError) {
        let kind = match error.status {
            StatusCode::PAYLOAD_TOO_LARGE | StatusCode::REQUEST_HEADER_FIELDS_TOO_LARGE => {
                InvalidRequestKind::UnreadWrite
            }
            _ => InvalidRequestKind::MalformedWrite,
        };
        self.record_invalid(kind, &error.message);
    }

    fn record_invalid(&self, kind: InvalidRequestKind, why: &str) {
        let mut state = self.lock();
        state.current_run.invalid_requests.add(1, &mask_text(why));

        // In front of a real service, the lab cannot know which requests that service would accept.
        let has_real_service = state.upstream.is_some();
        let is_possibly_valid_write = has_real_service || kind == InvalidRequestKind::UnreadWrite;

        let ledger = state.ledger_mut();
        if is_possibly_valid_write {
            ledger.record_refused_write();
        } else if kind == InvalidRequestKind::MalformedWrite {
            // The client may correct its mistake, so the ledger keeps this note only until the next write.
            ledger.record_malformed_write();
        }
    }
}
