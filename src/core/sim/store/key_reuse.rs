//! A client sends one key twice, with two different amounts. Does the service refuse the second request, replay the
//! first response, or charge again? This file tries that on an empty store, and a run's details report the result.

use super::{KeyEntry, KeyState, LedgerRow, ServiceStore, StoreDecision};
use crate::model::{ArgsId, Contract, Time};
use crate::trace::{Key, MessageId, Response};

/// The service's responses to one idempotency key used for two different amounts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct KeyReuse {
    /// The two amounts in cents, in request order.
    pub amounts_cents: [u64; 2],
    /// The response to the first request.
    pub first: Response,
    /// The response to the second request.
    pub second: Response,
    /// The resulting number of charges.
    pub charges: u32,
}

/// Requests a charge, waits for it, then requests a different amount with the same idempotency key.
pub fn key_reuse_under(contract: &Contract) -> KeyReuse {
    let mut store = ServiceStore::default();
    // The store compares only fingerprints, so any two stand for the two amounts.
    let [first, second] = [0, 1].map(|fingerprint| request_with_same_key(&mut store, contract, fingerprint));
    let charges = u32::try_from(store.charges.len()).unwrap_or(u32::MAX);
    KeyReuse { amounts_cents: [4_900, 9_900], first, second, charges }
}

/// Handles one request of [`key_reuse_under`], with no network and no processing time.
fn request_with_same_key(store: &mut ServiceStore, contract: &Contract, args_fingerprint: u32) -> Response {
    let key = Key::Intent(ArgsId::default());
    let now = Time::ZERO;
    match store.decide(contract, now, Some(key), args_fingerprint) {
        StoreDecision::Process => {
            let charge = store.commit(LedgerRow {
                look_alike_id: Some(args_fingerprint),
                committed_at: Some(now),
                key: Some(key),
            });
            if contract.stores_keys() {
                let request = MessageId::from_index(0);
                let state = KeyState::Charged(charge);
                store.insert_key(KeyEntry { key, request, args_fingerprint, stored_at: now, state });
            }
            Response::Success { charge: Some(charge), replayed: false }
        }
        StoreDecision::Replay(charge) => Response::Success { charge, replayed: true },
        StoreDecision::Refuse(refusal) => Response::Refused(refusal),
        StoreDecision::ReplayError | StoreDecision::WaitForKey(_) => Response::Error { replayed: true },
    }
}
