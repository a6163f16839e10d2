//! Counts a service's effects, and attributes them to the probe's [trials](crate::probe).
//!
//! - The *lag* is the time from a response until its effect shows in the count.
//! - The *quiet time* is how long the count must stay still before no further effect is expected. It is `--settle`,
//!   or else a little over twice the longest lag.
//!
//! For example, the very first request raises the count from 10 to 13, so one effect is 3 rows. If a later
//! trial raises the count from 13 to 19, it has two effects, which is a duplicate.
//!
//! A check sends its requests, and then calls [`Runner::finish_trial`], which waits for the expected effects and then
//! for the quiet time. The probe stops counting once the count has proved unreliable.
//!
//! After the very first request, the count is assumed to be [`CountReliability::Reliable`]. Any reading can disprove
//! that. The count then moves to one of these states for good, and the probe stops counting:
//!
//! | State | The count | Possible cause |
//! |---|---|---|
//! | `NeverRose` | Did not rise after the very first request | It counts something else. |
//! | `StoppedRising` | Did not rise after a later new operation | It has reached a page size. |
//! | `Noisy` | Fell, or rose when no effect was due | Someone else writes to the service. |

use std::mem;
use std::time::Duration;

use tokio::time::{Instant, sleep};

use super::{POLL_INTERVAL, Runner};
use crate::count::{CountError, CountTool};
use crate::probe::Check;
use crate::probe::judge;
use crate::probe::observations::CountReliability;
use crate::probe::progress::Pace;
use crate::probe::target::{CountSource, std_duration};
use crate::probe::trial::{Role, Trial};

/// The shortest timeout for an effect that a response has promised, other than the probe's very first effect.
const EFFECT_TIMEOUT_MIN: Duration = Duration::from_millis(500);
/// The least idle time that reveals late effects and other writers.
const IDLE_WAIT: Duration = Duration::from_millis(750);

/// The shortest timeout for the very first effect, whose delay is not known yet.
const FIRST_EFFECT_TIMEOUT_MIN: Duration = Duration::from_secs(2);
/// The least lag assumed for a service that answers 202 Accepted, and so does its work later.
const QUEUE_LAG: Duration = Duration::from_millis(50);

/// The latest count, and the measured times that decide how long to wait for an effect.
#[derive(Default)]
pub(super) struct EffectMeter {
    /// `None` after a failed count, so that its effects are not attributed to a later trial.
    last_count: Option<u64>,
    /// The count that a second account (`--other-user`) saw. That account's next increase is measured from here.
    /// `None` if unavailable.
    other_users_baseline: Option<u64>,
    /// The lag of the very first effect. It stands for the usual lag, when the probe waits for an effect that is due.
    first_lag: Duration,
    /// The worst case so far. The quiet time must outlast it, or a slow duplicate would be missed.
    longest_lag: Duration,
    /// How long the latest count took.
    count_time: Duration,
}

impl Runner<'_> {
    pub(in crate::probe) const fn has_reliable_count(&self) -> bool {
        matches!(self.observations.count_reliability, CountReliability::Reliable { .. })
    }

    /// `None` without a reliable count.
    pub(in crate::probe) fn current_trial_effects(&self) -> Option<u64> {
        self.observations.counted_effects(&self.current_trial)
    }

    /// Waits for `expected` effects and for any further ones, stores the trial under `check`, and starts an empty one.
    pub(in crate::probe) async fn finish_trial(&mut self, check: Check, expected: u64) {
        let trial = self.take_settled_trial(expected).await;
        let lacks_effect = self.observations.counted_effects(&trial).is_some_and(|effects| effects < expected);
        self.observations.trials.entry(check).or_default().push(trial);

        if lacks_effect {
            self.verify_missing_effect(check).await;
        }
    }

    /// The latest trial of `check` lacks an effect. Either the service has lost a write, or the count has stalled.
    pub(in crate::probe) async fn verify_missing_effect(&mut self, check: Check) {
        if let Err(problem) = self.verify_count_rises().await
            && !judge::fails_without_count(check, &self.observations)
        {
            self.observations.spoil_latest_trial(check, problem);
        }
    }

    /// Like [`Self::finish_trial`], but waits for no particular number of effects.
    pub(in crate::probe) async fn store_trial_when_count_is_steady(&mut self, check: Check) {
        self.finish_trial(check, 0).await;
    }

    /// Waits for `expected` effects and for any further ones, then returns the trial and starts an empty one.
    pub(in crate::probe) async fn take_settled_trial(&mut self, expected: u64) -> Trial {
        self.count_until_effects_reach(expected).await;
        self.count_until_steady().await;
        mem::take(&mut self.current_trial)
    }

    /// Counts, waiting a limited time until the trial has `expected` effects.
    /// With 0, it counts once and does not wait.
    pub(in crate::probe) async fn count_until_effects_reach(&mut self, expected: u64) {
        const SAFETY_FACTOR: u32 = 3;
        let usual_time_to_effect = self.meter.first_lag + self.observations.shortest_response_time;
        self.poll_count_and_update_longest_lag(expected, EFFECT_TIMEOUT_MIN + SAFETY_FACTOR * usual_time_to_effect)
            .await;
    }

    /// Counts until the trial has `expected` effects, and notes their lag. Gives up after `patience` or the quiet time,
    /// whichever is longer.
    async fn poll_count_and_update_longest_lag(&mut self, expected: u64, patience: Duration) {
        let CountReliability::Reliable { increase_per_effect } = self.observations.count_reliability else { return };
        let expected_increase = expected.saturating_mul(increase_per_effect);
        let start = Instant::now();
        let mut waited = Duration::ZERO;
        while self.attribute_increase().await.is_some() {
            if self.current_trial.count_increase().is_some_and(|increase| increase >= expected_increase) {
                self.meter.longest_lag = self.meter.longest_lag.max(waited);
                return;
            }
            if waited >= patience.max(self.quiet_time()) {
                return;
            }
            sleep(POLL_INTERVAL).await;
            waited = start.elapsed();
        }
    }

    /// Counts until the count has stayed still for one period of [`Self::quiet_time`].
    ///
    /// Allows one period for each request of the trial, because a queue may apply them one at a time. A count that
    /// keeps rising well beyond that is noisy.
    pub(in crate::probe) async fn count_until_steady(&mut self) {
        const SPARE_PERIODS: usize = 4;
        for _ in 0..self.current_trial.exchanges.len() + SPARE_PERIODS {
            if !self.has_reliable_count() {
                return;
            }
            sleep(self.quiet_time()).await;
            if self.attribute_increase().await.unwrap_or(0) == 0 {
                return;
            }
        }
        self.observations.count_reliability = CountReliability::Noisy;
    }

    /// A duplicate may lag much more than the first effect, and so outlast the quiet time. The first check therefore
    /// makes this one longer wait. If an effect appears, all further trials allow for that lag.
    pub(in crate::probe) async fn calibrate_for_slow_duplicates(&mut self) {
        if self.has_reliable_count() {
            sleep(IDLE_WAIT).await;
            if self.attribute_increase().await.is_some_and(|increase| increase > 0) {
                // The quiet time includes twice the lag, so it now covers this whole wait.
                self.meter.longest_lag = self.meter.longest_lag.max(IDLE_WAIT / 2);
            }
        }
    }

    /// How long a response and the counting of a trial take, for the estimate of the time left.
    /// `None` until the first trial has finished.
    pub(in crate::probe) fn pace(&self) -> Option<Pace> {
        const COUNTS_PER_TRIAL: u32 = 3;
        if self.observations.trials.is_empty() {
            return None;
        }
        let counting_time = if self.has_reliable_count() {
            self.quiet_time() + COUNTS_PER_TRIAL * self.meter.count_time
        } else {
            Duration::ZERO
        };
        Some(Pace { response_time: self.observations.shortest_response_time, counting_time })
    }

    fn quiet_time(&self) -> Duration {
        self.target.options.settle.map_or(POLL_INTERVAL + 2 * self.meter.longest_lag, std_duration)
    }

    /// Reads the count into `last_count`, without attributing the change to a request.
    pub(in crate::probe) async fn refresh_last_count(&mut self) -> Result<(), CountError> {
        let Some(source) = &self.target.count_source else { return Ok(()) };

        let start = Instant::now();
        let count = match source {
            CountSource::HttpOrCommand(counter) => counter.count().await,
            CountSource::Tool(tool) => {
                let pointer = self.target.options.pointer.as_deref().unwrap_or_default();
                match self.transport.count(&self.target.template.new_request(), tool).await {
                    Ok(response) => CountTool::read_count(&response, pointer)
                        .map_err(|error| CountError::Failed(tool.describe_error(&error))),
                    Err(error) => Err(CountError::Failed(tool.describe_error(&error))),
                }
            }
        };
        self.meter.count_time = start.elapsed();
        self.meter.last_count = count.as_ref().ok().copied();
        count.map(drop)
    }

    /// Reads the count, attributes its increase to the trial's latest request, and returns the increase.
    /// `None` if this count or the one before it failed, if the count fell, or if the trial has no request yet.
    async fn attribute_increase(&mut self) -> Option<u64> {
        let before = self.meter.last_count;
        if let Err(error) = self.refresh_last_count().await {
            let problem = self.target.redactor.redact_text(&format!("the count failed: {error}"));
            self.current_trial.problem.get_or_insert(problem);
            return None;
        }
        let Some(before) = before else {
            self.current_trial.problem.get_or_insert("the count before this check failed; check --count".to_owned());
            return None;
        };
        // The probe expects its writes only to add. If something removes rows, that could hide a duplicate.
        let Some(increase) = self.meter.last_count?.checked_sub(before) else {
            self.observations.count_reliability = CountReliability::Noisy;
            return None;
        };

        let latest = self.current_trial.exchanges.last_mut()?;
        *latest.count_increase.get_or_insert(0) += increase;
        Some(increase)
    }

    /// A service may show each user only their own effects. If Bob sees 4 orders before his request (the *baseline*)
    /// and 5 after it, the request has taken effect, even if the main user's count has not moved.
    pub(in crate::probe) async fn reset_other_users_baseline(&mut self) {
        self.meter.other_users_baseline = self.count_as_other_user().await;
    }

    /// `None` if either count is unavailable, or if the count fell.
    pub(in crate::probe) async fn other_users_increase_since_baseline(&self) -> Option<u64> {
        let count = self.count_as_other_user().await?;
        count.checked_sub(self.meter.other_users_baseline?)
    }

    /// `None` if the count fails, or if it is not a request with the main user's credentials.
    async fn count_as_other_user(&self) -> Option<u64> {
        let Some(CountSource::HttpOrCommand(counter)) = &self.target.count_source else { return None };
        // `--count` gives an HTTP request, whereas `--count-command` gives a command.
        let is_http_request = self.target.options.count.is_some();
        let has_separate_headers = !self.target.options.count_headers.is_empty();
        // Only credentials from `--header` can be swapped. A command, or a count with headers of its own, has none of
        // those.
        if !is_http_request || has_separate_headers {
            return None;
        }
        counter.count_as(&self.target.other_user_headers).await.ok()
    }

    /// Measures how much one operation raises the count, and how late. Call it after the very first request.
    pub(in crate::probe) async fn calibrate_count(&mut self) {
        if self.target.count_source.is_none() {
            return;
        }
        if self.current_trial.first().status() == Some(202) {
            self.meter.longest_lag = QUEUE_LAG;
        }

        // The increase per effect is not known yet, so assume 1 for now. Wait for any increase, and then for the rest
        // of the operation's rows.
        self.observations.count_reliability = CountReliability::Reliable { increase_per_effect: 1 };
        let expected_effects = 1;
        self.poll_count_and_update_longest_lag(expected_effects, FIRST_EFFECT_TIMEOUT_MIN).await;
        // This is the only effect so far, so the longest lag is also the first.
        self.meter.first_lag = self.meter.longest_lag;
        self.count_until_steady().await;

        // Replace the assumed increase with the measured one, unless those readings have marked the count as noisy.
        if self.has_reliable_count() {
            self.observations.count_reliability = match self.current_trial.count_increase() {
                None | Some(0) => CountReliability::NeverRose,
                Some(increase_per_effect) => CountReliability::Reliable { increase_per_effect },
            };
        }
    }

    /// Waits for the effect of a new operation that has succeeded. If none shows, the count is `StoppedRising`.
    pub(in crate::probe) async fn await_effect_or_distrust_count(&mut self) {
        self.count_until_effects_reach(1).await;
        if self.current_trial_effects() == Some(0) {
            self.observations.count_reliability = CountReliability::StoppedRising;
        }
    }

    /// Tests the count itself: a new operation, sent once, must show as exactly one effect. Otherwise this marks the
    /// count as unreliable.
    ///
    /// An operation that fails, as under a rate limit, says nothing about the count. The error then explains that.
    pub(in crate::probe) async fn verify_count_rises(&mut self) -> Result<(), String> {
        // A service may refuse this payload under any new key, for example because an e-mail address must be unique.
        // Such a service cannot be asked for another effect.
        if !self.has_reliable_count() || !self.observations.accepts_new_operations() {
            return Ok(());
        }
        self.send(Role::Control, &self.target.template.new_request()).await;
        let has_succeeded = self.current_trial.first_request_succeeded();
        let expected_effects = 1;
        let trial = self.take_settled_trial(expected_effects).await;

        // That call read the count until it stood still, and may already have marked it as noisy.
        let mut result = Ok(());
        if self.has_reliable_count() {
            match self.observations.counted_effects(&trial) {
                Some(1) => {}
                Some(0) | None if !has_succeeded => result = Err(judge::untested_count_problem(trial.first())),
                Some(0) | None => self.observations.count_reliability = CountReliability::StoppedRising,
                Some(_) => self.observations.count_reliability = CountReliability::Noisy,
            }
        }
        self.observations.unjudged_trials.push(trial);
        result
    }

    /// Watches the count for well over the longest lag. Call it when no effect is due, so that any change is noise.
    pub(in crate::probe) async fn verify_count_stays_still(&mut self) {
        if self.has_reliable_count() {
            self.stay_idle(IDLE_WAIT + 2 * self.meter.longest_lag).await;
        }
    }

    /// Sends nothing for the time `wait`, and marks the count as noisy if it changes meanwhile.
    pub(in crate::probe) async fn stay_idle(&mut self, wait: Duration) {
        sleep(wait).await;
        if !self.has_reliable_count() {
            return;
        }

        let before = self.meter.last_count;
        let has_new_count = self.refresh_last_count().await.is_ok();
        if has_new_count && before.is_some() && self.meter.last_count != before {
            self.observations.count_reliability = CountReliability::Noisy;
        }
    }
}
