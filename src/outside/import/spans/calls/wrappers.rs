//! Gives each call what the tool and SDK spans around it know: its arguments, its key and how it ended.
//!
//! Such a span is a *wrapper*. For example, `execute_tool pay` has the arguments that the `POST /charges` inside it
//! lacks. If the tool timed out, the call counts as timed out too, because its response never reached the agent.
//!
//! A call may have several wrappers, which are applied from the inside out:
//!
//! ```text
//! billing_agent            a sub-agent, which is logged as a tool
//! └ shop_pay               the tool `pay`, logged a second time under a longer name
//!   └ pay                  the tool
//!     └ charges.create     an SDK's span
//!       └ POST /charges    the call
//! ```

mod arguments;
mod ending;

use super::{CallNode, CallsBuilder};
use crate::import::access::Access;
use crate::import::limit::SPAN_DEPTH_MAX;
use crate::import::spans::span::Span;

/// What lies directly inside a wrapper.
#[derive(Clone, Copy)]
enum InnerSpan<'a> {
    /// A tool, such as `pay` inside `shop_pay`.
    Tool { name: &'a str },
    /// An SDK's span, such as `charges.create` inside `pay`.
    Sdk,
    /// The call's request, such as `POST /charges` inside `charges.create`.
    Call,
}

impl<'a> InnerSpan<'a> {
    fn tool(span: &'a Span) -> Option<Self> {
        span.tool_request().map(|tool| Self::Tool { name: &tool.operation })
    }
}

impl CallsBuilder<'_> {
    pub(super) fn inherit_from_wrappers(&mut self) {
        for node_index in 0..self.calls.nodes.len() {
            let wrappers: Vec<_> = self.wrappers(self.calls.nodes[node_index].span).take(SPAN_DEPTH_MAX).collect();
            let node = &mut self.calls.nodes[node_index];
            let call_span = &self.tree.spans[node.span];

            let mut inner = InnerSpan::tool(call_span).unwrap_or(InnerSpan::Call);
            for wrapper in wrappers {
                let wrapper_span = &self.tree.spans[wrapper];
                node.outermost_span = wrapper;
                node.is_tool_or_inside_tool |= wrapper_span.is_tool();

                let calls_in_wrapper = self.nodes_by_wrapper[&wrapper].len();
                inherit(node, call_span, wrapper_span, inner, calls_in_wrapper);
                inner = InnerSpan::tool(wrapper_span).unwrap_or(InnerSpan::Sdk);
            }
        }
    }
}

/// Applies one wrapper to the call in `node`.
fn inherit(node: &mut CallNode, call_span: &Span, wrapper_span: &Span, inner: InnerSpan<'_>, calls_in_wrapper: usize) {
    // A `Request` holds what one span logged, such as its name, arguments and key. A tool's span has one too.
    let Some(call_request) = call_span.request() else { return };
    let Some(wrapper) = wrapper_span.request() else { return };

    // A call inherits nothing from a sub-agent, whose arguments are not the call's. A wrapper around a tool is taken
    // for a sub-agent unless its name ends with that tool's name. So `billing_agent` is one, and `shop_pay` is not.
    let wrapper_is_agent = matches!(inner, InnerSpan::Tool { name } if !wrapper.operation.ends_with(name));
    if wrapper_is_agent {
        return;
    }

    let is_tool_logged_twice = matches!(inner, InnerSpan::Tool { .. });
    arguments::inherit_with_key(&mut node.call, wrapper, is_tool_logged_twice);
    // The task field is an argument that names the task, as the user declares with `--task-field order_id`.
    node.task_field_hash = node.task_field_hash.or(wrapper.task_field_hash);

    // A tool's name helps to decide the call's `access`: whether it reads or writes.
    // Known limit: the name is ignored if an SDK's span lies directly inside the tool.
    if wrapper_span.is_tool() && !matches!(inner, InnerSpan::Sdk) {
        node.access = access_inside_tool(node.access, wrapper.access);
    }

    // The wrapper's result or error can be attributed to this call only if the wrapper made no other call.
    if calls_in_wrapper == 1 {
        ending::inherit(node, call_request, wrapper, wrapper_span.end);
    }
}

/// A tool's name usually says more than its request does: `search_orders` only reads, even if it sends a `POST`.
const fn access_inside_tool(by_request: Access, by_tool_name: Access) -> Access {
    match (by_request, by_tool_name) {
        // The request decides in two cases:
        // - The tool's name is too vague to show whether the tool writes.
        // - The request is idempotent. A `PUT` is safe to repeat even inside `create_order`.
        (_, Access::MayWrite) | (Access::Idempotent, Access::Create) => by_request,
        _ => by_tool_name,
    }
}
