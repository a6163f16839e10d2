//! The probe's `disconnect` check: does a service write twice if a client hangs up and then retries?
//!
//! For example, an order usually takes 100 ms. The probe sends one, hangs up sooner, and retries under the same key.
//! The service's handler may carry on without its client, so the retry must not create a second order.
//!
//! Each hang-up with its retry is one *trial*. Its requests and counted effects collect in `self.current_trial`, until
//! `finish_trial` stores them for judging and starts an empty trial.

use std::time::Duration;

use tokio::time::sleep;

use super::TIME_TO_STORE_RESPONSE;
use crate::probe::catalog::{DISCONNECT_WAITS_MAX, HANG_UP_PERCENTS_RETRIED_AT_ONCE, HANG_UP_PERCENTS_RETRIED_LATER};
use crate::probe::runner::{POLL_INTERVAL, Runner};
use crate::probe::transport::SendMode;
use crate::probe::trial::{Role, Trial};
use crate::probe::{Check, judge};

/// A short margin in which the service can read a request, or finish its handler.
const REACTION_TIME: Duration = POLL_INTERVAL;

/// The plan for one trial of `disconnect`: when to hang up, and when to retry.
#[derive(Clone, Copy)]
enum HangUp {
    /// Send the whole request, wait for `delay`, and hang up. Retry while its handler may still be running.
    ThenRetryAtOnce { delay: Duration },
    /// Send the whole request, wait for `delay`, and hang up. Retry once its handler should have ended.
    ThenRetryLater { delay: Duration },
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
            if coverage == Coverage::MaybeRateLimited && !judge::should_stop(Check::Disconnect, &self.observations) {
                // The trial may have tested nothing, so repeat it once.
                self.hang_up_and_retry(hang_up).await;
            }
            if judge::should_stop(Check::Disconnect, &self.observations) {
                return;
            }
        }
    }

    fn planned_hang_ups(&self) -> Vec<HangUp> {
        let delay_at = |percent: u32| self.observations.shortest_response_time * percent / 100;
        let at_once = HANG_UP_PERCENTS_RETRIED_AT_ONCE.map(delay_at).map(|delay| HangUp::ThenRetryAtOnce { delay });
        let later = HANG_UP_PERCENTS_RETRIED_LATER.map(delay_at).map(|delay| HangUp::ThenRetryLater { delay });
        let mid_body = self.target.template.can_truncate().then_some(HangUp::MidBody);
        at_once.into_iter().chain(later).chain(mid_body).collect()
    }

    async fn hang_up_and_retry(&mut self, hang_up: HangUp) -> Coverage {
        let response_time = self.observations.shortest_response_time;
        let request = self.target.template.new_request();

        match hang_up {
            HangUp::ThenRetryAtOnce { delay } => {
                self.send_once(Role::Abandoned, &request, SendMode::HangUpAfterRequest(delay)).await;
                // Long enough for the service to notice the hang-up, and short enough to overlap its handler.
                sleep((response_time / 8).min(Duration::from_millis(5))).await;
            }
            HangUp::ThenRetryLater { delay } => {
                self.send_once(Role::Abandoned, &request, SendMode::HangUpAfterRequest(delay)).await;
                // If the handler is assumed to take 300 ms, then 220 ms are left after a hang-up at 80 ms.
                let handler_time_left =
                    self.observations.assumed_handler_time_max().saturating_sub(self.current_trial.first().duration());
                sleep(handler_time_left + REACTION_TIME).await;
                self.count_now().await;
            }
            HangUp::MidBody => {
                let hang_up_after = REACTION_TIME;
                self.send_once(Role::Truncated, &request, SendMode::HangUpMidBody(hang_up_after)).await;
                // The service may handle the half body, and store the response under the key. Leave time for both.
                sleep(2 * response_time + TIME_TO_STORE_RESPONSE).await;
                self.count_until_steady().await;
            }
        }

        self.retry_until_final_answer(&request).await;
        if hang_up.is_retried_at_once() {
            // The abandoned handler may still be running.
            sleep(response_time).await;
        }

        let retry_was_rate_limited = self.current_trial.resends_after_429 > 0;
        let first_took_effect = self.current_trial.first().has_raised_count();
        // If the retry got a result or "already done", one effect must appear. Otherwise there is none to wait for.
        let expected_effects = u64::from(self.observations.got_final_answer(self.current_trial.last()));
        self.finish_trial(Check::Disconnect, expected_effects).await;
        if retry_was_rate_limited && !first_took_effect { Coverage::MaybeRateLimited } else { Coverage::Tested }
    }
}

/// Whether a request of the trial got 429 or a `Retry-After`.
fn was_told_to_wait(trial: &Trial) -> bool {
    trial.resends_after_429 > 0 || trial.exchanges.iter().any(|exchange| exchange.retry_after().is_some())
}
