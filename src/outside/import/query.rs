//! Tells a query from a write when both are sent by `POST`.

use serde_json::Value;

use super::access::Access;
use super::model_url::is_model_url;
use super::spans::sql::{self, Statement};

/// The name under which a body that is neither JSON nor a form is passed.
pub(super) const RAW_BODY: &str = "text body";

/// Classifies an HTTP request by its method, then by a GraphQL, JSON-RPC or SQL body, and then by its URL.
pub(super) fn of_request(method: &str, url: &str, body: &Value) -> Access {
    let by_method = Access::of_method(method);
    if by_method != Access::MayWrite {
        return by_method;
    }
    if let Some(by_body) = of_body(body) {
        return by_body;
    }

    let path = url.split('?').next().unwrap_or(url);
    let asks_model = body["model"].is_string() && body["messages"].is_array();
    if asks_model || is_model_url(path) { Access::Read } else { Access::of_request(method, path) }
}

/// `None` unless the body is GraphQL, JSON-RPC or SQL.
pub(super) fn of_body(body: &Value) -> Option<Access> {
    of_sql(body).or_else(|| Access::of_payload(body))
}

fn of_sql(body: &Value) -> Option<Access> {
    let text = ["sql", "query", "statement", "stmt", "q", RAW_BODY].iter().find_map(|name| body[name].as_str())?;
    let lower = text.trim_start().to_lowercase();
    // "Select a plan" is a message, and "find" and "get" are only statements in other databases.
    let is_select = ["SELECT ", "SHOW "].iter().any(|verb| text.trim_start().starts_with(verb))
        || (lower.contains("select ") && lower.contains("from"));
    let is_change = ["insert into", "delete from", " set "].iter().any(|clause| lower.contains(clause));
    match sql::classify(text)? {
        Statement::Write(_) if is_change || is_select => Some(Access::MayWrite),
        Statement::Read if is_select => Some(Access::Read),
        _ => None,
    }
}
