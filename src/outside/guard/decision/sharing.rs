//! The one rule for answering a call with another call's result.
//!
//! A shared result tells the client that its write has happened, although the server has not run it for this call. If
//! the client meant a new write, that write is lost without a sign. For example, "set on" times out but succeeds, and
//! the client then sends "set off" and "set on". With the first call's result, it believes that the value is on.

use super::{Call, Earlier};
use crate::guard::record::{Client, Record};

/// Whether `call` may get the result of `earlier`. Every join, replay and resend asks this function.
pub(super) fn may_share(call: &Call, client: &Client, earlier: &Earlier) -> bool {
    let record = &earlier.record;
    let is_same_request = call.is_same_operation(record) && has_same_inputs(call, record) && record.is_local_to(client);
    let is_usable = !record.has_dead_task(call.arrived_at);

    // Any other write that was sent or has ended since has cleared `replay_until`.
    let is_current =
        record.replay_until.is_some_and(|until| earlier.is_running(call.arrived_at) || call.arrived_at < until);
    // A client that has read the result in a warning, and calls again, wants more than that result.
    let is_retry = is_current && !record.was_shown;
    // With `--identity`, the user has said that the operation is never meant to run twice.
    is_same_request && is_usable && (is_retry || call.identity.is_some())
}

/// The stored form of a call's inputs. `all` is the digest of `inputResponses` and `requestState`, and `answers` that
/// of `inputResponses` alone. Earlier releases stored only `all`.
pub(in crate::guard) fn input_digests(all: &str, answers: &str) -> String {
    format!("{all} {answers}")
}

/// Whether the call gives the server no other answers than the earlier one did.
fn has_same_inputs(call: &Call, record: &Record) -> bool {
    // SDKs start a retry without the answers, and expect to be asked again.
    let Some((all, answers)) = call.inputs.as_deref().and_then(|inputs| inputs.split_once(' ')) else { return true };
    let mut stored = record.inputs.as_deref().unwrap_or_default().split(' ');
    // `requestState` holds the answers of earlier rounds. But after a resend, the server has asked again with a new
    // one.
    stored.next() == Some(all) || (record.is_resent && stored.next() == Some(answers))
}
