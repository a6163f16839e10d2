//! Names an earlier call, and quotes its result, within a message from the guard.

use chrono::{DateTime, SecondsFormat};
use serde_json::Value;

use crate::guard::coordinator::CallLabel;
use crate::guard::outcome::response_text;
use crate::guard::record::{SECOND, now};
use crate::mcp::message::Message;
use crate::mcp::rpc::excerpt;

/// The longest quotation of a result that the model may not have seen.
pub(super) const RESULT_COLUMNS_MAX: usize = 2_000;
/// The longest quotation of a text that the reader only has to recognise, such as a call's arguments.
pub(super) const REMINDER_COLUMNS_MAX: usize = 300;

/// Names a call, as in `7 at 2026-03-02T10:00:00Z (12 s ago)`. The age changes its unit at 2 min, 2 h and 2 days.
pub(in crate::guard::reply) fn cite_call(CallLabel { call, sent_at }: CallLabel) -> String {
    let time = DateTime::from_timestamp_micros(sent_at).unwrap_or_default().to_rfc3339_opts(SecondsFormat::Secs, true);
    let age = match (now() - sent_at).max(0) / SECOND {
        seconds @ ..120 => format!("{seconds} s"),
        seconds @ ..7_200 => format!("{} min", seconds / 60),
        seconds @ ..172_800 => format!("{} h", seconds / 3_600),
        seconds => format!("{} days", seconds / 86_400),
    };
    format!("{call} at {time} ({age} ago)")
}

pub(in crate::guard::reply) fn quote_result(text: &str) -> String {
    quote(text, RESULT_COLUMNS_MAX)
}

/// Quotes the text that a model would read in a JSON-RPC response.
pub(super) fn quote_response(response: &str, columns: usize) -> String {
    quote(&response_text(&Message::parse(response.to_owned())), columns)
}

/// A JSON string on one line, so that a tool's output cannot pose as the guard's own words.
fn quote(text: &str, columns: usize) -> String {
    // The text may be huge, so only its start is copied. That start is longer than `columns`, so that `excerpt` still
    // finds it too long, and marks it as shortened.
    let one_line = text.split_whitespace().flat_map(|word| word.chars().chain([' ']));
    let start: String = one_line.take(2 * columns).collect();
    Value::from(excerpt(start.trim_end(), columns)).to_string()
}
