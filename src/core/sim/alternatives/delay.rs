//! The delay of an alternative, which the public [`Alternative`] holds only in its words.

use super::{Alternative, FaultTarget};
use crate::model::SimDuration;
use crate::model::fault::{MessageDelivery, RequestDelivery};
use crate::trace::{Message, Trace};

/// How long a message of `trace` takes in one of its alternatives, if the fault plan delays it by a fixed time.
pub fn delay_in(trace: &Trace, message: &Message, alternative: &Alternative) -> Option<SimDuration> {
    let plan = &alternative.scenario.fault.plan;
    let delivery = match FaultTarget::of(trace, message)? {
        FaultTarget::Request(call) => match plan.call(call.get())?.request {
            RequestDelivery::Once(delivery) => delivery,
            RequestDelivery::Copied { .. } | RequestDelivery::Leased { .. } | RequestDelivery::Refused => return None,
        },
        FaultTarget::Copy(..) => return None,
        FaultTarget::Response(call) => plan.call(call.get())?.response,
        FaultTarget::Lookup(number) => plan.lookup(number.get())?.request,
        FaultTarget::Finding(number) => plan.lookup(number.get())?.response,
    };
    if let MessageDelivery::Delayed(delay) = delivery { Some(delay) } else { None }
}
