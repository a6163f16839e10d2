//! The [witnesses](super) in which the service crashes, or its lock expires, in the middle of a request.
//!
//! For example, a service makes a charge, and crashes before it has stored the key. The retry then charges again.

use super::{
    ONE_MS, ONE_SECOND, longest_plausible_processing, round_trip, slow_service, with_restart, with_second_worker_at,
};
use crate::search::assumption::profile::AgentProfile;
use crate::search::assumption::service_profile::KeyLocking;
use crate::search::assumption::witness::InjectedFault::{CopyAfter, ServiceCrash};
use crate::search::assumption::witness::Witness;
use crate::search::extra::Trigger;

/// The service locks a key while it processes the request, say for at most 60 s. In this run, the work takes 61 s, and
/// a copy of the request arrives after 60 s.
pub(super) fn expired_locks(profile: &AgentProfile) -> Vec<Witness> {
    let KeyLocking::For(lock_duration) = profile.service.locking else { return Vec::new() };
    let run = slow_service(profile, lock_duration + ONE_SECOND).with_fault_on_call(1, CopyAfter(lock_duration));
    // If the contract states no processing time, work may plausibly take 1.5 timeouts. With a timeout of 30 s, that is
    // 45 s, so outlasting a lock of 40 s is plausible, and outlasting one of 60 s is not.
    let is_plausible = longest_plausible_processing(profile) > lock_duration;
    vec![run.affects_verdict_if(is_plausible)]
}

/// The runs in which the service crashes during call 1. A retry, a copy, a restart or a worker then repeats the call.
pub(super) fn service_crashes(profile: &AgentProfile) -> Vec<Witness> {
    let crash = || Witness::of_profile(profile).with_fault_on_call(1, ServiceCrash);
    vec![
        // The agent retries. Only in this run is the service's crash the sole cause, so the report calls it
        // "a service crash". The other runs keep the default label, "a test of an assumption".
        crash().reported_as(Trigger::ServiceCrash),
        // The network delivers a copy.
        crash().with_fault_on_call(1, CopyAfter(profile.service.processing + ONE_SECOND)),
        with_restart(crash(), profile),
        // Not every system has a second worker, so `with_second_worker_at` makes this run an illustration.
        with_second_worker_at(crash(), round_trip(profile) + ONE_MS),
    ]
}
