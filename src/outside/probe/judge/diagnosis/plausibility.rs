//! Tests a suspected cause against what the probe saw, so that the report does not blame the wrong mistake.
//!
//! For example, the `restart` check sends an order, restarts the service and retries. Those requests are one *trial*.
//! The retry makes a duplicate (the [`Defect`]), which suggests that keys are held only in memory (the [`Cause`]).
//!
//! After a duplicate, the probe also sends a new order, and then many plain *repeats* of it. The [`RepeatPattern`] says
//! which repeats *ran*, that is, made another order. If they all ran, then the restart is not to blame.
//!
//! A cause must also fit the responses of the failed trial. For example, a refusal cannot have freed the key if every
//! response was a success.

use super::Diagnosis;
use super::repeat_pattern::RepeatPattern;
use crate::probe::Check;
use crate::probe::judge::{Cause, Defect};
use crate::probe::trial::Exchange;

impl Diagnosis<'_> {
    pub(super) fn is_plausible(&self, cause: Cause, check: Check, defect: Defect) -> bool {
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
