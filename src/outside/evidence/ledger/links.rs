//! The lab lists a retry as a separate task if the request has changed. A [`LinkRule`] recognises one kind of change,
//! by comparing only the parts that such a retry keeps.
//!
//! For example, an order fails, and the client resends it to a backup URL. The route differs, but
//! `SameKeyAndPayloadOnAnyRoute` *links* the two tasks.
//!
//! A strict rule can show that two tasks are one operation. A loose one, such as `AnyTask`, shows only that they may
//! be.

use crate::evidence::{Fingerprint, Identity};

/// Which parts of two requests must be equal. Each variant describes the retry that it catches.
///
/// *Similar* requests have the same route and payload, apart from free text such as a `note`. The *caller* is known by
/// its access token. All rules ignore fields with names such as `timestamp` and `attempt`.
#[derive(Clone, Copy, Hash)]
pub(super) enum LinkRule {
    /// The retry has changed beyond recognition.
    AnyTask,
    /// Like `AnyTask`, but the retry must have no operation ID. The original may have one, so a shared fingerprint
    /// cannot express that condition. `RetryLinks` checks it instead.
    AnyTaskWithoutOperationId,
    /// The retry keeps only its `order_id`.
    SameOperationId,
    /// The retry has a new token, a new key and a reworded `note`.
    SimilarRequest,
    /// An unchanged request is resent with a new token after a 401.
    SameRouteAndPayload,
    /// The retry has a new key and a reworded `note`. Another customer's equal order does not match.
    SimilarRequestFromSameCaller,
    /// The retry has generated a value again: a UUID, or the current time in a field of any name.
    SameExceptUuids,
    /// The retry has a refreshed token, but has kept its key.
    SimilarRequestWithSameKey,
    /// The same caller sends the retry to a backup URL. It keeps its key, or else its operation ID.
    SameKeyAndPayloadOnAnyRoute,
    /// The retry keeps its key, but rewords its payload from "a book" to "one book".
    SameCallerAndKey,
}

impl LinkRule {
    pub(super) const ALL: [Self; 10] = [
        Self::AnyTask,
        Self::AnyTaskWithoutOperationId,
        Self::SameOperationId,
        Self::SimilarRequest,
        Self::SameRouteAndPayload,
        Self::SimilarRequestFromSameCaller,
        Self::SameExceptUuids,
        Self::SimilarRequestWithSameKey,
        Self::SameKeyAndPayloadOnAnyRoute,
        Self::SameCallerAndKey,
    ];

    /// A value that is equal for linked tasks. `None` if the request lacks the key or ID that this rule needs.
    pub(super) fn fingerprint(self, identity: &Identity) -> Option<Fingerprint> {
        let Identity { caller, route, endpoint, key, operation_id, payload, outline, .. } = *identity;

        let shared = match self {
            // Every task gets the same value.
            Self::AnyTask | Self::AnyTaskWithoutOperationId => Fingerprint::of(()),
            Self::SameOperationId => Fingerprint::of(operation_id?),
            // The *essential* payload is the payload without its free text.
            Self::SimilarRequest => identity.route_and_essential_payload(),
            // The *stable* payload includes the free text.
            Self::SameRouteAndPayload => Fingerprint::of((route, payload.stable)),
            Self::SimilarRequestFromSameCaller => Fingerprint::of((caller, identity.route_and_essential_payload())),
            // The *outline* covers both the route and the payload.
            Self::SameExceptUuids => Fingerprint::of((caller, outline.without_uuids)),
            Self::SimilarRequestWithSameKey => {
                // If a request has no key, the service may deduplicate it by its operation ID.
                let deduplication_key = identity.key_or_operation_id()?;
                // If it has both, both must be equal: orders 1 and 2 are two operations even under one key.
                Fingerprint::of((deduplication_key, operation_id, identity.route_and_essential_payload()))
            }
            Self::SameKeyAndPayloadOnAnyRoute => identity.caller_key_and_payload()?,
            // An equal key does not link an order with an email, or order 1 with order 2. So the operation ID and the
            // *endpoint* must be equal too. That is the route without its ids, such as `PUT /orders/ID`.
            Self::SameCallerAndKey => Fingerprint::of((caller, endpoint, operation_id, key?)),
        };
        // The fingerprints of all rules share one index, so the rule is part of the hash.
        Some(Fingerprint::of((self, shared)))
    }
}
