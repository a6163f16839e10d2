//! Follows the client's HTTP requests until they succeed, so that each retry can be compared with its first attempt.
//!
//! A *call* is a request that the engine has accepted as a write. This module follows other requests too, because a
//! retry without its body may never become a call: the mock refuses it, or it no longer matches `--match`.
//!
//! A retry is *complete* if it has everything that the first attempt had. If it lacks something, such as a field, that
//! is only a *suspicion* at first, because the request may turn out to be another task.

mod suspicions;

use std::collections::HashSet;
use std::io;

use hyper::StatusCode;
use hyper::body::Bytes;
use hyper::header::{AUTHORIZATION, CONTENT_LENGTH, PROXY_AUTHORIZATION};
use hyper::http::request::Parts;
use retryscope_core::sim::live::Live;

use self::suspicions::{Suspicion, Suspicions};
use super::Engine;
use super::judgement::Judgement;
use super::key::KeyPlace;
use super::retry::{
    Certainty, Comparison, DefectKind, PathChange, RetryBody, RetryDefect, SentRequest, TaskCount, TaskHints,
};
use super::state::State;
use crate::evidence::Expectation;
use crate::http::Reply;
use crate::http::broken::is_broken;

/// The limits on the requests that are kept for comparison. The latest two are kept whatever their size.
const KEPT_MAX: usize = 64;
const KEPT_BYTES_MAX: usize = 64 * 1024 * 1024;

/// How a request ended for its client.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Ending {
    Succeeded,
    /// The client has a reason to send it again.
    Failed,
    /// The client has to send it again with credentials.
    Challenged,
    /// A refusal, such as a declined card, that calls for a changed request, which may be shorter.
    Refused,
}

impl Ending {
    const fn of(status: Option<u16>) -> Self {
        match status {
            Some(..=399) => Self::Succeeded,
            Some(401 | 407) => Self::Challenged,
            // `None` means that the client got no response, or a broken one.
            None | Some(403 | 408 | 409 | 423 | 425 | 429 | 500..) => Self::Failed,
            Some(_) => Self::Refused,
        }
    }
}

struct Entry {
    id: u64,
    request: SentRequest,
    /// Whether it is a write that no complete retry has replaced with success.
    is_open_write: bool,
    /// `None` while its client waits.
    ending: Option<Ending>,
    /// The ids of the latest requests that have repeated it in full.
    retries: Vec<u64>,
    /// Whether it is known to be the retry of some request, and so is no other's.
    is_paired: bool,
    /// The call that it became, counted from 0.
    call: Option<usize>,
}

impl Entry {
    fn awaits_retry(&self) -> bool {
        if !self.is_open_write {
            return false;
        }
        match self.ending {
            Some(Ending::Failed) => true,
            Some(Ending::Challenged) => !self.request.has_blank_body(),
            Some(Ending::Succeeded | Ending::Refused) | None => false,
        }
    }
}

/// The recent requests of one run, oldest first.
#[derive(Default)]
pub(super) struct Attempts {
    entries: Vec<Entry>,
    last_id: u64,
    /// The greatest difference in any complete retry.
    difference: Option<RetryBody>,
    suspicions: Suspicions,
    /// The first retry that went to another path.
    pub path_change: Option<PathChange>,
    /// Where a retry without an idempotency key first repeated an ID.
    pub repeated_ids: Vec<KeyPlace>,
}

impl Attempts {
    /// `None` if no retry has been seen. `judgement` is the one that the count of effects gives.
    pub(super) fn retry_body(&self, judgement: &Judgement, live: &Live) -> Option<RetryBody> {
        match self.suspicions.reported(judgement, live) {
            Some(suspicion) => Some(RetryBody::Defective(suspicion.defect.clone())),
            None => self.difference.clone(),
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
        if entry.is_open_write && entry.ending.is_none() && entry.call.is_none() {
            entry.call = Some(call);
            self.suspicions.assign_call(entry.id, call);
        }
    }

    fn add(&mut self, request: SentRequest, is_write: bool, hints: &TaskHints<'_>) -> u64 {
        self.last_id += 1;
        let id = self.last_id;
        let retries = Vec::new();
        self.entries.push(Entry {
            id,
            request,
            is_open_write: is_write,
            ending: None,
            retries,
            is_paired: false,
            call: None,
        });

        let latest = self.entries.len() - 1;
        let failed: Vec<usize> = (0..latest).filter(|index| self.entries[*index].awaits_retry()).collect();
        self.compare(failed, latest, hints);
        self.prune();
        id
    }

    /// A retry that stopped within its body. The service never saw it.
    fn add_stopped(&mut self, request: &SentRequest, bytes: usize) {
        let first = self.entries.iter().find(|entry| entry.awaits_retry() && entry.request.has_same_target(request));
        let Some(first) = first else { return };
        let Some(defect) = first.request.stopped_retry(bytes) else { return };
        self.last_id += 1;
        self.suspicions.add(Suspicion {
            first: first.id,
            retry: self.last_id,
            retry_call: None,
            defect,
            certainty: Certainty::Repairable,
            has_blank_body: bytes == 0,
            lacks_credentials: false,
        });
    }

    /// A request of which only the method, URL and headers are known. It can show no more than that a retry went to
    /// another path.
    fn add_unread(&mut self, head: &Parts, hints: &TaskHints<'_>) {
        // Another step of the task may have the same key, but rarely a body of the same length.
        let has_same_length =
            |entry: &&Entry| entry.request.headers().get(CONTENT_LENGTH) == head.headers.get(CONTENT_LENGTH);
        let mut failed = self.entries.iter().filter(|entry| entry.awaits_retry()).filter(has_same_length).peekable();
        if self.path_change.is_none() && failed.peek().is_some() {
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
                    self.compare(vec![index], later, hints);
                }
            }
        }
        if ending == Ending::Succeeded {
            for first in self.entries.iter_mut().filter(|entry| entry.retries.contains(&id)) {
                first.is_open_write = false;
                self.suspicions.repair(first.id);
            }
        }
        self.prune();
    }

    /// Compares a request with the failed ones that have its key, or else with all of them.
    fn compare(&mut self, mut failed: Vec<usize>, later: usize, hints: &TaskHints<'_>) {
        let retry = &self.entries[later].request;
        let shares_key = |index: &usize| self.entries[*index].request.shares_key(retry, hints);
        let has_shared_key = failed.iter().any(shares_key);
        if has_shared_key {
            failed.retain(shares_key);
        }
        let compare = |first: usize| Some((first, self.entries[first].request.compare(retry, hints)?));
        let comparisons: Vec<(usize, Comparison)> = failed.into_iter().filter_map(compare).collect();

        // A request that retries one write is not blamed for lacking the fields of another.
        let is_complete = comparisons.iter().any(|(_, comparison)| matches!(comparison, Comparison::Complete(_)));
        let is_another_retry = !has_shared_key && (is_complete || self.entries[later].is_paired);
        self.entries[later].is_paired |= has_shared_key || is_complete;
        for (first, comparison) in comparisons {
            match comparison {
                Comparison::Complete(difference) => self.add_complete_retry(first, later, difference, hints),
                Comparison::Incomplete(..) if is_another_retry => {}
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

        let Entry { id, ending, .. } = self.entries[later];
        let first = &mut self.entries[first];
        if first.retries.len() == KEPT_MAX {
            first.retries.remove(0);
        }
        first.retries.push(id);
        if ending == Some(Ending::Succeeded) {
            first.is_open_write = false;
        }
        self.suspicions.repair(first.id);
        self.difference = self.difference.take().max(Some(difference));
    }

    fn suspect(&mut self, first: usize, later: usize, defect: RetryDefect, certainty: Certainty) {
        let [first, retry] = [first, later].map(|index| &self.entries[index]);
        // After a failed login, a client may log in with other fields.
        let may_be_login = first.ending == Some(Ending::Challenged) && defect.kind() == DefectKind::Fields;
        if may_be_login && certainty == Certainty::OtherTaskPossible {
            return;
        }

        let has_credentials = |entry: &Entry| {
            [AUTHORIZATION, PROXY_AUTHORIZATION].iter().any(|name| entry.request.headers().contains_key(name))
        };
        self.suspicions.add(Suspicion {
            first: first.id,
            retry: retry.id,
            retry_call: retry.call,
            defect,
            certainty,
            has_blank_body: retry.request.has_blank_body(),
            lacks_credentials: has_credentials(first) && !has_credentials(retry),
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

        let bytes = |entries: &[Entry]| entries.iter().map(|entry| entry.request.body.len()).sum::<usize>();
        while self.entries.len() > KEPT_MAX || (self.entries.len() > 2 && bytes(&self.entries) > KEPT_BYTES_MAX) {
            let needs_no_retry = |entry: &Entry| entry.ending.is_some() && !entry.awaits_retry();
            self.entries.remove(self.entries.iter().position(needs_no_retry).unwrap_or(0));
        }
    }
}

/// One request, from its head to its response. Dropping it records that the client got no response.
pub(crate) struct Attempt {
    engine: Engine,
    run: u32,
    stage: Stage,
    response: Option<StatusCode>,
}

enum Stage {
    Receiving { request: Box<SentRequest>, bytes: usize },
    Received { id: u64 },
    Ignored,
}

impl Engine {
    pub(crate) fn begin_attempt(&self, head: &Parts) -> Attempt {
        let stage = Stage::Receiving { request: Box::new(SentRequest::new(head)), bytes: 0 };
        Attempt { engine: self.clone(), run: self.run(), stage, response: None }
    }

    /// Records a request that the proxy streams through without reading its body.
    pub(crate) fn record_unread_request(&self, head: &Parts) {
        self.update_attempts(self.run(), |attempts, hints| attempts.add_unread(head, hints));
    }

    /// Does nothing if `run` is no longer the current run.
    fn update_attempts<T>(&self, run: u32, change: impl FnOnce(&mut Attempts, &TaskHints<'_>) -> T) -> Option<T> {
        let state = &mut *self.lock();
        let tasks = state.task_count();
        let hints = TaskHints { options: self.options(), contract: &state.setup.scenario.contract, tasks };
        (state.run == run).then(|| change(&mut state.current.attempts, &hints))
    }
}

impl Attempt {
    /// Records how many bytes of the body have arrived.
    pub(crate) const fn set_progress(&mut self, received: usize) {
        if let Stage::Receiving { bytes, .. } = &mut self.stage {
            *bytes = received;
        }
    }

    /// Records the whole body. A request that is no write can be a retry, but not a first attempt.
    pub(crate) fn set_body(&mut self, body: &Bytes, is_write: bool) {
        let Stage::Receiving { mut request, .. } = std::mem::replace(&mut self.stage, Stage::Ignored) else { return };
        request.body = body.clone();
        if let Some(id) = self.update(|attempts, hints| attempts.add(*request, is_write, hints)) {
            self.stage = Stage::Received { id };
        }
    }

    /// Leaves the request out of all comparisons.
    pub(crate) fn ignore(&mut self) {
        self.stage = Stage::Ignored;
    }

    /// Records the reply, and passes it on. A broken one gives the client a reason to retry, whatever its status.
    pub(crate) fn end(mut self, reply: io::Result<Reply>) -> io::Result<Reply> {
        self.response = reply.as_ref().ok().filter(|reply| !is_broken(reply)).map(Reply::status);
        reply
    }

    fn update<T>(&self, change: impl FnOnce(&mut Attempts, &TaskHints<'_>) -> T) -> Option<T> {
        self.engine.update_attempts(self.run, change)
    }
}

impl Drop for Attempt {
    fn drop(&mut self) {
        let response = self.response.map(|status| status.as_u16());
        match &self.stage {
            // The body stopped early: the client left, or the lab could not read the rest. With any other response,
            // such as 413, the lab has refused the body because of its own limits.
            Stage::Receiving { request, bytes } if matches!(response, None | Some(400 | 408)) => {
                self.update(|attempts, _| attempts.add_stopped(request, *bytes));
            }
            Stage::Received { id } => {
                self.update(|attempts, hints| attempts.end(*id, Ending::of(response), hints));
            }
            Stage::Receiving { .. } | Stage::Ignored => {}
        }
    }
}

impl State {
    fn task_count(&self) -> TaskCount {
        match self.evidence.as_ref().and_then(|evidence| evidence.ledger.expectation()) {
            Some(Expectation::Stated(1) | Expectation::FaultFree(1)) => TaskCount::One,
            Some(Expectation::Stated(2..) | Expectation::FaultFree(2..)) => TaskCount::Several,
            _ => TaskCount::Unknown,
        }
    }
}
