//! The [witnesses](super) in which the service forgets a key.
//!
//! For example, a service keeps keys for 24 h, so the policy assumes that every retry arrives within that time. If the
//! agent crashes after a charge and resends its key a day later, the service charges again.

use super::{saturating_sub, time_until_agent_crash, with_restart_after_downtime};
use crate::model::{AgentId, SimDuration};
use crate::search::assumption::profile::AgentProfile;
use crate::search::assumption::witness::InjectedFault::{CopyAfter, LateRequest};
use crate::search::assumption::witness::Witness;
use crate::search::extra::Trigger;

/// The runs in which a request arrives after the service has forgotten its key. The recipe defines
/// [retention and lifetime](crate::recipe#terms).
pub(super) fn expired_keys(profile: &AgentProfile) -> Vec<Witness> {
    let Some(retention) = profile.service.retention else { return Vec::new() };
    let mut all = Vec::from(restarts_after_expiry(profile, retention));
    all.push(copy_after_expiry(profile, retention));
    all.extend(expiry_during_last_resend(profile, retention));
    all
}

/// The agent crashes during call 1, and stays down until the service has forgotten the key.
///
/// Such a long downtime is normally far-fetched. It affects the verdict only if the lifetime exceeds the retention,
/// because the harness is then set up to resend a forgotten key.
fn restarts_after_expiry(profile: &AgentProfile, retention: SimDuration) -> [Witness; 2] {
    let lifetime_exceeds_retention = profile.pin_options().is_some_and(|pin| pin.key_lifetime > retention);

    // The time until the crash and this downtime add up to the retention, so the resend arrives just as the service
    // forgets the key. That exposes even a lifetime that is only slightly too long.
    let shortest_downtime = saturating_sub(retention, time_until_agent_crash(profile));
    // A round number, such as 24 h, is easier for the user to read, so it is tried first.
    let round_downtime = retention;
    [round_downtime, shortest_downtime].map(|downtime| {
        with_restart_after_downtime(Witness::of_profile(profile), profile, downtime)
            .reported_as(Trigger::LateRestart(AgentId::default()))
            .affects_verdict_if(lifetime_exceeds_retention)
    })
}

/// The network delivers a second copy of call 1 after the key has expired.
///
/// This witness need not be marked as far-fetched, because the safety check ends each run at its horizon. With the
/// default horizon of 1 h, a retention of 5 min is "Not safe". With a retention of 24 h, the copy never arrives.
fn copy_after_expiry(profile: &AgentProfile, retention: SimDuration) -> Witness {
    Witness::of_profile(profile).with_fault_on_call(1, CopyAfter(retention + profile.service.processing))
}

/// The agent restarts just before the lifetime ends, and its resend is so slow that the key expires on the way. With a
/// lifetime of 23 h and a retention of 24 h, the *margin* between them is 1 h:
///
/// ```text
/// 0                     The agent sends call 1. The lifetime begins.
/// latency               The service stores the key. The retention begins. The agent crashes.
/// 23 h - 2 s            The agent restarts, and resends the key as call 2.
/// 23 h                  The lifetime ends.
/// 24 h + latency        The retention ends, and call 2 arrives.
/// ```
fn expiry_during_last_resend(profile: &AgentProfile, retention: SimDuration) -> Option<Witness> {
    let pin = profile.pin_options()?;
    // This harness never resends a request that may have had an effect.
    if pin.sends_once() {
        return None;
    }
    // The margin is negative, so even a fast resend can be too late. `restarts_after_expiry` tests that.
    if pin.key_lifetime > retention {
        return None;
    }

    let lifetime_left_at_resend = SimDuration::secs(2);
    let downtime = saturating_sub(pin.key_lifetime, time_until_agent_crash(profile) + lifetime_left_at_resend);
    let restart = with_restart_after_downtime(Witness::of_profile(profile), profile, downtime);

    let margin = saturating_sub(retention, pin.key_lifetime);
    let delay = margin + profile.latency() + lifetime_left_at_resend;
    // The resend takes about as long as the margin. A request that takes an hour is far-fetched, but one that does not
    // even time out is to be expected.
    let is_plausible = margin < profile.client.timeout;
    Some(restart.with_fault_on_call(2, LateRequest(delay)).affects_verdict_if(is_plausible))
}
