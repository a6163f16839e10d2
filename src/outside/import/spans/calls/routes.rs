//! Decides which requests inside a *wrapper* can be attempts at one task. A wrapper is a tool's or an SDK's span.
//!
//! A span's *logged route* says what was called: `POST /charges`, or the tool `pay`. That is too coarse, because the
//! tools `pay` and `tip` may both send `POST /charges`. So each call also has a *grouping route*, which starts as the
//! logged route and is adjusted here. Only calls with the same grouping route can be attempts at one task.

use std::collections::HashMap;

use super::CallsBuilder;
use crate::evidence::Fingerprint;
use crate::import::spans::span::Span;
use crate::import::spans::tree::SpanIndex;

/// Equal for all spans with one logged route in one trace, such as all runs of `pay`.
#[derive(PartialEq, Eq, Hash)]
struct LoggedRouteInTrace(Fingerprint);

impl LoggedRouteInTrace {
    fn of(span: &Span) -> Self {
        Self(Fingerprint::of((&span.trace_id, span.logged_route())))
    }
}

impl CallsBuilder<'_> {
    pub(super) fn adjust_routes_in_wrappers(&mut self) {
        let first_route_by_wrapper = self.separate_requests_of_different_tasks();
        self.join_calls_with_route_of_wrapper(&first_route_by_wrapper);
    }

    /// The first pass adds two things to a request's grouping route:
    ///
    /// - The logged route of its wrapper, because equal requests from different tools are different tasks.
    /// - The number of earlier successes, because a tool that charges again after a success is assumed to mean it.
    ///
    /// ```text
    /// pay                     the grouping route
    /// ├ POST /charges  500    (pay, POST /charges, 0)
    /// ├ POST /charges  201    (pay, POST /charges, 0)    a retry
    /// └ POST /charges  201    (pay, POST /charges, 1)    another task
    /// ```
    ///
    /// Returns a map from each wrapper's logged route to the grouping route of its first request. Here, it maps `pay`
    /// to `(pay, POST /charges, 0)`.
    fn separate_requests_of_different_tasks(&mut self) -> HashMap<LoggedRouteInTrace, Fingerprint> {
        let spans = &self.tree.spans;
        // The number of successful requests so far, by wrapper and logged route.
        let mut success_counts: HashMap<(SpanIndex, Fingerprint), usize> = HashMap::new();
        let mut first_route_by_wrapper = HashMap::new();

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
            first_route_by_wrapper.entry(LoggedRouteInTrace::of(&spans[wrapper])).or_insert(node.grouping_route);
        }
        first_route_by_wrapper
    }

    /// The second pass finds each call that has the same logged route as a wrapper. That call gets the grouping route
    /// of the wrapper's first request, so that the two can be one task. This matters in two cases.
    ///
    /// In the first case, a tool times out with no request in the log, and the agent runs the tool again:
    ///
    /// ```text
    ///                          before this pass           after it
    /// pay  timed out           pay                        (pay, POST /charges, 0)
    /// pay
    /// └ POST /charges  201     (pay, POST /charges, 0)    unchanged
    /// ```
    ///
    /// In the second case, an SDK is asked for one charge, but makes two. The first pass took the second 201 for
    /// another task. That request has the same logged route as the SDK's span, so this pass joins the two again:
    ///
    /// ```text
    /// pay                      before this pass           after it
    /// └ POST /charges (SDK)
    ///   ├ POST /charges  201   (SDK, POST /charges, 0)    unchanged
    ///   └ POST /charges  201   (SDK, POST /charges, 1)    (SDK, POST /charges, 0)
    /// ```
    fn join_calls_with_route_of_wrapper(&mut self, first_route_by_wrapper: &HashMap<LoggedRouteInTrace, Fingerprint>) {
        let spans = &self.tree.spans;
        for node in &mut self.calls.nodes {
            // Known limit: if an SDK charges twice outside any tool, its requests stay separate tasks.
            if node.is_tool_or_inside_tool
                && let Some(&route) = first_route_by_wrapper.get(&LoggedRouteInTrace::of(&spans[node.span]))
            {
                node.grouping_route = route;
            }
        }
    }
}
