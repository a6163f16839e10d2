//! Recognises the server spans that write nothing, and only pass their request on.
//!
//! ```text
//! POST /api/charges       the gateway's *handler*, or server span, which only forwards
//! └ POST /charges         its outgoing call
//!   └ POST /charges       the handler of the *backend*
//! ```
//!
//! If the gateway also ran an `INSERT` or sent `POST /emails`, it would be a service in its own right. The importer
//! counts a service's outgoing calls as calls of their own, but skips those of a gateway that only forwards.

use super::{SpanRole, is_handler};
use crate::import::spans::request::Protocol;
use crate::import::spans::span::Activity;
use crate::import::spans::sql::Statement;
use crate::import::spans::tree::{Nearest, SpanTree};

/// What happened below a handler.
#[derive(Clone, Copy, Default)]
struct Work {
    outgoing_calls: u8,
    reaches_backend: bool,
    does_more_than_forward: bool,
}

impl Work {
    const fn only_forwards(self) -> bool {
        if self.does_more_than_forward {
            return false;
        }
        // The backend's own spans show every attempt, so the importer loses nothing by skipping the gateway.
        if self.reaches_backend {
            return true;
        }
        // The backend is not traced. If the gateway retried, its outgoing calls are the only evidence of that. Skipping
        // the gateway would hide them, so it is skipped only if it made a single call.
        self.outgoing_calls == 1
    }
}

/// Tests each handler as a possible gateway. Returns, for each span index, whether that span is a handler that only
/// forwards.
///
/// `hops.above(index)` is the nearest ancestor that is a handler or an outgoing call.
pub(super) fn find_gateways(tree: &SpanTree, roles: &[SpanRole], hops: &Nearest<'_>) -> Vec<bool> {
    let handlers = tree.nearest_by_span(|index| is_handler(&tree.spans[index]));
    let mut work = vec![Work::default(); tree.spans.len()];
    let mut has_backend_below = vec![false; tree.spans.len()];
    // Children come first, so that a call already knows whether it reached a backend.
    for &index in tree.top_down.iter().rev() {
        let span = &tree.spans[index];
        let Some(candidate) = handlers.above(index) else { continue };
        let Some(incoming) = tree.spans[candidate].request() else { continue };
        match &span.activity {
            Activity::Effect { .. } | Activity::Database { statement: Statement::Write(_), .. } => {
                work[candidate].does_more_than_forward = true;
            }
            Activity::Handler(backend_request) if !backend_request.has_read_only_method() => {
                // The sender is the outgoing call, or the candidate itself if no call was logged.
                let sender = hops.above(index).unwrap_or(candidate);
                // Two nested handlers in one service, with no call between them, are not a gateway and its backend.
                let is_layer_of_same_server = sender == candidate && span.service == tree.spans[candidate].service;
                if !incoming.may_be_forwarded_as(backend_request) {
                    work[candidate].does_more_than_forward = true;
                } else if !is_layer_of_same_server {
                    has_backend_below[sender] = true;
                    work[candidate].reaches_backend = true;
                }
            }
            Activity::Client(outgoing) if roles[index] == SpanRole::Call => {
                // A gateway passes the client's key on. A handler that sends another key makes a call of its own.
                let has_own_key = outgoing.key.text().is_some() && outgoing.key != incoming.key;
                // Some gateways log an outgoing call without a method or a path. If that call failed, there may be no
                // backend span to compare either. The call is then assumed to have forwarded the request.
                let failed_without_path = outgoing.protocol == Protocol::Unknown && span.failure.is_some();
                let may_be_same_request =
                    incoming.may_be_forwarded_as(outgoing) || has_backend_below[index] || failed_without_path;
                if has_own_key || !may_be_same_request {
                    work[candidate].does_more_than_forward = true;
                }
                work[candidate].outgoing_calls = work[candidate].outgoing_calls.saturating_add(1);
            }
            _ => {}
        }
    }
    work.iter().copied().map(Work::only_forwards).collect()
}
