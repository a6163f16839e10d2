//! Finds, changes and describes the part of a fault plan that controls one message.

use super::kind::AlternativeKind;
use crate::model::fault::{Call, Copies, MessageDelivery, RequestDelivery};
use crate::model::{FaultPlan, SimDuration};
use crate::trace::{Delivery, Message, MessageId, Payload, Trace};

/// The part of a fault plan that controls a message.
#[derive(Clone, Copy)]
pub(super) enum FaultTarget {
    Request(Call),
    /// A copy of a request. A plan only has a delivery count, so losing one copy also loses the later ones.
    Copy {
        call: Call,
        /// How often the request was sent before this copy.
        earlier: u32,
        is_last: bool,
    },
    Response(Call),
    Lookup(Call),
    /// The result of a lookup.
    Finding(Call),
}

impl FaultTarget {
    /// `None` if a plan cannot address the message.
    pub(super) fn of(trace: &Trace, message: &Message) -> Option<Self> {
        match message.payload {
            Payload::Request { call, copy_of: None, .. } => in_plan(call).map(Self::Request),
            Payload::Request { call, copy_of: Some(original), .. } => Self::of_copy(trace, message, call, original),
            Payload::Lookup { number, .. } => in_plan(number).map(Self::Lookup),
            Payload::Notice { .. } => None,
            Payload::Response { to, .. } | Payload::Finding { to, .. } | Payload::LookupFailed { to } => {
                Self::of_reply_to(trace, trace.message(to))
            }
        }
    }

    fn of_copy(trace: &Trace, copy: &Message, call: u32, original: MessageId) -> Option<Self> {
        let (RequestDelivery::Copied { copies: total, .. } | RequestDelivery::Leased { deliveries: total, .. }) =
            trace.scenario().fault.plan.call(call)?.request
        else {
            return None;
        };

        let is_of_call = |one: &&Message| matches!(one.payload, Payload::Request { call: other, .. } if other == call);
        let since_original = trace.sent_since(trace.message(original).sent_at);
        let earlier = since_original.take_while(|one| one.id < copy.id).filter(is_of_call).count();
        let earlier = u32::try_from(earlier).ok()?;
        Some(Self::Copy { call: in_plan(call)?, earlier, is_last: earlier + 1 >= total.get() })
    }

    fn of_reply_to(trace: &Trace, request: &Message) -> Option<Self> {
        // The reply to a lost request is a connection error, which the request's fault controls.
        if request.delivery == Delivery::Lost {
            return Self::of(trace, request);
        }
        match request.payload {
            Payload::Request { call, .. } => in_plan(call).map(Self::Response),
            Payload::Lookup { number, .. } => in_plan(number).map(Self::Finding),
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

    /// Writes an alternative that this target [allows](Self::allows) into `plan`. A late message takes at least `late`.
    pub(super) fn apply(self, kind: AlternativeKind, late: SimDuration, plan: &mut FaultPlan) {
        match self {
            Self::Request(call) => {
                let fault = plan.call_mut(call);
                fault.request = kind.of_request(fault.request, late);
                fault.response = kind.of_response();
            }
            Self::Copy { call, earlier, .. } => limit_deliveries(&mut plan.call_mut(call).request, earlier),
            Self::Response(call) => {
                let fault = plan.call_mut(call);
                fault.response = kind.of_message(fault.response, late);
            }
            Self::Lookup(number) => {
                let fault = plan.lookup_mut(number);
                fault.request = kind.of_message(fault.request, late);
                fault.response = kind.of_response();
            }
            Self::Finding(number) => {
                let fault = plan.lookup_mut(number);
                fault.response = kind.of_message(fault.response, late);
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
            Self::Finding(number) => plan.lookup(number.get())?.response,
        };
        if let MessageDelivery::Delayed(delay) = delivery { Some(delay) } else { None }
    }
}

/// The number of a call or lookup, unless it is too high for a plan.
fn in_plan(number: u32) -> Option<Call> {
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
        _ => *request = RequestDelivery::default(),
    }
}
