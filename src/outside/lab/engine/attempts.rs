//! Follows the client's HTTP requests until they succeed, so that each retry can be compared with its first attempt.
//!
//! A *call* is a request that the engine has accepted as a write. This module follows other requests too, because a
//! retry without its body may never become a call: the mock refuses it, or it no longer matches `--match`.
//!
//! A retry is *complete* if it has everything that the first attempt had. If it lacks something, such as a field, that
//! is only a *suspicion* at first, because the request may turn out to be another task.
//!
//! For example, request 1 sends `{"to": "ann", "text": "hi"}` and gets a 503, so it awaits a retry. Request 2 sends
//! only `{"to": "ann"}`, which raises a suspicion. If request 3 repeats request 1 in full and succeeds, request 1 is
//! *resolved*, and no later request is compared with it.

mod handle;
mod suspicions;

use std::collections::HashSet;

use hyper::header::{AUTHORIZATION, CONTENT_LENGTH, PROXY_AUTHORIZATION};
use hyper::http::request::Parts;
use retryscope_core::sim::live::Live;

pub(crate) use self::handle::Attempt;
use self::suspicions::{Suspicion, Suspicions};
use super::judgement::Judgement;
use super::key::KeyPlace;
use super::retry::{Certainty, Comparison, DefectKind, PathChange, RetryBody, RetryDefect, SentRequest, TaskHints};

/// The limits on the requests that are kept for comparison.
const KEPT_MAX: usize = 64;
const KEPT_BYTES_MAX: usize = 64 * 1024 * 1024;

/// How a request ended for its client.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Ending {
    Succeeded,
    /// The client has a reason to send it again.
    Failed,
    /// The client has to send it again with credentials.
    NeedsCredentials,
    /// A refusal, such as a declined card, that calls for a changed request, which may be shorter.
    Refused,
}

impl Ending {
    const fn of_status(status: Option<u16>) -> Self {
        match status {
            Some(..=399) => Self::Succeeded,
            Some(401 | 407) => Self::NeedsCredentials,
            // `None` means that the client got no response, or a broken one.
            None | Some(403 | 408 | 409 | 423 | 425 | 429 | 500..) => Self::Failed,
            Some(_) => Self::Refused,
        }
    }
}

/// A request that is kept for comparison.
struct Entry {
    id: u64,
    request: SentRequest,
    /// Whether the request is a write, and no complete retry of it has succeeded yet.
    is_unresolved_write: bool,
    /// `None` while its client waits.
    ending: Option<Ending>,
    /// The ids of the latest requests that have repeated it in full.
    complete_retry_ids: Vec<u64>,
    /// Whether it has the key of a failed request, or repeats one in full.
    is_known_retry: bool,
    /// The call that it became, counted from 0.
    call: Option<usize>,
}

impl Entry {
    fn has_credentials(&self) -> bool {
        [AUTHORIZATION, PROXY_AUTHORIZATION].iter().any(|name| self.request.headers().contains_key(name))
    }

    fn awaits_retry(&self) -> bool {
        if !self.is_unresolved_write {
            return false;
        }
        match self.ending {
            Some(Ending::Failed) => true,
            // An empty request that gets a 401 only fetches the authentication challenge.
            Some(Ending::NeedsCredentials) => !self.request.has_blank_body(),
            Some(Ending::Succeeded | Ending::Refused) | None => false,
        }
    }
}

/// The recent requests of one run, oldest first.
#[derive(Default)]
pub(super) struct Attempts {
    entries: Vec<Entry>,
    last_id: u64,
    /// The greatest difference between a complete retry and its first attempt. `Changed` is greater than `Same`.
    greatest_difference: Option<RetryBody>,
    suspicions: Suspicions,
    /// The first retry that went to another path.
    pub path_change: Option<PathChange>,
    /// Where a retry without an idempotency key first repeated an ID, such as the field `$insert_id`.
    pub repeated_ids: Vec<KeyPlace>,
}

impl Attempts {
    /// How the retries differed from their first attempts. `None` if no retry has been seen. `judgement` has the
    /// verdict by the number of effects alone.
    pub(super) fn retry_body(&self, judgement: &Judgement, live: &Live) -> Option<RetryBody> {
        match self.suspicions.reported(judgement, live) {
            Some(suspicion) => Some(RetryBody::Defective(suspicion.defect.clone())),
            None => self.greatest_difference.clone(),
        }
    }

    /// The calls that were defective retries, counted from 0. If there is one, the run fails.
    pub(super) fn defective_calls(&self, judgement: &Judgement, live: &Live) -> HashSet<usize> {
        self.suspicions.defective_calls(judgement, live)
    }

    /// Links a new call to its request. That is the latest one, because the server has one thread, and submits a
    /// write as soon as it has read the body. An MCP call has no request here.
    pub(super) fn assign_call(&mut self, call: usize) {
        let Some(entry) = self.entries.last_mut() else { return };
        if entry.is_unresolved_write && entry.ending.is_none() && entry.call.is_none() {
            entry.call = Some(call);
            self.suspicions.assign_call(entry.id, call);
        }
    }

    /// Adds a request whose body has arrived, and returns its ID.
    fn add(&mut self, request: SentRequest, is_write: bool, hints: &TaskHints<'_>) -> u64 {
        self.last_id += 1;
        let id = self.last_id;
        self.entries.push(Entry {
            id,
            request,
            is_unresolved_write: is_write,
            ending: None,
            complete_retry_ids: Vec::new(),
            is_known_retry: false,
            call: None,
        });

        let latest = self.entries.len() - 1;
        let failed: Vec<usize> = (0..latest).filter(|index| self.entries[*index].awaits_retry()).collect();
        self.compare_with_failed(failed, latest, hints);
        self.prune();
        id
    }

    /// Adds a request whose body stopped after `bytes` bytes. The service never saw it.
    fn add_unfinished_body(&mut self, request: &SentRequest, bytes: usize) {
        let first = self.entries.iter().find(|entry| entry.awaits_retry() && entry.request.has_same_target(request));
        let Some(first) = first else { return };
        let Some(defect) = first.request.unfinished_body_defect(bytes) else { return };
        self.last_id += 1;
        self.suspicions.add(Suspicion {
            first_id: first.id,
            retry_id: self.last_id,
            retry_call: None,
            defect,
            certainty: Certainty::UnlessResentInFull,
            has_blank_body: bytes == 0,
            lacks_credentials: false,
        });
    }

    /// A request of which only the method, URL and headers are known. It can show no more than that a retry went to
    /// another path.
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
            // After a timeout, the retry can arrive before the lab notices that the client has left.
            for later in index + 1..self.entries.len() {
                if self.entries[index].awaits_retry() {
                    self.compare_with_failed(vec![index], later, hints);
                }
            }
        }

        // A successful retry resolves every write that it repeated in full.
        if ending == Ending::Succeeded {
            for first in self.entries.iter_mut().filter(|entry| entry.complete_retry_ids.contains(&id)) {
                first.is_unresolved_write = false;
                self.suspicions.record_complete_retry(first.id);
            }
        }
        self.prune();
    }

    /// Compares a request with the failed ones that have its key, or else with all of them. `failed` and `later` are
    /// indices into `entries`, as `first` is below.
    fn compare_with_failed(&mut self, mut failed: Vec<usize>, later: usize, hints: &TaskHints<'_>) {
        let retry = &self.entries[later].request;
        let shares_key = |index: &usize| self.entries[*index].request.shares_key(retry, hints);
        let has_shared_key = failed.iter().any(shares_key);
        if has_shared_key {
            failed.retain(shares_key);
        }
        let compare = |first: usize| Some((first, self.entries[first].request.compare(retry, hints)?));
        let comparisons: Vec<(usize, Comparison)> = failed.into_iter().filter_map(compare).collect();

        // Suppose that orders A and B have both failed, and this request repeats A in full. Then it is not blamed for
        // lacking the fields of B, unless it has the key of B.
        let is_complete = comparisons.iter().any(|(_, comparison)| matches!(comparison, Comparison::Complete(_)));
        let retries_another_write = !has_shared_key && (is_complete || self.entries[later].is_known_retry);
        self.entries[later].is_known_retry |= has_shared_key || is_complete;
        for (first, comparison) in comparisons {
            match comparison {
                Comparison::Complete(difference) => self.add_complete_retry(first, later, difference, hints),
                Comparison::Incomplete(..) if retries_another_write => {}
                Comparison::Incomplete(defect, certainty) => self.suspect(first, later, defect, certainty),
            }
        }
    }

    fn add_complete_retry(&mut self, first: usize, later: usize, difference: RetryBody, hints: &TaskHints<'_>) {
        if self.path_change.is_none() {
            self.path_change = self.entries[first].request.path_change(&self.entries[later].request, hints);
        }
        if self.repeated_ids.is_empty() {
            self.repeated_ids = self.entries[first].request.repeated_ids(&self.entries[later].request, hints);
        }

        let Entry { id: retry_id, ending: retry_ending, .. } = self.entries[later];
        let first = &mut self.entries[first];
        if first.complete_retry_ids.len() == KEPT_MAX {
            first.complete_retry_ids.remove(0);
        }
        first.complete_retry_ids.push(retry_id);
        if retry_ending == Some(Ending::Succeeded) {
            first.is_unresolved_write = false;
        }
        self.suspicions.record_complete_retry(first.id);
        if self.greatest_difference.as_ref().is_none_or(|greatest| difference > *greatest) {
            self.greatest_difference = Some(difference);
        }
    }

    fn suspect(&mut self, first: usize, later: usize, defect: RetryDefect, certainty: Certainty) {
        let [first, retry] = [first, later].map(|index| &self.entries[index]);
        // After a failed login, a client may log in with other fields.
        let may_be_login = first.ending == Some(Ending::NeedsCredentials) && defect.kind() == DefectKind::Fields;
        if may_be_login && certainty == Certainty::OtherTaskPossible {
            return;
        }

        self.suspicions.add(Suspicion {
            first_id: first.id,
            retry_id: retry.id,
            retry_call: retry.call,
            defect,
            certainty,
            has_blank_body: retry.request.has_blank_body(),
            lacks_credentials: first.has_credentials() && !retry.has_credentials(),
        });
        if let Some(ending) = retry.ending {
            self.suspicions.end_retry(retry.id, ending);
        }
    }

    fn prune(&mut self) {
        // Keep the requests that await a retry. Also keep all from the first one whose client still waits: that one may
        // yet fail, and any later request may be its retry.
        let mut follows_waiting = false;
        self.entries.retain(|entry| {
            follows_waiting |= entry.ending.is_none();
            follows_waiting || entry.awaits_retry()
        });

        while self.is_over_limit() {
            // Drop the oldest request that needs no retry, or else the oldest of all.
            let finished = self.entries.iter().position(|entry| entry.ending.is_some() && !entry.awaits_retry());
            self.entries.remove(finished.unwrap_or(0));
        }
    }

    fn is_over_limit(&self) -> bool {
        // A comparison needs two requests, so two are kept whatever their size.
        if self.entries.len() <= 2 {
            return false;
        }
        let body_sizes = self.entries.iter().map(|entry| entry.request.body.len());
        self.entries.len() > KEPT_MAX || body_sizes.sum::<usize>() > KEPT_BYTES_MAX
    }
}
