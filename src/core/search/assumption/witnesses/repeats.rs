//! Test runs that provoke a repeat of the operation: by a retry, a restart, another worker or a person.
//!
//! A [`Witness`] is such a run: the agent with faults on some calls, which are numbered from 1 in sending order.
//! Harm in it makes the policy unsafe if it is *ordinary*, as by default. An `unusual` one only explains "Safe, if …".

use super::{
    HIDDEN_EFFECT, MILLISECOND, NO_EFFECT, SECOND, long_processing, longest_run, slow_service, with_restart,
    with_worker,
};
use crate::model::SimDuration;
use crate::model::circumstance::Circumstance;
use crate::search::assumption::profile::Profile;
use crate::search::assumption::witness::Injection::{CopyAfter, LateRequest, LostResponse};
use crate::search::assumption::witness::Witness;
use crate::search::extra::Trigger;
use crate::search::extra::ordinary::usual_delay;

/// The runs in which a request takes effect, but the client does not learn that in time.
pub(super) fn hidden_effects(agent: &Profile) -> Vec<Witness> {
    let run = || Witness::of(agent);
    let mut all = Vec::from(HIDDEN_EFFECT.map(|hidden| run().on_call(1, hidden)));
    all.push(run().on_call(1, LateRequest(usual_delay(agent.alone.settings()))));
    all.push(slow_service(agent, long_processing(agent)));
    all.extend(HIDDEN_EFFECT.map(|hidden| run().on_calls_from(1, hidden).with_lost_lookups()));

    // The first request may be the only one that has a key, so also let the second request be the one to take effect.
    for first in NO_EFFECT {
        all.extend(
            HIDDEN_EFFECT
                .into_iter()
                .chain([CopyAfter(SECOND)])
                .map(|second| run().on_call(1, first).on_call(2, second)),
        );
    }
    all
}

/// The runs in which a restart or a second worker starts the operation again.
pub(super) fn second_starts(agent: &Profile) -> Vec<Witness> {
    let worker = with_worker(Witness::of(agent), MILLISECOND);
    vec![with_restart(Witness::of(agent), agent), worker.clone(), worker.on_call(1, LateRequest(agent.client.timeout))]
}

/// The runs with all of the scenario's agents, two of which make different keys for one operation.
pub(super) fn rival_workers(agent: &Profile) -> Vec<Witness> {
    let run = Witness::of_spec(agent.whole_run.clone());
    vec![run.clone(), run.on_call(1, LostResponse)]
}

/// The runs in which every request is late, so that a person may read the ledger before any has arrived.
pub(super) fn requests_after_person_decides(agent: &Profile) -> Vec<Witness> {
    let Some(wait) = agent.person_waits else { return Vec::new() };
    let late_by =
        |delay| Witness::of(agent).with(Circumstance::PersonDecides(wait)).on_calls_from(1, LateRequest(delay));
    let just_after_decision = longest_run(agent) + wait + SECOND;
    vec![
        // Some request can always outlast the wait, so this run must not make the policy unsafe.
        late_by(just_after_decision).unusual(),
        // The check cuts this delay to the longest that its search allows.
        late_by(SimDuration::MAX).reported_as(Trigger::LateRequests),
    ]
}
