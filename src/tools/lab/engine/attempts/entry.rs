//! If a client's `POST /orders` gets a 503, the lab keeps that request, to check that the retry still has the whole
//! body, the query and the key. This file says what is kept, and for how long.

use hyper::header::{AUTHORIZATION, PROXY_AUTHORIZATION};

use crate::lab::engine::retry::SentRequest;

/// The limits on the requests that are kept for comparison.
pub(super) const KEPT_REQUESTS_MAX: usize = 64;
const KEPT_BYTES_MAX: usize = 64 * 1024 * 1024;

/// How a request ended for its client.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum AttemptEnding {
    Succeeded,
    RetryableFailure,
    /// The client has to send it again with credentials.
    NeedsCredentials,
    /// A refusal, such as a declined card, that calls for a changed request. So if the next request lacks a field, it
    /// is not taken for a defective retry.
    Refused,
}

impl AttemptEnding {
    pub(super) const fn of_status(status: Option<u16>) -> Self {
        match status {
            Some(..=399) => Self::Succeeded,
            Some(401 | 407) => Self::NeedsCredentials,
            // A client may resend after any of these, for example after renewing a token (403) or waiting for a lock
            // (409, 423). `None` means that the client got no response, or a broken one.
            None | Some(403 | 408 | 409 | 423 | 425 | 429 | 500..) => Self::RetryableFailure,
            Some(_) => Self::Refused,
        }
    }
}

/// A request that is kept for comparison.
pub(super) struct AttemptEntry {
    pub id: u64,
    pub request: SentRequest,
    pub is_write: bool,
    /// Whether a retry has repeated this request in full, and has succeeded.
    pub is_resolved: bool,
    /// `None` while the client waits for the response.
    pub ending: Option<AttemptEnding>,
    /// The ids of the latest retries that have repeated this request in full.
    pub complete_retry_ids: Vec<u64>,
    /// Whether this request is itself a retry: it has the key or the whole content of an earlier, failed request.
    pub is_known_retry: bool,
    /// This request's index among the run's calls, if the engine has accepted it as a write.
    pub call: Option<usize>,
}

impl AttemptEntry {
    pub(super) fn has_credentials(&self) -> bool {
        [AUTHORIZATION, PROXY_AUTHORIZATION].iter().any(|name| self.request.headers().contains_key(name))
    }

    pub(super) const fn awaits_response(&self) -> bool {
        self.ending.is_none()
    }

    pub(super) fn awaits_retry(&self) -> bool {
        if !self.is_write || self.is_resolved {
            return false;
        }
        match self.ending {
            Some(AttemptEnding::RetryableFailure) => true,
            // An empty request that gets a 401 only fetches the authentication challenge.
            Some(AttemptEnding::NeedsCredentials) => !self.request.has_blank_body(),
            Some(AttemptEnding::Succeeded | AttemptEnding::Refused) | None => false,
        }
    }
}

/// Forgets the requests that no comparison needs any more. `entries` has the oldest first.
pub(super) fn prune(entries: &mut Vec<AttemptEntry>) {
    // Keep the requests that await a retry. Also keep the oldest unanswered request, and every request after it. The
    // unanswered request may yet fail, and any later request may be its retry.
    let mut has_reached_unanswered = false;
    entries.retain(|entry| {
        has_reached_unanswered |= entry.awaits_response();
        has_reached_unanswered || entry.awaits_retry()
    });

    while is_over_limit(entries) {
        // Drop the oldest request that needs no retry, or else the oldest of all.
        let finished = entries.iter().position(|entry| !entry.awaits_response() && !entry.awaits_retry());
        entries.remove(finished.unwrap_or(0));
    }
}

fn is_over_limit(entries: &[AttemptEntry]) -> bool {
    // A comparison needs two requests, so two are kept whatever their size.
    if entries.len() <= 2 {
        return false;
    }
    let body_sizes = entries.iter().map(|entry| entry.request.body.len());
    entries.len() > KEPT_REQUESTS_MAX || body_sizes.sum::<usize>() > KEPT_BYTES_MAX
}
