//! Finds, changes and describes the part of a fault plan that controls one message.
//!
//! A plan has entries for calls and lookups, by number. The [parent module](super) has an example of such a target.

use super::AlternativeKind;
use crate::model::fault::{Call, Copies, MessageDelivery, RequestDelivery};
use crate::model::{FaultPlan, SimDuration};
use crate::trace::{Delivery, Message, MessageId, Payload, Trace};

/// The part of a fault plan that controls a message. A `Call` is only a number, of either a call or a lookup.
#[derive(Clone, Copy)]
pub(super) enum FaultTarget {
    Request(Call),
    /// A copy of a request. A plan only has a delivery count, so losing one copy also loses the later ones.
    Copy {
        call: Call,
        /// How often the request was sent before this copy.
        sent_before: u32,
        is_last: bool,
    },
    Response(Call),
    Lookup(Call),
    LookupResult(Call),
}

impl FaultTarget {
    /// `None` if a plan cannot address the message.
    pub(super) fn of(trace: &Trace, message: &Message) -> Option<Self> {
        match message.payload {
            Payload::Request { call, copy_of: None, .. } => plan_number(call).map(Self::Request),
            Payload::Request { call, copy_of: Some(original), .. } => Self::of_copy(trace, message, call, original),
            Payload::Lookup { number, .. } => plan_number(number).map(Self::Lookup),
            // No fault applies to a notice of progress or cancellation.
            Payload::Notice { .. } => None,
            Payload::Response { to, .. } | Payload::LookupResult { to, .. } | Payload::LookupFailed { to } => {
                Self::of_reply_to(trace, trace.message(to))
            }
        }
    }

    fn of_copy(trace: &Trace, copy: &Message, call: u32, original: MessageId) -> Option<Self> {
        let total = match trace.scenario().fault.plan.call(call)?.request {
            RequestDelivery::Copied { copies, .. } => copies,
            // A message broker delivers the request again until it gets a response.
            RequestDelivery::Leased { deliveries, .. } => deliveries,
            RequestDelivery::Once(_) | RequestDelivery::Refused => return None,
        };

        let is_of_call =
            |sent: &&Message| matches!(sent.payload, Payload::Request { call: other, .. } if other == call);
        let since_original = trace.sent_since(trace.message(original).sent_at);
        let sent_before = since_original.take_while(|sent| sent.id < copy.id).filter(is_of_call).count();
        let sent_before = u32::try_from(sent_before).ok()?;
        Some(Self::Copy { call: plan_number(call)?, sent_before, is_last: sent_before + 1 >= total.get() })
    }

    fn of_reply_to(trace: &Trace, request: &Message) -> Option<Self> {
        // If a lost request has a reply, that reply is a connection error. The request's own fault controls it.
        if request.delivery == Delivery::Lost {
            return Self::of(trace, request);
        }
        match request.payload {
            Payload::Request { call, .. } => plan_number(call).map(Self::Response),
            Payload::Lookup { number, .. } => plan_number(number).map(Self::LookupResult),
            _ => None,
        }
    }

    /// Whether the alternative applies to this kind of message.
    pub(super) const fn allows(self, kind: AlternativeKind) -> bool {
        match kind {
            AlternativeKind::Lost => true,
            AlternativeKind::OnTime | AlternativeKind::Late => !matches!(self, Self::Copy { .. }),
            AlternativeKind::ResponseLost => matches!(self, Self::Request(_) | Self::Lookup(_)),
            AlternativeKind::Reset => matches!(self, Self::Request(_) | Self::Response(_)),
            AlternativeKind::Twice => matches!(self, Self::Request(_)),
        }
    }

    /// Writes an alternative that this target [allows](Self::allows) into `plan`.
    /// A late message takes at least `late_delay`.
    pub(super) fn apply(self, kind: AlternativeKind, late_delay: SimDuration, plan: &mut FaultPlan) {
        match self {
            Self::Request(call) => {
                let fault = plan.call_mut(call);
                fault.request = kind.request_delivery(fault.request, late_delay);
                // A request's alternatives, such as `ResponseLost`, describe the whole round trip.
                fault.response = kind.response_delivery();
            }
            // The only alternative for a copy is to lose it, so `kind` does not matter.
            Self::Copy { call, sent_before, .. } => limit_deliveries(&mut plan.call_mut(call).request, sent_before),
            Self::Response(call) => {
                let fault = plan.call_mut(call);
                fault.response = kind.message_delivery(fault.response, late_delay);
            }
            Self::Lookup(number) => {
                let fault = plan.lookup_mut(number);
                fault.request = kind.message_delivery(fault.request, late_delay);
                fault.response = kind.response_delivery();
            }
            Self::LookupResult(number) => {
                let fault = plan.lookup_mut(number);
                fault.response = kind.message_delivery(fault.response, late_delay);
            }
        }
    }

    /// A description that follows the message's label. `plan` is the one to which the alternative was applied.
    pub(super) fn describe(self, kind: AlternativeKind, plan: &FaultPlan) -> String {
        match kind {
            AlternativeKind::OnTime => "arrives on time",
            AlternativeKind::Lost if matches!(self, Self::Copy { is_last: false, .. }) => "is lost, with later copies",
            AlternativeKind::Lost => "is lost",
            AlternativeKind::ResponseLost => "loses its response",
            AlternativeKind::Reset => "loses its connection",
            AlternativeKind::Late => match self.delay_in(plan) {
                Some(delay) => return format!("arrives late, after {}", delay.human()),
                None => "arrives late",
            },
            AlternativeKind::Twice => "arrives twice",
        }
        .to_owned()
    }

    /// How long the message takes, if `plan` delays it by a fixed time.
    pub(super) fn delay_in(self, plan: &FaultPlan) -> Option<SimDuration> {
        let delivery = match self {
            Self::Request(call) => match plan.call(call.get())?.request {
                RequestDelivery::Once(delivery) => delivery,
                RequestDelivery::Copied { .. } | RequestDelivery::Leased { .. } | RequestDelivery::Refused => {
                    return None;
                }
            },
            Self::Copy { .. } => return None,
            Self::Response(call) => plan.call(call.get())?.response,
            Self::Lookup(number) => plan.lookup(number.get())?.request,
            Self::LookupResult(number) => plan.lookup(number.get())?.response,
        };
        if let MessageDelivery::Delayed(delay) = delivery { Some(delay) } else { None }
    }
}

/// The number of a call or lookup, unless it is too high for a plan.
fn plan_number(number: u32) -> Option<Call> {
    Call::try_from(u64::from(number)).ok()
}

/// Lets a request that is copied or redelivered arrive only `count` times.
fn limit_deliveries(request: &mut RequestDelivery, count: u32) {
    match request {
        RequestDelivery::Copied { copies: total, .. } | RequestDelivery::Leased { deliveries: total, .. }
            if count > 1 =>
        {
            *total = Copies::new(count);
        }
        // A single delivery is an ordinary request.
        _ => *request = RequestDelivery::default(),
    }
}
