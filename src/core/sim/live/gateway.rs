//! The errors that a gateway in front of the service adds to a live run.

use super::Live;
use crate::trace::Response;

/// Ends a call whose response was lost with a gateway's server error.
pub fn fail_at_gateway(live: &mut Live, call: u32) {
    live.replace_lost_response(call, Response::Error { replayed: false });
}
