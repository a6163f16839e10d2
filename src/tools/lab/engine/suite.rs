//! What the engine remembers about a test suite from one run to the next.
//!
//! A suite drives one lab through its *control API*. Each test resets the lab, which starts a new run, sends its
//! requests, and then reads the run's result.

mod overlap;

use std::num::NonZeroU32;
use std::sync::Arc;

pub(in crate::lab) use self::overlap::{OverlapDetector, TrafficState};
use super::{Engine, Setup};

/// The control API's state for one execution of the test command.
#[derive(Clone, Default)]
pub(in crate::lab) struct Suite {
    /// The setup from the command line, which a reset restores. `None` until the API is used.
    pub original_setup: Option<Arc<Setup>>,
    /// The state of the run when its result was last read.
    pub progress_at_last_read: Option<RunProgress>,
    /// Whether any earlier run had a request, or had its result read.
    pub has_tested: bool,
    /// The first failure among the runs whose result no test has read.
    pub earlier_unread_failure: Option<String>,
    /// Whether one of those runs had a duplicate.
    pub has_earlier_unread_duplicate: bool,
    /// The number of effects that the current test intends, if it has said so.
    pub expected_effects: Option<NonZeroU32>,
    /// Detects tests that use the lab at the same time.
    pub overlap_detector: OverlapDetector,
    /// Whether the test command exited with status 0, once it has exited.
    pub command_succeeded: Option<bool>,
}

impl Suite {
    /// Whether the control API has been used.
    pub(in crate::lab) const fn is_active(&self) -> bool {
        self.original_setup.is_some()
    }
}

/// How far the lab has got: the number of the run, and how many write requests that run has had.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::lab) struct RunProgress {
    pub run_number: u32,
    pub call_count: usize,
}

impl RunProgress {
    pub(in crate::lab) fn of(engine: &Engine) -> Self {
        engine.inspect_run(|run_number, simulator, _| Self { run_number, call_count: simulator.calls() })
    }
}
