//! The parts of a request that decide which task it belongs to.

use base64::Engine as _;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use serde_json::{Map, Value};

use super::fields;
use super::payload::{self, Fingerprint, Fingerprints};

/// A request's caller, route, idempotency key and payload, as fingerprints.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Identity {
    pub(super) caller: Option<Fingerprint>,
    pub(super) route: Fingerprint,
    /// The route without its ids: `PUT /orders/1` and `PUT /orders/2` are one operation.
    pub(super) operation: Fingerprint,
    pub(super) key: Option<Fingerprint>,
    pub(super) name: Option<TaskName>,
    pub(super) payload: Fingerprints,
}

/// A value that all attempts at a task share, and no other task has.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum TaskName {
    /// The value of the field that the user named.
    Field(Fingerprint),
    /// The customer, in the mock payment API.
    Customer(Fingerprint),
}

impl Identity {
    /// `route` is a method and path, or a tool name. An idempotency key in the payload is found automatically.
    pub fn new(route: &str, payload: &Value) -> Self {
        Self {
            caller: None,
            route: Fingerprint::of(route),
            operation: operation(route, payload),
            key: payload::find_key(payload).map(Fingerprint::of),
            name: None,
            payload: payload::fingerprints(payload),
        }
    }

    /// Sets who is calling; see [`caller`].
    pub const fn with_caller(self, caller: Option<Fingerprint>) -> Self {
        Self { caller, ..self }
    }

    /// Sets the idempotency key, if one is given.
    pub fn with_key(self, key: Option<&str>) -> Self {
        Self { key: key.map(Fingerprint::of).or(self.key), ..self }
    }

    /// Sets the value of the field that `--key` names, if the request has it.
    pub fn with_name(self, value: Option<&str>) -> Self {
        Self { name: value.map(|value| TaskName::Field(Fingerprint::of(value))).or(self.name), ..self }
    }

    /// Makes all of a customer's requests one task, unless `--key` names the task.
    pub fn with_customer(self, customer: Option<&str>) -> Self {
        let Some(customer) = customer.map(|customer| Fingerprint::of(customer.to_lowercase())) else { return self };
        Self { caller: Some(customer), name: self.name.or(Some(TaskName::Customer(customer))), ..self }
    }

    pub(super) const fn is_named_by_user(&self) -> bool {
        matches!(self.name, Some(TaskName::Field(_)))
    }

    /// The value by which a service may deduplicate: the idempotency key, or else the field that the user named.
    pub(super) const fn deduplication_key(&self) -> Option<Fingerprint> {
        match (self.key, self.name) {
            (Some(key), _) | (None, Some(TaskName::Field(key))) => Some(key),
            _ => None,
        }
    }

    /// Route and payload without volatile fields or free text.
    pub(super) fn essence(&self) -> Fingerprint {
        Fingerprint::of((self.route, self.payload.essential))
    }
}

fn operation(route: &str, payload: &Value) -> Fingerprint {
    let path = route.split('?').next().unwrap_or_default();
    let mut segments = path.split('/');
    let method_or_tool = segments.next();
    let fixed: Vec<&str> = segments.filter(|segment| !segment.bytes().any(|byte| byte.is_ascii_digit())).collect();
    // JSON-RPC and GraphQL put every operation on one path.
    let rpc_method = payload.get("jsonrpc").and(payload.get("method"));
    let is_query = payload["query"].as_str().is_some_and(|query| query.contains('{') && !query.contains("mutation"));
    Fingerprint::of((method_or_tool, fixed, rpc_method, is_query))
}

/// Who is calling, from credential and tenant headers or else from session cookies. `None` if anonymous.
pub fn caller<'a>(headers: impl IntoIterator<Item = (&'a str, &'a str)>) -> Option<Fingerprint> {
    let mut parts = Vec::new();
    for (name, value) in headers {
        if name.eq_ignore_ascii_case("cookie") {
            let cookies = value.split(';').filter_map(|cookie| cookie.trim().split_once('='));
            parts.extend(cookies.filter(|(name, _)| is_session_cookie(name)).map(|(_, value)| principal(value)));
        } else if fields::identifies_caller(name) {
            parts.push(principal(value));
        }
    }
    parts.sort_unstable();
    (!parts.is_empty()).then(|| Fingerprint::of(parts))
}

fn is_session_cookie(name: &str) -> bool {
    let name = name.to_ascii_lowercase();
    let is_csrf = name.contains("srf");
    !is_csrf && ["sess", "sid", "uid", "auth", "token", "user", "jwt", "login"].iter().any(|part| name.contains(part))
}

/// The part of a credential that survives signing a request again or refreshing a token.
fn principal(credential: &str) -> Fingerprint {
    // AWS Signature Version 4: `Credential=ACCESS_KEY/DATE/...`.
    if let Some((_, scope)) = credential.split_once("Credential=") {
        return Fingerprint::of(scope.split('/').next());
    }
    jwt_claims(credential).map_or_else(|| Fingerprint::of(credential), Fingerprint::of)
}

/// A JSON Web Token's claims, without those that change when it is reissued (RFC 7519, section 4.1).
fn jwt_claims(token: &str) -> Option<Map<String, Value>> {
    let json = URL_SAFE_NO_PAD.decode(token.split('.').nth(1)?).ok()?;
    let mut claims: Map<String, Value> = serde_json::from_slice(&json).ok()?;
    claims.retain(|name, _| !["iat", "exp", "nbf", "jti"].contains(&name.as_str()));
    Some(claims)
}
