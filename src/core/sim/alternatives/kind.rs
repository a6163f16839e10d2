//! The things that can happen to a message, and the delivery that a fault plan states for each.
//!
//! In each function, `present` is the message's delivery in the current run, and `late` is the delay of a late message.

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
    pub(super) fn of_request(self, present: RequestDelivery, late: SimDuration) -> RequestDelivery {
        match (self, present) {
            (Self::Twice, RequestDelivery::Copied { .. } | RequestDelivery::Leased { .. })
            | (Self::Reset, RequestDelivery::Refused) => present,
            (Self::Twice, _) => RequestDelivery::Copied { copies: Copies::new(2), apart: SimDuration::secs(1) },
            (_, RequestDelivery::Once(one)) => RequestDelivery::Once(self.of_message(one, late)),
            _ => RequestDelivery::Once(self.of_message(MessageDelivery::Delivered, late)),
        }
    }

    /// The new delivery of a single message. An existing delay is never shortened.
    pub(super) fn of_message(self, present: MessageDelivery, late: SimDuration) -> MessageDelivery {
        match (self, present) {
            (Self::Lost, _) => MessageDelivery::Lost,
            (Self::Reset, _) => MessageDelivery::Reset,
            (Self::Late, MessageDelivery::Drawn { .. }) => present,
            (Self::Late, MessageDelivery::Delayed(by)) => MessageDelivery::Delayed(by.max(late)),
            (Self::Late, _) => MessageDelivery::Delayed(late),
            (Self::OnTime | Self::ResponseLost | Self::Twice, _) => MessageDelivery::Delivered,
        }
    }

    /// The new delivery of the response to a request or lookup that is changed.
    pub(super) const fn of_response(self) -> MessageDelivery {
        match self {
            Self::ResponseLost => MessageDelivery::Lost,
            Self::OnTime | Self::Lost | Self::Reset | Self::Late | Self::Twice => MessageDelivery::Delivered,
        }
    }
}
