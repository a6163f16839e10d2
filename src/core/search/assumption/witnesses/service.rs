//! Test runs in which the service loses track of a key: the key or its lock expires, or the service crashes.
//!
//! A [`Witness`] is such a run: the agent with faults on some calls, which are numbered from 1 in sending order.
//! Harm in it makes the policy unsafe if it is *ordinary*, as by default. An `unusual` one only explains "Safe, if …".

use super::{
    MILLISECOND, SECOND, TWO_SECONDS, crash_time, long_processing, round_trip, saturating_sub, slow_service,
    with_restart, with_restart_after, with_worker,
};
use crate::model::AgentId;
use crate::search::assumption::profile::{Locking, Profile};
use crate::search::assumption::witness::Injection::{CopyAfter, LateRequest, ServiceCrash};
use crate::search::assumption::witness::Witness;
use crate::search::extra::Trigger;

/// The runs in which a request arrives after the service has forgotten its key. The service keeps a key for its
/// *retention*, and the harness resends a pinned key for its *lifetime*.
pub(super) fn expired_keys(agent: &Profile) -> Vec<Witness> {
    let Some(retention) = agent.service.retention else { return Vec::new() };
    let down_for = |downtime| with_restart_after(Witness::of(agent), agent, downtime);
    let crash_time = crash_time(agent);
    let lifetime_exceeds_retention = agent.pin().is_some_and(|pin| pin.key_lifetime > retention);
    let mut all = Vec::new();

    // The agent resends an expired key after a restart. Being down for exactly the retention reads best in a report.
    // Restarting just as the key expires also catches a lifetime that is only slightly longer than the retention.
    for downtime in [retention, saturating_sub(retention, crash_time)] {
        let restart = down_for(downtime).reported_as(Trigger::LateRestart(AgentId::default()));
        all.push(restart.ordinary_if(lifetime_exceeds_retention));
    }

    // A copy arrives after the key has expired, unless the search's limit on delays is shorter than that.
    all.push(Witness::of(agent).on_call(1, CopyAfter(retention + agent.service.processing)));

    // The agent restarts 2 s before the lifetime ends, and its resend is so slow that the key expires on the way. With
    // a lifetime of 23 h and a retention of 24 h, the resend takes just over the margin of 1 h. That is unusual,
    // unless the margin is so small that a request can outlast it without even timing out.
    if let Some(pin) = agent.pin()
        && !pin.sends_once()
        && !lifetime_exceeds_retention
    {
        let margin = saturating_sub(retention, pin.key_lifetime);
        let restart = down_for(saturating_sub(pin.key_lifetime, crash_time + TWO_SECONDS));
        let delay = margin + agent.latency() + TWO_SECONDS;
        all.push(restart.on_call(2, LateRequest(delay)).ordinary_if(margin < agent.client.timeout));
    }
    all
}

/// The run in which a copy arrives as the lock on its key expires, while the original is still being processed.
pub(super) fn expired_locks(agent: &Profile) -> Vec<Witness> {
    let Locking::For(lock) = agent.service.locking else { return Vec::new() };
    vec![slow_service(agent, lock + SECOND).on_call(1, CopyAfter(lock)).ordinary_if(long_processing(agent) > lock)]
}

/// The runs in which the service crashes during call 1. A retry, a copy, a restart or a worker then repeats the call.
pub(super) fn service_crashes(agent: &Profile) -> Vec<Witness> {
    let crash = || Witness::of(agent).on_call(1, ServiceCrash);
    vec![
        crash().reported_as(Trigger::ServiceCrash),
        crash().on_call(1, CopyAfter(agent.service.processing + SECOND)),
        with_restart(crash(), agent),
        with_worker(crash(), round_trip(agent) + MILLISECOND),
    ]
}
