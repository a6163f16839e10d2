//! Has the client retried a write on a route that the lab does not test?
//!
//! Suppose that `--match` selects only `POST /orders`. That request fails, and the client falls back to
//! `POST /v2/orders`. The lab records such a request in up to two ways:
//!
//! - It is an *unmatched retry* if it looks like the order, for example because both paths end in `orders`. It could
//!   cause a duplicate that the lab does not see, so it raises a doubt unless the lab has a count.
//! - It is also a *path change* if there is stronger evidence, such as the order's idempotency key. The report then
//!   warns that the client retried on another path.
//!
//! A lookup such as `POST /search/orders` can look like the order too. So if the order had a key and the later request
//! has none, that request is marked `may_be_lookup`. It then raises the doubt only if some task never succeeded.
//!
//! Those tests need only the `head`: the method, URL and headers. Any request that may write is also recorded as an
//! *unmatched write*, whose payload the ledger compares with the writes that have not succeeded.

use std::cell::LazyCell;

use hyper::header::CONTENT_LENGTH;
use hyper::http::request::Parts;
use serde_json::Value;

use super::RecentAttempts;
use crate::evidence::values::PayloadValues;
use crate::evidence::{Ledger, Outcome, Response, UnmatchedRetry, UnmatchedWriteId, fields};
use crate::http::Reply;
use crate::http::client::header_pairs;
use crate::lab::engine::Engine;
use crate::lab::engine::retry::{PathChange, SentRequest, TaskHints};

/// An unmatched retry that awaits its reply.
pub(crate) struct PendingRetry {
    retry: UnmatchedRetry,
    run_number: u32,
}

/// An unmatched write that awaits its payload and its reply.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PendingWrite {
    id: UnmatchedWriteId,
    run_number: u32,
}

impl Engine {
    /// Checks a request that `--match` does not select. Returns `None` if it does not look like a retry.
    pub(crate) fn record_if_unmatched_retry(&self, head: &Parts) -> Option<PendingRetry> {
        let run_number = self.run_number();
        // `attempts` has the run's recent requests, and `hints` has options such as `--key`. The first `?` returns if
        // another run has started.
        let possible_retry = self.update_attempts(run_number, |attempts, hints| {
            if attempts.path_change.is_none() {
                attempts.path_change = attempts.find_path_change(head, hints);
            }
            attempts.find_unmatched_retry(head, hints)
        })?;
        let retry = possible_retry?;

        self.update_ledger_of_run(run_number, |ledger| ledger.add_unmatched_retry(retry.clone()));
        Some(PendingRetry { retry, run_number })
    }

    /// A replay or a rejection has no effect, and so removes the doubt. A 201 (Created) shows that the request was no
    /// lookup. Any other reply, even a 200, leaves the doubt as it is.
    pub(crate) fn record_reply_to_unmatched_retry(&self, pending: &PendingRetry, reply: &Reply) {
        let PendingRetry { retry, run_number } = pending;
        if rules_out_effect(reply) {
            self.update_ledger_of_run(*run_number, |ledger| ledger.dismiss_unmatched_retry(retry));
        } else if reply.status() == 201 {
            self.update_ledger_of_run(*run_number, |ledger| ledger.mark_unmatched_retry_as_write(retry));
        }
    }

    /// Returns `None` if the request only reads, if the lab has a count, or if every write so far has succeeded.
    pub(crate) fn record_if_unmatched_write(&self, head: &Parts) -> Option<PendingWrite> {
        if head.method.is_safe() {
            return None;
        }
        self.add_unmatched_write(|| SentRequest::new(head).masked_route())
    }

    /// For a tool that is neither selected nor known to be read-only.
    pub(crate) fn record_unmatched_tool_call(&self, tool: &str, arguments: &Value) -> Option<PendingWrite> {
        let write = self.add_unmatched_write(|| format!("The tool {tool:?}"))?;
        self.record_unmatched_payload(write, arguments);
        Some(write)
    }

    pub(crate) fn record_unmatched_tool_outcome(&self, write: PendingWrite, outcome: Outcome) {
        if matches!(outcome, Outcome::Rejected | Outcome::Replay) {
            self.update_ledger_of_run(write.run_number, |ledger| ledger.dismiss_unmatched_write(write.id));
        }
    }

    fn add_unmatched_write(&self, route: impl FnOnce() -> String) -> Option<PendingWrite> {
        let mut state = self.lock();
        let id = state.ledger_mut().add_unmatched_write(route)?;
        Some(PendingWrite { id, run_number: state.run_number })
    }

    pub(crate) fn record_unmatched_payload(&self, write: PendingWrite, payload: &Value) {
        let values = PayloadValues::of(payload);
        self.update_ledger_of_run(write.run_number, |ledger| ledger.record_unmatched_payload(write.id, &values));
    }

    pub(crate) fn record_reply_to_unmatched_write(&self, write: PendingWrite, reply: &Reply) {
        if rules_out_effect(reply) {
            self.update_ledger_of_run(write.run_number, |ledger| ledger.dismiss_unmatched_write(write.id));
        }
    }

    fn update_ledger_of_run(&self, run_number: u32, change: impl FnOnce(&mut Ledger)) {
        let mut state = self.lock();
        if state.run_number == run_number {
            change(state.ledger_mut());
        }
    }
}

fn rules_out_effect(reply: &Reply) -> bool {
    let is_replay = header_pairs(reply.headers()).any(|(name, value)| fields::marks_replay(name, value));
    let is_rejected = Response::http(reply.status().as_u16(), [], None).outcome == Outcome::Rejected;
    is_replay || is_rejected
}

impl RecentAttempts {
    /// A path change needs strong evidence: the key of a failed write, or its path with a doubled part, as in
    /// `/api/api/orders`.
    fn find_path_change(&self, head: &Parts, hints: &TaskHints<'_>) -> Option<PathChange> {
        let later = LazyCell::new(|| SentRequest::new(head));
        self.entries
            .iter()
            .filter(|entry| entry.awaits_retry() && has_same_length(&entry.request, head))
            .find_map(|entry| entry.request.path_change(&later, hints))
    }

    fn find_unmatched_retry(&self, head: &Parts, hints: &TaskHints<'_>) -> Option<UnmatchedRetry> {
        // Include the unanswered writes, because the client may already have timed out on one of them.
        self.entries
            .iter()
            .filter(|entry| entry.awaits_retry() || (entry.is_write && entry.awaits_response()))
            .filter_map(|entry| as_retry_of(&entry.request, head, hints))
            // If several writes fit, prefer the match that raises the stronger doubt. `false` sorts before `true`.
            .min_by_key(|retry| retry.may_be_lookup)
    }
}

/// Describes the request in `head` as a retry of `write`. Returns `None` if the two do not look alike.
fn as_retry_of(write: &SentRequest, head: &Parts, hints: &TaskHints<'_>) -> Option<UnmatchedRetry> {
    if write.method() != head.method || !has_same_length(write, head) {
        return None;
    }

    // For a doubt, it is enough that the paths end alike, as `/orders` and `/v2/orders` do.
    let later = SentRequest::new(head);
    let has_same_last_segment = last_segment(write.path()) == last_segment(later.path());
    let may_be_retry = has_same_last_segment || write.path_change(&later, hints).is_some();
    if !may_be_retry {
        return None;
    }

    let may_be_lookup = has_key_header(write) && !has_key_header(&later);
    Some(UnmatchedRetry { route: later.masked_route(), may_be_lookup })
}

/// Compares the lengths of the bodies, since their contents have not arrived. This tells a retry from the client's
/// next step: `POST /orders` and `POST /payments` may share a key, but their bodies are rarely equally long.
fn has_same_length(write: &SentRequest, head: &Parts) -> bool {
    write.headers().get(CONTENT_LENGTH) == head.headers.get(CONTENT_LENGTH)
}

fn has_key_header(request: &SentRequest) -> bool {
    request.headers().keys().any(|name| fields::is_key(name.as_str()))
}

fn last_segment(path: &str) -> Option<&str> {
    path.rsplit('/').find(|segment| !segment.is_empty())
}
