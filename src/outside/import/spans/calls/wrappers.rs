//! Gives each call what the tool and SDK spans around it know: its arguments, its key and how it ended.
//!
//! Such a span is a *wrapper*. For example, `execute_tool pay` has the arguments that the `POST /charges` inside it
//! lacks. If the tool timed out, the call counts as timed out too, because its response never reached the agent.

mod ending;

use super::{Builder, CallNode};
use crate::import::access::Access;
use crate::import::limit::SPAN_DEPTH_MAX;
use crate::import::spans::request::{Protocol, Request};
use crate::import::spans::tree::{SpanIndex, SpanTree};
use crate::import::task::{Call, Key};

impl Builder<'_> {
    pub(super) fn inherit_from_wrappers(&mut self) {
        for node_index in 0..self.calls.nodes.len() {
            let wrappers: Vec<_> = self.wrappers(self.calls.nodes[node_index].span).take(SPAN_DEPTH_MAX).collect();
            for wrapper in wrappers {
                inherit(&mut self.calls.nodes[node_index], self.tree, wrapper, self.nodes_by_wrapper[&wrapper].len());
            }
        }
    }
}

/// Applies one wrapper to a call. Wrappers are applied from the inside out, so `node.outermost_span` is the span that
/// this wrapper encloses.
fn inherit(node: &mut CallNode, tree: &SpanTree, wrapper_index: SpanIndex, calls_in_wrapper: usize) {
    let wrapper_span = &tree.spans[wrapper_index];
    let (Some(call_request), Some(wrapper)) = (tree.spans[node.span].request(), wrapper_span.request()) else { return };
    let wraps_call_directly = node.outermost_span == node.span;
    let enclosed_tool = tree.spans[node.outermost_span].tool_request();
    node.outermost_span = wrapper_index;
    node.is_from_tool |= wrapper.protocol == Protocol::Tool;

    // Two nested tool spans such as `shop_pay` and `pay` describe one call. With unrelated names, the outer one is an
    // agent that runs as a tool, and its arguments are not those of this call.
    if enclosed_tool.is_some_and(|tool| !wrapper.operation.ends_with(&*tool.operation)) {
        return;
    }

    inherit_arguments_and_key(&mut node.call, wrapper, enclosed_tool);
    node.task_name = node.task_name.or(wrapper.task_name);

    // As a heuristic, a tool's name is taken to describe only the request or tool directly inside it. With an SDK span
    // in between, the name is not used to decide whether the call writes.
    if wrapper.protocol == Protocol::Tool && (wraps_call_directly || enclosed_tool.is_some()) {
        node.access = access_inside_tool(node.access, wrapper.access);
    }

    // If the wrapper made several calls, its result or error may be that of another call.
    if calls_in_wrapper == 1 {
        ending::inherit(node, call_request, wrapper, wrapper_span.end);
    }
}

fn inherit_arguments_and_key(call: &mut Call, wrapper: &Request, enclosed_tool: Option<&Request>) {
    let call_logged_payload = call.arguments.as_ref().is_some_and(|arguments| arguments.fingerprints.is_some());
    let takes_arguments = wrapper.arguments.is_some() && !call_logged_payload;
    if takes_arguments {
        call.arguments.clone_from(&wrapper.arguments);
    }

    // `Absent` means that a span shows no key. `Unknown` means that the key, if any, was redacted or not logged.
    match (&call.key, &wrapper.key) {
        (Key::Absent | Key::Unknown, Key::Known(_)) => call.key.clone_from(&wrapper.key),
        // The tool `pay` logged no arguments, but `shop_pay` around it did, and they show that there was no key.
        (Key::Unknown, Key::Absent) if takes_arguments && enclosed_tool.is_some() => call.key = Key::Absent,
        // The POST shows no key, but the tool around it may hide one, such as a redacted argument. So the key counts as
        // absent only if the POST logged its body, and the tool logged no arguments.
        (Key::Absent, Key::Unknown) => {
            let only_call_logged_payload = call_logged_payload && wrapper.arguments.is_none();
            call.key = if only_call_logged_payload { Key::Absent } else { Key::Unknown };
        }
        _ => {}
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
