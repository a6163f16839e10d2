//! Adjusts the route of each call that is inside a *wrapper*: a tool or SDK span, such as `execute_tool pay`.
//!
//! A *route* identifies what was called, such as `POST /charges`. Only calls with the same route can be attempts at one
//! task. Equal requests are different tasks in two cases, and so get different routes:
//!
//! - They come from different tools.
//! - One follows the other's success in the same span of a tool. If `pay` gets the responses 500, 201 and 201, its
//!   second request is a retry, but its third is another charge.

use std::collections::HashMap;

use super::Builder;
use crate::evidence::Fingerprint;
use crate::import::spans::span::Span;
use crate::import::spans::tree::SpanIndex;

impl Builder<'_> {
    pub(super) fn adjust_routes_in_wrappers(&mut self) {
        let spans = &self.tree.spans;
        // The number of successful requests so far, by wrapper and original route.
        let mut success_counts: HashMap<(SpanIndex, Fingerprint), usize> = HashMap::new();
        // The adjusted route of the first request inside each tool, by the tool's `trace_and_route`. The second loop
        // gives it to those spans of the tool that have no request inside.
        let mut first_inner_routes: HashMap<Fingerprint, Fingerprint> = HashMap::new();

        for node_index in 0..self.calls.nodes.len() {
            let call_span = self.calls.nodes[node_index].span;
            let innermost_wrapper = self.wrappers(call_span).next();
            let Some(wrapper) = innermost_wrapper else { continue };
            let is_itself_a_tool = spans[call_span].tool_request().is_some();
            if is_itself_a_tool {
                continue;
            }

            let node = &mut self.calls.nodes[node_index];
            let wrapper_route = spans[wrapper].request().map(|request| request.route);
            let earlier_successes = success_counts.entry((wrapper, node.route)).or_default();
            node.route = Fingerprint::of((wrapper_route, node.route, *earlier_successes));
            if node.call.succeeded() {
                *earlier_successes += 1;
            }
            first_inner_routes.entry(trace_and_route(&spans[wrapper])).or_insert(node.route);
        }

        // If `pay` times out, its request may have no span, so `pay` itself is the call. In the retry, the call is the
        // `POST /charges` inside `pay`. The two routes would differ, so the first `pay` takes the route of that POST.
        //
        // This also joins the requests inside an SDK's own `POST /charges` span, even after a success. The tool asked
        // the SDK for one charge, so a second one is a duplicate.
        for node in &mut self.calls.nodes {
            if node.is_from_tool
                && let Some(&route) = first_inner_routes.get(&trace_and_route(&spans[node.span]))
            {
                node.route = route;
            }
        }
    }
}

/// Equal for all spans of one tool in one trace.
fn trace_and_route(span: &Span) -> Fingerprint {
    Fingerprint::of((&span.trace, span.request().map(|request| request.route)))
}
