//! Gives each call what the tool and SDK spans around it know: its arguments, its key and how it ended.
//!
//! Such a span is a *wrapper*. For example, `execute_tool pay` has the arguments that the `POST /charges` inside it
//! lacks. If the tool timed out, the call counts as timed out too, because its response never reached the agent.

use std::collections::HashMap;

use super::{Builder, CallNode};
use crate::evidence::Fingerprint;
use crate::import::access::Access;
use crate::import::spans::request::{Protocol, Request};
use crate::import::spans::span::Span;
use crate::import::spans::tree::SpanTree;
use crate::import::task::{Call, End, Key, Outcome};

impl Builder<'_> {
    pub(super) fn inherit_from_wrappers(&mut self) {
        // A *route* identifies what was called, such as `POST /charges`. This counts each wrapper's successes on each
        // route: if one tool run charges twice without a failure, those are two tasks.
        let mut completed: HashMap<(usize, Fingerprint), usize> = HashMap::new();
        // The first route that each tool calls in a trace.
        let mut first_routes: HashMap<Fingerprint, Fingerprint> = HashMap::new();

        for position in 0..self.calls.nodes.len() {
            let wrappers = self.wrappers(self.calls.nodes[position].span);
            let node = &mut self.calls.nodes[position];
            for wrapper in &wrappers {
                let is_only_call = self.wrapped[wrapper].len() == 1;
                inherit(node, self.tree, *wrapper, is_only_call);
            }

            // Only calls on one route can be one task, so the wrapper and the count become part of the route.
            if let Some(&wrapper) = wrappers.first()
                && self.tree.spans[node.span].request().is_some_and(|request| request.protocol != Protocol::Tool)
            {
                let wrapper_route = self.tree.spans[wrapper].request().map(|request| request.route);
                let count = completed.entry((wrapper, node.route)).or_default();
                node.route = Fingerprint::of((wrapper_route, node.route, *count));
                *count += usize::from(node.call.succeeded());
                first_routes.entry(tool_in_trace(&self.tree.spans[wrapper])).or_insert(node.route);
            }
        }

        // A run that timed out may lack the request that the tool's other runs have.
        for node in self.calls.nodes.iter_mut().filter(|node| node.is_from_tool) {
            if let Some(&route) = first_routes.get(&tool_in_trace(&self.tree.spans[node.span])) {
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

/// Applies the next wrapper, going outwards. Its ending counts only if it made no other call.
fn inherit(node: &mut CallNode, tree: &SpanTree, wrapper: usize, is_only_call: bool) {
    let span = &tree.spans[wrapper];
    let (Some(own), Some(outer)) = (tree.spans[node.span].request(), span.request()) else { return };
    let is_nearest = node.outermost == node.span;
    // An agent that runs as a tool has another name than its own tools, and other arguments.
    let inner_tool = tree.spans[node.outermost].request().filter(|inner| inner.protocol == Protocol::Tool);
    let is_same_call = inner_tool.is_none_or(|inner| outer.operation.ends_with(&*inner.operation));
    node.outermost = wrapper;
    node.is_from_tool |= outer.protocol == Protocol::Tool;
    if !is_same_call {
        return;
    }

    if outer.arguments.is_some() && !has_payload(&node.call) {
        node.call.arguments.clone_from(&outer.arguments);
        // The key was unknown only for lack of arguments.
        if node.call.key == Key::Unknown && inner_tool.is_some() {
            node.call.key = Key::Absent;
        }
    }
    // A tool that logs no arguments has an unknown key. That is ignored if the call's own payload was logged.
    if outer.key != Key::Unknown || outer.arguments.is_some() || !has_payload(&node.call) {
        node.call.key.merge(&outer.key);
    }

    node.task_name = node.task_name.or(outer.task_name);
    // A tool's name may say more than `POST` does. `MayWrite` adds nothing to that.
    if outer.protocol == Protocol::Tool && (is_nearest || inner_tool.is_some()) && outer.access != Access::MayWrite {
        node.access = if node.access == Access::Idempotent { node.access.min(outer.access) } else { outer.access };
    }

    if is_only_call {
        inherit_ending(node, own, outer, span.end);
    }
}

/// `own` is the request of the call, and `outer` that of its wrapper.
fn inherit_ending(node: &mut CallNode, own: &Request, outer: &Request, outer_end: Option<u64>) {
    let failure = outer.outcome.filter(|outcome| !outcome.is_success());
    if failure.is_some() {
        node.tool_failed_at = node.tool_failed_at.or(outer_end);
    }

    let call = &mut node.call;
    if !call.succeeded() {
        return;
    }
    if outer.result.is_some() {
        call.result.clone_from(&outer.result);
    }
    let (Some(at), Some(failure)) = (outer_end, failure) else {
        if call.response.is_none() {
            call.response.clone_from(&outer.response);
        }
        return;
    };

    // Over MCP, a tool's error arrives in a successful HTTP response.
    let carries_tool = own.protocol == Protocol::Tool || own.target.contains("mcp");
    let outcome = if carries_tool {
        failure
    } else {
        // Any other request has succeeded, so the tool failed after its work. A rejection cannot undo that.
        match failure {
            Outcome::Status(..500) | Outcome::Declined | Outcome::NotSent => return,
            Outcome::Failed => Outcome::AmbiguousError,
            other => other,
        }
    };
    call.end = Some(End { at, outcome });
    call.response = None;
}
