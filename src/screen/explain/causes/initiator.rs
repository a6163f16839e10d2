//! Who caused each request of an agent after its first. The network's copies are not requests of an agent.

use retryscope_core::internal::steps;
use retryscope_core::trace::{Event, EventKind, Message, Payload};

use super::History;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Initiator {
    /// The agent retried.
    Agent,
    Sdk,
    /// The agent lost its progress in a crash.
    Restart,
    /// A later step failed, so the agent ran the operation again.
    RepeatedTurn,
    /// A person chose "failed".
    Person,
}

/// What an agent did between one request and its next.
pub(crate) struct Interval<'a> {
    pub(super) previous: &'a Message,
    pub(super) request: &'a Message,
    pub(crate) initiator: Initiator,
    /// A restart that lost the agent's progress.
    pub(super) restart: Option<&'a Event>,
    /// The event that ended the last lookup.
    pub(super) lookup: Option<&'a Event>,
}

impl<'a> History<'a> {
    /// The intervals that lead to each later request of the same agent.
    pub(crate) fn intervals_after(self, request: &'a Message) -> impl Iterator<Item = Interval<'a>> {
        std::iter::successors(self.interval_after(request), move |interval| self.interval_after(interval.request))
    }

    fn interval_after(self, previous: &'a Message) -> Option<Interval<'a>> {
        let mut restart: Option<&Event> = None;
        let mut lookup = None;
        let mut retrier = Initiator::Agent;
        for event in self.events_after(previous) {
            match event.what {
                EventKind::Sent(Message { id, payload: Payload::Request { copy_of: None, .. }, .. }) => {
                    let request = self.trace.message(id);
                    let initiator = match (self.decision_between(previous, request), restart) {
                        (Some(_), _) => Initiator::Person,
                        (None, Some(restart)) if steps::repeats_turn(self.trace, restart.agent, restart.at) => {
                            Initiator::RepeatedTurn
                        }
                        (None, Some(_)) => Initiator::Restart,
                        (None, None) => retrier,
                    };
                    return Some(Interval { previous, request, initiator, restart, lookup });
                }
                EventKind::HarnessResumed { progress_kept: false, .. } => restart = Some(event),
                EventKind::Resending { .. } => retrier = Initiator::Sdk,
                EventKind::AttemptStarted { .. } => retrier = Initiator::Agent,
                EventKind::LookupTimedOut { .. } | EventKind::NothingToRead { .. } => lookup = Some(event),
                EventKind::Arrived(id) => {
                    if let Payload::Finding { found: None, .. } | Payload::LookupFailed { .. } =
                        self.trace.message(id).payload
                    {
                        lookup = Some(event);
                    }
                }
                _ => {}
            }
        }
        None
    }
}
