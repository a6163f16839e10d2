//! Decides which calls at one nesting level are attempts at the same task.
//!
//! An agent sends an order twice. Each time, the shop sends a charge while it handles the order:
//!
//! ```text
//! the top level      POST /orders, timed out    POST /orders
//! the level below    └ POST /charges            └ POST /charges
//! ```
//!
//! The two orders are one task, because the second follows a failure. The two charges are one task too, because they
//! come from work that ran twice.
//!
//! This file collects facts about each call from the tree of OpenTelemetry spans. [`history::group`] then compares
//! those facts, and forms the tasks.

use super::{Builder, Level};
use crate::evidence::Fingerprint;
use crate::evidence::history::{self, LoggedCall, Origin};
use crate::import::access::Access;
use crate::import::format::Format;
use crate::import::input::time::SECOND_NS;
use crate::import::spans::calls::CallNode;

/// A *repeat* is an equal call after a success, which counts as the same task. A HAR file may span a whole browser
/// session, so a repeat in such a file must come within this time.
const HAR_REPEAT_WINDOW_NS: u64 = 60 * SECOND_NS;
const UNLIMITED_WINDOW_NS: u64 = u64::MAX;

impl Builder<'_> {
    /// Finds each call's task (`memberships`). The level `above` must already be grouped.
    pub(super) fn group(&self, level: &mut Level, above: Option<&Level>) {
        let mut calls: Vec<LoggedCall<'_>> = level.nodes.iter().map(|node| self.facts_in_tree(node)).collect();
        // A *rerun* is a call from work that ran twice, like the second charge.
        match above {
            Some(above) => self.mark_nested_reruns(&level.nodes, &mut calls, &above.memberships),
            None => self.mark_redelivered_messages(&level.nodes, &mut calls),
        }
        level.memberships = history::group(&calls);

        // Each call also notes which task of the top level it serves. A charge takes that task from its order, to which
        // its `outer_delivery` points.
        let top_task_ids =
            level.nodes.iter().zip(&level.memberships).map(|(node, membership)| match (node.outer_delivery, above) {
                (Some(outer), Some(above)) => above.top_task_ids[outer.node],
                _ => membership.task,
            });
        level.top_task_ids = top_task_ids.collect();
    }

    /// The facts by which a call is grouped: its own, and those that its place in the tree adds.
    fn facts_in_tree<'n>(&self, node: &'n CallNode) -> LoggedCall<'n> {
        let span = &self.tree.spans[node.span];
        let request = span.request();
        // `outermost_span` is the tool or SDK span around the call. If there is none, it is the call's own span.
        let trace = Fingerprint::of(&self.tree.spans[node.outermost_span].trace);
        let conversation = self.surroundings.conversation(node.span);
        let call_facts = node.call.grouping_facts(node.route);

        LoggedCall {
            route_without_ids: request.and_then(|request| request.route_without_ids),
            host: if node.call.is_logged_by_client { request.and_then(|request| request.host) } else { None },
            client: node.call.is_logged_by_client.then(|| Fingerprint::of(&span.service)),
            server: node.server_span.map(|server| Fingerprint::of(&self.tree.spans[server].service)),
            name: node.task_name.or_else(|| self.task_name_from_attributes(node)),
            rerun: None,
            // The retry of a failed call is first looked for in the same scope.
            scope: conversation.unwrap_or(trace),
            turn: self.turn(node, trace),
            repeat_window: if span.format == Format::Har { HAR_REPEAT_WINDOW_NS } else { UNLIMITED_WINDOW_NS },
            origin: self.origin(node, conversation),
            // Once its tool has failed, the agent may retry, even if the request goes on and succeeds.
            ended_at: node.tool_failed_at.map_or(call_facts.ended_at, |failed_at| failed_at.min(call_facts.ended_at)),
            succeeded: call_facts.succeeded && node.tool_failed_at.is_none(),
            ..call_facts
        }
    }

    /// Identifies the call's *turn*: the part of its trace in which an equal call counts as a repeat. `None` if the
    /// call must never count as a repeat.
    fn turn(&self, node: &CallNode, trace: Fingerprint) -> Option<Fingerprint> {
        // Agents repeat harmless tools on purpose. So a tool call can be a repeat only if its name suggests harm, as
        // `create_order` does, or if the server's span is there to show its effect.
        let may_be_harmless_tool =
            node.is_tool_or_inside_tool && node.access != Access::Create && node.server_span.is_none();
        if may_be_harmless_tool {
            return None;
        }
        // A request that deletes or cancels something starts a new turn. In "order, cancel, order", the second order is
        // intended.
        Some(Fingerprint::of((trace, self.surroundings.deletions_before(node))))
    }

    fn task_name_from_attributes(&self, node: &CallNode) -> Option<Fingerprint> {
        // The server's span may be the only one with the attribute.
        self.surroundings.task_name_hash(node.span).or_else(|| self.surroundings.task_name_hash(node.server_span?))
    }

    /// Guesses what made the call. If the call fails, its origin decides whether a call in another trace can be its
    /// retry.
    fn origin(&self, node: &CallNode, conversation: Option<Fingerprint>) -> Origin {
        let span = &self.tree.spans[node.outermost_span];
        // A retry stays within its conversation, its HAR file or the request that its service was handling. For
        // example, a shop's charge in another trace is probably for another order.
        if conversation.is_some() || span.format == Format::Har || node.outer_delivery.is_some() {
            return Origin::RetriesInSameScope;
        }
        if !node.call.is_logged_by_client {
            return Origin::Unknown;
        }

        match self.tree.parent(node.outermost_span).map(|parent| &self.tree.spans[parent]) {
            // The parent span is taken for a job, such as `nightly-billing`. A failed job is expected to run again in a
            // new trace.
            Some(parent) => {
                // The failure of a server or a queue consumer is ignored. Its next span may be for anyone's request.
                let is_expected_to_run_again = parent.failure.is_some() && !parent.kind.is_server_or_consumer();
                Origin::Job { name: parent.name, is_expected_to_run_again }
            }
            // The call starts its own trace, so its retry would start another.
            None if span.is_root() => Origin::Root,
            // The parent is missing from the log.
            None => Origin::Unknown,
        }
    }
}
