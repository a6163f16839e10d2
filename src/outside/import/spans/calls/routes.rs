//! Decides which requests inside a *wrapper* can be attempts at one task. A wrapper is a tool's or an SDK's span.
//!
//! A span's *logged route* says what was called: `POST /charges`, or the tool `pay`. That is too coarse, because the
//! tools `pay` and `tip` may both send `POST /charges`. So each call also has a *grouping route*, which starts as the
//! logged route and is adjusted here. Only calls with the same grouping route can be attempts at one task.
//!
//! A *node* holds one call. That is usually a request, but a tool's run with no request inside also counts as a call.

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

type GroupingRoute = Fingerprint;

/// Remembers the first request that each tool or SDK sent. For example, the entry for `pay` holds the grouping route of
/// the first `POST /charges` that any run of `pay` sent in that trace.
type FirstRequests = HashMap<LoggedRouteInTrace, GroupingRoute>;

impl CallsBuilder<'_> {
    pub(super) fn adjust_routes_in_wrappers(&mut self) {
        let first_requests = self.separate_requests_of_different_tasks();
        self.join_tool_runs_without_requests(&first_requests);
        self.join_requests_named_like_sdk_span(&first_requests);
    }

    /// Adds two things to the grouping route of each request inside a wrapper:
    ///
    /// - The logged route of its innermost wrapper, because equal requests from different tools are different tasks.
    /// - The number of earlier successes, because a tool that charges again after a success is assumed to mean it.
    ///
    /// ```text
    /// pay                     (wrapper, request, earlier successes)
    /// ├ POST /charges  500    (pay, POST /charges, 0)
    /// ├ POST /charges  201    (pay, POST /charges, 0)    a retry
    /// └ POST /charges  201    (pay, POST /charges, 1)    another task
    /// ```
    ///
    /// Returns each wrapper's first request. For `pay`, that is `(pay, POST /charges, 0)`.
    fn separate_requests_of_different_tasks(&mut self) -> FirstRequests {
        let spans = &self.tree.spans;
        // The number of successful requests so far, by wrapper and logged route. Each run of `pay` counts from 0.
        let mut success_counts: HashMap<(SpanIndex, Fingerprint), usize> = HashMap::new();
        let mut first_requests = HashMap::new();

        for node_index in 0..self.calls.nodes.len() {
            let call_span = self.calls.nodes[node_index].span;
            let innermost_wrapper = self.wrappers(call_span).next();
            let Some(wrapper) = innermost_wrapper else { continue };
            // A tool that runs inside another tool is not a request.
            if spans[call_span].is_tool() {
                continue;
            }

            let node = &mut self.calls.nodes[node_index];
            let wrapper_route = spans[wrapper].logged_route();
            // The grouping route still equals the logged route here.
            let logged_route = node.grouping_route;
            let earlier_successes = success_counts.entry((wrapper, logged_route)).or_default();
            node.grouping_route = Fingerprint::of((wrapper_route, logged_route, *earlier_successes));
            if node.call.succeeded() {
                *earlier_successes += 1;
            }
            first_requests.entry(LoggedRouteInTrace::of(&spans[wrapper])).or_insert(node.grouping_route);
        }
        first_requests
    }

    /// Gives a tool's run that logged no request the grouping route of that tool's first request in the trace.
    ///
    /// ```text
    /// pay  timed out          This run logged no request,
    /// pay
    /// └ POST /charges  201    so it is taken for an attempt at this one.
    /// ```
    fn join_tool_runs_without_requests(&mut self, first_requests: &FirstRequests) {
        for node in self.calls.nodes.iter_mut().filter(|node| node.is_tool_or_inside_tool) {
            let span = &self.tree.spans[node.span];
            if span.is_tool()
                && let Some(&route_of_first_request) = first_requests.get(&LoggedRouteInTrace::of(span))
            {
                node.grouping_route = route_of_first_request;
            }
        }
    }

    /// Gives requests one grouping route if an SDK's span anywhere in their trace has the same logged route as they do.
    ///
    /// This is an exception to the rule that a request after a success is another task. An SDK that is asked for one
    /// order does not mean to make two:
    ///
    /// ```text
    /// order                   the tool
    /// └ POST /orders          the SDK's span
    ///   ├ POST /orders  201   the SDK's first request
    ///   └ POST /orders  201   gets the grouping route of the first request
    /// ```
    ///
    /// Known limits: this also joins the `POST /orders` of different tools in that trace. And it does not recognise an
    /// SDK's span with a name such as `orders.create`.
    fn join_requests_named_like_sdk_span(&mut self, first_requests: &FirstRequests) {
        // Known limit: an SDK outside any tool can repeat a request too, but those requests are not joined.
        for node in self.calls.nodes.iter_mut().filter(|node| node.is_tool_or_inside_tool) {
            let span = &self.tree.spans[node.span];
            if !span.is_tool()
                && let Some(&route_of_first_request) = first_requests.get(&LoggedRouteInTrace::of(span))
            {
                node.grouping_route = route_of_first_request;
            }
        }
    }
}
