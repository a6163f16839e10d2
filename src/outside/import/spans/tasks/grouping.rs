//! Decides which calls at one nesting level are attempts at the same task.
//!
//! For example, an agent sends `POST /orders`, and the shop sends `POST /charges` while it handles that. The charge is
//! one level below the order, whose arrival is the charge's `outer_delivery`. The order is the *top task* of both.
//!
//! [`history::group`] does the grouping for every log format. This file gives it the facts from the span tree.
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
        // If the order is retried, the shop charges again. That second charge is a *rerun* of the first.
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
            // A retry is first looked for in the same scope.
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

    /// An equal call after a success is a repeat only within one *turn*. `None` if such a call is always a new task.
    fn turn(&self, node: &CallNode, trace: Fingerprint) -> Option<Fingerprint> {
        // Agents repeat harmless tools on purpose. The service's spans would show whether a repeat had an effect.
        // Without them, only a name such as `create_order` suggests harm.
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

    /// What made the call. After a failure, this decides whether the next such call in another trace is taken for its
    /// retry. The rules are heuristics.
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
            // A failed job, such as `nightly-billing`, is expected to run again in a new trace. But after a server or
            // consumer fails, its next span may be for anyone's request, so that failure predicts no retry.
            Some(job) => {
                Origin::Job { name: job.name, has_failed: job.failure.is_some() && !job.kind.is_server_or_consumer() }
            }
            // The call starts its own trace, so its retry would start another.
            None if span.is_root() => Origin::Root,
            // The parent is missing from the log.
            None => Origin::Unknown,
        }
    }
}
