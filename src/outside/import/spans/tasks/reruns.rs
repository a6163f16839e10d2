//! Recognises the calls in an imported trace that are repeats because a service did the same work twice.
//!
//! Calls with the same route and `rerun_fingerprint` later become one task, unless an operation ID decides their task.
//! This file sets that fingerprint in two cases. `nodes` and `calls` are parallel lists of the calls at one depth, and
//! a node says where its call is in the trace.
//!
//! # The service's caller retries
//!
//! An agent's `POST /orders` times out, so it sends the order again. Each time, the shop charges for two equal items:
//!
//! ```text
//! POST /orders              POST /orders, the retry      the shop's incoming calls
//! ├ POST /charges  (A)      ├ POST /charges  (C)         its outgoing calls
//! └ POST /charges  (B)      └ POST /charges  (D)
//! ```
//!
//! All four charges look alike, and none failed. Only their places in the trace show that C repeats A, and D repeats B.
//!
//! A charge's *handler* is the nearest server or consumer span above it. Here, that is the shop's span for the order.
//! If the shop passes the order on through a queue, each consumer's span is a further handler for that incoming call.
//!
//! # A queue delivers a message twice
//!
//! ```text
//! (span 5, not in the log)    the sender
//! ├ process orders  (E)       the consumer's span, which names span 5 as its parent
//! └ process orders  (F)       the same consumer again
//! ```
//!
//! A consumer's span is normally a delivery of the sender's call. If the log lacks that call, the span counts as a call
//! itself. F repeats E if both have the same message ID or, without such an ID, name the same parent.

use std::collections::BTreeMap;

use super::TaskBuilder;
use crate::evidence::Fingerprint;
use crate::evidence::history::{LoggedCall, TaskMembership};
use crate::import::spans::calls::{CallNode, NodeIndex};
use crate::import::spans::request::Protocol;
use crate::import::spans::span::Span;
use crate::import::spans::tree::SpanIndex;

/// Two outgoing calls repeat each other if all of this is equal.
#[derive(Hash)]
struct RerunId {
    /// Equal for all four charges, because the two orders are certainly repeats. See [`incoming_certain_part`].
    incoming_certain_part: Option<usize>,
    /// If two consumers each process a message once, their calls are not repeats. `None` if no message is involved.
    consumer_and_message: Option<Fingerprint>,
    route_and_payload: Fingerprint,
    /// 0 for A and C, and 1 for B and D.
    position: usize,
    /// 2 in the example. If the retry made only one charge, that would be paired with neither A nor B.
    equal_call_count: usize,
}

impl TaskBuilder<'_> {
    /// Gives A and C one fingerprint, and B and D another. `incoming` says how the two orders were grouped into tasks.
    pub(super) fn mark_nested_reruns(
        &self,
        nodes: &[CallNode],
        calls: &mut [LoggedCall<'_>],
        incoming: &[TaskMembership],
    ) {
        // Collect the equal calls below each handler: [A, B] and [C, D].
        let mut groups: BTreeMap<(Option<SpanIndex>, Fingerprint), Vec<NodeIndex>> = BTreeMap::new();
        for (index, (node, call)) in nodes.iter().zip(&*calls).enumerate() {
            // `outermost_span` is the tool or SDK span around the call, or else the call's own `span`.
            let handler = self.enclosing_handlers.above(node.outermost_span);
            // The `essential` hash ignores timestamps and free text.
            let payload = call.arguments.and_then(|arguments| arguments.fingerprints).map(|hashes| hashes.essential);
            let route_and_payload = Fingerprint::of((call.route, payload));
            groups.entry((handler, route_and_payload)).or_default().push(index);
        }

        for ((handler, route_and_payload), equal_calls) in groups {
            let consumer = handler.map(|handler| &self.tree.spans[handler]).filter(|span| handles_message(span));
            // This hashes the consumer with its input: the message's ID, or else the ID of the parent span.
            let consumer_and_message = consumer.map(Span::handler_and_input_id);
            for (position, &index) in equal_calls.iter().enumerate() {
                calls[index].rerun_fingerprint = Some(Fingerprint::of(RerunId {
                    incoming_certain_part: incoming_certain_part(&nodes[index], incoming),
                    consumer_and_message,
                    route_and_payload,
                    position,
                    equal_call_count: equal_calls.len(),
                }));
            }
        }
    }

    /// Gives E and F the same fingerprint.
    pub(super) fn mark_redelivered_messages(&self, nodes: &[CallNode], calls: &mut [LoggedCall<'_>]) {
        for (node, call) in nodes.iter().zip(calls) {
            // If the sender logged the call, both deliveries already belong to that one call.
            if node.call.is_logged_by_client {
                continue;
            }

            let span = &self.tree.spans[node.span];
            let has_message_id = span.request().is_some_and(|request| request.message_id.is_some());
            let names_parent = span.parent.is_some();
            if handles_message(span) && (has_message_id || names_parent) {
                call.rerun_fingerprint = Some(span.handler_and_input_id());
            }
        }
    }
}

/// The *certain part* of the incoming call during which `outgoing` was sent, or `None` if there was no such call.
///
/// Calls have the same certain part if they certainly repeat each other, as the two orders do. Their task may also
/// include a reworded order. That has another part, because it could be a second purchase with its own charges.
fn incoming_certain_part(outgoing: &CallNode, incoming: &[TaskMembership]) -> Option<usize> {
    // A charge's `enclosing_delivery` is the arrival of its order at the shop.
    let incoming_index = outgoing.enclosing_delivery?.node;
    Some(incoming[incoming_index].certain_part)
}

fn handles_message(handler: &Span) -> bool {
    handler.request().is_some_and(|request| request.protocol == Protocol::Message)
}
