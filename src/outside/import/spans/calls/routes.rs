//! Adjusts the route of each call that is inside a *wrapper*: a tool or SDK span, such as `execute_tool pay`.
//!
//! A *route* identifies what was called: `POST /charges` for an HTTP request, or `pay` for a tool. Only calls with the
//! same route can be attempts at one task. A first pass keeps calls apart by giving them different routes. A second
//! pass joins some calls by giving them the same route.
//!
//! Both passes change only the route in a call's *node*, its entry in the list of calls. A span always keeps the route
//! that was logged.

use std::collections::HashMap;

use super::CallsBuilder;
use crate::evidence::Fingerprint;
use crate::import::spans::span::Span;
use crate::import::spans::tree::SpanIndex;

/// A span's trace and logged route. All spans of `pay` in one trace have the same value.
type RouteInTrace = Fingerprint;

/// Maps a wrapper's logged route, such as `pay`, to the new route of the first request inside any `pay` of that trace.
type FirstInnerRoutes = HashMap<RouteInTrace, Fingerprint>;

impl CallsBuilder<'_> {
    pub(super) fn adjust_routes_in_wrappers(&mut self) {
        let first_inner_routes = self.separate_requests_of_different_tasks();
        self.join_calls_named_like_wrappers(&first_inner_routes);
    }

    /// Equal requests are different tasks if different tools sent them. And if a tool sends its request again after a
    /// success, it is assumed to want a second charge. So a request's new route includes its wrapper, and the number
    /// of earlier successes:
    ///
    /// ```text
    /// pay                     the new route
    /// ├ POST /charges  500    (pay, POST /charges, 0)
    /// ├ POST /charges  201    (pay, POST /charges, 0)    a retry
    /// └ POST /charges  201    (pay, POST /charges, 1)    another task
    /// ```
    fn separate_requests_of_different_tasks(&mut self) -> FirstInnerRoutes {
        let spans = &self.tree.spans;
        // The number of successful requests so far, by wrapper and logged route.
        let mut success_counts: HashMap<(SpanIndex, Fingerprint), usize> = HashMap::new();
        let mut first_inner_routes = FirstInnerRoutes::new();

        for node_index in 0..self.calls.nodes.len() {
            let call_span = self.calls.nodes[node_index].span;
            let innermost_wrapper = self.wrappers(call_span).next();
            let Some(wrapper) = innermost_wrapper else { continue };
            // A tool's span with no request inside also counts as a call, but this pass is only for requests.
            if spans[call_span].is_tool() {
                continue;
            }

            let node = &mut self.calls.nodes[node_index];
            let wrapper_route = spans[wrapper].logged_route();
            let earlier_successes = success_counts.entry((wrapper, node.grouping_route)).or_default();
            node.grouping_route = Fingerprint::of((wrapper_route, node.grouping_route, *earlier_successes));
            if node.call.succeeded() {
                *earlier_successes += 1;
            }
            first_inner_routes.entry(route_in_trace(&spans[wrapper])).or_insert(node.grouping_route);
        }
        first_inner_routes
    }

    /// Handles a call that was logged with the same route as a wrapper. The call is taken for another attempt at that
    /// wrapper's work, so it gets the route of the wrapper's first request. This happens in two situations.
    ///
    /// A tool times out with no request in the log, and the agent runs the tool again:
    ///
    /// ```text
    /// 1  pay  timed out            a call named like wrapper 2, so it gets the route of 3
    /// 2  pay                       a wrapper
    /// 3  └ POST /charges  201
    /// ```
    ///
    /// Or a tool asks an SDK for one charge, and the SDK makes two. The first pass has separated those requests,
    /// because one follows a success. They must be joined again, because the second charge is a duplicate:
    ///
    /// ```text
    /// 4  pay
    /// 5  └ POST /charges           the SDK's span, a wrapper
    /// 6    ├ POST /charges  201
    /// 7    └ POST /charges  201    a call named like wrapper 5, so it gets the route of 6
    /// ```
    ///
    /// The rule applies only to tools and their requests. Without the tool in line 4, calls 6 and 7 stay separate.
    fn join_calls_named_like_wrappers(&mut self, first_inner_routes: &FirstInnerRoutes) {
        let spans = &self.tree.spans;
        for node in &mut self.calls.nodes {
            if node.is_tool_or_inside_tool
                && let Some(&route) = first_inner_routes.get(&route_in_trace(&spans[node.span]))
            {
                node.grouping_route = route;
            }
        }
    }
}

fn route_in_trace(span: &Span) -> RouteInTrace {
    Fingerprint::of((&span.trace_id, span.logged_route()))
}
