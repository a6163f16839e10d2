//! The start of a JSON value as display text. An argument can be huge, so only about as much is read as can be shown.

use std::io::Cursor;

use serde_json::Value;

use crate::model::text::{Text, width};

/// A string's text, or any other value's JSON, sanitised. A long value breaks off well beyond `columns`, so that the
/// caller sees that it does not fit, cuts it to size and adds "...".
pub(super) fn leading_text(value: &Value, columns: usize) -> String {
    // A character has up to 4 bytes. Sanitising drops some characters, so the limit doubles until it is enough.
    let mut limit = 4 * columns.max(1);
    loop {
        let bytes = first_bytes(value, limit);
        let whole_characters = bytes.utf8_chunks().next().map_or("", |chunk| chunk.valid());
        let text = Text::new(whole_characters);
        let is_complete = bytes.len() < limit;
        let is_clearly_too_wide = width(&text) > 2 * columns;
        if is_complete || is_clearly_too_wide {
            return text.as_str().to_owned();
        }
        limit *= 2;
    }
}

/// At most `limit` bytes, which may end within a character.
fn first_bytes(value: &Value, limit: usize) -> Vec<u8> {
    if let Value::String(text) = value {
        return text.as_bytes()[..text.len().min(limit)].to_vec();
    }
    let mut bytes = vec![0; limit];
    let mut cursor = Cursor::new(&mut bytes[..]);
    // Writing fails when the buffer is full, which ends the walk through the value.
    _ = serde_json::to_writer(&mut cursor, value);
    let written = usize::try_from(cursor.position()).unwrap_or(limit);
    bytes.truncate(written);
    bytes
}
