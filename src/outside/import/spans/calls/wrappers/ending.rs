//! Decides how a call ended for the agent, if it is the only request inside a *wrapper*: a tool or SDK span.
//!
//! For example, `POST /charges` succeeds, but the tool `pay` around it times out. The response never reached the agent,
//! so the call counts as timed out. Three values describe that:
//!
//! - `request` is what the span of `POST /charges` logged.
//! - `wrapper` is what the span of `pay` logged. It has the type [`Request`] too.
//! - `node.call` is the call that the import reports. It starts with the outcome of `request`, and is updated here.
//!
//! A result is kept in two forms. Its `result_excerpt` is text to show to the user. Its `response` is evidence for
//! counting effects, such as the id of the new charge.

use crate::import::spans::calls::CallNode;
use crate::import::spans::request::{Protocol, Request};
use crate::import::task::{CallOutcome, TimedOutcome};

/// Gives a successful call the result or the failure of its wrapper. A failed call keeps its own error.
pub(super) fn inherit(node: &mut CallNode, request: &Request, wrapper: &Request, wrapper_ended_at: Option<u64>) {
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
