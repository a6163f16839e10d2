//! How far a run has come, and how long it will still take.

use std::cell::{Cell, RefCell};
use std::time::{Duration, Instant};

use super::Check;
use super::target::{Target, duration};

/// The final test of the count, apart from its one request.
const ENDING: Duration = Duration::from_secs(1);

/// The state of a running probe.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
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

/// What one response and one wait for the count take.
#[derive(Clone, Copy)]
pub(super) struct Pace {
    pub(super) response: Duration,
    pub(super) count: Duration,
}

#[derive(Clone, Copy)]
struct Running {
    progress: Progress,
    /// When this check should end, and the time of all later ones.
    estimate: Option<(Instant, Duration)>,
}

/// Reports progress when a check begins, and on request.
pub(super) struct Tracker<'a> {
    report: RefCell<&'a mut dyn FnMut(Progress)>,
    running: Cell<Option<Running>>,
}

impl<'a> Tracker<'a> {
    pub(super) fn new(report: &'a mut dyn FnMut(Progress)) -> Self {
        Self { report: RefCell::new(report), running: Cell::new(None) }
    }

    pub(super) fn begin(&self, check: Check, target: &Target, pace: Option<Pace>) {
        let number = target.checks().take_while(|earlier| *earlier != check).count() + 1;
        let estimate = pace.map(|pace| {
            let later: Duration = target.checks().skip(number).map(|check| time(check, target, pace)).sum();
            (Instant::now() + time(check, target, pace), later + pace.response + ENDING)
        });
        let progress = Progress { check, number, total: target.checks().count(), remaining: None };
        self.running.set(Some(Running { progress, estimate }));
        self.report();
    }

    pub(super) fn report(&self) {
        if let Some(Running { progress, estimate }) = self.running.get() {
            let remaining = estimate.map(|(end, later)| end.saturating_duration_since(Instant::now()) + later);
            self.report.borrow_mut()(Progress { remaining, ..progress });
        }
    }
}

fn time(check: Check, target: &Target, pace: Pace) -> Duration {
    let (responses, counts) = check.typical_cost();
    let wait = match target.options.retention {
        Some(retention) if check == Check::Retention => duration(retention),
        _ => Duration::ZERO,
    };
    pace.response * responses + pace.count * counts + wait
}
