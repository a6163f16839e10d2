//! Detects tests that use one lab at the same time.
//!
//! A test is *open* from the moment that it resets the lab until it reads its result. Each reset starts a new run.
//! A second reset alone does not prove an overlap, because a test need not read its result. While an earlier test is
//! still open, each of these is a sign of overlap:
//!
//! - A run's result is read twice. Overlapping tests always end this way, because both read the latest run.
//! - A result is read although no request has arrived, or while a client is waiting.
//! - A reset comes while a client is waiting, or after a failed request whose retry would arrive in the next run.

use retryscope_core::sim::live::LiveSimulator;
use retryscope_core::trace::{EventKind, Payload, Response};

#[derive(Clone, Default)]
pub(in crate::lab) struct OverlapDetector {
    open_tests: u32,
    /// Whether the current run began while another test was open.
    began_during_open_test: bool,
    /// Whether the current run's result was read since its last fault was added.
    was_result_read: bool,
    is_detected: bool,
}

/// The state of a run's requests when a test resets the lab or reads the result.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::lab) enum TrafficState {
    NoRequests,
    /// A client still waits for a response.
    Waiting,
    /// The last request failed for its client.
    MayRetry,
    Complete,
}

impl TrafficState {
    pub(in crate::lab) fn of(simulator: &LiveSimulator) -> Self {
        if simulator.calls() == 0 {
            return Self::NoRequests;
        }
        if simulator.waiting() > 0 {
            return Self::Waiting;
        }
        let trace = simulator.trace();
        let last_ending = trace.events().iter().rev().find_map(|event| match event.what {
            EventKind::TimedOut { .. } => Some(Self::MayRetry),
            EventKind::Arrived(id) => match trace.message(id).payload {
                Payload::Response { answer: Response::Success { .. }, .. } => Some(Self::Complete),
                Payload::Response { .. } => Some(Self::MayRetry),
                _ => None,
            },
            _ => None,
        });
        last_ending.unwrap_or(Self::Complete)
    }
}

impl OverlapDetector {
    pub(in crate::lab) const fn is_detected(&self) -> bool {
        self.is_detected
    }

    pub(in crate::lab) fn record_reset(&mut self, traffic: TrafficState) {
        self.began_during_open_test = self.open_tests > 0;
        let interrupts_client = matches!(traffic, TrafficState::Waiting | TrafficState::MayRetry);
        if self.began_during_open_test && interrupts_client {
            self.is_detected = true;
        }

        self.open_tests = self.open_tests.saturating_add(1);
        self.was_result_read = false;
    }

    /// A test that adds another fault to its run may read the result again.
    pub(in crate::lab) const fn record_fault_added(&mut self) {
        self.was_result_read = false;
    }

    /// Records that a test reads the result. Returns whether that result may belong to another test.
    pub(in crate::lab) fn record_result(&mut self, traffic: TrafficState) -> bool {
        let is_read_too_early = matches!(traffic, TrafficState::NoRequests | TrafficState::Waiting);
        let is_suspect = self.was_result_read || is_read_too_early;
        // Once every test has ended, a further read cannot come from an overlapping test.
        if self.began_during_open_test && self.open_tests > 0 && is_suspect {
            self.is_detected = true;
        }

        self.open_tests = self.open_tests.saturating_sub(1);
        self.was_result_read = true;
        // After one detection, no run that began during an open test is trusted.
        self.began_during_open_test && self.is_detected
    }
}
