//! How long the journal needs a call's record.
//!
//! A record is needed while its client may still retry. After a success that the client has seen, it stays for 10
//! seconds. With an unseen result it stays for 7 days, and with an unknown outcome until a person has *resolved* the
//! call by saying whether it took effect.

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
        let is_finished = self.state == State::Rejected || (self.seen_at.is_some() && self.identity.is_none());
        if !is_finished {
            return Some(now + RETENTION);
        }
        let end_of_warning_period = self.warn_until.unwrap_or(LONG_AGO);
        Some(end_of_warning_period.max(now + BRIEF_RETENTION))
    }

    /// Whether this call can block others until it finishes or a person resolves it.
    pub(in crate::guard) const fn is_unresolved(&self) -> bool {
        match self.state {
            State::Running | State::Task | State::Unknown => true,
            State::Stopped => self.treats_failure_as_unknown(),
            // `--strict` withholds other calls to the tool while a result is unseen.
            State::Succeeded | State::Disputed | State::StillWorking => self.is_strict && self.seen_at.is_none(),
            State::Failed
            | State::GuessedTimeout
            | State::HiddenCause
            | State::NeedsInput
            | State::Rejected
            | State::Applied
            | State::NotApplied => false,
        }
    }

    /// The time after which this call no longer affects new calls, except those with the same identity. [`NEVER`] means
    /// that no such time is known.
    pub(in crate::guard) fn relevant_until(&self) -> Timestamp {
        match self.state {
            // A rejected call had no effect, so it is irrelevant from the start.
            State::Rejected => LONG_AGO,
            // The client never learns whether this call took effect, so a repeat needs a warning however late it comes.
            state if state.may_hide_timeout() => NEVER,
            // After an error, repeats get a warning until `warn_until`, which is later than `seen_at`. If neither is
            // set, the client has no result, and may retry at any time.
            _ => self.warn_until.or(self.seen_at).unwrap_or(NEVER),
        }
    }
}
