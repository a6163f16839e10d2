//! The guard has sent a tool call, and now the server responds, or a person steps in. Which [`State`] does the call's
//! record in the journal get?
//!
//! For example, call 7 sends an email. After each of these responses, the email may have gone out:
//!
//! | The response ([`SendOutcome`]) | State | A repeat |
//! |---|---|---|
//! | The error "disk full" | `Failed` | gets one warning |
//! | The error "timed out" | `Unknown` | is refused until a person says whether call 7 took effect |
//! | An ordinary result that says "timed out", perhaps quoting a log | `ReadsLikeTimeout` | gets one warning |
//!
//! The option `--trust-keys` says that the server honours idempotency keys. A call without a result can then be
//! *resent* under its key. The *sends* of a call are numbered, and each may get a response.
//!
//! A server can also respond with only the ID of a *background task*, whose result the client fetches later.
//!
//! A person can end a call in two ways: by pressing Stop in the client (`Stopped`), or by saying whether the email went
//! out (`Applied` or `NotApplied`).

use super::{GuardProcessId, Record, Resolution, SendOutcome, State};

impl Record {
    /// Whether the response to this send can still change the state. Successes are checked first, because they count
    /// for any send, whereas other responses count only for the latest.
    pub(super) fn accepts_outcome(&self, send_number: u32, outcome: &SendOutcome) -> bool {
        // No response changes a success that is already recorded.
        if self.state.is_success() {
            return false;
        }
        // A new success always counts, even if it is late, or a person has found no effect.
        if outcome.state().is_success() {
            return true;
        }
        // An error from send 1 must not end the call, because send 2 may still succeed.
        if send_number != self.latest_send_number {
            return false;
        }

        match self.state {
            State::Running | State::BackgroundTask => true,
            // A background task can end in two steps. Its status says "failed", and then its result says "timed out".
            // The second step must still change the state from `Failed` to `Unknown`.
            State::Failed => *outcome == SendOutcome::Unknown,
            // The call has ended already. If a person has stopped it, for example, an error only describes the
            // cancellation.
            _ => false,
        }
    }

    /// Records a response that has passed [`Self::accepts_outcome`].
    pub(super) fn record_outcome(&mut self, outcome: &SendOutcome) {
        self.state = self.state_after(outcome);
        if let SendOutcome::BackgroundTask { id, lifetime_micros } = outcome {
            self.background_task_id = Some(id.clone());
            self.set_task_lifetime(*lifetime_micros);
        }

        // A repeat is normally sent once the record shows that its client was warned. After "Still running", the model
        // polls by repeating its request, so the warnings are kept to let each poll through.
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
            // The server has done the work, or is still doing it. That includes a malformed success, on which the
            // client's SDK may throw.
            SendOutcome::Success
            | SendOutcome::SuccessButSdkMayThrow
            | SendOutcome::RepliedStillRunning
            | SendOutcome::BackgroundTask { .. } => false,
            // One warning is normally enough after a failure. A person is needed if the call was resent, if the user
            // wants every failure checked (`--strict`), or if the operation must never run twice (`--identity`).
            SendOutcome::Failed | SendOutcome::ReadsLikeTimeout | SendOutcome::ErrorWithoutCause => {
                self.needs_person_instead_of_warning()
            }
            // These need a person only after a resend. For example, if send 2 is rejected, send 1 may still have
            // taken effect.
            SendOutcome::Rejected | SendOutcome::NeedsInput | SendOutcome::Stopped => self.is_resent,
            SendOutcome::Unknown => true,
        };
        if needs_person { State::Unknown } else { outcome.state() }
    }

    /// Whether the call ends if a person presses Stop in the client of `stopping_guard`. A running call ends unless
    /// another client may still want its result.
    ///
    /// Each client has its own guard process. Usually one guard has both sent the call and got its latest request. But
    /// after guard A has sent the call, guard B may get an identical request, and wait for the same result.
    pub(super) fn is_ended_by_stop(&self, stopping_guard: GuardProcessId) -> bool {
        if self.state != State::Running {
            return false;
        }

        // A's client presses Stop, but B's client is still waiting.
        let other_guard_has_latest_request = self.latest_request_process != stopping_guard;
        if other_guard_has_latest_request && self.has_open_request() {
            return false;
        }
        // B's client presses Stop. No client has given up so far, so A's client is presumably still waiting.
        let other_guard_sent_call = self.sending_process != stopping_guard;
        if other_guard_sent_call && !self.client_may_have_given_up {
            return false;
        }
        true
    }

    /// Records a person's finding on whether the call took effect.
    pub(super) fn resolve(&mut self, resolution: Resolution) {
        // If the person only confirms a known success, whatever the client has seen is still true. Any other finding
        // replaces the call's result, and the client has not seen the new one.
        let confirms_known_success = resolution == Resolution::Applied && self.state.has_confirmed_effect();
        if !confirms_known_success {
            self.mark_result_unseen_by_client();
        }

        // The call is settled. No request counts as waiting for it, and the period in which repeats get a warning ends.
        self.close_request();
        self.warning_period_ends_at = None;
        self.state = match resolution {
            Resolution::Applied => State::Applied,
            Resolution::NotApplied => State::NotApplied,
        };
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
        self.forget_repeat_warnings();
    }
}
