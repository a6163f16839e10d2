//! One task as a log shows it: its calls, and what the service did for each. Times are nanoseconds.

mod call;
mod delivery;
mod key;
mod outcome;
mod response;
mod supplied_ids;

use std::sync::Arc;

use retryscope_core::trace::Report;

pub(super) use self::call::{Call, CallContext, LogPosition, excerpt};
pub(super) use self::delivery::Delivery;
pub(super) use self::key::LoggedKey;
pub(super) use self::outcome::{CallOutcome, TimedOutcome, is_success};
pub(super) use self::response::{LoggedResponse, RedirectTarget, ResponseOrigin, has_own_id};
pub(super) use self::supplied_ids::SuppliedIds;
use super::format::LogFormat;
use super::tool_kind::ToolKind;
use crate::evidence::access::Access;
use crate::evidence::history::TaskMembership;
use crate::evidence::{self, Fingerprint, Source};

#[derive(Clone, Debug)]
pub(super) struct Task {
    // Where it was logged.
    pub format: LogFormat,
    /// The index of the file that has the first call.
    pub file_index: usize,
    /// The trace or session that contains the task. In a log that has neither, this is the name of the task.
    pub trace_or_session_id: Option<Arc<str>>,
    /// Tells apart the conversations of one session, such as an agent's and its subagent's. `None` without a session.
    pub conversation: Option<Fingerprint>,

    // What the client did.
    /// `POST /charges`, or the name of a tool.
    pub operation: Arc<str>,
    /// A hash of the first request's host, path and query. `None` unless an HTTP request was logged.
    pub destination: Option<Fingerprint>,
    /// Whether the operation reads or writes.
    pub access: Access,
    /// In sending order. Never empty.
    pub calls: Vec<Call>,
    pub lookups: Vec<Lookup>,
    pub report: Option<TimedReport>,
    /// The agent's last message to the user in the turn of the last call.
    pub last_message: Option<Box<str>>,

    // Its effects.
    /// What the effects were counted from: the writes themselves, such as an `INSERT`, or responses, such as a 201.
    /// `None` if the log has nothing to count from.
    pub effect_source: Option<Source>,
    /// Whether the log shows enough of the task's effects for a verdict. It may not, even with an `effect_source`: one
    /// `INSERT` may be logged, while a second effect remains possible.
    pub effect_visibility: EffectVisibility,
    /// How many effects the task may have had beyond the counted ones. For example, a call that timed out may have
    /// taken effect without that being logged. This total includes the uncertain effects of its deliveries.
    pub uncertain_effects: usize,

    // For describing it to the user.
    /// Whether the times are real timestamps. Otherwise they only give the order.
    pub has_timestamps: bool,
    /// Whether an agent made its calls through a tool.
    pub is_tool: bool,
    /// Whether the log shows its calls as HTTP requests, even if a tool sent them.
    pub is_http: bool,
    /// How the tool reaches its service, such as by HTTP or SQL. This decides which fix is recommended.
    pub tool_kind: ToolKind,
    /// Assumptions and gaps, one sentence each.
    pub notes: Vec<String>,
}

/// How much the log shows of a task's effects.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum EffectVisibility {
    /// The log shows enough for a verdict: the count is exact, or already proves a duplicate. The value repeats the
    /// task's `effect_source`.
    Conclusive(Source),
    /// One effect is known, and there may be more.
    AtLeastOne,
    /// The log does not show whether there was any effect.
    Unknown,
}

impl EffectVisibility {
    pub(super) const fn is_conclusive(self) -> bool {
        matches!(self, Self::Conclusive(_))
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
    pub is_by_key: bool,
    pub found: Found,
}

/// The result of a lookup.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Found {
    #[default]
    Unknown,
    Something,
    Nothing,
    /// The service returned an error.
    Failed,
    /// The request or its response was lost.
    Lost,
}

impl Task {
    pub(super) const fn new(format: LogFormat, operation: Arc<str>, calls: Vec<Call>) -> Self {
        Self {
            format,
            file_index: 0,
            trace_or_session_id: None,
            conversation: None,
            operation,
            destination: None,
            access: Access::MayWrite,
            calls,
            lookups: Vec::new(),
            report: None,
            last_message: None,
            effect_visibility: EffectVisibility::Unknown,
            effect_source: None,
            uncertain_effects: 0,
            has_timestamps: true,
            is_tool: false,
            is_http: false,
            tool_kind: ToolKind::Other,
            notes: Vec::new(),
        }
    }

    /// A task for showing one call of this operation by itself. Its effects count as unknown.
    pub(super) fn with_only(&self, call: &Call) -> Self {
        let call = Call { context: None, link_reason: None, is_transport_retry: false, ..call.clone() };
        Self {
            file_index: self.file_index,
            trace_or_session_id: self.trace_or_session_id.clone(),
            destination: self.destination,
            effect_source: self.effect_source,
            has_timestamps: self.has_timestamps,
            is_tool: self.is_tool,
            is_http: self.is_http,
            ..Self::new(self.format, Arc::clone(&self.operation), vec![call])
        }
    }

    /// Whether the HTTP statuses of its calls are real. A tool's result has no status, so the import makes one up, such
    /// as 200 for a success.
    pub(super) const fn has_logged_statuses(&self) -> bool {
        !self.is_tool || self.is_http
    }

    pub(super) fn add_note(&mut self, note: impl Into<String>) {
        self.notes.push(note.into());
    }

    pub(super) fn deliveries(&self) -> impl Iterator<Item = &Delivery> + Clone {
        self.calls.iter().flat_map(|call| &call.deliveries)
    }

    pub(super) fn deliveries_mut(&mut self) -> impl Iterator<Item = &mut Delivery> {
        self.calls.iter_mut().flat_map(|call| &mut call.deliveries)
    }

    pub(super) fn effect_count(&self) -> usize {
        self.calls.iter().map(Call::effect_count).sum()
    }

    pub(super) fn uncertain_effects_of_deliveries(&self) -> usize {
        self.deliveries().map(|delivery| delivery.uncertain_effects).sum()
    }

    /// Whether repeating it is safe by design.
    pub(super) fn is_safe_to_repeat(&self) -> bool {
        self.access == Access::Idempotent || self.has_shared_key()
    }

    /// Whether all calls that may have had an effect carry the same idempotency key.
    pub(super) fn has_shared_key(&self) -> bool {
        let mut calls_with_possible_effect = self
            .calls
            .iter()
            .filter(|call| call.effect_count() > 0 || call.client_view().outcome != evidence::Outcome::Rejected);
        let Some(key) = calls_with_possible_effect.next().and_then(|call| call.key.text()) else { return false };
        calls_with_possible_effect.all(|call| call.key.text() == Some(key))
    }

    /// The calls of each attempt. A transport-level retry belongs to the attempt before it.
    pub(super) fn attempts(&self) -> Vec<&[Call]> {
        self.calls.chunk_by(|_, next| next.is_transport_retry).collect()
    }

    pub(super) fn reported_status(&self) -> Option<Report> {
        self.report.map(|report| report.status)
    }

    /// How long the client waited after a call, until its next lookup or the call at `next_sent_at`.
    pub(super) fn backoff_after(&self, call: &Call, next_sent_at: Option<u64>) -> Option<u64> {
        let end = call.ended_at()?;
        let next_lookup_at = self.lookups.iter().map(|lookup| lookup.at).find(|at| *at >= end);
        let next_request_at = [next_lookup_at, next_sent_at].into_iter().flatten().min()?;
        Some(next_request_at.saturating_sub(end))
    }
}

/// Sorts `items` into tasks, and stores in each call why it belongs to its task. An *item* is any value that contains a
/// call, such as a call with its span. The items must be in sending order.
///
/// For each item, `memberships` gives the index of the first item of its task. For example, the items `[a, b, c]` with
/// the indices `[0, 1, 0]` give the tasks `[a, c]` and `[b]`.
pub(super) fn split_into_tasks<T>(
    items: Vec<T>,
    memberships: &[TaskMembership],
    call_of: impl Fn(&mut T) -> &mut Call,
) -> Vec<Vec<T>> {
    let mut tasks: Vec<Vec<T>> = Vec::new();
    // For each item so far, the index of its task in `tasks`.
    let mut task_of_item: Vec<usize> = Vec::with_capacity(items.len());
    for (mut item, membership) in items.into_iter().zip(memberships) {
        call_of(&mut item).set_membership(membership);

        // A task is named by the index of its first item. That item has no entry yet if it is the current one.
        let first_item = membership.task;
        let task = if let Some(&existing_task) = task_of_item.get(first_item) {
            existing_task
        } else {
            // This item is the first of its task. Most tasks have one, and an empty list would grow to four at once.
            tasks.push(Vec::with_capacity(1));
            tasks.len() - 1
        };
        tasks[task].push(item);
        task_of_item.push(task);
    }
    tasks
}
