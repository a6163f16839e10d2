//! Should the client be told to raise its timeout, and to what?
//!
//! If the service needs 45 s and the timeout is 30 s, even a request without faults times out.

use crate::model::SimDuration;
use crate::model::spec::RunSpec;

/// The least timeout that is advised for a service which is too slow for the client's own timeout.
const LONG_TIMEOUT: SimDuration = SimDuration::secs(120);

/// The timeout to advise. `None` if every agent waits long enough for a request without faults.
pub(super) fn needed_timeout(spec: &RunSpec) -> Option<SimDuration> {
    let processing = spec.settings().contract.processing;
    let latency = spec.settings().network.latency;
    let round_trip = processing + latency + latency;
    // A file cannot state a timeout above `MAX`, so no timeout would help with a longer round trip.
    if round_trip > SimDuration::MAX {
        return None;
    }

    let times_out = spec.settings().all_agent_settings().any(|(_, strategy, _)| {
        strategy.timeout < round_trip || strategy.transport.as_ref().is_some_and(|sdk| sdk.timeout < round_trip)
    });
    if !times_out {
        return None;
    }

    // With a short latency, 45 s of work gets a timeout of 120 s, and 100 s of work gets 200 s.
    let twice_the_work = processing + processing;
    let advised = LONG_TIMEOUT.max(twice_the_work).max(round_trip);
    Some(advised.min(SimDuration::MAX))
}
