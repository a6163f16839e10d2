//! The changes that make a service deduplicate reliably. Each sets one field of the service's contract, and has a
//! sentence of advice for the user.
//!
//! For example, `HonourKeys` sets `keys` to `stored`, and says "The service must honour idempotency keys."

mod need;

use crate::model::circumstance::Circumstance;
use crate::model::contract::{InProgress, KeyRecording, Keys, Repeat, Retention};
use crate::model::spec::{RunSpec, SpecParts};
use crate::model::{Contract, SimDuration};

/// The least processing time that is assumed for a service that does not lock a key while its request runs. With a
/// processing time of zero, two requests could never overlap.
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

    /// Changes the contract, and removes any circumstance that would override the change, such as `keys-ignored`.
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
