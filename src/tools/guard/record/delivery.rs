//! The guard's reply to a call has reached the client. This file records two facts, by which the guard later tells a
//! retry from a new write. Has the client *seen* a clear result? And does the reply invite a retry, and so start a
//! [warning period](crate::guard)? For a call that sends an email:
//!
//! | The reply | Seen | Period | An identical request | A reworded request |
//! |---|---|---|---|---|
//! | "Sent" | Yes | No | is a second email | is sent |
//! | "Sent", after the client's timeout | Yes | Yes | gets a warning in the period | is sent |
//! | "Sent", too slowly for some clients | Yes | Yes | gets a warning in the period | is sent |
//! | "Disk full", perhaps after the effect | Yes | Yes | gets a warning in the period | is sent |
//! | "Function failed" | Yes | Yes | gets a warning until a write succeeds | gets a warning in the period |
//! | "Error executing tool" | No | Yes | gets a warning at any time | gets a warning in the period |

use super::{DirectoryId, END_OF_TIME, Record, SECOND, State, Timestamp};
use crate::guard::tool_kind::ToolKind;

const WARNING_PERIOD: i64 = 600 * SECOND;

/// Whether the client may have timed out before a reply, without saying so.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(in crate::guard) enum ReplyTiming {
    InTime,
    /// It came before the presumed timeout, but after a shorter one that is common with the client's SDK.
    Slow,
    /// It came after the client's presumed timeout.
    Late,
}

impl Record {
    /// Records that a reply, which describes `delivered_state`, reached the client.
    pub(super) fn note_reply_delivered(&mut self, delivered_state: State, timing: ReplyTiming, at: Timestamp) {
        // Whatever the reply says, its request no longer waits.
        self.close_request();

        // The state can change while the reply is on its way. For example, a person may confirm that the email went
        // out, which makes the state `Applied`. The reply "sent" is then still current, but "disk full" is not.
        let is_confirmed_success = delivered_state.is_success() && self.state == State::Applied;
        let is_reply_current = delivered_state == self.state || is_confirmed_success;
        if !is_reply_current {
            return;
        }
        self.was_cancelled_by_sdk = false;

        match self.state {
            // A success invites a retry only if the client may already have timed out.
            State::Succeeded | State::Applied => {
                self.client_saw_result_at = Some(at);
                self.warning_period_ends_at = (timing != ReplyTiming::InTime).then_some(at + WARNING_PERIOD);
            }
            // These results are clear, but invite a retry: "disk full", a malformed success on which the client's SDK
            // may throw, and "Still running". A vague error is recorded like "disk full", so that a later write can end
            // its period.
            State::Failed | State::SucceededButSdkMayThrow | State::RepliedStillRunning | State::VagueError => {
                self.client_saw_result_at = Some(at);
                self.warning_period_ends_at = Some(at + WARNING_PERIOD);
            }
            // These replies may hide a timeout: "Error executing tool", and a result such as "Log: request timed out".
            // The client still does not know what happened, so the result does not count as seen.
            State::ErrorWithoutCause | State::ReadsLikeTimeout => {
                self.warning_period_ends_at = Some(at + WARNING_PERIOD);
            }
            // In the other states, the reply makes no difference to a retry. For example, a retry is safe after
            // "invalid arguments" (`Rejected`), and needs a person if the server died (`Unknown`).
            _ => {}
        }
        self.is_repeat_of_slow_call &= self.client_saw_success_late() && timing == ReplyTiming::Slow;
    }

    pub(in crate::guard) const fn has_client_seen_result(&self) -> bool {
        self.client_saw_result_at.is_some()
    }

    /// Whether a success reached the client [slowly or late](ReplyTiming), and its warning period was not called off.
    pub(in crate::guard) const fn client_saw_success_late(&self) -> bool {
        // A success gets a warning period only if it was late.
        let is_success = matches!(self.state, State::Succeeded | State::Applied);
        is_success && self.has_client_seen_result() && self.warning_period_ends_at.is_some()
    }

    /// When the reply reached the client, even if it was too unclear to count as a seen result.
    pub(in crate::guard) fn reply_delivered_at(&self) -> Option<Timestamp> {
        self.client_saw_result_at.or(self.warning_period_ends_at.map(|end| end - WARNING_PERIOD))
    }

    /// Whether the client has seen a vague error, and a write that may have fixed its cause has succeeded since.
    pub(in crate::guard) fn may_vague_error_be_fixed(&self) -> bool {
        self.state == State::VagueError && self.has_client_seen_result() && self.warning_period_ends_at.is_none()
    }

    /// Until when a request with other arguments may be a rewording of this call, whatever warnings were given.
    pub(in crate::guard) fn rewording_suspected_until(&self) -> Timestamp {
        // After a vague error, a later write ends the warning period only for repeats.
        let period = if self.state.may_hide_timeout() { WARNING_PERIOD } else { 0 };
        self.reply_delivered_at().map_or(END_OF_TIME, |at| at + period)
    }

    /// Makes an identical request count as a retry again.
    pub(super) const fn mark_result_unseen_by_client(&mut self) {
        self.client_saw_result_at = None;
        self.warning_period_ends_at = None;
    }

    /// Whether another write's success ends this call's warning period early, because it may have fixed the error.
    ///
    /// A late success is treated like an error here, because the model may have seen only a timeout.
    pub(super) fn is_warning_period_ended_by_write(
        &self,
        write_directory: DirectoryId,
        write_sent_at: Timestamp,
        write_kind: ToolKind,
    ) -> bool {
        // Another write cannot fix unfinished work or a malformed result.
        if matches!(self.state, State::RepliedStillRunning | State::SucceededButSdkMayThrow) {
            return false;
        }
        // A model often looks something up before it retries. That fixes nothing, and must not let a creation through
        // unless its error was an ordinary one.
        if write_kind == ToolKind::Reads
            && self.state != State::Failed
            && ToolKind::of_name(&self.tool) == ToolKind::Creates
        {
            return false;
        }
        // A write that was sent before the client saw the error cannot be the client's fix for it.
        let was_sent_after_result = self.client_saw_result_at.is_some_and(|seen_at| seen_at < write_sent_at);
        self.is_from_directory(write_directory) && was_sent_after_result
    }
}
