//! Ends a *send*: a write that the guard has recorded in its journal, and passed to the server.
//!
//! For example, the server responds "sent" to `send_email`. This file reads that as `Success`, and tells the
//! coordinator, which records the outcome and says which requests get a reply. If the guard gives up on the response
//! instead, the outcome is `Unknown`.

use super::{OpenSend, Proxy};
use crate::guard::outcome::{classify, revise_if_sdk_may_throw};
use crate::guard::record::{SendOutcome, now};
use crate::guard::request::ToolRequest;
use crate::mcp::message::Message;

impl Proxy<'_> {
    /// Records the outcome of a send, and replies to the waiting requests. `None` means that no response will be read.
    pub(super) fn finish_send(&mut self, send: &OpenSend, response: Option<&Message>) {
        let outcome = match response {
            Some(response) => self.read_outcome(send, response),
            None => SendOutcome::Unknown,
        };
        // The tool has started a background task, whose result must be checked against the schema later.
        if let (SendOutcome::BackgroundTask { id, .. }, Some(schema)) = (&outcome, &send.request.tool.output_schema) {
            self.background_task_schemas.insert(id, schema);
        }

        let text = response.map(|response| response.text.as_str());
        let actions = self.coordinator.finish_send(&mut self.journal, send.send_id, outcome, text, now());
        self.perform(actions);
    }

    /// Ends every send, because the server has gone.
    pub(super) fn abandon_all_sends(&mut self) {
        for send in std::mem::take(&mut self.open_sends).into_values() {
            self.finish_send(&send, None);
        }
    }

    /// Stops waiting for responses that are no longer expected, so that their sends do not count towards the limit
    /// `OPEN_CALLS_MAX`.
    pub(super) fn abandon_cancelled_and_overdue_sends(&mut self) {
        let now = now();
        let abandoned: Vec<_> =
            self.open_sends.extract_if(|_, send| send.is_cancelled || now >= send.response_overdue_at).collect();
        for (_, send) in abandoned {
            self.finish_send(&send, None);
        }
    }

    fn read_outcome(&self, send: &OpenSend, response: &Message) -> SendOutcome {
        // `Rejected` means that the call had no effect. But a running tool may ask the client something, get a
        // rejection, and return it as its own. That counts as `Failed`, which does not rule out an effect.
        let may_echo_client_error = send.has_server_made_request && !response.json["error"].is_null();
        let outcome = match classify(response, send.request.tool_and_arguments(), self.options.strict) {
            SendOutcome::Rejected if may_echo_client_error => SendOutcome::Failed,
            outcome => outcome,
        };
        revise_for_client_sdk(outcome, &send.request, response)
    }
}

/// Applies [`revise_if_sdk_may_throw`], and the rule that depends on the request's MCP revision.
fn revise_for_client_sdk(outcome: SendOutcome, request: &ToolRequest, response: &Message) -> SendOutcome {
    let outcome = revise_if_sdk_may_throw(outcome, response, request.tool.output_schema.as_deref());

    // If the request uses revision 2026-07-28, the Python SDK also throws on a result without `resultType`.
    let lacks_result_type = request.requires_result_type() && response.json["result"]["resultType"].is_null();
    if outcome == SendOutcome::Success && lacks_result_type { SendOutcome::SuccessButSdkMayThrow } else { outcome }
}
