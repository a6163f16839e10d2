//! Reads a client's `tools/call` request, and writes the one that goes to the server.
//!
//! For example, a client calls `charge` with `{"amount": 49}`, and the tool's schema declares an `idempotencyKey`:
//!
//! 1. [`ToolRequest::to_new_request`] hashes the arguments, so that a retry can be recognised, and generates a key.
//! 2. If the guard decides to send the call, [`ToolRequest::line_for_server`] adds that key to the arguments.
//!
//! Arguments and keys are handled as JSON text, through [`raw_json`], so that their values reach the server unchanged.

mod digests;

use std::collections::BTreeMap;

use serde_json::Value;
use uuid::Uuid;

pub(super) use self::digests::digest;
use self::digests::{arguments_digest, encoded_answer_digests, identity_digest};
use super::decision::{NewRequest, ReplayForm};
use super::options::Options;
use super::record::Timestamp;
use super::tool_kind::ToolKind;
use super::tools::{KeyArgument, SyntheticResultShape, Tool};
use crate::evidence::reader;
use crate::mcp::message::Message;
use crate::mcp::raw_json::{self, with_member};
use crate::mcp::{META_CAPABILITIES, META_CLIENT, META_VERSION};

const TASKS_EXTENSION: &str = "io.modelcontextprotocol/tasks";
/// The name with which the Python SDK introduces itself, unless its caller gives another.
const PYTHON_SDK_NAME: &str = "mcp";

/// A call to a guarded tool, as the client sent it.
#[derive(Debug)]
pub(super) struct ToolRequest {
    pub(super) message: Message,
    pub(super) tool: Tool,
    pub(super) tool_kind: ToolKind,
    /// The name of the argument that holds this request's idempotency key, if there is one.
    key_name: Option<String>,
    pub(super) arrived_at: Timestamp,
    /// Whether the user was asked "Did the earlier call take effect?" and did not decide. The guard does not ask again.
    pub(super) has_user_declined_to_decide: bool,
}

impl ToolRequest {
    pub(super) fn new(
        message: Message,
        tool: Tool,
        tool_kind: ToolKind,
        options: &Options,
        arrived_at: Timestamp,
    ) -> Self {
        let key_name = match &options.key {
            // With `--key token`, a call's `token` argument is its key, even if the tool does not declare `token`.
            Some(name) if message.json["params"]["arguments"].get(name).is_some() => Some(name.clone()),
            // Otherwise the key is the argument that the tool's schema declares, such as `idempotencyKey`.
            _ => tool.key_argument.as_ref().map(|declared| declared.name.clone()),
        };
        Self { message, tool, tool_kind, key_name, arrived_at, has_user_declined_to_decide: false }
    }

    /// The form in which the guard compares this request with earlier calls. `handshake_name` is the client's name in
    /// `initialize`, which a stateless client does not send.
    pub(super) fn to_new_request(&self, options: &Options, handshake_name: Option<&str>) -> NewRequest {
        let params = raw_json::member(&self.message.text, "params").and_then(raw_json::members).unwrap_or_default();
        let text = params.get("arguments").copied().filter(|text| *text != "null").unwrap_or("{}");
        // Arguments that are not an object, such as `[1]`, count as one nameless argument. The server will reject them,
        // but they still need a digest of their own.
        let arguments = raw_json::members(text).unwrap_or_else(|| [(String::new(), text)].into());

        // The guard can generate a key only if the tool's schema declares one.
        let generated_key = self.tool.key_argument.as_ref().map(generate_key);
        // Prefer the client's own key. A key is JSON text, such as `"a"` with its quotes, or `42`.
        let key = match &self.key_name {
            Some(name) => non_empty_argument(&arguments, name).or(generated_key.as_deref()),
            None => None,
        };

        // With `--identity charge=invoice`, the argument `invoice` alone identifies an operation of the tool `charge`.
        let identity_names = options.identity_arguments(self.tool_name());

        let client_name = self.message.meta()[META_CLIENT]["name"].as_str().or(handshake_name);

        NewRequest {
            tool: self.tool_name().to_owned(),
            tool_kind: self.tool_kind,
            arguments: text.to_owned(),
            arguments_digest: arguments_digest(&arguments, options),
            identity_digest: identity_names.and_then(|names| identity_digest(&arguments, names)),
            answer_digests: encoded_answer_digests(&params),
            key: key.map(str::to_owned),
            // This replaces the client's key if a person has twice found that a call with that key had no effect. The
            // service may be replaying an error that it has stored under the key.
            generated_key,
            replay_form: self.replay_form(),
            may_time_out_early: client_name == Some(PYTHON_SDK_NAME) && !options.states_client_timeout(),
            arrived_at: self.arrived_at,
        }
    }

    fn replay_form(&self) -> ReplayForm {
        if self.requires_background_task() {
            ReplayForm::Error
        } else if matches!(self.tool.synthetic_result_shape, SyntheticResultShape::SpecificFields) {
            ReplayForm::SuccessIfStored
        } else {
            ReplayForm::Success
        }
    }

    /// Writes the request for the server, under the JSON-RPC `id` that the guard has chosen.
    ///
    /// `arguments` and `key` come from the journal, so that a retry is sent with those of the first attempt. If there
    /// is no key, or it cannot be inserted, as into the arguments `[1]`, only the request's ID changes.
    pub(super) fn line_for_server(&self, id: &Value, arguments: &str, key: Option<&str>) -> String {
        key.and_then(|key| self.line_for_server_with_key(id, arguments, key))
            .unwrap_or_else(|| self.message.with_id(id))
    }

    fn line_for_server_with_key(&self, id: &Value, arguments: &str, key: &str) -> Option<String> {
        let arguments = with_member(arguments, self.key_name.as_deref()?, key)?;
        let params = with_member(raw_json::member(&self.message.text, "params")?, "arguments", &arguments)?;
        let request = with_member(&self.message.text, "params", &params)?;
        with_member(&request, "id", &id.to_string())
    }

    pub(super) fn tool_name(&self) -> &str {
        self.message.called_tool_name().unwrap_or_default()
    }

    pub(super) fn progress_token(&self) -> &Value {
        &self.message.meta()["progressToken"]
    }

    /// Whether the client has asked to run the call as a [task](crate::guard) (revision 2025-11-25). The client then
    /// expects the task's handle, and cannot read a result.
    pub(super) fn requires_background_task(&self) -> bool {
        self.message.json["params"]["task"].is_object()
    }

    /// Whether a result must have a `resultType`, without which the Python SDK throws. That applies from MCP's revision
    /// 2026-07-28, which is also the first to put its version in `_meta`.
    pub(super) fn requires_result_type(&self) -> bool {
        self.message.meta()[META_VERSION].is_string()
    }

    /// Whether the client can read the handle of a background task, even if it has not asked for one.
    pub(super) fn accepts_background_task(&self) -> bool {
        self.requires_background_task()
            || self.message.meta()[META_CAPABILITIES]["extensions"][TASKS_EXTENSION].is_object()
    }

    pub(super) fn tool_and_arguments(&self) -> reader::CallInfo<'_> {
        reader::CallInfo { tool: Some(self.tool_name()), arguments: Some(&self.message.json["params"]["arguments"]) }
    }
}

/// An argument's JSON text, unless it is `null` or `""`.
fn non_empty_argument<'a>(arguments: &BTreeMap<String, &'a str>, name: &str) -> Option<&'a str> {
    arguments.get(name).copied().filter(|value| !["null", "\"\""].contains(value))
}

/// A version 4 UUID (RFC 9562) as JSON, unless the schema needs something shorter or a number.
fn generate_key(argument: &KeyArgument) -> String {
    if argument.is_integer {
        // A JavaScript server reads at most 53 bits exactly, so 10 of the 63 bits are dropped.
        return (random_i64() >> 10).to_string();
    }
    let uuid = Uuid::new_v4().to_string();
    let key = match argument.length_max {
        // The hash spreads the UUID's random bits over all digits of the shorter key.
        Some(length) if length < uuid.len() => format!("{:.length$}", digest(&uuid)),
        _ => uuid,
    };
    Value::String(key).to_string()
}

/// 63 random bits.
pub(super) fn random_i64() -> i64 {
    (getrandom::u64().expect("the system has a source of randomness") >> 1).cast_signed()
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
