//! Recognises the server spans that write nothing, and only pass their request on.
//!
//! ```text
//! POST /api/charges       `incoming`: the proxy's *handler*, or server span, which only forwards
//! └ POST /charges         `outgoing`: the proxy's call
//!   └ POST /charges       `backend`: the handler of the service behind the proxy
//! ```
//!
//! If the proxy also ran an `INSERT` or sent `POST /emails`, it would be a service in its own right. The importer
//! checks a service's outgoing calls for duplicates too, but skips the calls of a proxy that only forwards.

use super::is_handler;
use crate::import::spans::request::Protocol;
use crate::import::spans::span::Activity;
use crate::import::spans::sql::Statement;
use crate::import::spans::tree::{NearestSpans, SpanTree};

/// What happened below a handler.
#[derive(Clone, Copy, Default)]
struct Work {
    outgoing_calls: u8,
    has_traced_backend: bool,
    does_more_than_forward: bool,
}

impl Work {
    const fn only_forwards(self) -> bool {
        if self.does_more_than_forward {
            return false;
        }
        // The backend's own spans show every attempt, so the importer loses nothing by skipping the proxy.
        if self.has_traced_backend {
            return true;
        }
        // The backend is not traced. If the proxy retried, its outgoing calls are the only evidence of that. Skipping
        // the proxy would hide them, so it is skipped only if it made a single call.
        self.outgoing_calls == 1
    }
}

/// Returns, for each span index, whether that span is a handler that only forwards.
pub(super) fn find_proxies(
    tree: &SpanTree,
    is_candidate_call: &[bool],
    nearest_call_or_handler: &NearestSpans<'_>,
) -> Vec<bool> {
    let handlers = tree.nearest_by_span(|index| is_handler(&tree.spans[index]));
    let mut work_by_handler = vec![Work::default(); tree.spans.len()];
    let mut call_reached_backend = vec![false; tree.spans.len()];

    // Each span adds to the work of the nearest handler above it. Children come first, so a backend is visited before
    // the call that reached it.
    for &index in tree.top_down.iter().rev() {
        let Some(enclosing_handler) = handlers.above(index) else { continue };
        let Some(incoming) = tree.spans[enclosing_handler].request() else { continue };
        let work = &mut work_by_handler[enclosing_handler];

        let span = &tree.spans[index];
        match &span.activity {
            // The span is a write, such as an `INSERT`.
            Activity::Effect { .. } | Activity::Database { statement: Statement::Write(_), .. } => {
                work.does_more_than_forward = true;
            }
            // The span is a second handler, as in the last line of the diagram.
            Activity::Handler(backend) if !backend.has_read_only_method() => {
                // The proxy's call between the two handlers, if it was logged.
                let call_between = nearest_call_or_handler.above(index).filter(|above| *above != enclosing_handler);
                // Forwarding may change a path's prefix, as from `/api/charges` to `/charges`.
                if !incoming.may_be_forwarded_as(backend) {
                    work.does_more_than_forward = true;
                } else if let Some(call) = call_between {
                    call_reached_backend[call] = true;
                    work.has_traced_backend = true;
                } else if span.service_name != tree.spans[enclosing_handler].service_name {
                    // No call was logged, but the request has reached another service. Within one service, the two
                    // handlers would only be layers of the same server.
                    work.has_traced_backend = true;
                }
            }
            // The span is an outgoing call. A request that only reads, such as a `GET`, is not a candidate.
            Activity::Client(outgoing) if is_candidate_call[index] => {
                work.outgoing_calls = work.outgoing_calls.saturating_add(1);
                // A proxy passes the client's key on. Another key shows another operation.
                let has_own_key = outgoing.key.text().is_some() && outgoing.key != incoming.key;
                // Some proxies log an outgoing call without a method or a path. If that call failed, there may be no
                // backend span to compare either. The call is then assumed to have forwarded the request.
                let failed_without_path = outgoing.protocol == Protocol::Unknown && span.failure.is_some();
                let may_be_same_request =
                    incoming.may_be_forwarded_as(outgoing) || call_reached_backend[index] || failed_without_path;
                if has_own_key || !may_be_same_request {
                    work.does_more_than_forward = true;
                }
            }
            _ => {}
        }
    }
    work_by_handler.iter().copied().map(Work::only_forwards).collect()
}
