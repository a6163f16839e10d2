//! What the service keeps: the ledger, and what it remembers of keys.

use std::collections::BTreeMap;

use super::queue::LookupQuery;
use crate::model::contract::{Contract, InProgress, Keys, Mismatch, Repeat, Retention, Unfinished};
use crate::model::participants::ArgsClasses;
use crate::model::{Span, Time};
use crate::trace::{Answer, ChargeId, Key, MessageId, Refusal};

#[derive(Debug, Default)]
pub(super) struct Store {
    charges: Vec<Row>,
    keys: Vec<Entry>,
    /// The keys in place of the list, each with its entries, where they may be very many.
    by_key: Option<BTreeMap<Key, Vec<Entry>>>,
}

/// A charge in the ledger, as far as lookups tell charges apart.
#[derive(Clone, Copy, Debug)]
pub(super) struct Row {
    /// What it looks like; none where it looks like no task's.
    pub(super) look_alike: Option<u32>,
    /// When it was committed; none where that was before the run.
    pub(super) at: Option<Time>,
    pub(super) key: Option<Key>,
}

/// A key that the service knows.
#[derive(Clone, Copy, Debug)]
pub(super) struct Entry {
    pub(super) key: Key,
    pub(super) request: MessageId,
    /// The fingerprint of that request's arguments.
    pub(super) fingerprint: u32,
    pub(super) at: Time,
    pub(super) state: State,
}

/// What the service knows of a request.
#[derive(Clone, Copy, Debug)]
pub(super) enum State {
    Running {
        until: Time,
    },
    /// The key is recorded, and the service crashed before the effect.
    Stuck,
    Charged(ChargeId),
    /// It failed, and that is stored.
    Failed,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Ruling {
    Run,
    /// Answer with the charge made before; with none where a crash left the key without one.
    Replay(Option<ChargeId>),
    /// Answer with the error made before.
    ReplayError,
    Refuse(Refusal),
    /// Look at it again then; never, where the first came to no end.
    Hold(Option<Time>),
}

impl Entry {
    /// Whether the service takes its first request to be still in progress.
    #[inline]
    fn is_in_progress(&self, contract: &Contract) -> bool {
        match self.state {
            State::Running { .. } => true,
            State::Stuck => contract.unfinished == Unfinished::InProgress,
            State::Charged(_) | State::Failed => false,
        }
    }
}

impl Store {
    pub(super) fn clear(&mut self) {
        self.charges.clear();
        self.keys.clear();
    }

    /// A store that finds one key among very many.
    pub(super) fn indexed() -> Self {
        Self { by_key: Some(BTreeMap::new()), ..Self::default() }
    }

    /// The entries among which those of a key are.
    #[inline]
    fn around(&self, key: Key) -> &[Entry] {
        match &self.by_key {
            None => &self.keys,
            Some(by_key) => found_among(by_key, key),
        }
    }

    #[inline]
    fn around_mut(&mut self, key: Key) -> &mut Vec<Entry> {
        match &mut self.by_key {
            None => &mut self.keys,
            Some(by_key) => found_among_mut(by_key, key),
        }
    }

    /// What the contract has the service do with a request.
    #[expect(clippy::inline_always, reason = "on the path of every run, and called from one or two places")]
    #[inline(always)]
    pub(super) fn rule(&self, contract: &Contract, now: Time, key: Option<Key>, fingerprint: u32) -> Ruling {
        let known = match (key, contract.keys) {
            (None, Keys::Required) => return Ruling::Refuse(Refusal::KeyMissing),
            (Some(_), Keys::Refused) => return Ruling::Refuse(Refusal::KeyNotTaken),
            (None, _) | (_, Keys::Ignored) => None,
            (Some(key), Keys::Stored | Keys::Required) => Self::known(self.around(key), contract, now, key),
        };
        let Some(known) = known else { return Ruling::Run };
        if known.fingerprint != fingerprint && contract.mismatch == Mismatch::Refuse {
            return Ruling::Refuse(Refusal::KeyReused);
        }
        match (known.state, contract.repeat) {
            (State::Running { until }, _) => Self::rule_in_progress(contract, known, Some(until)),
            (State::Stuck, _) if contract.unfinished == Unfinished::InProgress => {
                Self::rule_in_progress(contract, known, None)
            }
            (State::Charged(charge), Repeat::Replay) => Ruling::Replay(Some(charge)),
            (State::Stuck, Repeat::Replay) => Ruling::Replay(None),
            (State::Failed, Repeat::Replay) => Ruling::ReplayError,
            (State::Charged(_) | State::Stuck | State::Failed, Repeat::Conflict) => {
                Ruling::Refuse(Refusal::AlreadyUsed)
            }
        }
    }

    /// What a repeat gets while the first is in progress, until `over` if that ever ends.
    #[expect(clippy::inline_always, reason = "a ruling then stays in registers on the path of every run")]
    #[inline(always)]
    fn rule_in_progress(contract: &Contract, known: &Entry, over: Option<Time>) -> Ruling {
        // Whoever waits looks again when the first is done, or no longer keeps others out.
        let unlocked = contract.lock.limit().map(|locked| known.at + locked);
        match contract.in_progress {
            InProgress::Conflict => Ruling::Refuse(Refusal::InProgress),
            InProgress::Wait => Ruling::Hold(over.into_iter().chain(unlocked).min()),
            InProgress::BothRun => Ruling::Run,
        }
    }

    #[inline]
    fn known<'a>(entries: &'a [Entry], contract: &Contract, now: Time, key: Key) -> Option<&'a Entry> {
        entries.iter().find(|entry| {
            let age = now.since(entry.at);
            entry.key == key
                && contract.retention.holds(age)
                && (contract.lock == Retention::Forever || contract.lock.holds(age) || !entry.is_in_progress(contract))
        })
    }

    #[inline]
    pub(super) fn commit(&mut self, row: Row) -> ChargeId {
        let charge = ChargeId::from_index(u32::try_from(self.charges.len()).unwrap_or(u32::MAX - 1));
        self.charges.push(row);
        charge
    }

    /// Takes down a key with a new request, in place of one that a crash left behind.
    pub(super) fn take_down(&mut self, entry: Entry) {
        let keys = self.around_mut(entry.key);
        keys.retain(|left| left.key != entry.key || !matches!(left.state, State::Stuck));
        keys.push(entry);
    }

    /// Settles what became of a request: in its own entry, or else in a new one.
    #[inline]
    pub(super) fn settle(&mut self, settled: Entry) {
        let keys = self.around_mut(settled.key);
        keys.push(settled);
        if keys.len() > 1 {
            self.settle_last(settled.key);
        }
    }

    /// Brings the last entry together with what was known of its key. Apart, so that the first entry is written but once.
    #[inline(never)]
    fn settle_last(&mut self, key: Key) {
        let keys = self.around_mut(key);
        let Some(settled) = keys.pop() else { return };
        match keys.iter_mut().find(|entry| entry.key == key && entry.request == settled.request) {
            Some(entry) => entry.state = settled.state,
            None => self.take_down(settled),
        }
    }

    pub(super) fn forget(&mut self, key: Option<Key>, request: MessageId) {
        let Some(key) = key else { return };
        self.around_mut(key).retain(|entry| entry.request != request);
    }

    /// How many charges a read sees that sees what was there `lag` ago.
    pub(super) fn seen(&self, now: Time, lag: Span) -> u32 {
        let seen = self.charges.partition_point(|row| row.at.is_none_or(|at| at + lag <= now));
        u32::try_from(seen).unwrap_or(u32::MAX)
    }

    /// The charges that a lookup finds, in order, that sees the first so many of the ledger.
    pub(super) fn found(&self, classes: &ArgsClasses, seen: u32, query: LookupQuery) -> impl Iterator<Item = ChargeId> {
        let is_sought = move |id: &ChargeId| {
            let row = &self.charges[id.index()];
            match query {
                LookupQuery::Looks { like, since } => {
                    row.look_alike == Some(like) && since.is_none_or(|since| row.at.is_some_and(|at| at >= since))
                }
                LookupQuery::Key(key) => row.key == Some(key),
                LookupQuery::Customer(customer) => {
                    row.look_alike.and_then(|like| classes.customer(like)) == Some(customer)
                }
                LookupQuery::Charge(charge) => *id == charge,
                LookupQuery::All => true,
            }
        };
        (0..seen).take(self.charges.len()).map(ChargeId::from_index).filter(is_sought)
    }
}

#[cold]
fn found_among(by_key: &BTreeMap<Key, Vec<Entry>>, key: Key) -> &[Entry] {
    by_key.get(&key).map_or(&[], Vec::as_slice)
}

#[cold]
fn found_among_mut(by_key: &mut BTreeMap<Key, Vec<Entry>>, key: Key) -> &mut Vec<Entry> {
    by_key.entry(key).or_default()
}

/// What the service says to one key used for two different amounts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct KeyReuse {
    /// The two amounts in cents, in the order in which they are asked for.
    pub amounts_cents: [u64; 2],
    pub first: Answer,
    /// The answer to the second, with the same key and another amount.
    pub second: Answer,
    /// How many charges the ledger then holds.
    pub charges: u32,
}

/// Asks the service for a charge, then for another amount under the same key once the first is done.
pub fn key_reuse_under(contract: &Contract) -> KeyReuse {
    let mut store = Store::default();
    let key = Key::Intent(crate::model::ArgsId::default());
    let mut ask = |fingerprint| match store.rule(contract, Time::ZERO, Some(key), fingerprint) {
        Ruling::Run => {
            let charge = store.commit(Row { look_alike: Some(fingerprint), at: Some(Time::ZERO), key: Some(key) });
            if contract.stores_keys() {
                let request = MessageId::from_index(0);
                store.take_down(Entry { key, request, fingerprint, at: Time::ZERO, state: State::Charged(charge) });
            }
            Answer::Success { charge: Some(charge), replayed: false }
        }
        Ruling::Replay(charge) => Answer::Success { charge, replayed: true },
        Ruling::Refuse(refusal) => Answer::Refused(refusal),
        Ruling::ReplayError | Ruling::Hold(_) => Answer::Error { replayed: true },
    };
    let first = ask(0);
    let second = ask(1);
    let charges = u32::try_from(store.charges.len()).unwrap_or(u32::MAX);
    KeyReuse { amounts_cents: [4_900, 9_900], first, second, charges }
}
