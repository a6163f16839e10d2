//! The one rule for answering a call with another call's result.
//!
//! A shared result tells the client that its write has happened, although the server has not run it for this call. If
//! the client meant a new write, that write is lost without a sign. For example, "set on" times out but succeeds, and
//! the client then sends "set off" and "set on". With the first call's result, it believes that the value is on.

use super::{Call, Earlier};
use crate::guard::record::Client;

/// Whether `call` may get the result of `earlier`. Every join, replay and resend asks this function.
pub(super) fn may_share(call: &Call, client: &Client, earlier: &Earlier) -> bool {
    let record = &earlier.record;
    let is_same_request = call.is_same_operation(record) && call.inputs == record.inputs && record.is_local_to(client);
    let is_usable = !record.has_dead_task(call.arrived_at);

    // Any other write that was sent or has ended since has cleared `replay_until`.
    let is_current =
        record.replay_until.is_some_and(|until| earlier.is_running(call.arrived_at) || call.arrived_at < until);
    // A client that has read the result in a warning, and calls again, wants more than that result.
    let is_retry = is_current && !record.was_shown;
    // With `--identity`, the user has said that the operation is never meant to run twice.
    is_same_request && is_usable && (is_retry || call.identity.is_some())
}
