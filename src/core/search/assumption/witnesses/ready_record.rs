//! Test runs in which a refused connection makes a pinned key's record *ready*: the record concludes that nothing has
//! taken effect, and lets anyone send the operation as if it were new.
//!
//! A [`Witness`] is such a run: the agent with faults on some calls, which are numbered from 1 in sending order.
//! Each resend by an SDK is a call of its own. Some SDKs resend after a refusal and some do not, so both are tried.

use super::{HIDDEN_EFFECT, MILLISECOND, SECOND, brief_processing, longest_run, slow_service, with_worker};
use crate::model::circumstance::Circumstance;
use crate::search::assumption::profile::Profile;
use crate::search::assumption::witness::Injection::{self, CopyAfter, RateLimit, RefusedConnection};
use crate::search::assumption::witness::Witness;

/// The runs in which the agent is refused until it reports "failed", and a later worker makes that report false.
pub(super) fn workers_after_failure(agent: &Profile) -> Vec<Witness> {
    // The agent may give up after one attempt or after all, each with or without the SDK's resends.
    let counts = [1, agent.client.requests_per_attempt(), agent.client.attempts, calls_in_all_attempts(agent)];
    let mut all = Vec::new();
    for &refusal in proofs_of_no_effect(agent) {
        let refused = counts.map(|calls| Witness::of(agent).on_calls(1..=calls, refusal).with_lost_lookups());
        all.extend(refused.map(|run| with_worker(run, longest_run(agent))));
    }
    all
}

/// The runs in which call 1 takes effect unnoticed, and the SDK's resend is refused. The SDK passes on only that
/// refusal, so the record of the pinned key wrongly says that the attempt had no effect.
pub(super) fn refused_resends(agent: &Profile) -> Vec<Witness> {
    let mut unnoticed_effects = Vec::from(HIDDEN_EFFECT.map(|hidden| Witness::of(agent).on_call(1, hidden)));
    unnoticed_effects.push(slow_service(agent, brief_processing(agent)).on_call(1, CopyAfter(MILLISECOND)));

    let rewording = Circumstance::Rewording(agent.rewording_or_default());

    let mut all = Vec::new();
    for run in &unnoticed_effects {
        for &refusal in proofs_of_no_effect(agent) {
            // Every later call is refused, so the agent may falsely report "failed".
            all.push(run.clone().on_calls_from(2, refusal).with_lost_lookups());
            all.extend(then_new_key(run, refusal, &rewording, agent));
            all.extend(then_expired_key(run, refusal, agent));
        }
    }
    all
}

/// The rest of attempt 1 is refused. If the next call has other arguments, the ready record may give it a new key.
fn then_new_key(
    run: &Witness,
    refusal: Injection,
    rewording: &Circumstance,
    agent: &Profile,
) -> impl Iterator<Item = Witness> {
    range_ends(2, agent.client.requests_per_attempt()).flat_map(move |last_call| {
        let refused = run.clone().on_calls(2..=last_call, refusal);
        let reworded = refused.clone().with(rewording.clone());
        let reworded_with_worker = with_worker(reworded.clone(), agent.client.timeout + MILLISECOND);
        [refused, reworded, reworded_with_worker]
    })
}

/// All attempts end in a refusal, so the record is left ready, and treats its key as unused. A much later worker
/// therefore sends that key, although the service has forgotten it by then.
fn then_expired_key(run: &Witness, refusal: Injection, agent: &Profile) -> Vec<Witness> {
    let Some(retention) = agent.service.retention else { return Vec::new() };
    // If the SDK stops at a refusal, attempt 1 makes calls 1 and 2, attempt 2 makes call 3, and so on.
    let fewest_calls = agent.client.attempts + 1;
    range_ends(fewest_calls, calls_in_all_attempts(agent))
        .map(|last_call| with_worker(run.clone().on_calls(2..=last_call, refusal), retention + agent.client.timeout))
        .collect()
}

/// The refusals that a pinned key's record takes as proof of no effect. A harness *sends once* if it knows that the
/// service takes no keys, and then a 429 counts too.
fn proofs_of_no_effect(agent: &Profile) -> &'static [Injection] {
    if agent.sends_once() { &[RefusedConnection, RateLimit(SECOND)] } else { &[RefusedConnection] }
}

fn calls_in_all_attempts(agent: &Profile) -> u32 {
    agent.client.attempts * agent.client.requests_per_attempt()
}

/// The two ends of a range, or only `first` if `last` is not above it.
fn range_ends(first: u32, last: u32) -> impl Iterator<Item = u32> {
    std::iter::once(first).chain((last > first).then_some(last))
}
