//! Reads and edits JSON as text, so that every byte outside an edit stays as the user wrote it.
//!
//! Parsing a body and writing it again would turn `49.50` into `49.5`, round long integers and sort the members.
//!
//! This module avoids `serde_json`'s `RawValue` and its own way to build a `Value`. Both give a special meaning to an
//! object whose first member is named `$serde_json::private::RawValue`, which in another program's message is only data.

use std::collections::BTreeMap;
use std::fmt;
use std::ops::Range;

use serde::de::{Deserialize, Deserializer, IgnoredAny, MapAccess, SeqAccess, Visitor};
use serde_json::{Map, Value};

const WHITE_SPACE: [char; 4] = [' ', '\t', '\r', '\n'];

/// The nesting limit for callers that descend into a body, as with [`parse_to_depth`]. They need a limit, because the
/// text of a nested value is parsed again at each level.
pub(crate) const DEPTH_MAX: usize = 32;

/// A member of an object. Both texts are slices of the object's text.
pub(crate) struct Member<'a> {
    /// The name as written, with its quotes.
    pub(crate) quoted_name: &'a str,
    pub(crate) value: &'a str,
}

impl Member<'_> {
    pub(crate) fn name(&self) -> String {
        serde_json::from_str(self.quoted_name).unwrap_or_default()
    }
}

/// The members of an object in their order, with any repeated names. `None` if the text is not a JSON object.
pub(crate) fn members(json: &str) -> Option<Vec<Member<'_>>> {
    split_list(json, ['{', '}'], |text| {
        let (quoted_name, rest) = split_value(text).filter(|(name, _)| name.starts_with('"'))?;
        let (value, rest) = split_value(rest.strip_prefix(':')?)?;
        Some((Member { quoted_name, value }, rest))
    })
}

/// The items of an array. `None` if the text is not a JSON array.
pub(crate) fn items(json: &str) -> Option<Vec<&str>> {
    split_list(json, ['[', ']'], split_value)
}

/// The entries between two brackets. `split_entry` returns the first entry of a text, and the text after it.
fn split_list<'a, Entry>(
    json: &'a str,
    [open, close]: [char; 2],
    split_entry: impl Fn(&'a str) -> Option<(Entry, &'a str)>,
) -> Option<Vec<Entry>> {
    let mut rest = json.trim_matches(WHITE_SPACE).strip_prefix(open)?.strip_suffix(close)?.trim_matches(WHITE_SPACE);
    let mut entries = Vec::new();
    while !rest.is_empty() {
        let text = if entries.is_empty() { rest } else { rest.strip_prefix(',')? };
        let (entry, after_entry) = split_entry(text)?;
        entries.push(entry);
        rest = after_entry;
    }
    Some(entries)
}

/// The valid JSON value at the start of a text, and the text after it. Neither starts with white space.
fn split_value(text: &str) -> Option<(&str, &str)> {
    let text = text.trim_start_matches(WHITE_SPACE);
    let mut values = serde_json::Deserializer::from_str(text).into_iter::<IgnoredAny>();
    values.next()?.ok()?;
    let (value, rest) = text.split_at(values.byte_offset());
    Some((value, rest.trim_start_matches(WHITE_SPACE)))
}

/// Like `serde_json::from_str`, except that no member's name is special.
pub(crate) fn parse(json: &str) -> serde_json::Result<Value> {
    serde_json::from_str(json).map(|PlainValue(value)| value)
}

/// Reads any valid JSON. Levels below `depth` become `"..."`, and a number that is out of range becomes a string.
pub(crate) fn parse_to_depth(json: &str, depth: usize) -> Value {
    let Some(depth) = depth.checked_sub(1) else { return "...".into() };
    if json.starts_with('{') {
        members(json).iter().flatten().map(|member| (member.name(), parse_to_depth(member.value, depth))).collect()
    } else if json.starts_with('[') {
        items(json).iter().flatten().map(|item| parse_to_depth(item, depth)).collect()
    } else {
        serde_json::from_str(json).unwrap_or_else(|_| json.into())
    }
}

/// Serialises a `value` that was parsed from `original`, and may have been edited since.
///
/// Unlike [`set_or_remove`], this keeps only the spelling of unchanged numbers. It sorts the members and drops the
/// spacing, so `{"b": 49.50, "a": 1}` becomes `{"a":1,"b":49.50}`.
/// For a member or item that an edit added, `original` is `""`.
pub(crate) fn write_keeping_number_spelling(value: &Value, original: &str) -> String {
    match value {
        Value::Object(fields) => {
            let originals: BTreeMap<String, &str> =
                members(original).iter().flatten().map(|member| (member.name(), member.value)).collect();
            let sorted: BTreeMap<&String, &Value> = fields.iter().collect();
            let mut written = Vec::with_capacity(sorted.len());
            for (name, field) in sorted {
                let quoted_name = Value::from(name.as_str());
                let original_field = originals.get(name).copied().unwrap_or_default();
                written.push(format!("{quoted_name}:{}", write_keeping_number_spelling(field, original_field)));
            }
            format!("{{{}}}", written.join(","))
        }
        Value::Array(values) => {
            let originals = items(original).into_iter().flatten().chain(std::iter::repeat(""));
            let values: Vec<String> =
                values.iter().zip(originals).map(|(item, text)| write_keeping_number_spelling(item, text)).collect();
            format!("[{}]", values.join(","))
        }
        scalar => {
            let was_number = original.starts_with(|first: char| first == '-' || first.is_ascii_digit());
            let is_unchanged_number = was_number && *scalar == parse_to_depth(original, 1);
            if is_unchanged_number { original.to_owned() } else { scalar.to_string() }
        }
    }
}

/// The text of the value at a path of member names. As in most parsers, the last of several equal names counts.
pub(crate) fn get<'a>(json: &'a str, path: &[String]) -> Option<&'a str> {
    path.iter().try_fold(json, |json, name| Some(members(json)?.iter().rfind(|member| member.name() == *name)?.value))
}

/// Sets the value at a path to the JSON text `value`, or removes it if that is `None`. Missing objects are added.
///
/// Returns `None` if the path is empty, or if the text or a value on the way is not an object.
///
/// | `json` | `path` | `value` is `Some("7")` | `value` is `None` |
/// |---|---|---|---|
/// | `{"k": 1, "a": 2}` | `k` | `{"k": 7, "a": 2}` | `{"a": 2}` |
/// | `{"a": 2}` | `k` | `{"a": 2,"k":7}` | `{"a": 2}` |
/// | `{}` | `m`, `k` | `{"m":{"k":7}}` | `{"m":{}}` |
pub(crate) fn set_or_remove(json: &str, path: &[String], value: Option<&str>) -> Option<String> {
    let (name, inner_path) = path.split_first()?;
    let members = members(json)?;
    let removes_this_member = inner_path.is_empty() && value.is_none();
    if removes_this_member {
        return Some(without_member(json, &members, name));
    }

    let mut matching = members.iter().filter(|member| member.name() == *name).peekable();
    if matching.peek().is_none() {
        let new_value = edited_value("{}", inner_path, value)?;
        let (insert_at, comma) = match members.last() {
            Some(last) => (range_in(json, last.value).end, ","),
            None => (json.find('{')? + 1, ""),
        };
        let (before, after) = json.split_at(insert_at);
        let quoted_name = Value::from(name.as_str());
        return Some(format!("{before}{comma}{quoted_name}:{new_value}{after}"));
    }

    // An object may repeat a name, and each of those members is edited.
    let mut edited = String::new();
    let mut copied_until = 0;
    for member in matching {
        let old = range_in(json, member.value);
        edited += &json[copied_until..old.start];
        edited += &edited_value(member.value, inner_path, value)?;
        copied_until = old.end;
    }
    Some(edited + &json[copied_until..])
}

/// The text that replaces a member's `old` value: `value` if the path ends here, or else `old` with an edit inside.
fn edited_value(old: &str, inner_path: &[String], value: Option<&str>) -> Option<String> {
    if inner_path.is_empty() { value.map(str::to_owned) } else { set_or_remove(old, inner_path, value) }
}

/// The object without the members of this name.
fn without_member(json: &str, members: &[Member<'_>], name: &str) -> String {
    let start = |member: &Member<'_>| range_in(json, member.quoted_name).start;
    let end = |member: &Member<'_>| range_in(json, member.value).end;
    let (Some(first), Some(last)) = (members.first(), members.last()) else { return json.to_owned() };
    let mut kept = String::new();
    for (index, member) in members.iter().enumerate().filter(|(_, member)| member.name() != name) {
        // Copy the comma and spacing before a member too, unless it is the first in the result.
        let from = if kept.is_empty() { start(member) } else { end(&members[index - 1]) };
        kept.push_str(&json[from..end(member)]);
    }
    format!("{}{kept}{}", &json[..start(first)], &json[end(last)..])
}

/// Where a slice of `whole` lies in it.
fn range_in(whole: &str, part: &str) -> Range<usize> {
    whole.substr_range(part).expect("the part is a slice of the whole").into()
}

/// The result of [`parse`].
struct PlainValue(Value);

impl<'de> Deserialize<'de> for PlainValue {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(PlainValueVisitor).map(Self)
    }
}

struct PlainValueVisitor;

impl<'de> Visitor<'de> for PlainValueVisitor {
    type Value = Value;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a JSON value")
    }

    fn visit_unit<E>(self) -> Result<Value, E> {
        Ok(Value::Null)
    }

    fn visit_bool<E>(self, value: bool) -> Result<Value, E> {
        Ok(value.into())
    }

    fn visit_i64<E>(self, value: i64) -> Result<Value, E> {
        Ok(value.into())
    }

    fn visit_u64<E>(self, value: u64) -> Result<Value, E> {
        Ok(value.into())
    }

    fn visit_f64<E>(self, value: f64) -> Result<Value, E> {
        Ok(value.into())
    }

    fn visit_str<E>(self, value: &str) -> Result<Value, E> {
        Ok(value.into())
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut access: A) -> Result<Value, A::Error> {
        let mut items = Vec::new();
        while let Some(PlainValue(item)) = access.next_element()? {
            items.push(item);
        }
        Ok(Value::Array(items))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut access: A) -> Result<Value, A::Error> {
        let mut members = Map::new();
        while let Some((name, PlainValue(value))) = access.next_entry()? {
            members.insert(name, value);
        }
        Ok(Value::Object(members))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_edit_changes_nothing_but_its_member() {
        for (json, path, with_value, without_value) in [
            (r#"{ "k": "x", "a": 49.50 }"#, "k", r#"{ "k": 7, "a": 49.50 }"#, r#"{ "a": 49.50 }"#),
            (
                r#"{"z":1e999, "k":[], "a":"\u00e9"}"#,
                "k",
                r#"{"z":1e999, "k":7, "a":"\u00e9"}"#,
                r#"{"z":1e999, "a":"\u00e9"}"#,
            ),
            ("{\r\n \"a\": -0\r\n}", "k", "{\r\n \"a\": -0,\"k\":7\r\n}", "{\r\n \"a\": -0\r\n}"),
            (r#"{"k":1,"a":"\"k\":2","\u006b":3}"#, "k", r#"{"k":7,"a":"\"k\":2","\u006b":7}"#, r#"{"a":"\"k\":2"}"#),
            (r#"{"k":0,"m":{"a":1.0,"k":1}}"#, "m.k", r#"{"k":0,"m":{"a":1.0,"k":7}}"#, r#"{"k":0,"m":{"a":1.0}}"#),
            (" { }", "m.k", r#" {"m":{"k":7} }"#, r#" {"m":{} }"#),
        ] {
            let path: Vec<String> = path.split('.').map(Into::into).collect();
            assert_eq!(set_or_remove(json, &path, Some("7")).unwrap(), with_value);
            assert_eq!(set_or_remove(json, &path, None).unwrap(), without_value);
            assert_eq!(get(with_value, &path), Some("7"));
        }
    }

    #[test]
    fn only_a_valid_object_or_array_is_split() {
        let texts = [
            "{}",
            " [ ] ",
            r#"{ "a" : 1 , "b":[2,{}]}"#,
            r#"[-1e9,"]",null ,[[]]]"#,
            r#"{"a":1,}"#,
            "{,}",
            "[1,]",
            "[,1]",
            "[1 2]",
            "{1:2}",
            r#"{"a" 1}"#,
            r#"{"a":}"#,
            r#"{"a":1"b":2}"#,
            r#"{"a":NaN}"#,
            "[01]",
            "[1][2]",
            "{}}",
            "{",
            "[\u{a0}]",
            "",
        ];
        for json in texts {
            let parsed = serde_json::from_str::<Value>(json).unwrap_or_default();
            assert_eq!(members(json).map(|members| members.len()), parsed.as_object().map(Map::len), "{json}");
            assert_eq!(items(json).map(|items| items.len()), parsed.as_array().map(Vec::len), "{json}");
        }
    }

    #[test]
    fn the_name_that_serde_json_reserves_is_only_data() {
        for name in ["$serde_json::private::RawValue", r"\u0024serde_json::private::RawValue"] {
            let inner = format!(r#"[{{"{name}":"7"}}]"#);
            let json = format!(r#"{{"a":{inner}}}"#);

            assert_eq!(get(&json, &["a".into()]), Some(inner.as_str()));
            assert_eq!(parse(&json).unwrap()["a"][0]["$serde_json::private::RawValue"], "7");
            assert_eq!(parse_to_depth(&json, DEPTH_MAX), parse(&json).unwrap());
        }
    }

    #[test]
    fn only_an_object_takes_a_member() {
        for json in ["[]", r#"{"m":1}"#, r#"{"m":{},}"#, "{} {}", "m=1"] {
            assert_eq!(set_or_remove(json, &["m".into(), "k".into()], Some("7")), None, "{json}");
        }
    }
}
