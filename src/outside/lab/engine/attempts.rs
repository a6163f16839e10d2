//! Follows the client's HTTP requests until they succeed, so that each retry can be compared with its first attempt.
//!
//! This works on requests and not on the calls of the run, because a retry without its body may never become a call: the
//! mock refuses it, or it no longer matches `--match`.

use std::io;

use hyper::StatusCode;
use hyper::body::Bytes;
use hyper::http::request::Parts;

use super::Engine;
use super::retry_body::{Loss, RetryBody, SentRequest, TaskHints};
use super::state::State;
use crate::evidence::Expectation;
use crate::http::Reply;

/// The limits on the requests that are kept for comparison. The latest two are kept whatever their size.
const KEPT_MAX: usize = 64;
const KEPT_BYTES_MAX: usize = 64 * 1024 * 1024;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Status {
    Waiting,
    /// The client has a reason to send it again.
    Failed,
    Succeeded,
    /// It needs no retry: it is no write, it was refused for its content, or a retry has succeeded.
    Settled,
}

struct Entry {
    id: u64,
    request: SentRequest,
    is_write: bool,
    status: Status,
    /// The latest requests that have repeated it in full.
    retries: Vec<u64>,
    /// A retry that stopped within its body. The service never saw that one, so a full retry can make up for it.
    stopped_retry: Option<Loss>,
}

/// The recent requests of one run, oldest first.
#[derive(Default)]
pub(super) struct Attempts {
    entries: Vec<Entry>,
    last_id: u64,
    /// The most important result of any comparison.
    finding: Option<RetryBody>,
}

impl Attempts {
    /// `None` if no retry has been seen.
    pub(super) fn retry_body(&self) -> Option<RetryBody> {
        let stopped = self.entries.iter().find_map(|entry| entry.stopped_retry.clone());
        self.finding.clone().max(stopped.map(RetryBody::Lost))
    }

    fn add(&mut self, request: SentRequest, is_write: bool, hints: TaskHints<'_>) -> u64 {
        self.last_id += 1;
        let status = Status::Waiting;
        self.entries.push(Entry {
            id: self.last_id,
            request,
            is_write,
            status,
            retries: Vec::new(),
            stopped_retry: None,
        });
        let latest = self.entries.len() - 1;
        for earlier in 0..latest {
            self.compare(earlier, latest, hints);
        }
        self.prune();
        self.last_id
    }

    fn add_stopped(&mut self, request: &SentRequest, bytes: usize) {
        let is_first = |entry: &&mut Entry| entry.status == Status::Failed && entry.request.target == request.target;
        if let Some(first) = self.entries.iter_mut().find(is_first) {
            first.stopped_retry = first.request.stopped_retry(bytes);
        }
    }

    fn end(&mut self, id: u64, status: Status, hints: TaskHints<'_>) {
        if let Some(index) = self.entries.iter().position(|entry| entry.id == id) {
            let entry = &mut self.entries[index];
            entry.status = if entry.is_write { status } else { Status::Settled };
            // After a timeout, the retry can arrive before the lab notices that the client has left.
            for later in index + 1..self.entries.len() {
                self.compare(index, later, hints);
            }
        }
        if status == Status::Succeeded {
            self.entries.retain(|entry| !entry.retries.contains(&id));
        }
        self.prune();
    }

    fn compare(&mut self, earlier: usize, later: usize, hints: TaskHints<'_>) {
        let Ok([first, retry]) = self.entries.get_disjoint_mut([earlier, later]) else { return };
        if first.status != Status::Failed || first.request.target != retry.request.target {
            return;
        }
        let Some(finding) = first.request.compare(&retry.request, hints) else { return };
        if !matches!(finding, RetryBody::Lost(_)) {
            first.stopped_retry = None;
            if first.retries.len() == KEPT_MAX {
                first.retries.remove(0);
            }
            first.retries.push(retry.id);
            if retry.status == Status::Succeeded {
                first.status = Status::Settled;
            }
        }
        self.finding = self.finding.take().max(Some(finding));
    }

    fn prune(&mut self) {
        // A request that has ended well only matters as the retry of one that may still turn out to have failed.
        let mut follows_waiting = false;
        self.entries.retain(|entry| {
            follows_waiting |= entry.status == Status::Waiting;
            follows_waiting || entry.status == Status::Failed
        });

        let bytes = |entries: &[Entry]| entries.iter().map(|entry| entry.request.body.len()).sum::<usize>();
        while self.entries.len() > KEPT_MAX || (self.entries.len() > 2 && bytes(&self.entries) > KEPT_BYTES_MAX) {
            let has_ended_well = |entry: &Entry| matches!(entry.status, Status::Succeeded | Status::Settled);
            self.entries.remove(self.entries.iter().position(has_ended_well).unwrap_or(0));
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

    /// Records the reply, and passes it on.
    pub(crate) fn end(mut self, reply: io::Result<Reply>) -> io::Result<Reply> {
        self.response = reply.as_ref().ok().map(Reply::status);
        reply
    }

    fn update<T>(&self, change: impl FnOnce(&mut Attempts, TaskHints<'_>) -> T) -> Option<T> {
        let key_name = self.engine.options().key.as_deref();
        let mut state = self.engine.lock();
        let hints = TaskHints { key_name, has_one_task: state.has_one_task() };
        (state.run == self.run).then(|| change(&mut state.current.attempts, hints))
    }
}

impl Drop for Attempt {
    fn drop(&mut self) {
        let response = self.response.map(|status| status.as_u16());
        match &self.stage {
            // With any other response, the lab has refused the body because of its own limits.
            Stage::Receiving { request, bytes } if matches!(response, None | Some(400 | 408)) => {
                self.update(|attempts, _| attempts.add_stopped(request, *bytes));
            }
            Stage::Received { id } => {
                let status = match response {
                    Some(..=399) => Status::Succeeded,
                    // After these, a client sends the same body again, perhaps with new credentials.
                    None | Some(401 | 403 | 407..=409 | 423 | 425 | 429 | 500..) => Status::Failed,
                    // Any other refusal, such as a declined card, calls for a changed request, which may be shorter.
                    Some(_) => Status::Settled,
                };
                self.update(|attempts, hints| attempts.end(*id, status, hints));
            }
            Stage::Receiving { .. } | Stage::Ignored => {}
        }
    }
}

impl State {
    fn has_one_task(&self) -> bool {
        let expectation = self.evidence.as_ref().and_then(|evidence| evidence.ledger.expectation());
        matches!(expectation, Some(Expectation::Stated(1) | Expectation::FaultFree(1)))
    }
}
