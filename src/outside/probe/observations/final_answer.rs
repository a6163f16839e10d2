//! Did a retry get a *final answer*, after which further retries are pointless?
//!
//! That depends on how the service usually responds, which the `replay` check shows. Suppose that its order got
//! "201, order 1", and its last retry got "409, order 1 exists".
//!
//! | The retry of a later order gets | Is that final? |
//! |---|---|
//! | "201, order 2" | Yes, it is the result. |
//! | "409, order 2 exists" | Yes, this is how the service says "already done". |
//! | "202, processing" | No, that success is only *interim*. |
//! | "409, in progress", or a 500 | No |

use super::Observations;
use crate::probe::Check;
use crate::probe::reply::Reply;
use crate::probe::trial::{Exchange, Trial};

impl Observations {
    pub(in crate::probe) fn got_final_answer(&self, retry: &Exchange) -> bool {
        let Some(reply) = retry.reply() else { return false };
        let Some(usual_success) = self.usual_success() else { return false };
        if reply.is_success() {
            return !is_interim(reply, usual_success);
        }
        self.usual_refusal().is_some_and(|usual_refusal| matches_usual_refusal(reply, usual_refusal))
    }

    /// How this service says "already done": the response to the last retry of `replay`, if that was refused for good.
    fn usual_refusal(&self) -> Option<&Reply> {
        let last_response = self.trials_of(Check::Replay).first()?.last().reply()?;
        is_lasting_refusal(last_response, self.usual_success()?).then_some(last_response)
    }

    /// The successes of a trial that report a finished operation.
    pub(in crate::probe) fn final_successes<'a>(&'a self, trial: &'a Trial) -> impl Iterator<Item = &'a Reply> {
        trial.successes().filter(|reply| self.usual_success().is_none_or(|usual| !is_interim(reply, usual)))
    }
}

fn matches_usual_refusal(reply: &Reply, usual_refusal: &Reply) -> bool {
    // "409, order 2 exists" is of the same kind as "409, order 1 exists", but "409, wrong amount" is not.
    let is_same_apart_from_order = reply.is_same_kind_as(usual_refusal);
    // An added `Retry-After` header changes the meaning, because it asks the client to come back.
    is_same_apart_from_order && reply.is_retry_later_error() == usual_refusal.is_retry_later_error()
}

/// Whether the successful `reply` only says that the result is not ready, such as a 202 from a service whose `usual`
/// success is a 201.
pub(in crate::probe) fn is_interim(reply: &Reply, usual: &Reply) -> bool {
    // The service's usual response counts as its result, even if it is a 202 or says "processing".
    let is_usual_apart_from_numbers = reply.evidence.same_wording(&usual.evidence);
    if usual.status == Some(202) || is_usual_apart_from_numbers {
        return false;
    }

    let asks_to_wait = reply.status == Some(202) || (reply.retry_after.is_some() && usual.retry_after.is_none());
    // A response with the usual fields is a result, even if it describes an order that is "processing".
    let reports_progress =
        reply.says_in_progress && !usual.says_in_progress && !reply.fields.has_same_shape(&usual.fields);
    asks_to_wait || reports_progress
}

/// Whether `reply` refuses a repeat of `original` for good, and not because the key is still locked.
pub(in crate::probe) fn is_lasting_refusal(reply: &Reply, original: &Reply) -> bool {
    if !reply.is_refusal() {
        return false;
    }
    if !reply.is_retry_later_error() {
        return true;
    }

    // A word such as "processing" makes an error look temporary. But a 409 may contain the stored order, and the word
    // may only be that order's status. Such a refusal is lasting, unless it has a `Retry-After` header.
    let has_result = reply.has_same_content(original) || reply.has_same_object_id(original);
    has_result && reply.retry_after.is_none()
}
