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
//! Spans are named by their index in the tree, and calls by their index in [`Calls::nodes`].

mod wrappers;

use std::collections::HashMap;

use super::request::{Protocol, Request};
use super::roles::PathRole;
use super::span::{Role, Span};
use super::tree::{Nearest, SpanTree};
use crate::evidence::Fingerprint;
use crate::import::access::Access;
use crate::import::limit::{CALLERS_MAX, Limit, Reached, SPAN_DEPTH_MAX};
use crate::import::task::{Call, Delivery, End, Key, Outcome};

/// A call, and where it is in the tree.
pub(super) struct CallNode {
    pub span: usize,
    /// Its outermost wrapper, or else its own span.
    pub outermost: usize,
    pub call: Call,
    /// Identifies what was called, such as the method, path and query. A retry has the route of its first attempt.
    pub route: Fingerprint,
    pub access: Access,
    pub task_name: Option<Fingerprint>,
    /// The span of its first delivery.
    pub server: Option<usize>,
    /// The delivery during which it was made.
    pub outer: Option<DeliveryRef>,
    pub is_from_tool: bool,
    /// When the tool that made it failed. The agent then learns of no success, and may retry at once.
    pub tool_failed_at: Option<u64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct DeliveryRef {
    pub node: usize,
    pub delivery: usize,
}

#[derive(Default)]
pub(super) struct Calls {
    pub nodes: Vec<CallNode>,
    /// The node of each call's span.
    pub by_span: HashMap<usize, usize>,
    /// The delivery of each server span.
    pub deliveries: HashMap<usize, DeliveryRef>,
    pub limits: Vec<Reached>,
}

impl Calls {
    pub(super) fn add_delivery(&mut self, node: usize, delivery: Delivery) -> DeliveryRef {
        let deliveries = &mut self.nodes[node].call.deliveries;
        // Most calls have one delivery, and a first `push` would make room for four.
        deliveries.reserve_exact(usize::from(deliveries.is_empty()));
        deliveries.push(delivery);
        DeliveryRef { node, delivery: deliveries.len() - 1 }
    }

    pub(super) fn delivery_mut(&mut self, reference: DeliveryRef) -> &mut Delivery {
        &mut self.nodes[reference.node].call.deliveries[reference.delivery]
    }
}

pub(super) fn collect(tree: &SpanTree, roles: &[PathRole]) -> Calls {
    let owners = tree.nearest(|index| !matches!(roles[index], PathRole::None | PathRole::Proxy));
    let mut builder = Builder { tree, roles, owners, calls: Calls::default(), wrapped: HashMap::new() };
    builder.add_calls();
    builder.inherit_failures_of_steps();
    builder.inherit_from_wrappers();
    builder.add_deliveries();
    for node in &mut builder.calls.nodes {
        let outer = builder.owners.above(node.outermost);
        node.outer = outer.and_then(|outer| builder.calls.deliveries.get(&outer)).copied();
    }
    builder.calls
}

struct Builder<'a> {
    tree: &'a SpanTree,
    roles: &'a [PathRole],
    /// The nearest span that is a call, a wrapper, a delivery or an unrelated request.
    owners: Nearest<'a>,
    calls: Calls,
    /// The nodes below each wrapper, in sending order.
    wrapped: HashMap<usize, Vec<usize>>,
}

fn node(index: usize, span: &Span, request: &Request) -> CallNode {
    let has_client = !span.kind.receives();
    let end = span.end.zip(request.outcome).map(|(at, outcome)| End { at, outcome });
    let call = Call {
        sent_at: span.start,
        has_client,
        end: if has_client { end } else { None },
        key: request.key.clone(),
        arguments: request.arguments.clone(),
        is_resend: has_client && request.is_resend,
        response: request.response.clone(),
        result: request.result.clone(),
        line: span.line,
        ..Call::default()
    };
    CallNode {
        span: index,
        outermost: index,
        call,
        route: request.route,
        access: request.access,
        task_name: request.task_name,
        server: None,
        outer: None,
        is_from_tool: request.protocol == Protocol::Tool,
        tool_failed_at: None,
    }
}

impl<'a> Builder<'a> {
    fn with_role(&self, role: PathRole) -> impl Iterator<Item = (usize, &'a Span, &'a Request)> + use<'a> {
        let roles = self.roles;
        let spans = self.tree.spans.iter().enumerate().filter(move |(index, _)| roles[*index] == role);
        spans.filter_map(|(index, span)| Some((index, span, span.request()?)))
    }

    /// The wrappers around a call that are read, the nearest first.
    fn wrappers(&self, index: usize) -> Vec<usize> {
        self.all_wrappers(index).take(SPAN_DEPTH_MAX).collect()
    }

    fn all_wrappers(&self, index: usize) -> impl Iterator<Item = usize> {
        let wrapper = |index: &usize| self.owners.above(*index).filter(|owner| self.roles[*owner] == PathRole::Wrapper);
        std::iter::successors(wrapper(&index), wrapper)
    }

    fn add_calls(&mut self) {
        for (index, span, request) in self.with_role(PathRole::Call) {
            let position = self.calls.nodes.len();
            self.calls.by_span.insert(index, position);
            self.calls.nodes.push(node(index, span, request));
            for wrapper in self.wrappers(index) {
                self.wrapped.entry(wrapper).or_default().push(position);
            }
            if request.access >= Access::MayWrite && self.all_wrappers(index).nth(SPAN_DEPTH_MAX).is_some() {
                self.calls.limits.push(span.reached(Limit::SpanDepth));
            }
        }
    }

    /// A tool's own span may have no status, while the last step that ran inside it has.
    fn inherit_failures_of_steps(&mut self) {
        let mut last_steps: HashMap<usize, &Span> = HashMap::new();
        for (index, span) in self.tree.spans.iter().enumerate() {
            if let Some(parent) = self.tree.parent(index)
                && let Some(&node) = self.calls.by_span.get(&parent)
                && self.calls.nodes[node].is_from_tool
                && matches!(span.role, Role::Other)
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
                call.end = Some(End { at: step.end_or_start(), outcome });
                call.response = None;
            }
        }
    }

    /// The call that a server or proxy span belongs to by its parents.
    fn caller(&self, index: usize) -> Option<usize> {
        let owner = self.owners.above(index)?;
        if let Some(&node) = self.calls.by_span.get(&owner) {
            return Some(node);
        }

        // The server names the tool or SDK span as its parent, and not the request inside it. Take the last call that
        // this wrapper sent before the server's span began, or else its first.
        let nodes = self.wrapped.get(&owner)?;
        let sent = nodes.partition_point(|node| self.calls.nodes[*node].call.sent_at <= self.tree.spans[index].start);
        Some(nodes[sent.saturating_sub(1)])
    }

    fn add_deliveries(&mut self) {
        for (index, _, request) in self.with_role(PathRole::Proxy) {
            if let Some(node) = self.caller(index) {
                self.calls.nodes[node].call.key.merge(&request.key);
            }
        }

        let mut orphans = Vec::new();
        for (index, span, request) in self.with_role(PathRole::Delivery) {
            match self.caller(index) {
                Some(node) => self.deliver(node, index, span, request),
                None => orphans.push((index, span, request)),
            }
        }

        // A server span without a call above it is matched by its key or payload.
        let by_content = if orphans.is_empty() { HashMap::new() } else { self.index_by_content() };
        for (index, span, request) in orphans {
            let candidates = content(&request.key, request).and_then(|content| by_content.get(&content));
            let caller = candidates.and_then(|candidates| self.match_by_content(candidates, span));
            let has_untried_callers = candidates.is_some_and(|candidates| candidates.len() > CALLERS_MAX);
            if caller.is_none() && has_untried_callers && request.access >= Access::MayWrite {
                self.calls.limits.push(span.reached(Limit::Callers));
            }
            let caller = match caller {
                Some(caller) => caller,
                None => self.add_call_without_client(index, span, request),
            };
            self.deliver(caller, index, span, request);
        }
    }

    /// Adds a call of which the log has only the server's span, and returns its node.
    fn add_call_without_client(&mut self, index: usize, span: &Span, request: &Request) -> usize {
        let mut node = node(index, span, request);
        // Such a span is a task only if it is seen to write.
        if request.protocol == Protocol::Message || (request.protocol == Protocol::Unknown && !span.is_root()) {
            node.access = Access::Read;
        }
        self.calls.nodes.push(node);
        self.calls.nodes.len() - 1
    }

    /// The outermost calls, by their key or else their payload.
    fn index_by_content(&self) -> HashMap<Fingerprint, Vec<usize>> {
        let mut index: HashMap<Fingerprint, Vec<usize>> = HashMap::new();
        for (position, node) in self.calls.nodes.iter().enumerate() {
            let is_outermost = self.owners.above(node.outermost).is_none_or(|up| self.roles[up] != PathRole::Delivery);
            let request = self.tree.spans[node.span].request();
            if let Some(content) = request.and_then(|request| content(&node.call.key, request))
                && is_outermost
            {
                index.entry(content).or_default().push(position);
            }
        }
        index
    }

    /// The first call that has no delivery yet, or else the last that was sent before the request arrived.
    ///
    /// A request whose parent is missing from the log matches only in its own trace. Otherwise its client was killed
    /// before it exported its span.
    fn match_by_content(&self, candidates: &[usize], request: &Span) -> Option<usize> {
        let nodes = &self.calls.nodes;
        let sent = candidates.partition_point(|node| nodes[*node].call.sent_at <= request.start);
        // To bound the time, only the `CALLERS_MAX` calls around the request's arrival are tried.
        let first = sent.saturating_sub(CALLERS_MAX / 2).min(candidates.len().saturating_sub(CALLERS_MAX));
        let mut nearby = candidates.iter().skip(first).take(CALLERS_MAX).copied();
        let is_free = |node: &usize| {
            let node = &nodes[*node];
            node.call.deliveries.is_empty() && (request.is_root() || self.tree.spans[node.span].trace == request.trace)
        };
        let resent = if request.is_root() { candidates[..sent].last().copied() } else { None };
        nearby.find(is_free).or(resent)
    }

    fn deliver(&mut self, position: usize, index: usize, span: &Span, request: &Request) {
        let node = &mut self.calls.nodes[position];
        let is_message = request.protocol == Protocol::Message;
        node.server.get_or_insert(index);
        node.task_name = node.task_name.or(request.task_name);
        node.call.key.merge(&request.key);
        if node.call.arguments.is_none() {
            // A server's own attributes may describe what it made, which differs between duplicates.
            node.call.arguments = request.arguments.clone().filter(|arguments| arguments.payload.is_some());
        }
        // The server's span may show that a `POST` only reads, as for a GraphQL query.
        if request.access == Access::Read && !is_message {
            node.access = node.access.min(Access::Read);
        }

        let delivery = Delivery {
            arrived_at: span.start,
            responded_at: span.end,
            status: request.outcome.and_then(Outcome::status),
            is_replay: request.is_replay,
            is_direct: request.protocol == Protocol::Http && self.tree.parent(index).is_none_or(|up| up == node.span),
            consumer: is_message.then(|| Fingerprint::of((&span.service, span.name, request.message_id))),
            ..Delivery::default()
        };
        let reference = self.calls.add_delivery(position, delivery);
        self.calls.deliveries.insert(index, reference);
    }
}

/// What links a server's span to a call that is not its parent: the idempotency key, or else the exact payload.
fn content(key: &Key, request: &Request) -> Option<Fingerprint> {
    match key.text() {
        Some(key) => Some(Fingerprint::of(key)),
        None => Some(request.arguments.as_ref()?.payload?.exact),
    }
}
