//! Judges the `after-error` check. The probe has sent `--failing-data`, a body that makes the service's handler fail,
//! and has then retried it. The retry may fail again, or succeed with one effect. It must not write a second time.
//!
//! | After a 500, the retry gets | Effects | Finding |
//! |---|---|---|
//! | 201 | 1 | Pass |
//! | 201 | 0 | Fail: the write was lost. |
//! | Anything | 2 | Fail: a duplicate |
//! | 200, with the body of the 500 | Any | Fail: the service has stored the body without its status. |
//! | The same 500, from a new run of the handler | 0 | Pass |
//! | "409, in progress" | 0 or 1 | Fail: the key is *stuck*, because the service did not unlock it after the error. |
//! | "409, already done" | 0 | Fail: the key is stuck, because it counts as used although nothing was written. |
//! | The same 500, as a replay | 0 | Warning: no retry can ever succeed. |
//! | A 500 with another message | 0 | Warning: that message could report a lock. |
//! | Anything else without a replay marker | No count | Unknown: the retry may have written again. |

use super::{Cause, Defect, Finding, Judge, RuleResult, duplicates_untested, fail, pass, unknown, warn};
use crate::probe::reply::Reply;
use crate::probe::trial::{Exchange, ExchangeResult};

/// How the retry of the failed request ended.
#[derive(Clone, Copy, PartialEq, Eq)]
enum RetryOutcome {
    Succeeded,
    /// The handler's error came back.
    FailedAgain,
    /// For example, a 500 with a new message. It probably comes from the handler, but could report a locked key.
    FailedDifferently,
    /// For example, "409, already done".
    RefusedAsDone,
    /// For example, "409, in progress", or a timeout.
    StillPending,
}

impl Judge<'_> {
    /// The first rule that applies gives the finding. `Err` is a finding too, so that `?` can return it early.
    pub(super) fn judge_after_error(&self) -> RuleResult<Finding> {
        let first = self.trial.first();
        let retry = self.trial.last();
        // There is no error to retry. After a timeout, the handler may still succeed.
        if first.success().is_some() || matches!(first.result, ExchangeResult::TimedOut) {
            return Ok(unknown(format!(
                "--failing-data must make the handler fail, but it got {}",
                first.describe_status()
            )));
        }

        self.ensure_no_duplicate()?;
        // Two partial writes can add up to one effect, which passes the rule above. For example, a whole order has two
        // rows, and each request writes one row before it fails.
        let both_wrote = self.counted_effects.is_some() && first.has_raised_count() && retry.has_raised_count();
        if both_wrote && retry.success().is_none() {
            return Ok(fail(Defect::Duplicate, "the failed request and its retry both wrote"));
        }
        self.ensure_error_kept_its_status()?;

        let outcome = self.outcome_of_retry_after_error();
        Ok(match (outcome, self.counted_effects) {
            (RetryOutcome::StillPending, _) | (RetryOutcome::RefusedAsDone, Some(0)) => self.stuck_key_finding(),
            (RetryOutcome::Succeeded, Some(0)) => fail(Defect::LostWrite, "the retry succeeded, with no effect"),
            (RetryOutcome::FailedAgain | RetryOutcome::FailedDifferently, _)
            | (RetryOutcome::Succeeded | RetryOutcome::RefusedAsDone, None | Some(1..)) => {
                self.finding_without_harm(outcome)
            }
        })
    }

    /// A client that reads only the status takes a replayed error for a success if it comes as a 200.
    fn ensure_error_kept_its_status(&self) -> RuleResult {
        let first = self.trial.first();
        let retry = self.trial.last();
        if !retry.got_error_body_without_status(first) {
            return Ok(());
        }

        // Some services give all responses the same body, or return the new object even with an error. Unless nothing
        // was written, such a body may be the true result.
        let may_be_result = retry.success().is_some_and(|reply| self.observations.resembles_usual_success(reply));
        let defect = match self.counted_effects {
            Some(0) => Defect::LostWrite,
            _ if may_be_result => return Ok(()),
            None => Defect::LostWrite,
            Some(_) => Defect::OtherResult,
        };
        let summary = match (first.status(), retry.reply()) {
            (Some(error_status), Some(Reply { status: Some(status), is_tool_result: false, .. })) => {
                format!("the retry got the body of the {error_status}, but with the status {status}")
            }
            _ => "the retry got the text of the error, but without the status isError".to_owned(),
        };
        Err(fail(defect, summary).with_cause(Cause::StatusNotStored))
    }

    fn outcome_of_retry_after_error(&self) -> RetryOutcome {
        let retry = self.trial.last();
        let is_handler_error = seems_to_be_handler_error(self.trial.first(), retry);
        let has_ended = is_handler_error || self.retry_got_final_answer();
        if !has_ended {
            return RetryOutcome::StillPending;
        }

        if retry.success().is_some() {
            RetryOutcome::Succeeded
        } else if !is_handler_error {
            RetryOutcome::RefusedAsDone
        } else if got_other_error(self.trial.first(), retry) {
            RetryOutcome::FailedDifferently
        } else {
            RetryOutcome::FailedAgain
        }
    }

    /// No harm was found. That is a pass, unless the trial proved too little, or no retry can ever succeed.
    fn finding_without_harm(&self, outcome: RetryOutcome) -> Finding {
        let first = self.trial.first();
        let retry = self.trial.last();
        // Without a count, only a header such as `Idempotent-Replayed` shows that the retry did not write again.
        if self.counted_effects.is_none() && !retry.is_marked_replay() {
            return duplicates_untested();
        }
        if outcome == RetryOutcome::FailedDifferently {
            return warn("no duplicate, but the retry got a different error; check that it is not a lock");
        }
        if is_rejected_as_invalid(first) {
            return warn(format!(
                "--failing-data got {}, so it may not have reached the handler",
                first.describe_status()
            ));
        }

        // A service that stores the error replays it to every later attempt. That deserves a warning if the operation
        // still has to be done.
        let is_error_replayed = retry.success().is_none() && retry.is_marked_replay();
        if is_error_replayed && self.counted_effects == Some(0) {
            return warn("the error had no effect but is replayed, so no retry can succeed");
        }
        // Without a count, go by whether the error invites a retry. A 503 does, even without `Retry-After`.
        let invites_retry = first.is_retry_later_error() || first.status() == Some(503);
        if is_error_replayed && self.counted_effects.is_none() && invites_retry {
            return warn("a temporary error is replayed, so no retry can succeed");
        }
        pass(format!("no duplicate and no stuck key after {}", first.describe_status()))
    }
}

/// Guesses whether the retry got an error from the handler, such as a second 500. An error from the code that checks
/// the key, such as "409, in progress", does not count.
fn seems_to_be_handler_error(first: &Exchange, retry: &Exchange) -> bool {
    // The service has stored the handler's error, and replays it.
    if let (Some(error), Some(reply)) = (first.reply(), retry.reply())
        && reply.is_marked_replay
        && reply.has_same_content(error)
    {
        return true;
    }
    // A locked key or a timeout is not the handler's error. A retry shows a lock if it gets "in progress",
    // `Retry-After`, 423 or 425, and the first request got none of those. A bare 409 does not show a lock.
    if retry.found_key_locked_after(first) || matches!(retry.result, ExchangeResult::TimedOut) {
        return false;
    }
    // The first request's status came from the handler, so the same status probably does too.
    if retry.status() == first.status() {
        return true;
    }
    // The handler may also fail with another 5xx. A 503, however, only says that the service is unavailable for now.
    retry.status().is_some_and(|status| status >= 500 && status != 503)
}

fn got_other_error(first: &Exchange, retry: &Exchange) -> bool {
    let (Some(error), Some(reply)) = (first.reply(), retry.reply()) else { return false };
    !reply.is_success() && !reply.is_marked_replay && !reply.is_same_kind_as(error)
}

/// Whether the HTTP status, or the error of an MCP tool, says that the request itself was unacceptable.
fn is_rejected_as_invalid(request: &Exchange) -> bool {
    matches!(request.status(), Some(400 | 401 | 403 | 404 | 413 | 415 | 422))
        || request.reply().is_some_and(|error| error.is_tool_result && error.proves_no_effect())
}
