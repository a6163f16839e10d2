//! Is a client still waiting for a call's result? The guard's record of the call tracks only its latest request.
//!
//! Some clients time out without telling the guard, so each request has a presumed deadline. For example, a request
//! arrives at 0 s, with a deadline at 59 s. At 70 s, the call is no longer *awaited*. But the request is still *open*,
//! and will get its reply, because the client may be more patient than the guard presumes.

use super::{GuardProcessId, LONG_AGO, Record, Timestamp};

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(in crate::guard) enum RequestStatus {
    Open {
        client_deadline: Timestamp,
    },
    /// The request was answered or cancelled, or its client has disconnected.
    #[default]
    Closed,
}

impl RequestStatus {
    /// The journal stores a closed request as a deadline of [`LONG_AGO`]. The request of a disconnected client gets
    /// the same deadline, and so counts as closed too.
    pub(in crate::guard) const fn from_deadline(client_deadline: Timestamp) -> Self {
        if client_deadline == LONG_AGO { Self::Closed } else { Self::Open { client_deadline } }
    }

    pub(in crate::guard) const fn deadline(self) -> Timestamp {
        match self {
            Self::Open { client_deadline } => client_deadline,
            Self::Closed => LONG_AGO,
        }
    }
}

impl Record {
    /// Makes a new request the one that waits for the result.
    pub(in crate::guard) const fn begin_request(&mut self, process: GuardProcessId, deadline: Timestamp) {
        self.latest_request_process = process;
        self.latest_request_number += 1;
        self.latest_request_status = RequestStatus::from_deadline(deadline);
        self.mark_result_unseen_by_client();
    }

    pub(in crate::guard) const fn has_open_request(&self) -> bool {
        matches!(self.latest_request_status, RequestStatus::Open { .. })
    }

    pub(super) const fn close_request(&mut self) {
        self.latest_request_status = RequestStatus::Closed;
    }

    /// Whether the client is still waiting for the result, and has not reached its timeout.
    pub(in crate::guard) fn is_awaited_by_client(
        &self,
        now: Timestamp,
        is_alive: impl Fn(GuardProcessId) -> bool,
    ) -> bool {
        now < self.latest_request_status.deadline() && is_alive(self.latest_request_process)
    }
}
