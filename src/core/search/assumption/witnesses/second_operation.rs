//! The [witnesses](super) in which a policy may mistake one operation for another.
//!
//! For example, a hashed key assumes that no other operation has the same arguments. If a customer places two equal
//! orders, both get one key. The service charges only the first, but the agent reports both as "completed". Likewise,
//! if one order's request is lost, a lookup by arguments can find the other's charge.
//!
//! Calls are numbered from 1 in the order of sending, across both operations.

use super::{FAULTS_THAT_PREVENT_AN_EFFECT, ONE_MS, ONE_SECOND, round_trip};
use crate::model::SimDuration;
use crate::model::circumstance::Circumstance;
use crate::search::assumption::profile::AgentProfile;
use crate::search::assumption::witness::InjectedFault::{self, RateLimit};
use crate::search::assumption::witness::{Witness, capped_to_max_duration};
use crate::search::extra::Trigger;

/// The runs in which a second operation has the same arguments as the first.
pub(super) fn with_same_arguments(profile: &AgentProfile) -> Vec<Witness> {
    // A key or a cache can confuse the operations even if nothing fails.
    let mut all = Vec::from(without_faults(profile));
    // A lookup can confuse them only after an attempt has failed.
    all.extend(FAULTS_THAT_PREVENT_AN_EFFECT.map(|fault| first_operation_fails(profile, fault)));

    // With a read lag, that lookup may come too early to see the other operation's effect. So the remaining runs put
    // off the lookup until the effect is visible.
    let time_until_visible = round_trip(profile) + profile.service.read_lag + ONE_SECOND;
    // These runs are plausible only if that wait is no longer than the horizon.
    let horizon = profile.spec_of_agent_alone.settings().horizon;
    let is_plausible = time_until_visible <= horizon;

    // The first operation gets a 429, whose `Retry-After` delays its lookup.
    all.push(first_operation_fails(profile, RateLimit(time_until_visible)).affects_verdict_if(is_plausible));

    // The second operation starts only when the first operation's effect is visible.
    let late_starts =
        FAULTS_THAT_PREVENT_AN_EFFECT.map(|fault| second_operation_fails(profile, time_until_visible, fault));
    all.extend(late_starts.map(|run| run.affects_verdict_if(is_plausible)));
    all
}

/// Three runs, in which the second operation starts long after the first, right after it, and at the same time. The
/// last two are needed for a service that keeps its keys only briefly.
fn without_faults(profile: &AgentProfile) -> [Witness; 3] {
    // The "What if" screen also starts its second operation after four timeouts.
    let four_timeouts = profile.client.timeout.scaled_and_rounded(4, 1);
    let long_after = four_timeouts + profile.service.processing;

    // A `Trigger` selects the text that describes a run in the report. The text of `SecondOperation` begins with "the
    // key is hashed", so any other key gets the general text.
    let trigger = if profile.strategy().hashes_arguments() { Trigger::SecondOperation } else { Trigger::Witness };
    [long_after, round_trip(profile), SimDuration::ZERO]
        .map(|at| with_second_operation(profile, at).reported_as(trigger))
}

/// The first operation's attempt fails, and its lookup may find the second operation's effect.
///
/// - Call 1 belongs to the first operation, and fails.
/// - Call 2 belongs to the second operation, which starts 1 ms later. It succeeds.
/// - From call 3 on, the SDK resends call 1. Each resend fails too.
fn first_operation_fails(profile: &AgentProfile, fault: InjectedFault) -> Witness {
    let resends = profile.client.requests_per_attempt() - 1;
    let resends_of_call_1 = 3..3 + resends;
    with_second_operation(profile, ONE_MS).with_fault_on_call(1, fault).with_fault_on_calls(resends_of_call_1, fault)
}

/// The second operation's attempt fails, and its lookup may find the first operation's effect.
///
/// - Call 1 belongs to the first operation, and succeeds.
/// - Call 2 belongs to the second operation. It fails, and so do the SDK's resends.
fn second_operation_fails(profile: &AgentProfile, starts_at: SimDuration, fault: InjectedFault) -> Witness {
    let calls_of_attempt = 2..2 + profile.client.requests_per_attempt();
    with_second_operation(profile, starts_at).with_fault_on_calls(calls_of_attempt, fault)
}

fn with_second_operation(profile: &AgentProfile, starts_at: SimDuration) -> Witness {
    Witness::of_profile(profile).with_circumstance(Circumstance::SecondOperation(capped_to_max_duration(starts_at)))
}
