//! When the service's stored keys and locks expire. No event marks an expiry, so it is computed from the contract.
//!
//! A service *locks* a key while it processes the request, and *stores* the key with the result. For example, a request
//! arrives at 00:02 at a service whose locks last 10 s, so its lock is due to expire at 00:12. If the request commits
//! at 00:05, that expiry is cancelled. With a retention of 60 s, the stored key then expires at 01:02, because
//! retention counts from the arrival.

use std::collections::BTreeMap;

use crate::model::Time;
use crate::model::contract::{Contract, KeyRecording, Retention, StoredOutcomes, UnfinishedKey};
use crate::trace::event::{Event, EventKind, Key, MessageId, Payload};
use crate::trace::log::TraceLog;

/// Something that expires in the key store.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Expiry {
    /// A stored idempotency key.
    Key(Key),
    /// The lock held by this request.
    Lock(MessageId),
}

#[derive(Clone, Debug, Default)]
pub(in crate::trace) struct Expiries {
    /// Past and future expiries, in time order.
    pub(in crate::trace) in_order: Vec<(Time, Expiry)>,
    stored: BTreeMap<Key, StoredKey>,
    /// For each request that has taken a lock and not released it.
    locked_until: BTreeMap<MessageId, Time>,
}

#[derive(Clone, Copy, Debug)]
struct StoredKey {
    by_request: MessageId,
    until: Time,
}

impl Expiries {
    /// Tracks when the service will forget a stored key, and when an unfinished request's lock on its key will expire.
    pub(super) fn record(&mut self, log: &TraceLog, event: &Event, contract: &Contract) {
        let at = event.at;
        match event.what {
            EventKind::Began { request, .. } => self.take_lock(log, at, request, contract),
            EventKind::Committed { request, .. } => {
                self.release_lock(at, request);
                self.store_key(log, at, request, contract);
            }
            EventKind::Failed { request, replayed } => {
                self.release_lock(at, request);
                // Replaying an error does not extend the retention.
                if replayed {
                    return;
                }
                if contract.stores == StoredOutcomes::Everything || contract.keeps_key_on_error() {
                    self.store_key(log, at, request, contract);
                } else if contract.loses_key_on_error() {
                    self.cancel_key(log, request);
                }
            }
            EventKind::ServiceCrashed { request, key_recorded } => {
                if contract.recorded == KeyRecording::After {
                    self.cancel_key(log, request);
                }
                // If the service treats the key that a crash left behind as still in progress, the key stays locked.
                if key_recorded && contract.unfinished == UnfinishedKey::InProgress {
                    self.take_lock(log, at, request, contract);
                } else {
                    self.release_lock(at, request);
                }
            }
            _ => {}
        }
    }

    /// Schedules the expiry of a request's key, unless the key is already stored.
    fn store_key(&mut self, log: &TraceLog, now: Time, by_request: MessageId, contract: &Contract) {
        let Retention::For(retention) = contract.retention else { return };
        let request = log.message(by_request);
        let Payload::Request { key: Some(key), .. } = request.payload else { return };
        if !contract.stores_keys() || self.stored.get(&key).is_some_and(|stored| now < stored.until) {
            return;
        }

        // A request normally arrives before the service acts on it. If the trace shows no such arrival, use `now`.
        let arrived_at = request.arrives_at().unwrap_or(now).min(now);
        let expires_at = arrived_at + retention;
        self.stored.insert(key, StoredKey { by_request, until: expires_at });
        self.schedule(expires_at, Expiry::Key(key));
    }

    /// Cancels the expiry that a request's commit has scheduled, because the service did not go on to save the key.
    fn cancel_key(&mut self, log: &TraceLog, request: MessageId) {
        let Payload::Request { key: Some(key), .. } = log.message(request).payload else { return };
        if let Some(&StoredKey { by_request, until }) = self.stored.get(&key)
            && by_request == request
        {
            self.stored.remove(&key);
            self.in_order.retain(|entry| *entry != (until, Expiry::Key(key)));
        }
    }

    /// Schedules the expiry of a request's lock, unless the request already holds a lock.
    fn take_lock(&mut self, log: &TraceLog, now: Time, request: MessageId, contract: &Contract) {
        let Retention::For(lock_duration) = contract.lock else { return };
        let has_key = matches!(log.message(request).payload, Payload::Request { key: Some(_), .. });
        if has_key && contract.locks_keys() && !self.locked_until.contains_key(&request) {
            let expires_at = now + lock_duration;
            self.locked_until.insert(request, expires_at);
            self.schedule(expires_at, Expiry::Lock(request));
        }
    }

    /// Cancels the expiry of a request's lock, unless the lock has already expired.
    fn release_lock(&mut self, now: Time, request: MessageId) {
        let Some(expires_at) = self.locked_until.remove(&request) else { return };
        if now <= expires_at {
            self.in_order.retain(|(_, expiry)| *expiry != Expiry::Lock(request));
        }
    }

    fn schedule(&mut self, at: Time, expiry: Expiry) {
        let previous = self.in_order.iter().rposition(|(other_at, _)| *other_at <= at);
        self.in_order.insert(previous.map_or(0, |index| index + 1), (at, expiry));
    }
}
