//! JSON-RPC 2.0 as MCP has it: one message at a time, and limits on all that stands in it.

use serde_json::{Map, Value, json};

use crate::model::Text;
use crate::model::json::from_str;
use crate::model::text::fit;

const SAID_MAX: usize = 300;

#[derive(Debug)]
pub(super) struct Message {
    /// A string or a whole number, where it wants an answer.
    pub(super) id: Option<Value>,
    /// What is asked for or told; nothing where the message is an answer itself, to what nobody asked.
    pub(super) method: String,
    pub(super) params: Map<String, Value>,
}

/// What is wrong, as JSON-RPC and MCP number it.
#[derive(Clone, Copy, Debug)]
pub(super) enum Code {
    Parse = -32_700,
    /// It is JSON, and no message, or none that may come now.
    Request = -32_600,
    Method = -32_601,
    Params = -32_602,
    Internal = -32_603,
    /// The session is not known, as the official SDKs put it.
    Session = -32_001,
}

/// An answer that says what is wrong.
pub(super) fn wrong(code: Code, id: &Value, message: &str) -> Value {
    json!({ "jsonrpc": "2.0", "id": id, "error": { "code": code as i32, "message": message } })
}

/// A text from outside, safe and in at most so many columns.
pub(super) fn safe(text: &str, columns: usize) -> String {
    let start: String = text.chars().take(columns * 2).collect();
    fit(&Text::new(&start), columns, "...")
}

pub(super) fn read(bytes: &[u8]) -> Result<Message, Value> {
    let no_json = |message: &str| wrong(Code::Parse, &Value::Null, message);
    let text = std::str::from_utf8(bytes).map_err(|_| no_json("found bytes that are no UTF-8"))?;
    let value = from_str::<Value>(text).map_err(|errors| no_json(&safe(&errors.to_string(), SAID_MAX)))?;
    let Value::Object(mut fields) = value else {
        let found = if value.is_array() { "a batch" } else { "no object" };
        let message = format!("found {found}, allowed: one JSON-RPC message at a time");
        return Err(wrong(Code::Request, &Value::Null, &message));
    };
    let id = fields.remove("id");
    let known = id.clone().filter(is_token).unwrap_or(Value::Null);
    let wrong = |message: &str| Err(wrong(Code::Request, &known, message));
    if fields.get("jsonrpc").and_then(Value::as_str) != Some("2.0") {
        return wrong("jsonrpc: allowed: \"2.0\"");
    }
    if id.is_some() && known.is_null() {
        return wrong(&format!("id: {TOKEN}"));
    }
    let method = match fields.remove("method") {
        Some(Value::String(method)) => method,
        None if id.is_some() && (fields.contains_key("result") || fields.contains_key("error")) => {
            return Ok(Message { id: None, method: String::new(), params: Map::new() });
        }
        _ => return wrong("method: allowed: a string"),
    };
    match fields.remove("params") {
        None | Some(Value::Null) => Ok(Message { id, method, params: Map::new() }),
        Some(Value::Object(params)) => Ok(Message { id, method, params }),
        Some(_) => wrong("params: allowed: an object"),
    }
}

/// What an id or a progress token may be.
pub(super) const TOKEN: &str = "allowed: a whole number, or a string of at most 256 bytes";

pub(super) fn is_token(token: &Value) -> bool {
    token.is_i64() || token.as_str().is_some_and(|text| text.len() <= 256)
}

pub(super) fn result(id: &Value, result: &Value) -> Value {
    json!({ "jsonrpc": "2.0", "id": id, "result": result })
}
