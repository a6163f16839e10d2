//! Measures the effects of forwarded requests, by counting before and after them. Shared by HTTP and MCP.
//!
//! The *baseline* is the count before a run's first request. The count has *settled* once it has stopped changing.

use std::sync::Arc;
use std::time::{Duration, Instant};

use tokio::sync::mpsc::UnboundedReceiver;
use tokio::sync::{Mutex, Semaphore};
use tokio::time::{sleep, timeout};

use crate::count::{CountError, Counter, POLL_INTERVAL, settle_limit};
use crate::evidence::{Counting, Ledger, Response};
use crate::lab::engine::{CountRequest, Dispatch, Engine, LAND_TIMEOUT};

/// The maximum number of write requests that the upstream handles concurrently.
const CONCURRENCY_MAX: u32 = 256;
/// How long to retry the first count of a run. No later count can replace it.
const BASELINE_TIMEOUT: Duration = Duration::from_secs(2);
/// A delay that a client with a short timeout may notice.
const SLOW_COUNT: Duration = Duration::from_millis(200);
const PREVIOUS_RUN_BUSY: &str =
    "The service was still handling requests of the previous run, so their effects may be counted in this one.";

#[derive(Debug)]
pub(crate) struct Meter {
    engine: Engine,
    counter: Option<Counter>,
    count_requests: Mutex<UnboundedReceiver<CountRequest>>,
    slots: Semaphore,
    /// The latest run with a delivery. Held while a delivery starts, so that none overtakes the baseline.
    started_run: Mutex<u32>,
    /// Held from requesting a count until it is recorded, so that counts reach the ledger in order.
    counting: Mutex<()>,
}

impl Meter {
    /// Switches the engine to an upstream, which gets `land_timeout` to respond when a run ends.
    pub(crate) fn new(engine: Engine, counter: Option<Counter>, land_timeout: Duration) -> Arc<Self> {
        let counting = if counter.is_some() { Counting::Total } else { Counting::Responses };
        Arc::new(Self {
            count_requests: Mutex::new(engine.attach_upstream(land_timeout, counting)),
            engine,
            counter,
            slots: Semaphore::new(CONCURRENCY_MAX as usize),
            started_run: Mutex::default(),
            counting: Mutex::default(),
        })
    }

    /// Runs one exchange with the upstream and records its evidence. `reply` gets the upstream's response unless a
    /// fault replaces it, and must not call the engine.
    pub(crate) async fn deliver<R>(
        &self,
        dispatch: Dispatch,
        exchange: impl Future<Output = (Response, R)>,
        reply: impl FnOnce(R),
    ) {
        let run = dispatch.run;
        let arrived = Instant::now();
        let mut started_run = self.started_run.lock().await;
        if *started_run < run {
            *started_run = run;
            self.take_baseline(run).await;
        } else if self.engine.with_ledger(run, |ledger| ledger.is_idle()) == Some(true) {
            // Separates the late effects of earlier requests from this one's.
            self.recount(run).await;
        }
        let _slot = self.slots.acquire().await;
        let Some(delivery) = self.engine.start_delivery(dispatch) else { return };
        drop(started_run);

        let sent = Instant::now();
        let (evidence, response) = exchange.await;
        let service_time = sent.elapsed();
        let _in_order = self.counting.lock().await;
        let total = self.count().await;
        let delay = arrived.elapsed().saturating_sub(service_time);
        if self.counter.is_some() && delay >= SLOW_COUNT.max(service_time / 4) {
            self.engine.record_slow_count(dispatch, delay);
        }
        self.engine.finish_delivery(dispatch, delivery, evidence, total, || reply(response));
    }

    /// Waits until the engine asks for a final count, and takes it. Returns false if no further request can come.
    pub(crate) async fn count_at_end(&self) -> bool {
        let Some(done) = self.count_requests.lock().await.recv().await else { return false };
        let run = self.engine.run();
        if self.engine.with_ledger(run, |ledger| ledger.has_baseline()) == Some(true) {
            self.settle(run).await;
        } else if self.counter.as_ref().is_some_and(|counter| !counter.needs_client()) {
            // Nothing was sent yet, so this only checks that counting works.
            self.count().await;
        }
        _ = done.send(());
        true
    }

    async fn take_baseline(&self, run: u32) {
        if self.counter.is_none() {
            return;
        }
        // Every slot is free once the previous run's requests have finished.
        if timeout(LAND_TIMEOUT, self.slots.acquire_many(CONCURRENCY_MAX)).await.is_err() {
            self.engine.warn_unknown(PREVIOUS_RUN_BUSY);
        }
        let started = Instant::now();
        while self.recount(run).await.is_none() {
            if started.elapsed() >= BASELINE_TIMEOUT {
                return self.engine.record_fatal_error(self.engine.error().unwrap_or_default());
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Counts until the total has stayed unchanged for the engine's quiet period.
    async fn settle(&self, run: u32) {
        let started = Instant::now();
        let mut changed = started;
        let mut previous = self.recount(run).await;
        let mut counted = started;
        while let Some(quiet) = self.engine.quiet_period(run) {
            // `None` means that the count failed, so allow time for it to recover.
            let quiet = if previous.is_some() { quiet } else { quiet.max(BASELINE_TIMEOUT) };
            if counted.saturating_duration_since(changed) >= quiet {
                break;
            }
            if started.elapsed() > settle_limit(quiet) {
                return self.engine.record_fatal_error(CountError::Unsettled.to_string());
            }
            sleep(POLL_INTERVAL.min(quiet)).await;
            counted = Instant::now();
            let total = self.recount(run).await;
            if total != previous {
                previous = total;
                changed = Instant::now();
            }
        }
        if self.engine.options().settle.is_some() {
            self.engine.with_ledger(run, Ledger::mark_settled);
        }
    }

    async fn recount(&self, run: u32) -> Option<u64> {
        let _in_order = self.counting.lock().await;
        let total = self.count().await?;
        self.engine.record_count(run, total);
        Some(total)
    }

    /// A failed count is only an error if no later one succeeds.
    async fn count(&self) -> Option<u64> {
        let result = self.counter.as_ref()?.count().await;
        self.engine.set_count_error(result.as_ref().err().map(CountError::to_string));
        result.ok()
    }
}
