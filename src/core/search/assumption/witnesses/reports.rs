//! Test runs in which an agent that guesses its report guesses wrong.
//!
//! A [`Witness`] is such a run: the agent with faults on some calls, which are numbered from 1 in sending order.

use super::{HIDDEN_EFFECT, MILLISECOND, NO_EFFECT, brief_processing, long_processing, slow_service, with_restart};
use crate::model::circumstance::Circumstance;
use crate::search::assumption::profile::Profile;
use crate::search::assumption::witness::Injection::{CopyAfter, ErrorBeforeEffect, LostRequest, Unavailable};
use crate::search::assumption::witness::Witness;

/// The runs in which nothing takes effect, so that a report of "completed" would be false.
pub(super) fn runs_without_effect(agent: &Profile) -> Vec<Witness> {
    let mut all = Vec::from(NO_EFFECT.map(|fault| Witness::of(agent).on_calls_from(1, fault).with_lost_lookups()));
    all.push(Witness::of(agent).with(Circumstance::Rejected));

    // A retry or a copy arrives while call 1 is being processed, and gets a 409. A client may take that for "already
    // done", but call 1 then fails.
    all.push(slow_service(agent, long_processing(agent)).on_calls_from(1, ErrorBeforeEffect));
    all.push(
        slow_service(agent, brief_processing(agent))
            .on_call(1, ErrorBeforeEffect)
            .on_call(1, CopyAfter(MILLISECOND))
            .on_calls_from(2, LostRequest),
    );
    all
}

/// The runs in which an effect is not confirmed to the client, so that a report of "failed" would be false.
pub(super) fn runs_without_confirmation(agent: &Profile) -> Vec<Witness> {
    let run = || Witness::of(agent).with_lost_lookups();
    let mut all = Vec::from(HIDDEN_EFFECT.map(|hidden| run().on_calls_from(1, hidden)));
    all.extend(HIDDEN_EFFECT.map(|hidden| run().on_call(1, hidden).on_calls_from(2, Unavailable)));
    all.push(slow_service(agent, long_processing(agent)));
    all.push(slow_service(agent, brief_processing(agent)).on_call(1, CopyAfter(MILLISECOND)));
    all.push(with_restart(Witness::of(agent), agent).on_calls_from(2, Unavailable));
    all
}
