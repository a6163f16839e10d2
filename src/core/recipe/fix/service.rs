//! The changes that make a service deduplicate reliably. Each has one sentence and one effect.

use crate::model::Contract;
use crate::model::circumstance::CircumstanceKind;
use crate::model::contract::{InProgress, KeyRecording, Keys, Retention};
use crate::model::spec::{Parts, RunSpec};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ServiceChange {
    HonourKeys,
    KeepKeys,
    LockKey,
    HoldLock,
    SaveAtomically,
}

/// The guarantees that the run's service lacks.
pub(super) fn lacking(run: &RunSpec) -> impl Iterator<Item = ServiceChange> {
    use ServiceChange::{HoldLock, HonourKeys, KeepKeys, LockKey, SaveAtomically};
    let changes = [HonourKeys, KeepKeys, LockKey, HoldLock, SaveAtomically].into_iter();
    changes.filter(|change| run.with(|parts| change.apply(parts)) != *run)
}

impl ServiceChange {
    /// Changes the contract, and ends a circumstance that would undo the change.
    pub(super) fn apply(self, parts: &mut Parts) {
        let ended = match self {
            Self::HonourKeys => Some(CircumstanceKind::IgnoredKeys),
            Self::KeepKeys => Some(CircumstanceKind::KeyExpiry),
            Self::LockKey | Self::HoldLock | Self::SaveAtomically => None,
        };
        parts.circumstances.retain(|circumstance| Some(circumstance.kind()) != ended);

        let contract = &mut parts.plain.contract;
        match self {
            Self::HonourKeys if !contract.stores_keys() => contract.keys = Keys::Stored,
            Self::KeepKeys => contract.retention = Retention::Forever,
            Self::LockKey if contract.in_progress == InProgress::BothRun => contract.in_progress = InProgress::Conflict,
            Self::HoldLock => contract.lock = Retention::Forever,
            Self::SaveAtomically => contract.recorded = KeyRecording::WithEffect,
            Self::HonourKeys | Self::LockKey => {}
        }
    }

    pub(super) fn sentence(self, contract: &Contract) -> String {
        let duty = match self {
            Self::HonourKeys => "honour idempotency keys".to_owned(),
            Self::KeepKeys => {
                let kept = contract.retention.limit().unwrap_or_default();
                format!("keep its keys, which now expire after {}", kept.human())
            }
            Self::LockKey => "lock the key while its request runs".to_owned(),
            Self::HoldLock => "hold its lock on the key until the request ends".to_owned(),
            Self::SaveAtomically => "save each key atomically with its effect".to_owned(),
        };
        format!("The service must {duty}.")
    }
}
