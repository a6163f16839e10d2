//! Can the user's retry policy mistake one operation for another?
//!
//! For example, a hashed key assumes that no other operation has the same arguments. If a customer places two equal
//! orders, both get one key. The service charges only the first, but the agent reports both as "completed". Likewise,
//! if one order's request is lost, a lookup by arguments can find the other's charge.
//!
//! To test such an assumption, the safety check of `explore` simulates runs in which it is false. This file builds
//! those runs, each a [`Witness`], from the [`Profile`] (the settings) of the user's agent and service. A *call* is one
//! request, even a resend by an SDK, and calls count from 1.
//!
//! A duplicate or a false report in a witness makes the verdict "Not safe". Far-fetched runs are exempt: they are only
//! offered to the user as illustrations, and do not affect the verdict.

use super::{FAULTS_WITHOUT_EFFECT, ONE_MS, ONE_SECOND, round_trip};
use crate::model::SimDuration;
use crate::model::circumstance::Circumstance;
use crate::search::assumption::profile::Profile;
use crate::search::assumption::witness::Injection::{self, RateLimit};
use crate::search::assumption::witness::{Witness, capped_to_file_limit};
use crate::search::extra::Trigger;

pub(super) fn all(profile: &Profile) -> Vec<Witness> {
    let mut all = Vec::from(without_faults(profile));
    all.extend(FAULTS_WITHOUT_EFFECT.map(|fault| first_operation_fails(profile, fault)));

    // Lookups may lag behind the ledger, so the remaining runs wait until the other operation's effect is visible.
    // That wait counts as far-fetched if it exceeds the `horizon`, the time for which a run awaits late messages.
    let visible_at = round_trip(profile) + profile.service.lag + ONE_SECOND;
    let is_soon = visible_at <= profile.single_agent_spec.settings().horizon;
    // The first operation is made to wait by the `Retry-After` of a 429, and the second by a later start.
    all.push(first_operation_fails(profile, RateLimit(visible_at)).affects_verdict_if(is_soon));
    all.extend(
        FAULTS_WITHOUT_EFFECT
            .map(|fault| second_operation_fails(profile, visible_at, fault).affects_verdict_if(is_soon)),
    );
    all
}

/// The second operation starts long after the first, right after it, or at the same time. The earlier starts collide
/// even if the service keeps keys only briefly.
fn without_faults(profile: &Profile) -> [Witness; 3] {
    let long_after = profile.client.timeout.scaled(4, 1) + profile.service.processing;
    // With `SecondOperation`, a report begins its explanation with "the key is hashed".
    let trigger = if profile.key_source().is_hashed() { Trigger::SecondOperation } else { Trigger::Witness };
    [long_after, round_trip(profile), SimDuration::ZERO]
        .map(|at| with_second_operation(profile, at).with_report_label(trigger))
}

/// The first operation's attempt fails, and its lookup finds the effect of the second, which is call 2.
fn first_operation_fails(profile: &Profile, fault: Injection) -> Witness {
    let resends = profile.client.requests_per_attempt() - 1;
    let resends_of_call_1 = 3..3 + resends;
    with_second_operation(profile, ONE_MS).on_call(1, fault).on_calls(resends_of_call_1, fault)
}

/// The second operation's attempt fails, and its lookup finds the effect of the first, which is call 1.
fn second_operation_fails(profile: &Profile, starts_at: SimDuration, fault: Injection) -> Witness {
    let calls_of_attempt = 2..2 + profile.client.requests_per_attempt();
    with_second_operation(profile, starts_at).on_calls(calls_of_attempt, fault)
}

fn with_second_operation(profile: &Profile, starts_at: SimDuration) -> Witness {
    Witness::of(profile).with(Circumstance::SecondOperation(capped_to_file_limit(starts_at)))
}
