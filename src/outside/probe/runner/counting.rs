//! Counts effects and attributes them to trials.
//!
//! A count proves something only while it follows the writes. Whenever an effect is missing, and once more at the end,
//! a plain request must therefore raise it by exactly one operation.
//!
//! A *trial* is one experiment of a check, such as a request and its retry. A *plain* request is a new operation, sent
//! once and in full. If one order writes three counted rows, the count's `unit` is 3.

use std::mem;
use std::time::{Duration, Instant};

use tokio::time::sleep;

use super::{POLL_INTERVAL, Runner};
use crate::count::{CountError, CountTool};
use crate::probe::Check;
use crate::probe::observations::Counting;
use crate::probe::progress::Pace;
use crate::probe::target::{CountSource, duration};
use crate::probe::trial::{Role, Trial};

/// The least wait for the very first effect, whose delay is not known yet.
const FIRST_EFFECT_WAIT: Duration = Duration::from_secs(2);
/// The least wait for a later effect that a response has promised.
const EFFECT_WAIT: Duration = Duration::from_millis(500);
/// The least idle time that reveals late effects and other writers.
const IDLE_WAIT: Duration = Duration::from_millis(750);
/// The least delay assumed for a service that answers 202.
const QUEUE_LAG: Duration = Duration::from_millis(50);

#[derive(Default)]
pub(super) struct Meter {
    /// `None` after a failed count, so that its effects are not attributed to a later trial.
    last_count: Option<u64>,
    /// The delay between the first response and its effect.
    first_lag: Duration,
    /// The longest such delay so far.
    lag: Duration,
    /// How long the latest count took.
    count_time: Duration,
}

impl Runner<'_> {
    pub(in crate::probe) const fn is_counting(&self) -> bool {
        matches!(self.observations.counting, Counting::Reliable { .. })
    }

    /// The effects of the trial in progress so far.
    pub(in crate::probe) fn effects(&self) -> Option<u64> {
        self.observations.effects(&self.trial)
    }

    /// Measures how much one operation raises the count, and how late. Call it after the very first request.
    pub(in crate::probe) async fn calibrate_count(&mut self) {
        if self.target.count_source.is_none() {
            return;
        }
        if self.trial.first().status() == Some(202) {
            self.meter.lag = QUEUE_LAG;
        }
        self.observations.counting = Counting::Reliable { unit: 1 };
        self.poll_count(1, FIRST_EFFECT_WAIT).await;
        self.meter.first_lag = self.meter.lag;
        self.settle().await;
        if self.is_counting() {
            self.observations.counting = match self.trial.counted() {
                None | Some(0) => Counting::Blind,
                Some(unit) => Counting::Reliable { unit },
            };
        }
    }

    /// Counts, waiting a limited time until the trial has `expected` effects.
    /// With 0, it counts once and does not wait.
    pub(in crate::probe) async fn await_effects(&mut self, expected: u64) {
        self.poll_count(expected, EFFECT_WAIT + 3 * (self.meter.first_lag + self.observations.latency)).await;
    }

    /// Waits for the effect of a plain, successful request. If it has none, the count has stopped following the writes.
    pub(in crate::probe) async fn require_effect(&mut self) {
        self.await_effects(1).await;
        if self.effects() == Some(0) {
            self.observations.counting = Counting::Stalled;
        }
    }

    async fn poll_count(&mut self, expected: u64, patience: Duration) {
        let Counting::Reliable { unit } = self.observations.counting else { return };
        let start = Instant::now();
        let mut waited = Duration::ZERO;
        while self.count().await.is_some() {
            if self.trial.counted() >= Some(expected.saturating_mul(unit)) {
                self.meter.lag = self.meter.lag.max(waited);
                return;
            }
            if waited >= patience.max(self.quiet_time()) {
                return;
            }
            sleep(POLL_INTERVAL).await;
            waited = start.elapsed();
        }
    }

    /// Counts until a quiet period passes without an effect. A queue may release one duplicate per period.
    pub(in crate::probe) async fn settle(&mut self) {
        const SPARE_PERIODS: usize = 4;
        for _ in 0..self.trial.exchanges.len() + SPARE_PERIODS {
            if !self.is_counting() {
                return;
            }
            sleep(self.quiet_time()).await;
            if self.count().await.unwrap_or(0) == 0 {
                return;
            }
        }
        self.observations.counting = Counting::Noisy;
    }

    /// Waits for effects that come much later than the first one did, and allows for that delay from then on.
    pub(in crate::probe) async fn await_late_effects(&mut self) {
        if self.is_counting() {
            sleep(IDLE_WAIT).await;
            if self.count().await > Some(0) {
                self.meter.lag = self.meter.lag.max(IDLE_WAIT / 2);
            }
        }
    }

    /// Waits for `expected` effects and for any further ones, then files the trial.
    pub(in crate::probe) async fn finish_trial(&mut self, check: Check, expected: u64) {
        let trial = self.close_trial(expected).await;
        let is_short = self.observations.effects(&trial).is_some_and(|effects| effects < expected);
        self.observations.trials.entry(check).or_default().push(trial);
        if is_short {
            self.verify_count().await;
        }
    }

    pub(in crate::probe) async fn close_trial(&mut self, expected: u64) -> Trial {
        self.await_effects(expected).await;
        self.settle().await;
        mem::take(&mut self.trial)
    }

    /// Sends a plain request, which must raise the count by exactly one operation.
    pub(in crate::probe) async fn verify_count(&mut self) {
        // A service that refuses this payload under any new key cannot be asked for another effect.
        if !self.is_counting() || !self.observations.accepts_new_operations() {
            return;
        }
        self.send(Role::Control, &self.target.template.new_request()).await;
        let trial = self.close_trial(1).await;
        if self.is_counting() {
            match self.observations.effects(&trial) {
                Some(1) => {}
                Some(0) | None => self.observations.counting = Counting::Stalled,
                Some(_) => self.observations.counting = Counting::Noisy,
            }
        }
        self.observations.auxiliary.push(trial);
    }

    /// Stays idle briefly. If the count moves meanwhile, effects cannot be attributed to trials.
    pub(in crate::probe) async fn verify_idle(&mut self) {
        if self.is_counting() {
            self.stay_idle(IDLE_WAIT + 2 * self.meter.lag).await;
        }
    }

    /// The same for a given time.
    pub(in crate::probe) async fn stay_idle(&mut self, wait: Duration) {
        sleep(wait).await;
        if !self.is_counting() {
            return;
        }

        let before = self.meter.last_count;
        let has_new_count = self.reset_count().await.is_ok();
        if has_new_count && before.is_some() && self.meter.last_count != before {
            self.observations.counting = Counting::Noisy;
        }
    }

    /// The times that have been measured so far. `None` before the first response.
    pub(in crate::probe) fn pace(&self) -> Option<Pace> {
        let count = if self.is_counting() { self.quiet_time() + 3 * self.meter.count_time } else { Duration::ZERO };
        (!self.observations.trials.is_empty()).then_some(Pace { response: self.observations.latency, count })
    }

    /// How long the count must stay still before no further effect is expected.
    fn quiet_time(&self) -> Duration {
        self.target.options.settle.map_or(POLL_INTERVAL + 2 * self.meter.lag, duration)
    }

    /// The count as `--other-user` sees it, if `--count` is sent with the user's own credentials.
    pub(in crate::probe) async fn count_as_other_user(&self) -> Option<u64> {
        let Some(CountSource::Counter(counter)) = &self.target.count_source else { return None };
        if self.target.options.count.is_none() || !self.target.options.count_headers.is_empty() {
            return None;
        }
        counter.count_as(&self.target.other_user).await.ok()
    }

    /// Takes a new baseline without attributing the change to a request.
    pub(in crate::probe) async fn reset_count(&mut self) -> Result<(), CountError> {
        let start = Instant::now();
        let count = match &self.target.count_source {
            None => return Ok(()),
            Some(CountSource::Counter(counter)) => counter.count().await,
            Some(CountSource::Tool(tool)) => {
                let pointer = self.target.options.pointer.as_deref().unwrap_or_default();
                match self.transport.count(&self.target.template.new_request(), tool).await {
                    Ok(response) => {
                        CountTool::read(&response, pointer).map_err(|error| CountError::Failed(tool.error(&error)))
                    }
                    Err(error) => Err(CountError::Failed(tool.error(&error))),
                }
            }
        };
        self.meter.count_time = start.elapsed();
        self.meter.last_count = count.as_ref().ok().copied();
        count.map(drop)
    }

    /// Adds the increase of the count to the latest exchange, and returns it.
    /// `None` if this count or the one before it failed, or if the count fell.
    async fn count(&mut self) -> Option<u64> {
        let before = self.meter.last_count;
        if let Err(error) = self.reset_count().await {
            self.trial.problem.get_or_insert(self.target.redactor.text(&format!("the count failed: {error}")));
            return None;
        }
        let Some(before) = before else {
            self.trial.problem.get_or_insert("the count before this check failed; check --count".to_owned());
            return None;
        };
        let Some(increase) = self.meter.last_count?.checked_sub(before) else {
            self.observations.counting = Counting::Noisy;
            return None;
        };
        *self.trial.exchanges.last_mut()?.counted.get_or_insert(0) += increase;
        Some(increase)
    }
}
