//! Judges the `missing-key` check. A service may require a key or do without one, but it must not lose a write.
//!
//! `self.effects` is the number of effects of the keyless requests, or `None` without a reliable `--count`.

use super::TOO_MANY_EFFECTS;
use super::handling::Handling;
use crate::probe::comparison::Relation;
use crate::probe::judge::{Defect, Finding, Judge, NO_EFFECT, OrFinding, fail, pass, unknown, warn};
use crate::probe::reply::Reply;
use crate::probe::trial::Trial;

const BOTH_KEYLESS_RAN: &str = "a key is optional: two different requests without one were both carried out";
const SECOND_WAS_LOST: &str =
    "a second, different request without a key got a success response, but was not carried out";

impl Judge<'_> {
    /// The check sends one request without a key, and expects a success, or a 400 without an effect.
    pub(in crate::probe::judge) fn missing_key(&self) -> Finding {
        let request = self.trial.first();
        let status = request.describe_status();
        if self.counted_more_than(1) {
            return unknown("1 request had several effects; stop other writers, or raise --settle");
        }
        if request.success().is_some() {
            return match self.effects {
                Some(0) => unknown(NO_EFFECT),
                _ => pass("a key is optional; a lost second write is not tested without --other-data"),
            };
        }

        if self.effects == Some(1) {
            fail(Defect::RefusedWrite, format!("a request without a key got {status}, but took effect"))
        } else if !self.observations.accepts_new_operations() {
            self.not_accepted_finding()
        } else if request.is_refused_with(400) {
            pass(format!("a key is required: a request without one gets {status}"))
        } else {
            warn(format!("a key is required, but a request without one got {status} instead of 400"))
        }
    }

    /// The check sends two payloads without a key, and expects both to be carried out. A faulty service treats a
    /// missing key as the key "", and so replays the first response to the second request.
    ///
    /// `control` sends the second payload, `--other-data`, under a new key, to show whether it is valid at all.
    /// `Err` is a finding too, so that `?` can return it early.
    pub(in crate::probe::judge) fn two_missing_keys(&self, control: Option<&Trial>) -> OrFinding<Finding> {
        // The first request need not have an effect, because an earlier probe may have stored the empty key already.
        let original = self.trial.first().success().ok_or_else(|| self.not_accepted_finding())?;
        let second = self.trial.last();
        if self.counted_more_than(2) {
            return Ok(unknown(TOO_MANY_EFFECTS));
        }
        if self.effects == Some(2) && second.success().is_some() {
            return Ok(pass(BOTH_KEYLESS_RAN));
        }

        let status = second.describe_status();
        let is_other_data_invalid = second.is_refused() && control.is_some_and(|control| control.first().is_refused());
        if is_other_data_invalid && matches!(self.effects, None | Some(1)) {
            return Ok(pass(format!(
                "a key is optional; two different requests without one were not tested: --other-data got {status}, \
                 and is refused under a new key too"
            )));
        }

        Ok(match self.handling_of_second(original, "--other-data", control)? {
            // An earlier check sent `--other-data` too, and got order 5. A service that deduplicates by payload now
            // replays order 5. That is the right result for this payload, so no write was lost.
            Handling::Replayed if self.second_has_own_result(original) => match self.effects {
                None => pass("a key is optional: two requests without one got their own results"),
                // A success with two effects returned above, so here the count and the responses disagree.
                Some(_) => unknown(NO_EFFECT),
            },
            Handling::Replayed if second.success().is_some() => fail(Defect::WrongReplay, SECOND_WAS_LOST),
            _ if self.effects == Some(0) => unknown(NO_EFFECT),
            Handling::Executed => pass(BOTH_KEYLESS_RAN),
            // The second request got an error.
            Handling::Replayed | Handling::Refused | Handling::Failed => {
                warn(format!("one request without a key was accepted, but a different one then got {status}"))
            }
        })
    }

    fn second_has_own_result(&self, original: &Reply) -> bool {
        let second = self.trial.last();
        second.raised_count()
            || second.success().is_some_and(|reply| self.comparison.relation(reply, original) == Relation::Different)
    }
}
