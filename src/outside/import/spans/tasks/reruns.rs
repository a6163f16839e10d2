//! Recognises the calls in an imported trace that are repeats because a service did the same work twice.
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
//! This file gives each pair an equal `rerun_fingerprint`, which later puts the pair in one task.
//!
//! `nodes` and `calls` are parallel lists of the calls at one depth, here A to D. A node says where its call is in the
//! trace. `incoming` lists the level above, here the two orders, and a node's `enclosing_delivery` points into it.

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
    /// See [`incoming_call_group`].
    incoming_call_group: Option<usize>,
    /// If two consumers each process a message once, their calls are not repeats. `None` if no message is involved.
    consumer_and_message: Option<Fingerprint>,
    route_and_payload: Fingerprint,
    /// 0 for A and C, and 1 for B and D.
    position: usize,
    /// 2 in the example. If the retry made only one charge, that would be paired with neither A nor B.
    equal_call_count: usize,
}

impl TaskBuilder<'_> {
    /// Marks the outgoing calls of services. `incoming` says how their incoming calls were grouped into tasks.
    pub(super) fn mark_nested_reruns(
        &self,
        nodes: &[CallNode],
        calls: &mut [LoggedCall<'_>],
        incoming: &[TaskMembership],
    ) {
        // Collect the equal calls below each server or consumer span (`handler`): [A, B] and [C, D].
        let mut groups: BTreeMap<(Option<SpanIndex>, Fingerprint), Vec<NodeIndex>> = BTreeMap::new();
        for (index, (node, call)) in nodes.iter().zip(&*calls).enumerate() {
            let handler = self.enclosing_handlers.above(node.outermost_span);
            // The `essential` hash ignores timestamps and free text.
            let payload = call.arguments.and_then(|arguments| arguments.fingerprints).map(|hashes| hashes.essential);
            let route_and_payload = Fingerprint::of((call.route, payload));
            groups.entry((handler, route_and_payload)).or_default().push(index);
        }

        for ((handler, route_and_payload), equal_calls) in groups {
            let consumer_and_message = handler.and_then(|handler| consumer_and_message(&self.tree.spans[handler]));
            for (position, &index) in equal_calls.iter().enumerate() {
                calls[index].rerun_fingerprint = Some(Fingerprint::of(RerunId {
                    incoming_call_group: incoming_call_group(&nodes[index], incoming),
                    consumer_and_message,
                    route_and_payload,
                    position,
                    equal_call_count: equal_calls.len(),
                }));
            }
        }
    }

    /// Work also runs twice if a queue delivers a message twice. If the sender is not in the log, each of the
    /// consumer's two spans counts as a call. This marks those calls as a pair.
    pub(super) fn mark_redelivered_messages(&self, nodes: &[CallNode], calls: &mut [LoggedCall<'_>]) {
        for (node, call) in nodes.iter().zip(calls) {
            let span = &self.tree.spans[node.span];
            // Only the message's id, or else the parent span that sent it, can show that two spans got one message.
            let has_message_id = span.request().is_some_and(|request| request.message_id.is_some());
            let is_identifiable = has_message_id || span.parent.is_some();
            if is_identifiable && !node.call.is_logged_by_client {
                call.rerun_fingerprint = consumer_and_message(span);
            }
        }
    }
}

/// Identifies the incoming call during which `outgoing` was sent, or is `None` if there was no such call. The number is
/// equal for incoming calls that are certainly repeats, such as the two orders.
fn incoming_call_group(outgoing: &CallNode, incoming: &[TaskMembership]) -> Option<usize> {
    let incoming_index = outgoing.enclosing_delivery?.node;
    // A task may also include a reworded order, which could be a second purchase with its own charges. So this is
    // not the whole task, but only the part of it whose calls are certainly repeats.
    Some(incoming[incoming_index].certain_part)
}

/// Equal for the spans in which one consumer processes one message. `None` if the span handles no message.
fn consumer_and_message(span: &Span) -> Option<Fingerprint> {
    if span.request()?.protocol == Protocol::Message { Some(span.handler_and_input_id()) } else { None }
}
