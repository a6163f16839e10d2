//! Finds the mistake in the service (the [`Cause`]) behind the symptom that each failed check saw (the [`Defect`]).
//!
//! The [probe](crate::probe) defines checks, trials and findings.
//!
//! For example, a duplicate in the `disconnect` check suggests that a hang-up releases the key. But if even the plain
//! retry of the `replay` check made a duplicate, the hang-up is not to blame, and both get the cause of `replay`.

mod further_trials;
mod handler_runs;
mod race;
mod repeat_pattern;

use std::collections::BTreeMap;

pub(in crate::probe) use self::further_trials::{has_general_cause, ignores_keys, needs_staggered_trial};
use self::race::race_cause;
use self::repeat_pattern::{RepeatPattern, classify_repeats};
use super::{Cause, Defect, Finding};
use crate::probe::Check;
use crate::probe::observations::Observations;
use crate::probe::trial::{Exchange, Role, Trial};

/// The cause of each check that failed.
pub(in crate::probe) fn causes(
    findings: &BTreeMap<Check, Finding>,
    observations: &Observations,
) -> BTreeMap<Check, Cause> {
    let diagnosis = Diagnosis { findings, observations, repeat_pattern: classify_repeats(observations) };
    findings.iter().filter_map(|(check, finding)| Some((*check, diagnosis.cause(*check, finding.defect?)))).collect()
}

struct Diagnosis<'a> {
    findings: &'a BTreeMap<Check, Finding>,
    observations: &'a Observations,
    /// After a duplicate, the probe completes one more request, and sends many *repeats* of it: first several at once,
    /// and then one by one. This says which repeats the service carried out again, if that is known.
    repeat_pattern: Option<RepeatPattern>,
}

impl Diagnosis<'_> {
    fn cause(&self, check: Check, defect: Defect) -> Cause {
        // Suppose that the service has two worker processes, and each carried out the request once. They do not share
        // their keys, which explains a duplicate in any check.
        if defect == Defect::Duplicate && self.repeat_pattern == Some(RepeatPattern::OncePerWorker) {
            return Cause::SeparateStores;
        }
        // If a simpler check failed in the same way, use the cause of that check.
        if let Some(simpler_check) = self.underlying_check(check, defect)
            && let Some(its_defect) = self.findings[&simpler_check].defect
        {
            return self.cause(simpler_check, its_defect);
        }

        // Start with the cause that this check alone suggests, and test it against the other evidence.
        let suggested = self.suggested_cause(check, defect);
        // If a repeat was refused while another repeat was running, the service does not ignore the key after all. It
        // locks the key during a request, but forgets it afterwards.
        if suggested == Cause::KeyIgnored && self.repeat_pattern == Some(RepeatPattern::AllRunUnlessLocked) {
            return Cause::LockedButNotStored;
        }
        // Name no cause that the evidence contradicts, such as an ignored key although some repeats were replayed.
        if !self.is_plausible(suggested, check, defect) {
            return Cause::Unidentified;
        }
        // Two simultaneous requests both ran. Either both took the key at once (`ClaimNotAtomic`), or the service
        // unlocked the key when it refused a third request. `race_cause` tries to tell which.
        if suggested == Cause::ClaimNotAtomic
            && let Some(trial) = self.failed_trial(check)
        {
            return race_cause(trial, self.observations);
        }
        suggested
    }

    /// The requests on which `check` failed.
    fn failed_trial(&self, check: Check) -> Option<&Trial> {
        self.observations.trials_of(check).get(self.findings[&check].trial_index)
    }

    /// The cause that this check points to, before it is compared with the other observations.
    fn suggested_cause(&self, check: Check, defect: Defect) -> Cause {
        self.findings[&check].cause_shown_by_trial.unwrap_or(Cause::usual_for(defect, check))
    }

    /// Another check whose failure explains this one.
    ///
    /// For example, a service that ignores keys makes a duplicate in nearly every check. All of those are traced to
    /// `replay`, which sends a *plain* retry: a completed request, unchanged. The duplicate is the *defect*, and
    /// ignoring keys is its *cause*.
    ///
    /// | Check | Sends |
    /// |---|---|
    /// | `concurrent` | Simultaneous copies of a request |
    /// | `disconnect` | A request on which the probe hangs up, and a retry |
    /// | `second-instance` | A retry at another instance. Later *trials* (experiments) send simultaneous copies to both. |
    /// | `new-key` | The same body under two keys |
    /// | `changed-body` | Two different bodies under one key |
    /// | `reordered-json` | A retry with the same JSON members in another order |
    /// | `retention` | A retry after a long wait |
    /// | `history` | Interleaved retries and hang-ups under several keys |
    fn underlying_check(&self, check: Check, defect: Defect) -> Option<Check> {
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
            Cause::SharedState | Cause::LostUpdate => return None,
            _ => return self.first_to_find(defect, &[Check::Concurrent, Check::Disconnect]),
        };
        let is_same_mistake =
            self.found_defect(simpler_check, defect) && self.suggested_cause(simpler_check, defect) == matching_cause;
        is_same_mistake.then_some(simpler_check)
    }

    fn plain_retry_fails_like(&self, defect: Defect) -> bool {
        let replay = &self.findings[&Check::Replay];
        // A refusal as a changed request is a final answer, so it does not explain a key that stays locked.
        if replay.cause_shown_by_trial == Some(Cause::RetryTakenForChange) {
            return defect == Defect::RetryFails;
        }
        match replay.defect {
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

    /// Tests a suspected cause against what the probe saw, so that the report does not blame the wrong mistake.
    ///
    /// For example, the `restart` check sends an order, restarts the service and retries.
    /// The retry makes a duplicate (the [`Defect`]), which suggests that keys are held only in memory (the [`Cause`]).
    ///
    /// After a duplicate, the probe also sends a new order, and then many plain *repeats* of it. The [`RepeatPattern`]
    /// says which repeats *ran*, that is, made another order. If they all ran, then the restart is not to blame.
    ///
    /// A cause must also fit the responses of the failed trial. For example, a refusal cannot have freed the key if
    /// every response was a success.
    fn is_plausible(&self, cause: Cause, check: Check, defect: Defect) -> bool {
        self.fits_repeats(cause, defect) && self.fits_responses(cause, check, defect)
    }

    /// Whether the cause could have produced the pattern of the plain repeats.
    fn fits_repeats(&self, cause: Cause, defect: Defect) -> bool {
        // An unknown pattern contradicts no cause.
        let Some(pattern) = self.repeat_pattern else { return true };
        match cause {
            // If the service ignored the key, every repeat would run. A service that forgets the key after each request
            // also fits, although it refuses a repeat while that request is still running.
            Cause::KeyIgnored => matches!(pattern, RepeatPattern::AllRun | RepeatPattern::AllRunUnlessLocked),
            // If replaying a response deleted the key, repeat 1 would be replayed, repeat 2 would run, and so on.
            Cause::ReplayDeletesKey => pattern == RepeatPattern::KeyLostRepeatedly,
            // If the service made an order even when it replays a response, at least one repeat would run.
            Cause::HandlerRunsOnReplay => pattern != RepeatPattern::NoneRuns,
            // If the duplicate needed a special event, such as a restart, the service would recognise plain repeats.
            // At worst, each of its worker processes would run the order once, and recognise it from then on.
            _ if defect == Defect::Duplicate && cause.blames_special_event() => {
                matches!(pattern, RepeatPattern::NoneRuns | RepeatPattern::OncePerWorker)
            }
            _ => true,
        }
    }

    /// Whether the cause could have produced the responses of the trial in which `check` failed.
    fn fits_responses(&self, cause: Cause, check: Check, defect: Defect) -> bool {
        // The trial is the evidence for the cause, so no cause is named without it.
        let Some(trial) = self.failed_trial(check) else { return false };
        let last_request = trial.last();
        match cause {
            // If a refusal such as "409, in progress" had freed the key, the trial would contain an error response.
            Cause::RefusalFreesOrOverwritesKey => {
                trial.exchanges.iter().filter_map(Exchange::reply).any(|reply| !reply.is_success())
            }
            // If the service made an order while refusing a request, the last request would have been refused. A 500 or
            // a timeout is not a refusal.
            Cause::HandlerRunsOnRefusal => last_request.is_refused(),
            // The service's own hash of a request may change with new headers or reordered JSON. That explains a wrong
            // response to the retry, but it cannot explain a timeout or a broken connection.
            Cause::VolatileFingerprint | Cause::RawFingerprint => last_request.reply().is_some(),
            // If a restart had erased the key, the retry would have made a second order, or got a different result.
            Cause::KeysHeldInMemory => matches!(defect, Defect::Duplicate | Defect::OtherResult),
            // A partly stored response can give the retry a different result, or make it fail with an error.
            Cause::ResponseIncomplete => {
                let got_different_result = defect == Defect::OtherResult;
                // The check has failed, so any reply is a wrong one. It counts only in `replay`, which retries at once.
                // After a wait or a restart, an error could come from an expired login instead.
                let got_error_at_once = check == Check::Replay && last_request.reply().is_some();
                got_different_result || got_error_at_once
            }
            // If the service recognised repeats by their payload, different payloads would get different orders.
            Cause::KeyedByPayload => !self.different_payloads_got_same_order(),
            _ => true,
        }
    }

    /// The `changed-body` check has two trials, which start with different payloads under different keys. Say that the
    /// first orders a book, and the second a lamp. Returns whether both responses had the same order id.
    fn different_payloads_got_same_order(&self) -> bool {
        let [book_trial, lamp_trial, ..] = self.observations.trials_of(Check::ChangedBody) else { return false };
        let responses = book_trial.first().success().zip(lamp_trial.first().success());
        responses.is_some_and(|(book, lamp)| lamp.agrees_on_all_ids(book))
    }
}
