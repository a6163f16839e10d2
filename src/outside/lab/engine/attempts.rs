//! Follows the client's HTTP requests until they succeed, so that each retry can be compared with its first attempt.
//!
//! 1. Request 1 sends `{"to": "ann", "text": "hi"}` and gets a 503, so it awaits a retry.
//! 2. Request 2 sends only `{"to": "ann"}`. It may be a defective retry or another task, so it raises a *suspicion*.
//! 3. Request 3 repeats request 1 in full. That clears the suspicion, unless request 2 was certainly a retry.
//! 4. Request 3 succeeds. Request 1 is now *resolved*, and no later request is compared with it.
//!
//! A *request* is anything that the client sends, and an *attempt* is a request seen as a first try or a retry. A
//! *call* is a request that the engine has accepted as a write.
//!
//! Endpoints report each request through `handle`, which calls the `add` and `end` methods here. `matching` compares
//! the requests. When the run is judged, `suspicions` decides which of the remaining suspicions fail it.

mod entry;
mod handle;
mod matching;
mod suspicions;

use hyper::header::CONTENT_LENGTH;
use hyper::http::request::Parts;

use self::entry::{Ending, Entry, prune};
pub(crate) use self::handle::Attempt;
pub(super) use self::suspicions::RunEffects;
use self::suspicions::{Suspicion, Suspicions};
use super::key::KeyPlace;
use super::retry::{Certainty, PathChange, RetryDifference, SentRequest, TaskHints};

/// The recent requests of one run, oldest first.
#[derive(Default)]
pub(super) struct Attempts {
    entries: Vec<Entry>,
    last_id: u64,
    /// The greatest difference from a first attempt, among the retries that lack nothing. `Changed` is greater than
    /// `Same`.
    greatest_difference: Option<RetryDifference>,
    pub suspicions: Suspicions,
    /// The first retry that went to another path.
    pub path_change: Option<PathChange>,
    /// The places in which a retry without an idempotency key repeated an ID, such as the field `$insert_id`. Only the
    /// first such retry is recorded.
    pub repeated_ids: Vec<KeyPlace>,
}

impl Attempts {
    /// How the retries differed from their first attempts. `None` if no retry has been seen. A weak suspicion counts as
    /// a defect only if the run's `effects` support it.
    pub(super) fn retry_difference(&self, effects: RunEffects<'_>) -> Option<RetryDifference> {
        match self.suspicions.reported(effects) {
            Some(suspicion) => Some(RetryDifference::Defective(suspicion.defect.clone())),
            None => self.greatest_difference.clone(),
        }
    }

    /// Links a new call to its request. That is the latest request, because the server has one thread, and
    /// submits a write as soon as it has read the body.
    pub(super) fn assign_call(&mut self, call: usize) {
        let Some(entry) = self.entries.last_mut() else { return };
        // An MCP call has no entry here, and must not be linked to an older HTTP request.
        let is_new_write = entry.is_write_without_successful_retry && entry.ending.is_none() && entry.call.is_none();
        if is_new_write {
            entry.call = Some(call);
            self.suspicions.assign_call(entry.id, call);
        }
    }

    /// Adds a request whose body has arrived, and returns its ID. `hints` has options such as `--key` and `--expect`.
    fn add(&mut self, request: SentRequest, is_write: bool, hints: &TaskHints<'_>) -> u64 {
        self.last_id += 1;
        let id = self.last_id;
        self.entries.push(Entry {
            id,
            request,
            is_write_without_successful_retry: is_write,
            ending: None,
            complete_retry_ids: Vec::new(),
            is_known_retry: false,
            call: None,
        });

        let latest = self.entries.len() - 1;
        let failed: Vec<usize> = (0..latest).filter(|index| self.entries[*index].awaits_retry()).collect();
        self.compare_with_failed(failed, latest, hints);
        prune(&mut self.entries);
        id
    }

    /// Adds a request whose body stopped after `bytes` bytes. The service never saw it.
    fn add_unfinished_body(&mut self, request: &SentRequest, bytes: usize) {
        let first = self.entries.iter().find(|entry| entry.awaits_retry() && entry.request.may_pair_by_head(request));
        let Some(first) = first else { return };
        let Some(defect) = first.request.unfinished_body_defect(bytes) else { return };
        self.last_id += 1;
        self.suspicions.add(Suspicion {
            first_id: first.id,
            retry_id: self.last_id,
            retry_call: None,
            defect,
            // Not `Certain`, so that a complete retry can still clear it.
            certainty: Certainty::AlmostCertain,
            has_blank_body: bytes == 0,
            lacks_credentials: false,
        });
    }

    /// Checks whether a request is a retry that went to another path, if only its method, URL and headers are known.
    fn add_head_only(&mut self, head: &Parts, hints: &TaskHints<'_>) {
        if self.path_change.is_some() {
            return;
        }
        // Another step of the task may have the same key, but rarely a body of the same length.
        let length = head.headers.get(CONTENT_LENGTH);
        let mut failed = self
            .entries
            .iter()
            .filter(|entry| entry.awaits_retry() && entry.request.headers().get(CONTENT_LENGTH) == length)
            .peekable();
        if failed.peek().is_some() {
            let request = SentRequest::new(head);
            self.path_change = failed.find_map(|first| first.request.path_change(&request, hints));
        }
    }

    fn end(&mut self, id: u64, ending: Ending, hints: &TaskHints<'_>) {
        self.suspicions.end_retry(id, ending);
        if let Some(index) = self.entries.iter().position(|entry| entry.id == id) {
            self.entries[index].ending = Some(ending);
            // After a timeout, the retry can arrive before the lab notices that the first attempt has failed. So
            // compare this request with those that have arrived since.
            for later in index + 1..self.entries.len() {
                if self.entries[index].awaits_retry() {
                    self.compare_with_failed(vec![index], later, hints);
                }
            }
        }

        // A successful retry resolves every write that it repeated in full. Its arrival has already cleared the
        // suspicions about such a write, but more may have been raised while it was in flight.
        if ending == Ending::Succeeded {
            for first in self.entries.iter_mut().filter(|entry| entry.complete_retry_ids.contains(&id)) {
                first.is_write_without_successful_retry = false;
                self.suspicions.clear_unless_certain(first.id);
            }
        }
        prune(&mut self.entries);
    }
}
