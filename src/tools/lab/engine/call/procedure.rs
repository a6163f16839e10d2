//! Which *procedure* does a request call, if its protocol uses one URL for everything?
//!
//! For example, `POST /` with `Action=SendMessage&Version=2012-11-05` calls AWS's procedure `SendMessage`.

use std::borrow::Cow;

use hyper::header::{CONTENT_TYPE, HeaderMap};
use mailparse::parse_content_type;
use serde_json::Value;

use crate::lab::engine::key::KeySources;

/// `None` for an ordinary request, such as `POST /orders`.
pub(super) fn find(request: KeySources<'_>) -> Option<Cow<'_, str>> {
    aws_or_soap_action(request).or_else(|| json_rpc_or_graphql_procedure(request.payload).map(Cow::from))
}

/// The method of a JSON-RPC request, or the document of a GraphQL request.
fn json_rpc_or_graphql_procedure(payload: &Value) -> Option<&str> {
    if payload.get("jsonrpc").is_some()
        && let Some(method) = payload["method"].as_str()
    {
        return Some(method);
    }
    // A GraphQL document has braces, unlike a search term in a field of the same name.
    payload["query"].as_str().filter(|document| document.contains('{'))
}

/// The procedure of an AWS or SOAP request, which those protocols call its action.
pub(super) fn aws_or_soap_action(request: KeySources<'_>) -> Option<Cow<'_, str>> {
    let KeySources { headers, payload, query } = request;
    action_in_header(headers).or_else(|| action_in_fields(payload).or_else(|| action_in_fields(query)).map(Cow::from))
}

/// AWS's query protocol sends `Version` with `Action`. Alone, `Action` may be an ordinary field.
fn action_in_fields(fields: &Value) -> Option<&str> {
    if fields.get("Version").is_some() { fields["Action"].as_str() } else { None }
}

/// The action of an AWS or SOAP request, if a header names it. SOAP 1.2 has it in `Content-Type` (RFC 3902).
pub(crate) fn action_in_header(headers: &HeaderMap) -> Option<Cow<'_, str>> {
    let header = |name: &str| headers.get(name)?.to_str().ok();
    let is_named = |action: &str| !action.trim_matches('"').is_empty();
    let in_own_header = ["x-amz-target", "soapaction"].into_iter().filter_map(header).find(|action| is_named(action));
    in_own_header.map(Cow::from).or_else(|| {
        let action = parse_content_type(header(CONTENT_TYPE.as_str())?).params.remove("action")?;
        is_named(&action).then_some(action.into())
    })
}
