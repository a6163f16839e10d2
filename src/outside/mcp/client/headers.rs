//! The headers in which revision 2026-07-28 repeats parts of a tool call, so that gateways can route it (SEP-2243).

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use hyper::header::{HeaderMap, HeaderName, HeaderValue};
use retryscope_core::model::json::plain;
use serde_json::Value;

/// Adds `Mcp-Param-NAME` for each argument whose schema has `x-mcp-header`, at any depth of `properties`.
pub(super) fn add_parameters(headers: &mut HeaderMap, schema: &Value, arguments: &Value) {
    for (property, schema) in schema["properties"].as_object().into_iter().flatten() {
        let name =
            schema["x-mcp-header"].as_str().and_then(|name| format!("mcp-param-{name}").parse::<HeaderName>().ok());
        match (&arguments[property], name) {
            (nested @ Value::Object(_), _) => add_parameters(headers, schema, nested),
            (Value::Null | Value::Array(_), _) | (_, None) => {}
            (value, Some(name)) => _ = headers.try_insert(name, encode(&plain(value))),
        }
    }
}

/// Text that a header cannot carry unchanged is wrapped in Base64, and so is text that looks wrapped.
pub(super) fn encode(text: &str) -> HeaderValue {
    let is_plain = text.bytes().all(|byte| matches!(byte, b' '..=b'~'))
        && text.trim() == text
        && !(text.starts_with("=?base64?") && text.ends_with("?="));
    let value = if is_plain { text.to_owned() } else { format!("=?base64?{}?=", STANDARD.encode(text)) };
    value.parse().expect("visible ASCII")
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn marked_arguments_become_headers() {
        let marked = |name: &str| json!({ "x-mcp-header": name });
        let nested = json!({ "properties": { "city": marked("City") } });
        let schema =
            json!({ "properties": { "n": marked("N"), "dry": marked("Dry"), "note": marked("Note"), "to": nested } });
        let mut headers = HeaderMap::new();
        add_parameters(&mut headers, &schema, &json!({ "n": 7, "dry": false, "note": null, "to": { "city": "Köln" } }));
        assert_eq!(headers.len(), 3);
        assert_eq!(
            ["n", "dry", "city"].map(|name| &headers[format!("mcp-param-{name}")]),
            ["7", "false", "=?base64?S8O2bG4=?="]
        );
    }
}
