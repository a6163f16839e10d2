//! Decides which calls at one nesting level are attempts at the same task.
//!
//! An agent sends an order twice. Each time, the shop sends a charge while it handles the order:
//!
//! ```text
//! the top level      POST /orders, timed out    POST /orders
//! the level below    └ POST /charges            └ POST /charges
//! ```
//!
//! The two orders are one task, because the second follows a failure. The two charges are another task, because the
//! shop handled the same order twice.
//!
//! [`history::group_into_tasks`] first links the calls that share an operation ID, rerun work or a key. It then links
//! the others by their payloads and order. This file collects the facts for that from the tree, including two scopes:
//!
//! - A *failed* call's retry is first sought in its *retry scope*, which `LoggedCall` names `scope`.
//! - A *successful* call is linked to an equal one only within its *repeat scope*.

use super::{Level, TaskBuilder, TopTaskId};
use crate::evidence::Fingerprint;
use crate::evidence::history::{self, LoggedCall, RetryLocation, TaskMembership};
use crate::import::access::Access;
use crate::import::format::LogFormat;
use crate::import::input::time::SECOND_NS;
use crate::import::spans::calls::CallNode;

/// How long after a success an equal call in a HAR file still joins its task. A HAR file is a browser's network
/// log, and needs this limit because it may cover a whole session.
const HAR_REPEAT_WINDOW_NS: u64 = 60 * SECOND_NS;
const UNLIMITED_WINDOW_NS: u64 = u64::MAX;

impl TaskBuilder<'_> {
    /// Stores each call's task in `level.memberships`, and the top-level task that it serves in `level.top_task_ids`.
    /// The level `above` must already be grouped.
    pub(super) fn group(&self, level: &mut Level, above: Option<&Level>) {
        let mut calls: Vec<LoggedCall<'_>> = level.nodes.iter().map(|node| self.facts_in_tree(node)).collect();
        match above {
            // A service's work runs twice if its caller retries, as with the two orders.
            Some(above) => self.mark_nested_reruns(&level.nodes, &mut calls, &above.memberships),
            // At the top level, work runs twice if a queue delivers a message twice.
            None => self.mark_redelivered_messages(&level.nodes, &mut calls),
        }
        level.memberships = history::group_into_tasks(&calls);

        // The two charges and the two orders are one mistake. Their shared top-level task lets it be reported once.
        let members = level.nodes.iter().zip(&level.memberships);
        level.top_task_ids = members.map(|(node, membership)| top_task_of(node, membership, above)).collect();
    }

    /// The facts by which a call is grouped: its own, and those that its place in the tree adds.
    fn facts_in_tree<'n>(&self, node: &'n CallNode) -> LoggedCall<'n> {
        let span = &self.tree.spans[node.span];
        let request = span.request();
        // `outermost_span` is the tool or SDK span around the call. If there is none, it is the call's own span.
        let trace = Fingerprint::of(&self.tree.spans[node.outermost_span].trace_id);
        // An agent's spans may name their chat, as in `gen_ai.conversation.id`. One chat can cover several traces.
        let conversation = self.annotations.conversation(node.span);
        // This is the part of the log in which a failed call's retry is expected.
        let retry_scope = conversation.unwrap_or(trace);
        // The grouping route says what was called, such as `POST /charges` inside the tool `pay`.
        let call_facts = node.call.grouping_facts(node.grouping_route);

        LoggedCall {
            // This lets `POST /orders?client_order_id=a1` match a retry that made up a new ID.
            route_without_ids: request.and_then(|request| request.route_without_ids),
            // The host must come from the URL that the client called, so a server's span cannot supply it.
            host: if node.call.is_logged_by_client { request.and_then(|request| request.host) } else { None },
            client: node.call.is_logged_by_client.then(|| Fingerprint::of(&span.service_name)),
            server: node.server_span.map(|server| Fingerprint::of(&self.tree.spans[server].service_name)),
            // A value that all attempts at one task share, such as an order number.
            operation_id: node.task_field_hash.or_else(|| self.operation_id_from_attributes(node)),
            // `group` sets this afterwards, to link the calls of work that ran twice, such as the two charges.
            rerun_fingerprint: None,
            scope: retry_scope,
            repeat_scope: self.repeat_scope(node, trace),
            repeat_window: if span.format == LogFormat::Har { HAR_REPEAT_WINDOW_NS } else { UNLIMITED_WINDOW_NS },
            expected_retry_location: self.retry_location(node, conversation),
            // Once its tool has failed, the agent may retry, even if the request goes on and succeeds.
            ended_at: node.tool_failed_at.map_or(call_facts.ended_at, |failed_at| failed_at.min(call_facts.ended_at)),
            succeeded: call_facts.succeeded && node.tool_failed_at.is_none(),
            ..call_facts
        }
    }

    /// Two equal, successful calls are taken for one task if they have the same *repeat scope*, which is a stretch of
    /// the log. Returns a hash that identifies this call's scope, or `None` if a repeat is presumed to be intended.
    fn repeat_scope(&self, node: &CallNode, trace: Fingerprint) -> Option<Fingerprint> {
        if is_presumably_repeated_on_purpose(node) {
            return None;
        }
        // "Order, order" in one trace is one task. A deletion starts a new scope, so "order, cancel, order" is two.
        Some(Fingerprint::of((trace, self.deletions.count_before(node))))
    }

    fn operation_id_from_attributes(&self, node: &CallNode) -> Option<Fingerprint> {
        // The server's span may be the only one with the attribute.
        self.annotations.operation_id_hash(node.span).or_else(|| self.annotations.operation_id_hash(node.server_span?))
    }

    /// Says whether a retry of this call may appear outside its retry scope: its conversation, or else its trace.
    fn retry_location(&self, node: &CallNode, conversation: Option<Fingerprint>) -> RetryLocation {
        let span = &self.tree.spans[node.outermost_span];
        // An agent retries within its conversation, and a browser within its HAR file.
        if conversation.is_some() || span.format == LogFormat::Har {
            return RetryLocation::SameScope;
        }
        // The shop retries a charge while it handles the order. A charge in another trace is probably for a new order.
        let is_made_while_handling_request = node.enclosing_delivery.is_some();
        if is_made_while_handling_request {
            return RetryLocation::SameScope;
        }
        // The log has only the server's span, which does not show what made the call.
        if !node.call.is_logged_by_client {
            return RetryLocation::Unknown;
        }
        let Some(parent) = self.tree.parent(node.outermost_span) else {
            // If the span is a root, the client starts a trace for each call, so a retry would have its own trace.
            // If it is not a root, its parent is missing from the log.
            return if span.is_root() { RetryLocation::NewTrace } else { RetryLocation::Unknown };
        };

        // The parent is the *job* that made the call, such as `nightly-billing`. A failed job is expected to run again,
        // and to retry the call in a new trace. But if the parent is a server's or a queue consumer's span, its name
        // cannot identify a rerun, because the next such span may handle somebody else's request.
        let job = &self.tree.spans[parent];
        let is_expected_to_run_again = job.failure.is_some() && !job.kind.is_server_or_consumer();
        RetryLocation::Job { name: job.name_hash, is_expected_to_run_again }
    }
}

/// Agents repeat many tools on purpose, such as `update_status`.
fn is_presumably_repeated_on_purpose(node: &CallNode) -> bool {
    // The server's span can show whether a repeat had a second effect, so nothing needs to be presumed.
    if node.server_span.is_some() {
        return false;
    }
    // A second call of a tool that creates something, such as `create_order`, is suspicious.
    node.is_tool_or_inside_tool && node.access != Access::Create
}

fn top_task_of(node: &CallNode, membership: &TaskMembership, above: Option<&Level>) -> TopTaskId {
    match (node.enclosing_delivery, above) {
        // A charge serves the same top task as the order that the shop was handling.
        (Some(delivery), Some(above)) => above.top_task_ids[delivery.node],
        // The call is at the top level, so its own task is the top task.
        _ => membership.task,
    }
}
