//! How many faults `retryscope advise` tries. A user waits for the verdict, so the search has to stay small.

use super::searched::with_time_for_requests_to_overlap;
use crate::model::Scenario;
use crate::model::fault::OutageResponse;
use crate::search::{Bounds, explore};

/// Faults are injected into at most this many calls, which keeps the search interactive.
const CALLS_MAX: u32 = 12;

/// The bounds of the exhaustive search: up to two faults in the first three calls. If an SDK retries, the bounds also
/// cover an outage, and up to 12 calls of one attempt. For example, an SDK with 5 retries gets faults in 6 calls.
pub fn bounds(scenario: &Scenario) -> Bounds {
    let bounds = Bounds { calls: 3, faults: 2, ..Bounds::default() };
    let Some(sdk) = &scenario.strategy.transport else { return bounds };

    // An SDK that retries twice can hide both faults from the harness, whose own retries would go untested. So the
    // search adds an outage, during which no call gets a response.
    let calls = (sdk.retries.get() + 1).clamp(bounds.calls, CALLS_MAX);
    Bounds { calls, outages: vec![OutageResponse::Nothing], ..bounds }
}

/// Whether the search will finish in reasonable time.
pub fn is_affordable(scenario: &Scenario) -> bool {
    explore::is_affordable(&with_time_for_requests_to_overlap(scenario), &bounds(scenario))
}

/// The error message for a scenario that fails [`is_affordable`]. It follows a prefix such as "strategy: ".
pub const TOO_LONG: &str = "found runs that are too long to search, allowed: fewer attempts, such as 10";
