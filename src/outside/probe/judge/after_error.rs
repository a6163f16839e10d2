//! Judges `after-error`, which sends a request that makes the handler fail, and then retries it.
//!
//! The retry may fail again, or succeed with one effect. It must not write a second time, and its key must not be
//! *stuck*. A key is stuck in two cases:
//!
//! - The retry never gets an answer, as with an endless "409, in progress".
//! - The retry gets "409, already done", although nothing was written.

use super::{DUPLICATES_UNTESTED, Defect, Finding, Judge, RuleResult, fail, pass, unknown, warn};
use crate::probe::trial::{Ending, Exchange};

/// How the retry of the failed request ended.
#[derive(Clone, Copy, PartialEq, Eq)]
enum RetryOutcome {
    Succeeded,
    FailedAgain,
    /// For example, "409, already done".
    RefusedAsDone,
    /// For example, "409, in progress", or a timeout.
    StillPending,
}

impl Judge<'_> {
    /// The first rule that applies gives the finding. `Err` is a finding too, so that `?` can return it early.
    /// `self.effects` is the total of both requests, or `None` without a reliable count.
    pub(super) fn after_error(&self) -> RuleResult<Finding> {
        let first = self.trial.first();
        let retry = self.trial.last();
        if first.success().is_some() || matches!(first.ending, Ending::TimedOut) {
            return Ok(unknown(format!(
                "--failing-data must make the handler fail, but it got {}",
                first.describe_status()
            )));
        }

        self.ensure_no_duplicate()?;
        // The rule above can miss partial writes. Suppose that the count is in rows, and a whole order has two rows.
        // If each request writes one row and then fails, the count rises twice, but `self.effects` is only 1.
        let both_wrote = self.effects.is_some() && first.has_raised_count() && retry.has_raised_count();
        if both_wrote && retry.success().is_none() {
            return Ok(fail(Defect::Duplicate, "the failed request and its retry both wrote"));
        }

        let outcome = self.outcome_of_retry_after_error();
        Ok(match (outcome, self.effects) {
            (RetryOutcome::StillPending, _) | (RetryOutcome::RefusedAsDone, Some(0)) => self.stuck_key_finding(),
            (RetryOutcome::Succeeded, Some(0)) => fail(Defect::LostWrite, "the retry succeeded, with no effect"),
            _ => self.harmless_error(outcome),
        })
    }

    fn outcome_of_retry_after_error(&self) -> RetryOutcome {
        let retry = self.trial.last();
        let succeeded = retry.success().is_some();
        if seems_to_fail_again(self.trial.first(), retry) {
            // An MCP tool responds with the same status whether it fails or succeeds.
            return if succeeded { RetryOutcome::Succeeded } else { RetryOutcome::FailedAgain };
        }
        // A *final answer* is the operation's result, or the service's usual way of saying "already done".
        if self.retry_got_final_answer() {
            return if succeeded { RetryOutcome::Succeeded } else { RetryOutcome::RefusedAsDone };
        }
        RetryOutcome::StillPending
    }

    /// No harm was found. Warns if the trial proved too little, or if no retry can ever succeed.
    fn harmless_error(&self, outcome: RetryOutcome) -> Finding {
        let first = self.trial.first();
        let retry = self.trial.last();
        if self.effects.is_none() && !retry.is_marked_replay() {
            return warn(DUPLICATES_UNTESTED);
        }
        if outcome != RetryOutcome::RefusedAsDone && got_other_error(first, retry) {
            return warn("no duplicate, but the retry got a different error; check that it is not a lock");
        }
        if is_rejected_as_invalid(first) {
            return warn(format!(
                "--failing-data got {}, so it may not have reached the handler",
                first.describe_status()
            ));
        }

        // A stored error blocks every later attempt under the same key.
        let is_error_replayed = retry.success().is_none() && retry.is_marked_replay();
        // A 503 (Service Unavailable) is temporary by definition, even if it does not ask the client to come back.
        let is_error_temporary = first.is_temporary_error() || first.status() == Some(503);
        if is_error_replayed && self.effects == Some(0) {
            return warn("the error had no effect but is replayed, so no retry can succeed");
        }
        if is_error_replayed && self.effects.is_none() && is_error_temporary {
            return warn("a temporary error is replayed, so no retry can succeed");
        }
        pass(format!("no duplicate and no stuck key after {}", first.describe_status()))
    }
}

/// Whether the retry got the stored error, or a status that suggests another failure of the handler and not a lock.
fn seems_to_fail_again(first: &Exchange, retry: &Exchange) -> bool {
    if let (Some(error), Some(reply)) = (first.reply(), retry.reply())
        && reply.is_marked_replay
        && reply.has_same_content(error)
    {
        return true;
    }

    let has_same_status = retry.status() == first.status() && !matches!(retry.ending, Ending::TimedOut);
    // A different 5xx counts as a failure of the handler too. A 503 does not, because it only says that the service is
    // unavailable for now.
    let is_server_error = retry.status().is_some_and(|status| status >= 500 && status != 503);
    (has_same_status || is_server_error) && !retry.is_locked_after(first)
}

fn got_other_error(first: &Exchange, retry: &Exchange) -> bool {
    let (Some(error), Some(reply)) = (first.reply(), retry.reply()) else { return false };
    !reply.is_success() && !reply.is_marked_replay && !reply.resembles(error)
}

/// Whether the HTTP status, or the error of an MCP tool, says that the request itself was unacceptable.
fn is_rejected_as_invalid(request: &Exchange) -> bool {
    matches!(request.status(), Some(400 | 401 | 403 | 404 | 413 | 415 | 422))
        || request.reply().is_some_and(|error| error.is_tool_result && error.proves_no_effect())
}
