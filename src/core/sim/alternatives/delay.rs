//! The delay of an alternative, which the public [`Alternative`] holds only in its words.

use super::{Alternative, FaultTarget};
use crate::model::SimDuration;
use crate::trace::{Message, Trace};

/// How long a message of `trace` takes in one of its alternatives, if the fault plan delays it by a fixed time.
pub fn delay_in(trace: &Trace, message: &Message, alternative: &Alternative) -> Option<SimDuration> {
    FaultTarget::of(trace, message)?.delay_in(&alternative.scenario.fault.plan)
}
