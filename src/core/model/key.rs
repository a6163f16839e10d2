//! The intent key: one name for one intent, the same on every attempt and on every machine.
//!
//! `{task}:{tool}:{first 12 hex digits of SHA-256 over the canonical arguments}`, each `:` in a name escaped. Canonical is the JSON Canonicalization
//! Scheme ([RFC 8785]): no white space (section 3.2.1), strings and numbers written as ECMAScript does (3.2.2), names
//! sorted by their UTF-16 code units (3.2.3), all in UTF-8 (3.2.4). So the order in which a model happens to write the
//! arguments does not make a new intent, and neither do `49.0` and `49`.
//!
//! [RFC 8785]: https://www.rfc-editor.org/rfc/rfc8785

use serde_json::Value;
use sha2::{Digest, Sha256};

/// The first 12 hex digits of SHA-256.
pub fn fingerprint(bytes: &[u8]) -> String {
    hex(&Sha256::digest(bytes)[..6])
}

/// `args` in canonical form (RFC 8785).
pub fn canonical(args: &Value) -> String {
    serde_json_canonicalizer::to_string(args).expect("a JSON value has a canonical form")
}

/// The intent key of a tool call: `task-42:create_charge:d92921d3b53e`. A `:` in a name is written `%3A`, and a `%` is
/// written `%25`, as in an address (RFC 3986, section 2.1), so that no two intents spell the same key.
pub fn intent_key(task: &str, tool: &str, args: &Value) -> String {
    let escaped = |name: &str| name.replace('%', "%25").replace(':', "%3A");
    format!("{}:{}:{}", escaped(task), escaped(tool), fingerprint(canonical(args).as_bytes()))
}

/// Whether a header, a field or an attribute of that name holds an idempotency key: `Idempotency-Key`, `idempotencyKey`.
pub fn names_key(name: &str) -> bool {
    letters(name) == "idempotencykey"
}

/// Whether one of that name says that an answer is that to an earlier request: few services write it alike.
pub fn names_replay(name: &str) -> bool {
    let letters = letters(name);
    let said = letters.strip_prefix("idempotent").or_else(|| letters.strip_prefix("idempotency"));
    said.is_some_and(|said| ["replay", "replayed"].contains(&said))
}

fn letters(name: &str) -> String {
    let name = name.to_ascii_lowercase();
    name.trim_start_matches("x-").chars().filter(char::is_ascii_alphabetic).collect()
}

pub fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect::<Vec<_>>().concat()
}
