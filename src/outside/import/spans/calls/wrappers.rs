//! Gives each call what the tool and SDK spans around it know: its arguments, its key and how it ended.
//!
//! Such a span is a *wrapper*. For example, `execute_tool pay` has the arguments that the `POST /charges` inside it
//! lacks. If the tool timed out, the call counts as timed out too, because its response never reached the agent.
//!
//! A wrapper also changes the call's *route*, which identifies what was called. Only calls with the same route can be
//! attempts at one task.

use std::collections::HashMap;

use super::{Builder, CallNode};
use crate::evidence::Fingerprint;
use crate::import::access::Access;
use crate::import::spans::request::{Protocol, Request};
use crate::import::spans::span::Span;
use crate::import::spans::tree::{SpanIndex, SpanTree};
use crate::import::task::{Call, End, Key, Outcome};

impl Builder<'_> {
    pub(super) fn inherit_from_wrappers(&mut self) {
        // The number of successful calls so far, by wrapper and route.
        let mut success_counts: HashMap<(SpanIndex, Fingerprint), usize> = HashMap::new();
        // The first route that each tool calls in a trace.
        let mut first_route_by_tool: HashMap<Fingerprint, Fingerprint> = HashMap::new();

        for node_index in 0..self.calls.nodes.len() {
            let wrappers = self.wrappers(self.calls.nodes[node_index].span);
            let node = &mut self.calls.nodes[node_index];
            for wrapper in &wrappers {
                inherit(node, self.tree, *wrapper, self.nodes_by_wrapper[wrapper].len());
            }

            // Equal requests from different tools are different tasks. So are two successful charges in one run of a
            // tool. The wrapper's route and its number of earlier successes therefore become part of the call's route.
            // For the responses 500, 201, 201, that number is 0, 0, 1, so only the first two calls share a route.
            if let Some(&nearest) = wrappers.first()
                && self.tree.spans[node.span].request().is_some_and(|request| request.protocol != Protocol::Tool)
            {
                let wrapper_route = self.tree.spans[nearest].request().map(|request| request.route);
                let successes = success_counts.entry((nearest, node.route)).or_default();
                node.route = Fingerprint::of((wrapper_route, node.route, *successes));
                if node.call.succeeded() {
                    *successes += 1;
                }
                first_route_by_tool.entry(tool_in_trace(&self.tree.spans[nearest])).or_insert(node.route);
            }
        }

        // If a tool timed out, the span of its request may be missing, so that the tool's own span is the call. That
        // call gets the route of the request in the tool's other runs, so that it can be linked to its retry.
        // The lookup uses the call's own span, so it finds nothing for an HTTP request inside a tool.
        for node in self.calls.nodes.iter_mut().filter(|node| node.is_from_tool) {
            if let Some(&route) = first_route_by_tool.get(&tool_in_trace(&self.tree.spans[node.span])) {
                node.route = route;
            }
        }
    }
}

/// Equal for all runs of one tool in one trace.
fn tool_in_trace(span: &Span) -> Fingerprint {
    Fingerprint::of((&span.trace, span.request().map(|request| request.route)))
}

fn has_payload(call: &Call) -> bool {
    call.arguments.as_ref().is_some_and(|arguments| arguments.payload.is_some())
}

/// Applies one wrapper to a call. Wrappers are applied from the inside out, so `node.outermost_span` is the span that
/// this wrapper encloses.
fn inherit(node: &mut CallNode, tree: &SpanTree, wrapper_index: SpanIndex, calls_in_wrapper: usize) {
    let wrapper_span = &tree.spans[wrapper_index];
    let (Some(request), Some(wrapper)) = (tree.spans[node.span].request(), wrapper_span.request()) else { return };
    let wraps_call_directly = node.outermost_span == node.span;
    let enclosed_tool = tree.spans[node.outermost_span].tool_request();
    node.outermost_span = wrapper_index;
    node.is_from_tool |= wrapper.protocol == Protocol::Tool;

    // Two nested tool spans such as `shop_pay` and `pay` describe one call. With unrelated names, the outer one is an
    // agent that runs as a tool, and its arguments are not those of this call.
    if enclosed_tool.is_some_and(|tool| !wrapper.operation.ends_with(&*tool.operation)) {
        return;
    }

    // `Key::Absent` means that the call had no key, and `Key::Unknown` that the log does not show it. `fill_from` keeps
    // a known key, and otherwise copies the wrapper's, unless that is `Absent`.
    if wrapper.arguments.is_some() && !has_payload(&node.call) {
        node.call.arguments.clone_from(&wrapper.arguments);
        // `pay` logged no arguments, but `shop_pay` around it did. If those have no key, the call had none.
        if node.call.key == Key::Unknown && enclosed_tool.is_some() {
            node.call.key = Key::Absent;
        }
    }
    // If the call's payload shows no key, a wrapper that logged nothing must not turn `Absent` into `Unknown`.
    let call_knows_key_better = wrapper.key == Key::Unknown && wrapper.arguments.is_none() && has_payload(&node.call);
    if !call_knows_key_better {
        node.call.key.fill_from(&wrapper.key);
    }
    node.task_name = node.task_name.or(wrapper.task_name);

    let tool_names_this_call = wrapper.protocol == Protocol::Tool && (wraps_call_directly || enclosed_tool.is_some());
    if tool_names_this_call {
        node.access = access_inside_tool(node.access, wrapper.access);
    }

    // If the wrapper made several calls, its result or error may be that of another call.
    if calls_in_wrapper == 1 {
        inherit_ending(node, request, wrapper, wrapper_span.end);
    }
}

/// A tool's name usually says more than its request does: `search_orders` only reads, even if it sends a `POST`.
const fn access_inside_tool(by_request: Access, by_tool_name: Access) -> Access {
    match (by_request, by_tool_name) {
        // `MayWrite` adds nothing, and a `PUT` is safe to repeat even inside `create_order`.
        (_, Access::MayWrite) | (Access::Idempotent, Access::Create) => by_request,
        _ => by_tool_name,
    }
}

/// Gives a successful call the result or the failure of its wrapper. A failed call keeps its own error.
fn inherit_ending(node: &mut CallNode, request: &Request, wrapper: &Request, wrapper_ended_at: Option<u64>) {
    let failure = wrapper.outcome.filter(|outcome| !outcome.is_success());
    // Whatever the request's outcome, the agent sees the wrapper's failure, so its next call may be a retry.
    if failure.is_some() {
        node.tool_failed_at = node.tool_failed_at.or(wrapper_ended_at);
    }

    let call = &mut node.call;
    if !call.succeeded() {
        return;
    }
    if wrapper.result.is_some() {
        call.result_excerpt.clone_from(&wrapper.result);
    }
    let (Some(at), Some(failure)) = (wrapper_ended_at, failure) else {
        if call.response.is_none() {
            call.response.clone_from(&wrapper.response);
        }
        return;
    };

    // The request succeeded, but its wrapper failed.
    let request_runs_tool = request.protocol == Protocol::Tool || request.target.contains("mcp");
    let outcome = if request_runs_tool {
        // Over MCP, a tool's error arrives in a successful HTTP response, so the wrapper has the true outcome.
        failure
    } else {
        // The tool failed after its request took effect. The call must not get an outcome that means "no effect".
        match failure {
            // A refusal or an unsent request would deny the effect, so the call keeps its success.
            Outcome::Status(..500) | Outcome::Declined | Outcome::NotSent => return,
            // `Failed`, an error without a known cause, also counts as no effect. `AmbiguousError` allows for one.
            Outcome::Failed => Outcome::AmbiguousError,
            other => other,
        }
    };
    call.end = Some(End { at, outcome });
    call.response = None;
}
