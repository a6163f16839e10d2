//! The start of a value as display text, at a cost that depends on the part that is shown.

use std::io::Cursor;

use serde_json::Value;

use crate::model::text::{Text, width};

/// A string's text, or any other value's JSON, sanitised. It is either whole, or well over `columns` wide.
pub(super) fn start(value: &Value, columns: usize) -> String {
    // Sanitising drops some characters, so no fixed number of bytes is always enough.
    let mut limit = 4 * columns.max(1);
    loop {
        let bytes = first_bytes(value, limit);
        let text = Text::new(bytes.utf8_chunks().next().map_or("", |chunk| chunk.valid()));
        if bytes.len() < limit || width(&text) > 2 * columns {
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
