//! One call of a task: how it ended for the client, and each of its deliveries at the service.
//!
//! A log may show the client's side, the service's side or both. Times are nanoseconds.
//!
//! A [`CallOutcome`] says how the call ended, such as "timed out". [`Call::client_view`] reduces that to an
//! [`evidence::Outcome`], which says only what the client can conclude about the effect, such as "ambiguous".

use std::sync::Arc;

use serde_json::{Map, Value};

use crate::evidence::arguments::Arguments;
use crate::evidence::history::{LinkReason, LoggedCall, RetryLocation, TaskMembership};
use crate::evidence::payload::Fingerprints;
use crate::evidence::secrets::is_redacted;
use crate::evidence::{self, Fingerprint, Source};
use crate::import::failure;
use crate::import::write_kind::WriteKind;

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
    /// Calls with the same number certainly belong together, like a call and its exact retry. A reworded retry gets a
    /// new number, because it may really be another task.
    pub certain_part: usize,
    /// Whether the search for its retry stopped at a limit.
    pub may_have_unfound_retry: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::import) struct TimedOutcome {
    pub at: u64,
    pub outcome: CallOutcome,
}

/// How a call ended for its client. gRPC codes, and a tool's successes and rejections, are mapped to an HTTP status.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::import) enum CallOutcome {
    Status(u16),
    TimedOut,
    /// The connection broke after the request may have been sent.
    ConnectionReset,
    /// No connection was made.
    NotSent,
    /// An error that is worded like a refusal, such as "template not found". It counts as no effect. If the same call
    /// later succeeds, the template was not at fault, so the importer revises this outcome to `AmbiguousError`.
    ApparentRejection,
    /// An error such as "something went wrong". It counts as no effect, because an agent usually corrects its call. If
    /// the agent repeats the call instead, the importer revises this outcome to `AmbiguousError`.
    UnexplainedError,
    /// An error without a status that may have followed an effect, as when a command is killed while it runs.
    AmbiguousError,
    /// A result that reports neither an error nor finished work, and that the agent took for a failure. For example,
    /// `create_ticket` returns `{}`, and the agent calls it again.
    Unconfirmed,
}

impl CallOutcome {
    /// A success, with an invented status: the log need not contain a 200.
    pub(in crate::import) const SUCCESS: Self = Self::Status(200);
    /// A refusal that is never revised, such as "rate limit exceeded". Its status is invented too.
    pub(in crate::import) const DEFINITE_REJECTION: Self = Self::Status(400);

    /// The HTTP status, or `None` if there was no response.
    ///
    /// An error message gets an invented status, because the stage can show a response only by its status. That status
    /// does not say whether there was an effect: `UnexplainedError` and `AmbiguousError` both get 500.
    pub(in crate::import) const fn status(self) -> Option<u16> {
        match self {
            Self::Status(status) => Some(status),
            Self::ApparentRejection => Some(400),
            Self::UnexplainedError | Self::AmbiguousError | Self::Unconfirmed => Some(500),
            Self::TimedOut | Self::ConnectionReset | Self::NotSent => None,
        }
    }

    pub(in crate::import) fn is_success(self) -> bool {
        self.status().is_some_and(is_success)
    }

    /// Whether the call failed, but may have had an effect. A status such as 500 allows an effect, and a rejection such
    /// as 400 rules one out.
    pub(in crate::import) fn is_ambiguous(self) -> bool {
        match self {
            Self::Status(status) => !is_success_or_redirect(status) && !failure::is_rejection(status),
            Self::TimedOut | Self::ConnectionReset | Self::AmbiguousError | Self::Unconfirmed => true,
            Self::NotSent | Self::ApparentRejection | Self::UnexplainedError => false,
        }
    }
}

/// Whether a status reports success. After 303, a client only fetches the result (RFC 9110, section 15.4.4).
pub(in crate::import) const fn is_success(status: u16) -> bool {
    matches!(status, 200..=299 | 303)
}

/// Like `is_success`, but also accepts the redirects 301 and 302. A redirect proves no success, but a successful form
/// post often gets one.
const fn is_success_or_redirect(status: u16) -> bool {
    is_success(status) || matches!(status, 301 | 302)
}

/// A call's idempotency key.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(in crate::import) enum LoggedKey {
    #[default]
    Absent,
    /// Redacted or not recorded, so two such keys may or may not be equal.
    Unknown,
    Known(Arc<str>),
}

impl LoggedKey {
    pub(in crate::import) fn new(text: &str) -> Self {
        match text {
            "" => Self::Absent,
            _ if is_redacted(text) => Self::Unknown,
            _ => Self::Known(text.into()),
        }
    }

    pub(in crate::import) fn text(&self) -> Option<&str> {
        if let Self::Known(text) = self { Some(text) } else { None }
    }

    pub(in crate::import) fn mark_unknown_if_absent(&mut self) {
        if *self == Self::Absent {
            *self = Self::Unknown;
        }
    }

    /// Unless this key is known, takes the key that another log entry has for the same call.
    pub(in crate::import) fn fill_if_missing(&mut self, other: &Self) {
        if self.text().is_none() && *other != Self::Absent {
            self.clone_from(other);
        }
    }
}

/// One arrival of a call at the service.
#[derive(Clone, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts, not states")]
pub(in crate::import) struct Delivery {
    pub arrived_at: u64,
    pub responded_at: Option<u64>,
    pub status: Option<u16>,

    // What the service did.
    /// The time of each effect.
    pub effect_times: Vec<u64>,
    /// How many more effects it may have had.
    pub uncertain_effects: usize,
    /// Whether its effects were observed, or inferred from a call that the service made to another service. `None` if
    /// only the response shows what happened.
    pub effect_source: Option<Source>,
    /// Of its database writes, the kind that is most likely to have a second effect if repeated, such as an insert.
    pub write_kind: Option<WriteKind>,
    /// The number of database writes of that kind.
    pub database_write_count: usize,
    pub has_database_reads: bool,
    /// The consumer, if this is a message from a queue. Each of several consumers may process the message once.
    pub consumer: Option<Fingerprint>,
    /// Whether the effects are spans that `--effect` names, or `effect` lines of an event log.
    pub has_explicit_effects: bool,

    // Signs of deduplication.
    /// Whether the service recognised a repeat, and returned its first response.
    pub is_replay: bool,
    /// Whether the service called another service, which recognised that call as a repeat.
    pub is_replayed_downstream: bool,

    // How the request and its response travelled.
    /// Whether the import made this delivery up from the client's response, because the service logged none.
    pub is_synthetic: bool,
    /// Whether its response is known to have been lost.
    pub is_response_lost: bool,
    /// Whether it is an HTTP request with nothing in between that could have copied it, such as a proxy.
    pub is_direct_http: bool,
}

impl Delivery {
    /// Whether the log has more than the response to judge its effects by, such as a database write.
    pub(in crate::import) const fn has_effect_evidence(&self) -> bool {
        self.effect_source.is_some()
    }

    pub(in crate::import) fn are_writes_logged(&self) -> bool {
        self.effect_source == Some(Source::Observed)
    }

    /// Whether the only evidence of its effect is that the service called another service, and that call succeeded.
    pub(in crate::import) fn is_inferred_from_downstream_call(&self) -> bool {
        self.effect_source == Some(Source::Inferred)
    }
}

impl Call {
    /// Stores how the call relates to the other calls of its task.
    pub(super) const fn set_membership(&mut self, membership: &TaskMembership) {
        self.link_reason = membership.link;
        self.certain_part = membership.certain_part;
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

    pub(in crate::import) fn succeeded(&self) -> bool {
        self.status().is_some_and(is_success)
    }

    /// What the client learned about the call's effect. If the log has no outcome, the view is `Ambiguous`.
    pub(in crate::import) fn client_view(&self) -> evidence::Response {
        if let Some(response) = &self.response {
            return **response;
        }
        let outcome = match self.outcome() {
            Some(CallOutcome::Status(status)) if is_success(status) => evidence::Outcome::Success,
            // Such a redirect may follow a successful form post, or only say that the URL has moved. `Unreadable` is
            // the outcome for a response that may pass for a success, but proves none.
            Some(CallOutcome::Status(301 | 302)) => evidence::Outcome::Unreadable,
            Some(outcome) if outcome.is_ambiguous() => evidence::Outcome::Ambiguous,
            Some(_) => evidence::Outcome::Rejected,
            None => evidence::Outcome::Ambiguous,
        };
        evidence::Response::new(outcome)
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

        // The client, and the stretches of the log in which to seek a retry or a repeat, are unknown. So all calls of a
        // route get the same placeholder for them.
        let placeholder = route;
        LoggedCall {
            route,
            route_without_ids: None,
            host: None,
            client: Some(placeholder),
            server: None,
            operation_id: None,
            rerun_fingerprint: None,
            key: self.key.text().map(Fingerprint::of),
            arguments: self.arguments.as_deref(),
            scope: placeholder,
            repeat_scope: Some(placeholder),
            // By default, a repeat may come at any later time, and a retry is expected in the same scope.
            repeat_window: u64::MAX,
            expected_retry_location: RetryLocation::SameScope,
            sent_at: self.sent_at,
            ended_at: ended_at.unwrap_or(self.sent_at),
            succeeded: had_no_reason_to_retry,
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
