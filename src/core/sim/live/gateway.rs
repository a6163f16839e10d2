//! Handles a response that is lost or cut off on its way to a real client.

use super::Live;
use crate::trace::{MessageId, Payload, Response};

/// Sends the client a server error in place of a call's lost response, as a gateway in front of the service would.
pub fn fail_at_gateway(live: &mut Live, call: u32) {
    live.replace_lost_response(call, Response::Error { replayed: false });
}

/// The response that the service sent for a call, if it was lost and the client still waits.
pub fn lost_response(live: &Live, call: u32) -> Option<Response> {
    let Payload::Response { answer, .. } = live.open_calls.get(&call)?.lost_response? else { return None };
    Some(answer)
}

/// Records that a real service's response broke off in its body. Returns false if an injected error or crash replaces
/// that response, or if the service was not handling this request.
pub fn break_off_upstream(live: &mut Live, request: MessageId) -> bool {
    let Some(call) = live.end_forwarding(request) else { return false };
    live.send_upstream_response(request, call, Response::Broken { refused: false })
}
