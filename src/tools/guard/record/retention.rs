//! How long is a call's record needed to recognise a retry?
//!
//! A record has two time limits. The guard compares new calls with it until [`Record::relevant_until`], and deletes it
//! at [`Record::expires_at`]. For a call that sends an email, they are normally:
//!
//! | The client has | A repeat | Compared with new calls | Deleted |
//! |---|---|---|---|
//! | seen "sent" | means a second email | no longer | after [`FINISHED_CALL_RETENTION`] |
//! | seen "disk full" | may be a retry | during the [warning period](crate::guard) | after that period |
//! | missed the response | may be a retry, even much later | until it is deleted | after [`LONG_RETENTION`] |
//! | got an unclear reply | may be a retry, even much later | until it is deleted | after [`LONG_RETENTION`] |
//!
//! An *unclear* reply, such as "Error executing tool", may hide a timeout, and does not tell the client what happened.
//!
//! Most records soon matter only to a repeat. From [`Record::relevant_to_others_until`] on, a call with other arguments
//! does not load them, so that its cost does not grow with the number of failed calls.
//!
//! A record is never deleted while it is *unresolved*, as when the call is still running, or a person must check it.

use super::{END_OF_TIME, LONG_AGO, Record, SECOND, State, Timestamp};

/// How long a finished call is kept, in case its client cancels late or another process has yet to read the result.
pub(in crate::guard) const FINISHED_CALL_RETENTION: i64 = 10 * SECOND;

const LONG_RETENTION: i64 = 7 * 24 * 3_600 * SECOND;

impl Record {
    /// When to delete the record, if it last changed at `now`. `None` means that it must not be deleted.
    pub(in crate::guard) fn expires_at(&self, now: Timestamp) -> Option<Timestamp> {
        if self.is_unresolved() {
            return None;
        }

        let relevant_until = self.relevant_until();
        let may_still_be_retried = relevant_until == END_OF_TIME;
        // With `--identity charge=invoice`, each invoice may be charged only once, even if the client saw the result.
        let may_run_only_once = self.identity_digest.is_some();
        // A call that was rejected, as with "invalid arguments", had no effect that a repeat could duplicate.
        let is_rejected = self.state == State::Rejected;
        if !is_rejected && (may_still_be_retried || may_run_only_once) {
            return Some(now + LONG_RETENTION);
        }

        Some(relevant_until.max(now + FINISHED_CALL_RETENTION))
    }

    /// Whether this call can block others until it finishes, or until a person has checked whether it took effect.
    /// Deleting its record would silently lift that block.
    #[expect(clippy::match_same_arms, reason = "each arm has its own reason")]
    pub(in crate::guard) const fn is_unresolved(&self) -> bool {
        match self.state {
            // The guard still expects a result, either as the response or from a background job.
            State::Running | State::BackgroundTask => true,
            // After a crash, for example, only a person can find out whether the email went out.
            State::Unknown => true,
            // A person has found out.
            State::Applied | State::NotApplied => false,
            // The server has done nothing: it has refused the call, or has asked a question such as "Confirm?".
            State::Rejected | State::NeedsInput => false,
            // After an ordinary error or an unclear response, a repeat gets through after a warning.
            State::Failed | State::ErrorWithoutCause | State::ReadsLikeTimeout | State::VagueError => false,
            // The user has pressed Stop. A warning is normally enough, but options such as `--strict` demand a person.
            State::Stopped => self.needs_person_instead_of_warning(),
            // The server has responded, perhaps with a malformed result on which the client's SDK may throw, and will
            // send nothing more. Only `--strict` then blocks other calls to the tool, until the client has seen that
            // response.
            State::Succeeded | State::SucceededButSdkMayThrow | State::RepliedStillRunning => {
                self.is_strict && !self.has_client_seen_result()
            }
        }
    }

    /// When the guard stops comparing new calls with this record, even if the record still exists. This limit does not
    /// apply to a repeat under `--identity`.
    pub(in crate::guard) fn relevant_until(&self) -> Timestamp {
        // A rejected call had no effect, so it is never compared.
        if self.state == State::Rejected {
            return LONG_AGO;
        }
        if self.may_vague_error_be_fixed() {
            return self.rewording_suspected_until();
        }
        // After an unclear reply, the record is compared for as long as it exists. Such a reply also starts a warning
        // period, so this check must come before the next one.
        if self.state.may_hide_timeout() {
            return END_OF_TIME;
        }

        // The client may retry until it has seen the result, and for a while after a reply such as "disk full".
        let end_of_retries = self.warning_period_ends_at.or(self.client_saw_result_at).unwrap_or(END_OF_TIME);
        // Even a success that was seen matters while its copy gets the repeated warning.
        end_of_retries.max(self.repeated_warnings_end_at().unwrap_or(LONG_AGO))
    }

    /// When the record stops mattering to calls with other arguments. It is never after [`Self::relevant_until`], and
    /// equals it throughout a call that simply succeeds.
    ///
    /// Two kinds of call need more records. Under `--strict`, a warning releases nothing. And a call without an
    /// `--identity` may be a rewording of a call that has one.
    pub(in crate::guard) fn relevant_to_others_until(&self) -> Timestamp {
        let is_going_well = matches!(self.state, State::Running | State::Succeeded) && !self.client_may_have_given_up;
        if !self.state.may_have_effect() || (self.identity_digest.is_some() && !is_going_well) {
            return LONG_AGO;
        }
        self.rewording_suspected_until().min(self.all_clients_warned_at().unwrap_or(END_OF_TIME))
    }
}
