//! Collects the facts by which [`history::group_into_tasks`] groups the calls at one nesting level into tasks.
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

use super::redeliveries::mark_redelivered_messages;
use super::{Level, TaskBuilder, TopTaskId, retry_location};
use crate::evidence::Fingerprint;
use crate::evidence::history::{self, LoggedCall, TaskMembership};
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
            None => mark_redelivered_messages(self.tree, &level.nodes, &mut calls),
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
        // The grouping route says what was called, such as `POST /charges` inside the tool `pay`.
        let call_facts = node.call.grouping_facts(node.grouping_route);

        LoggedCall {
            // A client may make up a new ID for each attempt. This lets `?client_order_id=a1` match its retry, `a2`.
            route_without_ids: request.and_then(|request| request.route_without_ids),
            // The host must come from the URL that the client called, so a server's span cannot supply it.
            host: if node.call.is_logged_by_client { request.and_then(|request| request.host) } else { None },
            client: node.call.is_logged_by_client.then(|| Fingerprint::of(&span.service_name)),
            server: node.server_span.map(|server| Fingerprint::of(&self.tree.spans[server].service_name)),

            operation_id: self.declared_operation_id(node),
            // `group` sets this afterwards, to link the calls of work that ran twice, such as the two charges.
            rerun_fingerprint: None,

            // After a failure, the retry is first sought in this scope. It may also be expected elsewhere, as in the
            // next run of a failed job, or in a new trace if the client starts one for each call.
            scope: conversation.unwrap_or(trace),
            expected_retry_location: retry_location::expected(self.tree, node, conversation),

            // After a success, an equal call joins the task only within both this scope and this time.
            repeat_scope: self.repeat_scope(node, trace),
            repeat_window: if span.format == LogFormat::Har { HAR_REPEAT_WINDOW_NS } else { UNLIMITED_WINDOW_NS },

            // Once its tool has failed, the agent may retry, even if the request goes on and succeeds.
            ended_at: node.tool_failed_at.map_or(call_facts.ended_at, |failed_at| failed_at.min(call_facts.ended_at)),
            succeeded: call_facts.succeeded && node.tool_failed_at.is_none(),
            ..call_facts
        }
    }

    /// Identifies the stretch of the log within which two equal, successful calls are taken for one task.
    fn repeat_scope(&self, node: &CallNode, trace: Fingerprint) -> Option<Fingerprint> {
        if is_presumably_repeated_on_purpose(node) {
            return None;
        }
        // "Order, order" in one trace is one task. A deletion starts a new scope, so "order, cancel, order" is two.
        Some(Fingerprint::of((trace, self.deletions.count_before(node))))
    }

    /// The ID that all attempts at one task share. It is never guessed: either the user names its field, as in
    /// `--task-field order_id`, or a span has the attribute `retryscope.task.id`.
    fn declared_operation_id(&self, node: &CallNode) -> Option<Fingerprint> {
        // Look in the call's arguments, then in the client's attributes, and then in the server's.
        node.task_field_hash
            .or_else(|| self.annotations.operation_id_hash(node.span))
            .or_else(|| self.annotations.operation_id_hash(node.server_span?))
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
