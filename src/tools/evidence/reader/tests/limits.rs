//! Tests the limits on nesting depth and line length, which bound the reader's time and memory. An error beyond a limit
//! must be read as [ambiguous](crate::evidence::reader), because the unread part may report a timeout.

use super::super::context::DEPTH_MAX;
use super::super::error::LINE_BYTES_MAX;
use super::*;

/// Puts a JSON text into a string. It writes `\u0022` instead of `\"`, so backslashes do not double at each level.
fn quote(text: &str) -> String {
    format!("\"{}\"", text.replace('\\', "\\u005c").replace('"', "\\u0022"))
}

/// Each way in which JSON can hold more JSON. `$` stands for the string.
const WRAPPERS: [&str; 11] = [
    "$",
    r#"{"error":{"error":{"error":{"error":$}}}}"#,
    r#"{"error":$}"#,
    r#"{"errors":[$]}"#,
    r#"{"status":$}"#,
    r#"{"message":$}"#,
    r#"{"ok":false,"error_type":$}"#,
    r#"{"result":$}"#,
    r#"{"error":{$:true}}"#,
    r#"{"content":[{"type":"text","text":$}]}"#,
    r#"Error: {"error":$}"#,
];

#[test]
fn a_timeout_is_ambiguous_at_every_depth_of_nested_strings() {
    for wrapper in WRAPPERS {
        let mut text = "Error: timed out".to_owned();
        for depth in 1..=DEPTH_MAX + 1 {
            text = wrapper.replace('$', &quote(&text));
            // A sample of the depths is read: 1, 2, 4 and so on.
            if depth.is_power_of_two() {
                for reason in [read_unflagged(&text), read_logged(&text, Flagged), read_http(200, &text)] {
                    assert_eq!(reason.kind(), ResponseKind::AmbiguousError, "{wrapper} at depth {depth}");
                }
            }
        }
        assert_eq!(read_flagged(&text), Reason::TooLargeToRead, "{wrapper}");
    }
}

#[test]
fn an_ordinary_error_stays_ordinary_within_the_limit() {
    let nest = |levels: usize| format!("{}\"queue full\"{}", r#"{"error":"#.repeat(levels), "}".repeat(levels));
    assert_eq!(read_logged(&nest(DEPTH_MAX - 1), Unflagged), Reason::OtherError);
    // 127 and 129 are on either side of the JSON parser's own limit of 128 levels.
    for levels in [DEPTH_MAX, 127, 129, 10_000] {
        assert_eq!(read_logged(&nest(levels), Unflagged), Reason::TooLargeToRead, "{levels}");
    }
}

#[test]
fn deep_data_in_a_success_is_not_read() {
    let text = format!("{}1{}", r#"{"child":"#.repeat(100), "}".repeat(100));
    assert_eq!(read_unflagged(&text), Reason::NoSignOfError);
}

#[test]
fn the_middle_of_a_long_error_is_read_or_makes_it_ambiguous() {
    let around = |middle: &str, bytes: usize| {
        let padding = "so ".repeat(bytes / 2 / "so ".len());
        format!("{padding}{middle} {padding}")
    };
    assert_eq!(read_flagged(&around("timed out", LINE_BYTES_MAX - 100)), Reason::Timeout);
    assert_eq!(read_flagged(&around("wrong", LINE_BYTES_MAX - 100)), Reason::OtherError);
    assert_eq!(read_flagged(&around("timed out", LINE_BYTES_MAX + 100)), Reason::TooLargeToRead);
}
