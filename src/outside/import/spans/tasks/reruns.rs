//! Marks the calls that are repeats because a service did the same work twice.
//!
//! Such calls get equal `rerun` values, which later puts them in one task. `nodes` and `calls` are parallel lists: a
//! node has a call's place in the span tree.

use std::collections::BTreeMap;

use super::{Builder, Level};
use crate::evidence::Fingerprint;
use crate::evidence::history::LoggedCall;
use crate::import::spans::calls::{CallNode, NodeIndex};
use crate::import::spans::request::Protocol;
use crate::import::spans::span::Span;
use crate::import::spans::tree::SpanIndex;

impl Builder<'_> {
    /// Marks a message that a queue delivered twice. If its sender is not in the log, each of the consumer's two spans
    /// is a call of its own.
    pub(super) fn mark_redelivered_messages(&self, nodes: &[CallNode], calls: &mut [LoggedCall<'_>]) {
        for (node, call) in nodes.iter().zip(calls) {
            let span = &self.tree.spans[node.span];
            // A message is identified by its id, or else by the parent span that sent it.
            let has_message_id = span.request().is_some_and(|request| request.message_id.is_some());
            let is_identifiable = has_message_id || !span.is_root();
            if is_identifiable && !node.call.is_logged_by_client {
                call.rerun = consumer_and_message(span);
            }
        }
    }

    /// Marks the calls that a service makes again because it handles one task twice. `above` has the calls that it
    /// handles.
    ///
    /// For example, a shop sends two equal `POST /charges` for each `POST /orders`. If the order is retried, the third
    /// charge repeats the first, and the fourth repeats the second. Calls are paired as "1 of 2" and "2 of 2", so if
    /// the retried order sends only one charge, this rule pairs it with neither.
    pub(super) fn mark_nested_reruns(&self, nodes: &[CallNode], calls: &mut [LoggedCall<'_>], above: &Level) {
        // The calls by the server or consumer span that made them, and by their route and payload.
        let mut groups: BTreeMap<(Option<SpanIndex>, Fingerprint), Vec<NodeIndex>> = BTreeMap::new();
        for (node_index, (node, call)) in nodes.iter().zip(&*calls).enumerate() {
            let payload = call.arguments.and_then(|arguments| arguments.payload).map(|payload| payload.essential);
            let handler = self.handlers.above(node.outermost_span);
            groups.entry((handler, Fingerprint::of((call.route, payload)))).or_default().push(node_index);
        }

        for ((handler, route_and_payload), equal_calls) in groups {
            // Different consumers may each process a message once, so their calls do not repeat each other.
            let consumer = handler.and_then(|handler| consumer_and_message(&self.tree.spans[handler]));
            for (nth, &node_index) in equal_calls.iter().enumerate() {
                // In the example, a reworded `POST /orders` may be a second purchase, whose charges are no repeats. So
                // the two orders must share a *part*: those calls of a task that are certainly repeats of each other.
                let outer_part = nodes[node_index].outer_delivery.map(|outer| above.memberships[outer.node].part);
                let rerun = (outer_part, consumer, route_and_payload, nth, equal_calls.len());
                calls[node_index].rerun = Some(Fingerprint::of(rerun));
            }
        }
    }
}

/// Equal for the spans in which one consumer processes one message. `None` if the span handles no message.
fn consumer_and_message(span: &Span) -> Option<Fingerprint> {
    if span.request()?.protocol == Protocol::Message { Some(span.job_id()) } else { None }
}
