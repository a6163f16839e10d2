//! The service lacks a guarantee. Does that still matter once the client follows the recipe?
//!
//! For example, a service may forget keys after 24 h. Under ordinary faults, such as lost responses, slow work or a
//! crash, every request may arrive within minutes. `KeepKeysForever` then removes no risk, and is not needed.

use super::{ServiceChange, UNLOCKED_PROCESSING_MIN};
use crate::model::circumstance::Circumstance;
use crate::model::contract::{InProgress, KeyRecording, UnfinishedKey};
use crate::model::spec::{PinOptions, RunSpec};
use crate::model::strategy::{Jitter, Reaction};
use crate::model::{Contract, FaultPlan, Time};
use crate::recipe::fix::client::ClientChange;
use crate::search::extra::ordinary::slow_processing_time;
use crate::trace::OutcomeKind;

impl ServiceChange {
    pub(in crate::recipe::fix) fn is_needed_under_ordinary_faults(self, run_with_fixed_client: &RunSpec) -> bool {
        match self {
            Self::HonourKeys | Self::LockKey => true,
            Self::KeepKeysForever => can_outlast_retention(run_with_fixed_client),
            Self::HoldLock => can_outlast_lock(run_with_fixed_client),
            Self::SaveAtomically => can_service_crash_do_harm(&run_with_fixed_client.settings().contract),
            Self::ReplayResponse => needs_replay_to_complete(run_with_fixed_client),
        }
    }
}

/// Whether a delayed request can arrive after the service has forgotten its key.
///
/// If the agent reports after 90 s and the horizon is 10 min, a request can arrive after 11.5 min. That outlasts a
/// retention of 5 min.
fn can_outlast_retention(run: &RunSpec) -> bool {
    let Some(retention) = run.settings().contract.retention.limit() else { return false };

    // No run lasts longer than the one in which every attempt waits in vain.
    let longest_run = without_faults(run).edited(|parts| {
        // If keys expire too soon for a safe retry, the client's fix was `ClientChange::SendOnce`. Undo that, because
        // the goal is a service to which the client can resend.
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
    let last_arrival = trace.end().since(Time::ZERO) + run.settings().horizon;
    last_arrival >= retention
}

/// Whether a slow request can still be running when the lock on its key expires.
///
/// For example, with a timeout of 30 s and a lock of 10 s:
///
/// | The contract's processing time | [`slow_processing_time`] returns | Outlasts the lock |
/// |---|---|---|
/// | 0 s, which means unstated | 45 s, or 1.5 timeouts | Yes |
/// | 5 s | Just under 10 s, because work that is stated to fit in the lock is trusted to do so | No |
/// | 60 s | 60 s | Yes |
fn can_outlast_lock(run: &RunSpec) -> bool {
    let contract = &run.settings().contract;
    let Some(lock_duration) = contract.lock.limit() else { return false };

    if slow_processing_time(run.settings()) >= lock_duration {
        return true;
    }

    // A service without a lock is assumed to work for at least 2 s, because instant requests could never overlap and
    // reveal that flaw. `lock_duration` then applies to the lock that `LockKey` will add, which must cover those 2 s.
    // So a lock of 1 s is too short for such a service, whatever its processing time.
    let has_no_lock_yet = contract.in_progress == InProgress::BothRun;
    has_no_lock_yet && UNLOCKED_PROCESSING_MIN >= lock_duration
}

/// Whether it matters if the service crashes between saving the key and saving the effect.
fn can_service_crash_do_harm(contract: &Contract) -> bool {
    // If the key is saved after the effect, a crash can lose the key, and a retry takes effect again.
    let can_lose_key = contract.recorded == KeyRecording::After;
    // If the key is saved first, a crash can leave a key whose effect never happened. That does harm only if the
    // service answers a retry of this unfinished key with a success.
    let can_claim_false_success = contract.unfinished == UnfinishedKey::Success;
    can_lose_key || can_claim_false_success
}

/// Whether the run needs a replayed response even without a network fault, as when the agent restarts and resends.
///
/// A lost response is no reason to ask for replays. The client then reports unknown, which is honest and acceptable.
fn needs_replay_to_complete(run: &RunSpec) -> bool {
    let completes = |run: &RunSpec| run.simulate().is_ok_and(|trace| trace.worst() == OutcomeKind::Right);
    let faultless = without_faults(run);
    !completes(&faultless) && completes(&faultless.edited(|parts| ServiceChange::ReplayResponse.apply(parts)))
}

fn without_faults(run: &RunSpec) -> RunSpec {
    run.edited(|parts| parts.base_scenario.fault.plan = FaultPlan::default())
}
