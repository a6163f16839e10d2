//! A person presses Stop in their MCP client. That ends a running call, unless another client may want its result.
//!
//! Each client has its own guard process, and usually only one guard is involved. But suppose that guard A has sent an
//! email, and guard B then gets an identical request, which waits for the same result:
//!
//! | Stop is pressed at | The call goes on if |
//! |---|---|
//! | A, which sent the call | B's request is still open |
//! | B, which has the latest request | No client has given up so far, so A's client is presumably still waiting |

use super::{GuardProcessId, Record, State};

impl Record {
    pub(super) fn is_ended_by_stop(&self, stopping_guard: GuardProcessId) -> bool {
        let other_requester_waits = self.latest_request_process != stopping_guard && self.has_open_request();
        let other_sender_waits = self.sending_process != stopping_guard && !self.client_may_have_given_up;
        self.state == State::Running && !other_requester_waits && !other_sender_waits
    }

    pub(super) fn stop(&mut self) {
        self.state = State::Stopped;
        // No warning so far has said that the call was stopped, so the next repeat needs a new one.
        self.forget_repeat_warnings();
    }
}
