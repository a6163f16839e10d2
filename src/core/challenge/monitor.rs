//! Lets another thread follow a long search, and cancel it.

use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

/// The result of a cancelled search is incomplete, and must be discarded.
#[derive(Debug, Default)]
pub struct Monitor {
    pub(super) is_cancelled: AtomicBool,
    runs: AtomicU64,
}

impl Monitor {
    pub fn cancel(&self) {
        self.is_cancelled.store(true, Ordering::Relaxed);
    }

    pub fn is_cancelled(&self) -> bool {
        self.is_cancelled.load(Ordering::Relaxed)
    }

    /// The number of runs that have been simulated so far.
    pub fn runs(&self) -> u64 {
        self.runs.load(Ordering::Relaxed)
    }

    pub(super) fn add_runs(&self, runs: u64) {
        self.runs.fetch_add(runs, Ordering::Relaxed);
    }
}

/// All monitors are equal, so that comparing two challenges ignores the progress of their searches.
impl PartialEq for Monitor {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}
