//! Recognises the server spans that write nothing, and only pass their request on.
//!
//! ```text
//! POST /api/charges       the gateway's *handler*, or server span, which only forwards
//! └ POST /charges         its outgoing call
//!   └ POST /charges       the handler of the *backend*
//! ```
//!
//! If the gateway also ran an `INSERT` or sent `POST /emails`, it would be a service in its own right.

use super::{SpanRole, is_handler};
use crate::import::spans::request::Protocol;
use crate::import::spans::span::Activity;
use crate::import::spans::sql::Statement;
use crate::import::spans::tree::{Nearest, SpanTree};

/// What happened below a handler. For an outgoing call, only `reaches_backend` is set.
#[derive(Clone, Copy, Default)]
struct Work {
    outgoing_calls: u8,
    reaches_backend: bool,
    does_more_than_forward: bool,
}

impl Work {
    const fn only_forwards(self) -> bool {
        // If the backend is not traced, several outgoing calls may be retries. The handler then counts as a service, so
        // that those calls are imported.
        !self.does_more_than_forward && (self.reaches_backend || self.outgoing_calls == 1)
    }
}

/// Whether each handler only forwards, by span index. Other entries mean nothing. `hops` finds the nearest handler or
/// call.
pub(super) fn find_forwarders(tree: &SpanTree, roles: &[SpanRole], hops: &Nearest<'_>) -> Vec<bool> {
    let handlers = tree.nearest(|index| is_handler(&tree.spans[index]));
    let mut work = vec![Work::default(); tree.spans.len()];
    // Children come first, so that a call already knows whether it reached a backend.
    for &index in tree.top_down.iter().rev() {
        let span = &tree.spans[index];
        let Some(handler) = handlers.above(index) else { continue };
        let Some(incoming) = tree.spans[handler].request() else { continue };
        match &span.activity {
            Activity::Effect { .. } | Activity::Database { statement: Statement::Write(_), .. } => {
                work[handler].does_more_than_forward = true;
            }
            // In the sketch above, `span` is the backend, `sender` is the outgoing call, and `handler` is the gateway.
            Activity::Handler(backend_request) if !backend_request.is_read_by_method() => {
                let sender = hops.above(index).unwrap_or(handler);
                // Two nested handlers in one service, with no call between them, are not a gateway and its backend.
                let is_layer_of_same_server = sender == handler && span.service == tree.spans[handler].service;
                if !incoming.may_be_forwarded_as(backend_request) {
                    work[handler].does_more_than_forward = true;
                } else if !is_layer_of_same_server {
                    work[sender].reaches_backend = true;
                    work[handler].reaches_backend = true;
                }
            }
            Activity::Client(outgoing) if roles[index] == SpanRole::Call => {
                // A proxy passes the client's key on. A handler that sends another key makes a call of its own.
                let has_own_key = outgoing.key.text().is_some() && outgoing.key != incoming.key;
                // A span that is only named `egress` has no path to compare. If it failed, it may lack a backend too.
                let failed_without_path = outgoing.protocol == Protocol::Unknown && span.failure.is_some();
                let may_be_same_request =
                    incoming.may_be_forwarded_as(outgoing) || work[index].reaches_backend || failed_without_path;
                if has_own_key || !may_be_same_request {
                    work[handler].does_more_than_forward = true;
                }
                work[handler].outgoing_calls = work[handler].outgoing_calls.saturating_add(1);
            }
            _ => {}
        }
    }
    work.iter().copied().map(Work::only_forwards).collect()
}
