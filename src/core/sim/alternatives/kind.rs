//! The things that can happen to a message, and the delivery that a fault plan states for each.
//!
//! `current` is the message's delivery in the current run, and `late_delay` is how long a late message takes.

use strum::VariantArray;

use crate::model::SimDuration;
use crate::model::fault::{Copies, MessageDelivery, RequestDelivery};

/// In display order.
#[derive(Clone, Copy, PartialEq, Eq, VariantArray)]
pub(super) enum AlternativeKind {
    /// The message and its response both arrive normally.
    OnTime,
    Lost,
    ResponseLost,
    /// The connection is reset.
    Reset,
    /// It arrives long after the timeout.
    Late,
    Twice,
}

impl AlternativeKind {
    /// The new delivery of a call's request. An existing fault of the same kind keeps its parameters.
    pub(super) fn request_delivery(self, current: RequestDelivery, late_delay: SimDuration) -> RequestDelivery {
        match (self, current) {
            // Copies and a queue's redelivery (`Leased`) already repeat the request. A refusal is a connection error.
            (Self::Twice, RequestDelivery::Copied { .. } | RequestDelivery::Leased { .. })
            | (Self::Reset, RequestDelivery::Refused) => current,
            (Self::Twice, _) => RequestDelivery::Copied { copies: Copies::new(2), apart: SimDuration::secs(1) },
            (_, RequestDelivery::Once(delivery)) => RequestDelivery::Once(self.message_delivery(delivery, late_delay)),
            // Any other alternative replaces the copies, the lease or the refusal.
            _ => RequestDelivery::Once(self.message_delivery(MessageDelivery::Delivered, late_delay)),
        }
    }

    /// The new delivery of a single message. An existing delay is never shortened.
    pub(super) fn message_delivery(self, current: MessageDelivery, late_delay: SimDuration) -> MessageDelivery {
        match (self, current) {
            (Self::Lost, _) => MessageDelivery::Lost,
            (Self::Reset, _) => MessageDelivery::Reset,
            // A random delay already counts as late.
            (Self::Late, MessageDelivery::Drawn { .. }) => current,
            (Self::Late, MessageDelivery::Delayed(by)) => MessageDelivery::Delayed(by.max(late_delay)),
            (Self::Late, _) => MessageDelivery::Delayed(late_delay),
            // `response_delivery` loses the response, and `request_delivery` makes the copy.
            (Self::OnTime | Self::ResponseLost | Self::Twice, _) => MessageDelivery::Delivered,
        }
    }

    /// The new delivery of the response to a request or lookup that is changed.
    pub(super) const fn response_delivery(self) -> MessageDelivery {
        match self {
            Self::ResponseLost => MessageDelivery::Lost,
            Self::OnTime | Self::Lost | Self::Reset | Self::Late | Self::Twice => MessageDelivery::Delivered,
        }
    }
}
