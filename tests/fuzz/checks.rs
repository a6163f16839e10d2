//! What must hold for each of our parsers on any input. The fuzz targets and `tests/rust/parsers.rs` share these
//! checks.

use retryscope_core::model::text::is_hidden;
use retryscope_core::model::{Scenario, json};
use retryscope_tools::parsers;
use serde_json::Value;

/// Allows for error messages, and for tables that are built on first use.
pub const FIXED_BYTES: u64 = 1 << 20;

pub struct Parser {
    /// Parses an input, and panics if the result breaks a rule.
    parse: fn(&[u8]),
    /// How many bytes it may allocate in all for each byte of input.
    allocated_per_byte: u64,
    /// How many bytes it may hold at once for each byte of input.
    held_per_byte: u64,
}

pub const RESPONSE: Parser = Parser { parse: response, allocated_per_byte: 20_000, held_per_byte: 1_000 };
pub const SHELL: Parser = Parser { parse: shell, allocated_per_byte: 20_000, held_per_byte: 8_000 };
#[cfg(unix)]
pub const KEYS: Parser = Parser { parse: keys, allocated_per_byte: 500, held_per_byte: 200 };
pub const EVENTS: Parser = Parser { parse: events, allocated_per_byte: 2_000, held_per_byte: 400 };
pub const JSON: Parser = Parser { parse: json_document, allocated_per_byte: 20_000, held_per_byte: 1_000 };
pub const MULTIPART: Parser = Parser { parse: multipart, allocated_per_byte: 2_000, held_per_byte: 400 };
pub const PATTERN: Parser = Parser { parse: pattern, allocated_per_byte: 20_000, held_per_byte: 2_000 };
pub const SQL: Parser = Parser { parse: sql, allocated_per_byte: 2_000, held_per_byte: 200 };

impl Parser {
    /// Panics if the parser breaks a rule on this input. Returns how many bytes it allocated.
    pub fn check_input(&self, input: &[u8]) -> u64 {
        // The first use of a table or a regular expression builds it, which is no work for this input.
        (self.parse)(input);
        let usage = allocation_counter::measure(|| (self.parse)(input));
        let length = input.len() as u64;
        let allocated = usage.bytes_total;
        let held = usage.bytes_max;
        assert!(
            allocated <= self.allocated_per_byte * length + FIXED_BYTES,
            "allocated {allocated} bytes for {length}"
        );
        assert!(held <= self.held_per_byte * length + FIXED_BYTES, "held {held} bytes for {length}");
        allocated
    }
}

fn response(input: &[u8]) {
    let text = String::from_utf8_lossy(input);
    parsers::read_response(&text);
    assert!(!parsers::reads_flagged_error_as_success(&text), "a flagged error is read as a success");
}

fn shell(input: &[u8]) {
    let writes = parsers::shell_writes(&String::from_utf8_lossy(input));
    assert!(writes.len() <= 16, "{writes:?}");
}

#[cfg(unix)]
fn keys(input: &[u8]) {
    use retryscope_platform::input::InputEvent;

    let events = retryscope_platform::decode_input(input);
    assert!(events.len() <= input.len(), "more events than bytes");
    for event in events {
        if let InputEvent::Key(key) = event {
            assert!(!key.code.as_char().is_some_and(char::is_control), "{key:?} types a control character");
        }
    }
}

fn events(input: &[u8]) {
    let whole = parsers::parse_events(input, usize::MAX);
    assert!(whole.forwarded == input, "a proxy would change the stream");
    assert!(parsers::parse_events(input, 1) == whole, "the events depend on where the chunks end");
}

fn json_document(input: &[u8]) {
    let text = String::from_utf8_lossy(input);
    let value = json::from_str::<Value>(&text);
    let is_json = || serde_json::from_str::<Value>(text.trim_start_matches('\u{feff}')).is_ok();
    assert!(value.is_err() || is_json(), "accepted text that is not JSON");
    let line_count = text.split('\n').count();
    for error in value.err().into_iter().chain(Scenario::from_json(&text).err()).flatten() {
        assert!(error.at.is_some_and(|(line, _)| (1..=line_count).contains(&line)), "no valid position: {error:?}");
        // A joiner cannot disturb a terminal, and is kept within a word.
        let message = error.to_string().replace(['\u{200c}', '\u{200d}'], "");
        assert!(!message.contains(is_hidden), "not safe to print: {error:?}");
    }
}

/// The input's first line is the content type, and the rest is the body.
fn multipart(input: &[u8]) {
    let mut lines = input.splitn(2, |byte| *byte == b'\n');
    let content_type = lines.next().unwrap_or_default();
    let body = lines.next().unwrap_or_default();
    let contents = parsers::multipart_contents(content_type, body).unwrap_or_default();
    assert!(contents.concat().len() <= body.len(), "the parts overlap");

    // A sender must choose a boundary that starts no line of the file.
    if body.split(|byte| *byte == b'\n').any(|line| line.starts_with(b"--edge")) {
        return;
    }
    for line_ending in [b"\r\n".as_slice(), b"\n"] {
        let upload = [b"--edge".as_slice(), b"", body, b"--edge--"].join(line_ending);
        let contents = parsers::multipart_contents(b"multipart/mixed; boundary=edge", &upload);
        assert!(contents == Some(vec![body]), "an uploaded file has changed");
    }
}

fn pattern(input: &[u8]) {
    let source = String::from_utf8_lossy(input);
    let Some(plain) = parsers::pattern_schema(&source) else { return };
    // The lookahead may exceed the limit on length or depth, and cannot contain another one.
    let Some(negated) = parsers::pattern_schema(&format!("^(?!{source})")) else { return };

    let forbidden = &negated["else"]["allOf"][1]["not"]["pattern"];
    assert_eq!(*forbidden, format!("^(?:{source})"), "a lookahead ends at the wrong parenthesis");
    assert_eq!(negated["if"], plain["if"], "a lookahead changes which strings are disputed");
}

fn sql(input: &[u8]) {
    let text = String::from_utf8_lossy(input);
    assert!(parsers::sql_has_write(&format!("DELETE FROM a; {text}")), "later text hides a write");

    // Without these characters, every dialect agrees on where the comment and the string end.
    let read = format!("SELECT /* {} */ ' {}'", text.replace('*', ""), text.replace('\\', "").replace('\'', "''"));
    assert!(!parsers::sql_has_write(&read), "a comment or a string literal is read as a write");

    // Each input tries one way of quoting, which keeps a run fast.
    let escaped = |quote: char| text.replace('\\', r"\\").replace(quote, &format!(r"\{quote}"));
    let quoted = match input.len() % 12 {
        0 => format!("'{}'", text.replace('\'', "''")),
        1 => format!("\"{}\"", text.replace('"', "\"\"")),
        2 => format!("`{}`", text.replace('`', "``")),
        3 => format!("[{}]", text.replace(']', "]]")),
        4 => format!("\"{}\"", escaped('"')),
        5 => format!(r"E'{}', '\'", escaped('\'')),
        6 => format!("'''{}'s'''", escaped('\'')),
        7 => format!("$t${}$t$", text.replace("$t", "$ t")),
        8 => format!("q'[{}]'", text.replace("]'", "] '")),
        9 => format!("# {}\n", text.replace('\n', " ")),
        10 => format!("/* {} */", text.replace("*/", "* /")),
        _ => format!("/* /* */ {} */", text.replace('*', " * ")),
    };
    assert!(parsers::sql_has_write(&format!("SELECT {quoted}; CALL a")), "quoted text hides a write");
}
