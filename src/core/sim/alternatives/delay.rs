//! The delay of an [`Alternative`], which is another way to deliver one message. That public type has the delay only in
//! its description, such as "arrives late, after 90 s", so this reads it from the fault plan.

use super::{Alternative, FaultTarget};
use crate::model::SimDuration;
use crate::trace::{Message, Trace};

/// How long a message of `trace` takes in one of its alternatives, if the fault plan delays it by a fixed time.
pub fn delay_in(trace: &Trace, message: &Message, alternative: &Alternative) -> Option<SimDuration> {
    FaultTarget::of(trace, message)?.delay_in(&alternative.scenario.fault.plan)
}
