//! The steps that the probe's checks are made of: send a request, retry it, and count its effects.
//!
//! The [probe](crate::probe) defines checks, trials and findings. Each step adds its requests and their
//! responses to the trial in progress. The ways of sending build on each other:
//!
//! | Step | Sends |
//! |---|---|
//! | [`Runner::send_batch`] | Several requests concurrently, each of them once |
//! | [`Runner::send`] | One request, and again while the service responds with 429 Too Many Requests |
//! | [`Runner::retry_until_final_answer`] | Like `send`, and again after a response such as "409, in progress" |

mod counting;

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::Barrier;
use tokio::task::JoinSet;
use tokio::time::{Instant, sleep, sleep_until};

use super::catalog::{LOCKED_RETRIES_MAX, RESERVE_REQUESTS};
use super::observations::Observations;
use super::reply::Reply;
use super::target::{Target, std_duration};
use super::template::Request;
use super::transport::{RawExchange, SendMode, SyncPoint, Transport};
use super::trial::{Exchange, ExchangeResult, Role, Trial};
use super::{Check, Error};

/// The pause between two looks at something that the probe waits for, such as the count of effects.
pub(super) const POLL_INTERVAL: Duration = Duration::from_millis(25);
/// Simultaneous copies wait for each other to connect for this long, plus one response time of the service.
const BARRIER_WAIT: Duration = Duration::from_millis(200);
/// The time between the connections of simultaneous copies. Connecting all at once would overflow a small listen
/// backlog, and the copies that overflowed would not be released with the others.
const CONNECT_INTERVAL_MS: u64 = 2;
const DEFAULT_LOCK_WAIT: Duration = Duration::from_secs(2);
/// How often a request that got 429 is sent again.
const RATE_LIMIT_RESENDS: usize = 3;
const LIMIT_REACHED: &str =
    "the announced number of requests was used up; lift the service's rate limit, or use --skip";

/// A request of a batch, to be sent `delay` after the batch starts.
pub(super) struct ScheduledRequest {
    pub(super) role: Role,
    pub(super) request: Request,
    pub(super) send_mode: SendMode,
    pub(super) delay: Duration,
}

pub(super) struct Runner<'a> {
    pub(super) target: &'a Target,
    pub(super) transport: Transport,
    /// The finished trials, and measurements such as the service's response time.
    pub(super) observations: Observations,
    /// Finishing a trial leaves an empty one here, so the next request starts the next trial.
    pub(super) current_trial: Trial,
    /// How many responses had status 429.
    pub(super) rate_limited_responses: usize,
    meter: counting::EffectMeter,
    started: Instant,
    /// No request is sent before this time, which is the end of the latest `Retry-After` of a 429. Any other pause
    /// counts towards it, so the waits do not add up.
    paused_until: Instant,
    /// Keeps the probe within the number of writes that it has announced to the user. It starts with a reserve, and
    /// each check adds its share. Requests that one check leaves unused are available to the next.
    requests_left: usize,
}

impl<'a> Runner<'a> {
    /// Counts the effects once, so that a broken `--count` is reported before any write.
    pub(super) async fn start(target: &'a Target, transport: Transport) -> Result<Self, Error> {
        let observations = Observations {
            has_url_per_operation: target.template.has_url_per_operation(),
            seed: target.seed(),
            ..Observations::default()
        };
        let mut runner = Self {
            target,
            transport,
            observations,
            current_trial: Trial::default(),
            rate_limited_responses: 0,
            meter: counting::EffectMeter::default(),
            started: Instant::now(),
            paused_until: Instant::now(),
            requests_left: RESERVE_REQUESTS,
        };
        let counted = runner.refresh_last_count().await;
        counted.map_err(|error| Error::Count(target.redactor.redact_text(&error.to_string())))?;
        Ok(runner)
    }

    pub(super) const fn add_request_budget_for(&mut self, check: Check) {
        self.requests_left += check.requests_max();
    }

    /// Whether optional work of this many requests is possible. The probe must keep one request, with its resends, for
    /// its final test that effects are still counted.
    pub(super) const fn has_request_budget_for(&self, requests: usize) -> bool {
        let kept_for_final_test = 1 + RATE_LIMIT_RESENDS;
        requests + kept_for_final_test <= self.requests_left
    }

    /// Sends a request and waits for its response. While the service answers 429, pauses and sends it again.
    pub(super) async fn send(&mut self, role: Role, request: &Request) {
        // The lock wait also serves as the total time to wait for a rate limit that gives no `Retry-After`.
        let mut pause = first_doubling_pause(self.lock_wait(), RATE_LIMIT_RESENDS);
        for resends_left in (0..=RATE_LIMIT_RESENDS).rev() {
            self.send_once(role, request, SendMode::AwaitResponse).await;
            let last = self.current_trial.last();
            let retry_after = last.retry_after().unwrap_or_default();
            if !last.is_rate_limited() || resends_left == 0 || retry_after > self.retry_after_max() {
                return;
            }

            // The resend takes the place of the rate-limited request in the trial.
            self.current_trial.exchanges.pop();
            self.current_trial.resends_after_429 += 1;
            sleep(if retry_after.is_zero() { pause } else { retry_after }).await;
            pause *= 2;
        }
    }

    pub(super) async fn send_once(&mut self, role: Role, request: &Request, send_mode: SendMode) {
        self.send_batch(vec![ScheduledRequest { role, request: request.clone(), send_mode, delay: Duration::ZERO }])
            .await;
    }

    /// Sends copies of a request on separate connections, so that they arrive together. Each connection holds back its
    /// data until all are ready. `sync_point` says whether it holds back the whole request or only the last byte.
    pub(super) async fn send_copies(&mut self, copies: Vec<Request>, sync_point: SyncPoint) {
        let barrier = Arc::new(Barrier::new(copies.len()));
        let barrier_timeout = BARRIER_WAIT + self.observations.shortest_response_time;
        let send_mode = SendMode::Simultaneous { sync_point, barrier, barrier_timeout };
        let batch = copies.into_iter().zip(0..).map(|(request, index)| ScheduledRequest {
            role: Role::Copy,
            request,
            send_mode: send_mode.clone(),
            delay: Duration::from_millis(index * CONNECT_INTERVAL_MS),
        });
        self.send_batch(batch.collect()).await;
    }

    /// Sends requests concurrently, waits for all of them, and records them in the order in which they left.
    pub(super) async fn send_batch(&mut self, batch: Vec<ScheduledRequest>) {
        sleep_until(self.paused_until).await;

        // Preparing may open an MCP session, so it is done before the delays start to run.
        let mut prepared = Vec::new();
        for scheduled in &batch {
            if self.requests_left == 0 {
                prepared.push(Err(RawExchange::not_sent(&LIMIT_REACHED)));
                continue;
            }
            self.requests_left -= 1;
            let message = self.transport.prepare(&scheduled.request).await;
            prepared.push(message.map_err(|error| RawExchange::not_sent(&error)));
        }

        let start = Instant::now();
        // A service may handle the requests one after another, so the last one needs a longer timeout.
        let requests_ahead = u32::try_from(batch.len().saturating_sub(1)).unwrap_or(u32::MAX);
        let timeout = self.target.timeout() + self.observations.shortest_response_time * requests_ahead;
        let mut tasks = JoinSet::new();
        for (ScheduledRequest { role, request, send_mode, delay }, message) in batch.into_iter().zip(prepared) {
            tasks.spawn(async move {
                sleep_until(start + delay).await;
                let raw = match message {
                    Ok(message) => message.send(send_mode, timeout).await,
                    Err(not_sent) => not_sent,
                };
                (role, request, raw)
            });
        }

        let mut results = tasks.join_all().await;
        results.sort_by_key(|(_, _, raw)| raw.sent_at);
        for (role, request, raw) in results {
            self.add_exchange(role, &request, raw);
        }
    }

    /// A service locks a key while it handles a request. This is how long the key may stay locked before it counts as
    /// stuck: `--lock-wait` plus three response times.
    pub(super) fn lock_wait(&self) -> Duration {
        self.target.options.lock_wait.map_or(DEFAULT_LOCK_WAIT, std_duration)
            + 3 * self.observations.shortest_response_time
    }

    /// The longest `Retry-After` that the probe waits for.
    fn retry_after_max(&self) -> Duration {
        self.lock_wait().max(self.target.timeout())
    }

    /// Adds a request and its result to the trial, without secrets. After a 429, later requests wait for `Retry-After`.
    fn add_exchange(&mut self, role: Role, request: &Request, raw: RawExchange) {
        let redactor = &self.target.redactor;
        let exchange = Exchange {
            role,
            route: redactor.redact_text(&request.route()),
            key: request.operation.key.clone(),
            body: redactor.redact_body(request.http.body()),
            sent_at: raw.sent_at - self.started,
            ended_at: raw.ended_at - self.started,
            result: match raw.result {
                Ok(response) => ExchangeResult::Reply(Box::new(Reply::new(&response, request, redactor))),
                Err(no_response) => no_response,
            },
            count_increase: None,
        };
        if exchange.is_rate_limited() {
            self.rate_limited_responses += 1;
            let retry_after = exchange.retry_after().filter(|retry_after| *retry_after <= self.retry_after_max());
            self.paused_until = self.paused_until.max(raw.ended_at + retry_after.unwrap_or_default());
        }
        self.current_trial.exchanges.push(exchange);
    }

    /// Retries a request while the service's lock on its key may still be in the way.
    ///
    /// For example, a retry gets "409, in progress" twice, and then the stored 201. That is a [final
    /// answer](crate::probe::judge).
    ///
    /// The usual time limit is the *lock wait*, after which the probe regards the key as stuck.
    pub(super) async fn retry_until_final_answer(&mut self, request: &Request) {
        self.retry_until_final_answer_or(Role::Retry, request, self.lock_wait(), |_| false).await;
    }

    /// Retries until a response is final or `also_stops_on` accepts it.
    pub(super) async fn retry_until_final_answer_or(
        &mut self,
        role: Role,
        request: &Request,
        time_limit: Duration,
        also_stops_on: impl Fn(&Exchange) -> bool,
    ) {
        self.send_retries(role, request, time_limit, |retry, observations| {
            observations.got_final_answer(retry) || also_stops_on(retry)
        })
        .await;
    }

    /// Retries until `should_stop` accepts a response, even if an earlier one was final.
    pub(super) async fn retry_until(&mut self, request: &Request, should_stop: impl Fn(&Exchange) -> bool) {
        self.send_retries(Role::Retry, request, self.lock_wait(), |retry, _| should_stop(retry)).await;
    }

    /// The pauses between the retries double, and are never shorter than `Retry-After`.
    async fn send_retries(
        &mut self,
        role: Role,
        request: &Request,
        time_limit: Duration,
        should_stop: impl Fn(&Exchange, &Observations) -> bool,
    ) {
        self.await_earlier_retry_after(request).await;
        let start = Instant::now();
        let mut pause = first_doubling_pause(time_limit, LOCKED_RETRIES_MAX - 1);
        for attempt in 1..=LOCKED_RETRIES_MAX {
            // Time is checked before sending, so that one more attempt is made after the time has run out.
            let is_out_of_time = attempt > 1 && start.elapsed() >= time_limit;
            let is_last_attempt = attempt == LOCKED_RETRIES_MAX || is_out_of_time;
            self.send(role, request).await;

            let last = self.current_trial.last();
            let retry_after = last.retry_after().unwrap_or_default();
            // If the response is still 429, `send` has already given up on the rate limit.
            let is_hopeless = last.is_rate_limited()
                || matches!(last.result, ExchangeResult::TimedOut)
                || retry_after > self.retry_after_max();
            if is_last_attempt || is_hopeless || should_stop(last, &self.observations) {
                return;
            }

            let time_left = time_limit.saturating_sub(start.elapsed());
            sleep(pause.min(time_left).max(retry_after)).await;
            pause *= 2;
        }
    }

    /// Waits for the `Retry-After` of the latest response for this key, unless a request with the key has succeeded.
    /// For example, the first retry must wait if the original request got a 503 with `Retry-After: 1`.
    async fn await_earlier_retry_after(&self, request: &Request) {
        let mut with_same_key =
            self.current_trial.exchanges.iter().filter(|exchange| exchange.key == request.operation.key);
        if with_same_key.clone().any(|exchange| exchange.success().is_some()) {
            return;
        }
        if let Some(latest) = with_same_key.next_back()
            && let Some(retry_after) = latest.retry_after()
            && retry_after <= self.retry_after_max()
        {
            // The times of an exchange are measured from the start of the probe.
            let responded_at = self.started + latest.ended_at;
            sleep_until(responded_at + retry_after).await;
        }
    }
}

/// The first of `pauses` doubling pauses that add up to `total`. For 7 s and three pauses, they are 1 s, 2 s and 4 s.
fn first_doubling_pause(total: Duration, pauses: usize) -> Duration {
    total / ((1 << pauses) - 1)
}
