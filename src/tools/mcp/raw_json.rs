//! Reads, edits and normalises JSON as text. Parsing it into a `Value` would round a number with many digits.
//!
//! The functions that take an `object` return `None` if that text is not a JSON object.

use std::collections::BTreeMap;

use serde_json::Value;

use crate::evidence::json_text;

/// Some programs on Windows write this before their first message.
pub(crate) const BYTE_ORDER_MARK: char = '\u{feff}';

/// The members of a JSON object, as text.
pub(crate) fn members(object: &str) -> Option<BTreeMap<String, &str>> {
    let members = json_text::members(object.trim_start_matches(BYTE_ORDER_MARK))?;
    members.iter().map(|member| Some((serde_json::from_str(member.quoted_name).ok()?, member.value))).collect()
}

pub(crate) fn member<'a>(object: &'a str, name: &str) -> Option<&'a str> {
    members(object)?.remove(name)
}

/// A JSON object with one member set to the JSON text `value`.
pub(crate) fn with_member(object: &str, name: &str, value: &str) -> Option<String> {
    let mut members = members(object)?;
    members.insert(name.to_owned(), value);
    Some(join_members(members))
}

pub(crate) fn without_members(object: &str, names: &[&str]) -> Option<String> {
    Some(join_members(members(object)?.into_iter().filter(|(name, _)| !names.contains(&name.as_str()))))
}

fn join_members(members: impl IntoIterator<Item = (String, impl AsRef<str>)>) -> String {
    let members = members.into_iter().map(|(name, value)| format!("{}:{}", Value::from(name), value.as_ref()));
    format!("{{{}}}", members.collect::<Vec<_>>().join(","))
}

/// The greatest number of nested arrays and objects in valid JSON.
pub(super) fn depth(json: &str) -> usize {
    let mut deepest = 0;
    let mut level = 0;
    let mut is_in_string = false;
    let mut bytes = json.bytes();
    while let Some(byte) = bytes.next() {
        match byte {
            b'\\' => _ = bytes.next(),
            b'"' => is_in_string = !is_in_string,
            b'[' | b'{' if !is_in_string => level += 1,
            b']' | b'}' if !is_in_string => level -= 1,
            _ => {}
        }
        deepest = deepest.max(level);
    }
    deepest
}

/// JSON text without white space, with sorted members, and with one spelling for each string and number.
///
/// RFC 8785 would round numbers to 53 bits, and so merge calls that differ in a 64-bit id.
pub(crate) fn canonical(text: &str) -> String {
    try_canonical(text).unwrap_or_else(|| text.to_owned())
}

/// `None` for `true`, `false` and `null`, which have only one spelling, and for text that cannot be parsed.
fn try_canonical(text: &str) -> Option<String> {
    match text.as_bytes().first()? {
        b'{' => Some(join_members(members(text)?.into_iter().map(|(name, value)| (name, canonical(value))))),
        b'[' => {
            let items: Vec<String> = json_text::items(text)?.into_iter().map(canonical).collect();
            Some(format!("[{}]", items.join(",")))
        }
        b'"' => Some(serde_json::from_str::<Value>(text).ok()?.to_string()),
        b'-' | b'0'..=b'9' => canonical_number(text),
        _ => None,
    }
}

/// The significant digits and an exponent: `49`, `49.0` and `4.9e1` all give `49e0`.
fn canonical_number(text: &str) -> Option<String> {
    let (mantissa, exponent) = text.split_once(['e', 'E']).unwrap_or((text, "0"));
    let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
    let sign = if whole.starts_with('-') { "-" } else { "" };

    let without_point = format!("{whole}{fraction}");
    let digits = without_point.trim_start_matches(['-', '0']);
    let significant = digits.trim_end_matches('0');

    // The exponent makes up for the removed zeros and the removed decimal point.
    let trailing_zeros = i64::try_from(digits.len() - significant.len()).ok()?;
    let decimal_places = i64::try_from(fraction.len()).ok()?;
    let exponent = exponent.parse::<i64>().ok()?.checked_add(trailing_zeros - decimal_places)?;
    Some(if significant.is_empty() { "0".to_owned() } else { format!("{sign}{significant}e{exponent}") })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn spelling_does_not_change_an_operation_but_every_digit_does() {
        for (first, second, is_same) in [
            (r#"{"a":1,"b":[49,"é"]}"#, r#"{ "b": [4.90e1, "\u00e9"], "a": 1.0 }"#, true),
            ("0", "-0.0", true),
            ("1200", "12E+2", true),
            ("0.05", "5e-2", true),
            ("1", "-1", false),
            ("10", "100", false),
            ("1", r#""1""#, false),
            ("[1,2]", "[2,1]", false),
            ("1234567890123456789", "1234567890123456788", false),
            ("100000000000000000000001", "100000000000000000000002", false),
        ] {
            assert_eq!(canonical(first) == canonical(second), is_same, "{first} {second}");
        }
    }
}
