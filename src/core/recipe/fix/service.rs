//! The changes that make a service deduplicate reliably. Each has one sentence and one effect.

use super::client::ClientChange;
use crate::model::circumstance::Circumstance;
use crate::model::contract::{InProgress, KeyRecording, Keys, Repeat, Retention, UnfinishedKey};
use crate::model::spec::{Parts, Pin, RunSpec};
use crate::model::strategy::{Jitter, Reaction};
use crate::model::{Contract, FaultPlan, SimDuration, Time};
use crate::search::extra::ordinary::slow_processing;
use crate::trace::OutcomeKind;

/// The least processing time that is assumed for a service without a lock. Otherwise two requests could never overlap.
pub(crate) const OVERLAP: SimDuration = SimDuration::secs(2);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ServiceChange {
    HonourKeys,
    KeepKeys,
    LockKey,
    HoldLock,
    SaveAtomically,
    /// It prevents no duplicate. But without it, a client that lost a response cannot complete.
    ReplayResponse,
}

/// The guarantees that the run's service lacks.
pub(crate) fn lacking(run: &RunSpec) -> impl Iterator<Item = ServiceChange> {
    use ServiceChange::{HoldLock, HonourKeys, KeepKeys, LockKey, ReplayResponse, SaveAtomically};
    let changes = [HonourKeys, KeepKeys, LockKey, HoldLock, SaveAtomically, ReplayResponse].into_iter();
    changes.filter(|change| run.with(|parts| change.apply(parts)) != *run)
}

/// Whether a delayed request can arrive after the first key has expired. Messages can arrive until the `horizon` after
/// the last report, so a run of 90 s with a horizon of 10 min outlasts a retention of 5 min.
fn outlasts(fixed: &RunSpec, retention: SimDuration) -> bool {
    // No run lasts longer than the one in which every attempt waits in vain.
    let longest = without_faults(fixed).with(|parts| {
        ClientChange::Resend(Pin::KEY_LIFETIME).apply(parts);
        parts.add(Circumstance::NoResponses);
        for strategy in parts.plain.strategies_mut() {
            strategy.on_timeout = Reaction::Retry;
            strategy.on_unverified = Reaction::Retry;
            strategy.backoff.jitter = Jitter::None;
        }
    });
    // A run with too many events to simulate counts as outlasting the retention.
    longest.simulate().ok().is_none_or(|run| run.end().since(Time::ZERO) + fixed.settings().horizon >= retention)
}

fn without_faults(run: &RunSpec) -> RunSpec {
    run.with(|parts| parts.plain.fault.plan = FaultPlan::default())
}

impl ServiceChange {
    /// Whether a fault can turn the lack of this guarantee into harm, although the client follows the recipe.
    /// `fixed` is the run with that client.
    pub(super) fn removes_a_risk(self, fixed: &RunSpec) -> bool {
        let contract = &fixed.settings().contract;
        match self {
            Self::HonourKeys | Self::LockKey => true,
            Self::KeepKeys => contract.retention.limit().is_some_and(|retention| outlasts(fixed, retention)),
            Self::HoldLock => {
                let assumed = if contract.in_progress == InProgress::BothRun { OVERLAP } else { SimDuration::ZERO };
                !contract.lock.holds(slow_processing(fixed.settings()).max(assumed))
            }
            // A crash can leave an effect without its key (`After`), or a key without its effect. The second does harm
            // only if the service answers a retry of that key with a success.
            Self::SaveAtomically => {
                contract.recorded == KeyRecording::After || contract.unfinished == UnfinishedKey::Success
            }
            // This counts only if the client needs the replay to complete even without a fault.
            Self::ReplayResponse => {
                let completes = |run: &RunSpec| run.simulate().is_ok_and(|run| run.worst() == OutcomeKind::Right);
                let faultless = without_faults(fixed);
                !completes(&faultless) && completes(&faultless.with(|parts| self.apply(parts)))
            }
        }
    }

    /// The field of a contract that it sets.
    pub(crate) const fn field(self) -> &'static str {
        match self {
            Self::HonourKeys => "keys",
            Self::KeepKeys => "retention",
            Self::LockKey => "inProgress",
            Self::HoldLock => "lock",
            Self::SaveAtomically => "recorded",
            Self::ReplayResponse => "repeat",
        }
    }

    /// The change that puts an end to a circumstance, if the circumstance is a flaw of the service's keys.
    const fn that_ends(circumstance: &Circumstance) -> Option<Self> {
        match circumstance {
            Circumstance::IgnoredKeys => Some(Self::HonourKeys),
            Circumstance::KeyExpiry(_) => Some(Self::KeepKeys),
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
    pub(crate) fn apply(self, parts: &mut Parts) {
        parts.circumstances.retain(|circumstance| Self::that_ends(circumstance) != Some(self));

        let contract = &mut parts.plain.contract;
        match self {
            Self::HonourKeys if !contract.stores_keys() => contract.keys = Keys::Stored,
            Self::KeepKeys => contract.retention = Retention::Forever,
            Self::LockKey if contract.in_progress == InProgress::BothRun => contract.in_progress = InProgress::Conflict,
            Self::HoldLock => contract.lock = Retention::Forever,
            Self::SaveAtomically => contract.recorded = KeyRecording::WithEffect,
            Self::ReplayResponse => contract.repeat = Repeat::Replay,
            Self::HonourKeys | Self::LockKey => {}
        }
    }

    pub(crate) fn sentence(self, contract: &Contract) -> String {
        let duty = match self {
            Self::HonourKeys => "honour idempotency keys".to_owned(),
            Self::KeepKeys => {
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
