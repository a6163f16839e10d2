//! Builds calls from client spans, and gives each its deliveries from the server spans.
//!
//! A *delivery* is one arrival of a call at the service. A *wrapper* is a tool or SDK span around a call:
//!
//! ```text
//! execute_tool pay        a wrapper
//! └ POST /charges         the client's span: the call
//!   └ POST /charges       the server's span: its delivery
//! ```
//!
//! If a tool's span has no call below it, that span is itself the call.

mod deliveries;
mod routes;
mod wrappers;

use std::collections::HashMap;

use super::request::{Protocol, Request};
use super::roles::{self, SpanRole};
use super::span::{Activity, Span};
use super::tree::{NearestSpans, SpanIndex, SpanTree};
use crate::evidence::Fingerprint;
use crate::evidence::access::Access;
use crate::import::limit::{Limit, LimitHit, SPAN_DEPTH_MAX};
use crate::import::task::{Call, Delivery, TimedOutcome};

/// `roles` says of each span whether it is a call, a wrapper, a delivery or something else.
pub(super) fn collect(tree: &SpanTree, roles: &[SpanRole]) -> Calls {
    let mut builder = CallsBuilder {
        tree,
        roles,
        requests_and_wrappers: roles::enclosing_requests(tree, roles),
        calls: Calls::default(),
        nodes_by_wrapper: HashMap::new(),
    };
    builder.add_calls();
    builder.fail_tools_whose_last_step_failed();
    // A call takes facts such as its arguments and its key from the tool around it.
    builder.inherit_from_wrappers();
    // Equal requests from two different tools get different routes, so that they are different tasks.
    builder.adjust_routes_in_wrappers();
    builder.add_deliveries();
    builder.set_enclosing_deliveries();
    builder.calls
}

/// An index into a list of [`CallNode`]s.
pub(super) type NodeIndex = usize;

/// A call, and where it is in the tree.
pub(super) struct CallNode {
    /// The client's span, or the server's if the log has only that.
    pub span: SpanIndex,
    /// Its outermost wrapper, or else its own span.
    pub outermost_span: SpanIndex,
    pub call: Call,
    /// Identifies what was called, such as the method, path and query. A retry has the route of its first attempt.
    pub grouping_route: Fingerprint,
    /// Replaces `grouping_route` if the call has an operation ID, which outranks a guess from the shape of the trace.
    pub declared_task_route: Fingerprint,
    /// Whether it is presumed to read or to write. A presumed read is dropped later, unless the log shows its writes.
    pub access: Access,
    pub task_field_hash: Option<Fingerprint>,
    /// The span of its first delivery.
    pub server_span: Option<SpanIndex>,
    /// If a service made this call while it handled another one, the delivery of that other call.
    pub enclosing_delivery: Option<DeliveryRef>,
    pub is_tool_or_inside_tool: bool,
    /// When the tool that made it failed, in nanoseconds. The agent sees that failure even if the request succeeds,
    /// and may retry at once.
    pub tool_failed_at: Option<u64>,
}

impl CallNode {
    pub(super) fn new(index: SpanIndex, span: &Span, request: &Request) -> Self {
        let is_logged_by_client = !span.kind.is_server_or_consumer();
        let end = span.end.zip(request.outcome).map(|(at, outcome)| TimedOutcome { at, outcome });
        let call = Call {
            sent_at: span.start,
            is_logged_by_client,
            // A server's span does not show how the call ended for the client, because the response may have been lost.
            end: if is_logged_by_client { end } else { None },
            key: request.key.clone(),
            arguments: request.arguments.clone(),
            is_transport_retry: is_logged_by_client && request.is_transport_retry,
            response: request.response.clone(),
            result_excerpt: request.result_excerpt.clone(),
            line: span.line,
            // Of several writes in a span's command line, only the first is followed.
            index_in_source: request.is_shell_or_code.then_some(0),
            ..Call::default()
        };
        Self {
            span: index,
            outermost_span: index,
            call,
            grouping_route: request.route,
            declared_task_route: request.route,
            access: request.access,
            task_field_hash: request.task_field_hash,
            server_span: None,
            enclosing_delivery: None,
            is_tool_or_inside_tool: request.protocol == Protocol::Tool,
            tool_failed_at: None,
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct DeliveryRef {
    pub node: NodeIndex,
    /// An index into the deliveries of that call.
    pub delivery: usize,
}

#[derive(Default)]
pub(super) struct Calls {
    pub nodes: Vec<CallNode>,
    pub node_by_span: HashMap<SpanIndex, NodeIndex>,
    pub delivery_by_span: HashMap<SpanIndex, DeliveryRef>,
    pub limit_hits: Vec<LimitHit>,
}

impl Calls {
    pub(super) fn add_delivery(&mut self, node: NodeIndex, delivery: Delivery) -> DeliveryRef {
        let deliveries = &mut self.nodes[node].call.deliveries;
        // Most calls have one delivery, and a first `push` would make room for four.
        if deliveries.is_empty() {
            deliveries.reserve_exact(1);
        }
        deliveries.push(delivery);
        DeliveryRef { node, delivery: deliveries.len() - 1 }
    }

    pub(super) fn delivery_mut(&mut self, reference: DeliveryRef) -> &mut Delivery {
        &mut self.nodes[reference.node].call.deliveries[reference.delivery]
    }
}

struct CallsBuilder<'a> {
    tree: &'a SpanTree,
    roles: &'a [SpanRole],
    /// Finds the nearest span that is a call, a wrapper, a delivery or a request that is not imported.
    requests_and_wrappers: NearestSpans<'a>,
    calls: Calls,
    /// The nodes below each wrapper, in sending order.
    nodes_by_wrapper: HashMap<SpanIndex, Vec<NodeIndex>>,
}

impl<'a> CallsBuilder<'a> {
    fn spans_with_role(&self, role: SpanRole) -> impl Iterator<Item = (SpanIndex, &'a Span, &'a Request)> + use<'a> {
        let roles = self.roles;
        let spans = self.tree.spans.iter().enumerate().filter(move |(index, _)| roles[*index] == role);
        spans.filter_map(|(index, span)| Some((index, span, span.request()?)))
    }

    /// The wrappers around a call, the nearest first.
    fn wrappers(&self, call: SpanIndex) -> impl Iterator<Item = SpanIndex> {
        let ancestors = std::iter::successors(self.requests_and_wrappers.above(call), |enclosing| {
            self.requests_and_wrappers.above(*enclosing)
        });
        ancestors.take_while(|enclosing| self.roles[*enclosing] == SpanRole::Wrapper)
    }

    fn add_calls(&mut self) {
        for (index, span, request) in self.spans_with_role(SpanRole::Call) {
            let node = self.calls.nodes.len();
            self.calls.node_by_span.insert(index, node);
            self.calls.nodes.push(CallNode::new(index, span, request));
            let wrappers: Vec<_> = self.wrappers(index).take(SPAN_DEPTH_MAX).collect();
            for wrapper in wrappers {
                self.nodes_by_wrapper.entry(wrapper).or_default().push(node);
            }
            // Warn the user, because a wrapper beyond the depth limit may hold facts that reveal a duplicate.
            if request.access.may_duplicate() && self.wrappers(index).nth(SPAN_DEPTH_MAX).is_some() {
                self.calls.limit_hits.push(span.limit_hit_here(Limit::SpanDepth));
            }
        }
    }

    /// A tool's span may have no status, which would read as a success, although its last *step* failed. A step is a
    /// child span that is neither a request nor a database statement, such as `send_receipt` inside `pay`.
    fn fail_tools_whose_last_step_failed(&mut self) {
        let mut last_steps: HashMap<NodeIndex, &Span> = HashMap::new();
        for (index, span) in self.tree.spans.iter().enumerate() {
            if let Some(parent) = self.tree.parent(index)
                && let Some(&node) = self.calls.node_by_span.get(&parent)
                && self.tree.spans[parent].is_tool()
                && matches!(span.activity, Activity::Other)
            {
                let last = last_steps.entry(node).or_insert(span);
                if span.end > last.end {
                    *last = span;
                }
            }
        }

        for (node, step) in last_steps {
            let call = &mut self.calls.nodes[node].call;
            if let Some(outcome) = step.failure
                && call.succeeded()
            {
                call.end = Some(TimedOutcome { at: step.end_or_start(), outcome });
                // The stored response would still describe a success.
                call.response = None;
            }
        }
    }

    /// A call that lies below a server's span was made while the service handled that delivery.
    fn set_enclosing_deliveries(&mut self) {
        for node in &mut self.calls.nodes {
            let enclosing = self.requests_and_wrappers.above(node.outermost_span);
            node.enclosing_delivery =
                enclosing.and_then(|enclosing| self.calls.delivery_by_span.get(&enclosing)).copied();
        }
    }
}
