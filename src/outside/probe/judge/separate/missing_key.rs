//! Judges the `missing-key` check. A service may require a key or do without one, but it must not lose a write.
//!
//! The probe orders a book without a key. If that succeeds and the user has passed `--other-data`, say an order for a
//! lamp, it sends that without a key too. A faulty service stores both under the key "", and so loses the lamp.
//!
//! These are the typical results. If the count contradicts the responses, the finding is usually unknown.
//!
//! | The book gets | The lamp gets | Effects | Finding |
//! |---|---|---|---|
//! | 400 | (not sent) | 0 | Pass: a key is required. |
//! | 400 | (not sent) | 1 | Fail: a refused request took effect. |
//! | Order 7 | Order 8 | 2 | Pass: a key is optional. |
//! | Order 7 | Order 7 | 1 | Fail: the lamp was lost. |
//! | Order 7 | 409 | 1 | Warning: the client knows of the refusal. |
//!
//! `self.trial` has the keyless requests. `self.counted_effects` is their number of effects, or `None` without a
//! reliable `--count`.

use super::TOO_MANY_EFFECTS;
use super::handling::Handling;
use crate::probe::comparison::ResultRelation;
use crate::probe::judge::{Defect, Finding, Judge, RuleResult, SUCCESS_NOT_COUNTED, fail, pass, unknown, warn};
use crate::probe::reply::Reply;
use crate::probe::trial::Trial;

const BOTH_KEYLESS_RAN: &str = "a key is optional: two different requests without one were both carried out";
const SECOND_WAS_LOST: &str =
    "a second, different request without a key got a success response, but was not carried out";

/// What became of the lamp, after the book got order 7.
enum LampOutcome {
    Executed,
    /// A header, the body or a low count suggests a replay. Yet the lamp got order 8, or its request raised the count.
    SeemsReplayedButNotLost,
    /// The lamp got a success that seems to be a replay, and nothing shows that it was carried out.
    Lost,
    /// The lamp got an error, so the client is not misled. That includes a 409 that quotes order 7.
    GotError,
}

impl Judge<'_> {
    /// Only the book was sent. It should get a success, or a 400 without an effect.
    pub(in crate::probe::judge) fn judge_one_keyless_request(&self) -> Finding {
        let book = self.trial.first();
        let status = book.describe_status();
        if self.counted_more_than(1) {
            return unknown("1 request had several effects; stop other writers, or raise --settle");
        }
        if book.success().is_some() {
            return match self.counted_effects {
                Some(0) => unknown(SUCCESS_NOT_COUNTED),
                _ => pass("a key is optional; a lost second write is not tested without --other-data"),
            };
        }

        if self.counted_effects == Some(1) {
            fail(Defect::RefusedWrite, format!("a request without a key got {status}, but took effect"))
        } else if !self.observations.accepts_new_operations() {
            // The service also refused new orders that had a key, so this refusal says nothing about the missing one.
            self.first_request_failed_finding()
        } else if book.is_refused_with(400) {
            pass(format!("a key is required: a request without one gets {status}"))
        } else {
            warn(format!("a key is required, but a request without one got {status} instead of 400"))
        }
    }

    /// Both the book and the lamp were sent, and both should be carried out.
    ///
    /// `control` is a further trial that sends the lamp under a new key. It shows whether the lamp is a valid order,
    /// and whether the user's `--count` includes lamps.
    ///
    /// `Ok` and `Err` are reported alike. `Err` only lets a step end the check early with `?`.
    pub(in crate::probe::judge) fn judge_two_keyless_requests(&self, control: Option<&Trial>) -> RuleResult<Finding> {
        // Only a successful book leaves an order that the service could replay for the lamp.
        let book_reply = self.trial.first().success().ok_or_else(|| self.first_request_failed_finding())?;
        let lamp = self.trial.last();
        // Two requests cannot explain three effects, so the count includes other writes, and proves nothing.
        if self.counted_more_than(2) {
            return Ok(unknown(TOO_MANY_EFFECTS));
        }
        if self.counted_effects == Some(2) && lamp.success().is_some() {
            return Ok(pass(BOTH_KEYLESS_RAN));
        }

        let status = lamp.describe_status();
        // A lamp that is refused even with a key says nothing about missing keys, so the book alone decides. A count of
        // 0 or 2 must not pass here: either the book's effect is missing, or the refused lamp took effect.
        let is_other_data_invalid = lamp.is_refused() && control.is_some_and(|control| control.first().is_refused());
        let count_fits_book_alone = matches!(self.counted_effects, None | Some(1));
        if is_other_data_invalid && count_fits_book_alone {
            return Ok(pass(format!(
                "a key is optional; two different requests without one were not tested: --other-data got {status}, \
                 and is refused under a new key too"
            )));
        }

        Ok(match (self.lamp_outcome(book_reply, control)?, self.counted_effects) {
            (LampOutcome::Lost, _) => fail(Defect::WrongReplay, SECOND_WAS_LOST),
            // The count contradicts the other evidence. It misses even the book, or it shows one effect although the
            // responses name orders 7 and 8.
            (LampOutcome::Executed | LampOutcome::GotError, Some(0))
            | (LampOutcome::SeemsReplayedButNotLost, Some(_)) => unknown(SUCCESS_NOT_COUNTED),
            // A count of 1 is no contradiction here. It goes with `Executed` only if the control's lamp was not counted
            // either.
            (LampOutcome::Executed, _) => pass(BOTH_KEYLESS_RAN),
            (LampOutcome::SeemsReplayedButNotLost, None) => {
                pass("a key is optional: two requests without one got their own results")
            }
            (LampOutcome::GotError, _) => {
                warn(format!("one request without a key was accepted, but a different one then got {status}"))
            }
        })
    }

    /// `Err` is the check's finding if the evidence is unclear (unknown), or if `handling_of_second` sees that the lamp
    /// took effect despite an error (fail).
    fn lamp_outcome(&self, book_reply: &Reply, control: Option<&Trial>) -> RuleResult<LampOutcome> {
        match self.handling_of_second(book_reply, "--other-data", control)? {
            Handling::Executed => return Ok(LampOutcome::Executed),
            Handling::Refused | Handling::Failed => return Ok(LampOutcome::GotError),
            Handling::SeemsReplayed => {}
        }

        let lamp = self.trial.last();
        // Even if a response with another order is a replay, it is not a replay of the book.
        let has_own_order = lamp
            .success()
            .is_some_and(|reply| self.comparison.compare_results(reply, book_reply) == ResultRelation::Different);
        // `counted_effects` is the total for both requests, so a 1 does not say which took effect. `has_raised_count`
        // compares the readings around the lamp alone, even if the count has since proved unreliable.
        Ok(if has_own_order || lamp.has_raised_count() {
            LampOutcome::SeemsReplayedButNotLost
        } else if lamp.success().is_some() {
            LampOutcome::Lost
        } else {
            LampOutcome::GotError
        })
    }
}
