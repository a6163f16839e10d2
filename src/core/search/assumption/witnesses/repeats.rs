//! The [witnesses](super) in which a retry, a restart, another worker or a person repeats the operation.
//!
//! For example, a naive retry assumes that a request without a response had no effect. If the first request charges and
//! its response is lost, the retry charges again.

use super::{
    FAULTS_THAT_HIDE_AN_EFFECT, FAULTS_THAT_PREVENT_AN_EFFECT, ONE_MS, ONE_SECOND, longest_plausible_processing,
    longest_run_duration, slow_service, with_restart, with_second_worker_at,
};
use crate::model::SimDuration;
use crate::model::circumstance::Circumstance;
use crate::search::assumption::profile::AgentProfile;
use crate::search::assumption::witness::InjectedFault::{CopyAfter, LateRequest, LostResponse};
use crate::search::assumption::witness::Witness;
use crate::search::extra::Trigger;
use crate::search::extra::ordinary::late_message_delay;

/// The runs in which a request takes effect, but the client does not learn that in time.
pub(super) fn hidden_effects(profile: &AgentProfile) -> Vec<Witness> {
    let run = || Witness::of_profile(profile);

    // The response to call 1 is lost, is reset, or is a 500.
    let mut all = Vec::from(FAULTS_THAT_HIDE_AN_EFFECT.map(|fault| run().with_fault_on_call(1, fault)));

    // Call 1 arrives late, or is processed slowly.
    let delay = late_message_delay(profile.spec_of_agent_alone.settings());
    all.push(run().with_fault_on_call(1, LateRequest(delay)));
    all.push(slow_service(profile, longest_plausible_processing(profile)));

    // No call gets a clear response, and a lookup cannot prevent the retry by finding the effect.
    all.extend(FAULTS_THAT_HIDE_AN_EFFECT.map(|fault| run().with_fault_on_every_call(fault).with_lost_lookups()));

    all.extend(repeated_resends(profile));
    all
}

/// The runs that expose an SDK which leaves the key out of its resends.
fn repeated_resends(profile: &AgentProfile) -> Vec<Witness> {
    let mut all = Vec::new();
    // Call 1 has no effect, for example because it is lost. The SDK resends the request as call 2, without the key.
    for first_fault in FAULTS_THAT_PREVENT_AN_EFFECT {
        // Call 2 takes effect. It is repeated, because it gets no clear response or because the network copies it.
        for second_fault in FAULTS_THAT_HIDE_AN_EFFECT.into_iter().chain([CopyAfter(ONE_SECOND)]) {
            let run = Witness::of_profile(profile).with_fault_on_call(1, first_fault);
            all.push(run.with_fault_on_call(2, second_fault));
        }
    }
    all
}

/// The runs in which a restart or a second worker starts the operation again. Only the restart affects the verdict.
pub(super) fn second_starts(profile: &AgentProfile) -> Vec<Witness> {
    let restart = with_restart(Witness::of_profile(profile), profile);
    let two_workers = with_second_worker_at(Witness::of_profile(profile), ONE_MS);
    let second_worker_overtakes = two_workers.clone().with_fault_on_call(1, LateRequest(profile.client.timeout));
    vec![restart, two_workers, second_worker_overtakes]
}

/// The runs with all of the scenario's agents. It is called only if two of them make different keys for one operation.
pub(super) fn workers_with_different_keys(profile: &AgentProfile) -> Vec<Witness> {
    let run = Witness::of_spec(profile.spec_with_all_agents.clone());
    vec![run.clone(), run.with_fault_on_call(1, LostResponse)]
}

/// The runs in which every request is late. The agent reports "unknown", and a person waits, say, 1 h. They find no
/// charge in the ledger and have the operation run again, and then the late requests arrive.
pub(super) fn requests_after_person_decides(profile: &AgentProfile) -> Vec<Witness> {
    let Some(wait) = profile.person_wait_time else { return Vec::new() };
    let late_by = |delay| {
        Witness::of_profile(profile)
            .with_circumstance(Circumstance::PersonDecides(wait))
            .with_fault_on_every_call(LateRequest(delay))
    };

    // These requests are timed to arrive just after the person has decided, however long the person waits. No policy
    // could pass such a test, so the run is only an illustration.
    let just_after_decision = late_by(longest_run_duration(profile) + wait + ONE_SECOND).for_illustration_only();

    // The safety check shortens this delay to the longest that it searches. A policy can therefore pass if the person
    // waits longer. The output of `explore` calls this run "every request being late".
    let as_late_as_search_allows = late_by(SimDuration::MAX).reported_as(Trigger::LateRequests);
    vec![just_after_decision, as_late_as_search_allows]
}
