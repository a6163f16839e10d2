//! Updates the guard's record of a call that runs as a *task*, MCP's background job.
//!
//! For example, the server answers `send_email` with the task "t1", which it promises to keep for 60 s. The client then
//! polls for the result. If the task expires or is cancelled first, it is *dead*, and its ID is of no use to a retry.

use super::{END_OF_TIME, GuardProcessId, Record, State, Timestamp};

impl Record {
    /// Whether the call started a background task that was cancelled, is unknown to the server or has expired.
    pub(in crate::guard) fn has_dead_background_task(&self, now: Timestamp) -> bool {
        match self.state {
            State::BackgroundTask => self.background_task_expires_at.is_some_and(|at| at <= now),
            // A cancelled task leaves its call `Stopped`, and a task that the server has forgotten leaves it `Unknown`.
            State::Stopped | State::Unknown => self.background_task_id.is_some(),
            _ => false,
        }
    }

    /// A poll shows that the client is waiting again. The result will come through the guard `process` that has passed
    /// on the poll, so that guard takes over the call.
    pub(super) fn note_task_polled(
        &mut self,
        process: GuardProcessId,
        client_deadline: Timestamp,
        lifetime_micros: Option<i64>,
    ) {
        self.sending_process = process;
        // The server has a time limit only once the client has given up, so lift any such limit.
        self.response_overdue_at = END_OF_TIME;
        self.set_task_lifetime(lifetime_micros);
        self.begin_request(process, client_deadline);
    }

    /// Notes when the server may forget the call's background task. The lifetime really starts when the server creates
    /// the task. The guard counts from the start of the call instead, so its estimate is a little early.
    pub(super) fn set_task_lifetime(&mut self, lifetime_micros: Option<i64>) {
        if let Some(lifetime_micros) = lifetime_micros {
            self.background_task_expires_at = Some(self.started_at.saturating_add(lifetime_micros));
        }
    }

    /// Ends a background task that the client has cancelled, or that the server has forgotten.
    pub(super) fn end_background_task(&mut self, state: State) {
        self.state = state;
        self.close_request();
        // The client is left without a result, as if it had timed out, so its next call may be a retry.
        self.client_may_have_given_up = true;
        // No warning so far has said that the task is dead, so a repeat needs a new warning.
        self.forget_repeat_warnings();
    }
}
