//! Decides which calls at one nesting level are attempts at the same task.
//!
//! For example, an agent sends `POST /orders`, and the shop sends `POST /charges` while it handles that. The charge is
//! one level below the order, whose arrival is the charge's `outer_delivery`. The order is the *top task* of both.
//!
//! This file collects facts about each call from the tree of OpenTelemetry spans. [`history::group`] then puts two
//! calls in one task if they share a key or a task name, or if the later call is one of these:
//!
//! - A *retry* follows a failure. It is first looked for in the same *scope*: the conversation, or else the trace.
//! - A *repeat* is an equal call after a success. It must come within a time window, and in the same *turn*. Here, a
//!   turn is the part of a trace between two deletions.
//! - A *rerun* comes from work that ran twice. If the agent retries the order, the shop's second charge is a rerun.
//!
//! A call's `node.span` is the span of its request. If tool or SDK spans surround that, `node.outermost_span` is the
//! outermost of them. Otherwise the two are the same.

use super::{Builder, Level};
use crate::evidence::Fingerprint;
use crate::evidence::history::{self, LoggedCall, Origin};
use crate::import::access::Access;
use crate::import::format::Format;
use crate::import::input::time::SECOND_NS;
use crate::import::spans::calls::CallNode;

/// How long after a success an equal request in a HAR file is a repeat. The file may span a whole browser session.
const HAR_REPEAT_WINDOW_NS: u64 = 60 * SECOND_NS;
const UNLIMITED_WINDOW_NS: u64 = u64::MAX;

impl Builder<'_> {
    /// Finds each call's task (`memberships`) and top task. The level `above` must already be grouped.
    pub(super) fn group(&self, level: &mut Level, above: Option<&Level>) {
        let mut calls: Vec<LoggedCall<'_>> = level.nodes.iter().map(|node| self.facts_in_tree(node)).collect();
        match above {
            Some(above) => self.mark_nested_reruns(&level.nodes, &mut calls, &above.memberships),
            None => self.mark_redelivered_messages(&level.nodes, &mut calls),
        }
        level.memberships = history::group(&calls);

        let top_tasks =
            level.nodes.iter().zip(&level.memberships).map(|(node, membership)| match (node.outer_delivery, above) {
                (Some(outer), Some(above)) => above.top_tasks[outer.node],
                _ => membership.task,
            });
        level.top_tasks = top_tasks.collect();
    }

    /// The facts by which a call is grouped: its own, and those that its place in the tree adds.
    fn facts_in_tree<'n>(&self, node: &'n CallNode) -> LoggedCall<'n> {
        let span = &self.tree.spans[node.span];
        let request = span.request();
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

    /// Identifies the call's turn. `None` if the call must never count as a repeat.
    fn turn(&self, node: &CallNode, trace: Fingerprint) -> Option<Fingerprint> {
        // Agents repeat harmless tools on purpose. So a tool call can be a repeat only if its name suggests harm, as
        // `create_order` does, or if the server's span is there to show its effect.
        let may_be_harmless_tool =
            node.is_tool_or_inside_tool && node.access != Access::Create && node.server_span.is_none();
        if may_be_harmless_tool {
            return None;
        }
        // A deletion starts a new turn, because ordering, cancelling and ordering again is intended.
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
            // new trace. Servers and queue consumers are the exception, because their next span may be for anyone's
            // request.
            Some(parent) => {
                let is_expected_to_run_again = parent.failure.is_some() && !parent.kind.is_server_or_consumer();
                Origin::Job { name: parent.name, has_failed: is_expected_to_run_again }
            }
            // The call starts its own trace, so its retry would start another.
            None if span.is_root() => Origin::Root,
            // The parent is missing from the log.
            None => Origin::Unknown,
        }
    }
}
