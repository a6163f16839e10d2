//! Finds how late a message is in an [`Alternative`].
//!
//! The released struct has no field for the delay, so [`delay_in`] looks the message up in the alternative's fault
//! plan. This is a separate module because its parent is public, and the function is not API.

use super::{Alternative, FaultTarget};
use crate::model::SimDuration;
use crate::trace::{Message, Trace};

/// How long `message`, from the original run `trace`, travels in `alternative`. `None` if it has no fixed delay there,
/// for example because it is on time, lost or copied.
pub fn delay_in(trace: &Trace, message: &Message, alternative: &Alternative) -> Option<SimDuration> {
    FaultTarget::of(trace, message)?.delay_in(&alternative.scenario.fault.plan)
}
