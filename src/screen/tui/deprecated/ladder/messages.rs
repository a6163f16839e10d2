//! Chooses and styles the messages on a horizontal timeline. They are drawn between the agent and the service.

use retryscope_core::model::Time;
use retryscope_core::trace::{Message, MessageId, Notice, Payload, Response, Trace};

use super::axis::Axis;
use crate::theme::StyleRole;

/// The style of a message. A lost message stands out, and so does a delayed request or response.
pub fn role(trace: &Trace, message: &Message) -> StyleRole {
    // In a recorded run, only one end of a message may have been observed.
    if trace.is_unseen(message.id) {
        return StyleRole::Dim;
    }
    let Some(arrives_at) = message.arrives_at() else { return StyleRole::Lost };

    // Real latencies vary, so in a recorded run `is_on_time` tolerates a little over twice the usual latency. A slow
    // message is late only if it exceeds that tolerance. A simulated run has no tolerance.
    let is_slower_than_usual = arrives_at - message.sent_at > trace.scenario().network.latency;
    let is_late = is_slower_than_usual && !trace.is_on_time(message);
    let is_from_first_agent = message.agent.index() == 0;
    match message.payload {
        Payload::Request { copy_of: None, .. } | Payload::Response { .. } if is_late => StyleRole::Late,
        Payload::Request { .. } if is_from_first_agent => StyleRole::Request,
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
/// A long run has too many messages to draw. [`Axis::thinned`] therefore divides the axis into buckets, and takes a
/// sample of a few messages from each bucket.
pub(super) fn visible_messages<'a>(trace: &'a Trace, axis: &Axis, until: Time) -> impl Iterator<Item = &'a Message> {
    /// The width of a bucket in Braille dots, of which a column has two.
    const BUCKET_DOTS: usize = 1;

    let count_sent_until = |at| trace.sent_until(at);
    let sent_count = count_sent_until(until);
    let mut indices = axis.thinned(sent_count, BUCKET_DOTS, count_sent_until);
    if indices.len() < sent_count {
        // The sample may have missed the lost and delayed messages, so add a second sample of only those.
        let faulty = trace.irregular_messages();
        let count_faulty_until = |at| faulty.partition_point(|id| trace.message(*id).sent_at <= at);
        let sample = axis.thinned(count_faulty_until(until), BUCKET_DOTS, count_faulty_until);
        indices.extend(sample.into_iter().map(|position| faulty[position].index()));
        indices.sort_unstable();
        indices.dedup();
    }
    indices.into_iter().map(|index| trace.message(MessageId::from_index(u32::try_from(index).unwrap_or(u32::MAX))))
}
