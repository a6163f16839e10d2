//! The one rule for answering a call with another call's result.
//!
//! A shared result tells the client that its write has happened, although the server has not run it for this call. If
//! the client meant a new write, that write is lost without a sign. For example, "set on" times out but succeeds, and
//! the client then sends "set off" and "set on". With the first call's result, it believes that the value is on.

use super::{EarlierCall, NewCall};
use crate::guard::record::{Client, Record};

/// Whether `call` may get the result of `earlier`. It must be the same request, from the same working directory and
/// environment variables (`is_local_to`).
pub(super) fn may_share(call: &NewCall, client: &Client, earlier: &EarlierCall) -> bool {
    let record = &earlier.record;
    let is_same_request = call.is_same_operation(record) && has_same_inputs(call, record) && record.is_local_to(client);
    if !is_same_request {
        return false;
    }
    // The handle of a cancelled or expired task (MCP's background job) is of no use to the client.
    if record.has_dead_background_task(call.arrived_at) {
        return false;
    }
    // With `--identity`, the user has said that a repeat never means a new write.
    if call.may_run_only_once() {
        return true;
    }
    // The guard has withheld a call, and quoted this result in its reply. A client that still calls again means a new
    // write.
    if record.was_shown_in_warning {
        return false;
    }

    match record.replay_until {
        // Another write, such as "set off", has cleared the field when it was sent or ended.
        None => false,
        // The result must be recent. Yesterday's backup must not answer today's request.
        Some(until) => earlier.is_server_still_working(call.arrived_at) || call.arrived_at < until,
    }
}

/// The stored form of a call's inputs: two digests, separated by a space.
///
/// A server can ask for input, such as a confirmation. The client then calls again, with its answers in
/// `inputResponses`, and with the server's `requestState`, which holds the answers of earlier rounds. The first digest
/// covers both members, and the second only `inputResponses`. Earlier releases stored only the first.
pub(in crate::guard) fn join_input_digests(answers_and_state: &str, answers: &str) -> String {
    format!("{answers_and_state} {answers}")
}

/// Whether the call gives the server no other answers than the earlier one did. See [`join_input_digests`].
fn has_same_inputs(call: &NewCall, record: &Record) -> bool {
    let Some((answers_and_state, answers)) = call.inputs.as_deref().and_then(|inputs| inputs.split_once(' ')) else {
        // SDKs start a retry without the answers, and expect to be asked again.
        return true;
    };
    let mut stored_digests = record.inputs.as_deref().unwrap_or_default().split(' ');
    let has_same_answers_and_state = stored_digests.next() == Some(answers_and_state);
    let has_same_answers = stored_digests.next() == Some(answers);
    // After a resend, the server has asked again with a new `requestState`, so equal answers are enough.
    has_same_answers_and_state || (record.is_resent && has_same_answers)
}
