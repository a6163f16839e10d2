//! Traces a failed check to a simpler check that found the same mistake, so that the report names that mistake once.
//!
//! For example, a service that ignores keys makes a duplicate in nearly every check. All of those are traced to
//! `replay`, which sends a *plain* retry: a completed request, unchanged. The duplicate is the *defect*, and ignoring
//! keys is its *cause*.
//!
//! | Check | Sends |
//! |---|---|
//! | `concurrent` | Simultaneous copies of a request |
//! | `disconnect` | A request on which the probe hangs up, and a retry |
//! | `second-instance` | A retry at another instance. Later *trials* (experiments) send simultaneous copies to both. |
//! | `new-key` | The same body under two keys |
//! | `changed-body` | Two different bodies under one key |
//! | `reordered-json` | A retry with the same JSON members in another order |
//! | `retention` | A retry after a long wait |
//! | `history` | Interleaved retries and hang-ups under several keys |

use super::Diagnosis;
use crate::probe::Check;
use crate::probe::judge::{Cause, Defect};
use crate::probe::trial::Role;

impl Diagnosis<'_> {
    /// Another check whose failure explains this one.
    pub(super) fn underlying_check(&self, check: Check, defect: Defect) -> Option<Check> {
        // If even a plain retry fails in this way, so does every other kind of retry.
        if check != Check::Replay && self.plain_retry_fails_like(defect) {
            return Some(Check::Replay);
        }

        match (check, defect) {
            // If overlapping requests run twice in `concurrent` too, the hang-up or second instance is not to blame.
            (Check::Disconnect | Check::SecondInstance, Defect::Duplicate) if self.failed_on_overlap(check) => {
                self.first_to_find(defect, &[Check::Concurrent])
            }
            // In `new-key`, the second key wrongly got a replay. So the service recognises a repeat by its body, and
            // not by its key. These two checks alter the body, so such a service runs their second request too.
            (Check::ChangedBody | Check::ReorderedJson, Defect::Duplicate)
                if self.found_defect(Check::NewKey, Defect::WrongReplay) =>
            {
                Some(Check::NewKey)
            }
            // If even reordered JSON runs again, the service looks requests up by the key together with the exact
            // bytes of the body. Any changed body then runs again too.
            (Check::ChangedBody, Defect::Duplicate) => self.first_to_find(defect, &[Check::ReorderedJson]),
            (Check::History, _) => self.simpler_check_explaining_history(defect),
            _ => None,
        }
    }

    /// A simpler check that found the same mistake as `history`.
    fn simpler_check_explaining_history(&self, defect: Defect) -> Option<Check> {
        let (simpler_check, matching_cause) = match self.suggested_cause(Check::History, defect) {
            // A key that seems to have been pushed out by other keys may simply have expired.
            Cause::KeysEvicted => (Check::Retention, Cause::ShortRetention),
            // For example, a 409 to one retry releases the key that the first request still holds.
            Cause::RefusalFreesOrOverwritesKey => (Check::Concurrent, Cause::RefusalFreesOrOverwritesKey),
            // Operations under different keys disturb each other, and the simpler checks use one key at a time.
            Cause::SharedState => return None,
            _ => return self.first_to_find(defect, &[Check::Concurrent, Check::Disconnect]),
        };
        let is_same_mistake =
            self.found_defect(simpler_check, defect) && self.suggested_cause(simpler_check, defect) == matching_cause;
        is_same_mistake.then_some(simpler_check)
    }

    fn plain_retry_fails_like(&self, defect: Defect) -> bool {
        match self.findings[&Check::Replay].defect {
            // Either way, the retry gets no result.
            Some(Defect::StuckKey | Defect::RetryFails) => matches!(defect, Defect::StuckKey | Defect::RetryFails),
            replay_defect => replay_defect == Some(defect),
        }
    }

    fn found_defect(&self, check: Check, defect: Defect) -> bool {
        self.findings[&check].defect == Some(defect)
    }

    fn first_to_find(&self, defect: Defect, checks: &[Check]) -> Option<Check> {
        checks.iter().copied().find(|check| self.found_defect(*check, defect))
    }

    /// Whether the requests ran at the same time, in the one trial on which `check` failed.
    fn failed_on_overlap(&self, check: Check) -> bool {
        let Some(trial) = self.failed_trial(check) else { return false };
        let [first, second, ..] = trial.exchanges.as_slice() else { return false };
        // After a hang-up, `disconnect` either retries at once, or gives the handler time to end.
        let retried_right_after_hang_up = first.role == Role::Abandoned
            && second.sent_at < first.sent_at + self.observations.assumed_handler_time_max();
        let were_sent_simultaneously = first.role == Role::Copy;
        were_sent_simultaneously || retried_right_after_hang_up
    }
}
