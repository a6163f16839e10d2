//! How many faults `retryscope advise` tries. A user waits for the verdict, so the search has to stay small.

use super::Advice;
use crate::model::Scenario;
use crate::model::fault::OutageResponse;
use crate::model::spec::RunSpec;
use crate::model::strategy::Attempts;
use crate::search::Bounds;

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

/// The [`bounds`] for this run, narrowed if they are too wide for it.
pub(super) fn search_bounds(searched: &RunSpec) -> Bounds {
    with_affordable_pauses(bounds(searched.settings()), searched)
}

/// With jitter, the lengths of the backoffs can outnumber the faults by far. So fewer backoffs are varied, until the
/// search is small enough. The faults are never narrowed, because a pass would then mean too little.
pub(super) fn with_affordable_pauses(mut bounds: Bounds, run: &RunSpec) -> Bounds {
    while run.settings().has_jitter() && bounds.pauses > 0 && !run.is_affordable(&bounds) {
        bounds.pauses -= 1;
    }
    bounds
}

/// The start of the error message for a run that is too large to search. It follows a prefix such as "strategy: ".
pub const TOO_LONG: &str = "found runs that are too long to search, allowed: fewer attempts";

/// [`TOO_LONG`], with a number of attempts at which the search is small enough.
pub fn describe_refusal(spec: &RunSpec) -> String {
    let is_affordable_with = |attempts: u32, keeps_sdk: bool| {
        Advice::is_affordable(&spec.edited(|scenario| {
            for strategy in scenario.strategies_mut() {
                strategy.max_attempts = Attempts::new(attempts.min(strategy.max_attempts.get()));
                strategy.transport.take_if(|_| !keeps_sdk);
            }
        }))
    };
    for (keeps_sdk, further_change) in [(true, ""), (false, ", and no SDK retries")] {
        if let Some(attempts) = [10, 5, 3, 2, 1].into_iter().find(|attempts| is_affordable_with(*attempts, keeps_sdk)) {
            return format!("{TOO_LONG} (at most {attempts} for each agent){further_change}");
        }
    }
    "found runs that are too long to search, even with one attempt; `retryscope check` runs the file's own fault"
        .to_owned()
}
