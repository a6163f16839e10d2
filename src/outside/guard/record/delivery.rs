//! Records whether a call's result has reached the client, and whether that result invites a retry.
//!
//! Suppose that a call sends an email. Until the client has *seen* the result (`seen_at`), an identical request counts
//! as a retry. A client that has read "sent" and calls again wants a second email.
//!
//! But a client that reads an error and calls again is retrying, although the first email may have gone out. So an
//! error starts a *warning period*, which ends at `warning_period_ends_at`. In that period, the guard answers a possible retry with
//! a warning, and forwards the request only if the client repeats it.
//!
//! | The reply | State | Counts as seen | Starts a warning period |
//! |---|---|---|---|
//! | A success, in time | `Succeeded` | Yes | No |
//! | A success after the client's presumed timeout (`is_late`) | `Succeeded` | Yes | Yes |
//! | A malformed success, which the client's SDK may turn into an error | `SucceededButSdkMayThrow` | Yes | Yes |
//! | "Still running" | `RepliedStillRunning` | Yes | Yes |
//! | "Disk full" | `Failed` | Yes | Yes |
//! | "Error executing tool", which may hide a timeout | `ErrorWithoutCause` | No | Yes |
//! | "Invalid arguments" | `Rejected` | No | No: the call had no effect, so a retry is safe |
//! | "Timed out" | `Unknown` | No | No: retries are refused until a person has checked |

use super::{DirectoryId, Record, SECOND, State, Timestamp};

const WARNING_PERIOD: i64 = 600 * SECOND;

impl Record {
    /// Records that a reply, which describes `delivered_state`, reached the client.
    pub(super) fn note_reply_delivered(&mut self, delivered_state: State, is_late: bool, at: Timestamp) {
        self.close_request();

        // If the state has changed while the reply was on its way, the client has not seen the current result. The
        // exception is a success that a person has merely confirmed (`Applied`).
        let is_confirmed_success = delivered_state.is_success() && self.state == State::Applied;
        let is_reply_current = delivered_state == self.state || is_confirmed_success;
        if !is_reply_current {
            return;
        }

        let counts_as_seen = self.state.has_replayable_result();
        if counts_as_seen {
            self.client_saw_result_at = Some(at);
            let may_cause_retry = is_late
                || matches!(self.state, State::Failed | State::SucceededButSdkMayThrow | State::RepliedStillRunning);
            self.warning_period_ends_at = if may_cause_retry { Some(at + WARNING_PERIOD) } else { None };
        } else if self.state.may_hide_timeout() {
            // A vague error invites a retry, but does not tell the client what happened. So the result stays unseen.
            self.warning_period_ends_at = Some(at + WARNING_PERIOD);
        }
    }

    /// Whether a success reached the client only after its presumed timeout, and still has its warning period.
    pub(in crate::guard) fn client_saw_success_late(&self) -> bool {
        self.state == State::Succeeded && self.client_saw_result_at.is_some() && self.warning_period_ends_at.is_some()
    }

    /// Makes an identical request count as a retry again.
    pub(super) const fn mark_result_unseen_by_client(&mut self) {
        self.client_saw_result_at = None;
        self.warning_period_ends_at = None;
    }

    /// Whether a successful write, sent after the client saw this call's result, ends the warning period. For example,
    /// "write file" fails and "create folder" succeeds, so repeating the first call needs no warning.
    pub(super) fn is_warning_period_ended_by_write(&self, directory: Option<DirectoryId>, sent_at: Timestamp) -> bool {
        // Another write cannot fix what invites these retries: unfinished work, or a malformed result.
        if matches!(self.state, State::RepliedStillRunning | State::SucceededButSdkMayThrow) {
            return false;
        }
        // Only a write from this call's working directory counts. Old journals did not store directories, so a write
        // without one is assumed to match.
        let is_same_directory = directory.is_none_or(|directory| self.is_from_directory(directory));
        is_same_directory && self.client_saw_result_at.is_some_and(|seen_at| seen_at < sent_at)
    }
}
