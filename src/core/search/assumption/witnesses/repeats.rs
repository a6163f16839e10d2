//! Does the user's retry policy survive a repeat of the operation: by a retry, a restart, another worker or a person?
//!
//! For example, a naive retry assumes that a request without a response had no effect. If the first request charges and
//! its response is lost, the retry charges again.
//!
//! To test such an assumption, the safety check of `explore` simulates runs in which it is false. This file builds
//! those runs, each a [`Witness`], from the [`Profile`] (the settings) of the user's agent and service. A *call* is one
//! request, even a resend by an SDK, and calls count from 1.
//!
//! A duplicate or a false report in a witness makes the verdict "Not safe". Far-fetched runs are exempt: they are only
//! offered to the user as illustrations, and do not affect the verdict.

use super::{
    FAULTS_THAT_HIDE_AN_EFFECT, FAULTS_WITHOUT_EFFECT, ONE_MS, ONE_SECOND, longest_plausible_processing,
    longest_run_duration, slow_service, with_restart, with_second_worker_at,
};
use crate::model::SimDuration;
use crate::model::circumstance::Circumstance;
use crate::search::assumption::profile::Profile;
use crate::search::assumption::witness::Injection::{CopyAfter, LateRequest, LostResponse};
use crate::search::assumption::witness::Witness;
use crate::search::extra::Trigger;
use crate::search::extra::ordinary::usual_delay;

/// The check shortens a witness's delays to its own limit, so this value stands for that limit.
const LONGEST_SEARCHED_DELAY: SimDuration = SimDuration::MAX;

/// The runs in which a request takes effect, but the client does not learn that in time.
pub(super) fn hidden_effects(profile: &Profile) -> Vec<Witness> {
    let run = || Witness::of(profile);

    // Call 1 gets no clear response, arrives late, or is processed slowly.
    let mut all = Vec::from(FAULTS_THAT_HIDE_AN_EFFECT.map(|fault| run().on_call(1, fault)));
    all.push(run().on_call(1, LateRequest(usual_delay(profile.single_agent_spec.settings()))));
    all.push(slow_service(profile, longest_plausible_processing(profile)));

    // No call gets a clear response, and a lookup cannot prevent the retry by finding the effect.
    all.extend(FAULTS_THAT_HIDE_AN_EFFECT.map(|fault| run().on_calls_from(1, fault).with_lost_lookups()));

    // Some SDKs leave the key out of their resends. So also let call 1 fail, so that call 2 is such a resend, and then
    // provoke a repeat of call 2.
    for first_fault in FAULTS_WITHOUT_EFFECT {
        let second_faults = FAULTS_THAT_HIDE_AN_EFFECT.into_iter().chain([CopyAfter(ONE_SECOND)]);
        all.extend(second_faults.map(|second_fault| run().on_call(1, first_fault).on_call(2, second_fault)));
    }
    all
}

/// The runs in which a restart or a second worker starts the operation again.
pub(super) fn second_starts(profile: &Profile) -> Vec<Witness> {
    let restart = with_restart(Witness::of(profile), profile);
    let two_workers = with_second_worker_at(Witness::of(profile), ONE_MS);
    let second_worker_overtakes = two_workers.clone().on_call(1, LateRequest(profile.client.timeout));
    vec![restart, two_workers, second_worker_overtakes]
}

/// The runs with all of the scenario's agents. It is called only if two of them make different keys for one operation.
pub(super) fn rival_workers(profile: &Profile) -> Vec<Witness> {
    let run = Witness::of_spec(profile.spec_with_all_agents.clone());
    vec![run.clone(), run.on_call(1, LostResponse)]
}

/// The runs in which every request is late. The agent reports "unknown", and a person waits, say, 1 h. They find no
/// charge in the ledger and have the operation run again, and then the late requests arrive.
pub(super) fn requests_after_person_decides(profile: &Profile) -> Vec<Witness> {
    let Some(wait) = profile.person_waits else { return Vec::new() };
    let late_by =
        |delay| Witness::of(profile).with(Circumstance::PersonDecides(wait)).on_calls_from(1, LateRequest(delay));

    // This delay is chosen to outlast the wait, however long that is. Waiting longer would never help, so this run
    // serves only as an illustration.
    let outlasts_any_wait = late_by(longest_run_duration(profile) + wait + ONE_SECOND).for_illustration_only();
    // This is the fair test: it fails only if the person waits too briefly for the delays that `explore` searches.
    let within_search = late_by(LONGEST_SEARCHED_DELAY).with_report_label(Trigger::LateRequests);
    vec![outlasts_any_wait, within_search]
}
