//! Records whether a call's result has reached the client, and whether that result invites a retry.
//!
//! Suppose that a call sends an email. Until the client has *seen* the result, an identical request counts
//! as a retry. A client that has read "sent" and calls again wants a second email.
//!
//! But a client that reads an error and calls again is retrying, although the first email may have gone out. So an
//! error starts a *warning period* of 10 minutes, in which the guard is more suspicious:
//!
//! | The client reads | An identical request gets a warning | A reworded request gets a warning |
//! |---|---|---|
//! | "sent" | Never | Never |
//! | "sent", but only after its timeout | During the period | Never |
//! | A clear error: "disk full" | During the period | Never |
//! | A vague error: "Error executing tool" | During and after the period | During the period |
//!
//! A vague error does not say what happened, so it never counts as seen.
//!
//! A later write can end the period early. If "empty trash" succeeds after "disk full", the email may be repeated
//! without a warning.

use super::{DirectoryId, Record, SECOND, State, Timestamp};

const WARNING_PERIOD: i64 = 600 * SECOND;

impl Record {
    /// Records that a reply, which describes `delivered_state`, reached the client. The reply `is_late` if it came
    /// after the client's presumed timeout.
    pub(super) fn note_reply_delivered(&mut self, delivered_state: State, is_late: bool, at: Timestamp) {
        // The client's request is no longer waiting.
        self.close_request();

        // The state can change while the reply is on its way. For example, a person may confirm that the email went
        // out, which makes the state `Applied`. The reply "sent" is then still current, but "disk full" is not.
        let is_confirmed_success = delivered_state.is_success() && self.state == State::Applied;
        let is_reply_current = delivered_state == self.state || is_confirmed_success;
        if !is_reply_current {
            return;
        }

        match self.state {
            // A success invites a retry only if the client may already have timed out.
            State::Succeeded | State::Applied => {
                self.client_saw_result_at = Some(at);
                self.warning_period_ends_at = if is_late { Some(at + WARNING_PERIOD) } else { None };
            }
            // These results are clear, but invite a retry: "disk full", a malformed success on which the client's SDK
            // may throw, and "Still running".
            State::Failed | State::SucceededButSdkMayThrow | State::RepliedStillRunning => {
                self.client_saw_result_at = Some(at);
                self.warning_period_ends_at = Some(at + WARNING_PERIOD);
            }
            // These replies are vague: "Error executing tool", and an ordinary result such as "Log: request timed out".
            // The client still does not know what happened, so the result does not count as seen.
            State::ErrorWithoutCause | State::ReadsLikeTimeout => {
                self.warning_period_ends_at = Some(at + WARNING_PERIOD);
            }
            // In the other states, the reply makes no difference to a retry. For example, a retry is safe after
            // "invalid arguments" (`Rejected`), and needs a person if the server died (`Unknown`).
            _ => {}
        }
    }

    /// Whether a success reached the client only after its presumed timeout, and is still marked as late.
    pub(in crate::guard) fn client_saw_success_late(&self) -> bool {
        // A success gets a warning period only if it was late, so that period serves as the mark.
        self.state == State::Succeeded && self.has_client_seen_result() && self.warning_period_ends_at.is_some()
    }

    /// Makes an identical request count as a retry again.
    pub(super) const fn mark_result_unseen_by_client(&mut self) {
        self.client_saw_result_at = None;
        self.warning_period_ends_at = None;
    }

    /// Whether another write's success ends this call's warning period early, because it may have fixed the error. For
    /// example, "write file" fails and "create folder" succeeds, so repeating "write file" needs no warning.
    pub(super) fn is_warning_period_ended_by_write(
        &self,
        write_directory: Option<DirectoryId>,
        write_sent_at: Timestamp,
    ) -> bool {
        // Another write cannot fix unfinished work or a malformed result.
        if matches!(self.state, State::RepliedStillRunning | State::SucceededButSdkMayThrow) {
            return false;
        }
        // Only a write from this call's working directory counts. Old journals did not store directories, so a write
        // without one is assumed to match.
        let is_same_directory = write_directory.is_none_or(|directory| self.is_from_directory(directory));
        let was_sent_after_result = self.client_saw_result_at.is_some_and(|seen_at| seen_at < write_sent_at);
        is_same_directory && was_sent_after_result
    }
}
