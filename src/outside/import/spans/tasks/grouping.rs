//! Decides which calls at one nesting level are attempts at the same task.
//!
//! For example, an agent sends `POST /orders`, and the shop sends `POST /charges` while it handles that. The charge is
//! one level below the order, whose arrival is the charge's `outer_delivery`. The order is the *top task* of both.
//!
//! [`history::group`] has the rules for every log format. This file gives it the facts from the span tree:
//!
//! | Fact | What it decides for two calls on one route |
//! |---|---|
//! | `name` | Calls with the same task name are one task. |
//! | `rerun` | So are unnamed calls with the same value: they are the same step of a job that ran twice. |
//! | `scope` | A retry is first looked for in the same scope, which is the conversation or else the trace. |
//! | `origin` | Whether the next call in another trace is taken for a retry, just because it follows a failure. |
//! | `turn`, `repeat_window` | An equal call after a success is a repeat only in the same turn and within the window. |
//!
//! Several nested spans may describe one call. `node.span` is the request's own span, and `node.outermost_span` is its
//! outermost wrapper, whose parent is the work that made the call.

use std::collections::BTreeMap;

use super::{Builder, Level};
use crate::evidence::Fingerprint;
use crate::evidence::history::{self, LoggedCall, Origin};
use crate::import::access::Access;
use crate::import::format::Format;
use crate::import::input::time::SECOND_NS;
use crate::import::spans::calls::{CallNode, NodeIndex};
use crate::import::spans::request::Protocol;
use crate::import::spans::span::Span;
use crate::import::spans::tree::SpanIndex;

/// How long after a success an equal request in a HAR file is a repeat. The file may span a whole browser session.
const HAR_REPEAT_WINDOW_NS: u64 = 60 * SECOND_NS;
const UNLIMITED_WINDOW_NS: u64 = u64::MAX;

impl Builder<'_> {
    /// Finds each call's task (`memberships`) and top task. The level `above` must already be grouped.
    pub(super) fn group(&self, level: &mut Level, above: Option<&Level>) {
        let mut calls: Vec<LoggedCall<'_>> = level.nodes.iter().map(|node| self.grouping_facts(node)).collect();
        if let Some(above) = above {
            self.mark_reruns(&level.nodes, &mut calls, above);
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
    fn grouping_facts<'n>(&self, node: &'n CallNode) -> LoggedCall<'n> {
        let span = &self.tree.spans[node.span];
        let request = span.request();
        let trace = Fingerprint::of(&self.tree.spans[node.outermost_span].trace);
        let conversation = self.surroundings.conversation(node.span);
        let own_facts = node.call.grouping_facts(node.route);

        // If the log has only the consumer of a message, a redelivery has the same parent span or message id. It
        // therefore gets the same `rerun` value, which marks calls as repeats of each other.
        let is_consumer =
            !node.call.is_logged_by_client && request.is_some_and(|request| request.protocol == Protocol::Message);
        let has_parent_id = !span.is_root();
        let has_message_id = request.is_some_and(|request| request.message_id.is_some());
        let can_recognise_redelivery = is_consumer && (has_parent_id || has_message_id);

        LoggedCall {
            route_without_ids: request.and_then(|request| request.route_without_ids),
            host: if node.call.is_logged_by_client { request.and_then(|request| request.host) } else { None },
            client: node.call.is_logged_by_client.then(|| Fingerprint::of(&span.service)),
            server: node.server_span.map(|server| Fingerprint::of(&self.tree.spans[server].service)),
            name: node.task_name.or_else(|| self.task_name(node)),
            rerun: can_recognise_redelivery.then(|| span.job_id()),
            scope: conversation.unwrap_or(trace),
            turn: self.turn(node, trace),
            repeat_window: if span.format == Format::Har { HAR_REPEAT_WINDOW_NS } else { UNLIMITED_WINDOW_NS },
            origin: if conversation.is_some() { Origin::Contained } else { self.origin(node) },
            // Once its tool has failed, the agent may retry, even if the request goes on and succeeds.
            ended_at: node.tool_failed_at.map_or(own_facts.ended_at, |failed_at| failed_at.min(own_facts.ended_at)),
            succeeded: own_facts.succeeded && node.tool_failed_at.is_none(),
            ..own_facts
        }
    }

    /// An equal call after a success is a repeat only within one *turn*. `None` if such a call is always a new task.
    fn turn(&self, node: &CallNode, trace: Fingerprint) -> Option<Fingerprint> {
        // Agents repeat harmless tools on purpose. Without the service's spans, only a name such as `create_order`
        // shows that a repeat does harm.
        let may_be_harmless_tool = node.is_from_tool && node.access != Access::Create && node.server_span.is_none();
        if may_be_harmless_tool {
            return None;
        }
        // A deletion starts a new turn, because ordering, cancelling and ordering again is intended.
        Some(Fingerprint::of((trace, self.surroundings.deletions_before(node))))
    }

    fn task_name(&self, node: &CallNode) -> Option<Fingerprint> {
        // The server's span may be the only one with the attribute.
        self.surroundings.task_name(node.span).or_else(|| self.surroundings.task_name(node.server_span?))
    }

    /// What made the call. This decides whether its retry may be in another trace. `Contained` means that it may not.
    fn origin(&self, node: &CallNode) -> Origin {
        let span = &self.tree.spans[node.outermost_span];
        if node.outer_delivery.is_some() || span.format == Format::Har {
            return Origin::Contained;
        }
        if !node.call.is_logged_by_client {
            return Origin::Unknown;
        }
        match self.tree.parent(node.outermost_span).map(|parent| &self.tree.spans[parent]) {
            Some(job) => {
                Origin::Job { name: job.name, has_failed: job.failure.is_some() && !job.kind.is_server_or_consumer() }
            }
            None if span.is_root() => Origin::Root,
            None => Origin::Unknown,
        }
    }

    /// Gives equal `rerun` values to the calls that a service repeats because it handles one task twice.
    ///
    /// For example, a shop sends two equal `POST /charges` for each `POST /orders`. If the order is retried, the third
    /// charge repeats the first, and the fourth repeats the second. Calls are paired as "1 of 2" and "2 of 2", so if
    /// the retried order sends only one charge, this rule pairs it with neither.
    fn mark_reruns(&self, nodes: &[CallNode], calls: &mut [LoggedCall<'_>], above: &Level) {
        // The calls by the server or consumer span that made them, and by their route and payload.
        let mut groups: BTreeMap<(Option<SpanIndex>, Fingerprint), Vec<NodeIndex>> = BTreeMap::new();
        for (node_index, (node, call)) in nodes.iter().zip(&*calls).enumerate() {
            let payload = call.arguments.and_then(|arguments| arguments.payload).map(|payload| payload.essential);
            let handler = self.handlers.above(node.outermost_span);
            groups.entry((handler, Fingerprint::of((call.route, payload)))).or_default().push(node_index);
        }

        for ((handler, route_and_payload), equal_calls) in groups {
            // Different consumers may each process a message once, so their calls do not repeat each other.
            let consumer_job = handler
                .map(|handler| &self.tree.spans[handler])
                .filter(|handler| handler.request().is_some_and(|request| request.protocol == Protocol::Message))
                .map(Span::job_id);
            for (nth, &node_index) in equal_calls.iter().enumerate() {
                // Orders share a `part` only if they are certainly one task. A reworded order may be a second purchase,
                // so this rule must not make its charges repeats.
                let outer_part = nodes[node_index].outer_delivery.map(|outer| above.memberships[outer.node].part);
                let rerun = (outer_part, consumer_job, route_and_payload, nth, equal_calls.len());
                calls[node_index].rerun = Some(Fingerprint::of(rerun));
            }
        }
    }
}
