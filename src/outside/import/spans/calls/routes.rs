//! Adjusts the route of each call that is inside a *wrapper*: a tool or SDK span, such as `execute_tool pay`.
//!
//! A *route* identifies what was called. An HTTP request has a route such as `POST /charges`, and a tool's route is its
//! name. Only calls with the same route can be attempts at one task. So this file keeps two calls apart by giving them
//! different routes, and lets them form a task by giving them one route.
//!
//! ```text
//! A: two tasks            B: one task             C: one task
//!
//! pay                     pay  timed out          pay
//! ├ POST /charges  201    pay                     └ POST /charges  (an SDK's span)
//! └ POST /charges  201    └ POST /charges  201      ├ POST /charges  201
//!                                                   └ POST /charges  201
//! ```
//!
//! - In A, the tool itself sent a second request after a success. That request is taken for another charge.
//! - In B, the first `pay` has no request inside, so that span counts as a call. The `POST` is its retry.
//! - In C, the tool asked the SDK for one charge, and the SDK made two. The second charge is a duplicate.
//!
//! Each call has a *node*, which holds the *adjusted* route. The call's span keeps the *original* route.

use std::collections::HashMap;

use super::Builder;
use crate::evidence::Fingerprint;
use crate::import::spans::span::Span;
use crate::import::spans::tree::SpanIndex;

/// Identifies a span's trace and original route. All spans of `pay` in one trace have the same value.
type RouteInTrace = Fingerprint;

/// For each wrapper, the adjusted route of the first request inside it.
type FirstInnerRoutes = HashMap<RouteInTrace, Fingerprint>;

impl Builder<'_> {
    pub(super) fn adjust_routes_in_wrappers(&mut self) {
        let first_inner_routes = self.separate_requests_of_different_tasks();
        self.join_attempts_of_tools(&first_inner_routes);
    }

    /// Gives equal requests different routes if they come from different tools, or if a success lies between them, as
    /// in A. For example, if `pay` gets the responses 500, 201 and 201, only its first two requests share a route.
    fn separate_requests_of_different_tasks(&mut self) -> FirstInnerRoutes {
        let spans = &self.tree.spans;
        // The number of successful requests so far, by wrapper and original route.
        let mut success_counts: HashMap<(SpanIndex, Fingerprint), usize> = HashMap::new();
        let mut first_inner_routes = FirstInnerRoutes::new();

        for node_index in 0..self.calls.nodes.len() {
            let call_span = self.calls.nodes[node_index].span;
            let innermost_wrapper = self.wrappers(call_span).next();
            let Some(wrapper) = innermost_wrapper else { continue };
            // Only requests are separated, and not a call like the first `pay` in B.
            if spans[call_span].is_tool() {
                continue;
            }

            let node = &mut self.calls.nodes[node_index];
            let wrapper_route = spans[wrapper].route();
            let earlier_successes = success_counts.entry((wrapper, node.route)).or_default();
            node.route = Fingerprint::of((wrapper_route, node.route, *earlier_successes));
            if node.call.succeeded() {
                *earlier_successes += 1;
            }
            first_inner_routes.entry(route_in_trace(&spans[wrapper])).or_insert(node.route);
        }
        first_inner_routes
    }

    /// Joins the calls of B and of C. In both pictures, a call has the same original route as a wrapper. Such a call
    /// takes the adjusted route of the first request inside that wrapper:
    ///
    /// - In B, the `pay` that timed out matches the second `pay`. So it takes the route of the `POST`.
    /// - In C, the last `POST` matches the SDK's span. So it takes the route of the first `POST` inside that span.
    fn join_attempts_of_tools(&mut self, first_inner_routes: &FirstInnerRoutes) {
        let spans = &self.tree.spans;
        for node in &mut self.calls.nodes {
            if node.is_tool_or_inside_tool
                && let Some(&route) = first_inner_routes.get(&route_in_trace(&spans[node.span]))
            {
                node.route = route;
            }
        }
    }
}

fn route_in_trace(span: &Span) -> RouteInTrace {
    Fingerprint::of((&span.trace, span.route()))
}
