//! Measures the effects of forwarded requests, by counting before and after them. Shared by HTTP and MCP.
//!
//! For example, the upstream has 7 orders before a run's first delivery. That count is the *baseline*. If it has 8
//! after the request and 9 after the retry, each had an effect. Effects can appear late, so a run ends only when the
//! count is *steady*, which means that it has stopped changing.
//!
//! A steady count may still miss a very late effect. The ledger treats it as complete, or *settled*, if the user has
//! promised a limit: with `--settle 2s`, no effect is more than 2 s late.

use std::sync::Arc;
use std::time::{Duration, Instant};

use tokio::sync::mpsc::UnboundedReceiver;
use tokio::sync::{Mutex, Semaphore, SemaphorePermit};
use tokio::time::{sleep, timeout};

use crate::count::{CountError, Counter, POLL_INTERVAL, settle_limit};
use crate::evidence::{self, Counting, DeliveryId, Ledger};
use crate::lab::engine::{CountRequest, Dispatch, Engine};

/// The maximum number of write requests that the upstream handles concurrently.
const CONCURRENCY_MAX: u32 = 256;
/// How long to retry the first count of a run. No later count can replace it.
const BASELINE_TIMEOUT: Duration = Duration::from_secs(2);
const PREVIOUS_RUN_BUSY: &str =
    "The service was still handling requests of the previous run, so their effects may be counted in this one.";

#[derive(Debug)]
pub(crate) struct EffectMeter {
    engine: Engine,
    /// Without a counter, effects are inferred from the responses.
    counter: Option<Counter>,
    final_count_receiver: Mutex<UnboundedReceiver<CountRequest>>,
    delivery_slots: Semaphore,
    /// The number of the latest run with a delivery. Each delivery starts under this lock, so that a second delivery
    /// waits while the first takes the baseline.
    started_run: Mutex<u32>,
    /// Held from requesting a count until it is recorded, so that counts reach the ledger in order.
    count_order: Mutex<()>,
}

impl EffectMeter {
    /// Switches the engine to an upstream, which gets `last_responses_timeout` to respond when a run ends.
    pub(crate) fn new(engine: Engine, counter: Option<Counter>, last_responses_timeout: Duration) -> Arc<Self> {
        let counting = if counter.is_some() { Counting::Total } else { Counting::Responses };
        Arc::new(Self {
            final_count_receiver: Mutex::new(engine.attach_upstream(last_responses_timeout, counting)),
            engine,
            counter,
            delivery_slots: Semaphore::new(CONCURRENCY_MAX as usize),
            started_run: Mutex::default(),
            count_order: Mutex::default(),
        })
    }

    /// Runs one exchange with the upstream and records its evidence. `dispatch` is the engine's instruction to make
    /// this delivery, and names the run and the request.
    ///
    /// `send_to_client` gets the upstream's response, unless a fault replaces the response. The callback runs under the
    /// engine's lock, so it must not call the engine.
    pub(crate) async fn deliver<R>(
        &self,
        dispatch: Dispatch,
        exchange: impl Future<Output = (evidence::Response, R)>,
        send_to_client: impl FnOnce(R),
    ) {
        let arrived = Instant::now();
        let Some((delivery, _slot)) = self.count_and_start(dispatch).await else { return };

        let sent = Instant::now();
        let (evidence, response) = exchange.await;
        let service_time = sent.elapsed();

        let _in_order = self.count_order.lock().await;
        let total = self.count().await;
        // Counting holds up the response, and may itself make the client time out. Record the delay if it is long, both
        // in itself and compared with the time that the service took.
        let added_delay = arrived.elapsed().saturating_sub(service_time);
        let is_noticeable =
            added_delay >= self.engine.options().time_limits.slow_count && added_delay >= service_time / 4;
        if self.counter.is_some() && is_noticeable {
            self.engine.record_slow_count(dispatch, added_delay);
        }
        self.engine.finish_delivery(dispatch, delivery, evidence, total, || send_to_client(response));
    }

    /// Takes any count that must precede a delivery, and waits for a free slot. `None` if another run has started.
    async fn count_and_start(&self, dispatch: Dispatch) -> Option<(DeliveryId, SemaphorePermit<'_>)> {
        let run = dispatch.run;
        let mut started_run = self.started_run.lock().await;
        let is_first_of_run = *started_run < run;
        if is_first_of_run {
            *started_run = run;
            self.take_baseline(run).await;
        } else if self.engine.with_ledger(run, |ledger| ledger.is_idle()) == Some(true) {
            // No request is in flight. Count now, so that a late effect of an earlier one is not blamed on this one.
            self.count_and_record(run).await;
        }
        let slot = self.delivery_slots.acquire().await.ok()?;
        let delivery = self.engine.start_delivery(dispatch)?;
        drop(started_run);
        Some((delivery, slot))
    }

    /// Waits until the engine asks for a final count, and takes it. The proxy calls this in a loop. Returns false if
    /// the engine can never ask again.
    pub(crate) async fn serve_next_count_request(&self) -> bool {
        let Some(done) = self.final_count_receiver.lock().await.recv().await else { return false };
        let run = self.engine.run_number();
        if self.engine.with_ledger(run, |ledger| ledger.has_baseline()) == Some(true) {
            self.count_until_steady(run).await;
        } else if self.can_count_before_first_write() {
            // There is no baseline, as when the client has not written yet. Count once, only to report a broken
            // counter.
            self.count().await;
        }
        _ = done.send(());
        true
    }

    /// `--count-tool` must wait, because it calls the MCP server with the session details of the client's own call.
    fn can_count_before_first_write(&self) -> bool {
        self.counter.as_ref().is_some_and(|counter| !counter.must_wait_for_first_write())
    }

    async fn take_baseline(&self, run: u32) {
        if self.counter.is_none() {
            return;
        }
        // Every slot is free once the previous run's requests have finished.
        let limit = self.engine.options().time_limits.in_flight;
        if timeout(limit, self.delivery_slots.acquire_many(CONCURRENCY_MAX)).await.is_err() {
            // This warning also makes the verdict unknown.
            self.engine.warn_unknown(PREVIOUS_RUN_BUSY);
        }
        let started = Instant::now();
        while self.count_and_record(run).await.is_none() {
            if started.elapsed() >= BASELINE_TIMEOUT {
                let last_count_error = self.engine.error().unwrap_or_default();
                return self.engine.record_fatal_error(last_count_error);
            }
            sleep(POLL_INTERVAL).await;
        }
    }

    /// Counts until the total has stayed unchanged for a *quiet period*, whose length the engine chooses.
    async fn count_until_steady(&self, run: u32) {
        let started = Instant::now();
        let mut last_total = self.count_and_record(run).await;
        let mut last_change_at = started;
        let mut last_count_at = started;
        // There is no quiet period once another run has started.
        while let Some(quiet_period) = self.engine.quiet_period(run) {
            // A counter that fails gets as long to recover as it does for the baseline.
            let has_count_failed = last_total.is_none();
            let quiet_period = if has_count_failed { quiet_period.max(BASELINE_TIMEOUT) } else { quiet_period };
            let unchanged_for = last_count_at.saturating_duration_since(last_change_at);
            if unchanged_for >= quiet_period {
                // A counter that keeps failing ends here too. The engine still has its error, which makes the verdict
                // unknown even if the ledger is settled.
                break;
            }
            // The count keeps changing, as when something else writes to the service. Do not wait for ever.
            if started.elapsed() > settle_limit(quiet_period) {
                return self.engine.record_fatal_error(CountError::Unsettled.to_string());
            }

            sleep(POLL_INTERVAL.min(quiet_period)).await;
            // Take the time first, so that a slow count does not pass for a quiet period.
            last_count_at = Instant::now();
            let total = self.count_and_record(run).await;
            if total != last_total {
                last_total = total;
                last_change_at = Instant::now();
            }
        }

        let has_user_ruled_out_later_effects = self.engine.options().settle.is_some();
        if has_user_ruled_out_later_effects {
            self.engine.with_ledger(run, Ledger::mark_settled);
        }
    }

    async fn count_and_record(&self, run: u32) -> Option<u64> {
        let _in_order = self.count_order.lock().await;
        let total = self.count().await?;
        self.engine.record_count(run, total);
        Some(total)
    }

    /// `None` if there is no counter, or if it fails. The engine keeps the error until a later count succeeds.
    async fn count(&self) -> Option<u64> {
        let result = self.counter.as_ref()?.count().await;
        self.engine.set_count_error(result.as_ref().err().map(CountError::to_string));
        result.ok()
    }
}
