//! Decides how a call ended for the agent, if it is the only request inside a *wrapper*: a tool or SDK span.
//!
//! For example, `POST /charges` succeeds, but the tool `pay` around it times out. The response never reached the agent,
//! so the call counts as timed out.

use crate::import::spans::calls::CallNode;
use crate::import::spans::request::{Protocol, Request};
use crate::import::task::{CallOutcome, TimedOutcome};

/// Gives a successful call the result or the failure of its wrapper. A failed call keeps its own error.
pub(super) fn inherit(node: &mut CallNode, request: &Request, wrapper: &Request, wrapper_ended_at: Option<u64>) {
    let failure = wrapper.outcome.filter(|outcome| !outcome.is_success());
    // Whatever the request's outcome, the agent sees the wrapper's failure, so its next call may be a retry.
    if failure.is_some() {
        node.tool_failed_at = node.tool_failed_at.or(wrapper_ended_at);
    }

    let call = &mut node.call;
    if !call.succeeded() {
        return;
    }
    if wrapper.result_excerpt.is_some() {
        call.result_excerpt.clone_from(&wrapper.result_excerpt);
    }
    let (Some(at), Some(failure)) = (wrapper_ended_at, failure) else {
        // The usual case: the wrapper did not fail, or never ended. Its `response` may name the created object.
        if call.response.is_none() {
            call.response.clone_from(&wrapper.response);
        }
        return;
    };

    // The request succeeded, but its wrapper failed.
    // A request with "mcp" in its path, such as `POST /mcp`, is assumed to run a tool on an MCP server.
    let request_runs_tool = request.protocol == Protocol::Tool || request.target.contains("mcp");
    let outcome = if request_runs_tool {
        // Over MCP, a tool's error arrives in a successful HTTP response, so the wrapper has the true outcome.
        failure
    } else {
        // The tool failed after its request took effect. The call must not get an outcome that means "no effect".
        match failure {
            // A refusal or an unsent request would deny the effect, so the call keeps its success.
            CallOutcome::Status(..500) | CallOutcome::ApparentRejection | CallOutcome::NotSent => return,
            // An unexplained error, such as "something went wrong", is assumed to have had no effect. An ambiguous
            // error allows for one.
            CallOutcome::UnexplainedError => CallOutcome::AmbiguousError,
            other => other,
        }
    };
    call.end = Some(TimedOutcome { at, outcome });
    call.response = None;
}
