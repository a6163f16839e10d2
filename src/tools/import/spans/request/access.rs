//! Decides whether the request in a span reads or writes.
//!
//! For example, `POST /search` is guessed to be a read. The user can overrule that with `--match "POST /search"`.

use serde_json::Value;

use super::Protocol;
use crate::evidence::access::Access;
use crate::import::options::TrackedOptions;
use crate::import::pattern::Pattern;
use crate::import::query;
use crate::import::spans::record::SpanRecord;

/// Guesses from the attributes and the body of a span that is not a tool's run.
pub(super) fn guess(record: &SpanRecord, protocol: Protocol, operation: &str, options: &TrackedOptions) -> Access {
    // `--write-tool` and `--read-tool` override every guess.
    if let Some(access) = options.declared_access(&[operation]) {
        return access;
    }
    if let Some(kind) = record.string_attribute(&["graphql.operation.type"]) {
        return if kind == "mutation" { Access::MayWrite } else { Access::Read };
    }
    match protocol {
        Protocol::Http => {
            let by_payload = record.body.clone().and_then(|body| query::operations_access(&Value::Object(body)));
            let by_path = || Access::of_request(record.method().unwrap_or_default(), record.path().unwrap_or_default());
            by_payload.unwrap_or_else(by_path)
        }
        Protocol::Message => Access::MayWrite,
        Protocol::Rpc | Protocol::Tool | Protocol::Unknown => {
            // An MCP request that runs no tool, such as `tools/list`, only reads.
            let is_mcp = record.attribute(&["mcp.method.name"]).is_some();
            let exports_telemetry = operation.contains("opentelemetry.proto");
            if is_mcp || exports_telemetry {
                return Access::Read;
            }
            let method = record.string_attribute(&["rpc.method"]).unwrap_or(operation);
            Access::of_name(method.rsplit('/').next().unwrap_or(method)).unwrap_or(Access::MayWrite)
        }
    }
}

/// Corrects the guess for a span that `--match` names. Users name writes with that option, so a matched `POST /search`
/// may write, although it looks like a read.
pub(super) fn of_matched_span(guess: Access, record: &SpanRecord, options: &TrackedOptions) -> Access {
    if guess != Access::Read {
        return guess;
    }
    let has_read_method = record.method().is_some_and(|method| Access::of_method(method) == Access::Read);
    if !has_read_method {
        return Access::MayWrite;
    }

    // A pattern such as `*orders*` also matches `GET /orders`, which must stay a read. So a `GET` may write only if
    // a pattern names it with its method, as in `GET /send`.
    let match_patterns = &options.given.selection.calls;
    let is_named_with_method =
        match_patterns.iter().any(|pattern| matches!(pattern, Pattern::Http(..)) && pattern.matches_span(record));
    if is_named_with_method { Access::MayWrite } else { Access::Read }
}
