//! The settings of one running guard, and the time limits that follow from its client's timeout.

use crate::guard::decision::SafetyOptions;
use crate::guard::record::{Client, SECOND, Timestamp};

/// Once the client stops waiting, the server has this multiple of the client's timeout to respond, or at least
/// `OVERDUE_MIN`.
const OVERDUE_FACTOR: i64 = 10;
const OVERDUE_MIN: i64 = 10 * SECOND;
/// How long a request waits for the end of another call. The shortest default timeout of a known client is 5 s.
const WAIT_MAX: i64 = 4 * SECOND;
/// How long a request waits for a call that is still awaited on another server. The proxy's next look at the journal
/// may take another 0.1 s, which makes 1 s.
const FAILOVER_WAIT_MAX: i64 = 9 * SECOND / 10;
/// Just under the timeout of 5 s, at which version 1 of the Python SDK cancels nothing.
pub(super) const EARLY_TIMEOUT: i64 = 4 * SECOND + SECOND / 2;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(in crate::guard) struct Settings {
    pub(in crate::guard) client: Client,
    pub(in crate::guard) safety: SafetyOptions,
    pub(in crate::guard) client_timeout_micros: i64,
    /// Whether to assume that the client still reads a reply that comes after `client_timeout_micros`, as long as it
    /// has not cancelled the request. If this is false, the journal does not record such a reply as delivered.
    pub(in crate::guard) assumes_late_replies_are_read: bool,
}

impl Settings {
    /// When to stop expecting the server's response, if the client stops waiting at `now`. With a client timeout of
    /// 60 s, that is 10 minutes later.
    pub(in crate::guard) fn response_overdue_at(&self, now: Timestamp) -> Timestamp {
        now + (OVERDUE_FACTOR * self.client_timeout_micros).max(OVERDUE_MIN)
    }

    /// How long a request may wait for another call to end, before it gets a warning instead. The wait ends well before
    /// the client's timeout, because a warning is of no use after that.
    pub(in crate::guard) fn wait_max_micros(&self) -> i64 {
        WAIT_MAX.min(self.client_timeout_micros / 2)
    }

    /// How long a request may wait to learn whether the client has given up on the same call to another server.
    pub(super) fn failover_wait_max_micros(&self) -> i64 {
        FAILOVER_WAIT_MAX.min(self.wait_max_micros())
    }
}
