//! Judges the `missing-key` check. A service may require a key or do without one, but it must not lose a write.
//!
//! The probe orders a book without a key. If that succeeds and the user has passed `--other-data`, say an order for a
//! lamp, it sends that without a key too. A faulty service stores both under the key "", and so loses the lamp.
//!
//! | The book gets | The lamp gets | Effects | Finding |
//! |---|---|---|---|
//! | 400 | (not sent) | 0 | Pass: a key is required. |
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
    pub(in crate::probe::judge) fn judge_two_keyless_requests(&self, control: Option<&Trial>) -> RuleResult<Finding> {
        // The book must get a success. A missing effect is judged below.
        let book_reply = self.trial.first().success().ok_or_else(|| self.first_request_failed_finding())?;
        let lamp = self.trial.last();
        if self.counted_more_than(2) {
            return Ok(unknown(TOO_MANY_EFFECTS));
        }
        if self.counted_effects == Some(2) && lamp.success().is_some() {
            return Ok(pass(BOTH_KEYLESS_RAN));
        }

        let status = lamp.describe_status();
        let is_other_data_invalid = lamp.is_refused() && control.is_some_and(|control| control.first().is_refused());
        let count_fits_book_alone = matches!(self.counted_effects, None | Some(1));
        if is_other_data_invalid && count_fits_book_alone {
            return Ok(pass(format!(
                "a key is optional; two different requests without one were not tested: --other-data got {status}, \
                 and is refused under a new key too"
            )));
        }

        // `?` ends the check with a finding if the evidence is unclear, or if the lamp got an error and still took
        // effect.
        let lamp_handling = self.handling_of_second(book_reply, "--other-data", control)?;
        Ok(match lamp_handling {
            // Even a count that omits lamps should have shown the book.
            Handling::Executed if self.counted_effects == Some(0) => unknown(SUCCESS_NOT_COUNTED),
            Handling::Executed => pass(BOTH_KEYLESS_RAN),
            Handling::SeemsReplayed => self.judge_possibly_lost_lamp(book_reply),
            Handling::Refused | Handling::Failed => self.judge_unsuccessful_lamp(),
        })
    }

    /// A header, the response or a count that is too low suggests that the lamp got a replay. That fails the check,
    /// unless one of two signs shows that the lamp was not lost.
    fn judge_possibly_lost_lamp(&self, book_reply: &Reply) -> Finding {
        let lamp = self.trial.last();

        // The first sign is that the lamp's response names another order than the book's. Even if that is a replay, it
        // is not a replay of the book.
        let lamp_has_own_order = lamp
            .success()
            .is_some_and(|reply| self.comparison.compare_results(reply, book_reply) == ResultRelation::Different);
        // The second sign is that the count rose after the lamp's request.
        let lamp_had_effect = lamp.has_raised_count();
        if lamp_has_own_order || lamp_had_effect {
            return match self.counted_effects {
                None => pass("a key is optional: two requests without one got their own results"),
                // The evidence conflicts. For example, the responses name orders 7 and 8, but only one effect was
                // counted.
                Some(_) => unknown(SUCCESS_NOT_COUNTED),
            };
        }

        if lamp.success().is_some() {
            fail(Defect::WrongReplay, SECOND_WAS_LOST)
        } else {
            // For example, the lamp got a 409 that quotes the book's order.
            self.judge_unsuccessful_lamp()
        }
    }

    /// The book got a success, and the lamp an error.
    fn judge_unsuccessful_lamp(&self) -> Finding {
        if self.counted_effects == Some(0) {
            return unknown(SUCCESS_NOT_COUNTED);
        }
        let status = self.trial.last().describe_status();
        warn(format!("one request without a key was accepted, but a different one then got {status}"))
    }
}
