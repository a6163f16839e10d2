//! Finds an error whose message is empty. It may have been a timeout, because Python's `TimeoutError` has no text.
//!
//! | An error of no known sort | Is blank |
//! |---|---|
//! | No text, `Failed to pay: `, or `{"ok": false, "error": {"message": ""}}` | Yes |
//! | `{"ok": false}` | No, because it has no message |
//! | `{"ok": false, "code": 7, "message": ""}` | No, because a status, a code or an exit code names a cause |

use serde_json::Value;

use super::context::DEPTH_MAX;
use super::json::find_phrases;
use super::phrases::PhraseList::{
    self, ErrorDetail, ErrorMember, ExitCodeMember, FailedState, MessageMember, StatusMember, SuccessFlag,
};
use super::rpc::INTERNAL_ERROR;
use super::{RawResponse, content};

/// If the parts of an error differ, the later variant wins.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Explanation {
    Absent,
    Empty,
    Given,
}

pub(super) fn is_blank_error(response: RawResponse<'_>) -> bool {
    let explanation = match response {
        RawResponse::Http { status: 200..=299, body: Some(body) } => of_value(body, true, 0),
        RawResponse::Rpc(response) => of_value(response, true, 0),
        RawResponse::Logged { text, .. } => of_text(text, 0),
        _ => Explanation::Absent,
    };
    explanation == Explanation::Empty
}

fn of_text(text: &str, depth: usize) -> Explanation {
    let text = text.trim_start_matches('\u{feff}').trim();
    let (label, body) = text.split_at(text.find(['{', '[']).unwrap_or(text.len()));
    // A number in a label may be a status or a code. But SDKs give `INTERNAL_ERROR` to any exception.
    let is_label = label.trim_end().ends_with(':')
        && !label.replace(&INTERNAL_ERROR.to_string(), "").contains(|it: char| it == '\n' || it.is_ascii_digit());
    if !label.is_empty() && !is_label {
        Explanation::Given
    } else if matches!(body, "" | "[]") {
        Explanation::Empty
    } else {
        content::parse(body).map_or(Explanation::Given, |value| of_whole_value(&value, depth))
    }
}

/// `{"ok": false}` has no message, but it is the content of the result around it, which is thus not empty.
fn of_whole_value(value: &Value, depth: usize) -> Explanation {
    match of_value(value, true, depth + 1) {
        Explanation::Empty => Explanation::Empty,
        _ => Explanation::Given,
    }
}

fn of_value(value: &Value, is_message: bool, depth: usize) -> Explanation {
    let parts = match value {
        _ if depth > DEPTH_MAX => Some(Explanation::Given),
        Value::String(text) if is_message => Some(of_text(text, depth)),
        Value::Array(items) => items.iter().map(|item| of_value(item, is_message, depth + 1)).max(),
        Value::Object(members) => {
            // Go writes an empty error into a success: `{"success": true, "error": {"message": ""}}`.
            let is_success = members.iter().any(|(name, value)| *value == true && find_phrases(name).has(SuccessFlag));
            let read = members.iter().filter(|(name, _)| !(is_success && find_phrases(name).has(ErrorMember)));
            read.map(|(name, value)| of_member(name, value, depth + 1)).max()
        }
        _ => None,
    };
    parts.unwrap_or(Explanation::Absent)
}

fn of_member(name: &str, value: &Value, depth: usize) -> Explanation {
    let roles = find_phrases(name);
    let has_role = |lists: &[PhraseList]| lists.iter().any(|list| roles.has(*list));
    match (name, value) {
        // Java's `TimeoutException` has the message `null`.
        ("message", Value::Null) | ("isError" | "is_error", Value::Bool(true)) => Explanation::Empty,
        (_, Value::Null) => Explanation::Absent,
        ("structuredContent", _) => of_whole_value(value, depth),
        // JavaScript's `JSON.stringify` writes any exception as `{}`.
        ("error", Value::Object(members)) if members.is_empty() => Explanation::Empty,
        // The exit code 0 and the status 200 name no cause.
        (_, Value::Number(_)) if *value == 0 || *value == 200 || *value == INTERNAL_ERROR => Explanation::Absent,
        (_, Value::Number(_)) => {
            if has_role(&[ErrorMember, ErrorDetail, StatusMember, ExitCodeMember]) {
                Explanation::Given
            } else {
                Explanation::Absent
            }
        }
        // A status such as "error" says no more than `"ok": false`.
        (_, Value::String(status)) if roles.has(StatusMember) => {
            if find_phrases(status).has(FailedState) {
                Explanation::Absent
            } else {
                Explanation::Given
            }
        }
        _ => of_value(value, name == "text" || has_role(&[ErrorMember, ErrorDetail, MessageMember]), depth),
    }
}
