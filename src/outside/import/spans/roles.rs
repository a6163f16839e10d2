//! Decides which spans are calls and deliveries, and which only wrap or forward them.
//!
//! A *handler* is a server's or consumer's span, and a *hop* is a handler or a client span that may write. A call
//! through a gateway has these spans, each the parent of the next:
//!
//! | Span | Role |
//! |---|---|
//! | The agent's tool | `Wrapper` |
//! | Its `POST /charges` | `Call` |
//! | The gateway's handler | `Proxy` |
//! | The gateway's own `POST /charges` | `None` |
//! | The service's handler | `Delivery` |

use std::collections::HashSet;

use super::request::{Protocol, Request};
use super::span::Role;
use super::sql::Statement;
use super::tree::{Nearest, SpanTree};
use crate::import::options::TrackedOptions;

/// A span's part in the path of a call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum PathRole {
    None,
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

pub(super) fn assign(tree: &SpanTree, options: &TrackedOptions) -> Vec<PathRole> {
    let mut roles = candidate_calls(tree, options);
    let is_handler = |index: usize| matches!(tree.spans[index].role, Role::Handler(_));
    let hops = tree.nearest(|index| roles[index] == PathRole::Call || is_handler(index));
    let forwards = find_forwarders(tree, &roles, &hops);

    // For each call or handler, the role of the nearest hop above it that has one.
    let mut upstream = vec![PathRole::None; tree.spans.len()];
    for &index in &tree.top_down {
        let Some(request) = tree.spans[index].request() else { continue };
        let hop = hops.above(index);
        if let Some(hop) = hop {
            upstream[index] = if roles[hop] == PathRole::None { upstream[hop] } else { roles[hop] };
        }

        if is_handler(index) {
            let caller = hop.and_then(|hop| tree.spans[hop].request());
            roles[index] = handler_role(request, caller, upstream[index], forwards[index]);
        } else if roles[index] == PathRole::Call {
            let is_side_message = request.protocol == Protocol::Message && options.given.selection.calls.is_empty();
            match (upstream[index], hop) {
                // A proxy's outgoing request continues the client's call.
                (PathRole::Proxy, _) => roles[index] = PathRole::None,
                // A message that a service sends is part of its work on the request.
                (PathRole::Delivery, _) if is_side_message => roles[index] = PathRole::None,
                (PathRole::Call, Some(hop)) => roles[hop] = PathRole::Wrapper,
                _ => {}
            }
        }
    }
    roles
}

fn handler_role(request: &Request, caller: Option<&Request>, upstream: PathRole, forwards: bool) -> PathRole {
    // An inner layer of the same server, or a consumer that works for the request.
    if upstream == PathRole::Delivery {
        return PathRole::None;
    }

    let is_below_call = matches!(upstream, PathRole::Call | PathRole::Wrapper | PathRole::Proxy);
    // The server's side of an imported request is needed even if `--match` names only the client's span.
    let answers_call = is_below_call && caller.is_some_and(|caller| caller.protocol != Protocol::Tool);
    let is_imported = request.is_selected || answers_call;
    if request.is_safe() || !is_imported {
        PathRole::Unrelated
    } else if is_below_call && forwards {
        PathRole::Proxy
    } else {
        PathRole::Delivery
    }
}

/// Marks the client spans that may write, except those that talk to a model.
fn candidate_calls(tree: &SpanTree, options: &TrackedOptions) -> Vec<PathRole> {
    let steps = tree.nearest(|index| match &tree.spans[index].role {
        Role::Model | Role::Handler(_) => true,
        Role::Call(request) => request.protocol == Protocol::Tool,
        _ => false,
    });
    // `--match` overrides these guesses.
    let uses_conventions = options.given.selection.calls.is_empty();

    let mut roles = vec![PathRole::None; tree.spans.len()];
    for (index, span) in tree.spans.iter().enumerate() {
        let Role::Call(request) = &span.role else { continue };
        let is_for_model = uses_conventions
            && steps.at_or_above(index).is_some_and(|step| matches!(tree.spans[step].role, Role::Model));
        if request.is_selected && !request.is_safe() && !is_for_model {
            roles[index] = PathRole::Call;
        }
    }
    if uses_conventions {
        drop_unconventional_calls(tree, &steps, &mut roles);
    }
    roles
}

/// A client span that follows no convention is no call if it only wraps a read, or is just a step of a tool.
fn drop_unconventional_calls(tree: &SpanTree, steps: &Nearest<'_>, roles: &mut [PathRole]) {
    let has_protocol =
        |index: usize, protocol| tree.spans[index].request().is_some_and(|request| request.protocol == protocol);
    let mut has_server = HashSet::new();
    for (index, span) in tree.spans.iter().enumerate() {
        let Some(parent) = tree.parent(index).filter(|parent| has_protocol(*parent, Protocol::Unknown)) else {
            continue;
        };
        if matches!(span.role, Role::Model) || span.request().is_some_and(Request::is_safe) {
            roles[parent] = PathRole::None;
        } else if span.kind.receives() {
            has_server.insert(parent);
        }
    }

    for (index, role) in roles.iter_mut().enumerate() {
        let is_in_tool = || steps.above(index).is_some_and(|step| has_protocol(step, Protocol::Tool));
        if has_protocol(index, Protocol::Unknown) && is_in_tool() && !has_server.contains(&index) {
            *role = PathRole::None;
        }
    }
}

/// What a handler did, as far as it matters for recognising a proxy.
#[derive(Clone, Copy, Default)]
struct Traffic {
    forwarded_calls: u8,
    reaches_backend: bool,
    does_other_work: bool,
}

/// Finds the handlers that write nothing and only pass the same request on.
fn find_forwarders(tree: &SpanTree, roles: &[PathRole], hops: &Nearest<'_>) -> Vec<bool> {
    let handlers = tree.nearest(|index| matches!(tree.spans[index].role, Role::Handler(_)));
    let mut traffic = vec![Traffic::default(); tree.spans.len()];
    // Children come first, so that a call already knows whether it reached a backend.
    for &index in tree.top_down.iter().rev() {
        let span = &tree.spans[index];
        let Some(handler) = handlers.above(index) else { continue };
        let Some(incoming) = tree.spans[handler].request() else { continue };
        match &span.role {
            Role::Effect { .. } | Role::Database { statement: Statement::Write(_), .. } => {
                traffic[handler].does_other_work = true;
            }
            Role::Handler(request) if !request.is_safe() => {
                let hop = hops.above(index).unwrap_or(handler);
                if !incoming.may_be_forwarded_as(request) {
                    traffic[handler].does_other_work = true;
                } else if hop != handler || span.service != tree.spans[handler].service {
                    // With no call in between and in the same service, it would only be an inner layer of one server.
                    traffic[hop].reaches_backend = true;
                    traffic[handler].reaches_backend = true;
                }
            }
            Role::Call(request) if roles[index] == PathRole::Call => {
                // A proxy passes the client's key on. A handler that sends another key makes a call of its own.
                let has_own_key = request.key.text().is_some() && request.key != incoming.key;
                let looks_forwarded = incoming.may_be_forwarded_as(request)
                    || (request.protocol == Protocol::Unknown && span.failure.is_some());
                if has_own_key || !(looks_forwarded || traffic[index].reaches_backend) {
                    traffic[handler].does_other_work = true;
                }
                traffic[handler].forwarded_calls = traffic[handler].forwarded_calls.saturating_add(1);
            }
            _ => {}
        }
    }
    // Without the backend's spans, a proxy's own retries are only visible as its calls.
    traffic
        .iter()
        .map(|traffic| !traffic.does_other_work && (traffic.reaches_backend || traffic.forwarded_calls == 1))
        .collect()
}
