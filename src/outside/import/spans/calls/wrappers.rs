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
//!
//! A call's idempotency key has three states. It is `Known` if it was logged, and `Absent` if the log shows no sign of
//! one. It is `Unknown` if it may be hidden: it was redacted, or a tool did not log the arguments that would hold it.

mod ending;

use super::{CallNode, CallsBuilder, is_logged_payload};
use crate::import::access::Access;
use crate::import::limit::SPAN_DEPTH_MAX;
use crate::import::spans::request::{Protocol, Request};
use crate::import::spans::tree::{SpanIndex, SpanTree};
use crate::import::task::{Call, LoggedKey};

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

impl CallsBuilder<'_> {
    pub(super) fn inherit_from_wrappers(&mut self) {
        for node_index in 0..self.calls.nodes.len() {
            let wrappers: Vec<_> = self.wrappers(self.calls.nodes[node_index].span).take(SPAN_DEPTH_MAX).collect();
            let node = &mut self.calls.nodes[node_index];
            for wrapper in wrappers {
                let calls_in_wrapper = self.nodes_by_wrapper[&wrapper].len();
                inherit(node, self.tree, wrapper, calls_in_wrapper);
            }
        }
    }
}

/// Applies the next wrapper to the call in `node`.
///
/// `node.span` is always the call's own span. `node.outermost_span` starts there too, and moves out to each wrapper in
/// turn. So when `pay` is applied, it moves from `charges.create` to `pay`.
fn inherit(node: &mut CallNode, tree: &SpanTree, wrapper_index: SpanIndex, calls_in_wrapper: usize) {
    // A `Request` holds what one span logged, such as its name, arguments and key. A tool's span has one too.
    let Some(call_request) = tree.spans[node.span].request() else { return };
    let Some(wrapper) = tree.spans[wrapper_index].request() else { return };

    let inner_index = node.outermost_span;
    let inner = match tree.spans[inner_index].tool_request() {
        Some(tool) => InnerSpan::Tool { name: &tool.operation },
        None if inner_index == node.span => InnerSpan::Call,
        None => InnerSpan::Sdk,
    };

    // Even a sub-agent encloses the call, so this comes before the return below.
    node.outermost_span = wrapper_index;
    node.is_tool_or_inside_tool |= wrapper.protocol == Protocol::Tool;

    // A call inherits nothing from a sub-agent, whose arguments are not the call's. A wrapper around a tool is taken
    // for a sub-agent unless its name ends with that tool's name. So `billing_agent` is one, and `shop_pay` is not.
    let wrapper_is_agent = matches!(inner, InnerSpan::Tool { name } if !wrapper.operation.ends_with(name));
    if wrapper_is_agent {
        return;
    }

    inherit_arguments_and_key(&mut node.call, wrapper, inner);
    // The task field is an argument that names the task, as the user declares with `--task-field order_id`.
    node.task_field_hash = node.task_field_hash.or(wrapper.task_field_hash);

    // A tool's name helps to decide the call's `access`: whether it reads or writes.
    // Known limit: the name is ignored if an SDK's span lies directly inside the tool.
    if wrapper.protocol == Protocol::Tool && !matches!(inner, InnerSpan::Sdk) {
        node.access = access_inside_tool(node.access, wrapper.access);
    }

    // The wrapper's result or error can be attributed to this call only if the wrapper made no other call.
    if calls_in_wrapper == 1 {
        ending::inherit(node, call_request, wrapper, tree.spans[wrapper_index].end);
    }
}

/// The first row that applies decides the call's key:
///
/// | Case | The call's key |
/// |---|---|
/// | The call's key is `Known` | Stays |
/// | The wrapper's is `Known` | Becomes the wrapper's |
/// | The wrapper's is `Unknown` | Becomes `Unknown`, unless the call has a payload and the wrapper no arguments |
/// | The wrapper's is `Absent` | Stays, unless a tool's second span supplies the arguments |
fn inherit_arguments_and_key(call: &mut Call, wrapper: &Request, inner: InnerSpan<'_>) {
    // The call takes the wrapper's arguments, unless it logged its own payload, such as the body of the `POST`.
    let call_has_payload = is_logged_payload(call.arguments.as_deref());
    let takes_arguments = wrapper.arguments.is_some() && !call_has_payload;
    if takes_arguments {
        call.arguments.clone_from(&wrapper.arguments);
    }

    if matches!(call.key, LoggedKey::Known(_)) {
        return;
    }
    match wrapper.key {
        LoggedKey::Known(_) => call.key.clone_from(&wrapper.key),
        // The wrapper may hide a key, and the call may have sent that key.
        LoggedKey::Unknown => {
            // But a call that logged its payload is better evidence than a wrapper that logged no arguments.
            let call_is_better_evidence = call_has_payload && wrapper.arguments.is_none();
            if !call_is_better_evidence {
                call.key = LoggedKey::Unknown;
            }
        }
        // Suppose that `pay` logged no arguments, which left the call's key unknown. If `shop_pay` now supplies those
        // arguments, and they contain no key, then the call had none.
        LoggedKey::Absent => {
            // Sub-agents never get here, so a wrapper around a tool is that same tool.
            let is_tool_logged_twice = matches!(inner, InnerSpan::Tool { .. });
            if is_tool_logged_twice && takes_arguments {
                call.key = LoggedKey::Absent;
            }
        }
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
