//! Can a refused connection mislead an agent with a pinned key?
//!
//! A request that cannot connect has had no effect. So the harness marks the record as *ready*, and treats the next
//! attempt as if it were the first:
//!
//! - With the same material arguments, the attempt reuses the saved key, however old that key is.
//! - If a material argument has changed, the attempt gets a new key.
//!
//! This file builds the witnesses for two dangers. Calls count from 1.
//!
//! - [`second_workers_after_failure`]: the agent reports "failed", and another worker then carries out the operation.
//! - [`refused_resends`]: a request charges, and only the SDK's resend of it is refused.
//!
//! Not every system has a second worker, so a run with one never changes the verdict of `explore`. It only
//! illustrates what could go wrong.

use super::{
    FAULTS_THAT_HIDE_AN_EFFECT, ONE_MS, ONE_SECOND, longest_run_duration, processing_within_timeout, slow_service,
    with_second_worker_at,
};
use crate::model::circumstance::Circumstance;
use crate::search::assumption::profile::AgentProfile;
use crate::search::assumption::witness::InjectedFault::{self, CopyAfter, RateLimit, RefusedConnection};
use crate::search::assumption::witness::Witness;

/// The agent is refused until it reports "failed". A second worker then finds the record ready and succeeds, which
/// makes that report false.
pub(super) fn second_workers_after_failure(profile: &AgentProfile) -> Vec<Witness> {
    // Calls are numbered across both workers. All of the agent's calls must be refused, and the second worker's call
    // must succeed. The number of the agent's calls is not known in advance, so try each possibility. With up to
    // 2 attempts, and an SDK that sends up to 3 requests in each, there are four:
    //
    //                                  the SDK stops at a refusal    the SDK resends
    //   the agent makes 1 attempt      1 call                        3 calls
    //   the agent makes 2 attempts     2 calls                       2 × 3 = 6 calls
    let counts = [1, profile.client.requests_per_attempt(), profile.client.attempts, calls_in_all_attempts(profile)];
    let mut all = Vec::new();
    for &refusal in trusted_refusals(profile) {
        // Lookups are lost too, because some agents report "failed" only after a lookup that gets no answer.
        let refused = counts
            .map(|calls| Witness::of_profile(profile).with_fault_on_calls(1..=calls, refusal).with_lost_lookups());
        all.extend(refused.map(|run| with_second_worker_at(run, longest_run_duration(profile))));
    }
    all
}

/// Call 1 takes effect unnoticed, and the SDK's resend is refused. The SDK passes on only that refusal, so the record
/// is ready for a first send, despite the charge. That can do harm in three ways, one for each `then_` function.
pub(super) fn refused_resends(profile: &AgentProfile) -> Vec<Witness> {
    let mut unnoticed_effects =
        Vec::from(FAULTS_THAT_HIDE_AN_EFFECT.map(|fault| Witness::of_profile(profile).with_fault_on_call(1, fault)));
    // An effect can also go unnoticed if the network copies call 1. The copy gets a 409, because the original is still
    // being processed. The SDK sees that 409 first and resends, while the original goes on to charge.
    unnoticed_effects
        .push(slow_service(profile, processing_within_timeout(profile)).with_fault_on_call(1, CopyAfter(ONE_MS)));

    let mut all = Vec::new();
    for run in &unnoticed_effects {
        for &refusal in trusted_refusals(profile) {
            all.push(then_false_failure(run, refusal));
            all.extend(then_new_key(run, refusal, profile));
            all.extend(then_expired_key(run, refusal, profile));
        }
    }
    all
}

/// Every later call is refused, and no lookup reveals the charge, so the agent may report "failed".
fn then_false_failure(run: &Witness, refusal: InjectedFault) -> Witness {
    run.clone().with_fault_from_call(2, refusal).with_lost_lookups()
}

/// The rest of attempt 1 is refused. If the next attempt changes a material argument, it gets a new key, and charges
/// again.
fn then_new_key(run: &Witness, refusal: InjectedFault, profile: &AgentProfile) -> Vec<Witness> {
    let rewording = Circumstance::Rewording(profile.rewording_or_default());
    let mut all = Vec::new();
    // Attempt 1 ends with call 2 if the SDK stops at a refusal. Otherwise, it ends with the SDK's last resend.
    for last_call in fewest_and_most(2, profile.client.requests_per_attempt()) {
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

    // For example, with 2 attempts, and an SDK that sends up to 3 requests in each:
    //
    //                                attempt 1    attempt 2    calls to refuse
    //   the SDK stops at a refusal   calls 1-2    call 3       2-3
    //   the SDK resends              calls 1-3    calls 4-6    2-6
    //
    // In the first row, each attempt has one refused call. The `+ 1` is call 1, which took effect.
    let calls_if_sdk_stops = profile.client.attempts + 1;
    fewest_and_most(calls_if_sdk_stops, calls_in_all_attempts(profile))
        .map(|last_call| with_second_worker_at(run.clone().with_fault_on_calls(2..=last_call, refusal), after_expiry))
        .collect()
}

/// The refusals that make a record ready.
///
/// A 429 normally counts as an unclear result. But a harness that *sends once*, because its service takes no keys,
/// cannot retry after an unclear result. Every rate limit would need a person, so that harness treats a 429 as proof
/// that nothing took effect.
fn trusted_refusals(profile: &AgentProfile) -> &'static [InjectedFault] {
    if profile.sends_once() { &[RefusedConnection, RateLimit(ONE_SECOND)] } else { &[RefusedConnection] }
}

fn calls_in_all_attempts(profile: &AgentProfile) -> u32 {
    profile.client.attempts * profile.client.requests_per_attempt()
}

/// Both numbers of calls, or only `fewest` if `most` is no larger.
fn fewest_and_most(fewest: u32, most: u32) -> impl Iterator<Item = u32> {
    std::iter::once(fewest).chain((most > fewest).then_some(most))
}
