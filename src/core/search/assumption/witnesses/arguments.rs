//! Does the user's retry policy survive a retry with other arguments?
//!
//! For example, a hashed key assumes that the arguments never change. If "March invoice" is charged, the response is
//! lost, and the model retries with "Invoice for March", the retry gets a new key and charges again.
//!
//! To test such an assumption, the safety check of `explore` simulates runs in which it is false. This file builds
//! those runs, each a [`Witness`], from the [`Profile`] (the settings) of the user's agent and service. A *call* is one
//! request, even a resend by an SDK, and calls count from 1.
//!
//! A duplicate or a false report in a witness makes the verdict "Not safe". Far-fetched runs are exempt: they are only
//! offered to the user as illustrations, and do not affect the verdict.

use super::{FAULTS_THAT_HIDE_AN_EFFECT, FAULTS_WITHOUT_EFFECT, with_restart};
use crate::model::circumstance::Circumstance;
use crate::model::spec::{KeySource, RunSpec};
use crate::search::assumption::profile::Profile;
use crate::search::assumption::witness::Injection::{
    ErrorAfterEffect, LateRequest, LostRequest, LostResponse, ResetResponse,
};
use crate::search::assumption::witness::Witness;
use crate::search::extra::Trigger;
use crate::search::extra::ordinary::usual_delay;

/// The runs in which the first arguments take effect unnoticed, and a retry then sends other arguments.
pub(super) fn changed_retries(profile: &Profile) -> Vec<Witness> {
    let mut all = Vec::new();
    // A `drift` is a change that the strategy itself makes in a later attempt, such as a new timestamp.
    if profile.client.drift.is_some() {
        for failing_call_count in call_counts_before_change(profile) {
            all.extend(
                FAULTS_THAT_HIDE_AN_EFFECT.map(|fault| Witness::of(profile).on_calls(1..=failing_call_count, fault)),
            );
        }
    }

    // Any model may reword a retry. But these runs affect the verdict only if the rewording would change the key, or if
    // the user's scenario says that the model rewords.
    let is_known_danger = profile.key_follows_arguments() || profile.stated_rewording.is_some();
    let label = label_for_reworded_runs(profile);
    for run in reworded_retries(profile, &profile.spec_of_agent_alone) {
        all.push(run.with_report_label(label).affects_verdict_if(is_known_danger));
    }

    // A `PerIntent` key is meant to be the same on all attempts, but it is not saved in a record. The real client may
    // therefore compute it from the arguments. Illustrate that risk by repeating the runs with a hashed key.
    if *profile.key_source() == KeySource::PerIntent {
        let with_hashed_key = profile.spec_of_agent_alone.with(|parts| parts.set_key(KeySource::Hashed));
        all.extend(reworded_retries(profile, &with_hashed_key).map(Witness::for_illustration_only));
    }
    all
}

/// Chooses how the output of `explore` lists the reworded runs. `Trigger::Rewording` says that the check has added "a
/// reworded retry", and blames any harm on a hashed key. `Trigger::Witness` says only "tests of its assumptions".
fn label_for_reworded_runs(profile: &Profile) -> Trigger {
    let is_added_by_check = profile.stated_rewording.is_none();
    if is_added_by_check && profile.key_source().is_hashed() { Trigger::Rewording } else { Trigger::Witness }
}

/// The runs in which the model has a reason to repeat its call, and does so in other words.
fn reworded_retries(profile: &Profile, spec: &RunSpec) -> impl Iterator<Item = Witness> {
    let run = Witness::of_spec(spec.clone()).with(Circumstance::Rewording(profile.rewording_or_default()));

    // The first attempt seems to fail, because its effect is hidden or its request is still on the way.
    let first_attempt = 1..=profile.client.requests_per_attempt();
    let faults = [LostResponse, LateRequest(usual_delay(spec.settings())), ErrorAfterEffect, ResetResponse];
    let mut all = Vec::from(faults.map(|fault| run.clone().on_calls(first_attempt.clone(), fault)));

    // The agent crashes before the first response, and starts again.
    all.push(with_restart(run.clone(), profile));

    // Every attempt seems to fail, and a lookup cannot prevent the retry by finding the effect.
    all.extend(FAULTS_THAT_HIDE_AN_EFFECT.map(|fault| run.clone().on_calls_from(1, fault).with_lost_lookups()));
    all.into_iter()
}

/// The runs in which only a changed retry takes effect. For example, a request for $49 is lost, and the retry asks for
/// $99. The customer is charged once, but the wrong amount.
pub(super) fn only_changed_retry_takes_effect(profile: &Profile) -> Vec<Witness> {
    let mut run = Witness::of(profile);
    if let Some(rewording) = &profile.stated_rewording {
        run = run.with(Circumstance::Rewording(rewording.clone()));
    }

    let mut all = Vec::new();
    for failing_call_count in call_counts_before_change(profile) {
        all.extend(FAULTS_WITHOUT_EFFECT.map(|fault| run.clone().on_calls(1..=failing_call_count, fault)));
    }
    all.push(with_restart(run, profile).on_call(1, LostRequest));
    all
}

/// The possible numbers of calls that must fail before the agent sends changed arguments.
///
/// Suppose that attempt 3 changes the arguments, so two attempts must fail first. That takes 2 calls if the SDK does
/// not resend, and 4 calls if it resends once in each attempt. An SDK resends only after some faults, so both numbers
/// are returned.
fn call_counts_before_change(profile: &Profile) -> Vec<u32> {
    let per_attempt = profile.client.requests_per_attempt();
    let mut counts = Vec::new();
    // A rewording changes the arguments after one attempt.
    if profile.stated_rewording.is_some() {
        counts.extend([1, per_attempt]);
    }
    if let Some(drift) = &profile.client.drift {
        let unchanged_attempts = drift.from_attempt.get() - 1;
        counts.extend([unchanged_attempts, unchanged_attempts * per_attempt]);
    }
    counts.dedup();
    counts
}
