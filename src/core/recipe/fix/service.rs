//! The changes that make a service deduplicate reliably. Each sets one field of the service's contract, and has a
//! sentence of advice for the user.
//!
//! Not every missing guarantee is worth advice. For example, a service may forget keys after 24 h. If every request
//! arrives within minutes, `KeepKeysForever` removes no risk, so it is left out of the fix.

use super::client::ClientChange;
use crate::model::circumstance::Circumstance;
use crate::model::contract::{InProgress, KeyRecording, Keys, Repeat, Retention, UnfinishedKey};
use crate::model::spec::{PinOptions, RunSpec, SpecParts};
use crate::model::strategy::{Jitter, Reaction};
use crate::model::{Contract, FaultPlan, SimDuration, Time};
use crate::search::extra::ordinary::slow_processing_time;
use crate::trace::OutcomeKind;

/// The least processing time that is assumed for a service without a lock. With a processing time of zero, two
/// requests could never overlap.
pub(crate) const UNLOCKED_PROCESSING_MIN: SimDuration = SimDuration::secs(2);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ServiceChange {
    HonourKeys,
    KeepKeysForever,
    /// A request locks its key, so that a second request with that key cannot run at the same time.
    LockKey,
    /// The lock on a key never expires while its request runs.
    HoldLock,
    /// The key and the effect are saved together, so that a crash cannot separate them.
    SaveAtomically,
    /// A repeat gets the first response. This prevents no duplicate, but tells the client that it has succeeded.
    ReplayResponse,
}

/// The guarantees that the run's service lacks.
pub(crate) fn missing_guarantees(run: &RunSpec) -> impl Iterator<Item = ServiceChange> {
    use ServiceChange::{HoldLock, HonourKeys, KeepKeysForever, LockKey, ReplayResponse, SaveAtomically};
    let changes = [HonourKeys, KeepKeysForever, LockKey, HoldLock, SaveAtomically, ReplayResponse].into_iter();
    changes.filter(|change| !change.is_already_made_in(run))
}

impl ServiceChange {
    fn is_already_made_in(self, run: &RunSpec) -> bool {
        let changed = run.edited(|parts| self.apply(parts));
        changed == *run
    }

    /// Whether this change is still worth making once the client follows the recipe.
    pub(super) fn removes_a_risk(self, run_with_fixed_client: &RunSpec) -> bool {
        let contract = &run_with_fixed_client.settings().contract;
        match self {
            Self::HonourKeys | Self::LockKey => true,
            Self::KeepKeysForever => contract
                .retention
                .limit()
                .is_some_and(|retention| can_outlast_retention(run_with_fixed_client, retention)),
            Self::HoldLock => can_outlast_lock(run_with_fixed_client),
            Self::SaveAtomically => {
                // If the key is saved after the effect, a crash can lose the key, and a retry takes effect again.
                let can_lose_key = contract.recorded == KeyRecording::After;
                // If the key is saved first, a crash can leave a key whose effect never happened. That does harm only
                // if the service answers a retry of this unfinished key with a success.
                let can_claim_false_success = contract.unfinished == UnfinishedKey::Success;
                can_lose_key || can_claim_false_success
            }
            // Without a replay, a client that lost a response has to report unknown. That is honest, and acceptable
            // after a fault. But some runs repeat a key without any network fault, as when the agent restarts and
            // resends. Ask for a replay only if such a run needs it to complete.
            Self::ReplayResponse => {
                let completes = |run: &RunSpec| run.simulate().is_ok_and(|trace| trace.worst() == OutcomeKind::Right);
                let faultless = without_faults(run_with_fixed_client);
                !completes(&faultless) && completes(&faultless.edited(|parts| self.apply(parts)))
            }
        }
    }

    pub(crate) const fn contract_field(self) -> &'static str {
        match self {
            Self::HonourKeys => "keys",
            Self::KeepKeysForever => "retention",
            Self::LockKey => "inProgress",
            Self::HoldLock => "lock",
            Self::SaveAtomically => "recorded",
            Self::ReplayResponse => "repeat",
        }
    }

    /// The change that puts an end to a circumstance, if the circumstance is a flaw of the service's keys.
    const fn remedy_for(circumstance: &Circumstance) -> Option<Self> {
        match circumstance {
            Circumstance::IgnoredKeys => Some(Self::HonourKeys),
            Circumstance::KeyExpiry(_) => Some(Self::KeepKeysForever),
            Circumstance::LongerTimeout(_)
            | Circumstance::NoRetry
            | Circumstance::Rewording(_)
            | Circumstance::SlowService(_)
            | Circumstance::SecondWorker(_)
            | Circumstance::SecondOperation(_)
            | Circumstance::Restart { .. }
            | Circumstance::TurnRepeats(_)
            | Circumstance::ErrorAfterEffect
            | Circumstance::Rejected
            | Circumstance::PersonDecides(_)
            | Circumstance::NoResponses => None,
        }
    }

    /// Changes the contract, and ends a circumstance that would undo the change.
    pub(crate) fn apply(self, parts: &mut SpecParts) {
        parts.circumstances.retain(|circumstance| Self::remedy_for(circumstance) != Some(self));

        let contract = &mut parts.base_scenario.contract;
        match self {
            Self::HonourKeys if !contract.stores_keys() => contract.keys = Keys::Stored,
            Self::KeepKeysForever => contract.retention = Retention::Forever,
            Self::LockKey if contract.in_progress == InProgress::BothRun => contract.in_progress = InProgress::Conflict,
            Self::HoldLock => contract.lock = Retention::Forever,
            Self::SaveAtomically => contract.recorded = KeyRecording::WithEffect,
            Self::ReplayResponse => contract.repeat = Repeat::Replay,
            // The service already has this guarantee.
            Self::HonourKeys | Self::LockKey => {}
        }
    }

    pub(crate) fn sentence(self, contract: &Contract) -> String {
        let duty = match self {
            Self::HonourKeys => "honour idempotency keys".to_owned(),
            Self::KeepKeysForever => {
                let kept = contract.retention.limit().unwrap_or_default();
                format!("keep its keys for longer than {}", kept.human())
            }
            Self::LockKey => "lock the key while its request runs".to_owned(),
            Self::HoldLock => "hold its lock on the key until the request ends".to_owned(),
            Self::SaveAtomically => "save each key atomically with its effect".to_owned(),
            Self::ReplayResponse => "replay the first response for a repeated key".to_owned(),
        };
        format!("The service must {duty}.")
    }
}

/// Whether a slow request can still be running when the lock on its key expires.
///
/// A contract has two separate settings: `in_progress` says whether the service locks keys, and `lock` says how long a
/// lock would last.
fn can_outlast_lock(run: &RunSpec) -> bool {
    let contract = &run.settings().contract;
    let Some(lock_duration) = contract.lock.limit() else { return false };

    // Slow work takes 1.5 timeouts, or the stated processing time if that is longer. But if the contract states a time
    // below the lock's, it is trusted, and even slow work ends before the lock does.
    let slow_work = slow_processing_time(run.settings());
    let longest_work = if contract.in_progress == InProgress::BothRun {
        // This service does not lock keys yet. The lock that `LockKey` adds must also cover the assumed minimum.
        slow_work.max(UNLOCKED_PROCESSING_MIN)
    } else {
        slow_work
    };
    longest_work >= lock_duration
}

/// Whether a delayed request can arrive after the service has forgotten its key.
///
/// If the agent reports after 90 s and the horizon is 10 min, a request can arrive after 11.5 min. That outlasts a
/// retention of 5 min.
fn can_outlast_retention(run_with_fixed_client: &RunSpec, retention: SimDuration) -> bool {
    // No run lasts longer than the one in which every attempt waits in vain.
    let longest_run = without_faults(run_with_fixed_client).edited(|parts| {
        // A short retention may have forced the fixed client to send only once. The goal is a client that resends, so
        // let it resend for the default period.
        ClientChange::AllowResendsFor(PinOptions::DEFAULT_KEY_LIFETIME).apply(parts);
        parts.add_circumstance(Circumstance::NoResponses);
        for strategy in parts.base_scenario.strategies_mut() {
            strategy.on_timeout = Reaction::Retry;
            strategy.on_unverified = Reaction::Retry;
            // Jitter can only shorten a backoff.
            strategy.backoff.jitter = Jitter::None;
        }
    });
    // A run with too many events to simulate counts as outlasting the retention.
    let Ok(trace) = longest_run.simulate() else { return true };
    let last_arrival = trace.end().since(Time::ZERO) + run_with_fixed_client.settings().horizon;
    last_arrival >= retention
}

fn without_faults(run: &RunSpec) -> RunSpec {
    run.edited(|parts| parts.base_scenario.fault.plan = FaultPlan::default())
}
