//! Names a message as a fault plan does, and writes its fate there.
//!
//! For example, the *slot* `Response(1)` with the *fate* `Lost` becomes `{"call": 1, "response": "lose"}`.

use crate::model::fault::{Call, Copies, MessageDelivery, RequestDelivery};
use crate::model::{FaultPlan, SimDuration};
use crate::trace::{Message, Payload, Trace};

/// The delay of a message that is still held. The run ends before it is over, so the message never arrives.
const HELD: SimDuration = SimDuration::MAX;

/// The place of a message in a fault plan, with the number of its call or lookup.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Slot {
    Request(u32),
    Copy(u32),
    /// The responses to a request and to its copy share this, and so share one fate.
    Response(u32),
    Lookup(u32),
    LookupResult(u32),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Fate {
    Delivered,
    Lost,
    Held,
    /// It was held, and has taken this long in all.
    Released(SimDuration),
}

impl Slot {
    /// `None` for a notification, which only a real client gets.
    pub(super) fn of(message: &Message, trace: &Trace) -> Option<Self> {
        Some(match message.payload {
            Payload::Request { call, copy_of: None, .. } => Self::Request(call),
            Payload::Request { call, copy_of: Some(_), .. } => Self::Copy(call),
            Payload::Response { call, .. } => Self::Response(call),
            Payload::Lookup { number, .. } => Self::Lookup(number),
            Payload::Finding { to, .. } | Payload::LookupFailed { to } => Self::LookupResult(trace.message_number(to)),
            Payload::Notice { .. } => return None,
        })
    }

    pub(super) fn message_in(self, trace: &Trace) -> Option<&Message> {
        trace.messages().find(|message| Self::of(message, trace) == Some(self))
    }

    pub(super) fn write(self, fate: Fate, latency: SimDuration, plan: &mut FaultPlan) {
        let delivery = match fate {
            Fate::Delivered => return,
            Fate::Lost => MessageDelivery::Lost,
            Fate::Held => MessageDelivery::Delayed(HELD),
            Fate::Released(delay) => MessageDelivery::Delayed(delay),
        };
        match self {
            Self::Request(call) => plan.call_mut(Call::new(call)).request = RequestDelivery::Once(delivery),
            Self::Copy(call) => {
                let delay = if let Fate::Released(delay) = fate { delay } else { HELD };
                // A plan states how long after the original a copy arrives, and the original takes the latency.
                let apart = SimDuration::ms(delay.as_ms().saturating_sub(latency.as_ms()));
                plan.call_mut(Call::new(call)).request = RequestDelivery::Copied { copies: Copies::new(2), apart };
            }
            Self::Response(call) => plan.call_mut(Call::new(call)).response = delivery,
            Self::Lookup(number) => plan.lookup_mut(Call::new(number)).request = delivery,
            Self::LookupResult(number) => plan.lookup_mut(Call::new(number)).response = delivery,
        }
    }

    /// The time that this message takes under a plan, if the plan states one.
    pub(super) fn delay_in(self, plan: &FaultPlan, latency: SimDuration) -> Option<SimDuration> {
        let delivery = match self {
            Self::Request(call) | Self::Copy(call) => match (self, plan.call(call)?.request) {
                (Self::Request(_), RequestDelivery::Once(delivery)) => delivery,
                (Self::Copy(_), RequestDelivery::Copied { apart, .. }) => return Some(latency + apart),
                _ => return None,
            },
            Self::Response(call) => plan.call(call)?.response,
            Self::Lookup(number) => plan.lookup(number)?.request,
            Self::LookupResult(number) => plan.lookup(number)?.response,
        };
        if let MessageDelivery::Delayed(delay) = delivery { Some(delay) } else { None }
    }
}
