//! Tests a suspected cause against what the probe saw, so that the report does not blame the wrong mistake.
//!
//! There are two sources of evidence: the requests on which the check failed (its *trial*), and the *repeats*. After a
//! duplicate, the probe completes one more request and repeats it many times, to see which repeats run the service's
//! handler again.
//!
//! For example, a retry after a restart makes a duplicate, which suggests keys that are held in memory. But if ordinary
//! repeats run again too, the restart is not to blame.
//!
//! The repeats show one [`RepeatPattern`]:
//!
//! | Pattern | Order IDs | Meaning |
//! |---|---|---|
//! | `NoneRuns` | 1, 1, 1, 1 | The service recognises every repeat. |
//! | `OncePerWorker` | 1, 2, 1, 2 | The service has several worker processes, and each knows only its own keys. |
//! | `FewRun` | 1, 2, 2, 2 | An early repeat runs, and the later ones are recognised. |
//! | `SomeKeepRunning` | 1, 1, 2, 2, 3 | Some repeats are recognised, but others keep running. |
//! | `AllRun`, `AllRunUnlessLocked` | 1, 2, 3, 4 | Every repeat runs, unless it meets a lock. |

use super::Diagnosis;
use super::experiments::RepeatPattern;
use crate::probe::Check;
use crate::probe::judge::{Cause, Defect};
use crate::probe::trial::Exchange;

impl Diagnosis<'_> {
    pub(super) fn is_plausible(&self, cause: Cause, check: Check, defect: Defect) -> bool {
        let is_ruled_out = self.repeats.is_some_and(|repeats| repeats.rule_out(cause, defect));
        !is_ruled_out && self.fits_responses(cause, check, defect)
    }

    fn fits_responses(&self, cause: Cause, check: Check, defect: Defect) -> bool {
        let Some(trial) = self.failed_trial(check) else { return false };
        let retry_got_response = trial.last().reply().is_some();
        match cause {
            // A refusal can be blamed only if there was one.
            Cause::RefusalFreesOrOverwritesKey => {
                trial.exchanges.iter().filter_map(Exchange::reply).any(|reply| !reply.is_success())
            }
            Cause::HandlerRunsOnRefusal => trial.last().is_refused(),
            // These say that the service mistook a retry for another request, because its headers or its JSON order
            // differed. Only a response can show that.
            Cause::VolatileFingerprint | Cause::RawFingerprint => retry_got_response,
            // A second or restarted instance that does not know the key would run the retry, and not refuse it.
            Cause::LocalKeys => matches!(defect, Defect::Duplicate | Defect::OtherResult),
            // If a service stored only part of its response, the retry gets another result or an error. The error is
            // evidence only in the `replay` check, which retries at once. In a check that waits or restarts the
            // service, an expired login could have caused the error.
            Cause::ResponseIncomplete => {
                defect == Defect::OtherResult || (check == Check::Replay && retry_got_response)
            }
            // A service that recognises repeats by their payload would never replay a response for another payload.
            Cause::KeyedByPayload => !self.replays_despite_new_key_and_payload(),
            // The other causes need no particular response.
            _ => true,
        }
    }

    /// `changed-body` starts its first trial with the usual payload, say a book. Its second trial sends the other
    /// payload, say a lamp, under a new key. Returns whether the lamp got the id of the book's order.
    fn replays_despite_new_key_and_payload(&self) -> bool {
        let [book_trial, lamp_trial, ..] = self.observations.trials_of(Check::ChangedBody) else { return false };
        let results = book_trial.first().success().zip(lamp_trial.first().success());
        results.is_some_and(|(original, fresh)| fresh.has_same_object_id(original))
    }
}

impl RepeatPattern {
    fn rule_out(self, cause: Cause, defect: Defect) -> bool {
        match cause {
            // If the key were ignored, every repeat would run. `OncePerWorker` needs no rule here, because the caller
            // has already blamed such a duplicate on separate key stores.
            Cause::KeyIgnored => matches!(self, Self::NoneRuns | Self::FewRun | Self::SomeKeepRunning),
            // If a replay deleted the key, the next repeat would run and store it again. So every second one would run.
            Cause::ReplayDeletesKey => self != Self::SomeKeepRunning,
            // If the service ran the handler even when it replays a response, the repeats would have had effects.
            Cause::HandlerRunsOnReplay => self == Self::NoneRuns,
            // These causes blame a special event, such as a race, a hang-up or a restart. If the service fails to
            // recognise even ordinary repeats, it makes duplicates without any such event.
            Cause::ClaimNotAtomic
            | Cause::ClaimOrRefusal
            | Cause::GapInLock
            | Cause::HangUpReleasesKey
            | Cause::IncompleteBody
            | Cause::ErrorReleasesKey
            | Cause::VolatileFingerprint
            | Cause::RawFingerprint
            | Cause::LocalKeys
            | Cause::RefusalFreesOrOverwritesKey => {
                let workers_recognise_repeats = matches!(self, Self::NoneRuns | Self::OncePerWorker);
                defect == Defect::Duplicate && !workers_recognise_repeats
            }
            _ => false,
        }
    }
}
