//! Test runs with two operations that have the same arguments, so that one may be mistaken for the other.
//!
//! A [`Witness`] is such a run: the agent with faults on some calls, which are numbered from 1 in sending order.
//! Each resend by an SDK is a call of its own.

use super::{MILLISECOND, NO_EFFECT, SECOND, round_trip};
use crate::model::SimDuration;
use crate::model::circumstance::Circumstance;
use crate::search::assumption::profile::Profile;
use crate::search::assumption::witness::Injection::{self, RateLimit};
use crate::search::assumption::witness::{Witness, capped};
use crate::search::extra::Trigger;

pub(super) fn all(agent: &Profile) -> Vec<Witness> {
    let mut all = Vec::from(without_faults(agent));
    all.extend(NO_EFFECT.map(|fault| first_operation_fails(agent, fault)));

    // Lookups may lag behind the ledger, so the remaining runs wait until the other operation's effect is visible.
    // Their harm counts against the policy (is *ordinary*) only if that wait is within the `horizon`, for which a run
    // awaits late messages.
    let visible_at = round_trip(agent) + agent.service.lag + SECOND;
    let is_soon = visible_at <= agent.alone.settings().horizon;
    all.push(first_operation_fails(agent, RateLimit(visible_at)).ordinary_if(is_soon));
    all.extend(NO_EFFECT.map(|fault| second_operation_fails(agent, visible_at, fault).ordinary_if(is_soon)));
    all
}

/// The second operation starts long after the first, right after it, or at the same time. The earlier starts find a key
/// that the service keeps only briefly.
fn without_faults(agent: &Profile) -> [Witness; 3] {
    let long_after = agent.client.timeout.scaled(4, 1) + agent.service.processing;
    // With `SecondOperation`, a report begins its explanation with "the key is hashed".
    let trigger = if agent.key_source().is_hashed() { Trigger::SecondOperation } else { Trigger::Witness };
    [long_after, round_trip(agent), SimDuration::ZERO].map(|at| with_second_operation(agent, at).reported_as(trigger))
}

/// The first operation's attempt fails, and its lookup finds the effect of the second, which is call 2.
fn first_operation_fails(agent: &Profile, fault: Injection) -> Witness {
    let resends = agent.client.requests_per_attempt() - 1;
    let resends_of_call_1 = 3..3 + resends;
    with_second_operation(agent, MILLISECOND).on_call(1, fault).on_calls(resends_of_call_1, fault)
}

/// The second operation's attempt fails, and its lookup finds the effect of the first, which is call 1.
fn second_operation_fails(agent: &Profile, starts_at: SimDuration, fault: Injection) -> Witness {
    let calls_of_attempt = 2..2 + agent.client.requests_per_attempt();
    with_second_operation(agent, starts_at).on_calls(calls_of_attempt, fault)
}

fn with_second_operation(agent: &Profile, starts_at: SimDuration) -> Witness {
    Witness::of(agent).with(Circumstance::SecondOperation(capped(starts_at)))
}
