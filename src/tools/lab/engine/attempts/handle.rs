//! The lab compares each retry with its first attempt, to find a retry that has lost something, such as its body. An
//! endpoint (a mock or the proxy) reports each HTTP request for that comparison through an [`AttemptHandle`].
//!
//! The endpoint calls [`Engine::begin_attempt`] when the headers arrive, [`AttemptHandle::set_body`] when it has read
//! the body, and [`AttemptHandle::end`] with its reply. If the client disconnects in between, the handle is just
//! dropped.

use std::io;

use hyper::StatusCode;
use hyper::body::Bytes;
use hyper::http::request::Parts;

use super::{AttemptEnding, RecentAttempts};
use crate::evidence::Expectation;
use crate::http::Reply;
use crate::http::broken::is_broken;
use crate::lab::engine::repeats::was_redelivered;
use crate::lab::engine::retry::{SentRequest, TaskCount, TaskHints};
use crate::lab::engine::state::EngineState;
use crate::lab::engine::{Engine, call_index};

/// One request, from its head to its response. Dropping the handle records how the request ended. If
/// [`AttemptHandle::end`] was never called, the client got no response.
pub(crate) struct AttemptHandle {
    engine: Engine,
    run_number: u32,
    phase: Phase,
    /// `None` unless the client gets a whole response.
    status: Option<StatusCode>,
}

enum Phase {
    Receiving {
        request: Box<SentRequest>,
        bytes: usize,
    },
    Received {
        id: u64,
    },
    /// The endpoint has excluded the request, or a new run began before its body arrived.
    Ignored,
}

impl Engine {
    pub(crate) fn begin_attempt(&self, head: &Parts) -> AttemptHandle {
        let phase = Phase::Receiving { request: Box::new(SentRequest::new(head)), bytes: 0 };
        AttemptHandle { engine: self.clone(), run_number: self.run_number(), phase, status: None }
    }

    /// If the fault of a call that was just accepted copies its request, remembers where that request has IDs.
    pub(in crate::lab::engine) fn record_ids_if_copied(&self, run_number: u32, call: u32) {
        if self.inspect(|simulator, _| was_redelivered(simulator, call)) {
            self.update_attempts(run_number, |attempts, hints| attempts.record_copy(call_index(call), hints));
        }
    }

    /// Applies `change` to the requests that a run has recorded. Returns `None` if another run has started since.
    pub(super) fn update_attempts<T>(
        &self,
        run_number: u32,
        change: impl FnOnce(&mut RecentAttempts, &TaskHints<'_>) -> T,
    ) -> Option<T> {
        let state = &mut *self.lock();
        let task_count = state.task_count();
        let hints = TaskHints {
            options: self.options(),
            contract: &state.setup.scenario.contract,
            task_count,
            is_payment_mock: state.is_payment_mock(),
        };
        (state.run_number == run_number).then(|| change(&mut state.current_run.http_requests, &hints))
    }
}

impl AttemptHandle {
    /// Records how many bytes of the body have arrived.
    pub(crate) const fn set_bytes_received(&mut self, received: usize) {
        if let Phase::Receiving { bytes, .. } = &mut self.phase {
            *bytes = received;
        }
    }

    /// Records the whole body, and checks whether this request retries a write that has failed.
    ///
    /// Call this for every request, because a retry that has lost its body may no longer look like a write. `is_write`
    /// decides whether the lab expects a retry if this request fails in turn.
    pub(crate) fn set_body(&mut self, body: &Bytes, is_write: bool) {
        let Phase::Receiving { mut request, .. } = std::mem::replace(&mut self.phase, Phase::Ignored) else { return };
        request.body = body.clone();
        if let Some(id) = self.update(|attempts, hints| attempts.add(*request, is_write, hints)) {
            self.phase = Phase::Received { id };
        }
    }

    /// Leaves the request out of all comparisons.
    pub(crate) fn ignore(&mut self) {
        self.phase = Phase::Ignored;
    }

    /// Stores the reply's status for `drop` to record, and passes the reply on. A reply whose body is cut off counts as
    /// a failure, whatever its status.
    pub(crate) fn end(mut self, reply: io::Result<Reply>) -> io::Result<Reply> {
        self.status = reply.as_ref().ok().filter(|reply| !is_broken(reply)).map(Reply::status);
        reply
    }

    fn update<T>(&self, change: impl FnOnce(&mut RecentAttempts, &TaskHints<'_>) -> T) -> Option<T> {
        self.engine.update_attempts(self.run_number, change)
    }
}

impl Drop for AttemptHandle {
    fn drop(&mut self) {
        let status = self.status.map(|status| status.as_u16());
        match &self.phase {
            Phase::Received { id } => {
                self.update(|attempts, hints| attempts.end(*id, AttemptEnding::of_status(status), hints));
            }
            // The request ended before the lab had read its whole body.
            Phase::Receiving { request, bytes } => {
                // The client is responsible if it left (`None`), or if its body was broken (400) or too slow (408).
                // Another status, such as 413, means that the lab stopped reading because of its own limits.
                let is_client_responsible = matches!(status, None | Some(400 | 408));
                if is_client_responsible {
                    self.update(|attempts, _| attempts.check_unfinished_body(request, *bytes));
                }
            }
            Phase::Ignored => {}
        }
    }
}

impl EngineState {
    /// How many tasks the client has. The user can state that, as with `--expect 2`, or a run without a fault shows it.
    fn task_count(&self) -> TaskCount {
        match self.ledger().expectation() {
            Some(Expectation::Stated(1) | Expectation::FaultFree(1)) => TaskCount::One,
            Some(Expectation::Stated(2..) | Expectation::FaultFree(2..)) => TaskCount::Several,
            _ => TaskCount::Unknown,
        }
    }
}
