//! Which *procedure* does a request call, if its protocol uses one URL for everything?
//!
//! For example, `POST /` with `Action=SendMessage&Version=2012-11-05` calls AWS's procedure `SendMessage`.

use hyper::header::HeaderMap;
use serde_json::Value;

use crate::lab::engine::key::KeySources;

/// `None` for an ordinary request, such as `POST /orders`.
pub(super) fn find(request: KeySources<'_>) -> Option<&str> {
    aws_or_soap_action(request).or_else(|| json_rpc_or_graphql_procedure(request.payload))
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
pub(super) fn aws_or_soap_action(request: KeySources<'_>) -> Option<&str> {
    let KeySources { headers, payload, query } = request;
    action_in_header(headers).or_else(|| action_in_fields(payload)).or_else(|| action_in_fields(query))
}

/// AWS's query protocol sends `Version` with `Action`. Alone, `Action` may be an ordinary field.
fn action_in_fields(fields: &Value) -> Option<&str> {
    if fields.get("Version").is_some() { fields["Action"].as_str() } else { None }
}

/// The action of an AWS or SOAP request, if a header names it.
pub(crate) fn action_in_header(headers: &HeaderMap) -> Option<&str> {
    ["x-amz-target", "soapaction"].into_iter().find_map(|name| headers.get(name)?.to_str().ok())
}
