//! Errors in the text of a document, and their positions.

use super::error::Error;

const COMMENT: &str = "found a comment, allowed: a value or a name (JSON has no comments)";
/// Syntax that other languages allow, but JSON does not. Each pair is the start of such syntax and its error message.
const HINTS: [(&str, &str); 6] = [
    ("NaN", "found NaN, allowed: a number (JSON has no NaN)"),
    ("Infinity", "found Infinity, allowed: a number (JSON has no Infinity)"),
    ("//", COMMENT),
    ("/*", COMMENT),
    ("#", COMMENT),
    ("'", "found a single quote, allowed: text in double quotes"),
];

/// Decodes a file as UTF-8. The error has the position of the first invalid byte.
pub fn utf8(bytes: Vec<u8>) -> Result<String, Error> {
    String::from_utf8(bytes).map_err(|error| {
        let valid = String::from_utf8_lossy(&error.as_bytes()[..error.utf8_error().valid_up_to()]);
        Error::unexpected_value("invalid UTF-8", "text in UTF-8")
            .with_position_if_missing(|| line_and_column(&valid, valid.len()))
    })
}

/// Line and column of a byte in a text, the column in characters.
pub(super) fn line_and_column(text: &str, offset: usize) -> (usize, usize) {
    let before = &text[..text.floor_char_boundary(offset)];
    let line_start = before.rfind('\n').map_or(0, |newline| newline + 1);
    (before.matches('\n').count() + 1, before[line_start..].chars().count() + 1)
}

/// Rewrites a `serde_json` syntax error for the file's author.
pub(super) fn explain(text: &str, error: &serde_json::Error) -> Error {
    let with_position = error.to_string();
    let serde_message = with_position.rsplit_once(" at line ").map_or(with_position.as_str(), |(message, _)| message);
    let is_control_character = serde_message.starts_with("control character");

    // serde_json counts lines and columns from 1, and columns in bytes.
    let line_start: usize = text.split_inclusive('\n').take(error.line().saturating_sub(1)).map(str::len).sum();
    let mut offset = text.floor_char_boundary(line_start + error.column().saturating_sub(1));
    if is_control_character {
        // serde_json points at the character before the invalid one.
        offset += text[offset..].chars().next().map_or(0, char::len_utf8);
    }
    let (before, from_error) = text.split_at(offset);

    let message = if let Some((_, hint)) = HINTS.iter().find(|(start, _)| from_error.starts_with(start)) {
        (*hint).to_owned()
    } else if from_error.starts_with(['}', ']']) && before.trim_end().ends_with(',') {
        "trailing comma is not allowed in JSON".to_owned()
    } else if serde_message == "trailing characters" {
        "found text after the end, allowed: one JSON value".to_owned()
    } else if serde_message == "EOF while parsing a value" && text.trim().is_empty() {
        "found nothing, allowed: a JSON value".to_owned()
    } else if serde_message == "unsupported nesting of RawValue" {
        "found a reserved field name, allowed: any other".to_owned()
    } else if is_control_character {
        "found a control character in a string, allowed: its escape, such as \\n or \\t".to_owned()
    } else if error.is_eof() {
        format!("unexpected end of input ({serde_message})")
    } else {
        format!("invalid JSON: {serde_message}")
    };
    Error::new(message).with_position_if_missing(|| line_and_column(text, offset))
}
