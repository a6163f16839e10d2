//! Reads a client's `tools/call` request, and writes the one that goes to the server.
//!
//! The guard recognises a retry by a digest of its arguments. For example, `{"amount": 49, "idempotencyKey": "a"}` and
//! `{"idempotencyKey": "b", "amount": 49.0}` have the same digest. The digests are stored in the guard's journal, so
//! changing how they are computed changes the journal's format.
//!
//! If the tool declares an idempotency key and the client sends only `{"amount": 49}`, the guard generates a key, and
//! adds it to the request for the server.

pub(super) mod raw_json;

use std::collections::BTreeMap;
use std::hash::{BuildHasher as _, RandomState};

use retryscope_core::model::key::hex;
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};

use self::raw_json::{canonical, with_member};
use super::decision::{AnswerDigests, NewRequest};
use super::options::Options;
use super::record::{Timestamp, now};
use super::tools::{KeyArgument, Tool};
use crate::evidence::fields::is_key as is_well_known_key_name;
use crate::evidence::reader;
use crate::mcp::message::Message;
use crate::mcp::{META_CAPABILITIES, META_VERSION};

const TASKS_EXTENSION: &str = "io.modelcontextprotocol/tasks";

/// A call to a guarded tool, as the client sent it.
#[derive(Debug)]
pub(super) struct ToolRequest {
    pub(super) message: Message,
    pub(super) tool: Tool,
    /// The name of the idempotency key argument, if the tool takes one.
    key_name: Option<String>,
    pub(super) arrived_at: Timestamp,
    /// Whether the user was asked "Did the earlier call take effect?" and did not decide. The guard does not ask again.
    pub(super) has_user_declined_to_decide: bool,
}

impl ToolRequest {
    pub(super) fn new(message: Message, tool: Tool, options: &Options, arrived_at: Timestamp) -> Self {
        let key_name = match &options.key {
            // With `--key token`, a call's `token` argument is its key, even if the tool does not declare `token`.
            Some(name) if message.json["params"]["arguments"].get(name).is_some() => Some(name.clone()),
            // Otherwise the key is the argument that the tool's schema declares, such as `idempotencyKey`.
            _ => tool.key_argument.as_ref().map(|declared| declared.name.clone()),
        };
        Self { message, tool, key_name, arrived_at, has_user_declined_to_decide: false }
    }

    pub(super) fn tool_name(&self) -> &str {
        self.message.called_tool_name().unwrap_or_default()
    }

    pub(super) fn progress_token(&self) -> &Value {
        &self.message.meta()["progressToken"]
    }

    /// Whether the client has asked to run the call as a *task*, MCP's background job (revision 2025-11-25). The client
    /// then expects the task's handle, and cannot read a result.
    pub(super) fn requires_background_task(&self) -> bool {
        self.message.json["params"]["task"].is_object()
    }

    /// Whether the client uses revision 2026-07-28, in which the Python SDK throws on a result without `resultType`.
    /// Earlier revisions put no version in `_meta`.
    pub(super) fn requires_result_type(&self) -> bool {
        self.message.meta()[META_VERSION].is_string()
    }

    /// Whether the client can read the handle of a background task.
    pub(super) fn accepts_background_task(&self) -> bool {
        self.requires_background_task()
            || self.message.meta()[META_CAPABILITIES]["extensions"][TASKS_EXTENSION].is_object()
    }

    pub(super) fn tool_and_arguments(&self) -> reader::CallInfo<'_> {
        reader::CallInfo { tool: Some(self.tool_name()), arguments: Some(&self.message.json["params"]["arguments"]) }
    }

    /// The form in which the guard compares this request with earlier calls.
    pub(super) fn to_new_request(&self, options: &Options) -> NewRequest {
        let params = raw_json::member(&self.message.text, "params").and_then(raw_json::members).unwrap_or_default();
        let text = params.get("arguments").copied().filter(|text| *text != "null").unwrap_or("{}");
        // Arguments that are not an object, such as `[1]`, count as one nameless argument. The server will reject them,
        // but they still need a digest of their own.
        let arguments = raw_json::members(text).unwrap_or_else(|| [(String::new(), text)].into());

        // The generated key is used if the client has sent none, or if two sends under the client's key had no effect.
        let generated_key = self.tool.key_argument.as_ref().map(generate_key);
        let identity_names = options.identity_arguments(self.tool_name());

        NewRequest {
            tool: self.tool_name().to_owned(),
            arguments: text.to_owned(),
            arguments_digest: arguments_digest(&arguments, options),
            identity_digest: identity_names.and_then(|names| identity_digest(&arguments, names)),
            answer_digests: answer_digests(&params),
            key: self.client_or_generated_key(&arguments, generated_key.as_deref()),
            generated_key,
            arrived_at: self.arrived_at,
        }
    }

    /// A key is JSON text, such as `"a"` with its quotes, or `42`.
    fn client_or_generated_key(
        &self,
        arguments: &BTreeMap<String, &str>,
        generated_key: Option<&str>,
    ) -> Option<String> {
        let client_key = non_empty_argument(arguments, self.key_name.as_deref()?);
        client_key.or(generated_key).map(str::to_owned)
    }

    /// The request for the server, with the guard's id and the journal's arguments and key.
    pub(super) fn line_for_server(&self, id: &Value, arguments: &str, key: Option<&str>) -> String {
        // A resend must use the first arguments and key. A call without a key is never resent, so only its id changes.
        key.and_then(|key| self.line_for_server_with_key(id, arguments, key))
            .unwrap_or_else(|| self.message.with_id(id))
    }

    fn line_for_server_with_key(&self, id: &Value, arguments: &str, key: &str) -> Option<String> {
        let arguments = with_member(arguments, self.key_name.as_deref()?, key)?;
        let params = with_member(raw_json::member(&self.message.text, "params")?, "arguments", &arguments)?;
        let request = with_member(&self.message.text, "params", &params)?;
        with_member(&request, "id", &id.to_string())
    }
}

/// An argument's JSON text, unless it is `null` or `""`.
fn non_empty_argument<'a>(arguments: &BTreeMap<String, &'a str>, name: &str) -> Option<&'a str> {
    arguments.get(name).copied().filter(|value| !["null", "\"\""].contains(value))
}

/// The digest of the arguments without the idempotency key, which a model may change in a retry.
fn arguments_digest(arguments: &BTreeMap<String, &str>, options: &Options) -> String {
    let fields: BTreeMap<&String, String> = arguments
        .iter()
        .filter(|(name, _)| !is_well_known_key_name(name) && options.key.as_ref() != Some(name))
        .map(|(name, value)| (name, digest(&canonical(value))))
        .collect();
    digest(&json!(fields).to_string())
}

/// A server may ask a question, such as "Confirm?". The client then repeats the call with its answer, "yes", and with
/// an opaque state that the server supplied. This hashes both. `None` if the call has neither.
fn answer_digests(params: &BTreeMap<String, &str>) -> Option<String> {
    let read = |name: &str| params.get(name).map(|text| canonical(text)).filter(|text| text != "null" && text != "{}");
    let answers = read("inputResponses");
    let state = read("requestState");
    if answers.is_none() && state.is_none() {
        return None;
    }

    // Two calls are normally compared by the answer and the state, which holds the dialogue so far.
    let with_state = digest(&json!([answers, state]).to_string());
    // But if the guard resends a call, the server asks again with a new state. Then only the answer is compared.
    let without_state = digest(&json!(answers).to_string());
    Some(AnswerDigests { with_state: &with_state, without_state: &without_state }.encode())
}

/// The digest of the arguments that `--identity` names, such as an invoice's id. `None` if the call has none of them.
fn identity_digest(arguments: &BTreeMap<String, &str>, names: &[String]) -> Option<String> {
    let ids: BTreeMap<_, _> =
        names.iter().filter_map(|name| Some((name, normalise_id(non_empty_argument(arguments, name)?)))).collect();
    if ids.is_empty() { None } else { Some(digest(&json!(ids).to_string())) }
}

/// Gives the same text for `42`, `42.0` and `"42"`, because a model may write an id in any of these ways.
fn normalise_id(text: &str) -> String {
    match serde_json::from_str(text) {
        Ok(Value::String(string)) => string,
        // The zeros of an exponent, as in `1.5e10`, must stay.
        Ok(Value::Number(_)) if text.contains('.') && !text.contains(['e', 'E']) => {
            text.trim_end_matches('0').trim_end_matches('.').to_owned()
        }
        Ok(Value::Number(_)) => text.to_owned(),
        _ => canonical(text),
    }
}

/// The first 128 bits of SHA-256, in hexadecimal.
pub(super) fn digest(text: &str) -> String {
    hex(&Sha256::digest(text)[..16])
}

/// 63 random bits. The standard library seeds its hashers from the OS.
pub(super) fn random_i64() -> i64 {
    (RandomState::new().hash_one((now(), std::process::id())) >> 1).cast_signed()
}

/// A version 4 UUID (RFC 9562) as JSON, unless the schema needs something shorter or a number.
fn generate_key(argument: &KeyArgument) -> String {
    const UUID_LENGTH: usize = 36;
    if argument.is_integer {
        // A JavaScript server reads at most 53 bits exactly, so 10 of the 63 bits are dropped.
        return (random_i64() >> 10).to_string();
    }
    let hex = digest(&format!("{} {}", random_i64(), random_i64()));
    // The quotes make the text a JSON string.
    match argument.length_max {
        Some(length) if length < UUID_LENGTH => format!("\"{hex:.length$}\""),
        // The fixed digits 4 and 8 are the UUID's version and variant.
        _ => format!("\"{}-{}-4{}-8{}-{}\"", &hex[..8], &hex[8..12], &hex[13..16], &hex[17..20], &hex[20..]),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_new_key_fits_its_schema() {
        let key = |is_integer, length_max| {
            let text = generate_key(&KeyArgument { name: String::new(), is_integer, length_max });
            serde_json::from_str::<Value>(&text).unwrap()
        };
        assert_eq!(key(false, None).as_str().unwrap().split('-').map(str::len).collect::<Vec<_>>(), [8, 4, 4, 4, 12]);
        assert_eq!(key(false, Some(20)).as_str().unwrap().len(), 20);
        assert!(key(true, None).as_u64().unwrap() < 1 << 53);
        assert_ne!(key(false, None), key(false, None));
    }
}
