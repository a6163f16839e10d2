//! Converts a task to a trace, which every view and export can show.

mod builder;

use retryscope_core::model::json::DEPTH_MAX;
use retryscope_core::model::task::Args;
use retryscope_core::trace::Refusal;
use serde_json::{Map, Value};

pub(super) use self::builder::trace;
use super::task::{self, Call, Outcome, is_success};

/// A saved run nests the arguments in further objects, and must still be within the depth limit when it is read back.
const ARGUMENT_DEPTH_MAX: usize = DEPTH_MAX / 2;

/// A call's arguments for a scenario. A scenario checks `customer` and `amountCents`, so if either is invalid there,
/// both are dropped.
pub(super) fn scenario_args(mut map: Map<String, Value>) -> Args {
    map.values_mut().for_each(|value| make_storable(value, ARGUMENT_DEPTH_MAX));
    Args::new(map.clone()).unwrap_or_else(|_| {
        map.retain(|name, _| !["customer", "amountCents"].contains(&name.as_str()));
        Args::new(map).expect("only the removed arguments are checked")
    })
}

/// Turns the values that a scenario file cannot hold into strings: very large numbers, and deep nesting.
fn make_storable(value: &mut Value, depth_left: usize) {
    let is_too_large = |number: f64| number.abs() >= 2_f64.powi(53);
    match value {
        Value::Array(items) if depth_left > 0 => items.iter_mut().for_each(|item| make_storable(item, depth_left - 1)),
        Value::Object(fields) if depth_left > 0 => {
            fields.values_mut().for_each(|field| make_storable(field, depth_left - 1));
        }
        Value::Array(_) | Value::Object(_) => *value = value.to_string().into(),
        Value::Number(number) if number.as_f64().is_none_or(is_too_large) => *value = value.to_string().into(),
        _ => {}
    }
}

/// `None` for a success or a server error.
pub(super) const fn refusal(status: u16) -> Option<Refusal> {
    match status {
        503 => Some(Refusal::Unavailable),
        100..=499 if !is_success(status) => Some(Refusal::Status { status }),
        _ => None,
    }
}

/// The response or connection error that reached the client, in time or late.
#[derive(Clone, Copy)]
pub(super) struct ReceivedResponse {
    pub at: u64,
    pub outcome: Outcome,
    /// The delivery that sent it. `None` if it came from somewhere else, such as a gateway.
    pub delivery: Option<usize>,
}

pub(super) fn received_response(call: &Call) -> Option<ReceivedResponse> {
    let end = call.late_response.or(call.end).filter(|end| end.outcome != Outcome::TimedOut)?;
    let delivery = end.outcome.status().and_then(|status| {
        let agrees = |delivery: &task::Delivery| {
            delivery.status.is_none_or(|sent| sent == status || (is_success(sent) && is_success(status)))
        };
        let is_in_time =
            |delivery: &task::Delivery| agrees(delivery) && delivery.responded_at.is_none_or(|at| at <= end.at);
        call.deliveries.iter().position(is_in_time).or_else(|| call.deliveries.iter().position(agrees))
    });
    // The request arrives at least 1 ns after it was sent, so its response arrives at least 2 ns after.
    Some(ReceivedResponse { at: end.at.max(call.sent_at + 2), outcome: end.outcome, delivery })
}
