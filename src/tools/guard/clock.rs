//! The guard's source of time. The caller passes it in, so that a test's result need not depend on the machine's speed.

use std::fmt::Debug;
use std::time::{Duration, UNIX_EPOCH};

use super::record::Timestamp;

/// All guards of a journal compare their times, so they must read the same clock.
pub trait Clock: Debug + Sync {
    /// Microseconds since the Unix epoch. The guard tells the order of events from their times.
    fn now(&self) -> Timestamp;

    /// How much real time to allow for a wait that is meant to end after `limit`, such as that for the server's exit.
    fn timeout(&self, limit: Duration) -> Duration;
}

#[derive(Clone, Copy, Debug)]
pub struct SystemClock;

impl Clock for SystemClock {
    fn now(&self) -> Timestamp {
        UNIX_EPOCH.elapsed().unwrap_or_default().as_micros().try_into().unwrap_or_default()
    }

    fn timeout(&self, limit: Duration) -> Duration {
        limit
    }
}
