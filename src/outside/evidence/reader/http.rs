//! Reads HTTP statuses, and the bodies with which a service answers a repeated request.
//!
//! The result is a [`Reading`] of how the call ended. It is made from a [`Rule`], such as `Timeout`, and has a coarser
//! [`Kind`], which for a timeout is `AmbiguousError`.

use retryscope_core::model::json::unquoted_text;
use serde_json::Value;

use super::context::Context;
use super::phrases::{self, List, Matches};
use super::{Kind, Reading, Rule, content, lines, rpc};

/// `body` is `None` if it could not be decoded.
pub(super) fn read(status: u16, body: Option<&Value>, context: Context<'_>) -> Reading {
    match (status, body) {
        // 301 and 302 may lead to a login page.
        (301 | 302, _) | (200..=299, None) => Rule::Unreadable.into(),
        (200..=299, Some(body)) => read_2xx(status, body, context),
        // After 303 the client only fetches the result (RFC 9110, section 15.4.4).
        (303, _) => Rule::NoError.into(),
        // MCP 2026-07-28 sends every "invalid params" error under status 400, even if a tool raised it halfway through
        // its work. So this 400 does not prove that nothing happened, and the body decides.
        (400, Some(body)) if body["error"]["code"] == rpc::INVALID_PARAMS => rpc::read(body, context),
        // These statuses usually mean that another request is running, but this body says that the conflict is final.
        (409 | 423 | 425, Some(body)) if names_final_conflict(&unquoted_text(body)) => {
            Rule::RefusalStatus(status).into()
        }
        _ => read_unsuccessful_status(status).into(),
    }
}

/// A 2xx status does not prove a success, because the body may report an error.
fn read_2xx(status: u16, body: &Value, context: Context<'_>) -> Reading {
    // JSON-RPC's own codes are negative. Other APIs put an HTTP status in the same place.
    let is_rpc_error = body["error"]["code"].as_i64().is_some_and(i64::is_negative);
    let by_body = if is_rpc_error { rpc::read(body, context) } else { content::read(body, context) };
    if by_body.kind.is_error() {
        return by_body;
    }

    match status {
        202 => Rule::Accepted.into(),
        // 201 says that the object exists, so "pending" is that object's state, and not the call's.
        201 if by_body.kind == Kind::Pending => Rule::UnfinishedObject.into(),
        _ => by_body,
    }
}

fn read_unsuccessful_status(status: u16) -> Rule {
    match status {
        // A timeout wrapper answers 408 while its handler carries on. 460 and 499 are proxies' names for a hang-up.
        408 | 460 | 499 => Rule::Timeout,
        // The Idempotency-Key draft uses 409 for a key in use, and some middlewares use 423 or 425.
        409 | 423 | 425 => Rule::KeyInUse,
        // The statuses that RFC 9110, RFC 6585 and RFC 7725 define as a refusal or a redirection of the request itself.
        300 | 304..=308 | 400..=407 | 410..=418 | 421 | 422 | 426 | 428 | 429 | 431 | 451 => {
            Rule::RefusalStatus(status)
        }
        500..=599 => Rule::ServerError(status),
        _ => Rule::OtherError,
    }
}

/// Reads an error status that a tool passes on, as in "Request failed with status code 404". The 404 covers only one
/// request of the tool. An earlier request may have had an effect, so the call does not count as rejected.
pub(super) fn read_relayed_status(status: u16) -> Rule {
    match read_unsuccessful_status(status) {
        Rule::RefusalStatus(_) | Rule::KeyInUse => Rule::RelayedRefusalStatus(status),
        rule => rule,
    }
}

/// Like [`read_relayed_status`], for a JSON number or string. `None` unless the value is an error status.
pub(super) fn read_status_in_json(value: &Value) -> Option<Rule> {
    if !value.is_number() && !value.is_string() {
        return None;
    }
    phrases::error_status(&unquoted_text(value)).map(read_relayed_status)
}

/// True for "order already exists", and false for "The key exists, try again later".
fn names_final_conflict(body: &str) -> bool {
    let matches = Matches::new(&lines::without_long_middle(body));
    matches.has(List::FinalConflict) && !may_be_in_progress(&matches)
}

/// True for "in progress", and also for a weaker sign such as "has yet to finish".
fn may_be_in_progress(matches: &Matches) -> bool {
    matches.has(List::InProgress) || matches.has(List::MaybeInProgress)
}

/// Whether the response to a repeated request says that the first has not finished.
pub(crate) fn says_in_progress(body: &str) -> bool {
    let matches = Matches::new(&lines::without_long_middle(body));
    // "Already processed or in progress" names both states, and so says nothing.
    matches.has(List::InProgress) && !matches.has(List::EitherState)
}

/// Whether the refusal of a repeated request says that the first has finished, as "already processed" does.
pub(crate) fn reports_completion(body: &str) -> bool {
    let matches = Matches::new(&lines::without_long_middle(body));
    matches.has(List::Completed)
        && !may_be_in_progress(&matches)
        && !matches.words.iter().any(|word| word.text == "not")
}
