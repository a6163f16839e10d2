//! Which assumption a wrong run contradicts. This affects no verdict.
//!
//! A run *shows* that an assumption fails if it ends better once that assumption is made to hold. For example, a
//! duplicate shows that keys expire too soon if the same run with keys that never expire has none.

use super::AssumptionKind;
use super::witness::JudgedRun;
use crate::model::Strategy;
use crate::model::circumstance::CircumstanceKind;
use crate::model::contract::{InProgress, KeyRecording, Retention};
use crate::model::fault::{MessageDelivery, RequestDelivery};
use crate::model::spec::{KeySource, Parts, RunSpec};
use crate::model::strategy::{Attempts, OnExhausted, Reaction, SuccessCache, Verify};
use crate::search::fix::is_wrong;
use crate::trace::OutcomeKind;

impl AssumptionKind {
    /// Whether the failure of this assumption can cause the outcome. A witness may also meet another weakness.
    pub(in crate::search) const fn can_cause(self, kind: OutcomeKind) -> bool {
        match self {
            Self::NoHiddenEffect | Self::StartedOnce | Self::NoCopies | Self::NoOverlap | Self::LockHolds => {
                matches!(kind, OutcomeKind::QuietDuplicate | OutcomeKind::LoudDuplicate)
            }
            Self::ChangeIntended | Self::UniqueArguments | Self::CompletedIsTrue => {
                matches!(kind, OutcomeKind::FalseSuccess)
            }
            Self::FailedIsTrue | Self::FailedIsFinal => matches!(kind, OutcomeKind::FalseFailure),
            Self::RequestsAccepted
            | Self::SameArguments
            | Self::ResendsConnect
            | Self::OneKeySource
            | Self::PersonWaits
            | Self::RequestTime
            | Self::KeyRetention
            | Self::NoServiceCrash => is_wrong(kind),
        }
    }

    /// Whether one of its own witnesses has broken the policy.
    pub(super) fn is_broken_in(self, witness: &JudgedRun) -> bool {
        self == Self::RequestsAccepted || witness.kinds.iter().any(|kind| self.can_cause(*kind))
    }

    /// Whether the run goes wrong because this assumption does not hold in it.
    pub fn is_shown_by(self, run: &RunSpec) -> bool {
        let Ok(before) = run.simulate().map(JudgedRun::with_arguments) else { return false };
        let Some(harm) = before.kinds.iter().copied().filter(|kind| self.can_cause(*kind)).max() else { return false };

        let holding = run.flattened().with(|parts| self.enforce(parts));
        let Ok(after) = holding.simulate().map(JudgedRun::with_arguments) else { return false };
        let is_duplicate = |kind| Self::NoCopies.can_cause(kind);
        !after.kinds.iter().any(|kind| *kind == harm || (is_duplicate(*kind) && is_duplicate(harm)))
    }

    /// Changes a run so that the assumption holds, or so that the client no longer depends on it.
    fn enforce(self, parts: &mut Parts) {
        match self {
            // A run without an effect is not wrong.
            Self::RequestsAccepted => {}
            Self::NoHiddenEffect => change_strategies(parts, |strategy| {
                strategy.max_attempts = Attempts::new(1);
                strategy.transport = None;
            }),
            Self::StartedOnce => {
                remove_workers(parts);
                remove(parts, &[CircumstanceKind::Restart, CircumstanceKind::TurnRepeats]);
                change_strategies(parts, |strategy| strategy.crash = None);
            }
            Self::NoCopies => {
                let is_copied =
                    |request| matches!(request, RequestDelivery::Copied { .. } | RequestDelivery::Leased { .. });
                for fault in parts.plain.fault.plan.calls.iter_mut().filter(|fault| is_copied(fault.request)) {
                    fault.request = RequestDelivery::default();
                }
            }
            Self::SameArguments | Self::ChangeIntended => {
                remove(parts, &[CircumstanceKind::Rewording]);
                change_strategies(parts, |strategy| strategy.drift = None);
            }
            Self::UniqueArguments => parts.change_policies(|strategy, key| {
                strategy.verify = Verify::None;
                strategy.memo = SuccessCache::None;
                if *key == KeySource::Hashed {
                    *key = KeySource::HashedWithId;
                }
            }),
            Self::CompletedIsTrue => change_strategies(parts, |strategy| escalate(strategy, Reaction::Completed)),
            Self::FailedIsTrue => change_strategies(parts, |strategy| {
                let on_refused = strategy.on_refused;
                escalate(strategy, Reaction::Fail);
                strategy.on_refused = on_refused;
            }),
            Self::ResendsConnect => {
                let faults = parts.plain.fault.plan.calls.iter_mut();
                for fault in faults.filter(|fault| fault.request == RequestDelivery::Refused) {
                    fault.request = RequestDelivery::Once(MessageDelivery::Reset);
                }
            }
            Self::FailedIsFinal | Self::OneKeySource => remove_workers(parts),
            Self::PersonWaits => remove(parts, &[CircumstanceKind::PersonDecides]),
            Self::RequestTime | Self::KeyRetention => parts.plain.contract.retention = Retention::Forever,
            Self::NoOverlap => {
                parts.plain.contract.in_progress = InProgress::Conflict;
                parts.plain.contract.lock = Retention::Forever;
            }
            Self::LockHolds => parts.plain.contract.lock = Retention::Forever,
            Self::NoServiceCrash => parts.plain.contract.recorded = KeyRecording::WithEffect,
        }
    }
}

fn change_strategies(parts: &mut Parts, change: impl Fn(&mut Strategy)) {
    parts.plain.strategies_mut().for_each(change);
}

fn remove(parts: &mut Parts, kinds: &[CircumstanceKind]) {
    parts.circumstances.retain(|circumstance| !kinds.contains(&circumstance.kind()));
}

/// Leaves the first agent. The keys of the others go by position, so none of them can stay.
fn remove_workers(parts: &mut Parts) {
    let plain = &mut parts.plain;
    if plain.tasks().len() <= plain.others.len() {
        plain.others.clear();
    }
}

/// Replaces a guessed report by "unknown".
fn escalate(strategy: &mut Strategy, guess: Reaction) {
    let Strategy {
        on_refused, on_timeout, on_server_error, on_reset, on_conflict, on_unavailable, on_unverified, ..
    } = strategy;
    for reaction in [on_refused, on_timeout, on_server_error, on_reset, on_conflict, on_unavailable, on_unverified] {
        if *reaction == guess {
            *reaction = Reaction::Escalate;
        }
    }
    strategy.on_exhausted = OnExhausted::Escalate;
}
