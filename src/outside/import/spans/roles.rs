//! Decides which spans are calls, which are their arrivals at a service (*deliveries*), and which only wrap or forward
//! them.
//!
//! A *handler* is the span in which a server handles a request, or a consumer handles a message. A call through a
//! proxy has these spans, each the parent of the next:
//!
//! | Span | Role | Why |
//! |---|---|---|
//! | The agent's tool | `Wrapper` | It contains another call. |
//! | Its `POST /charges` | `Call` | It is the agent's innermost span that may write. |
//! | The proxy's handler | `Proxy` | It is below a call, and only forwards. |
//! | The proxy's own `POST /charges` | `Other` | It is below a proxy. |
//! | The service's handler | `Delivery` | It does the work. |
//!
//! The *client spans*, here the tool and the two `POST`s, all start as a `Call`. One pass from the top then corrects
//! them, and classifies the handlers.
//!
//! The user can name the only requests to import, as in `--match "POST /charges"`. Those requests are *selected*.
//! Without that option, all requests are selected, except those to a language model.

mod proxies;

use std::collections::HashSet;

use super::request::{Protocol, Request};
use super::span::{Activity, Span};
use super::tree::{NearestSpans, SpanIndex, SpanTree};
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
    IgnoredRequest,
}

/// How far along the path of a call a span lies, judged by the roles of its ancestors.
#[derive(Clone, Copy, PartialEq, Eq)]
enum CallPathPosition {
    OutsideCall,
    /// The client has sent the call.
    BelowCall,
    /// A proxy is forwarding the call.
    BelowProxy,
    /// The call has arrived at its service.
    BelowDelivery,
}

/// Returns the role of each span, by its index.
pub(super) fn assign(tree: &SpanTree, options: &TrackedOptions) -> Vec<SpanRole> {
    let mut roles = candidate_calls(tree, options);
    let nearest_call_or_handler =
        tree.nearest_by_span(|index| roles[index] == SpanRole::Call || is_handler(&tree.spans[index]));
    // A handler *only forwards* if it writes nothing, and passes on the request that it received. If the log lacks the
    // service behind it, it must also have made just one call, because its retries would otherwise be hidden.
    let only_forwards = proxies::find_proxies(tree, &roles, &nearest_call_or_handler);

    let mut position_of_children = vec![CallPathPosition::OutsideCall; tree.spans.len()];
    for &index in &tree.top_down {
        let position = tree.parent(index).map_or(CallPathPosition::OutsideCall, |parent| position_of_children[parent]);
        let caller = nearest_call_or_handler.above(index);

        match &tree.spans[index].activity {
            Activity::Handler(request) => {
                let caller_is_tool = caller.is_some_and(|caller| tree.spans[caller].is_tool());
                roles[index] = handler_role(request, position, caller_is_tool, only_forwards[index]);
            }
            Activity::Client(request) if roles[index] == SpanRole::Call => {
                roles[index] = client_role(request, position, options);
                // A call that contains another call only wraps it, as the agent's tool wraps its `POST`.
                if let Some(caller) = caller
                    && roles[caller] == SpanRole::Call
                {
                    roles[caller] = SpanRole::Wrapper;
                }
            }
            _ => {}
        }

        position_of_children[index] = match roles[index] {
            SpanRole::Call | SpanRole::Wrapper => CallPathPosition::BelowCall,
            SpanRole::Proxy => CallPathPosition::BelowProxy,
            SpanRole::Delivery => CallPathPosition::BelowDelivery,
            SpanRole::IgnoredRequest => CallPathPosition::OutsideCall,
            SpanRole::Other => position,
        };
    }
    roles
}

/// For each span, the nearest span around it that is a call, a wrapper, a delivery or an ignored request.
pub(super) fn enclosing_requests<'a>(tree: &'a SpanTree, roles: &[SpanRole]) -> NearestSpans<'a> {
    tree.nearest_by_span(|index| !matches!(roles[index], SpanRole::Other | SpanRole::Proxy))
}

const fn is_handler(span: &Span) -> bool {
    matches!(span.activity, Activity::Handler(_))
}

/// Decides whether a client span that may write is a call of its own.
fn client_role(request: &Request, position: CallPathPosition, options: &TrackedOptions) -> SpanRole {
    match position {
        // A proxy's outgoing request continues the client's call.
        CallPathPosition::BelowProxy => SpanRole::Other,
        // A message that a service sends is part of its work on the request, unless `--match` names the message.
        CallPathPosition::BelowDelivery if request.protocol == Protocol::Message && !options.has_match_option() => {
            SpanRole::Other
        }
        _ => SpanRole::Call,
    }
}

/// The first row that applies decides:
///
/// | The handler | Role |
/// |---|---|
/// | Is below a delivery | `Other` |
/// | Serves a read such as a `GET` | `IgnoredRequest` |
/// | Is not selected, and is outside any call or directly below a tool | `IgnoredRequest` |
/// | Is below a call or a proxy, and only forwards | `Proxy` |
/// | Any other | `Delivery` |
fn handler_role(request: &Request, position: CallPathPosition, caller_is_tool: bool, only_forwards: bool) -> SpanRole {
    // The call has already arrived. This is an inner layer of the same server, or a consumer that works for the call.
    if position == CallPathPosition::BelowDelivery {
        return SpanRole::Other;
    }
    if request.has_read_only_method() {
        return SpanRole::IgnoredRequest;
    }
    // No imported call is above the handler, as when the client is not in the log.
    if position == CallPathPosition::OutsideCall {
        return if request.is_selected { SpanRole::Delivery } else { SpanRole::IgnoredRequest };
    }

    // The handler is below a selected call, so it is normally imported with that call. It need not be selected itself,
    // because a proxy may have rewritten `/charges` as `/v2/payments`.
    //
    // A tool is different, because it can send several requests, such as `POST /charges` and `POST /metrics`. A handler
    // directly below the tool could be serving either request, so it is imported only if it is selected itself.
    if caller_is_tool && !request.is_selected {
        return SpanRole::IgnoredRequest;
    }
    if only_forwards { SpanRole::Proxy } else { SpanRole::Delivery }
}

/// Marks the client spans that may write, except those that talk to a model.
fn candidate_calls(tree: &SpanTree, options: &TrackedOptions) -> Vec<SpanRole> {
    // A `POST` inside a model request only talks to the model, unless a tool or a handler lies between the two.
    let nearest_model_or_tool_or_handler = tree.nearest_by_span(|index| match &tree.spans[index].activity {
        Activity::ModelRequest | Activity::Handler(_) => true,
        Activity::Client(request) => request.protocol == Protocol::Tool,
        _ => false,
    });
    // With `--match`, the user has named the calls, so the guesses below are not applied.
    let has_match_option = options.has_match_option();

    let mut roles = vec![SpanRole::Other; tree.spans.len()];
    for (index, span) in tree.spans.iter().enumerate() {
        let Activity::Client(request) = &span.activity else { continue };
        let is_for_model = !has_match_option
            && nearest_model_or_tool_or_handler
                .at_or_above(index)
                .is_some_and(|nearest| matches!(tree.spans[nearest].activity, Activity::ModelRequest));
        if request.is_selected && !request.has_read_only_method() && !is_for_model {
            roles[index] = SpanRole::Call;
        }
    }
    if !has_match_option {
        // A span has an *unknown protocol* if it is not recognisably HTTP, RPC, a message or a tool.
        unmark_unknown_spans_around_reads(tree, &mut roles);
        unmark_unknown_spans_inside_tools(tree, &nearest_model_or_tool_or_handler, &mut roles);
    }
    roles
}

/// A span of unknown protocol is not a call if it wraps a read, such as a `GET` or a request to a model.
fn unmark_unknown_spans_around_reads(tree: &SpanTree, roles: &mut [SpanRole]) {
    for (index, span) in tree.spans.iter().enumerate() {
        if let Some(parent) = tree.parent(index)
            && has_unknown_protocol(&tree.spans[parent])
            && (matches!(span.activity, Activity::ModelRequest)
                || span.request().is_some_and(Request::has_read_only_method))
        {
            roles[parent] = SpanRole::Other;
        }
    }
}

/// Inside a tool, a span of unknown protocol is only part of the tool's work, unless a server answered that span.
fn unmark_unknown_spans_inside_tools(
    tree: &SpanTree,
    nearest_model_or_tool_or_handler: &NearestSpans<'_>,
    roles: &mut [SpanRole],
) {
    let servers = (0..tree.spans.len()).filter(|index| tree.spans[*index].kind.is_server_or_consumer());
    let answered_by_server: HashSet<SpanIndex> = servers
        .filter_map(|server| tree.parent(server))
        .filter(|parent| has_unknown_protocol(&tree.spans[*parent]))
        .collect();

    for (index, span) in tree.spans.iter().enumerate() {
        if has_unknown_protocol(span)
            && nearest_model_or_tool_or_handler.above(index).is_some_and(|nearest| tree.spans[nearest].is_tool())
            && !answered_by_server.contains(&index)
        {
            roles[index] = SpanRole::Other;
        }
    }
}

fn has_unknown_protocol(span: &Span) -> bool {
    span.request().is_some_and(|request| request.protocol == Protocol::Unknown)
}
