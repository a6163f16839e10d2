//! Why a task reached the service more than once.
//!
//! The requests behind two effects of one task show one of three cases:
//!
//! | Case | Example |
//! |---|---|
//! | One request arrived twice | `the network delivered request 1 twice` |
//! | Two agents each sent a request | `agent 1 and agent 2 both worked on task-42` |
//! | One agent sent two requests | `response 1 was lost, so the agent retried` |
//!
//! `original` and `duplicate` name the two effects, and `first` and `second` name their requests in the order of
//! sending. These orders can differ: if request 1 is delayed, request 2 makes the original, and request 1 the
//! duplicate.

mod same_agent;

use retryscope_core::model::{AgentId, Time};
use retryscope_core::trace::world::Charge;
use retryscope_core::trace::{Message, MessageId};
use same_agent::FirstRequest;

use super::lookup::LookupMiss;
use super::wait::ObstacleKind;
use super::{Cause, RunHistory, StageAnchor};
use crate::explain::wording::message_name;

/// Why a task reached the service once more.
pub(super) struct Repeat {
    pub(super) reason: RepeatReason,
    /// The steps that led to the repeat, in time order. Each is a clause with a position on the stage.
    pub(super) causes: Vec<Cause>,
}

impl Repeat {
    const fn new(agent: AgentId, kind: RepeatReasonKind, clause: String, causes: Vec<Cause>) -> Self {
        Self { reason: RepeatReason { agent, kind, clause }, causes }
    }

    /// For a recording that lacks one of the requests.
    fn unexplained() -> Self {
        Self::new(AgentId::default(), RepeatReasonKind::Unknown, "the task was sent again".to_owned(), Vec::new())
    }
}

/// The summary of a repeat's causes, in one clause.
#[derive(Clone)]
pub(super) struct RepeatReason {
    pub(super) agent: AgentId,
    pub(super) kind: RepeatReasonKind,
    /// Such as `response 1 was lost, so the agent retried`.
    pub(super) clause: String,
}

/// A reason in a form that can be compared: the retries after losing response 1 and response 2 have the same kind.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum RepeatReasonKind {
    Unknown,
    Redelivery {
        deliveries: usize,
    },
    OtherAgent,
    Restart,
    Person,
    /// A lookup missed the effect.
    Lookup(LookupMiss),
    /// Something went wrong with the previous request. For example, its response was lost.
    Obstacle {
        kind: ObstacleKind,
        is_sdk_retry: bool,
    },
    /// Nothing went wrong. The previous request had succeeded, or the sender did not wait for its response.
    NeedlessRepeat {
        has_succeeded: bool,
    },
}

impl RunHistory<'_> {
    /// Explains two effects of one task.
    pub(super) fn explain_repeat(self, original: &Charge, duplicate: &Charge) -> Repeat {
        // Each effect names the delivery that made it: a request of an agent, or the network's copy of a request.
        let (Some(original_delivery), Some(duplicate_delivery)) = (original.request, duplicate.request) else {
            return Repeat::unexplained();
        };
        // This maps a copy to the request that the agent sent, so `first` and `second` can be the same request.
        let [first, second] = self.requests_in_sending_order(original_delivery, duplicate_delivery);

        if first.id == second.id {
            // Messages are numbered in the order of sending, so the higher ID belongs to a copy.
            let copy = original_delivery.max(duplicate_delivery);
            return self.explain_redelivery(first, copy);
        }
        if first.agent != second.agent {
            let task = &self.trace.task_of(second.agent).id;
            let clause = format!("{} and {} both worked on {task}", first.agent, second.agent);
            let mut causes = Vec::from_iter(self.stale_lookup_cause(second.agent, original, second.sent_at));
            causes.push(Cause::of_sender(second, &clause));
            return Repeat::new(second.agent, RepeatReasonKind::OtherAgent, clause, causes);
        }

        // If the first request was delayed, it may be the one that made the duplicate.
        let effect_of_first_request =
            if self.request_as_sent(duplicate_delivery).id == first.id { duplicate } else { original };
        // If the service forgot a pinned key sooner than the harness assumed, the causes blame that assumption.
        let key_expired_early = self.has_key_expired_early(original, duplicate);
        self.explain_retry(&FirstRequest { request: first, effect: effect_of_first_request, key_expired_early }, second)
    }

    fn explain_redelivery(self, request: &Message, copy: MessageId) -> Repeat {
        // Only a request that goes through a queue has a lease: the time after which the queue delivers it again.
        let lease = self.trace.lease_of(request);
        let copies_sent_until = match lease {
            // A queue may have gone on making copies, up to the time on screen.
            Some(_) => self.snapshot.at,
            // The network makes all its copies at the same instant.
            None => self.trace.message(copy).sent_at,
        };
        let deliveries = self.count_deliveries(request, copies_sent_until);

        let times = times_in_words(deliveries);
        let name = message_name(self.trace, request);
        let clause = match lease {
            Some(lease) => format!("no response came within {}, so the queue delivered {name} {times}", lease.human()),
            None => format!("the network delivered {name} {times}"),
        };
        let causes = vec![Cause::new(self.trace.message(copy).sent_at, StageAnchor::Arrow(copy), &clause)];
        Repeat::new(request.agent, RepeatReasonKind::Redelivery { deliveries }, clause, causes)
    }

    /// Counts the arrivals of a request, and of its copies that were sent by `sent_until`.
    fn count_deliveries(self, request: &Message, sent_until: Time) -> usize {
        let messages = self.trace.sent_since(request.sent_at).take_while(|message| message.sent_at <= sent_until);
        messages
            .filter(|message| self.request_as_sent(message.id).id == request.id && self.has_arrived_on_screen(message))
            .count()
    }
}

/// `twice` or `three times`. It never starts with a digit, which would read as `delivered request 1 3 times`.
fn times_in_words(count: usize) -> String {
    const THREE_TO_TEN: [&str; 8] = ["three", "four", "five", "six", "seven", "eight", "nine", "ten"];
    match count {
        // Two effects prove two deliveries, so never say fewer.
        0..=2 => "twice".to_owned(),
        3..=10 => format!("{} times", THREE_TO_TEN[count - 3]),
        _ => format!("a total of {count} times"),
    }
}
