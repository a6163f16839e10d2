//! The changes that make a service deduplicate reliably. Each has one sentence and one effect.

use crate::model::Contract;
use crate::model::contract::{InProgress, KeyRecording, Keys, Retention};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ServiceChange {
    HonourKeys,
    KeepKeys,
    LockKey,
    HoldLock,
    SaveAtomically,
}

/// The guarantees that a contract lacks.
pub(super) fn lacking(contract: &Contract) -> impl Iterator<Item = ServiceChange> {
    use ServiceChange::{HoldLock, HonourKeys, KeepKeys, LockKey, SaveAtomically};
    [HonourKeys, KeepKeys, LockKey, HoldLock, SaveAtomically].into_iter().filter(|change| {
        let mut changed = contract.clone();
        change.apply(&mut changed);
        changed != *contract
    })
}

impl ServiceChange {
    pub(super) fn apply(self, contract: &mut Contract) {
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
