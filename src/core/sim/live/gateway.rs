//! What can become of a response between the service and the client of a live run.

use super::Live;
use crate::trace::{MessageId, Payload, Response};

/// Ends a call whose response was lost with a gateway's server error.
pub fn fail_at_gateway(live: &mut Live, call: u32) {
    live.replace_lost_response(call, Response::Error { replayed: false });
}

/// The response that the service sent for an open call, if it was lost.
pub fn lost_response(live: &Live, call: u32) -> Option<Response> {
    let Payload::Response { answer, .. } = live.open.get(&call)?.lost? else { return None };
    Some(answer)
}

/// Like [`Live::respond_upstream`], for a response that broke off in its body.
pub fn break_off_upstream(live: &mut Live, request: MessageId) -> bool {
    let Some(call) = live.upstream.as_mut().and_then(|in_flight| in_flight.remove(&request.number())) else {
        return false;
    };
    live.send_upstream_response(request, call, Response::Broken { refused: false })
}
