//! A parsed JSON document that can map a path back to a line and column.

use std::fmt;

use serde::de::{DeserializeOwned, Deserializer as _, MapAccess, Visitor};
use serde_json::value::RawValue;
use serde_json::{Map, Value};

use super::de::Strict;
use super::error::{Error, Errors, step};

/// The maximum nesting depth.
pub const DEPTH_MAX: usize = 64;
/// The maximum size of a document: 1 MiB.
pub const BYTES_MAX: usize = 1 << 20;
/// The largest safe integer in double precision: 2^53 - 1 (RFC 7493, section 2.2).
pub const WHOLE_MAX: u64 = (1 << 53) - 1;
/// The maximum number of errors reported per document.
const ERRORS_MAX: usize = 20;
/// The prefix of `serde_json`'s internal field names. Such a field would make it parse a string as JSON.
const RESERVED: &str = "$serde_json::private::";

/// A parsed JSON value together with its source text.
#[derive(Clone, Debug)]
pub struct Document<'a> {
    text: &'a str,
    value: Value,
}

impl<'a> Document<'a> {
    /// Parses JSON (RFC 8259) as I-JSON (RFC 7493), skipping a byte order mark.
    ///
    /// # Errors
    ///
    /// Invalid syntax, more than [`BYTES_MAX`] bytes or [`DEPTH_MAX`] levels, duplicate fields (RFC 7493, section 2.3),
    /// lone surrogates (2.1), and integers that double precision would round (2.2).
    pub fn parse(text: &'a str) -> Result<Self, Error> {
        if text.len() > BYTES_MAX {
            return Err(Error::found(format_args!("{} bytes", text.len()), format_args!("at most {BYTES_MAX} bytes")));
        }
        let text = text.strip_prefix('\u{feff}').unwrap_or(text);
        // Validate the whole text first, so that syntax errors have absolute positions.
        let raw: &RawValue = serde_json::from_str(text).map_err(|error| syntax(text, &error))?;
        let value = Source(text).value(raw, 0)?;
        Ok(Self { text, value })
    }

    /// Deserializes the whole document.
    pub fn read<T: DeserializeOwned>(&self) -> Result<T, Errors> {
        self.read_at("")
    }

    /// Deserializes the value at `path`, such as `chapters[2].beats[0]`.
    ///
    /// To find several errors, this removes each invalid field and tries again. Errors that such a removal could have
    /// caused are not reported.
    pub fn read_at<T: DeserializeOwned>(&self, path: &str) -> Result<T, Errors> {
        let mut rest = None;
        let mut removed = Vec::<String>::new();
        let mut errors = Vec::new();
        loop {
            let value = rest.as_ref().unwrap_or(&self.value);
            let found = at(value, path).unwrap_or(&Value::Null);
            let mut error = match T::deserialize(Strict(found)) {
                Ok(whole) if errors.is_empty() => return Ok(whole),
                Ok(_) => break,
                Err(error) => error.under(path),
            };
            let copy = rest.get_or_insert_with(|| self.value.clone());
            let missing = at(copy, &error.path).is_none();
            let to_remove = if missing { parent(&error.path) } else { member(&error.path) }.to_owned();
            let is_follow_on = removed.iter().any(|gone| after(gone, &error.path).is_some())
                || missing && errors.iter().any(|reported: &Error| reported.hints_at(&error.path));
            if !is_follow_on {
                error.at = Some(self.place(&error.path, error.is_of_name));
                errors.push(error);
            }
            if errors.len() == ERRORS_MAX
                || after(&to_remove, path).is_none_or(str::is_empty)
                || !take(copy, &to_remove)
            {
                break;
            }
            removed.push(to_remove);
        }
        Err(errors.into())
    }

    /// The line and column (from 1, in characters) of the value at `path`, or of its field name if `of_name`. For a
    /// missing value, the position of its parent.
    pub fn place(&self, path: &str, of_name: bool) -> (usize, usize) {
        let found = serde_json::from_str(self.text).map(|raw| Source(self.text).find(raw, path, of_name));
        place(self.text, found.unwrap_or_default())
    }

    /// Adds a position to each error and sorts them by position.
    pub fn placed(&self, errors: Errors) -> Errors {
        errors.each(|error| Error { at: error.at.or_else(|| Some(self.place(&error.path, error.is_of_name))), ..error })
    }
}

/// The rest of `path` below `head`, or `None` if it does not start with `head`.
fn after<'p>(path: &'p str, head: &str) -> Option<&'p str> {
    let rest = path.strip_prefix(head)?;
    let ends = head.is_empty() || rest.is_empty() || rest.starts_with(['.', '[']);
    ends.then(|| rest.strip_prefix('.').unwrap_or(rest))
}

fn at<'v>(value: &'v Value, path: &str) -> Option<&'v Value> {
    if path.is_empty() {
        return Some(value);
    }
    match value {
        Value::Object(map) => map.iter().find_map(|(name, value)| at(value, after(path, &step(name))?)),
        Value::Array(items) => {
            items.iter().enumerate().find_map(|(n, value)| at(value, after(path, &format!("[{n}]"))?))
        }
        _ => None,
    }
}

/// Removes the field at `path` and returns whether it existed.
fn take(value: &mut Value, path: &str) -> bool {
    match value {
        Value::Object(map) => {
            let Some(name) = map.keys().find(|name| after(path, &step(name)).is_some()).cloned() else { return false };
            match after(path, &step(&name)) {
                None | Some("") => map.remove(&name).is_some(),
                Some(rest) => map.get_mut(&name).is_some_and(|value| take(value, rest)),
            }
        }
        Value::Array(items) => items
            .iter_mut()
            .enumerate()
            .any(|(n, value)| after(path, &format!("[{n}]")).is_some_and(|rest| take(value, rest))),
        _ => false,
    }
}

/// The path of the enclosing field, skipping array indices.
fn parent(path: &str) -> &str {
    member(member(path).rfind(['.', '[']).map_or("", |end| &path[..end]))
}

/// The path without trailing array indices.
fn member(path: &str) -> &str {
    match path.strip_suffix(']').and_then(|open| open.rsplit_once('[')) {
        Some((array, number)) if number.parse::<usize>().is_ok() => member(array),
        _ => path,
    }
}

/// The source text. Raw values are slices of it, so their addresses give their positions.
#[derive(Clone, Copy)]
struct Source<'a>(&'a str);

impl<'a> Source<'a> {
    /// The byte offset of a slice of the text.
    fn offset(self, raw: &RawValue) -> usize {
        raw.get().as_ptr().addr() - self.0.as_ptr().addr()
    }

    fn value(self, raw: &'a RawValue, depth: usize) -> Result<Value, Error> {
        let written = raw.get();
        match written.as_bytes()[0] {
            b'{' | b'[' if depth == DEPTH_MAX => {
                Err(Error::new(format!("nested too deep, allowed: {DEPTH_MAX} levels")))
            }
            b'{' => self.object(raw, depth + 1),
            b'[' => items(raw)
                .into_iter()
                .enumerate()
                .map(|(n, raw)| self.value(raw, depth + 1).map_err(|error| error.under(&format!("[{n}]"))))
                .collect::<Result<_, _>>()
                .map(Value::Array),
            b'"' => string(raw).map(Value::String),
            b'-' | b'0'..=b'9' => number(written),
            _ => Ok(serde_json::from_str(written).expect("true, false or null")),
        }
        .map_err(|error| error.or_at(|| place(self.0, self.offset(raw))))
    }

    fn object(self, raw: &'a RawValue, depth: usize) -> Result<Value, Error> {
        let mut map = Map::new();
        for (raw_name, raw_value) in members(raw) {
            let at_name = |error: Error| error.or_at(|| place(self.0, self.offset(raw_name)));
            let name = string(raw_name).map_err(at_name)?;
            let value = self.value(raw_value, depth).map_err(|error| error.in_member(&name))?;
            let wrong = if map.contains_key(&name) {
                Some("duplicate field, allowed: each field once")
            } else {
                name.starts_with(RESERVED).then_some("the name is reserved, allowed: any other")
            };
            if let Some(wrong) = wrong {
                return Err(at_name(Error::new(wrong).in_member(&name)));
            }
            map.insert(name, value);
        }
        Ok(Value::Object(map))
    }

    /// The byte offset of the value at `path` or of its name. For a missing value, the offset of its parent.
    fn find(self, raw: &'a RawValue, path: &str, of_name: bool) -> usize {
        let inner = match raw.get().as_bytes()[0] {
            b'{' => members(raw).into_iter().find_map(|(name, value)| {
                let rest = after(path, &step(&string(name).ok()?))?;
                Some(if of_name && rest.is_empty() { self.offset(name) } else { self.find(value, rest, of_name) })
            }),
            b'[' => items(raw)
                .into_iter()
                .enumerate()
                .find_map(|(n, value)| Some(self.find(value, after(path, &format!("[{n}]"))?, of_name))),
            _ => None,
        };
        inner.unwrap_or_else(|| self.offset(raw))
    }
}

/// [`Document::parse`] validates the syntax before anything else.
const VALIDATED: &str = "the syntax was already validated";

pub(super) fn items(raw: &RawValue) -> Vec<&RawValue> {
    serde_json::from_str(raw.get()).expect(VALIDATED)
}

/// The raw fields of an object, including duplicates.
pub(super) fn members(raw: &RawValue) -> Vec<(&RawValue, &RawValue)> {
    struct Pairs;
    impl<'de> Visitor<'de> for Pairs {
        type Value = Vec<(&'de RawValue, &'de RawValue)>;
        fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            f.write_str("an object")
        }
        fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Self::Value, A::Error> {
            std::iter::from_fn(|| map.next_entry().transpose()).collect()
        }
    }
    serde_json::Deserializer::from_str(raw.get()).deserialize_map(Pairs).expect(VALIDATED)
}

fn string(raw: &RawValue) -> Result<String, Error> {
    serde_json::from_str(raw.get())
        .map_err(|_| Error::found("half of a surrogate pair in a \\u escape", "whole characters"))
}

/// Rejects integers such as 2^53 + 1. Canonical JSON would round it to 2^53, giving two different intents the same key.
fn number(written: &str) -> Result<Value, Error> {
    let refused = |allowed: &str| Err(Error::found(crate::model::text::fit(written, 60, "…"), allowed));
    let Ok(double) = serde_json::from_str::<f64>(written) else {
        return refused("a number up to 1.7976931348623157e308");
    };
    // 1.0 equals 1, both in JSON Schema and in canonical JSON.
    if let Some(whole) = double.to_string().parse::<i64>().ok().filter(|whole| whole.unsigned_abs() <= WHOLE_MAX) {
        return Ok(whole.into());
    }
    let wanted = digits(written);
    let is_whole = written.bytes().all(|b| b == b'-' || b.is_ascii_digit());
    if is_whole && digits(&format!("{double:.*e}", wanted.len().saturating_sub(1))) != wanted {
        return refused("a number that fits in double precision; write longer numbers as strings");
    }
    Ok(Value::from(double))
}

/// The digits of a number without sign, point, exponent, and zeros at either end.
fn digits(written: &str) -> String {
    let mantissa = written.split('e').next().unwrap_or_default();
    let digits: String = mantissa.chars().filter(char::is_ascii_digit).collect();
    digits.trim_matches('0').to_owned()
}

/// Decodes a file as UTF-8. The error has the position of the first invalid byte.
pub fn utf8(bytes: Vec<u8>) -> Result<String, Error> {
    String::from_utf8(bytes).map_err(|error| {
        let valid = String::from_utf8_lossy(&error.as_bytes()[..error.utf8_error().valid_up_to()]);
        Error::found("invalid UTF-8", "text in UTF-8").or_at(|| place(&valid, valid.len()))
    })
}

/// Line and column of a byte in a text, the column in characters.
pub(super) fn place(text: &str, offset: usize) -> (usize, usize) {
    let before = &text[..char_start(text, offset)];
    let line_start = before.rfind('\n').map_or(0, |newline| newline + 1);
    (before.matches('\n').count() + 1, before[line_start..].chars().count() + 1)
}

/// The start of the character that holds the byte at `offset`, or the end of the text.
fn char_start(text: &str, offset: usize) -> usize {
    (0..=offset.min(text.len())).rev().find(|at| text.is_char_boundary(*at)).unwrap_or_default()
}

/// Rewrites a `serde_json` syntax error for the file's author.
fn syntax(text: &str, error: &serde_json::Error) -> Error {
    const COMMENT: &str = "found a comment, allowed: a value or a name (JSON has no comments)";
    const HINTS: [(&str, &str); 6] = [
        ("NaN", "found NaN, allowed: a number (JSON has no NaN)"),
        ("Infinity", "found Infinity, allowed: a number (JSON has no Infinity)"),
        ("//", COMMENT),
        ("/*", COMMENT),
        ("#", COMMENT),
        ("'", "found a single quote, allowed: text in double quotes"),
    ];
    let line_start: usize = text.split_inclusive('\n').take(error.line().saturating_sub(1)).map(str::len).sum();
    let mut offset = char_start(text, line_start + error.column().saturating_sub(1));
    let reported = error.to_string();
    let reported = reported.rsplit_once(" at line ").map_or(reported.as_str(), |(message, _)| message);
    let is_control = reported.starts_with("control character");
    if is_control {
        // serde_json points at the character before the invalid one.
        offset += text[offset..].chars().next().map_or(0, char::len_utf8);
    }
    let rest = &text[offset..];
    let hint = HINTS.iter().find(|(start, _)| rest.starts_with(start)).map(|(_, hint)| *hint);
    let message = match reported {
        _ if hint.is_some() => hint.unwrap_or_default().to_owned(),
        _ if rest.starts_with(['}', ']']) && text[..offset].trim_end().ends_with(',') => {
            "trailing comma is not allowed in JSON".to_owned()
        }
        "trailing characters" => "found text after the end, allowed: one JSON value".to_owned(),
        "EOF while parsing a value" if text.trim().is_empty() => "found nothing, allowed: a JSON value".to_owned(),
        _ if is_control => "found a control character in a string, allowed: its escape, such as \\n or \\t".to_owned(),
        eof if error.is_eof() => format!("unexpected end of input ({eof})"),
        other => format!("invalid JSON: {other}"),
    };
    Error::new(message).or_at(|| place(text, offset))
}
