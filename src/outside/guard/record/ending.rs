//! The guard has sent a tool call, and now the server responds, or a person steps in. Which [`State`] does the call's
//! record in the journal get?
//!
//! For example, call 7 sends an email, and the server responds "disk full". That [`Outcome`] makes the state `Failed`.
//! The email may still have gone out, so the guard answers a repeat with one *warning*, and sends it only if the client
//! tries again. After "timed out", the state is `Unknown` instead. Repeats are then refused until a person *resolves*
//! the call, by saying whether it took effect.
//!
//! With `--trust-keys`, a call without a result is *resent* under its idempotency key. Its *sends* are numbered, and
//! each may get a response.

use super::{Outcome, ProcessId, Record, Resolution, State};

impl Record {
    /// Records a response that has passed [`Self::accepts_outcome`].
    pub(super) fn finish(&mut self, outcome: &Outcome) {
        self.state = if self.needs_person_after(outcome) { State::Unknown } else { outcome.state() };
        // The server may respond with the ID of a *task*, a background job whose result the client fetches later.
        if let Outcome::BackgroundTask { id, lifetime_micros } = outcome {
            self.task_id = Some(id.clone());
            self.set_task_lifetime(*lifetime_micros);
        }

        // Earlier warnings did not describe this outcome, so the next repeat needs a new one. But a model that polls a
        // slow tool gets `RepliedStillRunning` again and again, and should not be warned each time.
        if self.state != State::RepliedStillRunning {
            self.forget_repeat_warnings();
        }
        self.mark_result_unseen();
    }

    /// Whether to store `Unknown` in place of the outcome's own state, so that repeats are refused.
    const fn needs_person_after(&self, outcome: &Outcome) -> bool {
        match outcome {
            // None of these is a failure, even if the client's SDK may throw on a malformed result.
            Outcome::Success
            | Outcome::SuccessButSdkMayThrow
            | Outcome::RepliedStillRunning
            | Outcome::BackgroundTask { .. } => false,
            // One warning is normally enough, but not after a resend, or if the user passed `--strict` or `--identity`
            // (run each operation only once).
            Outcome::Failed | Outcome::ReadsLikeTimeout | Outcome::ErrorWithoutCause => {
                self.treats_failure_as_unknown()
            }
            // If send 2 is rejected, asks for input or is stopped, send 1 may still have taken effect.
            Outcome::Rejected | Outcome::NeedsInput | Outcome::Stopped => self.is_resent,
            Outcome::Unknown => true,
        }
    }

    /// Whether the response to send number `send` can still change the state.
    pub(super) fn accepts_outcome(&self, send: u32, outcome: &Outcome) -> bool {
        // The first success is final. It counts even if it is late, or a person has decided otherwise.
        if self.state.is_success() {
            return false;
        }
        if outcome.state().is_success() {
            return true;
        }
        // An error from send 1 must not end the call, because send 2 may still succeed.
        if send != self.latest_send {
            return false;
        }

        match self.state {
            State::Running | State::BackgroundTask => true,
            // A background task can report twice: its status says only "failed", and then its result says "timed out".
            State::Failed => *outcome == Outcome::Unknown,
            // The call has ended already. If a person has stopped it, for example, an error only describes the
            // cancellation.
            _ => false,
        }
    }

    /// Whether the call ends if a person presses Stop in the client of the guard `process`.
    ///
    /// Several guards share the journal. Suppose that guard A sent call 7, and the latest attempt, an identical request
    /// through guard B, now waits for it too. A Stop through one guard would cost the other's client its result. So the
    /// call runs on while that other client waits.
    pub(super) fn can_stop(&self, process: ProcessId) -> bool {
        // The record tracks only B's request. Assume that A's client still waits, unless some client may have given up.
        let sender_waits_elsewhere = self.sender != process && !self.client_may_have_given_up;
        let latest_attempt_waits_elsewhere = self.latest_attempt_process != process && self.has_open_request();
        self.state == State::Running && !sender_waits_elsewhere && !latest_attempt_waits_elsewhere
    }

    /// Records a person's finding on whether the call took effect.
    pub(super) fn resolve(&mut self, resolution: Resolution) {
        let is_news_to_client = resolution == Resolution::NotApplied || !self.state.has_confirmed_effect();
        if is_news_to_client {
            self.seen_at = None;
        }
        self.close_request();
        self.warn_until = None;
        self.state = match resolution {
            Resolution::Applied => State::Applied,
            Resolution::NotApplied => State::NotApplied,
        };
    }

    /// Notes how long the server keeps the call's background task. This counts from the start of the call. The task was
    /// created later, so the expiry errs on the early side.
    pub(super) fn set_task_lifetime(&mut self, lifetime_micros: Option<i64>) {
        if let Some(lifetime_micros) = lifetime_micros {
            self.task_expires_at = Some(self.started_at.saturating_add(lifetime_micros));
        }
    }

    /// Ends a background task that the client has cancelled, or that the server has forgotten.
    pub(super) fn end_task(&mut self, state: State) {
        self.state = state;
        self.close_request();
        // The client is left without a result, as if it had timed out, so its next call may be a retry.
        self.client_may_have_given_up = true;
        self.forget_repeat_warnings();
    }
}
