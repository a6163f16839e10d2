//! The time limits that a busy machine can exceed although nothing is wrong. They are values instead of constants, so
//! that the lab's own tests can keep them out of reach. No option changes them.

use std::time::Duration;

#[derive(Clone, Copy, Debug)]
pub struct TimeLimits {
    /// A half-close follows its request within this time. A later end of file means that the client has timed out.
    pub half_close: Duration,
    /// If counting delays a response by this much, a client with a short timeout may notice.
    pub slow_count: Duration,
    /// How long an HTTP upstream may take to respond once its run is ending.
    pub in_flight: Duration,
    /// How long a client, or an MCP server on standard input and output, has to exit before it is killed.
    pub exit: Duration,
}

impl Default for TimeLimits {
    fn default() -> Self {
        Self {
            half_close: Duration::from_millis(100),
            slow_count: Duration::from_millis(200),
            in_flight: Duration::from_secs(30),
            exit: Duration::from_secs(2),
        }
    }
}
