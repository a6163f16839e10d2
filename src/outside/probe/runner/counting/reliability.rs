//! Can the probe trust the user's `--count`? It must rise equally for each new operation, and otherwise stay still.
//!
//! For example, the very first order raises the count from 10 to 13, so one effect is 3 rows. The time from the
//! response until that rise is the *lag*.
//!
//! After the very first request, the count is assumed to be [`CountReliability::Reliable`]. Any reading can disprove
//! that. The count then moves to one of these states for good, and the probe stops counting:
//!
//! | State | The count | Possible cause |
//! |---|---|---|
//! | `NeverRose` | Did not rise after the very first request | It counts something else. |
//! | `StoppedRising` | Did not rise after a later new operation | It has reached a page size. |
//! | `Noisy` | Fell, or rose when no effect was due | Someone else writes to the service. |

use std::time::Duration;

use tokio::time::sleep;

use super::IDLE_WAIT;
use crate::probe::observations::CountReliability;
use crate::probe::runner::Runner;
use crate::probe::trial::Role;

/// The shortest timeout for the very first effect, whose delay is not known yet.
const FIRST_EFFECT_TIMEOUT_MIN: Duration = Duration::from_secs(2);
/// The least lag assumed for a service that answers 202 Accepted, and so does its work later.
const QUEUE_LAG: Duration = Duration::from_millis(50);

impl Runner<'_> {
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
    pub(in crate::probe) async fn verify_count_rises(&mut self) {
        // A service may refuse this payload under any new key, for example because an e-mail address must be unique.
        // Such a service cannot be asked for another effect.
        if !self.has_reliable_count() || !self.observations.accepts_new_operations() {
            return;
        }
        self.send(Role::Control, &self.target.template.new_request()).await;
        let expected_effects = 1;
        let trial = self.take_settled_trial(expected_effects).await;

        // That call read the count until it stood still, and may already have marked it as noisy.
        if self.has_reliable_count() {
            match self.observations.counted_effects(&trial) {
                Some(1) => {}
                Some(0) | None => self.observations.count_reliability = CountReliability::StoppedRising,
                Some(_) => self.observations.count_reliability = CountReliability::Noisy,
            }
        }
        self.observations.unjudged_trials.push(trial);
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
