//! How a call's [`State`] changes when the server responds, or when a person stops or resolves the call.
//!
//! Usually there is one response, and its [`Outcome`] becomes the state. But with `--trust-keys`, a call without a
//! result is *resent* under its idempotency key. Its *sends* are numbered, and each may get a response.

use super::{NO_OPEN_REQUEST, Outcome, ProcessId, Record, Resolution, State};

impl Record {
    pub(super) fn finish(&mut self, outcome: &Outcome) {
        self.state = match outcome {
            Outcome::Success | Outcome::DisputedSuccess | Outcome::StillWorking | Outcome::Task { .. } => {
                outcome.state()
            }
            // An error from a resend says nothing about the first send, which may have taken effect.
            _ if self.is_resent => State::Unknown,
            // With `--strict` or `--identity`, a warning is not enough: a person must check for an effect.
            Outcome::Failed | Outcome::GuessedTimeout | Outcome::HiddenCause if self.treats_failure_as_unknown() => {
                State::Unknown
            }
            _ => outcome.state(),
        };
        // The server has started a task, MCP's background job, which the client will poll.
        if let Outcome::Task { id, lifetime } = outcome {
            self.task_id = Some(id.clone());
            self.set_task_lifetime(*lifetime);
        }

        // The client is warned only once before a repeat of this call is sent. A new outcome deserves a new warning,
        // except for "Still running": a model that polls would then be warned at every poll.
        if self.state != State::StillWorking {
            self.forget_repeat_warnings();
        }
        self.mark_result_unseen();
    }

    /// Whether the response to send number `send` may still change the state.
    pub(super) fn accepts_outcome(&self, send: u32, outcome: &Outcome) -> bool {
        match (self.state, outcome) {
            (State::Succeeded | State::Disputed, _) => false,
            // A success is a fact, even if it is late or a person has decided otherwise.
            (_, Outcome::Success | Outcome::DisputedSuccess) => true,
            // `Failed` can become `Unknown`, because a task's status may say only "failed", and its result "timed out".
            (State::Running | State::Task, _) | (State::Failed, Outcome::Unknown) => send == self.latest_send,
            // The call has ended already. If a person has stopped it, for example, an error only describes the
            // cancellation.
            _ => false,
        }
    }

    /// Whether a person may stop the call through the guard `process`. The client of another guard may be waiting for
    /// the same call, and would lose its result. That guard can be the one that sent the call (`sender`), or the one
    /// with the latest request (`waiter`).
    pub(super) fn can_stop(&self, process: ProcessId) -> bool {
        let sender_waits_elsewhere = self.sender != process && !self.was_abandoned;
        let latest_request_waits_elsewhere = self.waiter != process && self.request_deadline != NO_OPEN_REQUEST;
        self.state == State::Running && !sender_waits_elsewhere && !latest_request_waits_elsewhere
    }

    /// Records a person's finding on whether the call took effect.
    pub(super) fn resolve(&mut self, resolution: Resolution) {
        // The client has yet to see the resolution, unless it only confirms a known effect.
        let had_known_effect = self.state.is_success() || self.state == State::Applied;
        let confirms_known_effect = had_known_effect && resolution == Resolution::Applied;
        if !confirms_known_effect {
            self.seen_at = None;
        }
        self.request_deadline = NO_OPEN_REQUEST;
        self.warn_until = None;
        self.state = match resolution {
            Resolution::Applied => State::Applied,
            Resolution::NotApplied => State::NotApplied,
        };
    }

    /// Counts from the start of the call. The task was created later, so the expiry errs on the early side.
    pub(super) fn set_task_lifetime(&mut self, lifetime: Option<i64>) {
        if let Some(lifetime) = lifetime {
            self.task_expires_at = Some(self.started_at.saturating_add(lifetime));
        }
    }

    /// Ends a task that will have no result.
    pub(super) fn end_task(&mut self, state: State) {
        self.state = state;
        self.request_deadline = NO_OPEN_REQUEST;
        self.was_abandoned = true;
        self.forget_repeat_warnings();
    }
}
