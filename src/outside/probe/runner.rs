//! The steps that checks are made of: send, retry and count.

use std::sync::Arc;
use std::time::{Duration, Instant};

use tokio::sync::Barrier;
use tokio::task::JoinSet;
use tokio::time::sleep;

use super::catalog::{COPIES, RETRIES};
use super::target::{Target, duration};
use super::template::Request;
use super::trial::{Counting, Ending, Exchange, Observations, Role, Trial};
use super::wire::{self, Delivery, Transfer};
use super::{Check, Error};

pub(super) const POLL_INTERVAL: Duration = Duration::from_millis(25);
/// The least wait for the very first effect, whose delay is not known yet.
const FIRST_EFFECT_WAIT: Duration = Duration::from_secs(2);
/// The least wait for a later effect that a response has promised.
const EFFECT_WAIT: Duration = Duration::from_millis(500);
/// The least wait for all simultaneous copies to connect.
const BARRIER_WAIT: Duration = Duration::from_millis(200);
/// The least delay assumed for a service that answers 202.
const QUEUE_LAG: Duration = Duration::from_millis(50);

pub(super) struct Runner<'a> {
    pub(super) target: &'a Target,
    pub(super) observations: Observations,
    /// The trial in progress.
    pub(super) trial: Trial,
    started: Instant,
    /// `None` after a failed count, so that its effects are not attributed to a later trial.
    last_count: Option<u64>,
    /// The longest observed delay between a response and its effect.
    lag: Duration,
}

impl<'a> Runner<'a> {
    /// Checks that the service and the count work, before any write.
    pub(super) async fn start(target: &'a Target) -> Result<Self, Error> {
        let mut runner = Self {
            target,
            observations: Observations::default(),
            trial: Trial::default(),
            started: Instant::now(),
            last_count: None,
            lag: Duration::ZERO,
        };
        if let Err(error) = target.template.client.connect().await {
            return Err(Error::Unreachable { target: target.name(), problem: error.to_string() });
        }
        runner.reset_count().await.map_err(Error::Count)?;
        Ok(runner)
    }

    pub(super) async fn send(&mut self, role: Role, request: &Request, delivery: Delivery) {
        let transfer = wire::send(request.clone(), delivery, self.target.timeout()).await;
        self.record(role, request, transfer);
    }

    /// Sends copies on separate connections and releases their last bytes together.
    pub(super) async fn send_copies(&mut self, request: &Request) {
        let patience = BARRIER_WAIT + self.observations.latency;
        let delivery = Delivery::Together { barrier: Arc::new(Barrier::new(COPIES)), patience };
        let mut copies = JoinSet::new();
        for _ in 0..COPIES {
            copies.spawn(wire::send(request.clone(), delivery.clone(), self.target.timeout()));
            // Connecting all at once would overflow a small listen backlog, and the overflow would miss the barrier.
            sleep(Duration::from_millis(1)).await;
        }
        let mut transfers = copies.join_all().await;
        transfers.sort_by_key(|transfer| transfer.sent);
        for transfer in transfers {
            self.record(Role::Copy, request, transfer);
        }
    }

    /// Retries with exponential backoff for about `budget`, until the response is a success, the service's usual answer to
    /// a repeat, or accepted by `is_final`.
    pub(super) async fn retry(&mut self, request: &Request, budget: Duration, is_final: impl Fn(&Exchange) -> bool) {
        // The doubling pauses add up to the budget.
        let mut pause = budget / ((1 << (RETRIES - 1)) - 1);
        for remaining in (0..RETRIES).rev() {
            self.send(Role::Retry, request, Delivery::Whole).await;
            let last = self.trial.last();
            let is_answered = last.success().is_some() || self.observations.is_usual_refusal(last) || is_final(last);
            if is_answered || remaining == 0 || matches!(last.ending, Ending::TimedOut) {
                return;
            }
            sleep(pause).await;
            pause *= 2;
        }
    }

    /// How long a key may stay locked before it counts as stuck.
    pub(super) fn lock_wait(&self) -> Duration {
        self.target.options.lock_wait.map_or(Duration::from_secs(2), duration) + 3 * self.observations.latency
    }

    fn record(&mut self, role: Role, request: &Request, transfer: Transfer) {
        let redactor = &self.target.redactor;
        self.trial.exchanges.push(Exchange {
            role,
            route: format!("{} {}", request.http.method(), redactor.text(request.http.uri().path())),
            key: request.operation.key.clone(),
            body: redactor.body(request.http.body()),
            sent: transfer.sent - self.started,
            ended: transfer.ended - self.started,
            ending: transfer.into_ending(request, redactor),
            counted: None,
        });
    }

    /// Measures how much one operation raises the count, and how late. Call it after the very first request.
    pub(super) async fn calibrate_count(&mut self) {
        if self.target.counter.is_none() {
            return;
        }
        if self.trial.first().status() == Some(202) {
            self.lag = QUEUE_LAG;
        }
        self.observations.counting = Counting::Reliable { unit: 1 };
        self.poll_count(1, FIRST_EFFECT_WAIT).await;
        self.settle().await;
        self.observations.counting = match self.trial.counted() {
            None | Some(0) => Counting::Blind,
            Some(unit) => Counting::Reliable { unit },
        };
    }

    /// Counts, waiting a limited time until the trial has `expected` effects.
    pub(super) async fn await_effects(&mut self, expected: u64) {
        self.poll_count(expected, EFFECT_WAIT + 3 * (self.lag + self.observations.latency)).await;
    }

    async fn poll_count(&mut self, expected: u64, patience: Duration) {
        let Counting::Reliable { unit } = self.observations.counting else { return };
        let start = Instant::now();
        let mut waited = Duration::ZERO;
        while self.count().await.is_some() {
            if self.trial.counted() >= Some(expected.saturating_mul(unit)) {
                self.lag = self.lag.max(waited);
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
    pub(super) async fn settle(&mut self) {
        if !self.is_counting() {
            return;
        }
        for _ in 0..=self.trial.exchanges.len() {
            sleep(self.quiet_time()).await;
            if self.count().await.unwrap_or(0) == 0 {
                return;
            }
        }
    }

    /// Waits for `expected` effects and for any further ones, then files the trial.
    pub(super) async fn finish_trial(&mut self, check: Check, expected: u64) {
        self.await_effects(expected).await;
        self.settle().await;
        self.observations.trials.entry(check).or_default().push(std::mem::take(&mut self.trial));
    }

    /// Stays idle for `wait`. If the count moves meanwhile, effects cannot be attributed to trials.
    pub(super) async fn expect_idle(&mut self, wait: Duration) {
        sleep(wait).await;
        let before = self.last_count;
        if self.is_counting() && self.reset_count().await.is_ok() && before.is_some() && self.last_count != before {
            self.observations.counting = Counting::Noisy;
        }
    }

    pub(super) const fn is_counting(&self) -> bool {
        matches!(self.observations.counting, Counting::Reliable { .. })
    }

    fn quiet_time(&self) -> Duration {
        self.target.options.settle.map_or(POLL_INTERVAL + 2 * self.lag, duration)
    }

    /// Takes a new baseline without attributing the change to a request.
    pub(super) async fn reset_count(&mut self) -> Result<(), String> {
        if let Some(counter) = &self.target.counter {
            let count = counter.count().await;
            self.last_count = count.as_ref().ok().copied();
            count.map_err(|error| self.target.redactor.text(&error.to_string()))?;
        }
        Ok(())
    }

    /// Adds the increase of the count to the latest exchange, and returns it.
    async fn count(&mut self) -> Option<u64> {
        let before = self.last_count;
        if let Err(problem) = self.reset_count().await {
            self.trial.problem.get_or_insert(format!("the count failed: {problem}"));
            return None;
        }
        let Some(before) = before else {
            self.trial.problem.get_or_insert("the count before this check failed; check --count".to_owned());
            return None;
        };
        let Some(increase) = self.last_count?.checked_sub(before) else {
            self.observations.counting = Counting::Noisy;
            return None;
        };
        *self.trial.exchanges.last_mut()?.counted.get_or_insert(0) += increase;
        Some(increase)
    }
}
