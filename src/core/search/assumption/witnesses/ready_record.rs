//! Can a refused connection mislead an agent with a pinned key?
//!
//! A request that cannot connect has had no effect. So the harness marks the record as *ready*: the operation may be
//! sent as if it were new. That can rest on two assumptions:
//!
//! 1. If the agent then reports "failed", no *second worker* (another agent with the same operation and record) carries
//!    the operation out later, which would make that report false.
//! 2. The refused request was not an SDK's resend of a request that had already charged.
//!
//! To test such an assumption, the safety check of `explore` simulates runs in which it is false. This file builds
//! those runs, each a [`Witness`], from the [`Profile`] (the settings) of the user's agent and service. A *call* is one
//! request, even a resend by an SDK, and calls count from 1.
//!
//! A duplicate or a false report in a witness makes the verdict "Not safe". The exception is a run with a second
//! worker. Not every system has one, so that run is only offered to the user as an illustration.

use super::{
    FAULTS_THAT_HIDE_AN_EFFECT, ONE_MS, ONE_SECOND, longest_run_duration, processing_within_timeout, slow_service,
    with_second_worker_at,
};
use crate::model::circumstance::Circumstance;
use crate::search::assumption::profile::Profile;
use crate::search::assumption::witness::Injection::{self, CopyAfter, RateLimit, RefusedConnection};
use crate::search::assumption::witness::Witness;

/// Breaks assumption 1: the agent is refused until it reports "failed", and a second worker then succeeds.
pub(super) fn workers_after_failure(profile: &Profile) -> Vec<Witness> {
    // All of the agent's calls must be refused, but not the worker's. The agent may give up after one attempt or after
    // all, and its SDK may or may not resend after a refusal, so try each number of calls.
    let counts = [1, profile.client.requests_per_attempt(), profile.client.attempts, calls_in_all_attempts(profile)];
    let mut all = Vec::new();
    for &refusal in proofs_of_no_effect(profile) {
        // Lookups are lost too, because some agents report "failed" only after a lookup that gets no answer.
        let refused = counts.map(|calls| Witness::of(profile).on_calls(1..=calls, refusal).with_lost_lookups());
        all.extend(refused.map(|run| with_second_worker_at(run, longest_run_duration(profile))));
    }
    all
}

/// Breaks assumption 2: call 1 takes effect unnoticed, and the SDK's resend is refused. The SDK passes on only that
/// refusal, so the record is ready despite the charge. That can do harm in three ways, one for each `then_` function.
pub(super) fn refused_resends(profile: &Profile) -> Vec<Witness> {
    let mut unnoticed_effects =
        Vec::from(FAULTS_THAT_HIDE_AN_EFFECT.map(|fault| Witness::of(profile).on_call(1, fault)));
    // The network copies call 1, and the copy gets a 409 because the original is still being processed. The SDK sees
    // that 409 first and resends, while the original goes on to charge.
    unnoticed_effects.push(slow_service(profile, processing_within_timeout(profile)).on_call(1, CopyAfter(ONE_MS)));

    let rewording = Circumstance::Rewording(profile.rewording_or_default());

    let mut all = Vec::new();
    for run in &unnoticed_effects {
        for &refusal in proofs_of_no_effect(profile) {
            all.push(then_false_failure(run, refusal));
            all.extend(then_new_key(run, refusal, &rewording, profile));
            all.extend(then_expired_key(run, refusal, profile));
        }
    }
    all
}

/// Every later call is refused, and no lookup reveals the charge, so the agent may report "failed".
fn then_false_failure(run: &Witness, refusal: Injection) -> Witness {
    run.clone().on_calls_from(2, refusal).with_lost_lookups()
}

/// The rest of attempt 1 is refused. If the next call has other arguments, the ready record may give it a new key.
fn then_new_key(
    run: &Witness,
    refusal: Injection,
    rewording: &Circumstance,
    profile: &Profile,
) -> impl Iterator<Item = Witness> {
    // The SDK either stops at the first refusal, which is call 2, or uses all its resends.
    range_ends(2, profile.client.requests_per_attempt()).flat_map(move |last_call| {
        let refused = run.clone().on_calls(2..=last_call, refusal);
        let reworded = refused.clone().with(rewording.clone());
        let reworded_with_worker = with_second_worker_at(reworded.clone(), profile.client.timeout + ONE_MS);
        [refused, reworded, reworded_with_worker]
    })
}

/// All attempts end in a refusal, so the record is left ready, and treats its key as unused. A much later worker
/// therefore sends that key, although the service has forgotten it by then.
fn then_expired_key(run: &Witness, refusal: Injection, profile: &Profile) -> Vec<Witness> {
    let Some(retention) = profile.service.retention else { return Vec::new() };
    // If the SDK stops at a refusal, attempt 1 makes calls 1 and 2, attempt 2 makes call 3, and so on.
    let fewest_calls = profile.client.attempts + 1;
    range_ends(fewest_calls, calls_in_all_attempts(profile))
        .map(|last_call| {
            with_second_worker_at(run.clone().on_calls(2..=last_call, refusal), retention + profile.client.timeout)
        })
        .collect()
}

/// The refusals that a pinned key's record takes as proof of no effect. A harness *sends once* if it knows that the
/// service takes no keys, and then a 429 counts too.
fn proofs_of_no_effect(profile: &Profile) -> &'static [Injection] {
    if profile.sends_once() { &[RefusedConnection, RateLimit(ONE_SECOND)] } else { &[RefusedConnection] }
}

fn calls_in_all_attempts(profile: &Profile) -> u32 {
    profile.client.attempts * profile.client.requests_per_attempt()
}

/// The two ends of a range, or only `first` if `last` is not above it.
fn range_ends(first: u32, last: u32) -> impl Iterator<Item = u32> {
    std::iter::once(first).chain((last > first).then_some(last))
}
