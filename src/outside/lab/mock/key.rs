//! Reads a request's idempotency key from the standard header, or from where the contract's vendor expects it.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use hyper::header::HeaderMap;
use serde::Deserialize;
use serde_json::{Map, Value};

use crate::http::ApiError;
use crate::http::key::KEY_BYTES_MAX;
use crate::model::Contract;

const STANDARD_HEADER: &str = "Idempotency-Key";

#[derive(Deserialize)]
struct KeyLocation<'a> {
    header: Option<&'a str>,
    #[serde(default, borrow)]
    fields: Vec<&'a str>,
}

/// By contract preset. `docs/contracts.md` has the sources.
static VENDORS: LazyLock<BTreeMap<&str, KeyLocation<'static>>> = LazyLock::new(|| {
    serde_json::from_str(include_str!("../../assets/lab/vendor-keys.json")).expect("the embedded file is valid")
});

/// Reads the `Idempotency-Key` header, quoted as in the IETF draft or bare as at Stripe.
pub fn idempotency_key(headers: &HeaderMap) -> Result<Option<String>, ApiError> {
    from_header(headers, STANDARD_HEADER)
}

/// Reads the key from every place that `contract` accepts, and removes it from `body`.
pub(super) fn take(
    contract: &Contract,
    headers: &HeaderMap,
    body: &mut Map<String, Value>,
) -> Result<Option<String>, ApiError> {
    let standard = idempotency_key(headers)?;
    let Some(vendor) = VENDORS.get(contract.name.as_str()) else { return Ok(standard) };
    let mut keys = Vec::from_iter(standard);
    if let Some(header) = vendor.header {
        keys.extend(from_header(headers, header)?);
    }
    for field in &vendor.fields {
        if let Some(value) = body.remove(*field).filter(|value| !value.is_null()) {
            keys.push(validate(field, value.as_str())?);
        }
    }
    keys.dedup();
    if keys.len() > 1 {
        return Err(ApiError::param(STANDARD_HEADER, "the request has two different idempotency keys; send one"));
    }
    Ok(keys.pop())
}

fn from_header(headers: &HeaderMap, name: &'static str) -> Result<Option<String>, ApiError> {
    let mut values = headers.get_all(name).iter();
    let Some(value) = values.next() else { return Ok(None) };
    if values.next().is_some() {
        return Err(ApiError::param(name, format!("{name} must be sent only once")));
    }
    validate(name, value.to_str().ok().map(unquote)).map(Some)
}

fn unquote(text: &str) -> &str {
    text.strip_prefix('"').and_then(|text| text.strip_suffix('"')).unwrap_or(text)
}

fn validate(name: &'static str, key: Option<&str>) -> Result<String, ApiError> {
    let is_printable = |byte: u8| byte.is_ascii_graphic() || matches!(byte, b' ' | b'\t');
    match key {
        Some(key) if (1..=KEY_BYTES_MAX).contains(&key.len()) && key.bytes().all(is_printable) => Ok(key.to_owned()),
        _ => Err(ApiError::param(name, format!("{name} must be 1 to {KEY_BYTES_MAX} visible ASCII characters"))),
    }
}
