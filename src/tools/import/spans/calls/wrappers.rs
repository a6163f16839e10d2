//! Gives each call what the tool and SDK spans around it know: its arguments, its key and how it ended.
//!
//! Such a span is a [wrapper](super). For example, `execute_tool pay` has the arguments that the `POST /charges` inside it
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

use super::{CallNode, CallsBuilder};
use crate::evidence::access::Access;
use crate::import::limit::SPAN_DEPTH_MAX;
use crate::import::spans::request::{Protocol, Request, is_logged_payload};
use crate::import::spans::span::Span;
use crate::import::task::{Call, CallOutcome, LoggedKey, TimedOutcome};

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
    inherit_with_key(&mut node.call, wrapper, is_tool_logged_twice);
    // The task field is an argument that names the task, as the user declares with `--task-field order_id`.
    node.task_field_hash = node.task_field_hash.or(wrapper.task_field_hash);

    // A tool's name helps to decide the call's `access`: whether it reads or writes.
    // Known limit: the name is ignored if an SDK's span lies directly inside the tool.
    if wrapper_span.is_tool() && !matches!(inner, InnerSpan::Sdk) {
        node.access = access_inside_tool(node.access, wrapper.access);
    }

    // The wrapper's result or error can be attributed to this call only if the wrapper made no other call.
    if calls_in_wrapper == 1 {
        inherit_ending(node, call_request, wrapper, wrapper_span.end);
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

/// `is_tool_logged_twice` says that the wrapper lies around another span of the same tool, as `shop_pay` around `pay`.
///
/// For example, the tool `pay` logs `{"amount": 5, "idempotency_key": "k1"}`, but the `POST /charges` inside it logs
/// neither a body nor a key. The call then takes both from `pay`.
///
/// A call's idempotency key has three states. It is `Known` if it was logged, and `Absent` if the log shows no sign of
/// one. It is `Unknown` if it may be hidden: it was redacted, or a tool did not log the arguments that would hold it.
fn inherit_with_key(call: &mut Call, wrapper: &Request, is_tool_logged_twice: bool) {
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
            if is_tool_logged_twice && takes_arguments {
                call.key = LoggedKey::Absent;
            }
        }
    }
}

/// Gives a successful call the result or the failure of its wrapper. A failed call keeps its own error.
///
/// For example, `POST /charges` succeeds, but the tool `pay` around it times out. The response never reached the agent,
/// so the call counts as timed out. Three values describe that:
///
/// - `request` is what the span of `POST /charges` logged.
/// - `wrapper` is what the span of `pay` logged. It has the type [`Request`] too.
/// - `node.call` is the call that the import reports. It starts with the outcome of `request`, and is updated here.
///
/// A result is kept in two forms. Its `result_excerpt` is text to show to the user. Its `response` is evidence for
/// counting effects, such as the id of the new charge.
fn inherit_ending(node: &mut CallNode, request: &Request, wrapper: &Request, wrapper_ended_at: Option<u64>) {
    let wrapper_failure = wrapper.outcome.filter(|outcome| !outcome.is_success());
    // Whatever the request's outcome, the agent sees the wrapper's failure, so its next call may be a retry.
    if wrapper_failure.is_some() {
        node.tool_failed_at = node.tool_failed_at.or(wrapper_ended_at);
    }

    let call = &mut node.call;
    if !call.succeeded() {
        return;
    }
    // Show the text that the agent saw.
    if wrapper.result_excerpt.is_some() {
        call.result_excerpt.clone_from(&wrapper.result_excerpt);
    }

    match (wrapper_failure, wrapper_ended_at) {
        // The wrapper did not fail, which is the usual case, or it never ended.
        (None, _) | (_, None) => {
            if call.response.is_none() {
                call.response.clone_from(&wrapper.response);
            }
        }
        (Some(failure), Some(at)) => match outcome_after_wrapper_failure(request, failure) {
            InheritedOutcome::KeepsSuccess => {}
            InheritedOutcome::FailsWith(outcome) => {
                call.end = Some(TimedOutcome { at, outcome });
                call.response = None;
            }
        },
    }
}

enum InheritedOutcome {
    KeepsSuccess,
    FailsWith(CallOutcome),
}

/// Decides what becomes of a call whose request succeeded, but whose wrapper failed.
fn outcome_after_wrapper_failure(request: &Request, wrapper_failure: CallOutcome) -> InheritedOutcome {
    // A request with "mcp" in its path, such as `POST /mcp`, is assumed to run a tool on an MCP server.
    let request_runs_tool = request.protocol == Protocol::Tool || request.target.contains("mcp");
    if request_runs_tool {
        // Over MCP, a tool's error arrives in a successful HTTP response, so the wrapper has the true outcome.
        return InheritedOutcome::FailsWith(wrapper_failure);
    }

    // The request took effect, so the call's outcome must allow for an effect.
    match wrapper_failure {
        // A refusal or an unsent request would deny the effect.
        CallOutcome::Status(..500) | CallOutcome::ApparentRejection | CallOutcome::NotSent => {
            InheritedOutcome::KeepsSuccess
        }
        // "Something went wrong" would deny the effect too, so it becomes an error that allows for one.
        CallOutcome::UnexplainedError => InheritedOutcome::FailsWith(CallOutcome::AmbiguousError),
        // For example, a timeout.
        _ => InheritedOutcome::FailsWith(wrapper_failure),
    }
}
