//! Decides whether an HTTP request only reads, or may write.
//!
//! The method is not enough, because many APIs take their queries by `POST`. For example, a `POST` with the body
//! `{"sql": "SELECT * FROM orders"}` only reads, so repeating it is harmless.

mod looks_like_sql;

use serde_json::Value;

use self::looks_like_sql::{has_insert_update_or_delete, is_clearly_query, might_be_query};
use super::access::Access;
use super::model_url::is_model_url;
use super::spans::sql::{self, Statement};

/// A body that is neither JSON nor a form is passed to this module as `{"text body": "..."}`.
pub(super) const RAW_BODY_MEMBER: &str = "text body";
/// The members of a body that may hold a SQL statement.
const SQL_MEMBERS: [&str; 6] = ["sql", "query", "statement", "stmt", "q", RAW_BODY_MEMBER];

/// Classifies an HTTP request by its method, then by a GraphQL, JSON-RPC or SQL body, and then by its URL.
pub(super) fn request_access(method: &str, url: &str, body: &Value) -> Access {
    let by_method = Access::of_method(method);
    if by_method != Access::MayWrite {
        return by_method;
    }
    if let Some(by_body) = body_access(body) {
        return by_body;
    }

    let path = url.split('?').next().unwrap_or(url);
    // A call to a language model counts as a read.
    let is_chat_request = body["model"].is_string() && body["messages"].is_array();
    if is_chat_request || is_model_url(path) { Access::Read } else { Access::of_request(method, path) }
}

/// `None` unless the body is GraphQL, JSON-RPC or SQL.
pub(super) fn body_access(body: &Value) -> Option<Access> {
    sql_access(body).or_else(|| Access::of_graphql_or_json_rpc(body))
}

/// Classifies the SQL statement in a body. `None` leaves the decision to other evidence, such as the URL.
///
/// | Text | Access |
/// |---|---|
/// | `select id from orders` | `Read` |
/// | `DELETE FROM orders`, `SELECT create_order(1)` or `SELECT 1; COPY ...` | `MayWrite` |
/// | `BEGIN` or `DROP TABLE x`, which control a transaction or change the schema | `None` |
/// | Prose, such as "Select a plan" or "Delete my order" | `None` |
fn sql_access(body: &Value) -> Option<Access> {
    let text = SQL_MEMBERS.iter().find_map(|name| body[name].as_str())?;

    // `sql::classify` assumes that its input is a database statement, so it takes the sentence "Select a plan" for a
    // read. A body may hold any text, so the result counts only if the text also looks like SQL.
    //
    // Mistaking a write for a read could hide a duplicate. So weak evidence of SQL is enough for `MayWrite`, while
    // `Read` needs strong evidence.
    match sql::classify(text)? {
        // `classify` skips statements that it does not know, so it takes `SELECT 1; COPY orders FROM 'file'` for a
        // read. But the skipped statement may write.
        Statement::Read if might_be_query(text) && !sql::is_understood(text) => Some(Access::MayWrite),
        Statement::Read if is_clearly_query(text) => Some(Access::Read),
        Statement::Write(_) if has_insert_update_or_delete(text) => Some(Access::MayWrite),
        // A query can write by calling a function, as `SELECT create_order(1)` does.
        Statement::Write(_) if might_be_query(text) => Some(Access::MayWrite),
        _ => None,
    }
}
