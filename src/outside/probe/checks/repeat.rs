//! The requests of the checks that repeat one operation.
//!
//! A check runs *trials*, such as a request and its retry, and counts their effects through an option such as
//! `--count`. A *variant* is the user's request with one part replaced, such as its URL by `--second-url`.
//!
//! `retry` resends a request until it gets the result, or until `--lock-wait` is over. Once the `replay` check has
//! shown that the service refuses every repeat, as with "409, already done", that refusal stops it too. `retry_until`
//! adds one more reason to stop.
//!
//! `observations.latency` is the time of one successful request. It serves as an estimate of how long the service's
//! *handler* runs, so the hang-ups and pauses are scaled to it.

use std::time::Duration;

use tokio::time::sleep;

use super::STORE_WAIT;
use crate::probe::catalog::{
    COPIES, DISCONNECT_WAITS_MAX, HANG_UPS_RETRIED_AT_ONCE, HANG_UPS_RETRIED_LATER, REPLAYS, ROUNDS,
    SECOND_INSTANCE_ROUNDS,
};
use crate::probe::observations::{is_final_refusal, is_interim};
use crate::probe::reorder::reorder;
use crate::probe::reply::Reply;
use crate::probe::runner::{POLL_INTERVAL, Runner};
use crate::probe::target::std_duration;
use crate::probe::template::Template;
use crate::probe::transport::{Delivery, Release};
use crate::probe::trial::{Exchange, Role, Trial};
use crate::probe::{Check, Error};

/// A *race* sends several rounds of simultaneous copies. After a 429, it ends after this many rounds, because each
/// round uses up a whole period of the rate limit. The shorter race of `second-instance` still runs in full.
const RATE_LIMITED_ROUNDS: usize = SECOND_INSTANCE_ROUNDS;

/// The plan for one trial of `disconnect`: when to hang up, and when to retry.
#[derive(Clone, Copy)]
enum HangUp {
    /// Hang up `after` sending the whole request, and retry while its handler may still be running.
    ThenRetryAtOnce { after: Duration },
    /// Hang up `after` sending the whole request, and retry once its handler should have ended.
    ThenRetryLater { after: Duration },
    /// Hang up after half of the body, and retry once the service has had time to deal with that half.
    MidBody,
}

impl HangUp {
    const fn is_retried_at_once(self) -> bool {
        matches!(self, Self::ThenRetryAtOnce { .. })
    }
}

/// Whether a trial of `disconnect` tested anything.
#[derive(PartialEq, Eq)]
enum Coverage {
    Tested,
    /// The retry got 429, so the abandoned request may have got 429 too, and never reached the handler.
    MaybeRateLimited,
}

impl Runner<'_> {
    /// Sends the very first request, which also calibrates the latency and the count, and then retries it.
    pub(super) async fn replay(&mut self) -> Result<(), Error> {
        let request = self.target.template.new_request();
        self.send(Role::First, &request).await;
        let first = self.trial.first().clone();
        let Some(original) = first.success() else {
            return Err(Error::FirstRequest { response: first.ending.to_string() });
        };

        self.observations.latency = first.duration();
        self.calibrate_count().await;
        // A redirect may lead to the result or to a login page. Only a counted effect shows which.
        if matches!(original.status, Some(301 | 302)) && !self.is_counting() {
            return Err(Error::FirstRequest { response: first.ending.to_string() });
        }

        for replay in 0..REPLAYS {
            if replay == 0 {
                // A refusal may come from a lock that expires. So the first retry goes on until it gets the result, or
                // `--lock-wait` is over.
                self.retry_until(&request, |retry| got_result(retry, original)).await;
            } else {
                self.retry_until(&request, |retry| got_result_or_final_refusal(retry, original)).await;
            }
            self.await_effects(1).await;

            let has_duplicate = self.effects().is_some_and(|effects| effects > 1);
            if has_duplicate || !got_result_or_final_refusal(self.trial.last(), original) {
                break;
            }
        }

        self.await_late_effects().await;
        self.finish_single_operation(Check::Replay).await;
        Ok(())
    }

    pub(super) async fn concurrent(&mut self) {
        self.race(Check::Concurrent, ROUNDS, &self.target.template).await;
    }

    /// Sends rounds of simultaneous copies, each followed by a retry. Half of the copies and the retry are made from
    /// `other`. The copies wait for each other before their first byte in one round, and before their last in the next.
    async fn race(&mut self, check: Check, rounds: usize, other: &Template) {
        for round in 0..rounds {
            if self.rate_limited_responses > 0 && round == RATE_LIMITED_ROUNDS {
                return;
            }

            let release = if round.is_multiple_of(2) { Release::FirstByte } else { Release::LastByte };
            let operation = self.target.template.new_operation();
            let request = self.target.template.request(&operation);
            let other_request = other.request(&operation);
            let copies = [&request, &other_request].into_iter().cycle().take(COPIES).cloned().collect();
            self.send_copies(copies, release).await;

            // The latency so far may include the service's warm-up. One of these successes ran the handler, so the
            // handler takes no longer than the slowest of them. Lower the estimate to that.
            let successes = self.trial.exchanges.iter().filter(|copy| copy.success().is_some());
            if let Some(slowest) = successes.map(Exchange::duration).max() {
                self.observations.latency = self.observations.latency.min(slowest);
            }
            self.count_without_waiting().await;

            // A refused copy may have released the lock or overwritten the stored response.
            self.retry(&other_request).await;
            self.finish_single_operation(check).await;
            if self.has_failed_or_is_unknown(check) {
                return;
            }
        }
    }

    /// Hangs up at several points of a request and retries it, until a trial fails.
    pub(super) async fn disconnect(&mut self) {
        for hang_up in self.planned_hang_ups() {
            // A retry that meets the running handler may be told to wait, which makes the check slow. So after a few
            // such waits, skip the remaining immediate retries.
            let waits =
                self.observations.trials_of(Check::Disconnect).iter().filter(|trial| was_told_to_wait(trial)).count();
            if hang_up.is_retried_at_once() && waits >= DISCONNECT_WAITS_MAX {
                continue;
            }

            let coverage = self.hang_up_and_retry(hang_up).await;
            if coverage == Coverage::MaybeRateLimited && !self.has_failed_or_is_unknown(Check::Disconnect) {
                self.hang_up_and_retry(hang_up).await;
            }
            if self.has_failed_or_is_unknown(Check::Disconnect) {
                return;
            }
        }
    }

    fn planned_hang_ups(&self) -> Vec<HangUp> {
        let latency = self.observations.latency;
        let at_once =
            HANG_UPS_RETRIED_AT_ONCE.map(|percent| HangUp::ThenRetryAtOnce { after: latency * percent / 100 });
        let later = HANG_UPS_RETRIED_LATER.map(|percent| HangUp::ThenRetryLater { after: latency * percent / 100 });
        let mid_body = self.target.template.can_truncate().then_some(HangUp::MidBody);
        at_once.into_iter().chain(later).chain(mid_body).collect()
    }

    async fn hang_up_and_retry(&mut self, hang_up: HangUp) -> Coverage {
        let latency = self.observations.latency;
        let request = self.target.template.new_request();

        match hang_up {
            HangUp::ThenRetryAtOnce { after } => {
                self.send_once(Role::Abandoned, &request, Delivery::Abandon(after)).await;
                // Long enough for the service to notice the hang-up, and short enough to overlap its handler.
                sleep((latency / 8).min(Duration::from_millis(5))).await;
            }
            HangUp::ThenRetryLater { after } => {
                self.send_once(Role::Abandoned, &request, Delivery::Abandon(after)).await;
                // If the handler is allowed 300 ms, then 220 ms are left after a hang-up at 80 ms.
                let handler_time_left =
                    self.observations.handler_time_allowed().saturating_sub(self.trial.first().duration());
                sleep(handler_time_left + POLL_INTERVAL).await;
                self.count_without_waiting().await;
            }
            HangUp::MidBody => {
                let hang_up_after = POLL_INTERVAL;
                self.send_once(Role::Truncated, &request, Delivery::Truncate(hang_up_after)).await;
                // The service may handle the half body, and store the response under the key. Leave time for both.
                sleep(2 * latency + STORE_WAIT).await;
                self.await_steady_count().await;
            }
        }

        self.retry(&request).await;
        if hang_up.is_retried_at_once() {
            // The abandoned handler may still be running.
            sleep(latency).await;
        }

        let retry_was_rate_limited = self.trial.resends_after_429 > 0;
        let first_took_effect = self.trial.first().raised_count();
        // If the retry got a result or "already done", one effect must appear. Otherwise there is none to wait for.
        let expected_effects = u64::from(self.observations.got_final_answer(self.trial.last()));
        self.finish_trial(Check::Disconnect, expected_effects).await;
        if retry_was_rate_limited && !first_took_effect { Coverage::MaybeRateLimited } else { Coverage::Tested }
    }

    /// Retries with new tracing headers, such as `X-Request-Id`, which `traced_request` generates on each call.
    pub(super) async fn volatile_headers(&mut self) {
        let template = &self.target.template;
        let operation = template.new_operation();
        if self.send_first_request(&template.traced_request(&operation)).await {
            self.retry(&template.traced_request(&operation).in_new_session()).await;
        }
        self.finish_single_operation(Check::VolatileHeaders).await;
    }

    pub(super) async fn reordered_json(&mut self) {
        let mut request = self.target.template.new_request();
        if self.send_first_request(&request).await {
            sleep(STORE_WAIT).await;
            *request.http.body_mut() = reorder(request.http.body());
            self.retry_until(&request, |retry| retry.is_refused() && !retry.is_temporary_error()).await;
        }
        self.finish_single_operation(Check::ReorderedJson).await;
    }

    pub(super) async fn second_instance(&mut self) {
        let check = Check::SecondInstance;
        let second = &self.target.variants[&check];
        let request = self.target.template.new_request();
        if self.send_first_request(&request).await {
            self.retry(&second.request(&request.operation)).await;
        }
        self.finish_single_operation(check).await;

        // A new key shows whether the second instance works at all, and whether its effects are counted.
        self.send(Role::Control, &second.new_request()).await;
        self.finish_single_operation(check).await;

        if !self.has_failed_or_is_unknown(check) {
            self.race(check, SECOND_INSTANCE_ROUNDS, second).await;
        }
    }

    /// Sends `--failing-data`, and retries it. The same error again ends the retries, unless the key is locked.
    pub(super) async fn after_error(&mut self) {
        let request = self.target.variants[&Check::AfterError].new_request();
        self.send(Role::First, &request).await;
        let first = self.trial.first().clone();
        if first.success().is_none() {
            self.await_steady_count().await;
            let fails_alike = |retry: &Exchange| {
                retry.status() == first.status()
                    && retry.is_temporary_error() == first.is_temporary_error()
                    && !retry.is_locked_after(&first)
            };
            self.retry_until(&request, fails_alike).await;
        }
        self.finish_single_operation(Check::AfterError).await;
    }

    pub(super) async fn retention(&mut self) {
        let request = self.target.template.new_request();
        if self.send_first_request(&request).await {
            self.stay_idle(std_duration(self.target.options.retention.unwrap_or_default())).await;
            self.retry(&request).await;
        }
        self.finish_single_operation(Check::Retention).await;
    }
}

/// Whether a retry got the original content, or any success that does not just ask it to wait.
fn got_result(retry: &Exchange, original: &Reply) -> bool {
    let Some(reply) = retry.reply() else { return false };
    reply.has_same_content(original) || (reply.is_success() && !is_interim(reply, original))
}

fn got_result_or_final_refusal(retry: &Exchange, original: &Reply) -> bool {
    got_result(retry, original) || retry.reply().is_some_and(|reply| is_final_refusal(reply, original))
}

/// Whether a request of the trial got 429 or a `Retry-After`.
fn was_told_to_wait(trial: &Trial) -> bool {
    trial.resends_after_429 > 0 || trial.exchanges.iter().any(|exchange| exchange.retry_after().is_some())
}
