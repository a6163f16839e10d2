//! The guard records each tool call in its journal, in order to recognise a retry. How long is that record needed?
//!
//! There are two limits. New calls are compared with the record until [`Record::ignored_from`], and the record is
//! deleted at [`Record::expires_at`]. For a call that sends an email:
//!
//! | The client | The record is ignored | The record is deleted |
//! |---|---|---|
//! | has read "sent" | At once, as a repeat means a second email | After 10 seconds |
//! | has read "disk full" | After 10 minutes | After 10 minutes |
//! | timed out, and missed the "sent" | Never while it exists | After 7 days |
//! | has read the server's error "timed out" | Never while it exists | Not before a person *resolves* it, by checking for the email |
//!
//! Those 10 minutes are the *warning period*, which ends at `warn_until`. An email may have gone out before the error,
//! so a repeat in that period first gets a warning.

use super::{LONG_AGO, NEVER, Record, SECOND, State, Timestamp};

/// How long a finished call is kept, in case its client cancels late or another process has yet to read the result.
pub(in crate::guard) const BRIEF_RETENTION: i64 = 10 * SECOND;

const RETENTION: i64 = 7 * 24 * 3_600 * SECOND;

impl Record {
    /// When to delete the record, if it last changed at `now`. `None` keeps the record until it is resolved.
    pub(in crate::guard) fn expires_at(&self, now: Timestamp) -> Option<Timestamp> {
        if self.is_unresolved() {
            return None;
        }

        // With `--identity`, an operation may run only once, so its record must block repeats even after the client has
        // seen the result.
        let is_needed_only_briefly =
            self.state == State::Rejected || (self.seen_at.is_some() && self.identity.is_none());
        if !is_needed_only_briefly {
            return Some(now + RETENTION);
        }
        let end_of_warning_period = self.warn_until.unwrap_or(LONG_AGO);
        Some(end_of_warning_period.max(now + BRIEF_RETENTION))
    }

    /// Whether this call can block others until it finishes or a person resolves it. Deleting its record would silently
    /// lift that block.
    pub(in crate::guard) const fn is_unresolved(&self) -> bool {
        match self.state {
            // There is no outcome yet.
            State::Running | State::BackgroundTask | State::Unknown => true,
            // A person pressed Stop, perhaps after the effect. A repeat normally needs only a warning, but options such
            // as `--strict` demand a person's check.
            State::Stopped => self.treats_failure_as_unknown(),
            // The server has responded without an error, and will say no more. `--strict` blocks other calls to the
            // tool until the client has seen that response.
            State::Succeeded | State::SucceededButSdkMayThrow | State::RepliedStillRunning => {
                self.is_strict && self.seen_at.is_none()
            }
            // A warning is enough for these. A failure that needs a person is stored as `Unknown`.
            State::Failed | State::ReadsLikeTimeout | State::ErrorWithoutCause
            // These had no effect, or a person has resolved them.
            | State::NeedsInput | State::Rejected | State::Applied | State::NotApplied => false,
        }
    }

    /// When new calls stop being compared with this one. A repeat under `--identity` is compared even after that.
    pub(in crate::guard) fn ignored_from(&self) -> Timestamp {
        // A rejected call had no effect, so nothing can duplicate it.
        if self.state == State::Rejected {
            return LONG_AGO;
        }
        // A reply such as "Error executing tool send" does not tell the client whether the call took effect. So a
        // repeat needs a warning for as long as the record exists.
        if self.state.may_hide_timeout() {
            return NEVER;
        }
        // If neither time is set, the client has no result, and may retry at any time.
        self.warn_until.or(self.seen_at).unwrap_or(NEVER)
    }
}
