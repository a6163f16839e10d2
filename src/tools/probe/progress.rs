//! How far a probe has come, and how long it will still take.
//!
//! The probe runs one [check](crate::probe) after another.

use std::cell::{Cell, RefCell};
use std::time::Duration;

use tokio::time::Instant;

use super::Check;
use super::target::{Target, std_duration};

/// After the last check, the probe sends nothing for about this long, to verify that the service's number of effects
/// does not rise by itself. One more request then verifies that a write does raise the number.
const FINAL_IDLE_TIME: Duration = Duration::from_secs(1);

/// The state of a running probe.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Progress {
    /// The running check.
    pub check: Check,
    /// Its position, from 1.
    pub number: usize,
    /// The number of checks that send requests.
    pub total: usize,
    /// The estimated time left, if the service is correct. `None` until its response time is known.
    pub remaining: Option<Duration>,
}

/// The service's measured speed.
#[derive(Clone, Copy)]
pub(super) struct Pace {
    /// The time from a request to its response.
    pub(super) response_time: Duration,
    /// The time that it takes to count one trial's effects, including the wait for late ones.
    pub(super) counting_time: Duration,
}

#[derive(Clone, Copy)]
struct RunningCheck {
    progress: Progress,
    estimate: Option<Estimate>,
}

#[derive(Clone, Copy)]
struct Estimate {
    check_ends_at: Instant,
    time_after_check: Duration,
}

impl Estimate {
    fn remaining(self) -> Duration {
        self.check_ends_at.saturating_duration_since(Instant::now()) + self.time_after_check
    }
}

/// Reports progress when a check begins, and on request.
pub(super) struct ProgressTracker<'a> {
    callback: RefCell<&'a mut dyn FnMut(Progress)>,
    running: Cell<Option<RunningCheck>>,
}

impl<'a> ProgressTracker<'a> {
    pub(super) fn new(callback: &'a mut dyn FnMut(Progress)) -> Self {
        Self { callback: RefCell::new(callback), running: Cell::new(None) }
    }

    pub(super) fn begin(&self, check: Check, target: &Target, pace: Option<Pace>) {
        let number = target.checks().take_while(|earlier| *earlier != check).count() + 1;
        let estimate = pace.map(|pace| {
            let later_checks: Duration =
                target.checks().skip(number).map(|check| estimated_time(check, target, pace)).sum();
            let final_verification = FINAL_IDLE_TIME + pace.response_time;
            Estimate {
                check_ends_at: Instant::now() + estimated_time(check, target, pace),
                time_after_check: later_checks + final_verification,
            }
        });
        // `report` fills in `remaining`, which changes as time passes.
        let progress = Progress { check, number, total: target.checks().count(), remaining: None };
        self.running.set(Some(RunningCheck { progress, estimate }));
        self.report();
    }

    pub(super) fn report(&self) {
        if let Some(RunningCheck { progress, estimate }) = self.running.get() {
            let remaining = estimate.map(Estimate::remaining);
            self.callback.borrow_mut()(Progress { remaining, ..progress });
        }
    }
}

fn estimated_time(check: Check, target: &Target, pace: Pace) -> Duration {
    let cost = check.typical_cost();
    let wait = match target.options.retention {
        Some(retention) if check == Check::Retention => std_duration(retention),
        _ => Duration::ZERO,
    };
    pace.response_time * cost.round_trips + pace.counting_time * cost.waits_for_effect_count + wait
}
