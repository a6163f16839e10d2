//! Guesses whether repeating an HTTP request can do harm, from its method, path or body.
//!
//! For example, `POST /orders` may write, but `POST /orders/search` only reads.

use serde_json::Value;

use super::Access;
use crate::evidence::words;

impl Access {
    /// Classifies an HTTP method.
    pub(in crate::import) fn of_method(method: &str) -> Self {
        match method.to_ascii_uppercase().as_str() {
            "GET" | "HEAD" | "OPTIONS" | "TRACE" | "CONNECT" | "QUERY" => Self::Read,
            "PUT" | "DELETE" => Self::Idempotent,
            _ => Self::MayWrite,
        }
    }

    /// Classifies an HTTP request. Searches, logins and telemetry count as reads, even if they use `POST`.
    pub(in crate::import) fn of_request(method: &str, path: &str) -> Self {
        const READ_ENDPOINTS: &str = "search msearch query lookup list get find count validate preview";
        let access = Self::of_method(method);
        if access != Self::MayWrite {
            return access;
        }
        let is_telemetry = ["/v1/traces", "/v1/metrics", "/v1/logs"].contains(&path);
        if is_telemetry {
            return Self::Read;
        }

        // The action comes last, as in `/orders/search`, `/orders:search` or `/orders.search`.
        let last_segment = path.trim_end_matches('/').rsplit(['/', ':', '.']).next().unwrap_or_default();
        let action = words::split(last_segment);
        // `/find_or_create` starts like a read, but writes.
        let is_read = action.first().is_some_and(|verb| words::list_contains(READ_ENDPOINTS, verb))
            && !Self::name_suggests_write(last_segment);
        let is_login = (action == ["token"] && path.contains("auth"))
            || action.last().is_some_and(|last| words::list_contains("login signin logout", last))
            || action == ["sign", "in"];
        if is_read || is_login { Self::Read } else { Self::MayWrite }
    }

    /// Classifies a GraphQL or JSON-RPC payload. `None` if it is neither, or if the name in a JSON-RPC call does not
    /// say whether it writes.
    pub(in crate::import) fn of_graphql_or_json_rpc(payload: &Value) -> Option<Self> {
        if let Some(query) = payload["query"].as_str().filter(|query| query.contains('{')) {
            let has_mutation = || {
                query.split(|letter: char| !letter.is_alphanumeric() && letter != '_').any(|word| word == "mutation")
            };
            // `#` starts a GraphQL comment.
            let is_query = ["{", "query", "fragment", "#"].iter().any(|start| query.trim_start().starts_with(start));
            return Some(if is_query && !has_mutation() { Self::Read } else { Self::MayWrite });
        }

        // In JSON-RPC, MCP's `tools/call` has the tool's name in its parameters. Otherwise the method is the name.
        let is_json_rpc = payload.get("jsonrpc").is_some();
        if !is_json_rpc {
            return None;
        }
        let name = payload["params"]["name"].as_str().or(payload["method"].as_str())?;
        Self::of_name(name)
    }
}
