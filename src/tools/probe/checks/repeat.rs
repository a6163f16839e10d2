//! The probe's checks that send one operation several times, to see whether the service performs it only once.
//!
//! For example, `replay` sends an order, and the number of orders (`--count`) rises from 10 to 11. It then retries
//! under the same key, and counts again. A count of 12 would be a duplicate.
//!
//! Such an experiment is a *trial*. `self.current_trial` collects its requests, responses and counts, until
//! `finish_single_operation_trial` stores it for judging and starts an empty one.
//!
//! A service *locks* a key while it handles a request, so a retry may get "409, in progress" at first. The probe
//! therefore resends for a limited time, until it gets a *final answer*. There are two kinds:
//!
//! - The *result*, such as "201, order 7".
//! - A *lasting refusal*, which waiting will not change, such as "409, already done".
//!
//! A [`Template`] builds the requests. A check that needs another URL or body has its own, in `self.target.variants`.

use tokio::time::sleep;

use super::TIME_TO_STORE_RESPONSE;
use crate::probe::catalog::{CONCURRENT_ROUNDS, COPIES_PER_ROUND, REPLAY_RETRIES, SECOND_INSTANCE_ROUNDS};
use crate::probe::observations::{is_interim, is_lasting_refusal};
use crate::probe::reorder::reorder;
use crate::probe::reply::Reply;
use crate::probe::runner::Runner;
use crate::probe::target::std_duration;
use crate::probe::template::{Request, Template};
use crate::probe::transport::SyncPoint;
use crate::probe::trial::{Exchange, Role};
use crate::probe::{Check, Error};

/// The rounds of simultaneous copies stop after this many, if any request has got a 429 (Too Many Requests) by then.
const ROUNDS_IF_RATE_LIMITED: usize = 4;

impl Runner<'_> {
    /// Sends the probe's very first request, measures its response time and the rise of the count, and retries it.
    pub(super) async fn replay(&mut self) -> Result<(), Error> {
        let request = self.target.template.new_request();
        self.send(Role::First, &request).await;
        let first = self.current_trial.first().clone();
        // The other checks compare their responses with this success, so the whole probe ends without it.
        let Some(original) = first.success() else {
            return Err(Error::FirstRequest { response: first.result.to_string() });
        };

        self.observations.shortest_response_time = first.duration();
        // Learn how much one order raises the count. If it adds 3 rows, then 3 rows are one effect from now on.
        self.calibrate_count().await;
        // A redirect may lead to the new order or to a login page. Only an effect shows that it led to the order.
        let has_counted_effect = self.current_trial_effects().is_some_and(|effects| effects > 0);
        if matches!(original.status, Some(301 | 302)) && !has_counted_effect {
            return Err(Error::FirstRequest { response: first.result.to_string() });
        }

        // Resend until the result comes. So soon after the first request, any refusal may come from the lock.
        self.retry_until(&request, |retry| got_result(retry, original)).await;
        self.count_now().await;
        self.retry_again_in_case_key_is_forgotten(&request, original).await;

        // Wait a little longer for a duplicate. If one shows this late, all further trials wait that long too.
        self.calibrate_for_slow_duplicates().await;
        self.finish_single_operation_trial(Check::Replay).await;
        Ok(())
    }

    /// Sends the remaining retries of `replay`, because a service may recognise one retry and then forget the key.
    async fn retry_again_in_case_key_is_forgotten(&mut self, request: &Request, original: &Reply) {
        let remaining_retries = REPLAY_RETRIES - 1;
        for _ in 0..remaining_retries {
            // A duplicate already decides the check.
            if self.current_trial_effects().is_some_and(|effects| effects > 1) {
                return;
            }
            // Give up if the previous retry never got a final answer, as when the key stays locked.
            let previous_retry = self.current_trial.last();
            if !got_final_answer(previous_retry, original) {
                return;
            }

            self.retry_until(request, |retry| got_final_answer(retry, original)).await;
            self.count_now().await;
        }
    }

    pub(super) async fn concurrent(&mut self) {
        self.race(Check::Concurrent, CONCURRENT_ROUNDS, &self.target.template).await;
    }

    /// Runs one trial in each round: simultaneous copies of a new request, and then a retry.
    ///
    /// Half of the copies and the retry are built from `second_template`, which may address a second instance of the
    /// service. To test a single instance, pass the main template.
    async fn race(&mut self, check: Check, rounds: usize, second_template: &Template) {
        for round in 0..rounds {
            // Stop early under a rate limit, because each round then uses up a whole period of the limit.
            if round == ROUNDS_IF_RATE_LIMITED && self.rate_limited_responses > 0 {
                return;
            }

            // To arrive together, the copies wait for each other. The rounds alternate between waiting before the first
            // byte of the request and waiting before its last byte, because a service may lock the key either before
            // or after it reads the body.
            let sync_point = if round.is_multiple_of(2) { SyncPoint::FirstByte } else { SyncPoint::LastByte };
            let operation = self.target.template.new_operation();
            let request = self.target.template.request(&operation);
            let second_request = second_template.request(&operation);
            let copies = [&request, &second_request].into_iter().cycle().take(COPIES_PER_ROUND).cloned().collect();
            self.send_copies(copies, sync_point).await;

            self.update_shortest_response_time();
            // Count before the retry, to tell the effects of the copies from an effect of the retry.
            self.count_now().await;

            // A service may wrongly free the key, or overwrite the stored response, when it refuses a copy. One more
            // retry reveals that mistake.
            self.retry_until_final_answer(&second_request).await;
            self.finish_single_operation_trial(check).await;
            if self.has_failed_or_is_unknown(check) {
                return;
            }
        }
    }

    /// Lowers the estimate of how long the service takes for a new order, if this round of copies was faster.
    ///
    /// Suppose that the very first request took 900 ms, because the service was warming up. The successful copies now
    /// take 5 ms and 40 ms. The new estimate is 40 ms, because the faster copy may have been a mere replay.
    fn update_shortest_response_time(&mut self) {
        let successes = self.current_trial.exchanges.iter().filter(|copy| copy.success().is_some());
        if let Some(handler_time) = successes.map(Exchange::duration).max() {
            self.observations.shortest_response_time = self.observations.shortest_response_time.min(handler_time);
        }
    }

    /// Retries with new tracing headers, such as `X-Request-Id`.
    /// For an MCP server, the retry also opens a new session, as a client does after reconnecting.
    pub(super) async fn volatile_headers(&mut self) {
        let template = &self.target.template;
        let operation = template.new_operation();
        self.send_first_and_await_effect(&template.request_with_new_trace_headers(&operation)).await;
        if self.current_trial.first_request_succeeded() {
            self.retry_until_final_answer(&template.request_with_new_trace_headers(&operation).in_new_session()).await;
        }
        self.finish_single_operation_trial(Check::VolatileHeaders).await;
    }

    /// Retries with the same JSON members in another order.
    pub(super) async fn reordered_json(&mut self) {
        let mut request = self.target.template.new_request();
        self.send_first_and_await_effect(&request).await;
        if self.current_trial.first_request_succeeded() {
            // Give the service time to store its response and unlock the key. A refusal by the lock could otherwise be
            // mistaken for a refusal of the reordered JSON.
            sleep(TIME_TO_STORE_RESPONSE).await;
            let rewritten = reorder(request.http.body());
            self.observations.has_reordered_members = rewritten.is_reordered;
            *request.http.body_mut() = rewritten.json;

            // The service may take the reordered JSON for another payload, and refuse it with a 422. Stop retrying
            // at that refusal too.
            let is_payload_refused = |retry: &Exchange| retry.is_refused() && !retry.is_retry_later_error();
            self.retry_until_final_answer_or(Role::Retry, &request, self.lock_wait(), is_payload_refused).await;
        }
        self.finish_single_operation_trial(Check::ReorderedJson).await;
    }

    /// Sends the retry to `--second-url`, to see whether two instances of the service share their keys.
    pub(super) async fn second_instance(&mut self) {
        let check = Check::SecondInstance;
        let second = &self.target.variants[&check];
        let request = self.target.template.new_request();
        self.send_first_and_await_effect(&request).await;
        if self.current_trial.first_request_succeeded() {
            self.retry_until_final_answer(&second.request(&request.operation)).await;
        }
        self.finish_single_operation_trial(check).await;

        // As a control, send a new order. It shows whether the second instance works, and whether its effects count.
        self.send(Role::Control, &second.new_request()).await;
        self.finish_single_operation_trial(check).await;

        if !self.has_failed_or_is_unknown(check) {
            self.race(check, SECOND_INSTANCE_ROUNDS, second).await;
        }
    }

    /// Sends `--failing-data`, a body that makes the service's handler fail, and retries it.
    ///
    /// The retries stop when the same error comes back. They go on while the service says that the key is still locked.
    pub(super) async fn after_error(&mut self) {
        let request = self.target.variants[&Check::AfterError].new_request();
        self.send(Role::First, &request).await;
        let first = self.current_trial.first().clone();
        if first.success().is_none() {
            // The handler may have written before it failed. Wait for those writes, or the retry would get the blame.
            self.count_until_steady().await;

            self.retry_until_final_answer_or(Role::Retry, &request, self.lock_wait(), |retry| {
                got_same_error(retry, &first) || retry.got_error_body_without_status(&first)
            })
            .await;
        }
        self.finish_single_operation_trial(Check::AfterError).await;
    }

    /// Waits for `--retention` before the retry, to see whether the service still knows the key.
    pub(super) async fn retention(&mut self) {
        let request = self.target.template.new_request();
        self.send_first_and_await_effect(&request).await;
        if self.current_trial.first_request_succeeded() {
            self.stay_idle(std_duration(self.target.options.retention.unwrap_or_default())).await;
            self.retry_until_final_answer(&request).await;
        }
        self.finish_single_operation_trial(Check::Retention).await;
    }
}

/// Whether a retry got the content of the `original` response, or any success other than a "202, processing".
fn got_result(retry: &Exchange, original: &Reply) -> bool {
    let Some(reply) = retry.reply() else { return false };
    reply.has_same_content(original) || (reply.is_success() && !is_interim(reply, original))
}

/// Whether a retry of the `replay` check got the result or a lasting refusal.
fn got_final_answer(retry: &Exchange, original: &Reply) -> bool {
    got_result(retry, original) || retry.reply().is_some_and(|reply| is_lasting_refusal(reply, original))
}

/// Whether a retry got the same error as the `first` request. An equal status is not enough.
fn got_same_error(retry: &Exchange, first: &Exchange) -> bool {
    if retry.status() != first.status() {
        return false;
    }
    // A 503 with `Retry-After` is temporary, and so differs from a plain 503.
    if retry.is_retry_later_error() != first.is_retry_later_error() {
        return false;
    }
    // Even if both have `Retry-After`, a "503, in progress" after "503, database down" comes from the lock.
    !retry.found_key_locked_after(first)
}
