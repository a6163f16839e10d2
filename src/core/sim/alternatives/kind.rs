//! The user can pick a message of a run, and ask what else could have happened to it. Each answer is an *alternative*,
//! such as "the message is lost".
//!
//! To simulate an alternative, the fault plan needs a new `MessageDelivery` or `RequestDelivery`, which tells the
//! network what to do with the message. This file chooses that value.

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
    /// The delivery of a request under this alternative. `current` is its delivery in the run that the user is looking
    /// at. `late_delay` is how long a late message takes.
    pub(super) fn request_delivery(self, current: RequestDelivery, late_delay: SimDuration) -> RequestDelivery {
        if self == Self::Twice {
            return match current {
                // The request is already repeated, by the network (`Copied`) or by a message queue (`Leased`).
                RequestDelivery::Copied { .. } | RequestDelivery::Leased { .. } => current,
                _ => RequestDelivery::Copied { copies: Copies::new(2), apart: SimDuration::secs(1) },
            };
        }

        match current {
            // A refused connection already counts as a reset, so keep the refusal.
            RequestDelivery::Refused if self == Self::Reset => current,
            RequestDelivery::Once(delivery) => RequestDelivery::Once(self.message_delivery(delivery, late_delay)),
            // Drop the current fault, and apply the alternative to a request that is delivered normally.
            _ => RequestDelivery::Once(self.message_delivery(MessageDelivery::Delivered, late_delay)),
        }
    }

    /// Like [`Self::request_delivery`], for any message that is sent only once. `Late` never shortens an existing
    /// delay.
    pub(super) fn message_delivery(self, current: MessageDelivery, late_delay: SimDuration) -> MessageDelivery {
        match (self, current) {
            (Self::Lost, _) => MessageDelivery::Lost,
            (Self::Reset, _) => MessageDelivery::Reset,
            // A random delay already counts as late, so keep that delay.
            (Self::Late, MessageDelivery::Drawn { .. }) => current,
            (Self::Late, MessageDelivery::Delayed(by)) => MessageDelivery::Delayed(by.max(late_delay)),
            (Self::Late, _) => MessageDelivery::Delayed(late_delay),
            // Under these alternatives, the message itself arrives normally.
            (Self::OnTime | Self::ResponseLost | Self::Twice, _) => MessageDelivery::Delivered,
        }
    }

    /// What happens to the response if this alternative is applied to a request or a lookup.
    pub(super) const fn response_delivery(self) -> MessageDelivery {
        match self {
            Self::ResponseLost => MessageDelivery::Lost,
            Self::OnTime | Self::Lost | Self::Reset | Self::Late | Self::Twice => MessageDelivery::Delivered,
        }
    }
}
