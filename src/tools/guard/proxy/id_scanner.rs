//! Finds out which request a line from the server answers, without parsing the line. The line may be
//! [too long to keep](super::long_line), or may not be valid JSON, as with `{"id": 7, "result": {"rate": NaN}}`.

use serde_json::Value;

use crate::mcp::raw_json::BYTE_ORDER_MARK;

/// The scanner keeps at most this much of a top-level member, such as `"id": 7`.
const MEMBER_BYTES_MAX: usize = 1_024;

/// The id in a line that starts with `{`, and has a top-level `result` or `error`. `None` for any other line, such as
/// a log line that quotes a response.
pub(super) fn response_id(line: &str) -> Option<Value> {
    let line = line.trim_start_matches(BYTE_ORDER_MARK).trim_start();
    if !line.starts_with('{') {
        return None;
    }

    let mut scanner = IdScanner::default();
    scanner.scan(line.as_bytes());
    // The line may be cut off after its id.
    scanner.end_member();
    if scanner.has_result_or_error { scanner.id } else { None }
}

/// Finds the `id` of a JSON object that arrives in pieces.
#[derive(Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "the facts are independent")]
pub(super) struct IdScanner {
    pub(super) id: Option<Value>,
    has_result_or_error: bool,
    has_object_ended: bool,
    /// The number of open brackets and braces. The message's own members are at depth 1.
    depth: usize,
    is_in_string: bool,
    is_escaped: bool,
    /// The text of the current member, at the top level only.
    member: Vec<u8>,
}

impl IdScanner {
    pub(super) fn scan(&mut self, mut bytes: &[u8]) {
        while !self.is_finished() {
            // Most of a long message is nested text, in which only a quote or a backslash matters.
            if self.is_in_string && !self.is_escaped && self.depth > 1 {
                bytes = &bytes[memchr::memchr2(b'"', b'\\', bytes).unwrap_or(bytes.len())..];
            }
            let Some((&byte, rest)) = bytes.split_first() else { return };
            bytes = rest;
            self.step(byte);
        }
    }

    const fn is_finished(&self) -> bool {
        self.has_object_ended || (self.id.is_some() && self.has_result_or_error)
    }

    fn step(&mut self, byte: u8) {
        if self.is_in_string {
            let is_closing_quote = byte == b'"' && !self.is_escaped;
            self.is_in_string = !is_closing_quote;
            self.is_escaped = byte == b'\\' && !self.is_escaped;
            self.append_to_member(byte);
            return;
        }

        match byte {
            b',' | b'}' if self.depth == 1 => {
                self.end_member();
                self.has_object_ended = byte == b'}';
            }
            b':' if self.depth == 1 => {
                let name = serde_json::from_slice::<String>(&self.member).unwrap_or_default();
                self.has_result_or_error |= name == "result" || name == "error";
                self.append_to_member(byte);
            }
            b'{' | b'[' => self.depth += 1,
            b'}' | b']' => self.depth = self.depth.saturating_sub(1),
            b'"' => {
                self.is_in_string = true;
                self.append_to_member(byte);
            }
            _ => self.append_to_member(byte),
        }
    }

    fn append_to_member(&mut self, byte: u8) {
        if self.depth == 1 && self.member.len() < MEMBER_BYTES_MAX {
            self.member.push(byte);
        }
    }

    /// Parses a member such as `"id": 7` as an object of its own, so that `serde_json` handles the escapes.
    fn end_member(&mut self) {
        let object = [b"{", std::mem::take(&mut self.member).as_slice(), b"}"].concat();
        if self.id.is_none() {
            self.id = serde_json::from_slice::<Value>(&object).ok().and_then(|object| object.get("id").cloned());
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_id_is_found_wherever_the_pieces_end() {
        for (line, expected) in [
            (r#"{"jsonrpc":"2.0", "id" : 7, "result":{}}"#, Some(json!(7))),
            (r#"{"result":{"id":1,"text":"\"},\"id\":2\\","a":[{"id":3}]},"id":"a\",}"}"#, Some(json!("a\",}"))),
            (r#"{"method":"id","params":{"id":1}}"#, None),
        ] {
            for size in 1..line.len() {
                let mut scanner = IdScanner::default();
                line.as_bytes().chunks(size).for_each(|piece| scanner.scan(piece));
                assert_eq!(scanner.id, expected, "{line} in pieces of {size}");
            }
        }
    }

    #[test]
    fn only_an_object_with_a_top_level_result_or_error_is_a_response() {
        for (line, is_response) in [
            (r#"{"id":7,"result":{"rate":NaN}}"#, true),
            (r#" {"error" : -Infinity, "id":7}"#, true),
            (r#"{"id":7,"r\u0065sult":{"text":"cut"#, true),
            (r#"{"result":{},"id":7"#, true),
            (r#"{"id":7,"result":{}} done"#, true),
            (r#"sent {"id":7,"result":NaN}"#, false),
            (r#"[{"id":7,"result":NaN}]"#, false),
            (r#"{"id":7,"level":"error","took":NaN}"#, false),
            (r#"{"id":7,"sent":{"result":NaN}}"#, false),
            (r#"{"result":NaN,"sent":{"id":7}}"#, false),
            (r#"{"id":7} "result":NaN"#, false),
        ] {
            assert_eq!(response_id(line), is_response.then(|| json!(7)), "{line}");
        }
    }
}
