//! Finds the writes whose client span is missing, and that may have been repeated.
//!
//! A span is exported only when it ends, so a request that its client abandons may have none. The server's span is then
//! an *orphan*: it names a parent that is not in the log. Without that parent, nothing shows that the call failed.
//!
//! An orphan is no reason for a warning in these cases:
//!
//! - Its trace has no span from the client's side, as in the log of a service alone.
//! - The client logged a success that has no server span. The missing parent is then only a proxy between the two.
//! - The service rejected it, or another request has its idempotency key.
//! - No request on its route follows it in its trace or within 5 minutes, and no write in its trace failed before it.
//!
//! A *route* is the service and what was called there, such as `POST /charges`. A retry has the same route.

use std::collections::{HashMap, HashSet};

use super::calls::CallNode;
use super::request::{Protocol, Request};
use super::span::Span;
use super::tree::SpanTree;
use crate::evidence::Fingerprint;
use crate::evidence::history::ORDER_WINDOW_NS;
use crate::import::access::Access;
use crate::import::failure;
use crate::import::task::Outcome;

/// The position in the log of an orphan that deserves a warning.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::import) struct Orphan {
    pub file: usize,
    pub line: usize,
}

pub(super) fn find(tree: &SpanTree, nodes: &[CallNode]) -> Vec<Orphan> {
    let orphans: Vec<_> = nodes.iter().filter_map(|node| orphaned_write(tree, node)).collect();
    if orphans.is_empty() {
        return Vec::new();
    }

    let client_traces = traces_with_client(tree, &orphans);
    let mut traffic = Traffic::new(tree, nodes);
    let mut suspects = Vec::new();
    for (span, request) in orphans {
        let trace_has_client = client_traces.contains(&*span.trace);
        // If a shop calls a bank and both have orphans, `traces_with_client` takes both for servers. But if another
        // request on the bank's route has its parent in the log, the shop does export its client spans.
        let route_has_client = traffic.routes_with_client.contains(&(&*span.trace, route(span, request)));
        if !trace_has_client && !route_has_client {
            continue;
        }

        // In agent -> proxy -> shop, a missing proxy span leaves the agent's success without a server span, and the
        // shop's span without a parent. The two are one call, which the client did not abandon.
        let lacks_only_proxy_span = traffic.claim_unpaired_success(span, request);
        if !lacks_only_proxy_span && traffic.may_have_other_attempt(span, request) {
            suspects.push(Orphan { file: span.file, line: span.line });
        }
    }
    suspects
}

/// The server's span and request of a call, if that span is an orphan and may have had an effect.
fn orphaned_write<'a>(tree: &'a SpanTree, node: &CallNode) -> Option<(&'a Span, &'a Request)> {
    let span = &tree.spans[node.span];
    let request = span.request()?;
    let has_only_server_span = node.server_span == Some(node.span);
    let names_missing_parent = !span.is_root() && tree.parent(node.span).is_none();
    if !(has_only_server_span && names_missing_parent) {
        return None;
    }

    let was_rejected = request.outcome.and_then(Outcome::status).is_some_and(failure::is_rejection);
    let may_write = node.access >= Access::MayWrite && request.protocol != Protocol::Message && !was_rejected;
    if may_write { Some((span, request)) } else { None }
}

/// The traces that have spans from the client's side: a root, or a span of a service that has no orphaned write.
fn traces_with_client<'a>(tree: &'a SpanTree, orphans: &[(&'a Span, &Request)]) -> HashSet<&'a str> {
    let servers: HashSet<_> = orphans.iter().map(|(span, _)| (&span.trace, &span.service)).collect();
    let outermost = tree.spans.iter().enumerate().filter(|(index, _)| tree.parent(*index).is_none());
    let clients = outermost.filter(|(_, span)| span.is_root() || !servers.contains(&(&span.trace, &span.service)));
    clients.map(|(_, span)| &*span.trace).collect()
}

/// Lookup tables over all calls in the log, including the orphans.
#[derive(Default)]
struct Traffic<'a> {
    /// When the requests arrived, in order, by route.
    arrivals: HashMap<Fingerprint, Vec<u64>>,
    /// When the last request arrived, by trace and route.
    last_arrival_in_trace: HashMap<(&'a str, Fingerprint), u64>,
    /// The routes on which a trace has a request with its client's span.
    routes_with_client: HashSet<(&'a str, Fingerprint)>,
    /// When the first write with an unknown outcome was sent, by trace.
    first_failure_in_trace: HashMap<&'a str, u64>,
    /// How many requests arrived with each key, by route.
    key_uses: HashMap<(&'a str, Fingerprint), usize>,
    /// How many successful calls have no server span, by trace and last path segment.
    unpaired_successes: HashMap<(&'a str, &'a str), usize>,
}

impl<'a> Traffic<'a> {
    fn new(tree: &'a SpanTree, nodes: &[CallNode]) -> Self {
        let mut traffic = Self::default();
        for node in nodes {
            let span = &tree.spans[node.span];
            if node.access >= Access::MayWrite && node.call.is_ambiguous() {
                traffic.first_failure_in_trace.entry(&span.trace).or_insert(span.start);
            }
            if let Some(request) = span.request()
                && node.server_span.is_none()
                && node.call.succeeded()
            {
                *traffic.unpaired_successes.entry((&span.trace, last_path_segment(request))).or_default() += 1;
            }
        }

        // Spans are numbered in the order of their start.
        let mut servers: Vec<usize> = nodes.iter().filter_map(|node| node.server_span).collect();
        servers.sort_unstable();
        for server in servers {
            let span = &tree.spans[server];
            let Some(request) = span.request() else { continue };
            let route = route(span, request);
            traffic.arrivals.entry(route).or_default().push(span.start);
            traffic.last_arrival_in_trace.insert((&span.trace, route), span.start);
            if tree.parent(server).is_some() {
                traffic.routes_with_client.insert((&span.trace, route));
            }
            if let Some(key) = request.key.text() {
                *traffic.key_uses.entry((key, route)).or_default() += 1;
            }
        }
        traffic
    }

    /// Whether a successful call without a server span explains the orphan. Each such call explains only one.
    fn claim_unpaired_success(&mut self, orphan: &'a Span, request: &'a Request) -> bool {
        let unclaimed = self.unpaired_successes.entry((&orphan.trace, last_path_segment(request))).or_default();
        let has_call = *unclaimed > 0;
        *unclaimed = unclaimed.saturating_sub(1);
        has_call
    }

    fn may_have_other_attempt(&self, orphan: &'a Span, request: &'a Request) -> bool {
        let route = route(orphan, request);
        // Requests that share a key become one task, which is checked for duplicates even without the missing span.
        if request.key.text().is_some_and(|key| self.key_uses[&(key, route)] > 1) {
            return false;
        }

        let arrivals = &self.arrivals[&route];
        // The `+ 1` skips the orphan's own arrival.
        let next_arrival = arrivals.get(arrivals.partition_point(|at| *at < orphan.start) + 1);
        let is_followed_soon =
            next_arrival.is_some_and(|at| at.saturating_sub(orphan.end_or_start()) <= ORDER_WINDOW_NS);
        let is_followed_in_trace = self.last_arrival_in_trace[&(&*orphan.trace, route)] > orphan.start;
        if is_followed_soon || is_followed_in_trace {
            return true;
        }

        // The orphan may itself be the retry of an earlier request, if its route has any arrival besides its own.
        let follows_failure = self.first_failure_in_trace.get(&*orphan.trace).is_some_and(|at| *at < orphan.start);
        follows_failure && arrivals.len() > 1
    }
}

fn route(server: &Span, request: &Request) -> Fingerprint {
    Fingerprint::of((&server.service, request.route_without_ids.unwrap_or(request.route)))
}

/// The part of a path that is expected to survive a proxy, which may rewrite `/api/charges` to `/charges`.
fn last_path_segment(request: &Request) -> &str {
    request.target.rsplit('/').next().unwrap_or_default()
}
