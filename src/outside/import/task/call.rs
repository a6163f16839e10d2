//! One call of a task: how it ended for the client, and each of its deliveries at the service.
//!
//! A log may show the client's side, the service's side or both. Times are nanoseconds.

use std::sync::Arc;

use serde_json::{Map, Value};

use super::delivery::Delivery;
use super::key::LoggedKey;
use super::outcome::{CallOutcome, TimedOutcome, is_success_or_redirect};
use crate::evidence::arguments::Arguments;
use crate::evidence::history::{LinkReason, LoggedCall, RetryLocation, TaskMembership};
use crate::evidence::payload::Fingerprints;
use crate::evidence::{self, Fingerprint};

#[derive(Clone, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts, not states")]
pub(in crate::import) struct Call {
    // When it started and ended.
    /// When the client sent the call, or when it arrived if the client's side was not logged.
    pub sent_at: u64,
    /// Whether the log shows the client sending the call.
    pub is_logged_by_client: bool,
    /// How the call ended for the client. `None` if the log does not say.
    pub end: Option<TimedOutcome>,
    /// A response that arrived after the client had timed out.
    pub late_response: Option<TimedOutcome>,

    // The request, and its arrivals at the service.
    pub key: LoggedKey,
    pub arguments: Option<Arc<Arguments>>,
    /// Whether an HTTP library or a proxy sent it again, unknown to the caller.
    pub is_transport_retry: bool,
    pub deliveries: Vec<Delivery>,

    // The result.
    /// The response, if its body was logged.
    pub response: Option<Box<evidence::Response>>,
    /// The start of the result or error message.
    pub result_excerpt: Option<Box<str>>,

    // Its place in the log.
    /// The call's line in the log, or 0 if that is unknown.
    pub line: usize,
    /// Whether the import's totals already include this call: from a copy in another file, or from another write in the
    /// same shell command, as in `curl -d a=1 URL; curl -d b=2 URL`.
    pub is_counted_elsewhere: bool,

    // Its place in its task.
    /// Why it belongs to the task. `None` for the first call.
    pub link_reason: Option<LinkReason>,
    /// Calls that certainly belong together, like a call and its exact retry, form one *part* of their task. A reworded
    /// retry starts a new part, because it may really be another task.
    pub certain_part_id: usize,
    /// Whether the search for its retry stopped at a limit.
    pub may_have_unfound_retry: bool,
}

impl Call {
    /// Stores how the call relates to the other calls of its task.
    pub(super) const fn set_membership(&mut self, membership: &TaskMembership) {
        self.link_reason = membership.link;
        self.certain_part_id = membership.certain_part;
        self.may_have_unfound_retry = membership.may_have_unfound_retry;
    }

    pub(in crate::import) fn effect_count(&self) -> usize {
        self.deliveries.iter().map(|delivery| delivery.effect_times.len()).sum()
    }

    pub(in crate::import) fn argument_map(&self) -> Map<String, Value> {
        self.arguments.as_ref().map(|arguments| arguments.to_shown_map()).unwrap_or_default()
    }

    /// Identifies the payload, apart from its key and fields that change by themselves, such as a timestamp.
    pub(in crate::import) fn stable_payload_hash(&self) -> Option<Fingerprint> {
        Some(self.arguments.as_ref()?.fingerprints?.stable)
    }

    /// Three hashes of the payload: an exact one, one without timestamps, and one without free text too.
    /// All leave out its key and any IDs that the caller made up, such as a `client_order_id`.
    pub(in crate::import) fn payload_ignoring_caller_ids(&self) -> Option<Fingerprints> {
        let arguments = self.arguments.as_ref()?;
        arguments.fingerprints_without_made_up_ids().or(arguments.fingerprints)
    }

    pub(in crate::import) fn outcome(&self) -> Option<CallOutcome> {
        self.end.map(|end| end.outcome)
    }

    pub(in crate::import) fn ended_at(&self) -> Option<u64> {
        self.end.map(|end| end.at)
    }

    pub(in crate::import) fn timed_out_at(&self) -> Option<u64> {
        self.end.filter(|end| end.outcome == CallOutcome::TimedOut).map(|end| end.at)
    }

    pub(in crate::import) fn status(&self) -> Option<u16> {
        self.outcome()?.status()
    }

    /// Like `status`, but also counts a response that reached the client after its timeout.
    pub(in crate::import) fn status_received_even_if_late(&self) -> Option<u16> {
        self.late_response.or(self.end)?.outcome.status()
    }

    pub(in crate::import) fn succeeded(&self) -> bool {
        self.outcome().is_some_and(CallOutcome::is_success)
    }

    /// What the client learned about the call's effect. If the log has no outcome, the view is `Ambiguous`.
    pub(in crate::import) fn client_view(&self) -> evidence::Response {
        if let Some(response) = &self.response {
            return **response;
        }
        evidence::Response::new(self.outcome().map_or(evidence::Outcome::Ambiguous, CallOutcome::conclusion))
    }

    /// Whether the log shows that the client could not know if the call took effect.
    ///
    /// Unlike `client_view`, this does not count a call that only the service logged. Its client may well have received
    /// a response.
    pub(in crate::import) fn is_ambiguous(&self) -> bool {
        match self.outcome() {
            Some(outcome) => outcome.is_ambiguous(),
            // A client that logged the call, but no outcome, got no result.
            None => self.is_logged_by_client,
        }
    }

    /// The facts by which calls are grouped into tasks. `route` is a hash of the method and path, or of the tool.
    ///
    /// Facts that a `Call` does not hold get defaults. A caller that knows the real values replaces them.
    pub(in crate::import) fn grouping_facts(&self, route: Fingerprint) -> LoggedCall<'_> {
        let last_delivery = self.deliveries.last();
        let (ended_at, had_no_reason_to_retry) = match (self.end, last_delivery) {
            // Only the service's side was logged.
            (None, Some(delivery)) if !self.is_logged_by_client => {
                (delivery.responded_at, delivery.status.is_some_and(is_success_or_redirect))
            }
            _ => (self.ended_at(), self.client_view().outcome.looks_successful()),
        };

        let same_for_whole_route = route;
        LoggedCall {
            route,
            key: self.key.text().map(Fingerprint::of),
            arguments: self.arguments.as_deref(),
            sent_at: self.sent_at,
            ended_at: ended_at.unwrap_or(self.sent_at),
            succeeded: had_no_reason_to_retry,

            // By default, one client made all the calls, and nothing else identifies them.
            client: Some(same_for_whole_route),
            server: None,
            host: None,
            route_without_ids: None,
            operation_id: None,
            rerun_fingerprint: None,

            // A failed call's retry is sought in its *scope*, a stretch of the log. By default, that is the whole log.
            scope: same_for_whole_route,
            expected_retry_location: RetryLocation::SameScope,

            // Likewise, a successful call's repeat may come anywhere in the log, and at any later time.
            repeat_scope: Some(same_for_whole_route),
            repeat_window: u64::MAX,
        }
    }
}

/// The start of a message on one line, for display.
pub(in crate::import) fn excerpt(text: &str) -> Option<Box<str>> {
    const CHARS_MAX: usize = 240;
    let words = text.split_whitespace().flat_map(|word| word.chars().chain([' ']));
    let start: String = words.take(CHARS_MAX + 1).collect();
    if start.is_empty() {
        return None;
    }
    let ellipsis = if start.chars().count() > CHARS_MAX { "..." } else { "" };
    Some(format!("{}{ellipsis}", start.trim_end()).into())
}
