//! The parts of a request that decide which task it belongs to.
//!
//! Each part is kept as a hash, or *fingerprint*. A repeat need not equal its first attempt, so the payload has several
//! fingerprints. These four ignore *volatile* fields, such as `attempt` and `timestamp`:
//!
//! | Fingerprint | Covers | Also ignores | Stays the same if |
//! |---|---|---|---|
//! | `payload.stable` | Payload | | A client retries |
//! | `payload.essential` | Payload | Free text, such as a `note` | A model rewords its retry |
//! | `outline.without_clock_readings` | Route, payload | The current time, under any name | A job runs again |
//! | `outline.without_run_ids` | Route, payload | That time, and a UUID such as `run_id` | The job also has a new ID |

mod routes;

use serde_json::Value;

use self::routes::{endpoint, procedure, route_without_prefix, route_without_variant};
use super::caller::{caller, principal};
use super::outline::RequestOutline;
use super::payload::{self, Fingerprint, Fingerprints};
use super::route_objects::RouteObjects;

/// A request's caller, route, idempotency key and payload, as fingerprints.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Identity {
    /// Who sent the request, judging by its credentials.
    pub(super) caller: Option<Fingerprint>,
    /// The caller, without the claims of a token that may or may not identify it; see [`principal`]. An equal
    /// principal may raise a doubt, but never shows that a request is a retry.
    pub(super) principal: Option<Fingerprint>,
    /// A method and path, or a tool.
    pub(super) route: Fingerprint,
    /// The route without its first path segment: `POST /orders` for `POST /backup/orders`.
    pub(super) route_without_prefix: Option<Fingerprint>,
    /// The route without its API version and failover role: `POST /api/orders` for `POST /api/v2/backup/orders`.
    pub(super) route_without_variant: Fingerprint,
    /// The route without its ids, so `PUT /orders/1` and `PUT /orders/2` have the same endpoint. The GraphQL mutations
    /// `pay` and `refund` have different endpoints, although they share a path.
    pub(super) endpoint: Fingerprint,
    /// The part of the endpoint that is not in the path, such as the name of a mutation.
    pub(super) procedure: Fingerprint,
    /// The ids in the route, such as 7 in `/orders/7/refund`.
    pub(super) route_objects: RouteObjects,
    /// The idempotency key.
    pub(super) key: Option<Fingerprint>,
    pub(super) operation_id: Option<OperationId>,
    pub(super) payload: Fingerprints,
    /// Looser fingerprints, which recognise the request if its job runs again.
    pub(super) outline: RequestOutline,
    /// Whether the user has declared this request a write, as with `lab --match "POST /orders"`.
    pub(super) is_declared_write: bool,
    /// Whether this is a PUT or a PATCH to a real service, which the lab watches without the user having selected it.
    pub(super) is_unselected_update: bool,
}

/// The requests whose first and last write the lab tests, if the client has many. They are of one [kind](Identity::request_kind), and either
/// all or none of them have an idempotency key, because a safe retry with a key says nothing about one without.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) struct TestGroup {
    request_kind: Fingerprint,
    has_key: bool,
}

/// A value that all attempts at an operation share, such as an order number.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum OperationId {
    /// The value of the task field. If the user has chosen `order_id`, the request `{"order_id": 7}` has the ID 7.
    Explicit(Fingerprint),
    /// Without an explicit ID, the mock payment API assumes that each customer has one operation.
    Customer(Fingerprint),
}

impl Identity {
    /// `route` is a method and path, or a tool name. An idempotency key in the payload is found automatically.
    pub fn new(route: &str, payload: &Value) -> Self {
        Self::new_at(route, payload, None)
    }

    /// Like [`Identity::new`], and also recognises clock readings. `unix_s` is the current time, if it is known.
    pub(crate) fn new_at(route: &str, payload: &Value, unix_s: Option<u64>) -> Self {
        let procedure = procedure(payload);
        Self {
            caller: None,
            principal: None,
            route: Fingerprint::of(route),
            route_without_prefix: route_without_prefix(route),
            route_without_variant: route_without_variant(route),
            endpoint: endpoint(route, procedure),
            procedure,
            route_objects: RouteObjects::of(route),
            key: payload::find_key(payload).map(Fingerprint::of),
            operation_id: None,
            payload: payload::fingerprints(payload),
            outline: RequestOutline::of(route, payload, unix_s),
            is_declared_write: false,
            is_unselected_update: false,
        }
    }

    pub(crate) const fn with_declared_write(self, is_declared_write: bool) -> Self {
        Self { is_declared_write, ..self }
    }

    pub(crate) const fn with_unselected_update(self, is_unselected_update: bool) -> Self {
        Self { is_unselected_update, ..self }
    }

    /// Tells apart the endpoints that share a route, by the action that the request names, such as `SendMessage`.
    pub(crate) fn with_action(self, action: Option<&str>) -> Self {
        let Some(action) = action else { return self };
        Self {
            route: Fingerprint::of((self.route, action)),
            route_without_prefix: self.route_without_prefix.map(|route| Fingerprint::of((route, action))),
            route_without_variant: Fingerprint::of((self.route_without_variant, action)),
            endpoint: Fingerprint::of((self.endpoint, action)),
            procedure: Fingerprint::of((self.procedure, action)),
            ..self
        }
    }

    /// The endpoint and the names of the payload's fields. Requests of one kind are assumed to all write, or all only
    /// read.
    pub(crate) fn request_kind(&self) -> Fingerprint {
        Fingerprint::of((self.endpoint, self.outline.field_names))
    }

    pub(crate) fn test_group(&self) -> TestGroup {
        TestGroup { request_kind: self.request_kind(), has_key: self.key.is_some() }
    }

    pub(crate) const fn is_declared_write(&self) -> bool {
        self.is_declared_write
    }

    pub(crate) const fn is_unselected_update(&self) -> bool {
        self.is_unselected_update
    }

    /// Sets the caller and the principal from a request's headers.
    pub fn with_credentials(self, headers: &[(&str, &str)]) -> Self {
        Self { caller: caller(headers.iter().copied()), principal: principal(headers.iter().copied()), ..self }
    }

    /// Sets the idempotency key, if one is given.
    pub fn with_key(self, key: Option<&str>) -> Self {
        Self { key: key.map(Fingerprint::of).or(self.key), ..self }
    }

    /// Sets the operation ID, such as an order number, if one is given.
    pub fn with_operation_id(self, operation_id: Option<&str>) -> Self {
        Self {
            operation_id: operation_id.map(|id| OperationId::Explicit(Fingerprint::of(id))).or(self.operation_id),
            ..self
        }
    }

    /// Makes all of a customer's requests one task, unless the request already has an operation ID.
    ///
    /// The customer also replaces the caller. Otherwise, one customer's requests from two callers would be two tasks.
    pub fn with_customer(self, customer: Option<&str>) -> Self {
        let Some(customer) = customer.map(|customer| Fingerprint::of(customer.to_lowercase())) else { return self };
        Self {
            caller: Some(customer),
            principal: Some(customer),
            operation_id: self.operation_id.or(Some(OperationId::Customer(customer))),
            ..self
        }
    }

    /// `None` unless both requests have an [`OperationId`].
    pub(crate) fn has_same_operation_id(&self, other: &Self) -> Option<bool> {
        Some(self.operation_id? == other.operation_id?)
    }

    /// `None` unless both requests have an idempotency key.
    pub(crate) fn has_same_key(&self, other: &Self) -> Option<bool> {
        Some(self.key? == other.key?)
    }

    /// Whether `other` could be this request with a reworded `note`, or this request with a new time in it.
    pub(crate) fn resembles(&self, other: &Self) -> bool {
        let is_equal_without_free_text = self.payload.essential == other.payload.essential;
        let is_equal_without_clock_readings =
            self.outline.without_clock_readings == other.outline.without_clock_readings;
        is_equal_without_free_text || is_equal_without_clock_readings
    }

    pub(super) const fn has_explicit_operation_id(&self) -> bool {
        matches!(self.operation_id, Some(OperationId::Explicit(_)))
    }

    pub(super) const fn explicit_operation_id(&self) -> Option<Fingerprint> {
        match self.operation_id {
            Some(OperationId::Explicit(id)) => Some(id),
            Some(OperationId::Customer(_)) | None => None,
        }
    }

    /// The value by which a service may deduplicate: the idempotency key, or else the [`OperationId::Explicit`].
    pub(super) const fn key_or_operation_id(&self) -> Option<Fingerprint> {
        match self.key {
            Some(key) => Some(key),
            None => self.explicit_operation_id(),
        }
    }

    /// A value that stays the same if a job runs again, and sends this request with a new key and the new time.
    pub(super) fn rerun_fingerprint(&self) -> Fingerprint {
        self.fingerprint_with_caller_and_id(self.caller, self.outline.without_clock_readings)
    }

    /// Like [`Identity::rerun_fingerprint`], with the principal in place of the caller.
    pub(super) fn possible_rerun_fingerprint(&self) -> Fingerprint {
        self.fingerprint_with_caller_and_id(self.principal, self.outline.without_clock_readings)
    }

    /// Like [`Identity::possible_rerun_fingerprint`], and also ignores the UUIDs in fields such as `run_id`.
    pub(super) fn rerun_fingerprint_without_run_ids(&self) -> Fingerprint {
        self.fingerprint_with_caller_and_id(self.principal, self.outline.without_run_ids)
    }

    fn fingerprint_with_caller_and_id(&self, caller: Option<Fingerprint>, content: Fingerprint) -> Fingerprint {
        // A job that runs again may log in again, and then looks like another caller. An explicit ID identifies the
        // operation anyway, so the caller is left out if there is one.
        let caller = if self.has_explicit_operation_id() { None } else { caller };
        Fingerprint::of((caller, self.operation_id, content))
    }

    /// A value that stays the same if this request is resent to another route, such as a backup URL.
    /// `None` without a [`Self::key_or_operation_id`].
    pub(super) fn caller_key_and_payload(&self) -> Option<Fingerprint> {
        Some(Fingerprint::of((self.caller, self.key_or_operation_id()?, self.payload.stable)))
    }

    /// Route and payload without volatile fields or free text.
    pub(super) fn route_and_essential_payload(&self) -> Fingerprint {
        Fingerprint::of((self.route, self.payload.essential))
    }
}
