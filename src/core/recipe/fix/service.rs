//! The changes that make a service deduplicate reliably. Each sets one field of the service's contract, and has a
//! sentence of advice for the user.
//!
//! For example, `HonourKeys` sets `keys` to `stored`, and says "The service must honour idempotency keys."

use super::client::{allow_resends, sends_stable_keys};
use super::with_client_following_recipe;
use crate::judgement::caveat;
use crate::model::circumstance::Circumstance;
use crate::model::contract::{InProgress, KeyRecording, Keys, Repeat, Retention, UnfinishedKey};
use crate::model::spec::{PinOptions, RunSpec};
use crate::model::strategy::{Jitter, Reaction};
use crate::model::{Contract, FaultPlan, Scenario, SimDuration, Time};
use crate::recipe::vendor::is_retention_guessed;
use crate::search::assumption::resends_key;
use crate::search::extra::ordinary::slow_processing_time;
use crate::trace::OutcomeKind;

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
    /// The key and the effect are saved together, so that a crash or an error cannot separate them.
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
        let changed = run.edited(|scenario| self.apply(scenario));
        changed == *run
    }

    /// Changes the contract, and removes any circumstance that would override the change, such as `keys-ignored`.
    pub(crate) fn apply(self, scenario: &mut Scenario) {
        scenario.circumstances.retain(|circumstance| Self::remedy_for(circumstance) != Some(self));

        let contract = &mut scenario.contract;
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

    pub(crate) fn sentence(self) -> String {
        format!("The service must {}.", self.duty())
    }

    /// The change as a step of the fix for `run`.
    pub(super) fn step(self, run: &RunSpec) -> String {
        // A client that sends once has to be told to add a key, unless it sends a suitable one today.
        let sends_key = run.settings().contract.keys == Keys::Ignored && sends_stable_keys(run) && resends_key(run);
        let needs_key = self == Self::HonourKeys && !sends_key;
        let key = if needs_key { " Then add a key, made from the operation ID." } else { "" };
        self.sentence() + key
    }

    /// The change as a step for the owner of the client in `run`.
    pub(crate) fn request_to_owner(self, run: &RunSpec) -> String {
        let request = match self {
            // The user may have answered "no, or not sure".
            Self::HonourKeys => "confirm or add support for idempotency keys".to_owned(),
            Self::KeepKeysForever => {
                // If the retention is only a guess, the real one may be long enough already.
                let is_guess = is_retention_guessed(&run.settings().contract);
                let verb = if is_guess { "confirm that the service keeps" } else { "keep" };
                match needed_retention(run) {
                    Some(retention) => format!(
                        "{verb} keys for at least {}, which covers the last retry and the slowest request",
                        retention.in_words()
                    ),
                    None => format!("{verb} keys until the last retry and the slowest request have arrived"),
                }
            }
            _ => self.duty().to_owned(),
        };
        format!("Ask the service's owner to {request}.")
    }

    const fn duty(self) -> &'static str {
        match self {
            Self::HonourKeys => "honour idempotency keys",
            Self::KeepKeysForever => "keep its keys long enough for the last retry and the slowest request",
            Self::LockKey => "lock the key while its request runs",
            Self::HoldLock => "hold its lock on the key until the request ends",
            Self::SaveAtomically => "save each key atomically with its effect",
            Self::ReplayResponse => "replay the first response for a repeated key",
        }
    }

    /// Whether the missing guarantee still matters once the client follows the recipe.
    ///
    /// For example, a service may forget keys after 24 h. Under ordinary faults, such as lost responses, slow work or a
    /// crash, every request may arrive within minutes. `KeepKeysForever` then removes no risk, and is not needed.
    pub(super) fn is_needed_under_ordinary_faults(self, run_with_fixed_client: &RunSpec) -> bool {
        match self {
            // Without these, a request that the network delivers twice can charge twice, whatever the client does.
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
/// If the agent reports after 90 s and the horizon is 10 min, a request can arrive after 11.5 min. That is too late for
/// a service whose retention is 5 min.
fn can_outlast_retention(run: &RunSpec) -> bool {
    let Some(retention) = run.settings().contract.retention.limit() else { return false };
    last_arrival(run).is_none_or(|arrival| arrival >= retention)
}

/// The whole number of hours or days for which keys must be kept, once the user's client follows the recipe. `None` if a run
/// has too many events to simulate.
fn needed_retention(run: &RunSpec) -> Option<SimDuration> {
    // Today's retention must not cut the client's retries short.
    let with_lasting_keys = run.edited(|scenario| {
        ServiceChange::HonourKeys.apply(scenario);
        ServiceChange::KeepKeysForever.apply(scenario);
    });
    let fixed = with_client_following_recipe(&with_lasting_keys);

    // The file's own fault may delay a request for longer than any ordinary one, before or after the client's fix.
    let duration = |run| caveat::whole_run(run).simulate().ok().map(|trace| trace.end().since(Time::ZERO));
    let stated_run = duration(&with_lasting_keys)?.max(duration(&fixed)?);
    let kept_today = run.settings().contract.retention.limit().unwrap_or_default();

    let too_short = last_arrival(&fixed)?.max(stated_run).max(kept_today);
    Some(SimDuration::hours(too_short.as_ms() / SimDuration::hours(1).as_ms() + 1).rounded_up())
}

/// How long after the first request a delayed one can arrive. `None` if the run has too many events to simulate.
fn last_arrival(run: &RunSpec) -> Option<SimDuration> {
    // No run lasts longer than the one in which every attempt waits in vain.
    let longest_run = without_faults(run).edited(|scenario| {
        // The fix may have told the client to send only once, because today's keys expire too soon. Let it resend here,
        // because the goal is a service to which resending is safe.
        allow_resends(scenario, PinOptions::DEFAULT_KEY_LIFETIME);
        scenario.add_circumstance(Circumstance::NoResponses);
        for strategy in scenario.strategies_mut() {
            // Keep retrying, so that the client uses all its attempts.
            strategy.on_timeout = Reaction::Retry;
            strategy.on_unverified = Reaction::Retry;
            // Jitter can only shorten a backoff.
            strategy.backoff.jitter = Jitter::None;
        }
    });
    Some(longest_run.simulate().ok()?.end().since(Time::ZERO) + run.settings().horizon)
}

/// Whether a slow request can still be running when the lock on its key expires.
///
/// A service *locks* a key so that two requests with that key cannot run at once. If the service has no lock yet, the
/// fix adds one, which lasts for the duration in the contract.
pub(super) fn can_outlast_lock(run: &RunSpec) -> bool {
    let contract = &run.settings().contract;
    let Some(lock_duration) = contract.lock.limit() else { return false };

    // This is the slowest work that the safety check tries.
    let slow_work = slow_processing_time(run.settings());

    // A missing lock matters only if requests overlap, and requests overlap only if they take time. So a service
    // without a lock is assumed to take some time, and its new lock has to outlast that time too.
    let lacks_lock = contract.in_progress == InProgress::BothRun;
    let longest_work = if lacks_lock { slow_work.max(UNLOCKED_PROCESSING_MIN) } else { slow_work };
    longest_work >= lock_duration
}

/// Whether it matters if the service crashes or fails between saving the key and saving the effect.
fn can_service_crash_do_harm(contract: &Contract) -> bool {
    // If the key is saved after the effect, a crash can lose the key, and a retry takes effect again.
    let can_lose_key = contract.recorded == KeyRecording::After;
    // If the key is saved first, a crash can leave a key whose effect never happened. That does harm only if the
    // service answers a retry of this unfinished key with a success.
    let can_claim_false_success = contract.unfinished == UnfinishedKey::Success;
    can_lose_key || can_claim_false_success
}

/// Whether a run without network faults completes only if the service replays its first response. For example, the
/// agent restarts and resends, and needs the replay to learn that its charge was made.
///
/// Network faults are left out, because a client that reports unknown after a lost response is honest and acceptable.
fn needs_replay_to_complete(run: &RunSpec) -> bool {
    let completes = |run: &RunSpec| run.simulate().is_ok_and(|trace| trace.worst() == OutcomeKind::Right);
    let faultless = without_faults(run);
    !completes(&faultless) && completes(&faultless.edited(|scenario| ServiceChange::ReplayResponse.apply(scenario)))
}

fn without_faults(run: &RunSpec) -> RunSpec {
    run.edited(|scenario| scenario.fault.plan = FaultPlan::default())
}
