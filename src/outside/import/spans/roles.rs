//! Decides which spans are calls, which are their arrivals at a service (*deliveries*), and which only wrap or forward
//! them.
//!
//! A *handler* is a server's or consumer's span, and a *hop* is a handler or a client span that may write. A call
//! through a gateway has these spans, each the parent of the next:
//!
//! | Span | Role | Why |
//! |---|---|---|
//! | The agent's tool | `Wrapper` | It contains another call. |
//! | Its `POST /charges` | `Call` | It is the agent's innermost span that may write. |
//! | The gateway's handler | `Proxy` | It is below a call, and only forwards. |
//! | The gateway's own `POST /charges` | `Other` | It is below a proxy. |
//! | The service's handler | `Delivery` | It does the work. |
//!
//! All three client spans start as a `Call`. One pass from the top then corrects them, and classifies the handlers.
//!
//! The user can name the only requests to import, as in `--match "POST /charges"`. Those requests are *selected*.
//! Without that option, all requests are selected, except those to a language model.

mod proxies;

use std::collections::HashSet;

use super::request::{Protocol, Request};
use super::span::{Activity, Span};
use super::tree::{Nearest, SpanIndex, SpanTree};
use crate::import::options::TrackedOptions;

/// A span's part in the path of a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum SpanRole {
    /// Any other span, such as a database statement or a proxy's outgoing request.
    Other,
    Call,
    /// A tool or SDK span around calls, which gives them its arguments and key.
    Wrapper,
    /// The outermost span of a call at the service that handles it.
    Delivery,
    /// A proxy's span for a request that it forwards.
    Proxy,
    /// A request that is not imported, such as a `GET`. Its writes are not counted as effects.
    Unrelated,
}

/// Returns the role of each span, by its index.
pub(super) fn assign(tree: &SpanTree, options: &TrackedOptions) -> Vec<SpanRole> {
    let mut roles = candidate_calls(tree, options);
    let hops = tree.nearest(|index| roles[index] == SpanRole::Call || is_handler(&tree.spans[index]));
    let only_forwards = proxies::find_forwarders(tree, &roles, &hops);

    // For each span, the role of the nearest hop above it. A hop with the role `Other` passes on the role from above.
    // In the table, the role above the service's handler is therefore `Proxy`.
    let mut role_above = vec![SpanRole::Other; tree.spans.len()];
    for &index in &tree.top_down {
        let Some(request) = tree.spans[index].request() else { continue };
        let hop_above = hops.above(index);
        if let Some(hop) = hop_above {
            role_above[index] = if roles[hop] == SpanRole::Other { role_above[hop] } else { roles[hop] };
        }

        if is_handler(&tree.spans[index]) {
            let caller = hop_above.and_then(|hop| tree.spans[hop].request());
            roles[index] = handler_role(request, caller, role_above[index], only_forwards[index]);
        } else if roles[index] == SpanRole::Call {
            roles[index] = client_role(request, role_above[index], options);
            // A call that contains another call only wraps it.
            if let Some(hop) = hop_above
                && roles[hop] == SpanRole::Call
            {
                roles[hop] = SpanRole::Wrapper;
            }
        }
    }
    roles
}

/// Finds the nearest span that is a call, a wrapper, a delivery or an unrelated request.
pub(super) fn enclosing_requests<'a>(tree: &'a SpanTree, roles: &[SpanRole]) -> Nearest<'a> {
    tree.nearest(|index| !matches!(roles[index], SpanRole::Other | SpanRole::Proxy))
}

const fn is_handler(span: &Span) -> bool {
    matches!(span.activity, Activity::Handler(_))
}

/// Decides whether a client span that may write is a call of its own.
fn client_role(request: &Request, role_above: SpanRole, options: &TrackedOptions) -> SpanRole {
    match role_above {
        // A proxy's outgoing request continues the client's call.
        SpanRole::Proxy => SpanRole::Other,
        // A message that a service sends is part of its work on the request, unless `--match` names the message.
        SpanRole::Delivery if request.protocol == Protocol::Message && !options.has_match_option() => SpanRole::Other,
        _ => SpanRole::Call,
    }
}

fn handler_role(request: &Request, caller: Option<&Request>, role_above: SpanRole, only_forwards: bool) -> SpanRole {
    // The call has already arrived. This is an inner layer of the same server, or a consumer that works for the call.
    if role_above == SpanRole::Delivery {
        return SpanRole::Other;
    }

    let is_below_call = matches!(role_above, SpanRole::Call | SpanRole::Wrapper | SpanRole::Proxy);
    // `--match` may select the client's `POST /charges`, but not the handler below it. That handler is imported anyway,
    // because it is the call's delivery. The exception is a handler directly below a tool's span. The tool's requests
    // were then not traced, so the handler may serve any request that the tool made.
    let handles_imported_request = is_below_call && caller.is_some_and(|caller| caller.protocol != Protocol::Tool);
    let is_imported = request.is_selected || handles_imported_request;
    if request.has_read_only_method() || !is_imported {
        SpanRole::Unrelated
    } else if is_below_call && only_forwards {
        SpanRole::Proxy
    } else {
        SpanRole::Delivery
    }
}

/// Marks the client spans that may write, except those that talk to a model.
fn candidate_calls(tree: &SpanTree, options: &TrackedOptions) -> Vec<SpanRole> {
    // The nearest model request, tool run or handler around a client span shows why that span's request was sent.
    let purposes = tree.nearest(|index| match &tree.spans[index].activity {
        Activity::Model | Activity::Handler(_) => true,
        Activity::Client(request) => request.protocol == Protocol::Tool,
        _ => false,
    });
    // With `--match`, the user has named the calls, so none is dropped for being under a model or of unknown protocol.
    let has_match_option = options.has_match_option();

    let mut roles = vec![SpanRole::Other; tree.spans.len()];
    for (index, span) in tree.spans.iter().enumerate() {
        let Activity::Client(request) = &span.activity else { continue };
        let is_for_model = !has_match_option
            && purposes
                .at_or_above(index)
                .is_some_and(|purpose| matches!(tree.spans[purpose].activity, Activity::Model));
        if request.is_selected && !request.has_read_only_method() && !is_for_model {
            roles[index] = SpanRole::Call;
        }
    }
    if !has_match_option {
        unmark_unknown_protocols(tree, &purposes, &mut roles);
    }
    roles
}

/// A client span that is not recognisably HTTP, RPC, a message or a tool stays a call, except in two cases.
fn unmark_unknown_protocols(tree: &SpanTree, purposes: &Nearest<'_>, roles: &mut [SpanRole]) {
    let has_protocol =
        |index: SpanIndex, protocol| tree.spans[index].request().is_some_and(|request| request.protocol == protocol);

    // Such a span is not a call if it wraps a model request or a read such as a `GET`.
    let mut spans_answered_by_server = HashSet::new();
    for (index, span) in tree.spans.iter().enumerate() {
        let Some(parent) = tree.parent(index).filter(|parent| has_protocol(*parent, Protocol::Unknown)) else {
            continue;
        };
        if matches!(span.activity, Activity::Model) || span.request().is_some_and(Request::has_read_only_method) {
            roles[parent] = SpanRole::Other;
        } else if span.kind.is_server_or_consumer() {
            spans_answered_by_server.insert(parent);
        }
    }

    // Inside a tool, such a span is only part of the tool's work, unless a server answered it.
    for (index, role) in roles.iter_mut().enumerate() {
        if has_protocol(index, Protocol::Unknown)
            && purposes.above(index).is_some_and(|purpose| has_protocol(purpose, Protocol::Tool))
            && !spans_answered_by_server.contains(&index)
        {
            *role = SpanRole::Other;
        }
    }
}
