//! The messages of the band, the strip between the agent and the service on a horizontal timeline, and their styles.

use retryscope_core::model::Time;
use retryscope_core::trace::{Message, MessageId, Notice, Payload, Response, Trace};

use super::axis::Axis;
use crate::theme::StyleRole;

/// The style of a message. Lost and delayed messages stand out, whatever they carry.
pub fn role(trace: &Trace, message: &Message) -> StyleRole {
    let latency = trace.scenario().network.latency;
    let is_late = message.arrives_at().is_some_and(|at| at - message.sent_at > latency) && !trace.is_on_time(message);
    match message.payload {
        _ if trace.is_unseen(message.id) => StyleRole::Dim,
        _ if message.arrives_at().is_none() => StyleRole::Lost,
        Payload::Request { copy_of: None, .. } | Payload::Response { .. } if is_late => StyleRole::Late,
        Payload::Request { .. } if message.agent.index() > 0 => StyleRole::Other,
        Payload::Request { .. } => StyleRole::Request,
        Payload::Response { answer: Response::Success { .. }, .. } => StyleRole::Response,
        Payload::Response { .. } => StyleRole::Bad,
        Payload::Notice { notice: Notice::Progress, .. } => StyleRole::Dim,
        Payload::Notice { notice: Notice::Cancel, .. } => StyleRole::Lost,
        Payload::Lookup { .. } | Payload::Finding { .. } | Payload::LookupFailed { .. } => StyleRole::Lookup,
    }
}

/// The messages sent by `until`, in order. A long run is sampled, with a separate sample of lost and delayed messages.
pub(super) fn visible_messages<'a>(trace: &'a Trace, axis: &Axis, until: Time) -> impl Iterator<Item = &'a Message> {
    let sent = trace.sent_until(until);
    let mut indices = axis.thinned(sent, 1, |at| trace.sent_until(at));
    if indices.len() < sent {
        let faulty = trace.irregular_messages();
        let faulty_until = |at| faulty.partition_point(|id| trace.message(*id).sent_at <= at);
        indices.extend(axis.thinned(faulty_until(until), 1, faulty_until).into_iter().map(|n| faulty[n].index()));
        indices.sort_unstable();
        indices.dedup();
    }
    indices.into_iter().map(|index| trace.message(MessageId::from_index(u32::try_from(index).unwrap_or(u32::MAX))))
}
