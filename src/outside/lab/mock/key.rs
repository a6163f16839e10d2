//! Reads a request's idempotency key from where the contract's vendor expects it.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use hyper::header::HeaderMap;
use serde::Deserialize;
use serde_json::{Map, Value};

use crate::http::key::KEY_BYTES_MAX;
use crate::http::{ApiError, BufferedRequest, form};
use crate::lab::engine::key::{KeyPlace, KeyRule};
use crate::model::Contract;

pub(super) const STANDARD_HEADER: &str = "Idempotency-Key";

/// Where a service looks for the key. It ignores every other place.
#[derive(Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub(super) struct KeyLocation<'a> {
    header: Option<&'a str>,
    #[serde(default, borrow)]
    fields: Vec<&'a str>,
    /// Whether the fields may also be query parameters.
    #[serde(default)]
    query: bool,
    max_length: Option<usize>,
}

static STANDARD: KeyLocation<'static> =
    KeyLocation { header: Some(STANDARD_HEADER), fields: Vec::new(), query: false, max_length: None };

/// By contract preset. `docs/reference/contracts.md` has the sources.
static VENDORS: LazyLock<BTreeMap<&str, KeyLocation<'static>>> = LazyLock::new(|| {
    serde_json::from_str(include_str!("../../assets/lab/vendor-keys.json")).expect("the embedded file is valid")
});

/// Reads the `Idempotency-Key` header, quoted as in the IETF draft or bare as at Stripe.
pub fn idempotency_key(headers: &HeaderMap) -> Result<Option<String>, ApiError> {
    STANDARD.read_header(headers)
}

impl KeyLocation<'static> {
    pub(super) fn of(contract: &Contract) -> &'static Self {
        Self::of_vendor(contract).unwrap_or(&STANDARD)
    }

    /// `None` for a contract that stands for no particular API, such as `keyed`.
    pub(super) fn of_vendor(contract: &Contract) -> Option<&'static Self> {
        VENDORS.get(contract.name.as_str())
    }

    pub(super) fn rule(&self) -> KeyRule {
        let names = || self.fields.iter().copied().map(str::to_owned);
        let header = self.header.map(|name| KeyPlace::Header(name.to_owned()));
        let query = self.query.then(names).into_iter().flatten().map(KeyPlace::Query);
        KeyRule::of_vendor(header.into_iter().chain(names().map(KeyPlace::Field)).chain(query).collect())
    }

    /// Reads the key, and removes it from `body`.
    pub(super) fn take(
        &self,
        request: &BufferedRequest,
        body: &mut Map<String, Value>,
    ) -> Result<Option<String>, ApiError> {
        let mut keys = Vec::from_iter(self.read_header(request.headers())?);
        let mut query = if self.query { form::read(request.uri().query().unwrap_or_default())? } else { Map::new() };
        for field in &self.fields {
            for value in [body.remove(*field), query.remove(*field)].into_iter().flatten() {
                if !value.is_null() {
                    keys.push(self.validate(field, value.as_str())?);
                }
            }
        }
        keys.dedup();
        if keys.len() > 1 {
            return Err(ApiError::param(self.name(), "the request has two different idempotency keys; send one"));
        }
        Ok(keys.pop())
    }

    fn name(&self) -> &'static str {
        self.header.or_else(|| self.fields.first().copied()).unwrap_or(STANDARD_HEADER)
    }

    fn read_header(&self, headers: &HeaderMap) -> Result<Option<String>, ApiError> {
        let Some(name) = self.header else { return Ok(None) };
        let mut values = headers.get_all(name).iter();
        let Some(value) = values.next() else { return Ok(None) };
        if values.next().is_some() {
            return Err(ApiError::param(name, format!("{name} must be sent only once")));
        }
        self.validate(name, value.to_str().ok().map(unquote)).map(Some)
    }

    fn validate(&self, name: &'static str, key: Option<&str>) -> Result<String, ApiError> {
        let max = self.max_length.unwrap_or(KEY_BYTES_MAX);
        let is_printable = |byte: u8| byte.is_ascii_graphic() || matches!(byte, b' ' | b'\t');
        match key {
            Some(key) if (1..=max).contains(&key.len()) && key.bytes().all(is_printable) => Ok(key.to_owned()),
            _ => Err(ApiError::param(name, format!("{name} must be 1 to {max} visible ASCII characters"))),
        }
    }
}

fn unquote(text: &str) -> &str {
    text.strip_prefix('"').and_then(|text| text.strip_suffix('"')).unwrap_or(text)
}
