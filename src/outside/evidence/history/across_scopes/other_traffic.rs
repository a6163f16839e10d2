//! A call in a log has failed, and the next call on its route is in another trace. This file finds two signs that this
//! next call is somebody else's, and not a retry: a busy route, and an outage.

use super::RETRY_WINDOW_NS;
use crate::evidence::history::LoggedCall;
use crate::evidence::history::comparison::may_have_same_client_and_content;

/// Whether similar calls are so frequent that the supposed `retry` of `call` may equally be somebody else's.
///
/// Suppose that `call` ends at 0 s, and `retry` is sent at 2 s. The route is busy if any other similar call is sent by
/// 2 s.
///
/// If the retry succeeded, the client has no reason for a third attempt, so a similar call soon afterwards is other
/// traffic too. "Soon" is twice the gap before the retry, which is the next 4 s in this example.
pub(super) fn is_route_busy<'a>(
    call: &LoggedCall<'_>,
    retry: &LoggedCall<'_>,
    mut others: impl Iterator<Item = &'a LoggedCall<'a>>,
) -> bool {
    let gap = retry.sent_at.saturating_sub(call.ended_at);
    let quiet_until = if retry.succeeded { retry.sent_at.saturating_add(gap.saturating_mul(2)) } else { retry.sent_at };
    others.any(|other| other.sent_at <= quiet_until && may_have_same_client_and_content(call, other))
}

/// The times at which several callers of one route failed at once.
pub(super) struct Outages {
    sorted_times: Vec<u64>,
}

impl Outages {
    /// An outage is assumed if two overlapping calls from different traces both failed. Only calls for which the log
    /// has nothing but the route are considered. The calls must be in sending order.
    pub(super) fn find<'a>(calls_on_route: impl Iterator<Item = &'a LoggedCall<'a>>) -> Self {
        let failed: Vec<_> = calls_on_route.filter(|call| !call.succeeded && has_only_route(call)).collect();
        let neighbours = failed.iter().zip(failed.iter().skip(1));
        let overlapping =
            neighbours.filter(|(earlier, later)| earlier.scope != later.scope && later.sent_at < earlier.ended_at);
        Self { sorted_times: overlapping.map(|(_, later)| later.sent_at).collect() }
    }

    /// Whether an outage lies within `RETRY_WINDOW_NS` before or after `time`.
    pub(super) fn any_is_near(&self, time: u64) -> bool {
        let first = self.sorted_times.partition_point(|outage| outage.saturating_add(RETRY_WINDOW_NS) < time);
        self.sorted_times.get(first).is_some_and(|outage| outage.abs_diff(time) <= RETRY_WINDOW_NS)
    }
}

/// Whether the log has nothing on a call but its route and how it ended for the client. The server's side of a call
/// would be further evidence, because it shows that the request arrived.
pub(super) fn has_only_route(call: &LoggedCall<'_>) -> bool {
    let has_payload_or_labels =
        call.arguments.is_some_and(|arguments| arguments.fingerprints.is_some() || !arguments.labels.is_empty());
    let is_logged_by_server = call.server.is_some();
    !is_logged_by_server && call.key.is_none() && !has_payload_or_labels
}
