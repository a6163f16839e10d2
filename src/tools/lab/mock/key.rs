//! Takes the idempotency key out of a request to the mock payment API.

use hyper::header::HeaderMap;
use retryscope_core::model::Contract;
use serde_json::{Map, Value};

use crate::http::{ApiError, BufferedRequest};
use crate::lab::engine::call::read_query;
use crate::lab::engine::key::{FoundKey, KeySources, VendorRule};

/// Reads the `Idempotency-Key` header, quoted as in the IETF draft or bare as at Stripe.
pub(crate) fn idempotency_key(headers: &HeaderMap) -> Result<Option<String>, ApiError> {
    let key = find_valid(VendorRule::standard(), KeySources { headers, payload: &Value::Null, query: &Value::Null })?;
    Ok(key.as_ref().and_then(FoundKey::value_if_service_reads_it).map(str::to_owned))
}

/// Finds the idempotency key by the rules of the contract's vendor, and removes that vendor's key fields from `body`. A
/// key in a place that the vendor does not read is returned too, but has no [`FoundKey::value_if_service_reads_it`].
pub(super) fn take_key(
    contract: &Contract,
    request: &BufferedRequest,
    body: &mut Map<String, Value>,
) -> Result<Option<FoundKey>, ApiError> {
    let vendor = VendorRule::for_contract(contract).unwrap_or_else(VendorRule::standard);

    // `KeySources` needs a `Value`, so move the fields into one and back again.
    let payload = Value::Object(std::mem::take(body));
    let query = read_query(request.uri().query());
    let key = find_valid(vendor, KeySources { headers: request.headers(), payload: &payload, query: &query });
    if let Value::Object(fields) = payload {
        *body = fields;
    }

    for field in vendor.fields() {
        body.remove(field);
    }
    key
}

fn find_valid(vendor: &'static VendorRule, request: KeySources<'_>) -> Result<Option<FoundKey>, ApiError> {
    vendor.validate(request)?;
    Ok(vendor.key_rule().find(request))
}
