//! Tests a suspected cause against what the probe saw, so that the report does not blame the wrong mistake.
//!
//! For example, the `restart` check sends an order, restarts the service and retries. Those requests are one *trial*.
//! The retry makes a duplicate (the [`Defect`]), which suggests that keys are held only in memory (the [`Cause`]).
//!
//! After a duplicate, the probe also sends a new order, and then many plain *repeats* of it. The [`RepeatPattern`] says
//! which repeats *ran*, that is, made another order. If they all ran, then the restart is not to blame.
//!
//! A [`Diagnosis`] holds this evidence: the trials of every check, and the pattern of the repeats.

use super::Diagnosis;
use super::experiments::RepeatPattern;
use crate::probe::Check;
use crate::probe::judge::{Cause, Defect};
use crate::probe::trial::Exchange;

impl Diagnosis<'_> {
    pub(super) fn is_plausible(&self, cause: Cause, check: Check, defect: Defect) -> bool {
        self.fits_repeats(cause, defect) && self.fits_responses(cause, check, defect)
    }

    fn fits_repeats(&self, cause: Cause, defect: Defect) -> bool {
        // An unknown pattern contradicts no cause.
        let Some(pattern) = self.repeats else { return true };
        match cause {
            // If the service ignores the key, every repeat runs. The repeats get the orders 2, 3, 4, 5.
            Cause::KeyIgnored => matches!(pattern, RepeatPattern::AllRun | RepeatPattern::AllRunUnlessLocked),
            // If each replay deletes the key, every second repeat runs. The repeats get the orders 1, 2, 2, 3, 3.
            Cause::ReplayDeletesKey => pattern == RepeatPattern::SomeKeepRunning,
            // If the service makes an order even when it replays a response, at least one repeat runs.
            Cause::HandlerRunsOnReplay => pattern != RepeatPattern::NoneRuns,
            // These causes blame a special event, such as a race, a hang-up or a restart. The event explains a
            // duplicate only if the service recognises plain repeats. Either no repeat runs, or each worker process of
            // the service runs the order once and recognises it from then on.
            Cause::ClaimNotAtomic
            | Cause::ClaimOrRefusal
            | Cause::GapInLock
            | Cause::HangUpReleasesKey
            | Cause::IncompleteBody
            | Cause::ErrorReleasesKey
            | Cause::VolatileFingerprint
            | Cause::RawFingerprint
            | Cause::KeysHeldInMemory
            | Cause::RefusalFreesOrOverwritesKey
                if defect == Defect::Duplicate =>
            {
                matches!(pattern, RepeatPattern::NoneRuns | RepeatPattern::OncePerWorker)
            }
            _ => true,
        }
    }

    fn fits_responses(&self, cause: Cause, check: Check, defect: Defect) -> bool {
        let Some(trial) = self.failed_trial(check) else { return false };
        let last_request = trial.last();
        match cause {
            // The service refuses one request with "409, in progress", and frees the key by mistake. The damage shows
            // in a later request, so the error response can be anywhere in the trial.
            Cause::RefusalFreesOrOverwritesKey => {
                trial.exchanges.iter().filter_map(Exchange::reply).any(|reply| !reply.is_success())
            }
            // The service refuses the trial's last request with "409, already done", but makes an order anyway.
            Cause::HandlerRunsOnRefusal => last_request.is_refused(),
            // The service mistakes a retry for another request, because a header or the order of the JSON fields has
            // changed. A retry that got no response is no evidence of that mistake.
            Cause::VolatileFingerprint | Cause::RawFingerprint => last_request.reply().is_some(),
            // A second or restarted instance does not know the key, so it runs the retry. The probe then sees a second
            // order, or a result that differs from the first.
            Cause::KeysHeldInMemory => matches!(defect, Defect::Duplicate | Defect::OtherResult),
            // The service has stored only part of its response, so the retry gets a different result.
            Cause::ResponseIncomplete if defect == Defect::OtherResult => true,
            // The same mistake can give the retry an error response. The error is evidence only in the `replay` check,
            // which retries at once. After a wait or a restart, an expired login could have caused the error.
            Cause::ResponseIncomplete => check == Check::Replay && last_request.reply().is_some(),
            // The service recognises repeats by their payload, so a different payload must get an order of its own.
            Cause::KeyedByPayload => !self.different_payloads_got_same_order(),
            _ => true,
        }
    }

    /// The `changed-body` check has two trials, which start with different payloads under different keys. Say that the
    /// first orders a book, and the second a lamp. Returns whether both responses had the same order id.
    fn different_payloads_got_same_order(&self) -> bool {
        let [book_trial, lamp_trial, ..] = self.observations.trials_of(Check::ChangedBody) else { return false };
        let responses = book_trial.first().success().zip(lamp_trial.first().success());
        responses.is_some_and(|(book, lamp)| lamp.has_same_object_id(book))
    }
}
