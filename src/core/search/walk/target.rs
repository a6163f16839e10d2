//! The call or lookup that a search injects a fault into.

use crate::model::fault::{Call, FaultPlan, MessageDelivery};
use crate::model::{SimDuration, Time};
use crate::search::bounds::FaultKind;
use crate::trace::{Event, EventKind, Message, MessageId, Payload};

/// A call or a lookup with its number. Calls and lookups are numbered separately, from 1 in sending order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::search) enum Target {
    Call(u32),
    Lookup(u32),
}

impl Target {
    /// The target of a request, a copy of a request, or a lookup. `None` for the service's messages.
    pub(super) const fn of_message(message: &Message) -> Option<Self> {
        match message.payload {
            Payload::Request { call, .. } => Some(Self::Call(call)),
            Payload::Lookup { number, .. } => Some(Self::Lookup(number)),
            _ => None,
        }
    }

    /// The target that the client sends in this event. Excludes copies made by the network.
    pub(in crate::search) fn sent_in(event: &Event) -> Option<Self> {
        match &event.what {
            EventKind::Sent(Message { payload: Payload::Request { copy_of: Some(_), .. }, .. }) => None,
            EventKind::Sent(message) => Self::of_message(message),
            _ => None,
        }
    }

    /// When the client sends this target, and in which message.
    pub(super) fn find_sending(self, events: &[Event]) -> Option<(Time, MessageId)> {
        let event = events.iter().find(|event| Self::sent_in(event) == Some(self))?;
        Some((event.at, event.what.message()?))
    }

    pub(in crate::search) const fn number(self) -> u32 {
        match self {
            Self::Call(number) | Self::Lookup(number) => number,
        }
    }

    pub(in crate::search) const fn is_lookup(self) -> bool {
        matches!(self, Self::Lookup(_))
    }

    pub(super) fn has_fault_in(self, plan: &FaultPlan) -> bool {
        match self {
            Self::Call(number) => plan.call(number).is_some(),
            Self::Lookup(number) => plan.lookup(number).is_some(),
        }
    }

    /// Sets or replaces this target's fault in `plan`. `delay` applies only to a late message or a copy.
    pub(in crate::search) fn set_fault(self, plan: &mut FaultPlan, kind: FaultKind, delay: SimDuration) {
        let late_delivery = MessageDelivery::Delayed(delay);
        let copy_delay = delay;
        self.set_fault_with_delivery(plan, kind, late_delivery, copy_delay);
    }

    /// Like [`Self::set_fault`], but a late message can have any delivery, such as a random delay.
    pub(in crate::search) fn set_fault_with_delivery(
        self,
        plan: &mut FaultPlan,
        kind: FaultKind,
        late_delivery: MessageDelivery,
        copy_delay: SimDuration,
    ) {
        // A plan uses the type `Call` for the number of a lookup too.
        let number = Call::new(self.number());
        match self {
            Self::Call(_) => *plan.call_mut(number) = kind.of_call(number, late_delivery, copy_delay),
            Self::Lookup(_) => *plan.lookup_mut(number) = kind.of_lookup(number, late_delivery),
        }
    }
}
