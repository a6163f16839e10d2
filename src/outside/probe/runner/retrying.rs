//! Retries a request while the service's lock on its key may still be in the way.
//!
//! For example, a retry gets "409, in progress" twice, and then the stored 201. That is a *final answer*: the
//! operation's result, or this service's usual refusal of a completed operation, such as "409, already done".
//!
//! The usual time limit is the *lock wait*, after which the probe regards the key as stuck.

use std::time::{Duration, Instant};

use tokio::time::{sleep, sleep_until};

use super::{Runner, first_doubling_pause};
use crate::probe::catalog::LOCKED_RETRIES_MAX;
use crate::probe::observations::Observations;
use crate::probe::template::Request;
use crate::probe::trial::{Exchange, ExchangeResult, Role};

impl Runner<'_> {
    pub(in crate::probe) async fn retry_until_final_answer(&mut self, request: &Request) {
        self.retry_until_final_answer_or(Role::Retry, request, self.lock_wait(), |_| false).await;
    }

    /// Retries until a response is final or `also_stops_on` accepts it.
    pub(in crate::probe) async fn retry_until_final_answer_or(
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
    pub(in crate::probe) async fn retry_until(&mut self, request: &Request, should_stop: impl Fn(&Exchange) -> bool) {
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
            sleep_until((responded_at + retry_after).into()).await;
        }
    }
}
