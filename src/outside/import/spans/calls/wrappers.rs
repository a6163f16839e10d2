//! Gives each call what the tool and SDK spans around it know: its arguments, its key and how it ended.
//!
//! Such a span is a *wrapper*. For example, `execute_tool pay` has the arguments that the `POST /charges` inside it
//! lacks. If the tool timed out, the call counts as timed out too, because its response never reached the agent.
//!
//! A call may have several wrappers, which are applied from the inside out. For example, one tool may be logged twice:
//!
//! ```text
//! shop_pay             the tool, under a longer name
//! └ pay                the same tool
//!   └ POST /charges    the call
//! ```

mod ending;

use std::mem;

use super::{CallNode, CallsBuilder};
use crate::import::access::Access;
use crate::import::limit::SPAN_DEPTH_MAX;
use crate::import::spans::request::{Protocol, Request};
use crate::import::spans::tree::{SpanIndex, SpanTree};
use crate::import::task::{Call, LoggedKey};

impl CallsBuilder<'_> {
    /// Updates the calls that the builder has collected from the spans. Each call is stored in a `CallNode`.
    pub(super) fn inherit_from_wrappers(&mut self) {
        for node_index in 0..self.calls.nodes.len() {
            let wrappers: Vec<_> = self.wrappers(self.calls.nodes[node_index].span).take(SPAN_DEPTH_MAX).collect();
            for wrapper in wrappers {
                inherit(&mut self.calls.nodes[node_index], self.tree, wrapper, self.nodes_by_wrapper[&wrapper].len());
            }
        }
    }
}

/// Applies the next wrapper to the call in `node`.
fn inherit(node: &mut CallNode, tree: &SpanTree, wrapper_index: SpanIndex, calls_in_wrapper: usize) {
    // A `Request` holds what one span logged, such as its name, arguments and key. A tool's span has one too.
    let Some(call_request) = tree.spans[node.span].request() else { return };
    let Some(wrapper) = tree.spans[wrapper_index].request() else { return };

    // `outermost_span` starts at the call's own span, and moves outwards with each wrapper.
    let enclosed_span = mem::replace(&mut node.outermost_span, wrapper_index);
    let enclosed_tool = tree.spans[enclosed_span].tool_request();
    node.is_tool_or_inside_tool |= wrapper.protocol == Protocol::Tool;

    // A call inherits nothing from an agent that called its tool, because the agent's arguments are not the call's.
    // Only the name tells such an agent from a tool that is logged twice: `shop_pay` ends with `pay`, and
    // `billing_agent` does not.
    let wrapper_is_agent = enclosed_tool.is_some_and(|tool| !wrapper.operation.ends_with(&*tool.operation));
    if wrapper_is_agent {
        return;
    }

    inherit_arguments_and_key(&mut node.call, wrapper, enclosed_tool);
    node.task_field_hash = node.task_field_hash.or(wrapper.task_field_hash);

    // A tool's name helps to decide the call's `access`: whether it reads or writes.
    // Known limit: the name is ignored if an SDK's span lies directly inside the tool, between `pay` and the POST.
    let encloses_sdk_span = enclosed_span != node.span && enclosed_tool.is_none();
    if wrapper.protocol == Protocol::Tool && !encloses_sdk_span {
        node.access = access_inside_tool(node.access, wrapper.access);
    }

    // The wrapper's result or error can be attributed to this call only if the wrapper made no other call.
    if calls_in_wrapper == 1 {
        ending::inherit(node, call_request, wrapper, tree.spans[wrapper_index].end);
    }
}

fn inherit_arguments_and_key(call: &mut Call, wrapper: &Request, enclosed_tool: Option<&Request>) {
    // If a call's payload was logged, its arguments have `fingerprints`, which are hashes of that payload. Otherwise
    // they are only attributes of its span, such as `order.id`, and the wrapper's arguments replace them.
    let call_logged_payload = call.arguments.as_ref().is_some_and(|arguments| arguments.fingerprints.is_some());
    let takes_arguments = wrapper.arguments.is_some() && !call_logged_payload;
    if takes_arguments {
        call.arguments.clone_from(&wrapper.arguments);
    }

    // - `Known`: the span shows a key.
    // - `Absent`: the span shows no key.
    // - `Unknown`: the span may hide a key. The key was redacted, or the span is a tool that logged no arguments.
    match (&call.key, &wrapper.key) {
        // `pay` logged a key, and the POST did not.
        (LoggedKey::Absent | LoggedKey::Unknown, LoggedKey::Known(_)) => call.key.clone_from(&wrapper.key),
        // `pay` may have had a key, which the POST may have sent in a header that was not logged.
        (LoggedKey::Absent, LoggedKey::Unknown) => {
            // If only the POST logged what it sent, its span is the better evidence, and the key stays absent.
            let only_call_logged_payload = call_logged_payload && wrapper.arguments.is_none();
            if !only_call_logged_payload {
                call.key = LoggedKey::Unknown;
            }
        }
        // A tool's second span can settle a doubt that its first span raised. `pay` logged no arguments, which made the
        // POST's key unknown. Now `shop_pay` supplies the arguments, and they contain no key.
        (LoggedKey::Unknown, LoggedKey::Absent) if takes_arguments && enclosed_tool.is_some() => {
            call.key = LoggedKey::Absent;
        }
        _ => {}
    }
}

/// A tool's name usually says more than its request does: `search_orders` only reads, even if it sends a `POST`.
const fn access_inside_tool(by_request: Access, by_tool_name: Access) -> Access {
    match (by_request, by_tool_name) {
        // There are two exceptions. A name that only says "may write" is too vague to overrule the request. And an
        // idempotent request, such as a `PUT`, is safe to repeat even inside `create_order`.
        (_, Access::MayWrite) | (Access::Idempotent, Access::Create) => by_request,
        _ => by_tool_name,
    }
}
