//! Tells a [copy](crate::guard) from a retry, and tracks the copies that wait for a call.
//!
//! For example, a client sends a queue's `pop` twice at one moment. The first request becomes call 7, and the second
//! waits for it:
//!
//! | The first request | The second request gets |
//! |---|---|
//! | gets "item 1" | a warning, because "item 1" would stand for a second item that was never taken |
//! | is cancelled, or its client disconnects | "item 1", which no other request has received |

use super::{END_OF_TIME, GuardProcessId, Record, SECOND, State, Timestamp};

/// No client times out and retries this soon after its first request.
const COPY_PERIOD: i64 = SECOND;

impl Record {
    /// Whether an identical request that arrived at this time is too early to be a retry.
    pub(in crate::guard) fn is_too_early_for_retry(&self, arrived_at: Timestamp) -> bool {
        // The call is a retry itself, as after a person has found no effect, and so are the requests beside it.
        let is_call_a_retry = self.latest_send_number > 1 && self.client_may_have_given_up;
        let had_client_timed_out = self.has_open_request() && self.latest_request_status.deadline() <= arrived_at;
        arrived_at < self.requested_at + COPY_PERIOD && !is_call_a_retry && !had_client_timed_out
    }

    /// Whether a request was cancelled, or its client has left, before it had the result. A presumed timeout does not
    /// count, because the client may still be waiting.
    pub(in crate::guard) fn has_lost_its_request(&self, is_alive: impl Fn(GuardProcessId) -> bool) -> bool {
        // The server gets a time limit only after a request was lost, and the limit stays if a retry takes its place.
        if self.response_overdue_at != END_OF_TIME {
            return true;
        }
        let has_recipient = self.has_open_request() && is_alive(self.latest_request_process);
        !has_recipient && self.reply_delivered_at().is_none()
    }

    /// A copy in the guard `process` no longer waits.
    pub(super) fn note_copy_left(&mut self, process: GuardProcessId, response_overdue_at: Timestamp) {
        self.waiting_copy_process.take_if(|waiting| *waiting == process);
        // Until the first request has its result, the copy's client may retry in other words.
        self.client_may_have_given_up |= self.reply_delivered_at().is_none();
        if self.state == State::Running && !self.has_open_request() {
            self.response_overdue_at = self.response_overdue_at.min(response_overdue_at);
        }
    }
}
