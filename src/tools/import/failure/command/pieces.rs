//! Splits a command's output into *pieces*: its JSON objects, and the lines of text around them.
//!
//! A body need not end with a line break, so the output of the next try may follow on the same line. For example,
//! `Bad Gateway{"id": 2}` has two pieces.

use serde::de::IgnoredAny;

/// The pieces in order, without blank lines. HTTP headers are left out too, because `Keep-Alive: timeout=5` reports
/// nothing about a request.
pub(super) fn split(text: &str) -> impl Iterator<Item = &str> {
    let mut is_in_headers = false;
    Pieces { text, start: 0, next_object_from: 0 }.map(str::trim).filter(move |piece| {
        let line = piece.trim_start_matches(['<', '>', ' ']);
        if is_in_headers && is_header(line) {
            return false;
        }
        is_in_headers = status_in_status_line(piece).is_some() || piece.starts_with("> ");
        !piece.is_empty()
    })
}

/// Reads `HTTP/2 502`. That may follow the `<` of curl's verbose log, or a body without a final line break.
pub(super) fn status_in_status_line(line: &str) -> Option<u16> {
    let (before, version_and_status) = line.split_once("HTTP/")?;
    if !matches!(before, "" | "< ") && !before.ends_with(|letter: char| letter == '>' || letter.is_alphanumeric()) {
        return None;
    }
    version_and_status.split(' ').nth(1)?.parse().ok()
}

/// Whether a text starts like an object, or like a list of objects. Such a list is one response, and so one piece.
pub(super) fn is_json(text: &str) -> bool {
    text.strip_prefix('[').map_or(text, str::trim_start).starts_with('{')
}

fn is_header(line: &str) -> bool {
    let Some((name, _)) = line.split_once(':') else { return false };
    name != "curl" && name.chars().all(|letter| letter.is_ascii_alphanumeric() || letter == '-')
}

struct Pieces<'a> {
    text: &'a str,
    start: usize,
    /// No object is looked for before this offset, up to which the text was part of invalid JSON. Otherwise
    /// `{"a":{"a":{"a":...` would take quadratic time.
    next_object_from: usize,
}

impl<'a> Iterator for Pieces<'a> {
    type Item = &'a str;

    fn next(&mut self) -> Option<&'a str> {
        let start = self.start;
        let rest = self.text.get(start..).filter(|rest| !rest.is_empty())?;
        self.start = self.text.len();
        for (offset, mark) in rest.match_indices(['\n', '{', '[']) {
            if mark == "\n" {
                self.start = start + offset + 1;
                break;
            }
            if let Some(length) = self.object_length_at(start + offset) {
                // Any text before the object is a piece of its own.
                self.start = start + if offset == 0 { length } else { offset };
                break;
            }
        }
        Some(&self.text[start..self.start])
    }
}

impl Pieces<'_> {
    fn object_length_at(&mut self, start: usize) -> Option<usize> {
        if start < self.next_object_from || !is_json(&self.text[start..]) {
            return None;
        }
        let rest = &self.text[start..];
        let mut values = serde_json::Deserializer::from_str(rest).into_iter::<IgnoredAny>();
        let Err(error) = values.next()? else { return Some(values.byte_offset()) };

        let earlier_lines: usize = rest.split_inclusive('\n').take(error.line() - 1).map(str::len).sum();
        self.next_object_from = start + earlier_lines + error.column().saturating_sub(1);
        None
    }
}
