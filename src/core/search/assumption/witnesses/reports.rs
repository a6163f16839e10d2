//! The [witnesses](super) that lead an agent into a false report.
//!
//! For example, an agent that reports "failed" after its last timeout assumes that nothing has taken effect. If the
//! requests arrived and only the responses were lost, that report is false.

use super::{
    FAULTS_THAT_HIDE_AN_EFFECT, FAULTS_THAT_PREVENT_AN_EFFECT, ONE_MS, longest_plausible_processing,
    longest_run_duration, processing_within_timeout, refusals_that_prove_no_effect, slow_service, with_restart,
    with_second_worker_at,
};
use crate::model::circumstance::Circumstance;
use crate::search::assumption::profile::AgentProfile;
use crate::search::assumption::witness::InjectedFault::{CopyAfter, ErrorBeforeEffect, LostRequest, Unavailable};
use crate::search::assumption::witness::Witness;

/// The runs in which nothing takes effect, so that a report of "completed" would be false.
pub(super) fn runs_without_effect(profile: &AgentProfile) -> Vec<Witness> {
    // Every call fails, and the lookups get no answer.
    let mut all = Vec::from(
        FAULTS_THAT_PREVENT_AN_EFFECT
            .map(|fault| Witness::of_profile(profile).with_fault_on_every_call(fault).with_lost_lookups()),
    );

    // The service rejects the request.
    all.push(Witness::of_profile(profile).with_circumstance(Circumstance::Rejected));

    // A retry arrives while call 1 is being processed, and gets a 409. A client may take that for "already done", but
    // call 1 then fails.
    all.push(slow_service(profile, longest_plausible_processing(profile)).with_fault_on_every_call(ErrorBeforeEffect));

    // The network copies call 1, and the copy gets the 409. Call 1 then fails, and every retry is lost.
    all.push(
        slow_service(profile, processing_within_timeout(profile))
            .with_fault_on_call(1, ErrorBeforeEffect)
            .with_fault_on_call(1, CopyAfter(ONE_MS))
            .with_fault_from_call(2, LostRequest),
    );
    all
}

/// The runs in which an effect is not confirmed to the client, so that a report of "failed" would be false.
pub(super) fn runs_without_confirmation(profile: &AgentProfile) -> Vec<Witness> {
    // No call gets a clear response. The lookups are lost too, because they would reveal the effect.
    let lost_lookups = || Witness::of_profile(profile).with_lost_lookups();
    let mut all = Vec::from(FAULTS_THAT_HIDE_AN_EFFECT.map(|fault| lost_lookups().with_fault_on_every_call(fault)));
    // Call 1 gets no clear response, the lookups are lost, and the retries get a 503.
    all.extend(
        FAULTS_THAT_HIDE_AN_EFFECT
            .map(|fault| lost_lookups().with_fault_on_call(1, fault).with_fault_from_call(2, Unavailable)),
    );

    // The attempt times out while the service is still working.
    all.push(slow_service(profile, longest_plausible_processing(profile)));
    // A copy gets a 409 while the original is being processed, and the client sees that response first.
    all.push(slow_service(profile, processing_within_timeout(profile)).with_fault_on_call(1, CopyAfter(ONE_MS)));
    // The agent crashes before the response, and gets only 503s after its restart.
    all.push(with_restart(Witness::of_profile(profile), profile).with_fault_from_call(2, Unavailable));
    all
}

/// Can a second worker make a report of "failed" false, even with a pinned key?
///
/// Suppose that the agent cannot connect, and correctly reports "failed". Its requests have had no effect, so the
/// key's record allows the operation to be sent again. A second worker does so, and the customer is charged after all.
pub(super) fn second_workers_after_failure(profile: &AgentProfile) -> Vec<Witness> {
    // Calls are numbered across both workers. All of the agent's calls must be refused, and the second worker's call
    // must succeed. The number of the agent's calls is not known in advance, so try each possibility. With up to
    // 2 attempts, and an SDK that sends up to 3 requests in each, there are four:
    //
    //                                  the SDK stops at a refusal    the SDK resends
    //   the agent makes 1 attempt      1 call                        3 calls
    //   the agent makes 2 attempts     2 calls                       2 × 3 = 6 calls
    let attempts = profile.client.attempts;
    let calls_per_attempt = profile.client.requests_per_attempt();
    let counts = [1, calls_per_attempt, attempts, attempts * calls_per_attempt];

    let mut all = Vec::new();
    for &refusal in refusals_that_prove_no_effect(profile) {
        // Lookups are lost too, because some agents report "failed" only after a lookup that gets no answer.
        let refused = counts
            .map(|calls| Witness::of_profile(profile).with_fault_on_calls(1..=calls, refusal).with_lost_lookups());
        all.extend(refused.map(|run| with_second_worker_at(run, longest_run_duration(profile))));
    }
    all
}
