//! Names a message as a fault plan does, and writes its fate there.
//!
//! For example, the *slot* `Response(1)` with the *fate* `Lost` becomes `{"call": 1, "response": "lose"}`.

use crate::model::fault::{Call, Copies, MessageDelivery, RequestDelivery};
use crate::model::{FaultPlan, SimDuration};
use crate::trace::{Message, Payload, Trace};

/// The delay of a message that is still held. This delay outlasts the run, so the message never arrives.
const HELD_DELAY: SimDuration = SimDuration::MAX;

/// The place of a message in a fault plan, with the number of its call or lookup.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum PlanSlot {
    Request(u32),
    /// A second delivery of the request.
    Copy(u32),
    /// The responses to a request and to its copy share this slot, and so share one fate.
    Response(u32),
    Lookup(u32),
    LookupResult(u32),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum MessageFate {
    Delivered,
    Lost,
    Held,
    /// The player held the message and then released it. This is its whole time in flight.
    Released(SimDuration),
}

impl PlanSlot {
    /// `None` for a notification, which only a real client gets.
    pub(super) fn of_message(message: &Message, trace: &Trace) -> Option<Self> {
        Some(match message.payload {
            Payload::Request { call, copy_of: None, .. } => Self::Request(call),
            Payload::Request { call, copy_of: Some(_), .. } => Self::Copy(call),
            Payload::Response { call, .. } => Self::Response(call),
            Payload::Lookup { number, .. } => Self::Lookup(number),
            Payload::LookupResult { to: lookup, .. } | Payload::LookupFailed { to: lookup } => {
                Self::LookupResult(trace.message_number(lookup))
            }
            Payload::Notice { .. } => return None,
        })
    }

    pub(super) fn message_in(self, trace: &Trace) -> Option<&Message> {
        trace.messages().find(|message| Self::of_message(message, trace) == Some(self))
    }

    /// Adds the fault that gives this message its fate. `latency` is the time that a message takes without a fault.
    pub(super) fn write_fate(self, fate: MessageFate, latency: SimDuration, plan: &mut FaultPlan) {
        let delivery = match fate {
            MessageFate::Delivered => return,
            MessageFate::Lost => MessageDelivery::Lost,
            MessageFate::Held => MessageDelivery::Delayed(HELD_DELAY),
            MessageFate::Released(delay) => MessageDelivery::Delayed(delay),
        };
        match self {
            Self::Request(call) => plan.call_mut(Call::new(call)).request = RequestDelivery::Once(delivery),
            Self::Copy(call) => {
                // The player holds a copy from the moment of making it, so a copy is either held or released.
                let delay = if let MessageFate::Released(delay) = fate { delay } else { HELD_DELAY };
                // A plan states how long after the original a copy arrives, and the original takes the latency.
                let apart = SimDuration::ms(delay.as_ms().saturating_sub(latency.as_ms()));
                plan.call_mut(Call::new(call)).request = RequestDelivery::Copied { copies: Copies::new(2), apart };
            }
            Self::Response(call) => plan.call_mut(Call::new(call)).response = delivery,
            // The type `Call` also numbers lookups.
            Self::Lookup(number) => plan.lookup_mut(Call::new(number)).request = delivery,
            Self::LookupResult(number) => plan.lookup_mut(Call::new(number)).response = delivery,
        }
    }

    /// The time that this message takes under a plan, if the plan states one.
    pub(super) fn delay_in(self, plan: &FaultPlan, latency: SimDuration) -> Option<SimDuration> {
        let delivery = match self {
            Self::Request(call) => {
                let RequestDelivery::Once(delivery) = plan.call(call)?.request else { return None };
                delivery
            }
            Self::Copy(call) => {
                let RequestDelivery::Copied { apart, .. } = plan.call(call)?.request else { return None };
                return Some(latency + apart);
            }
            Self::Response(call) => plan.call(call)?.response,
            Self::Lookup(number) => plan.lookup(number)?.request,
            Self::LookupResult(number) => plan.lookup(number)?.response,
        };
        if let MessageDelivery::Delayed(delay) = delivery { Some(delay) } else { None }
    }
}
