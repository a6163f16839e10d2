//! The guard has sent a tool call, and now the server responds. Which [`State`] does the call's record get?
//!
//! For example, call 7 sends an email. After each of these responses, the email may have gone out:
//!
//! | The response ([`SendOutcome`]) | State | A repeat |
//! |---|---|---|
//! | The error "disk full" | `Failed` | gets one warning |
//! | The error "timed out" | `Unknown` | is refused until a person says whether call 7 took effect |
//! | An ordinary result that says "timed out", perhaps quoting a log | `ReadsLikeTimeout` | gets one warning |
//!
//! After a [resend](crate::guard), or with `--strict` or `--identity`, all three responses lead to `Unknown`.

use super::{END_OF_TIME, GuardProcessId, Record, SendOutcome, State, Timestamp};

impl Record {
    /// Whether the response to this send can still change the state.
    pub(super) fn accepts_outcome(&self, send_number: u32, outcome: &SendOutcome) -> bool {
        // The server's first success is final, even if it is so malformed that the client's SDK may throw on it.
        if matches!(self.state, State::Succeeded | State::SucceededButSdkMayThrow) {
            return false;
        }
        // A success from any send proves the effect. It even replaces a person's finding of `NotApplied`, because the
        // person may have looked before a slow request arrived.
        if matches!(outcome, SendOutcome::Success | SendOutcome::SuccessButSdkMayThrow) {
            return true;
        }
        // An error from send 1 must not end the call, because send 2 may still succeed.
        if send_number != self.latest_send_number {
            return false;
        }

        match self.state {
            // A result is still due. For a background task, the server has so far returned only the ID of that task.
            State::Running | State::BackgroundTask => true,
            // A background task can end in two steps. Its status says "failed", and then its result says "timed out".
            // The second step must still change the state to `Unknown`.
            State::Failed | State::VagueError => *outcome == SendOutcome::Unknown,
            // The call has ended already. If a person has stopped it, for example, an error only describes the
            // cancellation.
            _ => false,
        }
    }

    /// Records a response that has passed [`Self::accepts_outcome`].
    pub(super) fn record_outcome(&mut self, outcome: &SendOutcome) {
        self.state = self.state_after(outcome);
        self.was_followed_by_other_call = false;
        if let SendOutcome::BackgroundTask { id, lifetime_micros } = outcome {
            self.background_task_id = Some(id.clone());
            self.set_task_lifetime(*lifetime_micros);
        }

        // The record lists the clients that were already warned, and whose repeats may therefore be sent. Keep that
        // list after "Still running", because the model then polls by repeating its request.
        let is_polling = self.state == State::RepliedStillRunning;
        if !is_polling {
            // Earlier warnings did not describe this outcome, so the next repeat needs a new one.
            self.forget_repeat_warnings();
        }
        // Until the client has seen this result, an identical request counts as a retry, and not as a new write.
        self.mark_result_unseen_by_client();
    }

    /// The state that matches the outcome, or `Unknown` if a person must check the call before it is repeated.
    const fn state_after(&self, outcome: &SendOutcome) -> State {
        let needs_person = match outcome {
            // The server has done the work, or is still doing it.
            SendOutcome::Success
            | SendOutcome::SuccessButSdkMayThrow
            | SendOutcome::RepliedStillRunning
            | SendOutcome::BackgroundTask { .. } => false,
            SendOutcome::Failed
            | SendOutcome::ReadsLikeTimeout
            | SendOutcome::ErrorWithoutCause
            | SendOutcome::VagueError => self.needs_person_instead_of_warning(),
            // These need a person only after a resend. For example, if send 2 is rejected, send 1 may still have
            // taken effect.
            SendOutcome::Rejected | SendOutcome::NeedsInput | SendOutcome::Stopped => self.is_resent,
            SendOutcome::Unknown => true,
        };
        if needs_person { State::Unknown } else { outcome.state() }
    }

    /// Whether the call started a background task that was cancelled, is unknown to the server or has expired.
    ///
    /// For example, the server answers `send_email` with the task "t1", which it promises to keep for 60 s. The client
    /// then polls for the result. If the task expires or is cancelled first, it is *dead*, and its ID is of no use to a
    /// retry.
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
    fn set_task_lifetime(&mut self, lifetime_micros: Option<i64>) {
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
