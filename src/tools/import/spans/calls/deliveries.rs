//! Attaches each server span to the call that caused it, as one [delivery](super) of that call.
//!
//! The call is found in the first of these ways that works:
//!
//! 1. The server span's ancestors lead to it. Ordinarily, the call is simply the parent.
//! 2. It has the same *content*: the same idempotency key, or else exactly the same payload. This is needed if the
//!    client passed on no trace context, or if a span in between is missing.
//! 3. It is not in the log, so a call is made from the server span alone.
//!
//! A *node* holds one call together with the indices of its spans:
//!
//! ```text
//! execute_tool pay              `outermost_span`
//! └ POST /charges (client)      `span`
//!   └ POST /charges (server)    `server_span`, which is set here
//! ```

use std::collections::HashMap;

use super::{CallNode, CallsBuilder, NodeIndex};
use crate::evidence::Fingerprint;
use crate::evidence::access::Access;
use crate::import::limit::{CANDIDATE_CALLS_MAX, Limit};
use crate::import::spans::request::{Protocol, Request, is_logged_payload};
use crate::import::spans::roles::SpanRole;
use crate::import::spans::span::Span;
use crate::import::spans::tree::SpanIndex;
use crate::import::task::{CallOutcome, Delivery, LoggedKey};

impl CallsBuilder<'_> {
    pub(super) fn add_deliveries(&mut self) {
        self.take_keys_from_proxies();

        // Match by ancestry first, so that matching by content can prefer the calls that still have no delivery.
        let mut unmatched = Vec::new();
        for (index, span, request) in self.spans_with_role(SpanRole::Delivery) {
            match self.call_by_ancestry(index) {
                Some(call_node) => self.add_server_span(call_node, index, span, request),
                None => unmatched.push((index, span, request)),
            }
        }
        // In the ordinary case, this saves indexing every call by its content.
        if unmatched.is_empty() {
            return;
        }

        let calls_by_content = self.calls_by_content();
        for (index, span, request) in unmatched {
            let content = content_hash(&request.key, request);
            let same_content = content.and_then(|content| calls_by_content.get(&content));
            let candidates = same_content.map_or_default(Vec::as_slice);
            let call_node = if let Some(call_node) = self.choose_call(candidates, span) {
                call_node
            } else {
                // Only a limited number of candidates were tried. Warn the user if that may have hidden a duplicate.
                let has_untried_calls = candidates.len() > CANDIDATE_CALLS_MAX;
                if has_untried_calls && request.access.may_duplicate() {
                    self.calls.limit_hits.push(span.limit_hit_here(Limit::Callers));
                }
                self.add_call_without_client(index, span, request)
            };
            self.add_server_span(call_node, index, span, request);
        }
    }

    /// A proxy's span is not a delivery, but it may be the only span that recorded the key.
    fn take_keys_from_proxies(&mut self) {
        for (index, _, request) in self.spans_with_role(SpanRole::Proxy) {
            if let Some(call_node) = self.call_by_ancestry(index) {
                self.calls.nodes[call_node].call.key.fill_if_missing(&request.key);
            }
        }
    }

    /// Finds the call of a server's or proxy's span, from the nearest request or [wrapper](super) above that span.
    /// If a wrapper is the nearest, the call lies beside the server's span:
    ///
    /// ```text
    /// execute_tool pay            the wrapper
    /// ├ POST /charges (client)    the call
    /// └ POST /charges (server)
    /// ```
    fn call_by_ancestry(&self, server: SpanIndex) -> Option<NodeIndex> {
        let enclosing = self.requests_and_wrappers.above(server)?;
        if let Some(&node) = self.calls.node_by_span.get(&enclosing) {
            return Some(node);
        }

        // Take the last call that the wrapper sent before the request arrived. If the server's clock is behind, there
        // may seem to be none, so the first call is taken.
        let nodes = self.nodes_by_wrapper.get(&enclosing)?;
        let arrived_at = self.tree.spans[server].start;
        let sent_before_arrival = nodes.partition_point(|node| self.calls.nodes[*node].call.sent_at <= arrived_at);
        Some(nodes[sent_before_arrival.saturating_sub(1)])
    }

    /// Groups the calls by their content, each group in sending order.
    ///
    /// Leaves out the calls that a service made while it handled another call. A shop may pass an order's key on to its
    /// bank, and the order's arrival at the shop would then match the shop's own call to the bank.
    fn calls_by_content(&self) -> HashMap<Fingerprint, Vec<NodeIndex>> {
        let mut by_content: HashMap<Fingerprint, Vec<NodeIndex>> = HashMap::new();
        for (node_index, node) in self.calls.nodes.iter().enumerate() {
            let enclosing = self.requests_and_wrappers.above(node.outermost_span);
            let is_made_by_service = enclosing.is_some_and(|enclosing| self.roles[enclosing] == SpanRole::Delivery);
            if !is_made_by_service
                && let Some(request) = self.tree.spans[node.span].request()
                && let Some(content) = content_hash(&node.call.key, request)
            {
                by_content.entry(content).or_default().push(node_index);
            }
        }
        by_content
    }

    /// Chooses the call that caused `server`. The `candidates` all have its content, and are in sending order.
    ///
    /// The earliest call without a delivery is preferred. It may seem to have been sent after the arrival, because the
    /// client's and the server's clocks can differ.
    fn choose_call(&self, candidates: &[NodeIndex], server: &Span) -> Option<NodeIndex> {
        let nodes = &self.calls.nodes;
        let position_of_arrival = candidates.partition_point(|node| nodes[*node].call.sent_at <= server.start);
        let last_sent_before_arrival = candidates[..position_of_arrival].last().copied();
        let mut undelivered =
            window_around(candidates, position_of_arrival).filter(|node| nodes[*node].call.deliveries.is_empty());

        // If the span names no parent, the client passed on no trace context. The call may then be in any trace.
        if server.is_root() {
            // Nothing suggests that a call is missing. So if every call has a delivery, this span is a redelivery.
            return undelivered.next().or(last_sent_before_arrival);
        }
        // The client did pass on its trace context, so the call must be in the same trace. But a span above the
        // server's is missing from the log. That span may be a further call, so no redelivery is assumed.
        undelivered.find(|node| self.tree.spans[nodes[*node].span].trace_id == server.trace_id)
    }

    /// Adds a call of which the log has only the server's span.
    fn add_call_without_client(&mut self, index: SpanIndex, span: &Span, request: &Request) -> NodeIndex {
        let mut node = CallNode::new(index, span, request);
        // A server's span named `checkout` may have no HTTP or RPC attributes. As the root of its trace, it is taken
        // for a request from outside. If it has a parent, it could be just a step in other work.
        let may_be_inner_step = request.protocol == Protocol::Unknown && !span.is_root();
        let consumes_message = request.protocol == Protocol::Message;
        // Neither a step nor a queue's consumer need write anything. To avoid a false alarm, presume a read, which is
        // dropped later unless the log shows that it wrote.
        if may_be_inner_step || consumes_message {
            node.access = Access::Read;
        }
        self.calls.nodes.push(node);
        self.calls.nodes.len() - 1
    }

    /// Adds the server span at `index` to a call as a delivery.
    fn add_server_span(&mut self, call_node: NodeIndex, index: SpanIndex, span: &Span, request: &Request) {
        let node = &mut self.calls.nodes[call_node];
        node.server_span.get_or_insert(index);
        take_facts_from_server(node, request);

        let is_message = request.protocol == Protocol::Message;
        let has_span_in_between = self.tree.parent(index).is_some_and(|parent| parent != node.span);
        let delivery = Delivery {
            arrived_at: span.start,
            responded_at: span.end,
            status: request.outcome.and_then(CallOutcome::status),
            is_replay: request.is_replay,
            // A request is direct if the log shows nothing, such as a proxy, between the client and the server.
            is_direct_http: request.protocol == Protocol::Http && !has_span_in_between,
            // Deliveries of one message to different consumers are not duplicates.
            consumer: is_message.then(|| Fingerprint::of((&span.service_name, span.name_hash, request.message_id))),
            ..Delivery::default()
        };
        let reference = self.calls.add_delivery(call_node, delivery);
        self.calls.delivery_by_span.insert(index, reference);
    }
}

/// Fills in the facts about a call that only the server logged.
fn take_facts_from_server(node: &mut CallNode, at_server: &Request) {
    node.task_field_hash = node.task_field_hash.or(at_server.task_field_hash);
    node.call.key.fill_if_missing(&at_server.key);

    // Take the server's arguments only if they are the request's payload, like the body `{"amount": 5}`. Otherwise they
    // are attributes of the server's span, such as a new order's ID, which may differ between duplicates.
    if node.call.arguments.is_none() && is_logged_payload(at_server.arguments.as_deref()) {
        node.call.arguments.clone_from(&at_server.arguments);
    }

    // The server's span may show that a `POST` only reads, as for a GraphQL query. But a message may have several
    // consumers, so one that only reads does not show that the whole call does.
    if at_server.access == Access::Read && at_server.protocol != Protocol::Message {
        node.access = Access::Read;
    }
}

/// Limits the candidates to those nearest to the index `centre`, so that the search stays fast. Near either end of the
/// list, the window is shifted to fit.
fn window_around(candidates: &[NodeIndex], centre: usize) -> impl Iterator<Item = NodeIndex> {
    let centred_start = centre.saturating_sub(CANDIDATE_CALLS_MAX / 2);
    let latest_start = candidates.len().saturating_sub(CANDIDATE_CALLS_MAX);
    candidates.iter().skip(centred_start.min(latest_start)).take(CANDIDATE_CALLS_MAX).copied()
}

/// Hashes `key`, or else the exact payload of `request`. The key is passed separately, because a call may have taken
/// its key from a wrapper or a proxy.
fn content_hash(key: &LoggedKey, request: &Request) -> Option<Fingerprint> {
    match key.text() {
        Some(key) => Some(Fingerprint::of(key)),
        None => Some(request.arguments.as_ref()?.fingerprints?.exact),
    }
}
