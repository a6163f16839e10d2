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
    /// Separates the requests by a general rule, and then joins calls again in two special cases.
    pub(super) fn adjust_routes_in_wrappers(&mut self) {
        let first_requests = self.separate_requests_of_different_tasks();
        self.join_tools_without_requests(&first_requests);
        self.join_requests_of_sdk(&first_requests);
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
    /// Returns each wrapper's first request, for the special cases. For `pay`, that is `(pay, POST /charges, 0)`.
    fn separate_requests_of_different_tasks(&mut self) -> FirstRequests {
        let spans = &self.tree.spans;
        // The number of successful requests so far, by wrapper and logged route. Each run of `pay` counts from 0.
        let mut success_counts: HashMap<(SpanIndex, Fingerprint), usize> = HashMap::new();
        let mut first_requests = HashMap::new();

        for node_index in 0..self.calls.nodes.len() {
            let call_span = self.calls.nodes[node_index].span;
            let innermost_wrapper = self.wrappers(call_span).next();
            let Some(wrapper) = innermost_wrapper else { continue };
            // This rule is only for requests.
            if spans[call_span].is_tool() {
                continue;
            }

            let node = &mut self.calls.nodes[node_index];
            let wrapper_route = spans[wrapper].logged_route();
            // Nothing has adjusted this route yet.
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

    /// Lets a tool's run that logged no request be one task with another run that did. The empty run takes the grouping
    /// route of that tool's first request:
    ///
    /// ```text
    ///                          before                     after
    /// pay  timed out           pay                        (pay, POST /charges, 0)
    /// pay
    /// └ POST /charges  201     (pay, POST /charges, 0)    unchanged
    /// ```
    fn join_tools_without_requests(&mut self, first_requests: &FirstRequests) {
        for node in &mut self.calls.nodes {
            let span = &self.tree.spans[node.span];
            // If the tool had sent a request, the node would hold that request's span instead.
            let is_tool_without_request = span.is_tool();
            if is_tool_without_request && let Some(&route) = first_requests.get(&LoggedRouteInTrace::of(span)) {
                node.grouping_route = route;
            }
        }
    }

    /// If a tool calls an SDK, lets that SDK's requests be one task even after a success. An SDK that is asked for one
    /// charge does not mean to make two. So each request takes the grouping route of the SDK's first request:
    ///
    /// ```text
    /// pay                              earlier successes in the grouping route
    /// └ POST /charges, the SDK's span  before    after
    ///   ├ POST /charges  201           0         0
    ///   └ POST /charges  201           1         0
    /// ```
    fn join_requests_of_sdk(&mut self, first_requests: &FirstRequests) {
        for node in &mut self.calls.nodes {
            let span = &self.tree.spans[node.span];
            let is_request_inside_tool = node.is_tool_or_inside_tool && !span.is_tool();
            if !is_request_inside_tool {
                continue;
            }

            // An SDK's span is recognised by having the same logged route as its requests, here `POST /charges`.
            // `first_requests` is keyed by the routes of wrappers, so the request's own route finds only such a span.
            let sdk_route = LoggedRouteInTrace::of(span);
            if let Some(&first_request_of_sdk) = first_requests.get(&sdk_route) {
                node.grouping_route = first_request_of_sdk;
            }
        }
    }
}
