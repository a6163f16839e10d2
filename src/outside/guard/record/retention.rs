//! The guard records each tool call in its journal, in order to recognise a retry. How long is that record needed?
//!
//! There are two limits. New calls are compared with the record until [`Record::ignored_from`], and the record is
//! deleted at [`Record::expires_at`]. For a call that sends an email:
//!
//! | The server's response | State | Compared with new calls | Kept |
//! |---|---|---|---|
//! | An explicit error, "timed out" | `Unknown` | As long as it is kept | At least until a person checks for the email |
//! | "Invalid arguments" | `Rejected` | No | For 10 seconds |
//! | "Error executing tool", which may hide a timeout | `ErrorWithoutCause` | As long as it is kept | For 7 days |
//! | "Sent", which the client missed | `Succeeded` | As long as it is kept | For 7 days |
//! | "Disk full", which the client saw | `Failed` | For 10 minutes | For 10 minutes |
//! | "Sent", which the client saw | `Succeeded` | No: a repeat is a second email | For 10 seconds |
//!
//! Those 10 minutes are the *warning period*, which ends at `warn_until`. An email may have gone out before the error,
//! so in that period a repeat first gets a warning.
//!
//! Two options make records last longer. `--strict` makes a person check every outcome that is in doubt. `--identity`
//! names the arguments that identify an operation, which may then run only once.

use super::{LONG_AGO, NEVER, Record, SECOND, State, Timestamp};

/// How long a finished call is kept, in case its client cancels late or another process has yet to read the result.
pub(in crate::guard) const BRIEF_RETENTION: i64 = 10 * SECOND;

const LONG_RETENTION: i64 = 7 * 24 * 3_600 * SECOND;

impl Record {
    /// When to delete the record, if it last changed at `now`. `None` keeps the record until it is resolved.
    pub(in crate::guard) fn expires_at(&self, now: Timestamp) -> Option<Timestamp> {
        if self.is_unresolved() {
            return None;
        }

        let may_still_be_retried = self.seen_at.is_none();
        // With `--identity`, the record must block repeats even after the client has seen the result.
        let may_run_only_once = self.identity.is_some();
        if self.state != State::Rejected && (may_still_be_retried || may_run_only_once) {
            return Some(now + LONG_RETENTION);
        }
        let end_of_warning_period = self.warn_until.unwrap_or(LONG_AGO);
        Some(end_of_warning_period.max(now + BRIEF_RETENTION))
    }

    /// Whether this call can block others until it finishes or a person resolves it. Deleting its record would silently
    /// lift that block.
    #[expect(clippy::match_same_arms, reason = "each arm has its own reason")]
    pub(in crate::guard) const fn is_unresolved(&self) -> bool {
        match self.state {
            // There is no outcome yet.
            State::Running | State::BackgroundTask | State::Unknown => true,
            // A repeat needs only a warning. If a failure needs a person, as under `--strict`, it is stored as
            // `Unknown`, and never reaches this arm.
            State::Failed | State::ReadsLikeTimeout | State::ErrorWithoutCause => false,
            // The user has pressed the client's Stop button. Unlike a failure, a stopped call keeps its state even if
            // it needs a person, so that has to be checked here.
            State::Stopped => self.needs_person_after_failure_or_stop(),
            // The server has responded without an error. `--strict` still blocks other calls to the tool until the
            // client has seen the response.
            State::Succeeded | State::SucceededButSdkMayThrow | State::RepliedStillRunning => {
                self.is_strict && self.seen_at.is_none()
            }
            // The call had no effect, or a person has already checked it.
            State::NeedsInput | State::Rejected | State::Applied | State::NotApplied => false,
        }
    }

    /// When new calls stop being compared with this one. A repeat under `--identity` is compared even after that.
    pub(in crate::guard) fn ignored_from(&self) -> Timestamp {
        // A rejected call had no effect, so nothing can duplicate it.
        if self.state == State::Rejected {
            return LONG_AGO;
        }
        // `ErrorWithoutCause` and `ReadsLikeTimeout` may stand for a timeout. So a repeat needs a warning even after
        // the warning period.
        if self.state.may_hide_timeout() {
            return NEVER;
        }
        match (self.warn_until, self.seen_at) {
            // The client has no result, and may retry at any time.
            (None, None) => NEVER,
            (Some(warn_until), _) => warn_until,
            (None, Some(seen_at)) => seen_at,
        }
    }
}
