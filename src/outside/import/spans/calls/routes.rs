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
struct NameInTrace(Fingerprint);

impl NameInTrace {
    fn of(span: &Span) -> Self {
        Self(Fingerprint::of((&span.trace_id, span.logged_route())))
    }
}

impl CallsBuilder<'_> {
    pub(super) fn adjust_routes_in_wrappers(&mut self) {
        let first_route_by_wrapper = self.separate_requests_of_different_tasks();
        self.join_calls_named_like_wrappers(&first_route_by_wrapper);
    }

    /// Equal requests are different tasks if different tools sent them. And if a tool sends its request again after a
    /// success, it is assumed to want a second charge. So the grouping route includes the wrapper, and the number of
    /// earlier successes:
    ///
    /// ```text
    /// pay                     the grouping route
    /// ├ POST /charges  500    (pay, POST /charges, 0)
    /// ├ POST /charges  201    (pay, POST /charges, 0)    a retry
    /// └ POST /charges  201    (pay, POST /charges, 1)    another task
    /// ```
    ///
    /// Returns the grouping route of the first request under each wrapper's name: here `(pay, POST /charges, 0)`.
    fn separate_requests_of_different_tasks(&mut self) -> HashMap<NameInTrace, Fingerprint> {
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
            first_route_by_wrapper.entry(NameInTrace::of(&spans[wrapper])).or_insert(node.grouping_route);
        }
        first_route_by_wrapper
    }

    /// If a call has the name of a wrapper, it is taken for another attempt at that wrapper's first request.
    ///
    /// For example, a tool times out with no request in the log, and the agent runs the tool again:
    ///
    /// ```text
    /// pay  timed out             is named like the wrapper `pay`, so it joins A
    /// pay
    /// └ POST /charges  201       A
    /// ```
    ///
    /// The rule also tells an SDK from a tool. A tool may charge twice on purpose, but an SDK that was asked for one
    /// charge must not. If the SDK's span is named after its request, the second charge is joined as a duplicate:
    ///
    /// ```text
    /// pay
    /// └ POST /charges            the SDK's span
    ///   ├ POST /charges  201     B
    ///   └ POST /charges  201     is named like the SDK's span, so it joins B
    /// ```
    fn join_calls_named_like_wrappers(&mut self, first_route_by_wrapper: &HashMap<NameInTrace, Fingerprint>) {
        let spans = &self.tree.spans;
        for node in &mut self.calls.nodes {
            // Known limit: if an SDK charges twice outside any tool, its requests stay separate tasks.
            if node.is_tool_or_inside_tool
                && let Some(&route) = first_route_by_wrapper.get(&NameInTrace::of(&spans[node.span]))
            {
                node.grouping_route = route;
            }
        }
    }
}
