//! Chooses and styles the messages on a horizontal timeline. They are drawn between the agent and the service.

use retryscope_core::model::Time;
use retryscope_core::trace::{Message, MessageId, Notice, Payload, Response, Trace};

use super::axis::Axis;
use crate::theme::StyleRole;

/// The style of a message. A lost message stands out, and so does a delayed request or response.
pub fn role(trace: &Trace, message: &Message) -> StyleRole {
    if trace.is_unseen(message.id) {
        return StyleRole::Dim;
    }
    let Some(arrives_at) = message.arrives_at() else { return StyleRole::Lost };

    // A message that is not on time is either early or late.
    let is_slower_than_usual = arrives_at - message.sent_at > trace.scenario().network.latency;
    let is_late = is_slower_than_usual && !trace.is_on_time(message);
    let is_from_first_agent = message.agent.index() == 0;
    match message.payload {
        // The network's copy of a request keeps the colour of a request, however long it takes.
        Payload::Request { copy_of: None, .. } | Payload::Response { .. } if is_late => StyleRole::Late,
        Payload::Request { .. } if is_from_first_agent => StyleRole::Request,
        // The requests of any further agent get another colour.
        Payload::Request { .. } => StyleRole::Other,
        Payload::Response { answer: Response::Success { .. }, .. } => StyleRole::Response,
        Payload::Response { .. } => StyleRole::Bad,
        Payload::Notice { notice: Notice::Progress, .. } => StyleRole::Dim,
        Payload::Notice { notice: Notice::Cancel, .. } => StyleRole::Lost,
        Payload::Lookup { .. } | Payload::Finding { .. } | Payload::LookupFailed { .. } => StyleRole::Lookup,
    }
}

/// The messages to draw, of those that were sent by `until`, in order.
///
/// A long run has too many messages to draw, so [`Axis::thinned`] takes a sample.
pub(super) fn visible_messages<'a>(trace: &'a Trace, axis: &Axis, until: Time) -> impl Iterator<Item = &'a Message> {
    /// The width of a bucket in Braille dots, of which a column has two.
    const BUCKET_DOTS: usize = 1;

    let count_sent_until = |at| trace.sent_until(at);
    let sent_count = count_sent_until(until);
    let mut indices = axis.thinned(sent_count, BUCKET_DOTS, count_sent_until);
    let has_dropped_messages = indices.len() < sent_count;
    if has_dropped_messages {
        // The sample may have missed the *irregular* messages, such as lost or delayed ones. Sample those separately.
        let irregular_ids = trace.irregular_messages();
        let count_irregular_until = |at| irregular_ids.partition_point(|id| trace.message(*id).sent_at <= at);
        let sample = axis.thinned(count_irregular_until(until), BUCKET_DOTS, count_irregular_until);
        indices.extend(sample.into_iter().map(|position| irregular_ids[position].index()));
        indices.sort_unstable();
        indices.dedup();
    }
    indices.into_iter().map(|index| trace.message(MessageId::from_index(u32::try_from(index).unwrap_or(u32::MAX))))
}
