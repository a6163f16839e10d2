//! The service's storage: the ledger and the idempotency key store.
//!
//! `ServiceStore::decide` applies the contract to a request. Under the default contract, a new key runs. A known key is
//! replayed if the request has the same [fingerprint](crate::model::participants::ArgsClass), and else refused.
//!
//! A contract sets two time limits. Its *retention* is how long the service remembers a key. Its *lock* is how long an
//! unfinished request reserves its key. For example, a request crashes under a lock of 60 s, and leaves its key behind.
//! A retry after 30 s finds the request in progress, but a retry after 90 s runs as new.

pub(super) mod key_reuse;

use std::collections::BTreeMap;

use super::queue::LookupQuery;
use crate::model::contract::{Contract, InProgress, Keys, Mismatch, Repeat, Retention, UnfinishedKey};
use crate::model::participants::ArgsClasses;
use crate::model::{SimDuration, Time};
use crate::trace::{ChargeId, Key, MessageId, Refusal};

#[derive(Debug, Default)]
pub(super) struct ServiceStore {
    charges: Vec<LedgerRow>,
    /// Unused if `by_key` is set.
    keys: Vec<KeyEntry>,
    /// Replaces `keys` in a run with real clients, which can send too many keys for a linear search.
    by_key: Option<BTreeMap<Key, Vec<KeyEntry>>>,
}

/// The fields of a charge that lookups can query.
#[derive(Clone, Copy, Debug)]
pub(super) struct LedgerRow {
    /// A number shared by charges that a lookup cannot tell apart, such as all of $49.00 to `acme`. `None` for a
    /// pre-existing charge that resembles no task.
    pub(super) look_alike_id: Option<u32>,
    /// `None` for a pre-existing charge.
    pub(super) committed_at: Option<Time>,
    pub(super) key: Option<Key>,
}

impl LedgerRow {
    #[inline]
    fn is_committed_since(&self, since: Time) -> bool {
        self.committed_at.is_some_and(|at| at >= since)
    }
}

/// An idempotency key as one request stored it. If the key expires and another request runs, it has two entries.
#[derive(Clone, Copy, Debug)]
pub(super) struct KeyEntry {
    pub(super) key: Key,
    pub(super) request: MessageId,
    pub(super) args_fingerprint: u32,
    pub(super) stored_at: Time,
    pub(super) state: KeyState,
}

/// The state of the request stored under a key.
#[derive(Clone, Copy, Debug)]
pub(super) enum KeyState {
    Running {
        until: Time,
    },
    /// The key was saved first, and a crash or an error prevented the effect.
    WithoutEffect,
    Charged(ChargeId),
    /// A stored server error.
    Failed,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum StoreDecision {
    Process,
    /// Replay the stored success. It has no charge if the key was left without one.
    Replay(Option<ChargeId>),
    /// Replay the stored error.
    ReplayError,
    Refuse(Refusal),
    /// Hold the request until this time, or forever if the first request never finishes.
    WaitForKey(Option<Time>),
}

impl KeyEntry {
    /// Whether the service considers this request to be in progress.
    #[inline]
    fn is_in_progress(&self, contract: &Contract) -> bool {
        match self.state {
            KeyState::Running { .. } => true,
            KeyState::WithoutEffect => contract.unfinished == UnfinishedKey::InProgress,
            KeyState::Charged(_) | KeyState::Failed => false,
        }
    }

    /// Whether the key has outlived its retention, or its request is in progress and has outlived its lock.
    #[inline]
    fn has_expired(&self, contract: &Contract, now: Time) -> bool {
        let age = now.since(self.stored_at);
        if !contract.retention.holds(age) {
            return true;
        }
        // The test for `Forever` is only a shortcut: such a lock holds at any age.
        let has_lock_expired = contract.lock != Retention::Forever && !contract.lock.holds(age);
        has_lock_expired && self.is_in_progress(contract)
    }
}

impl ServiceStore {
    /// Prepares for the next simulated run. A store with `by_key` is never reused.
    pub(super) fn clear(&mut self) {
        self.charges.clear();
        self.keys.clear();
    }

    /// Whether anything has taken effect in this run. Pre-existing charges come first, so the last row shows that.
    pub(super) fn has_new_effect(&self) -> bool {
        self.charges.last().is_some_and(|row| row.committed_at.is_some())
    }

    /// A store that stays fast with many keys.
    pub(super) fn indexed_by_key() -> Self {
        Self { by_key: Some(BTreeMap::new()), ..Self::default() }
    }

    /// Decides how to handle a request under the contract.
    #[expect(clippy::inline_always, reason = "hot path with few callers")]
    #[inline(always)]
    pub(super) fn decide(&self, contract: &Contract, now: Time, key: Option<Key>, fingerprint: u32) -> StoreDecision {
        let known = match (key, contract.keys) {
            (None, Keys::Required) => return StoreDecision::Refuse(Refusal::KeyMissing),
            (Some(_), Keys::Refused) => return StoreDecision::Refuse(Refusal::KeysUnsupported),
            (None, _) | (_, Keys::Ignored) => None,
            (Some(key), Keys::Stored | Keys::Required) => self.unexpired_entry(contract, now, key),
        };
        let Some(known) = known else { return StoreDecision::Process };

        if known.args_fingerprint != fingerprint && contract.mismatch == Mismatch::Refuse {
            return StoreDecision::Refuse(Refusal::KeyReused);
        }
        match (known.state, contract.repeat) {
            (KeyState::Running { until }, _) => Self::decide_in_progress(contract, known, Some(until)),
            (KeyState::WithoutEffect, _) if contract.unfinished == UnfinishedKey::InProgress => {
                Self::decide_in_progress(contract, known, None)
            }
            (KeyState::Charged(charge), Repeat::Replay) => StoreDecision::Replay(Some(charge)),
            // The request had no effect, but this service treats it as finished.
            (KeyState::WithoutEffect, Repeat::Replay) => StoreDecision::Replay(None),
            (KeyState::Failed, Repeat::Replay) => StoreDecision::ReplayError,
            (KeyState::Charged(_) | KeyState::WithoutEffect | KeyState::Failed, Repeat::Conflict) => {
                StoreDecision::Refuse(Refusal::AlreadyUsed)
            }
        }
    }

    /// Decides how to handle a retry while the first request is in progress. `ends_at` is `None` if it crashed.
    #[expect(clippy::inline_always, reason = "keeps the decision in registers on the hot path")]
    #[inline(always)]
    fn decide_in_progress(contract: &Contract, known: &KeyEntry, ends_at: Option<Time>) -> StoreDecision {
        let lock_expires_at = contract.lock.limit().map(|duration| known.stored_at + duration);
        match contract.in_progress {
            InProgress::Conflict => StoreDecision::Refuse(Refusal::InProgress),
            // The retry waits until the first request finishes or its lock expires, whichever is sooner.
            InProgress::Wait => StoreDecision::WaitForKey(ends_at.into_iter().chain(lock_expires_at).min()),
            InProgress::BothRun => StoreDecision::Process,
        }
    }

    #[inline]
    fn unexpired_entry(&self, contract: &Contract, now: Time, key: Key) -> Option<&KeyEntry> {
        self.bucket(key).iter().find(|entry| entry.key == key && !entry.has_expired(contract, now))
    }

    #[inline]
    pub(super) fn commit(&mut self, row: LedgerRow) -> ChargeId {
        // An id is its index plus one, so the highest index is `u32::MAX - 1`.
        let charge = ChargeId::from_index(u32::try_from(self.charges.len()).unwrap_or(u32::MAX - 1));
        self.charges.push(row);
        charge
    }

    /// Stores a key, replacing any entry that was left without its effect.
    pub(super) fn insert_key(&mut self, entry: KeyEntry) {
        let keys = self.bucket_mut(entry.key);
        let is_left_behind = |old: &KeyEntry| old.key == entry.key && matches!(old.state, KeyState::WithoutEffect);
        keys.retain(|old| !is_left_behind(old));
        keys.push(entry);
    }

    /// Stores a request's result, updating its entry if it has one.
    #[inline]
    pub(super) fn store_result(&mut self, result: KeyEntry) {
        let keys = self.bucket_mut(result.key);
        // This is only a fast path: `update_or_insert` would give the same result.
        if keys.is_empty() {
            keys.push(result);
        } else {
            self.update_or_insert(result);
        }
    }

    /// Not inlined, so that the common case of [`Self::store_result`] is a single push.
    #[inline(never)]
    fn update_or_insert(&mut self, result: KeyEntry) {
        let keys = self.bucket_mut(result.key);
        match keys.iter_mut().find(|entry| entry.key == result.key && entry.request == result.request) {
            Some(entry) => entry.state = result.state,
            None => self.insert_key(result),
        }
    }

    /// Removes the entry that a request has stored under its key, if it has a key.
    pub(super) fn release_key(&mut self, key: Option<Key>, request: MessageId) {
        let Some(key) = key else { return };
        self.bucket_mut(key).retain(|entry| entry.request != request);
    }

    /// The number of charges visible to a read that lags by `lag`.
    pub(super) fn visible_count(&self, now: Time, lag: SimDuration) -> u32 {
        let seen = self.charges.partition_point(|row| row.committed_at.is_none_or(|at| at + lag <= now));
        u32::try_from(seen).unwrap_or(u32::MAX)
    }

    /// The matches for `query` among the first `visible_count` charges. `classes` gives the customer of each
    /// `look_alike_id`.
    pub(super) fn matching_charges(
        &self,
        classes: &ArgsClasses,
        visible_count: u32,
        query: LookupQuery,
    ) -> impl Iterator<Item = ChargeId> {
        let is_sought = move |id: &ChargeId| {
            let row = &self.charges[id.index()];
            match query {
                LookupQuery::LookAlike { look_alike_id, since } => {
                    row.look_alike_id == Some(look_alike_id) && since.is_none_or(|since| row.is_committed_since(since))
                }
                LookupQuery::Key(key) => row.key == Some(key),
                LookupQuery::Customer { customer_id } => {
                    row.look_alike_id.and_then(|look_alike_id| classes.customer(look_alike_id)) == Some(customer_id)
                }
                LookupQuery::Charge(charge) => *id == charge,
                LookupQuery::All => true,
            }
        };
        (0..visible_count).take(self.charges.len()).map(ChargeId::from_index).filter(is_sought)
    }

    /// The bucket that contains the entries for `key`, possibly among others.
    #[inline]
    fn bucket(&self, key: Key) -> &[KeyEntry] {
        match &self.by_key {
            None => &self.keys,
            Some(by_key) => indexed_bucket(by_key, key),
        }
    }

    #[inline]
    fn bucket_mut(&mut self, key: Key) -> &mut Vec<KeyEntry> {
        match &mut self.by_key {
            None => &mut self.keys,
            Some(by_key) => indexed_bucket_mut(by_key, key),
        }
    }
}

#[cold]
fn indexed_bucket(by_key: &BTreeMap<Key, Vec<KeyEntry>>, key: Key) -> &[KeyEntry] {
    by_key.get(&key).map_or(&[], Vec::as_slice)
}

#[cold]
fn indexed_bucket_mut(by_key: &mut BTreeMap<Key, Vec<KeyEntry>>, key: Key) -> &mut Vec<KeyEntry> {
    by_key.entry(key).or_default()
}
