//! One task as a log shows it: its calls, and what the service did for each. Times are nanoseconds.

use std::sync::Arc;

use serde_json::{Map, Value};

use super::access::Access;
use super::format::Format;
use crate::evidence::arguments::Arguments;
use crate::evidence::history::{Link, LoggedCall, Membership, Origin};
use crate::evidence::{self, Fingerprint, Source};
use crate::trace::Report;

#[derive(Clone, Debug)]
pub(super) struct Task {
    pub format: Format,
    /// The index of the file that has the first call.
    pub file: usize,
    /// The trace id, conversation id or task name.
    pub trace: Option<Arc<str>>,
    /// `POST /charges`, or the name of a tool.
    pub operation: Arc<str>,
    pub access: Access,
    /// In sending order. Never empty.
    pub calls: Vec<Call>,
    pub lookups: Vec<Lookup>,
    pub report: Option<TimedReport>,
    /// The agent's last message to the user in the turn of the last call.
    pub last_message: Option<Box<str>>,
    pub evidence: Evidence,
    /// How the effects were counted. `None` if the log does not show any.
    pub effect_source: Option<Source>,
    /// How many more effects it may have had.
    pub uncertain_effects: usize,
    /// If false, the times only give the order.
    pub is_timed: bool,
    pub is_tool: bool,
    /// Assumptions and gaps, one sentence each.
    pub notes: Vec<String>,
}

/// How much the log shows of a task's effects.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Evidence {
    /// The log has the effects themselves.
    Observed,
    /// The effects follow from the responses.
    Inferred,
    /// One effect is known, and there may be more.
    Partial,
    Unobserved,
}

impl Evidence {
    pub(super) const fn gives_verdict(self) -> bool {
        matches!(self, Self::Observed | Self::Inferred)
    }
}

/// The status that the client reported.
#[derive(Clone, Copy, Debug)]
pub(super) struct TimedReport {
    pub at: u64,
    pub status: Report,
}

/// A read that the client made during the task, perhaps to check on a call.
#[derive(Clone, Debug)]
pub(super) struct Lookup {
    pub at: u64,
    pub operation: Arc<str>,
    /// Whether it names the idempotency key of a call.
    pub by_key: bool,
    pub found: Found,
}

/// The result of a lookup.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Found {
    #[default]
    Unknown,
    Something,
    Nothing,
    /// The service returned an error.
    Failed,
    /// The request or its response was lost.
    Lost,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Call {
    /// The arrival time if the client's side was not logged.
    pub sent_at: u64,
    pub has_client: bool,
    /// How it ended for the client.
    pub end: Option<End>,
    /// A response that arrived after the client had timed out.
    pub late_response: Option<End>,
    pub key: Key,
    pub arguments: Option<Arc<Arguments>>,
    /// Whether an HTTP library or a proxy sent it again, unknown to the caller.
    pub is_resend: bool,
    pub deliveries: Vec<Delivery>,
    /// The response, if its body was logged.
    pub response: Option<Box<evidence::Response>>,
    /// The start of the result or error message.
    pub result: Option<Box<str>>,
    /// The line of its record, or 0.
    pub line: usize,
    /// Why it belongs to the task. `None` for the first call.
    pub link: Option<Link>,
    /// Calls with the same part certainly belong together. A task has several parts if a link is uncertain.
    pub part: usize,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct End {
    pub at: u64,
    pub outcome: Outcome,
}

/// How a call ended for its client. Tool results and gRPC codes are mapped to the nearest HTTP status.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Outcome {
    Status(u16),
    TimedOut,
    /// The connection broke after the request may have been sent.
    Reset,
    /// No connection was made.
    NotSent,
}

impl Outcome {
    pub(super) const SUCCESS: Self = Self::Status(200);
    pub(super) const REJECTED: Self = Self::Status(400);
    pub(super) const SERVER_ERROR: Self = Self::Status(500);

    pub(super) const fn status(self) -> Option<u16> {
        if let Self::Status(status) = self { Some(status) } else { None }
    }

    pub(super) fn is_success(self) -> bool {
        self.status().is_some_and(is_success)
    }
}

/// Whether a status reports success. After 303, a client only fetches the result (RFC 9110, section 15.4.4).
pub(super) const fn is_success(status: u16) -> bool {
    matches!(status, 200..=299 | 303)
}

/// A call's idempotency key.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) enum Key {
    #[default]
    Absent,
    /// Redacted or not recorded, so two such keys may or may not be equal.
    Unknown,
    Known(Arc<str>),
}

impl Key {
    pub(super) fn new(text: &str) -> Self {
        match text {
            "" => Self::Absent,
            _ if is_redacted(text) => Self::Unknown,
            _ => Self::Known(text.into()),
        }
    }

    pub(super) fn text(&self) -> Option<&str> {
        if let Self::Known(text) = self { Some(text) } else { None }
    }

    /// Takes the key that another record has for the same call, if that says more.
    pub(super) fn merge(&mut self, other: &Self) {
        if self.text().is_none() && *other != Self::Absent {
            self.clone_from(other);
        }
    }
}

/// Whether a value is a placeholder such as `[REDACTED]`, `<filtered>` or `****`.
pub(super) fn is_redacted(text: &str) -> bool {
    const WORDS: [&str; 7] = ["redacted", "filtered", "masked", "hidden", "removed", "scrubbed", "sanitized"];
    let word = text.trim_matches(|letter: char| !letter.is_alphanumeric());
    let is_masked = text.contains("***") || (word.len() != 1 && word.chars().all(|letter| "xX".contains(letter)));
    is_masked || WORDS.iter().any(|placeholder| word.eq_ignore_ascii_case(placeholder))
}

/// One arrival of a call at the service.
#[derive(Clone, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "independent facts, not states")]
pub(super) struct Delivery {
    pub arrived_at: u64,
    pub responded_at: Option<u64>,
    pub status: Option<u16>,
    /// The time of each effect.
    pub effects: Vec<u64>,
    /// How many more effects it may have had.
    pub uncertain_effects: usize,
    /// Where its effects come from. `None` if only the response shows what happened.
    pub source: Option<Source>,
    /// The strongest kind of database write, and the number of writes of that kind.
    pub write_kind: Option<WriteKind>,
    pub writes: usize,
    pub has_reads: bool,
    /// The consumer of a message. Each of several consumers may process it once.
    pub consumer: Option<Fingerprint>,
    /// Whether the effects are spans that `--effect` names.
    pub has_own_effects: bool,
    pub is_replay: bool,
    /// Whether a service further down deduplicated a call that was made for it.
    pub is_replayed_downstream: bool,
    /// Whether it is only known from the response that the client logged.
    pub is_from_response: bool,
    /// Whether its response is known to have been lost.
    pub is_response_lost: bool,
    /// Whether it is an HTTP request with nothing in between that could have copied it.
    pub is_direct: bool,
}

/// How surely a database write that runs twice has two effects, the least sure first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum WriteKind {
    /// An update, upsert, delete or procedure call, which may be idempotent.
    Overwrite,
    /// An update such as `SET n = n + 1`.
    Increment,
    Insert,
}

impl Task {
    pub(super) const fn new(format: Format, operation: Arc<str>, calls: Vec<Call>) -> Self {
        Self {
            format,
            file: 0,
            trace: None,
            operation,
            access: Access::MayWrite,
            calls,
            lookups: Vec::new(),
            report: None,
            last_message: None,
            evidence: Evidence::Unobserved,
            effect_source: None,
            uncertain_effects: 0,
            is_timed: true,
            is_tool: false,
            notes: Vec::new(),
        }
    }

    pub(super) fn note(&mut self, note: impl Into<String>) {
        self.notes.push(note.into());
    }

    pub(super) fn deliveries(&self) -> impl Iterator<Item = &Delivery> + Clone {
        self.calls.iter().flat_map(|call| &call.deliveries)
    }

    pub(super) fn deliveries_mut(&mut self) -> impl Iterator<Item = &mut Delivery> {
        self.calls.iter_mut().flat_map(|call| &mut call.deliveries)
    }

    pub(super) fn effects(&self) -> usize {
        self.calls.iter().map(Call::effects).sum()
    }

    /// Whether repeating it is safe by design: its method is idempotent, or all calls that may have had an effect share a key.
    pub(super) fn is_protected(&self) -> bool {
        let may_have_effect =
            |call: &&Call| call.effects() > 0 || call.client_view().outcome != evidence::Outcome::Rejected;
        let mut keys = self.calls.iter().filter(may_have_effect).map(|call| call.key.text());
        self.access == Access::Idempotent
            || keys.next().flatten().is_some_and(|first| keys.all(|key| key == Some(first)))
    }

    /// The calls of each attempt. A transport-level retry belongs to the attempt before it.
    pub(super) fn attempts(&self) -> Vec<&[Call]> {
        self.calls.chunk_by(|_, next| next.is_resend).collect()
    }

    pub(super) fn reported(&self) -> Option<Report> {
        self.report.map(|report| report.status)
    }

    /// How long the client waited after a call, until its next lookup or the call at `next_sent_at`.
    pub(super) fn backoff_after(&self, call: &Call, next_sent_at: Option<u64>) -> Option<u64> {
        let end = call.ended_at()?;
        let lookup = self.lookups.iter().map(|lookup| lookup.at).find(|at| *at >= end);
        Some(lookup.into_iter().chain(next_sent_at).min()?.saturating_sub(end))
    }
}

impl Call {
    pub(super) fn effects(&self) -> usize {
        self.deliveries.iter().map(|delivery| delivery.effects.len()).sum()
    }

    pub(super) fn argument_map(&self) -> Map<String, Value> {
        self.arguments.as_ref().map(|arguments| arguments.to_map()).unwrap_or_default()
    }

    pub(super) fn outcome(&self) -> Option<Outcome> {
        self.end.map(|end| end.outcome)
    }

    pub(super) fn ended_at(&self) -> Option<u64> {
        self.end.map(|end| end.at)
    }

    pub(super) fn timed_out_at(&self) -> Option<u64> {
        self.end.filter(|end| end.outcome == Outcome::TimedOut).map(|end| end.at)
    }

    pub(super) fn status(&self) -> Option<u16> {
        self.outcome()?.status()
    }

    pub(super) fn succeeded(&self) -> bool {
        self.status().is_some_and(is_success)
    }

    /// What the client learned about the call's effect.
    pub(super) fn client_view(&self) -> evidence::Response {
        let outcome = match self.outcome() {
            Some(Outcome::Status(status)) if is_success(status) => evidence::Outcome::Success,
            Some(Outcome::Status(301 | 302)) => evidence::Outcome::Unreadable,
            Some(Outcome::Status(300..=499) | Outcome::NotSent) => evidence::Outcome::Rejected,
            _ => evidence::Outcome::Ambiguous,
        };
        self.response.as_deref().copied().unwrap_or(evidence::Response::new(outcome))
    }

    /// The facts for grouping that the call itself has. All calls share one scope and turn, until the reader says more.
    pub(super) fn logged(&self, route: Fingerprint) -> LoggedCall<'_> {
        let last_delivery = self.deliveries.last();
        let (ended_at, succeeded) = match (self.end, last_delivery) {
            (None, Some(delivery)) if !self.has_client => {
                // A form post that succeeds is usually answered with a redirect.
                (delivery.responded_at, matches!(delivery.status, Some(200..=303)))
            }
            _ => (self.ended_at(), self.client_view().outcome.looks_successful()),
        };
        LoggedCall {
            route,
            host: None,
            client: Some(route),
            server: None,
            name: None,
            rerun: None,
            key: self.key.text().map(Fingerprint::of),
            arguments: self.arguments.as_deref(),
            scope: route,
            turn: Some(route),
            repeat_window: u64::MAX,
            origin: Origin::Contained,
            sent_at: self.sent_at,
            ended_at: ended_at.unwrap_or(self.sent_at),
            succeeded,
        }
    }
}

/// Splits items in sending order into tasks, and records on each call why it belongs there.
pub(super) fn split_into_tasks<T>(
    items: Vec<T>,
    memberships: &[Membership],
    call_of: impl Fn(&mut T) -> &mut Call,
) -> Vec<Vec<T>> {
    let mut tasks: Vec<Vec<T>> = Vec::new();
    // The index in `tasks` for each item.
    let mut positions = Vec::with_capacity(items.len());
    for (mut item, membership) in items.into_iter().zip(memberships) {
        let call = call_of(&mut item);
        call.link = membership.link;
        call.part = membership.part;
        if let Some(position) = positions.get(membership.task).copied() {
            Vec::push(&mut tasks[position], item);
            positions.push(position);
        } else {
            positions.push(tasks.len());
            tasks.push(vec![item]);
        }
    }
    tasks
}

/// The start of a message on one line, for display.
pub(super) fn excerpt(text: &str) -> Option<Box<str>> {
    const CHARS_MAX: usize = 240;
    let words = text.split_whitespace().flat_map(|word| word.chars().chain([' ']));
    let start: String = words.take(CHARS_MAX + 1).collect();
    let is_cut = start.chars().count() > CHARS_MAX;
    (!start.is_empty()).then(|| format!("{}{}", start.trim_end(), if is_cut { "..." } else { "" }).into())
}
