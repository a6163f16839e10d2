//! Decides which spans are calls, which are their arrivals at a service (*deliveries*), and which only wrap or forward
//! them.
//!
//! A *handler* is the span in which a server handles a request, or a consumer handles a message. A call through a
//! gateway has these spans, each the parent of the next:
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
    // A *hop* is a span like those in the table: any candidate call, or any handler.
    let hops = tree.nearest(|index| roles[index] == SpanRole::Call || is_handler(&tree.spans[index]));
    let only_forwards = proxies::find_gateways(tree, &roles, &hops);

    let mut role_above_by_span = vec![SpanRole::Other; tree.spans.len()];
    for &index in &tree.top_down {
        let Some(request) = tree.spans[index].request() else { continue };
        let caller = hops.above(index);
        let role_above = role_passed_down_by(caller, &roles, &role_above_by_span);
        role_above_by_span[index] = role_above;

        if is_handler(&tree.spans[index]) {
            let is_directly_below_tool = caller.is_some_and(|caller| tree.spans[caller].is_tool());
            roles[index] = handler_role(request, role_above, is_directly_below_tool, only_forwards[index]);
        } else if roles[index] == SpanRole::Call {
            roles[index] = client_role(request, role_above, options);
            // A call that contains another call only wraps it, as the agent's tool does in the table.
            if let Some(caller) = caller
                && roles[caller] == SpanRole::Call
            {
                roles[caller] = SpanRole::Wrapper;
            }
        }
    }
    roles
}

/// The role that a span sees above itself, given the nearest hop above that span.
fn role_passed_down_by(hop: Option<SpanIndex>, roles: &[SpanRole], role_above_by_span: &[SpanRole]) -> SpanRole {
    let Some(hop) = hop else { return SpanRole::Other };
    match roles[hop] {
        // This hop is skipped. In the table, the service's handler looks past the gateway's own `POST`, and sees
        // `Proxy`.
        SpanRole::Other => role_above_by_span[hop],
        role => role,
    }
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

fn handler_role(
    request: &Request,
    role_above: SpanRole,
    is_directly_below_tool: bool,
    only_forwards: bool,
) -> SpanRole {
    // The call has already arrived. This is an inner layer of the same server, or a consumer that works for the call.
    if role_above == SpanRole::Delivery {
        return SpanRole::Other;
    }

    let is_below_call = matches!(role_above, SpanRole::Call | SpanRole::Wrapper | SpanRole::Proxy);
    // If a tool's requests were not traced, a handler lies directly below the tool. That handler may serve any request
    // that the tool made.
    let handles_imported_request = is_below_call && !is_directly_below_tool;
    // `--match` may select the client's request but miss its handler, for example if a gateway rewrote the path. The
    // handler is still needed as the call's delivery.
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
    // With `--match`, the user has named the calls, so the guesses below are not applied.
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
        // A span has an *unknown protocol* if it is not recognisably HTTP, RPC, a message or a tool.
        unmark_unknown_spans_around_reads(tree, &mut roles);
        unmark_unknown_spans_inside_tools(tree, &purposes, &mut roles);
    }
    roles
}

/// A span of unknown protocol is not a call if it wraps a read, such as a `GET` or a request to a model.
fn unmark_unknown_spans_around_reads(tree: &SpanTree, roles: &mut [SpanRole]) {
    for (index, span) in tree.spans.iter().enumerate() {
        if let Some(parent) = tree.parent(index)
            && has_unknown_protocol(&tree.spans[parent])
            && (matches!(span.activity, Activity::Model) || span.request().is_some_and(Request::has_read_only_method))
        {
            roles[parent] = SpanRole::Other;
        }
    }
}

/// Inside a tool, a span of unknown protocol is only part of the tool's work, unless a server answered that span.
fn unmark_unknown_spans_inside_tools(tree: &SpanTree, purposes: &Nearest<'_>, roles: &mut [SpanRole]) {
    let servers = (0..tree.spans.len()).filter(|index| tree.spans[*index].kind.is_server_or_consumer());
    let answered_by_server: HashSet<SpanIndex> = servers
        .filter_map(|server| tree.parent(server))
        .filter(|parent| has_unknown_protocol(&tree.spans[*parent]))
        .collect();

    for (index, span) in tree.spans.iter().enumerate() {
        if has_unknown_protocol(span)
            && purposes.above(index).is_some_and(|purpose| tree.spans[purpose].is_tool())
            && !answered_by_server.contains(&index)
        {
            roles[index] = SpanRole::Other;
        }
    }
}

fn has_unknown_protocol(span: &Span) -> bool {
    span.request().is_some_and(|request| request.protocol == Protocol::Unknown)
}
