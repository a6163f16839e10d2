//! The named faults of the lab: the simulator's presets, and five that only matter to real clients and services.
//!
//! One of those five is `concurrent`. The other four lose the response and give the client a *substitute*, such as a
//! gateway's 502. For any other lost message, `--lost` decides what the client sees, such as a timeout or a reset.

use std::sync::LazyLock;

use hyper::StatusCode;
use retryscope_core::model::by_name::Preset as _;
use retryscope_core::model::fault::{CallFault, MessageDelivery, RequestDelivery, ServiceOutcome};
use retryscope_core::model::{Fault, Scenario, SimDuration, Text, json};

/// Simultaneous copies expose a service that checks for a key without locking it.
const CONCURRENT: &str = r#"{"name": "concurrent", "plan": [{"call": 1, "request": {"copies": 4, "apart": "0ms"}}]}"#;

/// What the client receives in place of a response that a fault loses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::lab) enum LostResponseSubstitute {
    /// A gateway's own error.
    GatewayError(StatusCode),
    /// The response's status and headers, and half of its body.
    BrokenResponse,
}

/// To the service, each of these faults is `lost-ack`. So a retry under the same key gets a replay of the success.
const SUBSTITUTES: [(&str, LostResponseSubstitute); 4] = [
    ("gateway-502", LostResponseSubstitute::GatewayError(StatusCode::BAD_GATEWAY)),
    ("gateway-503", LostResponseSubstitute::GatewayError(StatusCode::SERVICE_UNAVAILABLE)),
    ("gateway-504", LostResponseSubstitute::GatewayError(StatusCode::GATEWAY_TIMEOUT)),
    ("broken-response", LostResponseSubstitute::BrokenResponse),
];

/// The faults of `--faults all`, in order.
pub fn all() -> &'static [Fault] {
    static ALL: LazyLock<Vec<Fault>> = LazyLock::new(|| {
        let mut faults = Fault::all();
        faults.push(json::from_str(CONCURRENT).expect("a valid fault"));
        let lost_ack = Fault::preset("lost-ack").expect("a preset");
        faults.extend(SUBSTITUTES.map(|(name, _)| Fault { name: Text::new(name), ..lost_ack.clone() }));
        faults
    });
    &ALL
}

pub fn names() -> impl Iterator<Item = &'static str> {
    all().iter().map(|fault| fault.name.as_str())
}

pub fn named(name: &str) -> Option<Fault> {
    all().iter().find(|fault| fault.name.as_str() == name).cloned()
}

/// `None` if `--lost` decides what the client sees of a lost response.
pub(in crate::lab) fn lost_response_substitute(fault: &Fault) -> Option<LostResponseSubstitute> {
    SUBSTITUTES.into_iter().find(|(name, _)| fault.name.as_str() == *name).map(|(_, substitute)| substitute)
}

/// Whether a fault breaks off the body of an HTTP response.
pub fn breaks_response(fault: &Fault) -> bool {
    lost_response_substitute(fault) == Some(LostResponseSubstitute::BrokenResponse)
}

/// The suffix for a run that repeats a fault with a reset in place of a timeout.
pub(in crate::lab) const RESET_SUFFIX: &str = " (reset)";

/// The suffix for a run in which the reset comes before the headers of an MCP response.
pub(in crate::lab) const EARLY_RESET_SUFFIX: &str = " (early reset)";

/// A copy of the fault with ` (reset)` added to its name, for a run with `--lost reset`. `None` if that option would
/// make no difference.
pub fn for_reset(fault: &Fault) -> Option<Fault> {
    let name = Text::new(&format!("{}{RESET_SUFFIX}", fault.name));
    // A fault with a substitute, such as `gateway-502`, ignores `--lost`.
    let can_reset = fault.plan.calls.iter().any(loses_message) && lost_response_substitute(fault).is_none();
    if can_reset { Some(Fault { name, ..fault.clone() }) } else { None }
}

pub(in crate::lab) fn loses_message(entry: &CallFault) -> bool {
    entry.request == RequestDelivery::Once(MessageDelivery::Lost)
        || entry.response == MessageDelivery::Lost
        || entry.service == ServiceOutcome::Crash
}

/// Like [`for_reset`], but named as in `lost-ack (early reset)`.
pub fn for_early_reset(fault: &Fault) -> Option<Fault> {
    let name = Text::new(&format!("{}{EARLY_RESET_SUFFIX}", fault.name));
    for_reset(fault).map(|fault| Fault { name, ..fault })
}

/// The fault `concurrent` delivers several copies of a request at once. With the presets' processing time of zero, the
/// first request is already done, and the copies get replays. If the contract describes a real API, this raises the
/// time to at least 1 ms, so that the copies find the first request in progress.
pub(in crate::lab) fn with_overlapping_copies(scenario: &Scenario) -> Scenario {
    let mut scenario = scenario.clone();
    // Only a contract that describes a real API, such as Stripe's, has a `source`. Any other is simulated as written.
    let is_real_api = scenario.contract.source.is_some();
    if is_real_api && named("concurrent").as_ref() == Some(&scenario.fault) {
        scenario.contract.processing = scenario.contract.processing.max(SimDuration::ms(1));
    }
    scenario
}
