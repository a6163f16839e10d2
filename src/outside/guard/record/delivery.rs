//! Records whether a call's result has reached the client, and whether that result invites a retry.
//!
//! A client that reads "sent" and calls again wants a second email. A client that reads an error and calls again is
//! retrying, although the first email may have gone out. So such a reply starts a *warning period*, which ends at
//! `warn_until`. In that period, the guard answers a possible retry with a warning, and sends it if the client tries
//! again.
//!
//! Outside that period, an identical request is a new write if the result counts as *seen*, or the call had no effect.
//!
//! | The reply | Its state | Sets `seen_at` | Sets `warn_until` |
//! |---|---|---|---|
//! | A success, in time | `has_result` | Yes | No |
//! | A success after the client's presumed timeout (`is_late`) | `has_result` | Yes | Yes |
//! | An ordinary error, a success on which an SDK may throw, or "still running" | `has_result` | Yes | Yes |
//! | "Error executing tool send", which names no cause | `may_hide_timeout` | No | Yes |
//! | A rejection, which had no effect, or an explicit "timed out", which a person must check | Neither | No | No |

use super::{DirectoryId, Record, SECOND, State, Timestamp};

const WARNING_PERIOD: i64 = 600 * SECOND;

impl Record {
    /// Records that a reply, which describes `delivered_state`, reached the client.
    pub(super) fn deliver(&mut self, delivered_state: State, is_late: bool, at: Timestamp) {
        self.close_request();

        // If the state has changed while the reply was on its way, the client has not seen the current result. The
        // exception is a success that a person has merely confirmed (`Applied`).
        let is_confirmed_success = delivered_state.is_success() && self.state == State::Applied;
        let is_reply_current = delivered_state == self.state || is_confirmed_success;
        if !is_reply_current {
            return;
        }

        if self.state.has_result() {
            self.seen_at = Some(at);
            let may_cause_retry = is_late
                || matches!(self.state, State::Failed | State::SucceededButSdkMayThrow | State::RepliedStillRunning);
            self.warn_until = if may_cause_retry { Some(at + WARNING_PERIOD) } else { None };
        } else if self.state.may_hide_timeout() {
            self.warn_until = Some(at + WARNING_PERIOD);
        }
    }

    /// Makes an identical request count as a retry again.
    pub(super) const fn mark_result_unseen(&mut self) {
        self.seen_at = None;
        self.warn_until = None;
    }

    /// Whether a successful write, sent after the client saw this call's result, ends the warning period. For example,
    /// "write file" fails and "create folder" succeeds, so repeating the first call needs no warning.
    pub(super) fn is_warning_period_ended_by_write(&self, directory: Option<DirectoryId>, sent_at: Timestamp) -> bool {
        // These calls did not fail, so there was no cause for the write to fix.
        if matches!(self.state, State::RepliedStillRunning | State::SucceededButSdkMayThrow) {
            return false;
        }
        // An old journal did not store the write's working directory.
        let is_same_directory = directory.is_none_or(|directory| self.is_from_directory(directory));
        is_same_directory && self.seen_at.is_some_and(|seen_at| seen_at < sent_at)
    }
}
