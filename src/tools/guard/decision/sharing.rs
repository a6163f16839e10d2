//! Decides whether the guard may *share* a result: reply to a repeated tool call with the result of the earlier call.
//!
//! A shared result tells the client that its write has happened, although the server has not run it for this call. If
//! the client meant a new write, that write is lost without a sign. For example, "set on" times out but succeeds, and
//! the client then sends "set off" and "set on". With the first call's result, it believes that the value is on.
//!
//! A server can also ask the user a question, such as "Confirm?". The client then repeats its call with the user's
//! *answer*. A call that answers "no" must not get the result of a call that answered "yes".

use super::{EarlierCall, NewRequest};
use crate::guard::record::{Client, Record, ReplayLimit};

/// Whether `request` may get the result of `earlier`. It must be the same request, from the same working directory and
/// environment variables.
pub(super) fn may_share_result(request: &NewRequest, client: &Client, earlier: &EarlierCall) -> bool {
    let record = &earlier.record;
    let is_same_request = request.is_same_operation(record)
        && has_no_conflicting_answers(request, record)
        && record.matches_directory_and_environment(client);
    if !is_same_request {
        return false;
    }
    // The result may be only the id of a background task on the server. That id is of no use if the task was cancelled
    // or has expired.
    if record.has_dead_background_task(request.arrived_at) {
        return false;
    }
    // With `--identity charge=invoice`, the user has said that each invoice may be charged only once. A repeat then
    // never means a new write.
    if request.may_run_only_once() {
        return true;
    }
    // The client has already been shown this result, in the guard's warning about a possible retry. A client that calls
    // again despite that warning wants a new write.
    if record.was_result_quoted_in_warning {
        return false;
    }

    match record.replay_limit {
        // Another write, such as "set off", may have undone the earlier call.
        ReplayLimit::Outdated => false,
        // The result must be recent, or still to come. Yesterday's backup must not stand in for today's.
        ReplayLimit::Until(end) => {
            earlier.is_running_or_has_active_task(request.arrived_at) || request.arrived_at < end
        }
    }
}

/// The digests of a client's answers to a server's questions, such as "yes" to "Confirm?".
///
/// To answer, the client repeats its call with `inputResponses`. It also echoes the server's `requestState`, an opaque
/// token that holds the answers to any earlier questions.
pub(in crate::guard) struct AnswerDigests<'a> {
    /// Covers `inputResponses` and `requestState`.
    pub(in crate::guard) with_state: &'a str,
    /// Covers only `inputResponses`. Earlier releases did not store it, so it is empty in their records.
    pub(in crate::guard) without_state: &'a str,
}

impl<'a> AnswerDigests<'a> {
    /// The text for an `answer_digests` field, which the journal stores in its `inputs` column.
    pub(in crate::guard) fn encode(&self) -> String {
        format!("{} {}", self.with_state, self.without_state)
    }

    fn parse(encoded: &'a str) -> Self {
        let (with_state, without_state) = encoded.split_once(' ').unwrap_or((encoded, ""));
        Self { with_state, without_state }
    }
}

/// Whether the user's answers in the two calls allow sharing.
pub(super) fn has_no_conflicting_answers(request: &NewRequest, record: &Record) -> bool {
    let Some(new) = request.answer_digests.as_deref().map(AnswerDigests::parse) else {
        // SDKs start a retry without the answers, and expect to be asked again.
        return true;
    };
    // A call that ran without any answer cannot stand in for a request that has one.
    let Some(earlier) = record.answer_digests.as_deref().map(AnswerDigests::parse) else { return false };

    if new.with_state == earlier.with_state {
        return true;
    }
    // If the guard has sent the earlier call a second time, the server has asked its question again, with a new
    // `requestState`. In that case, only the answers themselves must be equal.
    record.is_resent && new.without_state == earlier.without_state
}
