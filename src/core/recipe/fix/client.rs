//! The user's client has charged twice or reported falsely. Which parts of the recipe should it be told to adopt?
//!
//! Every part is a candidate, and [`without_no_ops`] discards those that would change no setting. For example,
//! `verify-then-retry` is advised to `PinKey` and to `DropLookupByArguments`. `naive-retry` has no lookup to drop.
//!
//! The candidates depend on the key's [lifetime](crate::recipe#terms). Resends must end at least one timeout before the
//! service forgets the key. With a timeout of 30 s:
//!
//! | The service keeps keys | Lifetime | The client |
//! |---|---|---|
//! | for 5 min | 5 min - 30 s | resends the key, and reports unknown after the lifetime |
//! | for 20 s, or not at all | 0 s | sends once, because a resend could take effect again |
//!
//! [`SendOnceReason`] has the other cases in which the client sends once.

mod apply;
mod change;

use super::guess::GuessedReportFix;
use super::person;
use super::send_once::SendOnceReason;
use crate::model::spec::{PinOptions, RunSpec};
use crate::model::{SimDuration, Time};
use crate::recipe::lifetime;
use crate::search::assumption::resends_key;
pub(super) use apply::allow_resends;
pub(crate) use change::ClientChange;

/// The least timeout that is advised for a service which is too slow for the client's own timeout.
const LONG_TIMEOUT: SimDuration = SimDuration::secs(120);

/// The changes to advise for this one run: each part of the recipe that an agent lacks.
fn missing_recipe_parts(spec: &RunSpec) -> Vec<ClientChange> {
    // The timeout must allow for a request without faults. If the service needs 45 s, 30 s is raised to 120 s.
    let timeout_change = needed_timeout(spec).map(ClientChange::RaiseTimeout);
    // The lifetime depends on the timeout, so raise the timeout first.
    let with_timeout = with_changes(spec, timeout_change.as_slice());

    let mut changes = if SendOnceReason::of(&with_timeout).is_some() {
        recipe_for_sending_once(&with_timeout)
    } else {
        recipe_for_resending(&with_timeout)
    };
    changes.extend(timeout_change);

    // In some runs, a person answers "unknown" by looking in the ledger. That person must first wait for the slowest
    // request. Otherwise they may find nothing while the request is in flight, and have the operation run again.
    let person_checks_ledger = spec.person_wait_time().is_some();
    if person_checks_ledger {
        let longer_wait = person::wait_time_for_this_run(&with_changes(spec, &changes));
        changes.extend(longer_wait.map(ClientChange::LetPersonWait));
    }
    changes
}

/// The changes with which the client survives all the faults that `explore` tries, and not only this run's fault.
pub(super) fn recipe_for_all_faults(spec: &RunSpec) -> Vec<ClientChange> {
    let mut changes = missing_recipe_parts(spec);

    // `explore` also tries a failed connection, after which even a pinned key accepts new arguments.
    changes.extend(without_no_ops(spec, vec![ClientChange::KeepArguments]));

    // `explore` may delay a request for longer than this run does. If so, replace the person's wait with a longer one.
    if let Some(wait) = person::wait_time_for_all_faults(&with_changes(spec, &changes)) {
        changes.retain(|change| !matches!(change, ClientChange::LetPersonWait(_)));
        changes.push(ClientChange::LetPersonWait(wait));
    }
    changes
}

/// The recipe for a service that keeps keys long enough for a resend.
fn recipe_for_resending(spec: &RunSpec) -> Vec<ClientChange> {
    use ClientChange::{EscalateAfterLastAttempt, StopRetryingRefusal, TreatRewordingAsRetry};
    let mut candidates = pinning_and_lifetime(spec);
    // If only free text changes, such as a description, resend the saved call instead of asking a person.
    candidates.push(TreatRewordingAsRetry);
    // Even with the same key, an SDK's last error can hide that its first try took effect.
    candidates.push(change_for_sdk(&with_changes(spec, &candidates)));
    candidates.extend(changes_for_honest_reports(spec, &candidates));

    // Retrying a request that the service has refused only wastes attempts. That is too minor to raise with a client
    // whose keys already work, so mention it only to a client that has to change its keys anyway.
    if !sends_stable_keys(spec) {
        candidates.push(StopRetryingRefusal);
    }
    candidates.push(EscalateAfterLastAttempt);
    without_no_ops(spec, candidates)
}

/// Pins the key, and stops its resends before the service forgets it. Even the default lifetime is a step of its own,
/// unless it makes no difference: keys never expire, and the run ends sooner.
fn pinning_and_lifetime(spec: &RunSpec) -> Vec<ClientChange> {
    use ClientChange::{PinKey, ShortenKeyLifetime};
    let longest = lifetime::longest_safe_resend_period(spec);
    if spec.agent_ids().all(|agent| spec.key_source_of(agent).pin_options().is_some()) {
        return Vec::from_iter(longest.map(ShortenKeyLifetime));
    }

    let usual = PinOptions::DEFAULT_KEY_LIFETIME;
    if longest.is_none() && spec.simulate().is_ok_and(|trace| trace.end() < Time::ZERO + usual) {
        return vec![PinKey(usual)];
    }
    vec![PinKey(SimDuration::MAX), ShortenKeyLifetime(longest.unwrap_or(usual).min(usual))]
}

/// The parts of the recipe that the safety check does not insist on: a full margin, and no retries in an SDK.
pub(super) fn limits_on_resending(spec: &RunSpec) -> Vec<ClientChange> {
    let mut candidates = vec![change_for_sdk(spec)];
    candidates.extend(lifetime::longest_safe_resend_period(spec).map(ClientChange::ShortenKeyLifetime));
    without_no_ops(spec, candidates)
}

/// The harness takes over the SDK's retries only if it resends one key.
fn change_for_sdk(spec: &RunSpec) -> ClientChange {
    if sends_stable_keys(spec) && resends_key(spec) {
        ClientChange::MoveSdkRetriesToHarness
    } else {
        ClientChange::TurnOffSdkRetries
    }
}

/// The recipe for a service to which no resend is safe.
pub(super) fn recipe_for_sending_once(spec: &RunSpec) -> Vec<ClientChange> {
    use ClientChange::{DropLookupByKey, EscalateAfterLastAttempt, SendOnce, TurnOffSdkRetries};
    let mut candidates = vec![
        // This pins the key with a lifetime of zero, so the harness does not resend.
        SendOnce,
        // An SDK would still resend on its own.
        TurnOffSdkRetries,
        // The service may not have the key, so a lookup by key can miss the effect.
        DropLookupByKey,
    ];
    candidates.extend(changes_for_honest_reports(spec, &candidates));
    candidates.push(EscalateAfterLastAttempt);
    without_no_ops(spec, candidates)
}

/// The changes that prevent false reports, apart from the report after the last attempt.
fn changes_for_honest_reports(spec: &RunSpec, earlier_changes: &[ClientChange]) -> Vec<ClientChange> {
    // A cache or a lookup that compares arguments mistakes a second, equal order for the first. The client then reports
    // "completed" for an order that never took effect.
    let mut changes = vec![ClientChange::DropArgumentCache, ClientChange::DropLookupByArguments];

    // A client that reports "completed" after a timeout is guessing. It should retry instead, or report unknown if no
    // retry can help. That depends on the earlier changes: after `SendOnce`, for example, there is no retry.
    let spec_so_far = with_changes(spec, earlier_changes);
    changes.extend(GuessedReportFix::candidates_for(&spec_so_far).map(ClientChange::StopGuessing));

    // A failed lookup proves nothing, so report unknown. A refused request must not be reported as "completed".
    changes.extend([ClientChange::EscalateFailedLookup, ClientChange::ReportRefusalAsFailed]);
    changes
}

/// Keeps the changes that alter a setting, once the earlier changes are made.
fn without_no_ops(spec: &RunSpec, mut changes: Vec<ClientChange>) -> Vec<ClientChange> {
    let mut changed_spec = spec.clone();
    changes.retain(|change| {
        let next = changed_spec.edited(|scenario| change.apply(scenario));
        let alters_spec = next != changed_spec;
        changed_spec = next;
        alters_spec
    });
    changes
}

/// A copy of the spec with these changes, made in order.
fn with_changes(spec: &RunSpec, changes: &[ClientChange]) -> RunSpec {
    spec.edited(|scenario| {
        for change in changes {
            change.apply(scenario);
        }
    })
}

/// Whether each agent sends the same key with every attempt, with or without a record.
pub(crate) fn sends_stable_keys(spec: &RunSpec) -> bool {
    spec.agent_ids().all(|agent| {
        let strategy = spec.strategy_of(agent);
        strategy.key.is_stable() && !strategy.hashes_arguments()
    })
}

/// The timeout to advise. `None` if every agent waits long enough for a request without faults.
fn needed_timeout(spec: &RunSpec) -> Option<SimDuration> {
    let processing = spec.settings().contract.processing;
    let latency = spec.settings().network.latency;
    let round_trip = processing + latency + latency;
    // A file cannot state a timeout above `MAX`, so no timeout would help with a longer round trip.
    if round_trip > SimDuration::MAX {
        return None;
    }

    // An SDK's own timeout does not matter, because every fix turns off its retries.
    let times_out = spec.settings().all_agent_settings().any(|(_, strategy, _)| strategy.timeout < round_trip);
    if !times_out {
        return None;
    }

    // With a short latency, 45 s of work gets a timeout of 120 s, and 100 s of work gets 200 s.
    let twice_the_work = processing + processing;
    let advised = LONG_TIMEOUT.max(twice_the_work).max(round_trip);
    Some(advised.min(SimDuration::MAX))
}
