//! A server's log shows that a request succeeded, but not whether its client was still waiting. This file recognises a
//! success that was so slow that the client may have timed out, and sent the request again.
//!
//! For example, one request runs from 0 s to 40 s, and a similar one from 30 s to 31 s. That suggests a client timeout
//! of 30 s.

use super::SECOND_NS;
use crate::evidence::history::comparison::may_have_same_client_and_content;
use crate::evidence::history::{LoggedCall, known_to_differ};

/// How many times longer than its successor a request must take to suggest that its client gave up.
const SLOW_FACTOR: u64 = 5;
/// No client is assumed to give up sooner than this.
const CLIENT_TIMEOUT_MIN_NS: u64 = SECOND_NS;

pub(super) fn may_be_resent_after_timeout(success: &LoggedCall<'_>, later: &LoggedCall<'_>) -> bool {
    let duration = |call: &LoggedCall<'_>| call.ended_at.saturating_sub(call.sent_at);
    let earliest_timeout = success.sent_at.saturating_add(CLIENT_TIMEOUT_MIN_NS);
    let is_overtaken = (earliest_timeout..success.ended_at).contains(&later.sent_at);
    let is_much_slower = duration(success) / SLOW_FACTOR >= duration(later);
    let has_new_key = known_to_differ(success.key, later.key);
    is_overtaken && is_much_slower && !has_new_key && may_have_same_client_and_content(success, later)
}
