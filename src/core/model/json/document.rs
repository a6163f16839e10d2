//! A JSON text as a value, and where in the text each part of it stands.

use std::fmt;

use serde::de::{DeserializeOwned, Deserializer as _, MapAccess, Visitor};
use serde_json::value::RawValue;
use serde_json::{Map, Value};

use super::de::Strict;
use super::error::{Error, Errors, step};

pub const DEPTH_MAX: usize = 64;
pub const BYTES_MAX: usize = 1 << 20;
/// The greatest whole number up to which double precision holds every one: 2^53 - 1 (RFC 7493, section 2.2).
pub const WHOLE_MAX: u64 = (1 << 53) - 1;
/// The most problems that are told of one text.
const ERRORS_MAX: usize = 20;
/// Names by which `serde_json` passes notes to itself. As a name in a file one would make it read a string as JSON.
const RESERVED: &str = "$serde_json::private::";

#[derive(Clone, Debug)]
pub struct Document<'a> {
    text: &'a str,
    value: Value,
}

impl<'a> Document<'a> {
    /// Reads a JSON text (RFC 8259) as I-JSON (RFC 7493). A byte order mark before it is skipped. Besides what is not JSON
    /// at all it refuses a text longer than [`BYTES_MAX`]; nesting deeper than [`DEPTH_MAX`]; a name that an object holds
    /// twice (RFC 7493, section 2.3); lone surrogates (2.1); whole numbers that double precision does not hold as they are
    /// written (2.2).
    pub fn parse(text: &'a str) -> Result<Self, Error> {
        if text.len() > BYTES_MAX {
            return Err(Error::found(format_args!("{} bytes", text.len()), format_args!("at most {BYTES_MAX} bytes")));
        }
        let text = text.strip_prefix('\u{feff}').unwrap_or(text);
        // One pass over the whole text finds every fault in the syntax, with its true place, before any value is looked at.
        let raw: &RawValue = serde_json::from_str(text).map_err(|error| syntax(text, &error))?;
        let value = Source(text).value(raw, 0)?;
        Ok(Self { text, value })
    }

    pub fn read<T: DeserializeOwned>(&self) -> Result<T, Errors> {
        self.read_at("")
    }

    /// Reads the value at `path`, such as `chapters[2].beats[0]`, as a `T`.
    ///
    /// What is wrong is noted and taken away, and the rest is read again. An error about a value from which something
    /// was taken away could be of our own making, so it is not told, and that value is taken away too.
    pub fn read_at<T: DeserializeOwned>(&self, path: &str) -> Result<T, Errors> {
        let mut rest = None;
        let mut taken = Vec::<String>::new();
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
            let away = if missing { parent(&error.path) } else { member(&error.path) }.to_owned();
            let spoilt = taken.iter().any(|gone| after(gone, &error.path).is_some())
                || missing && errors.iter().any(|said: &Error| said.hints_at(&error.path));
            if !spoilt {
                error.at = Some(self.place(&error.path, error.is_of_name));
                errors.push(error);
            }
            if errors.len() == ERRORS_MAX || after(&away, path).is_none_or(str::is_empty) || !take(copy, &away) {
                break;
            }
            taken.push(away);
        }
        Err(errors.into())
    }

    /// Line and column of the value at a path, or of its name, each counted from 1, the column in characters. Where the
    /// value is missing, of the one that should hold it.
    pub fn place(&self, path: &str, of_name: bool) -> (usize, usize) {
        let found = serde_json::from_str(self.text).map(|raw| Source(self.text).find(raw, path, of_name));
        place(self.text, found.unwrap_or_default())
    }

    /// The same errors, in the order of this text and each with its place there.
    pub fn placed(&self, errors: Errors) -> Errors {
        errors.each(|error| Error { at: error.at.or_else(|| Some(self.place(&error.path, error.is_of_name))), ..error })
    }
}

/// What is left of a path beneath its first part `head`; none where it does not begin with it.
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

/// Takes the member of an object at `path` away, and says whether it was there.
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

/// The path to what holds the value at `path`; for an item of an array, to what holds the array.
fn parent(path: &str) -> &str {
    member(member(path).rfind(['.', '[']).map_or("", |end| &path[..end]))
}

/// The path without the numbers at its end: of the array, where it is that of an item.
fn member(path: &str) -> &str {
    match path.strip_suffix(']').and_then(|open| open.rsplit_once('[')) {
        Some((array, number)) if number.parse::<usize>().is_ok() => member(array),
        _ => path,
    }
}

/// The whole text. Each step takes one value of it apart into the values that it holds; each of those is a slice of the
/// text and so knows where it stands.
#[derive(Clone, Copy)]
struct Source<'a>(&'a str);

impl<'a> Source<'a> {
    /// Where a slice of the text starts in it.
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

    /// Where the value at `path`, or its name, begins; where it is missing, the one that should hold it.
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

/// The syntax of the whole text was seen to before.
const SEEN_TO: &str = "the syntax was already validated";

fn items(raw: &RawValue) -> Vec<&RawValue> {
    serde_json::from_str(raw.get()).expect(SEEN_TO)
}

/// The names and values of one object as they are written, doubled names and all.
fn members(raw: &RawValue) -> Vec<(&RawValue, &RawValue)> {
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
    serde_json::Deserializer::from_str(raw.get()).deserialize_map(Pairs).expect(SEEN_TO)
}

fn string(raw: &RawValue) -> Result<String, Error> {
    serde_json::from_str(raw.get())
        .map_err(|_| Error::found("half of a surrogate pair in a \\u escape", "whole characters"))
}

/// 2^53 + 1 would be read as 2^53, by many a program and in the canonical form: another number, and the same key.
fn number(written: &str) -> Result<Value, Error> {
    let refused = |allowed: &str| Err(Error::found(crate::model::text::fit(written, 60, "…"), allowed));
    let Ok(double) = serde_json::from_str::<f64>(written) else {
        return refused("a number up to 1.7976931348623157e308");
    };
    // However it is written: 1.0 is 1, in JSON Schema and in the canonical form as well.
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

/// The bytes of a file as its text, or the place of the first that is none.
pub fn utf8(bytes: Vec<u8>) -> Result<String, Error> {
    String::from_utf8(bytes).map_err(|error| {
        let valid = String::from_utf8_lossy(&error.as_bytes()[..error.utf8_error().valid_up_to()]);
        Error::found("invalid UTF-8", "text in UTF-8").or_at(|| place(&valid, valid.len()))
    })
}

/// Line and column of a byte in a text, the column in characters.
fn place(text: &str, offset: usize) -> (usize, usize) {
    let before = &text[..char_start(text, offset)];
    let line_start = before.rfind('\n').map_or(0, |newline| newline + 1);
    (before.matches('\n').count() + 1, before[line_start..].chars().count() + 1)
}

/// The start of the character that holds the byte at `offset`, or the end of the text.
fn char_start(text: &str, offset: usize) -> usize {
    (0..=offset.min(text.len())).rev().find(|at| text.is_char_boundary(*at)).unwrap_or_default()
}

/// What `serde_json` says about a text that is no JSON, in words for whoever wrote the file.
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
    let said = error.to_string();
    let said = said.rsplit_once(" at line ").map_or(said.as_str(), |(message, _)| message);
    let is_control = said.starts_with("control character");
    if is_control {
        // The place given is the character before the one that is wrong.
        offset += text[offset..].chars().next().map_or(0, char::len_utf8);
    }
    let rest = &text[offset..];
    let hint = HINTS.iter().find(|(start, _)| rest.starts_with(start)).map(|(_, hint)| *hint);
    let message = match said {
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
