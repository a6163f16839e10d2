//! The steps that checks are made of: send, retry and count.
//!
//! A *trial* is one experiment of a check, such as a request and its retry. The *lock wait* is how long a key may stay
//! locked before it counts as stuck.

mod counting;

use std::sync::Arc;
use std::time::{Duration, Instant};

use tokio::sync::Barrier;
use tokio::task::JoinSet;
use tokio::time::{sleep, sleep_until};

use super::catalog::{RESERVE, RETRIES};
use super::observations::Observations;
use super::reply::Reply;
use super::target::{Target, duration};
use super::template::Request;
use super::transport::{Delivery, Release, Transfer, Transport};
use super::trial::{Ending, Exchange, Role, Trial};
use super::{Check, Error};

pub(super) const POLL_INTERVAL: Duration = Duration::from_millis(25);
/// The least wait for all simultaneous copies to connect.
const BARRIER_WAIT: Duration = Duration::from_millis(200);
/// How often a request that got 429 is sent again.
const RESENDS: u32 = 3;
const LIMIT_REACHED: &str =
    "the announced number of requests was used up; lift the service's rate limit, or use --skip";

/// A request of a batch, to be sent `delay` after the batch starts.
pub(super) struct Scheduled {
    pub(super) role: Role,
    pub(super) request: Request,
    pub(super) delivery: Delivery,
    pub(super) delay: Duration,
}

pub(super) struct Runner<'a> {
    pub(super) target: &'a Target,
    pub(super) transport: Transport,
    pub(super) observations: Observations,
    /// The trial in progress.
    pub(super) trial: Trial,
    /// How many responses had status 429.
    pub(super) rate_limited: usize,
    meter: counting::Meter,
    started: Instant,
    /// The end of the latest `Retry-After` of a 429.
    paused_until: Instant,
    /// How many more requests may be sent. What one check leaves unused is available to the next.
    allowance: usize,
}

impl<'a> Runner<'a> {
    /// Checks that the count works, before any write.
    pub(super) async fn start(target: &'a Target, transport: Transport) -> Result<Self, Error> {
        let observations = Observations {
            has_unique_paths: target.template.has_unique_paths(),
            seed: target.seed(),
            ..Observations::default()
        };
        let mut runner = Self {
            target,
            transport,
            observations,
            trial: Trial::default(),
            rate_limited: 0,
            meter: counting::Meter::default(),
            started: Instant::now(),
            paused_until: Instant::now(),
            allowance: RESERVE,
        };
        runner.reset_count().await.map_err(|error| Error::Count(target.redactor.text(&error.to_string())))?;
        Ok(runner)
    }

    pub(super) const fn allow(&mut self, check: Check) {
        self.allowance += check.requests_max();
    }

    /// Whether optional work of this many requests leaves some for the final test of the count.
    pub(super) const fn can_afford(&self, requests: usize) -> bool {
        requests + (RESENDS as usize) < self.allowance
    }

    /// Sends a whole request, and again after a pause while the service answers 429.
    pub(super) async fn send(&mut self, role: Role, request: &Request) {
        // The doubling pauses add up to the lock wait: three pauses take 1/7, 2/7 and 4/7 of it.
        let mut pause = self.lock_wait() / ((1 << RESENDS) - 1);
        for remaining in (0..=RESENDS).rev() {
            self.send_once(role, request, Delivery::Whole).await;
            let last = self.trial.last();
            let requested = last.retry_after().unwrap_or_default();
            if !last.is_rate_limited() || remaining == 0 || requested > self.pause_max() {
                return;
            }

            self.trial.exchanges.pop();
            self.trial.resent += 1;
            sleep(if requested.is_zero() { pause } else { requested }).await;
            pause *= 2;
        }
    }

    pub(super) async fn send_once(&mut self, role: Role, request: &Request, delivery: Delivery) {
        self.send_batch(vec![Scheduled { role, request: request.clone(), delivery, delay: Duration::ZERO }]).await;
    }

    /// Sends copies on separate connections, and releases them together.
    pub(super) async fn send_copies(&mut self, copies: Vec<Request>, release: Release) {
        let barrier = Arc::new(Barrier::new(copies.len()));
        let delivery = Delivery::Together { release, barrier, patience: BARRIER_WAIT + self.observations.latency };
        // Connecting all at once would overflow a small listen backlog, and the overflow would miss the barrier.
        let schedule = |(request, millis)| Scheduled {
            role: Role::Copy,
            request,
            delivery: delivery.clone(),
            delay: Duration::from_millis(millis),
        };
        self.send_batch(copies.into_iter().zip((0..).step_by(2)).map(schedule).collect()).await;
    }

    /// Sends requests concurrently, waits for all of them, and records them in the order in which they left.
    pub(super) async fn send_batch(&mut self, batch: Vec<Scheduled>) {
        sleep_until(self.paused_until.into()).await;
        let mut prepared = Vec::new();
        for scheduled in &batch {
            if self.allowance == 0 {
                prepared.push(Err(Transfer::not_sent(&LIMIT_REACHED)));
                continue;
            }
            self.allowance -= 1;
            let outgoing = self.transport.prepare(&scheduled.request).await;
            prepared.push(outgoing.map_err(|error| Transfer::not_sent(&error)));
        }

        let start = Instant::now();
        // A service may handle the requests one after another.
        let queue = u32::try_from(batch.len().saturating_sub(1)).unwrap_or(u32::MAX);
        let limit = self.target.timeout() + self.observations.latency * queue;
        let mut tasks = JoinSet::new();
        for (Scheduled { role, request, delivery, delay }, outgoing) in batch.into_iter().zip(prepared) {
            tasks.spawn(async move {
                sleep_until((start + delay).into()).await;
                let transfer = match outgoing {
                    Ok(outgoing) => outgoing.send(delivery, limit).await,
                    Err(transfer) => transfer,
                };
                (role, request, transfer)
            });
        }

        let mut results = tasks.join_all().await;
        results.sort_by_key(|(_, _, transfer)| transfer.sent);
        for (role, request, transfer) in results {
            self.record(role, &request, transfer);
        }
    }

    /// Retries for at most the lock wait, until it gets the result or the usual refusal of a completed repeat.
    pub(super) async fn retry(&mut self, request: &Request) {
        self.retry_until(request, |_| false).await;
    }

    /// The same, but also stops when `is_final` accepts a response.
    pub(super) async fn retry_until(&mut self, request: &Request, is_final: impl Fn(&Exchange) -> bool) {
        self.repeat(Role::Retry, request, self.lock_wait(), is_final).await;
    }

    /// The same for any role and time. Pauses double, and are never shorter than `Retry-After`.
    pub(super) async fn repeat(
        &mut self,
        role: Role,
        request: &Request,
        budget: Duration,
        is_final: impl Fn(&Exchange) -> bool,
    ) {
        self.honour_retry_after(request).await;
        let start = Instant::now();
        // The pauses add up to the budget.
        let mut pause = budget / ((1 << (RETRIES - 1)) - 1);
        for attempt in 1..=RETRIES {
            let is_last = attempt == RETRIES || (attempt > 1 && start.elapsed() >= budget);
            self.send(role, request).await;

            let last = self.trial.last();
            let requested = last.retry_after().unwrap_or_default();
            let is_hopeless =
                last.is_rate_limited() || matches!(last.ending, Ending::TimedOut) || requested > self.pause_max();
            if is_last || is_hopeless || self.observations.is_answered(last) || is_final(last) {
                return;
            }

            sleep(pause.min(budget.saturating_sub(start.elapsed())).max(requested)).await;
            pause *= 2;
        }
    }

    /// Waits as the latest response for this key has asked, unless another request for it has the result already.
    async fn honour_retry_after(&self, request: &Request) {
        let earlier = || self.trial.exchanges.iter().filter(|exchange| exchange.key == request.operation.key);
        if earlier().all(|exchange| exchange.success().is_none())
            && let Some(latest) = earlier().next_back()
            && let Some(requested) = latest.retry_after()
            && requested <= self.pause_max()
        {
            sleep_until((self.started + latest.ended + requested).into()).await;
        }
    }

    /// How long a key may stay locked before it counts as stuck.
    pub(super) fn lock_wait(&self) -> Duration {
        self.target.options.lock_wait.map_or(Duration::from_secs(2), duration) + 3 * self.observations.latency
    }

    /// The longest `Retry-After` that the probe waits for.
    fn pause_max(&self) -> Duration {
        self.lock_wait().max(self.target.timeout())
    }

    fn record(&mut self, role: Role, request: &Request, transfer: Transfer) {
        let redactor = &self.target.redactor;
        let exchange = Exchange {
            role,
            route: redactor.text(&request.route()),
            key: request.operation.key.clone(),
            body: redactor.body(request.http.body()),
            sent: transfer.sent - self.started,
            ended: transfer.ended - self.started,
            ending: match transfer.result {
                Ok(response) => Ending::Reply(Box::new(Reply::new(&response, request, redactor))),
                Err(ending) => ending,
            },
            counted: None,
        };
        if exchange.is_rate_limited() {
            self.rate_limited += 1;
            let requested = exchange.retry_after().filter(|requested| *requested <= self.pause_max());
            self.paused_until = self.paused_until.max(transfer.ended + requested.unwrap_or_default());
        }
        self.trial.exchanges.push(exchange);
    }
}
