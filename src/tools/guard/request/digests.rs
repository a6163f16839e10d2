//! Computes the digests by which the guard recognises a retry.
//!
//! For example, the arguments `{"amount": 49, "idempotencyKey": "a"}` and `{"idempotencyKey": "b", "amount": 49.0}`
//! have the same digest. The functions here take such an object as a map from each name to its value's JSON text.
//!
//! The digests are stored in the guard's journal, so changing how they are computed changes the journal's format.

use std::collections::BTreeMap;

use retryscope_core::model::key::hex;
use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};

use super::non_empty_argument;
use crate::evidence::{fields, json_text};
use crate::guard::decision::AnswerDigests;
use crate::guard::options::Options;
use crate::mcp::raw_json::canonical;

/// The digest of the arguments without the idempotency key, which a model may change in a retry.
pub(super) fn arguments_digest(arguments: &BTreeMap<String, &str>, options: &Options) -> String {
    let value_digests: BTreeMap<&String, String> = arguments
        .iter()
        .filter(|(name, _)| !fields::is_key(name) && options.key.as_ref() != Some(name))
        .map(|(name, value)| (name, digest(&canonical(value))))
        .collect();
    digest(&json!(value_digests).to_string())
}

/// A server may ask a question, such as "Confirm?". The client then repeats the call with its answer, "yes", and with
/// an opaque state that the server supplied. Returns two digests in one string, because the journal has one column
/// for them. `None` if the call has neither an answer nor a state.
pub(super) fn encoded_answer_digests(params: &BTreeMap<String, &str>) -> Option<String> {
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
pub(super) fn identity_digest(arguments: &BTreeMap<String, &str>, names: &[String]) -> Option<String> {
    let ids: BTreeMap<_, _> =
        names.iter().filter_map(|name| Some((name, normalise_id(non_empty_argument(arguments, name)?)))).collect();
    if ids.is_empty() { None } else { Some(digest(&json!(ids).to_string())) }
}

/// Gives the same text for `42`, `42.0` and `"42"`, because a model may write an id in any of these ways.
fn normalise_id(text: &str) -> String {
    match json_text::parse(text) {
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
pub(in crate::guard) fn digest(text: &str) -> String {
    hex(&Sha256::digest(text)[..16])
}
