//! Test runs in which a retry has other arguments than the first attempt.
//!
//! A [`Witness`] is such a run: the agent with faults on some calls, which are numbered from 1 in sending order.
//! Harm in it makes the policy unsafe if it is *ordinary*, as by default. An `unusual` one only explains "Safe, if …".

use super::{HIDDEN_EFFECT, NO_EFFECT, with_restart};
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
pub(super) fn changed_retries(agent: &Profile) -> Vec<Witness> {
    let mut all = Vec::new();
    // A `drift` is a change that the strategy itself makes in a later attempt, such as a new timestamp.
    if agent.client.drift.is_some() {
        for calls in calls_before_change(agent) {
            all.extend(HIDDEN_EFFECT.map(|hidden| Witness::of(agent).on_calls(1..=calls, hidden)));
        }
    }

    // Harm from a rewording makes the policy unsafe only if the scenario gives a reason to expect it: it states a
    // rewording, or it gives other arguments another key.
    let is_expected = agent.key_follows_arguments() || agent.stated_rewording.is_some();
    let trigger = rewording_trigger(agent);
    all.extend(reworded_retries(agent, &agent.alone).map(|run| run.reported_as(trigger).ordinary_if(is_expected)));

    // A scenario does not say whether its `per-intent` key is computed from the arguments. Show what happens if it is.
    if *agent.key_source() == KeySource::PerIntent {
        let hashing = agent.alone.with(|parts| parts.set_key(KeySource::Hashed));
        all.extend(reworded_retries(agent, &hashing).map(Witness::unusual));
    }
    all
}

/// How a report labels the reworded runs. For a hashed key, it says that the check has added "a reworded retry". If the
/// scenario states a rewording, the check has added nothing, so the runs keep the general label.
fn rewording_trigger(agent: &Profile) -> Trigger {
    let is_added_by_check = agent.stated_rewording.is_none();
    if agent.key_source().is_hashed() && is_added_by_check { Trigger::Rewording } else { Trigger::Witness }
}

/// The runs in which the model repeats its call in other words, after a fault or a restart.
fn reworded_retries(agent: &Profile, spec: &RunSpec) -> impl Iterator<Item = Witness> {
    let run = Witness::of_spec(spec.clone()).with(Circumstance::Rewording(agent.rewording_or_default()));
    let first_attempt = 1..=agent.client.requests_per_attempt();
    let late = LateRequest(usual_delay(spec.settings()));

    let mut all = Vec::from(
        [LostResponse, late, ErrorAfterEffect, ResetResponse]
            .map(|fault| run.clone().on_calls(first_attempt.clone(), fault)),
    );
    all.push(with_restart(run.clone(), agent));
    all.extend(HIDDEN_EFFECT.map(|hidden| run.clone().on_calls_from(1, hidden).with_lost_lookups()));
    all.into_iter()
}

/// The runs in which only a changed retry takes effect.
pub(super) fn changed_first_effects(agent: &Profile) -> Vec<Witness> {
    let mut run = Witness::of(agent);
    if let Some(rewording) = &agent.stated_rewording {
        run = run.with(Circumstance::Rewording(rewording.clone()));
    }

    let mut all = Vec::new();
    for calls in calls_before_change(agent) {
        all.extend(NO_EFFECT.map(|fault| run.clone().on_calls(1..=calls, fault)));
    }
    all.push(with_restart(run, agent).on_call(1, LostRequest));
    all
}

/// How many calls may be sent before the arguments change: the count without any resend by an SDK, and with all of
/// them. If attempt 3 changes the arguments and the SDK resends once, the counts are 2 and 4.
fn calls_before_change(agent: &Profile) -> Vec<u32> {
    let per_attempt = agent.client.requests_per_attempt();
    let mut counts = Vec::new();
    // A rewording changes the arguments after one attempt.
    if agent.stated_rewording.is_some() {
        counts.extend([1, per_attempt]);
    }
    if let Some(drift) = &agent.client.drift {
        let unchanged_attempts = drift.from_attempt.get() - 1;
        counts.extend([unchanged_attempts, unchanged_attempts * per_attempt]);
    }
    counts.dedup();
    counts
}
