//! Follows the client's HTTP requests until they succeed, so that each retry can be compared with its first attempt.
//!
//! 1. Request 1 sends `{"to": "ann", "text": "hi"}` and gets a 503, so it awaits a retry.
//! 2. Request 2 sends only `{"to": "ann"}`. It may be a defective retry or another task, so it raises a *suspicion*.
//! 3. Request 3 has every field of request 1, which makes it a *complete* retry, even if a value has changed. Request 2
//!    was then probably another task. Its suspicion is cleared, unless there is proof such as a shared idempotency key.
//! 4. Request 3 succeeds. Request 1 is now *resolved*, and no later request is compared with it.
//!
//! A suspicion that arises between steps 3 and 4 is cleared in the same way at step 4.
//!
//! The lab also checks requests whose bodies it cannot compare. After `POST /orders` has failed:
//!
//! - Another `POST /orders`, whose body breaks off early, raises a suspicion too.
//! - A `POST /v2/orders` outside the routes under test (`--match`) may be a retry on the wrong path.

mod entry;
mod handle;
mod matching;
mod suspicions;

use hyper::header::CONTENT_LENGTH;
use hyper::http::request::Parts;

use self::entry::{AttemptEnding, AttemptEntry, prune};
pub(crate) use self::handle::AttemptHandle;
pub(super) use self::suspicions::RunEffects;
use self::suspicions::{DefectSuspicion, DefectSuspicions};
use super::key::KeyPlace;
use super::retry::{PathChange, RetryCertainty, RetryDifference, SentRequest, TaskHints};
use crate::evidence::UnmatchedRetry;

/// The recent requests of one run, oldest first.
#[derive(Default)]
pub(super) struct RecentAttempts {
    entries: Vec<AttemptEntry>,
    last_id: u64,
    /// How the complete retries compare with their first attempts: `Changed` if any retry changed a value, and
    /// otherwise `Same`. `None` until there is a complete retry.
    complete_retry_difference: Option<RetryDifference>,
    pub suspicions: DefectSuspicions,
    /// The first retry that went to another path.
    pub path_change: Option<PathChange>,
    /// A retry without a known idempotency key may still repeat an ID, such as the field `$insert_id`. That ID could be
    /// the vendor's own kind of key. These are the headers or fields that held such IDs, in the first such retry.
    pub repeated_id_places: Vec<KeyPlace>,
}

impl RecentAttempts {
    /// How the retries differed from their first attempts. A defective retry is reported before any other difference.
    /// Returns `None` if no retry has been seen.
    pub(super) fn retry_difference(&self, effects: RunEffects<'_>) -> Option<RetryDifference> {
        match self.suspicions.suspicion_to_report(effects) {
            Some(suspicion) => Some(RetryDifference::Defective(suspicion.defect.clone())),
            None => self.complete_retry_difference.clone(),
        }
    }

    /// Links the latest HTTP request to the call that the engine has just accepted. The latest is the right one,
    /// because the server has one thread, and submits each write as soon as it has read the body.
    pub(super) fn link_latest_to_call(&mut self, call: usize) {
        let Some(entry) = self.entries.last_mut() else { return };
        // Link only a write that has just arrived. An MCP call has no entry, so in that case the last entry is an older
        // HTTP request.
        let is_new_write = entry.is_write && !entry.is_resolved && entry.awaits_response() && entry.call.is_none();
        if is_new_write {
            entry.call = Some(call);
            self.suspicions.assign_call(entry.id, call);
        }
    }

    /// Adds a request whose body has arrived, and returns its ID. `hints` has options such as `--key` and `--expect`.
    fn add(&mut self, request: SentRequest, is_write: bool, hints: &TaskHints<'_>) -> u64 {
        self.last_id += 1;
        let id = self.last_id;
        self.entries.push(AttemptEntry {
            id,
            request,
            is_write,
            is_resolved: false,
            ending: None,
            complete_retry_ids: Vec::new(),
            is_known_retry: false,
            call: None,
        });

        // An unresolved write awaits a retry if it failed in a retryable way, as with a 503, or had a body and got a
        // 401.
        let latest = self.entries.len() - 1;
        let failed: Vec<usize> = (0..latest).filter(|index| self.entries[*index].awaits_retry()).collect();
        self.compare_with_failed(failed, latest, hints);
        prune(&mut self.entries);
        id
    }

    /// Handles a request whose body broke off after `received_bytes`. It is suspected of being a defective retry if a
    /// failed write had the same method and path, and a longer body.
    fn check_unfinished_body(&mut self, request: &SentRequest, received_bytes: usize) {
        let first_attempt = self
            .entries
            .iter()
            .find(|entry| entry.awaits_retry() && entry.request.may_be_retried_on_same_route(request));
        let Some(first_attempt) = first_attempt else { return };
        let Some(defect) = first_attempt.request.unfinished_body_defect(received_bytes) else { return };

        // The unfinished request gets no entry, but the suspicion needs an ID for it.
        self.last_id += 1;
        self.suspicions.add(DefectSuspicion {
            failed_request_id: first_attempt.id,
            retry_request_id: self.last_id,
            retry_call: None,
            defect,
            // A later complete retry may clear this suspicion. It could not clear a `Certain` one.
            certainty: RetryCertainty::AlmostCertain,
            has_blank_body: received_bytes == 0,
            lacks_credentials: false,
        });
    }

    /// Checks whether a request is a retry that went to the wrong path, such as `/v2/orders` after `/orders`.
    ///
    /// This is for requests outside the routes under test. The proxy passes them on without reading their bodies, so
    /// only the `head` is known: the method, URL and headers.
    fn check_path_change(&mut self, head: &Parts, hints: &TaskHints<'_>) {
        if self.path_change.is_some() {
            return;
        }
        // The same key on another path does not prove a retry. A client may use one key for `POST /orders` and then for
        // `POST /payments`. Those two bodies would rarely be equally long, so require the same length too.
        let length = head.headers.get(CONTENT_LENGTH);
        let mut failed = self
            .entries
            .iter()
            .filter(|entry| entry.awaits_retry() && entry.request.headers().get(CONTENT_LENGTH) == length)
            .peekable();
        if failed.peek().is_some() {
            let request = SentRequest::new(head);
            self.path_change = failed.find_map(|first_attempt| first_attempt.request.path_change(&request, hints));
        }
    }

    /// Checks whether a request outside the routes under test may have repeated a write, and so caused a duplicate.
    ///
    /// `check_path_change` tells the user that the client made a mistake. This method only raises a doubt about the
    /// number of effects, so it needs less evidence.
    fn unmatched_retry(&self, head: &Parts, hints: &TaskHints<'_>) -> Option<UnmatchedRetry> {
        // Include the unanswered writes, because the client may already have timed out on one of them.
        self.entries
            .iter()
            .filter(|entry| entry.awaits_retry() || (entry.is_write && entry.awaits_response()))
            .filter_map(|entry| entry.request.retry_outside_tested_routes(head, hints))
            // A request that lacks the key of a write may only be a lookup. If several writes fit, prefer one for which
            // there is no such doubt.
            .min_by_key(|retry| retry.may_be_lookup)
    }

    /// Records how a request ended for its client.
    fn end(&mut self, id: u64, ending: AttemptEnding, hints: &TaskHints<'_>) {
        self.suspicions.revise_after_response(id, ending);
        if let Some(index) = self.entries.iter().position(|entry| entry.id == id) {
            self.entries[index].ending = Some(ending);
            // If this request has failed, look for its retry among the requests that have already arrived. After a
            // timeout, the retry can arrive before the lab notices the failure.
            for later in index + 1..self.entries.len() {
                // Check this each time, because a comparison can resolve the request.
                if self.entries[index].awaits_retry() {
                    self.compare_with_failed(vec![index], later, hints);
                }
            }
        }

        // A complete retry that succeeds resolves its first attempt. Any request that was suspected while this retry
        // was in flight was probably another task.
        if ending == AttemptEnding::Succeeded {
            for first_attempt in self.entries.iter_mut().filter(|entry| entry.complete_retry_ids.contains(&id)) {
                first_attempt.is_resolved = true;
                self.suspicions.clear_unless_certain(first_attempt.id);
            }
        }
        prune(&mut self.entries);
    }
}
