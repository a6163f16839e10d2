//! The [witnesses](super) in which an SDK's refused resend misleads an agent with a pinned key.
//!
//! Each witness in this file starts in the same way:
//!
//! 1. Call 1 charges, but the client does not learn that. For example, the response is lost.
//! 2. The SDK resends the request as call 2, which is refused. For example, it cannot connect.
//! 3. The harness sees only that refusal. It concludes that nothing was charged, and marks the key's record as *ready*
//!    to be sent as if for the first time.
//!
//! Three kinds of harm can follow, one for each `then_` function. Some witnesses add a second worker, which not every
//! system has, so they only illustrate a risk.

use super::{
    FAULTS_THAT_HIDE_AN_EFFECT, ONE_MS, processing_within_timeout, refusals_that_prove_no_effect, slow_service,
    with_second_worker_at,
};
use crate::model::circumstance::Circumstance;
use crate::search::assumption::profile::AgentProfile;
use crate::search::assumption::witness::InjectedFault::{self, CopyAfter};
use crate::search::assumption::witness::Witness;

/// All such witnesses. This is called only for an agent that has a pinned key and an SDK that resends.
pub(super) fn refused_resends(profile: &AgentProfile) -> Vec<Witness> {
    let mut all = Vec::new();
    for run in &unnoticed_effects_of_call_1(profile) {
        for &refusal in refusals_that_prove_no_effect(profile) {
            all.push(then_false_failure(run, refusal));
            all.extend(then_new_key(run, refusal, profile));
            all.extend(then_expired_key(run, refusal, profile));
        }
    }
    all
}

fn unnoticed_effects_of_call_1(profile: &AgentProfile) -> Vec<Witness> {
    // The response is lost, is reset, or is a 500.
    let mut all =
        Vec::from(FAULTS_THAT_HIDE_AN_EFFECT.map(|fault| Witness::of_profile(profile).with_fault_on_call(1, fault)));
    // The network copies call 1. The copy gets a 409, because the original is still being processed. The SDK sees that
    // 409 first and resends, while the original goes on to charge.
    all.push(slow_service(profile, processing_within_timeout(profile)).with_fault_on_call(1, CopyAfter(ONE_MS)));
    all
}

/// Every later call is refused, and no lookup reveals the charge, so the agent may report "failed".
fn then_false_failure(run: &Witness, refusal: InjectedFault) -> Witness {
    run.clone().with_fault_from_call(2, refusal).with_lost_lookups()
}

/// The rest of attempt 1 is refused. If the next attempt changes a material argument, the ready record gives it a new
/// key, which charges again.
fn then_new_key(run: &Witness, refusal: InjectedFault, profile: &AgentProfile) -> Vec<Witness> {
    let rewording = Circumstance::Rewording(profile.rewording_or_default());
    let mut all = Vec::new();
    for last_call in possible_last_calls_of_attempt(1, profile) {
        let refused = run.clone().with_fault_on_calls(2..=last_call, refusal);

        // Three things can change the argument:
        // 1. The strategy's own drift, if it has one. `refused` already covers that.
        // 2. The model, by rewording its retry.
        let reworded = refused.clone().with_circumstance(rewording.clone());
        // 3. A second worker that uses other words. It starts once attempt 1 is over.
        let reworded_by_worker = with_second_worker_at(reworded.clone(), profile.client.timeout + ONE_MS);
        all.extend([refused, reworded, reworded_by_worker]);
    }
    all
}

/// All attempts end in a refusal, so the record stays ready. Much later, a second worker reuses the saved key. The
/// service keeps keys only for its `retention`, so it has forgotten the key, and charges again.
fn then_expired_key(run: &Witness, refusal: InjectedFault, profile: &AgentProfile) -> Vec<Witness> {
    let Some(retention) = profile.service.retention else { return Vec::new() };
    let after_expiry = retention + profile.client.timeout;

    possible_last_calls_of_attempt(profile.client.attempts, profile)
        .into_iter()
        .map(|last_call| with_second_worker_at(run.clone().with_fault_on_calls(2..=last_call, refusal), after_expiry))
        .collect()
}

/// The calls with which an attempt can end, if all calls after call 1 are refused. For an SDK that sends up to
/// 3 requests in each attempt:
///
/// | After a refusal, the SDK | Attempt 1 | Attempt 2 |
/// |---|---|---|
/// | Stops | calls 1 and 2 | call 3 |
/// | Resends | calls 1 to 3 | calls 4 to 6 |
fn possible_last_calls_of_attempt(attempt: u32, profile: &AgentProfile) -> Vec<u32> {
    let if_sdk_stops = attempt + 1;
    let if_sdk_resends = attempt * profile.client.requests_per_attempt();
    // If the SDK sends only 2 requests, both rows end attempt 1 with call 2, so one run is enough.
    if if_sdk_resends > if_sdk_stops { vec![if_sdk_stops, if_sdk_resends] } else { vec![if_sdk_stops] }
}
