//! The [witnesses](super) in which a retry has other arguments.
//!
//! For example, a hashed key assumes that the arguments never change. If "March invoice" is charged, the response is
//! lost, and the model retries with "Invoice for March", the retry gets a new key and charges again.
//!
//! Arguments can change in two ways: the model rewords its call, or the strategy has a drift, such as a new timestamp.

use super::{FAULTS_THAT_HIDE_AN_EFFECT, FAULTS_THAT_PREVENT_AN_EFFECT, with_restart};
use crate::model::circumstance::Circumstance;
use crate::model::strategy::KeySource;
use crate::search::assumption::profile::AgentProfile;
use crate::search::assumption::witness::InjectedFault::{
    ErrorAfterEffect, LateRequest, LostRequest, LostResponse, ResetResponse,
};
use crate::search::assumption::witness::Witness;
use crate::search::extra::Trigger;
use crate::search::extra::ordinary::late_message_delay;

/// The runs in which the first arguments take effect unnoticed, and a retry then sends other arguments.
pub(super) fn changed_retries(profile: &AgentProfile) -> Vec<Witness> {
    let mut all = drifted_retries(profile);

    let reworded = reworded_retries(profile, Witness::of_profile(profile));
    all.extend(reworded.map(|run| with_role_in_verdict(run, profile)));

    // A `PerIntent` key never changes in the simulation. But it is not saved in a record, so the real client might
    // compute it from the arguments. Illustrate that risk by repeating the runs with a hashed key.
    if profile.strategy().repeats_intent_key() {
        let with_hashed_key = Witness::of_profile(profile).with_key(KeySource::Hashed);
        all.extend(reworded_retries(profile, with_hashed_key).map(Witness::for_illustration_only));
    }
    all
}

/// The runs in which the first calls seem to fail, so that the agent retries until its arguments drift. The service has
/// accepted those calls, but each response is lost, is reset, or is a 500.
fn drifted_retries(profile: &AgentProfile) -> Vec<Witness> {
    if profile.client.drift.is_none() {
        return Vec::new();
    }
    let mut all = Vec::new();
    for failing_call_count in call_counts_before_change(profile) {
        let run_with = |fault| Witness::of_profile(profile).with_fault_on_calls(1..=failing_call_count, fault);
        all.extend(FAULTS_THAT_HIDE_AN_EFFECT.map(run_with));
    }
    all
}

/// Decides whether a run with a reworded retry affects the verdict. It does if the user's scenario states a rewording,
/// or if the key follows the arguments, as a hashed key does. Otherwise the run is only an illustration.
fn with_role_in_verdict(run: Witness, profile: &AgentProfile) -> Witness {
    let states_rewording = profile.stated_rewording.is_some();
    let run = run.affects_verdict_if(states_rewording || profile.key_follows_arguments());

    // If the user has not asked for a rewording, the report explains why it was tried: "the key is hashed; …".
    if !states_rewording && profile.strategy().hashes_arguments() { run.reported_as(Trigger::Rewording) } else { run }
}

/// The runs in which the model has a reason to repeat its call, and does so in other words.
fn reworded_retries(profile: &AgentProfile, faultless_run: Witness) -> impl Iterator<Item = Witness> {
    let delay = late_message_delay(faultless_run.settings());
    let run = faultless_run.with_circumstance(Circumstance::Rewording(profile.rewording_or_default()));

    // The first attempt seems to fail, although it takes effect.
    let first_attempt = 1..=profile.client.requests_per_attempt();
    let faults = [LostResponse, LateRequest(delay), ErrorAfterEffect, ResetResponse];
    let mut all = Vec::from(faults.map(|fault| run.clone().with_fault_on_calls(first_attempt.clone(), fault)));

    // The agent crashes before the first response, and starts again.
    all.push(with_restart(run.clone(), profile));

    // Every attempt seems to fail, and a lookup cannot prevent the retry by finding the effect.
    all.extend(FAULTS_THAT_HIDE_AN_EFFECT.map(|fault| run.clone().with_fault_on_every_call(fault).with_lost_lookups()));
    all.into_iter()
}

/// The runs in which only a changed retry takes effect. For example, a request for $49 is lost, and the retry asks for
/// $99. The customer is charged once, but the wrong amount, so "completed" counts as a false report.
pub(super) fn only_changed_retry_takes_effect(profile: &AgentProfile) -> Vec<Witness> {
    let mut run = Witness::of_profile(profile);
    if let Some(rewording) = &profile.stated_rewording {
        run = run.with_circumstance(Circumstance::Rewording(rewording.clone()));
    }

    // The calls with the first arguments are lost, cannot connect, or get a 500, a 503 or a 429.
    let mut all = Vec::new();
    for failing_call_count in call_counts_before_change(profile) {
        all.extend(
            FAULTS_THAT_PREVENT_AN_EFFECT.map(|fault| run.clone().with_fault_on_calls(1..=failing_call_count, fault)),
        );
    }
    // The retry may also come from a restart: the first request is lost, and the agent crashes while it waits.
    all.push(with_restart(run, profile).with_fault_on_call(1, LostRequest));
    all
}

/// How many calls must fail before the agent sends other arguments? Returns the numbers to try, both for the scenario's
/// rewording and for the strategy's drift.
///
/// An attempt makes one call, or several if the SDK resends. That depends on the fault, so both cases are tried:
///
/// | The change begins with | Calls if the SDK does not resend | Calls if it resends once in each attempt |
/// |---|---|---|
/// | Attempt 2, as a rewording always does | 1 | 2 |
/// | Attempt 3 | 2 | 4 |
fn call_counts_before_change(profile: &AgentProfile) -> Vec<u32> {
    let calls_per_attempt = profile.client.requests_per_attempt();
    let mut counts = Vec::new();
    if profile.stated_rewording.is_some() {
        counts.extend([1, calls_per_attempt]);
    }
    if let Some(drift) = &profile.client.drift {
        let unchanged_attempts = drift.from_attempt.get() - 1;
        counts.extend([unchanged_attempts, unchanged_attempts * calls_per_attempt]);
    }
    // Without an SDK, both columns are equal, and would give the same runs twice.
    counts.dedup();
    counts
}
