//! Reads a `tools/call` request, and writes the one that goes to the server.
//!
//! Both work on the JSON text, so that no number loses precision. The digests are stored, and so are part of the
//! journal's format.

use std::collections::BTreeMap;
use std::hash::{BuildHasher as _, RandomState};

use retryscope_core::model::key::hex;
use serde_json::value::RawValue;
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};

use super::decision::{Call, input_digests};
use super::options::Options;
use super::record::{Timestamp, now};
use super::tools::{KeyArgument, Tool};
use crate::evidence::fields::is_key;
use crate::evidence::reader;
use crate::mcp::message::Message;
use crate::mcp::{META_CAPABILITIES, META_VERSION};

/// A call to a guarded tool, as the client sent it.
#[derive(Debug)]
pub(super) struct ToolRequest {
    pub(super) message: Message,
    pub(super) tool: Tool,
    /// The name of the idempotency key argument, if the tool takes one.
    key_name: Option<String>,
    pub(super) arrived_at: Timestamp,
    /// Whether it carried the person's reply to a question, and that reply decided nothing.
    pub(super) was_left_open: bool,
}

impl ToolRequest {
    pub(super) fn new(message: Message, tool: Tool, options: &Options, arrived_at: Timestamp) -> Self {
        let is_present = |name: &&String| message.json["params"]["arguments"].get(name).is_some();
        let chosen = options.key.as_ref().filter(is_present);
        let key_name = chosen.or(tool.key.as_ref().map(|key| &key.name)).cloned();
        Self { message, tool, key_name, arrived_at, was_left_open: false }
    }

    pub(super) fn name(&self) -> &str {
        self.message.tool().unwrap_or_default()
    }

    pub(super) fn progress_token(&self) -> &Value {
        &self.message.meta()["progressToken"]
    }

    /// Whether the client expects a task handle, and cannot read a plain result (revision 2025-11-25).
    pub(super) fn requires_task(&self) -> bool {
        self.message.json["params"]["task"].is_object()
    }

    /// Whether the client uses revision 2026-07-28, in which the Python SDK throws on a result without `resultType`.
    pub(super) fn requires_result_type(&self) -> bool {
        self.message.meta()[META_VERSION].is_string()
    }

    pub(super) fn accepts_task(&self) -> bool {
        self.requires_task() || self.message.meta()[META_CAPABILITIES]["extensions"][TASKS_EXTENSION].is_object()
    }

    /// What the reader of responses needs to know about the call.
    pub(super) fn for_reader(&self) -> reader::Call<'_> {
        reader::Call { tool: Some(self.name()), arguments: Some(&self.message.json["params"]["arguments"]) }
    }

    pub(super) fn to_call(&self, options: &Options) -> Call {
        let params = member(&self.message.text, "params").and_then(members).unwrap_or_default();
        let text = params.get("arguments").copied().filter(|text| *text != "null").unwrap_or("{}");
        // The server will reject arguments that are not an object, but they are still an operation of their own.
        let arguments = members(text).unwrap_or_else(|| [(String::new(), text)].into());

        // Empty arguments count as absent.
        let value_of = |name: &String| arguments.get(name).copied().filter(|value| !["null", "\"\""].contains(value));
        let new_key = self.tool.key.as_ref().map(new_key);
        let key = match &self.key_name {
            Some(name) => value_of(name).map(str::to_owned).or_else(|| new_key.clone()),
            None => None,
        };

        Call {
            tool: self.name().to_owned(),
            arguments: text.to_owned(),
            operation: operation(&arguments, options),
            identity: options.identity(self.name()).and_then(|names| identity(names, value_of)),
            inputs: inputs(&params),
            key,
            new_key,
            arrived_at: self.arrived_at,
        }
    }

    /// The request for the server, with the guard's id and the journal's arguments and key.
    pub(super) fn to_server(&self, id: &Value, arguments: &str, key: Option<&str>) -> String {
        let keyed = self.key_name.as_deref().zip(key).and_then(|(name, key)| with_member(arguments, name, key));
        let with_arguments = || {
            let params = with_member(member(&self.message.text, "params")?, "arguments", keyed.as_deref()?)?;
            with_member(&with_member(&self.message.text, "params", &params)?, "id", &id.to_string())
        };
        // Only a call with a key is ever resent, so any other has the client's own arguments.
        with_arguments().unwrap_or_else(|| self.message.with_id(id))
    }
}

const TASKS_EXTENSION: &str = "io.modelcontextprotocol/tasks";

/// The digest of the arguments without the idempotency key, which a model may change in a retry.
fn operation(arguments: &BTreeMap<String, &str>, options: &Options) -> String {
    let fields: BTreeMap<&String, String> = arguments
        .iter()
        .filter(|(name, _)| !is_key(name) && options.key.as_ref() != Some(name))
        .map(|(name, value)| (name, digest(&canonical(value))))
        .collect();
    digest(&json!(fields).to_string())
}

/// The digests of the client's answers to requests for input, or `None` if there are none. `requestState` counts too,
/// because a server keeps the answers of earlier rounds there.
fn inputs(params: &BTreeMap<String, &str>) -> Option<String> {
    let read = |name: &str| params.get(name).map(|text| canonical(text)).filter(|text| text != "null" && text != "{}");
    let answers = read("inputResponses");
    let state = read("requestState");
    if answers.is_none() && state.is_none() {
        return None;
    }
    Some(input_digests(&digest(&json!([answers, state]).to_string()), &digest(&json!(answers).to_string())))
}

/// `None` if the call has none of the arguments. A model may write an id as `42` or as `"42"`.
fn identity<'a>(names: &[String], value: impl Fn(&String) -> Option<&'a str>) -> Option<String> {
    let plain = |text: &str| match serde_json::from_str(text) {
        Ok(Value::String(string)) => string,
        // `42.0` is the id `42`. The zeros of an exponent, as in `1.5e10`, must stay.
        Ok(Value::Number(_)) if text.contains('.') && !text.contains(['e', 'E']) => {
            text.trim_end_matches('0').trim_end_matches('.').to_owned()
        }
        Ok(Value::Number(_)) => text.to_owned(),
        _ => canonical(text),
    };
    let values: BTreeMap<_, _> = names.iter().filter_map(|name| Some((name, plain(value(name)?)))).collect();
    (!values.is_empty()).then(|| digest(&json!(values).to_string()))
}

/// The first 128 bits of SHA-256, in hexadecimal.
pub(super) fn digest(text: &str) -> String {
    hex(&Sha256::digest(text)[..16])
}

/// 63 random bits. The standard library seeds its hashers from the OS.
pub(super) fn random() -> i64 {
    (RandomState::new().hash_one((now(), std::process::id())) >> 1).cast_signed()
}

/// A version 4 UUID (RFC 9562) as JSON, unless the schema needs something shorter or a number.
fn new_key(argument: &KeyArgument) -> String {
    const UUID_LENGTH: usize = 36;
    if argument.is_integer {
        // A JavaScript server reads at most 53 bits exactly.
        return (random() >> 10).to_string();
    }
    let hex = digest(&format!("{} {}", random(), random()));
    match argument.length_max {
        Some(length) if length < UUID_LENGTH => format!("\"{hex:.length$}\""),
        _ => format!("\"{}-{}-4{}-8{}-{}\"", &hex[..8], &hex[8..12], &hex[13..16], &hex[17..20], &hex[20..]),
    }
}

/// The members of a JSON object, as text.
fn members(object: &str) -> Option<BTreeMap<String, &str>> {
    let members: BTreeMap<String, &RawValue> = serde_json::from_str(object.trim_start_matches('\u{feff}')).ok()?;
    Some(members.into_iter().map(|(name, value)| (name, value.get())).collect())
}

pub(super) fn member<'a>(object: &'a str, name: &str) -> Option<&'a str> {
    members(object)?.remove(name)
}

/// A JSON object with one member set to the JSON text `value`.
pub(super) fn with_member(object: &str, name: &str, value: &str) -> Option<String> {
    let mut members = members(object)?;
    members.insert(name.to_owned(), value);
    Some(join_members(members))
}

pub(super) fn without_members(object: &str, names: &[&str]) -> Option<String> {
    Some(join_members(members(object)?.into_iter().filter(|(name, _)| !names.contains(&name.as_str()))))
}

fn join_members(members: impl IntoIterator<Item = (String, impl AsRef<str>)>) -> String {
    let members = members.into_iter().map(|(name, value)| format!("{}:{}", Value::from(name), value.as_ref()));
    format!("{{{}}}", members.collect::<Vec<_>>().join(","))
}

/// JSON text without white space, with sorted members, and with one spelling for each string and number.
///
/// RFC 8785 would round numbers to 53 bits, and so merge calls that differ in a 64-bit id.
fn canonical(text: &str) -> String {
    let rewritten = match text.as_bytes().first() {
        Some(b'{') => {
            members(text).map(|members| join_members(members.into_iter().map(|(name, value)| (name, canonical(value)))))
        }
        Some(b'[') => serde_json::from_str::<Vec<&RawValue>>(text)
            .ok()
            .map(|items| format!("[{}]", items.iter().map(|item| canonical(item.get())).collect::<Vec<_>>().join(","))),
        Some(b'"') => serde_json::from_str::<Value>(text).ok().map(|string| string.to_string()),
        Some(b'-' | b'0'..=b'9') => canonical_number(text),
        _ => None,
    };
    rewritten.unwrap_or_else(|| text.to_owned())
}

/// The significant digits and an exponent: `49`, `49.0` and `4.9e1` all give `49e0`.
fn canonical_number(text: &str) -> Option<String> {
    let (mantissa, exponent) = text.split_once(['e', 'E']).unwrap_or((text, "0"));
    let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
    let sign = if whole.starts_with('-') { "-" } else { "" };
    let all = format!("{whole}{fraction}");
    let digits = all.trim_start_matches(['-', '0']);
    let significant = digits.trim_end_matches('0');
    let shift = i64::try_from(digits.len() - significant.len()).ok()? - i64::try_from(fraction.len()).ok()?;
    let exponent = exponent.parse::<i64>().ok()?.checked_add(shift)?;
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

    #[test]
    fn a_new_key_fits_its_schema() {
        let key = |is_integer, length_max| {
            let text = new_key(&KeyArgument { name: String::new(), is_integer, length_max });
            serde_json::from_str::<Value>(&text).unwrap()
        };
        assert_eq!(key(false, None).as_str().unwrap().split('-').map(str::len).collect::<Vec<_>>(), [8, 4, 4, 4, 12]);
        assert_eq!(key(false, Some(20)).as_str().unwrap().len(), 20);
        assert!(key(true, None).as_u64().unwrap() < 1 << 53);
        assert_ne!(key(false, None), key(false, None));
    }
}
