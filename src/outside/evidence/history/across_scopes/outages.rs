//! Finds the *outages* of a route in a log: the times at which overlapping calls from different traces both failed.
//!
//! For example, one `POST /charges` runs from 0 s to 5 s, another from 1 s to 6 s, and both fail. That shows that
//! several callers are active. A third call at 7 s may come from any of them, so its order alone does not say which
//! call it retries, if any.

use super::RETRY_WINDOW_NS;
use crate::evidence::history::LoggedCall;

pub(super) struct Outages {
    /// When each overlap began, in nanoseconds.
    sorted_times: Vec<u64>,
}

impl Outages {
    /// The calls must be in sending order.
    pub(super) fn find<'a>(calls_on_route: impl Iterator<Item = &'a LoggedCall<'a>>) -> Self {
        let failed: Vec<_> = calls_on_route.filter(|call| !call.succeeded && has_only_route(call)).collect();
        let neighbours = failed.iter().zip(failed.iter().skip(1));
        let overlapping =
            neighbours.filter(|(earlier, later)| earlier.scope != later.scope && later.sent_at < earlier.ended_at);
        Self { sorted_times: overlapping.map(|(_, later)| later.sent_at).collect() }
    }

    /// Whether `call` was sent near an outage, and the log has nothing else by which to tell who sent it.
    pub(super) fn leave_caller_unclear(&self, call: &LoggedCall<'_>) -> bool {
        has_only_route(call) && self.any_is_near(call.sent_at)
    }

    /// Whether an outage lies within `RETRY_WINDOW_NS` before or after `time`.
    fn any_is_near(&self, time: u64) -> bool {
        let first = self.sorted_times.partition_point(|outage| outage.saturating_add(RETRY_WINDOW_NS) < time);
        self.sorted_times.get(first).is_some_and(|outage| outage.abs_diff(time) <= RETRY_WINDOW_NS)
    }
}

/// Whether the log has nothing on a call but its route and how it ended for the client. The server's side of a call
/// would be further evidence, because it shows that the request arrived.
fn has_only_route(call: &LoggedCall<'_>) -> bool {
    let has_payload_or_labels =
        call.arguments.is_some_and(|arguments| arguments.fingerprints.is_some() || !arguments.labels.is_empty());
    let is_logged_by_server = call.server.is_some();
    !is_logged_by_server && call.key.is_none() && !has_payload_or_labels
}
