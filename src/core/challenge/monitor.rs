//! Lets another thread follow a long search, and cancel it.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

/// The result of a cancelled search is incomplete, and must be discarded.
#[derive(Debug, Default)]
pub struct SearchMonitor {
    pub(super) is_cancelled: AtomicBool,
    run_count: AtomicU64,
}

impl SearchMonitor {
    pub fn cancel(&self) {
        self.is_cancelled.store(true, Ordering::Relaxed);
    }

    pub fn is_cancelled(&self) -> bool {
        self.is_cancelled.load(Ordering::Relaxed)
    }

    /// The number of runs that have been simulated so far.
    pub fn run_count(&self) -> u64 {
        self.run_count.load(Ordering::Relaxed)
    }

    pub(super) fn add_runs(&self, runs: u64) {
        self.run_count.fetch_add(runs, Ordering::Relaxed);
    }
}

/// All monitors are equal, so that comparing two challenges ignores the progress of their searches.
impl PartialEq for SearchMonitor {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}
