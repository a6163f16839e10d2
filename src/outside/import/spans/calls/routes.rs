//! Adjusts the route of each call that is inside a *wrapper*: a tool or SDK span, such as `execute_tool pay`.
//!
//! A *route* identifies what was called, such as `POST /charges`. Only calls with the same route can be attempts at one
//! task. So giving two calls different routes keeps them apart, and giving them one route lets them form a task.

use std::collections::HashMap;

use super::Builder;
use crate::evidence::Fingerprint;
use crate::import::spans::span::Span;
use crate::import::spans::tree::SpanIndex;

/// The new route of the first request inside each wrapper, by the wrapper's [`trace_and_original_route`].
type FirstInnerRoutes = HashMap<Fingerprint, Fingerprint>;

impl Builder<'_> {
    pub(super) fn adjust_routes_in_wrappers(&mut self) {
        let first_inner_routes = self.separate_requests_of_different_tasks();
        self.join_attempts_of_tools(&first_inner_routes);
    }

    /// Equal requests are different tasks in two cases, and so get different routes:
    ///
    /// - They come from different tools.
    /// - A request follows a success inside the same wrapper. If `pay` gets the responses 500, 201 and 201, its second
    ///   request is a retry, but its third is another charge.
    fn separate_requests_of_different_tasks(&mut self) -> FirstInnerRoutes {
        let spans = &self.tree.spans;
        // The number of successful requests so far, by wrapper and original route.
        let mut success_counts: HashMap<(SpanIndex, Fingerprint), usize> = HashMap::new();
        let mut first_inner_routes = FirstInnerRoutes::new();

        for node_index in 0..self.calls.nodes.len() {
            let call_span = self.calls.nodes[node_index].span;
            let innermost_wrapper = self.wrappers(call_span).next();
            let Some(wrapper) = innermost_wrapper else { continue };
            // A tool's span with no request inside also counts as a call. Only requests are separated here.
            if spans[call_span].tool_request().is_some() {
                continue;
            }

            let node = &mut self.calls.nodes[node_index];
            let wrapper_route = spans[wrapper].request().map(|request| request.route);
            let earlier_successes = success_counts.entry((wrapper, node.route)).or_default();
            node.route = Fingerprint::of((wrapper_route, node.route, *earlier_successes));
            if node.call.succeeded() {
                *earlier_successes += 1;
            }
            first_inner_routes.entry(trace_and_original_route(&spans[wrapper])).or_insert(node.route);
        }
        first_inner_routes
    }

    /// If a tool's call has the same original route as a wrapper, the call takes the route of that wrapper's first
    /// request. This happens in two cases.
    ///
    /// In the first case, a tool timed out before its request was logged:
    ///
    /// ```text
    /// pay                  call 1
    /// pay                  a wrapper
    /// └ POST /charges      call 2, the retry
    /// ```
    ///
    /// Call 1 and the wrapper are both `pay`, so call 1 takes the route of call 2.
    ///
    /// In the second case, an SDK's span has the same route as the requests inside it:
    ///
    /// ```text
    /// pay
    /// └ POST /charges      the SDK's span, a wrapper
    ///   ├ POST /charges    call 1, which succeeds
    ///   └ POST /charges    call 2
    /// ```
    ///
    /// Call 2 and the wrapper are both `POST /charges`, so call 2 takes the route of call 1. This undoes their
    /// separation on purpose: the tool asked the SDK for one charge, so a second charge is a duplicate.
    fn join_attempts_of_tools(&mut self, first_inner_routes: &FirstInnerRoutes) {
        let spans = &self.tree.spans;
        for node in &mut self.calls.nodes {
            if node.is_tool_or_inside_tool
                && let Some(&route) = first_inner_routes.get(&trace_and_original_route(&spans[node.span]))
            {
                node.route = route;
            }
        }
    }
}

/// Identifies a span's trace, and its route before any adjustment. All spans of `pay` in one trace give the same value.
fn trace_and_original_route(span: &Span) -> Fingerprint {
    Fingerprint::of((&span.trace, span.request().map(|request| request.route)))
}
