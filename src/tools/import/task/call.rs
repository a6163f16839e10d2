//! One call of a task: how it ended for the client, and each of its deliveries at the service.
//!
//! A log may show the client's side, the service's side or both. Times are nanoseconds.
//!
//! Three methods say how a call ended. If no response body was logged, they give:
//!
//! | The log shows | `succeeded` | `is_ambiguous` | `client_view` |
//! |---|---|---|---|
//! | The client receiving 201 | True | False | `Success` |
//! | The client timing out, or sending without a result | False | True | `Ambiguous` |
//! | Only the service's side, even with 201 | False | False | `Ambiguous` |

use std::sync::Arc;

use serde_json::{Map, Value};

use super::Task;
use super::delivery::Delivery;
use super::key::LoggedKey;
use super::outcome::{CallOutcome, TimedOutcome, is_success_or_redirect};
use super::response::{LoggedResponse, ResponseOrigin};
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
    pub response: Option<Box<LoggedResponse>>,
    /// The start of the result or error message.
    pub result_excerpt: Option<Box<str>>,
    /// Whether the log has a reply of the guard to this call, or to another call of the same server.
    pub is_behind_guard: bool,
    /// Whether the client got no result, and a later warning of the guard says that the call succeeded.
    pub is_confirmed_by_guard: bool,
    /// Whether the guard, after it had confirmed this call, sent another that may be a rewording of it.
    pub is_reworded_after_confirmation: bool,

    // Its place in the log.
    /// The call's line in the log, or 0 if that is unknown.
    pub line: usize,
    /// Which of the writes in its command line or code this is, from 0. `None` if its tool runs neither.
    pub index_in_source: Option<u8>,
    /// Whether the import's totals already include this call: from a copy in another file, or from another write in the
    /// same shell command, as in `curl -d a=1 URL; curl -d b=2 URL`.
    pub is_counted_elsewhere: bool,
    /// Set only if the call may be [open](crate::import::open_call).
    pub context: Option<Box<CallContext>>,

    // Its place in its task.
    /// Why it belongs to the task. `None` for the first call.
    pub link_reason: Option<LinkReason>,
    /// Equal for the calls that certainly belong together, like a call and its exact retry. A reworded retry gets
    /// another number, because it may really be another task.
    pub certain_part_id: usize,
    /// Whether the search for its retry stopped at a limit.
    pub may_have_unfound_retry: bool,
}

/// Where a call was logged, and what its client wrote next. Its task cannot say, because a task may cover several files
/// or traces, and the next write may belong to another task.
#[derive(Clone, Debug)]
pub(in crate::import) struct CallContext {
    pub file_index: usize,
    pub trace_or_session_id: Option<Arc<str>>,
    /// A task with one call.
    pub next_write: Option<Task>,
    /// The next call that was sent and [may act](crate::import::purpose). It need not be a recognised write.
    pub next_action: Option<LogPosition>,
    /// Whether the call's own command may have sent it twice, without a key.
    pub may_have_resent: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::import) struct LogPosition {
    pub file_index: usize,
    pub line: usize,
}

impl LogPosition {
    /// The position of a task's first call, if that call was sent.
    pub(in crate::import) fn of_sent_call(task: &Task) -> Option<Self> {
        let call = task.calls.first().filter(|call| call.was_sent())?;
        Some(Self { file_index: task.file_index, line: call.line })
    }
}

impl CallContext {
    /// The context of a call that has the file and trace of `task`.
    pub(in crate::import) fn new(task: &Task, next_write: Option<Task>) -> Self {
        let next_action = next_write.as_ref().and_then(LogPosition::of_sent_call);
        Self {
            file_index: task.file_index,
            trace_or_session_id: task.trace_or_session_id.clone(),
            next_write,
            next_action,
            may_have_resent: false,
        }
    }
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
        self.arguments.as_ref().map_or_default(|arguments| arguments.to_shown_map())
    }

    /// Identifies the payload, apart from its key and fields that change by themselves, such as a timestamp.
    pub(in crate::import) fn stable_payload_hash(&self) -> Option<Fingerprint> {
        Some(self.arguments.as_ref()?.fingerprints?.stable)
    }

    /// Hashes of the payload without its key, and without any IDs that the caller made up, such as a `client_order_id`.
    pub(in crate::import) fn payload_ignoring_caller_ids(&self) -> Option<Fingerprints> {
        let arguments = self.arguments.as_ref()?;
        // If the payload has no such IDs, its ordinary hashes will do.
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

    /// Like `succeeded`, but also true if only the guard saw the success.
    pub(in crate::import) fn succeeded_even_if_unseen(&self) -> bool {
        self.succeeded() || self.is_confirmed_by_guard
    }

    /// Whether the guard did not send the call, and gave it the successful result of an earlier one.
    pub(in crate::import) fn is_guard_replay(&self) -> bool {
        self.response.as_ref().is_some_and(|response| response.origin == ResponseOrigin::GuardReplay)
    }

    /// False if it made no connection, or if the guard has withheld it or given it an earlier call's result.
    pub(in crate::import) fn was_sent(&self) -> bool {
        self.outcome() != Some(CallOutcome::NotSent) && !self.is_guard_replay()
    }

    /// Whether the guard answered the call in place of the tool.
    pub(in crate::import) fn has_guard_reply(&self) -> bool {
        let origin = self.response.as_ref().map(|response| response.origin);
        matches!(origin, Some(ResponseOrigin::GuardReplay | ResponseOrigin::GuardError))
    }

    /// What the client learned about the call's effect. If the log has no outcome, the view is `Ambiguous`.
    pub(in crate::import) fn client_view(&self) -> evidence::Response {
        if let Some(response) = &self.response {
            return response.evidence;
        }
        evidence::Response::new(self.outcome().map_or(evidence::Outcome::Ambiguous, CallOutcome::conclusion))
    }

    /// Whether the log shows that the client could not know if the call took effect.
    ///
    /// If only the service logged the call, this is false, because the client may well have received a response.
    /// `client_view` does not make that exception.
    pub(in crate::import) fn is_ambiguous(&self) -> bool {
        match self.outcome() {
            Some(outcome) => outcome.is_ambiguous(),
            // A client that logged the call, but no outcome, got no result.
            None => self.is_logged_by_client,
        }
    }

    /// The facts by which calls are grouped into tasks. `route` is a hash of the method and path, or of the tool.
    ///
    /// A `Call` does not know its client, or its *scope*: the stretch of the log, such as one conversation, in which to
    /// look for the task's next call. Such facts get defaults, which a caller can replace with the real values.
    pub(in crate::import) fn grouping_facts(&self, route: Fingerprint) -> LoggedCall<'_> {
        let last_delivery = self.deliveries.last();
        let (ended_at, succeeded) = match (self.end, last_delivery) {
            // Only the service's side was logged.
            (None, Some(delivery)) if !self.is_logged_by_client => {
                (delivery.responded_at, delivery.status.is_some_and(is_success_or_redirect))
            }
            _ => (self.ended_at(), self.client_view().outcome.looks_successful()),
        };

        // Calls are grouped by comparing their clients and scopes for equality. Using the route's hash as a placeholder
        // makes those equal for all calls to one route.
        let placeholder = route;
        LoggedCall {
            route,
            key: self.key.text().map(Fingerprint::of),
            arguments: self.arguments.as_deref(),
            sent_at: self.sent_at,
            ended_at: ended_at.unwrap_or(self.sent_at),
            succeeded,

            // By default, all calls have the same client, and nothing else identifies them.
            client: Some(placeholder),
            server: None,
            host: None,
            route_without_ids: None,
            operation_id: None,
            rerun_fingerprint: None,

            // By default, all calls have the same scope, so the next call may come anywhere and at any later time.
            scope: placeholder,
            expected_retry_location: RetryLocation::SameScope,
            repeat_scope: Some(placeholder),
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
