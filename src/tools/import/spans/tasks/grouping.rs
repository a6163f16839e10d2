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
//! shop handled the same order twice. The task of the orders is the [top task](super) of all four calls.
//!
//! A call that is sent again after a failure is a *retry*, and after a success a *repeat*. Each is sought among the
//! calls with the same *scope*. A scope is a hash: if it is made from the trace ID, all calls of a trace share it.

use super::{Level, TaskBuilder, TopTaskId, retry_location};
use crate::evidence::Fingerprint;
use crate::evidence::access::Access;
use crate::evidence::history::{self, LoggedCall, TaskMembership};
use crate::import::format::LogFormat;
use crate::import::guard_notes::{self, ToolCall};
use crate::import::input::time::SECOND_NS;
use crate::import::spans::calls::CallNode;
use crate::import::spans::tree::SpanTree;

/// How long after a success an equal call in a HAR file still joins its task. A HAR file is a browser's network
/// log, and needs this limit because it may cover a whole session.
const HAR_REPEAT_WINDOW_NS: u64 = 60 * SECOND_NS;
const UNLIMITED_WINDOW_NS: u64 = u64::MAX;

impl TaskBuilder<'_> {
    /// Stores each call's task in `level.memberships`, and its top task in `level.top_task_ids`.
    /// The level `above` must already be grouped.
    pub(super) fn group(&self, level: &mut Level, above: Option<&Level>) {
        self.apply_guard_notes(&mut level.nodes);

        let mut calls: Vec<LoggedCall<'_>> = level.nodes.iter().map(|node| self.facts_in_tree(node)).collect();
        // If a piece of work ran twice, mark the matching calls of its two runs, so that they join one task.
        match above {
            // A service's work runs twice if its caller retries, as with the two orders.
            Some(above) => self.mark_nested_reruns(&level.nodes, &mut calls, &above.memberships),
            // At the top level, work runs twice if a queue delivers a message twice.
            None => mark_redelivered_messages(self.tree, &level.nodes, &mut calls),
        }
        level.memberships = history::group_into_tasks(&calls);

        // The two charges and the two orders are one mistake. Their shared top task lets it be reported once.
        let members = level.nodes.iter().zip(&level.memberships);
        level.top_task_ids = members.map(|(node, membership)| top_task_of(node, membership, above)).collect();
    }

    fn apply_guard_notes(&self, nodes: &mut [CallNode]) {
        if !nodes.iter().any(|node| node.call.has_guard_reply()) {
            return;
        }
        let calls = nodes.iter_mut().filter_map(|node| {
            let tool = &self.tree.spans[node.span].request()?.operation;
            Some(ToolCall { tool, scope: self.conversation_or_trace(node), call: &mut node.call })
        });
        guard_notes::apply(&mut calls.collect::<Vec<_>>());
    }

    /// An agent's spans may name their conversation, as in `gen_ai.conversation.id`. It can cover several traces.
    fn conversation_or_trace(&self, node: &CallNode) -> Fingerprint {
        self.annotations.conversation(node.span).unwrap_or_else(|| self.trace_hash(node))
    }

    /// The facts by which a call is grouped: its own, and those that its place in the tree adds.
    fn facts_in_tree<'n>(&self, node: &'n CallNode) -> LoggedCall<'n> {
        // `grouping_route` is a hash of what was called, such as "`POST /charges` inside the tool `pay`". A retry has
        // the same hash as its first attempt.
        let operation_id = self.declared_operation_id(node);
        let route = if operation_id.is_some() { node.declared_task_route } else { node.grouping_route };
        let mut facts = LoggedCall { operation_id, ..node.call.grouping_facts(route) };
        self.set_endpoints(&mut facts, node);
        self.set_where_to_seek_retry(&mut facts, node);
        self.set_where_to_seek_repeat(&mut facts, node);

        // A request counts as failed once the tool around it has failed. The agent may retry from then on, even if the
        // request goes on and succeeds.
        if let Some(failed_at) = node.tool_failed_at {
            facts.ended_at = facts.ended_at.min(failed_at);
            facts.succeeded = false;
        }
        facts
    }

    /// Records who sent the call, and where it went.
    fn set_endpoints(&self, facts: &mut LoggedCall<'_>, node: &CallNode) {
        let span = &self.tree.spans[node.span];
        let request = span.request();
        if node.call.is_logged_by_client {
            facts.client = Some(Fingerprint::of(&span.service_name));
            facts.host = request.and_then(|request| request.host);
        } else {
            // `span` is the server's. It names the server's service, and its host need not be the one that the client
            // called, because a proxy may lie in between.
            facts.client = None;
            facts.host = None;
        }
        facts.server = node.server_span.map(|server| Fingerprint::of(&self.tree.spans[server].service_name));
        // A client may make up a new ID for each attempt. This lets `?client_order_id=a1` match its retry, `a2`.
        facts.route_without_ids = request.and_then(|request| request.route_without_ids);
    }

    /// If the call failed, its retry is first sought in the same conversation, or else in the same trace.
    fn set_where_to_seek_retry(&self, facts: &mut LoggedCall<'_>, node: &CallNode) {
        let conversation = self.annotations.conversation(node.span);
        facts.scope = self.conversation_or_trace(node);
        // Some retries are expected outside that scope. If a nightly job fails, the retry comes in the job's next run.
        facts.expected_retry_location = retry_location::expected(self.tree, node, conversation);
    }

    /// If the call succeeded, an equal payload makes a later call its repeat only within the same `repeat_scope` and
    /// the time `repeat_window`. These limits do not apply to a link by idempotency key or operation ID.
    fn set_where_to_seek_repeat(&self, facts: &mut LoggedCall<'_>, node: &CallNode) {
        facts.repeat_scope = if is_presumably_repeated_on_purpose(node) {
            // No repeat is sought.
            None
        } else {
            // "Order, order" in one trace is one task. A deletion changes the hash, so "order, cancel, order" is two.
            Some(Fingerprint::of((self.trace_hash(node), self.deletions.count_before(node))))
        };

        let is_from_har = self.tree.spans[node.span].format == LogFormat::Har;
        facts.repeat_window = if is_from_har { HAR_REPEAT_WINDOW_NS } else { UNLIMITED_WINDOW_NS };
    }

    /// Hashes the call's trace ID. A request inside a tool counts as part of the tool's trace, even if it was logged
    /// with a new trace ID.
    fn trace_hash(&self, node: &CallNode) -> Fingerprint {
        Fingerprint::of(&self.tree.spans[node.outermost_span].trace_id)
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

/// True for a tool such as `update_status`, which agents often repeat on purpose, if only the client logged the call.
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
        (Some(delivery), Some(above)) => {
            let index_in_level_above: usize = delivery.node;
            above.top_task_ids[index_in_level_above]
        }
        // The call is at the top level, so its own task is the top task.
        _ => membership.task,
    }
}

/// Gives A and B the same `rerun_fingerprint`, by which they are later grouped into one task. `nodes` says where
/// each of the `calls` is in the trace.
///
/// ```text
/// (span 5, not in the log)    the sender
/// ├ process orders  (A)       the consumer's span, which names span 5 as its parent
/// └ process orders  (B)       the same consumer again
/// ```
///
/// A consumer's span is normally a delivery of the sender's call. If the log lacks that call, the span counts as a call
/// itself. B repeats A if both have the same message ID or, without such an ID, name the same parent.
fn mark_redelivered_messages(tree: &SpanTree, nodes: &[CallNode], calls: &mut [LoggedCall<'_>]) {
    for (node, call) in nodes.iter().zip(calls) {
        // If the sender logged the call, both deliveries already belong to that one call.
        if node.call.is_logged_by_client {
            continue;
        }

        let span = &tree.spans[node.span];
        let has_message_id = span.request().is_some_and(|request| request.message_id.is_some());
        let names_parent = span.parent.is_some();
        if span.is_queue_message() && (has_message_id || names_parent) {
            call.rerun_fingerprint = Some(span.handler_and_input_id());
        }
    }
}
