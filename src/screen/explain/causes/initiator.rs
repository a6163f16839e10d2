//! Who made an agent send its request again: the agent itself, its SDK, a restart, a repeated turn or a person.
//!
//! The answer is in the agent's events between two of its requests. For example, an agent sends request 1, crashes,
//! resumes without its progress, and sends request 2. The initiator of request 2 is the restart. A copy that the
//! network makes of a request does not count.

use retryscope_core::model::AgentId;
use retryscope_core::trace::steps::{self, HarnessStep, StepKind};
use retryscope_core::trace::{Event, EventKind, Message, Payload};

use super::{Cause, RunHistory, StageAnchor};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RetryInitiator {
    /// The agent retried.
    Agent,
    /// The SDK resent the request, within one attempt of the agent.
    Sdk,
    /// The agent lost its progress in a crash.
    Restart,
    /// Something later in the agent's turn failed, so the agent ran the operation again.
    RepeatedTurn,
    /// A person chose "failed", which lets the operation run again.
    Person,
}

/// An *interval*: what an agent did between one request and its next.
pub(crate) struct Interval<'a> {
    /// The request that starts the interval.
    pub(super) previous: &'a Message,
    /// The request that ends it.
    pub(super) retry: &'a Message,
    pub(crate) initiator: RetryInitiator,
    /// A restart that lost the agent's progress.
    pub(super) restart: Option<&'a Event>,
    /// The end of the last unsuccessful lookup.
    pub(super) lookup_end: Option<&'a Event>,
}

impl<'a> RunHistory<'a> {
    /// The intervals that lead to each later request of the same agent.
    pub(crate) fn intervals_after(self, request: &'a Message) -> impl Iterator<Item = Interval<'a>> {
        std::iter::successors(self.interval_after(request), move |interval| self.interval_after(interval.retry))
    }

    /// `None` if the agent has sent no request since `previous`.
    fn interval_after(self, previous: &'a Message) -> Option<Interval<'a>> {
        let mut restart: Option<&Event> = None;
        let mut lookup_end = None;
        let mut agent_or_sdk = RetryInitiator::Agent;
        for event in self.events_after(previous) {
            match event.what {
                EventKind::Sent(Message { id, payload: Payload::Request { copy_of: None, .. }, .. }) => {
                    let retry = self.trace.message(id);
                    let initiator = if self.person_decision_between(previous, retry).is_some() {
                        RetryInitiator::Person
                    } else if let Some(restart) = restart {
                        // A repeated turn has the same events as a crash. Only `steps`, the log of the harness's
                        // decisions, tells them apart.
                        let repeats_turn = steps::repeats_turn(self.trace, restart.agent, restart.at);
                        if repeats_turn { RetryInitiator::RepeatedTurn } else { RetryInitiator::Restart }
                    } else {
                        agent_or_sdk
                    };
                    return Some(Interval { previous, retry, initiator, restart, lookup_end });
                }
                EventKind::HarnessResumed { progress_kept: false, .. } => restart = Some(event),
                EventKind::Resending { .. } => agent_or_sdk = RetryInitiator::Sdk,
                EventKind::AttemptStarted { .. } => agent_or_sdk = RetryInitiator::Agent,
                EventKind::LookupTimedOut { .. } | EventKind::LookupImpossible { .. } => lookup_end = Some(event),
                EventKind::Arrived(id) => {
                    if let Payload::LookupResult { found: None, .. } | Payload::LookupFailed { .. } =
                        self.trace.message(id).payload
                    {
                        lookup_end = Some(event);
                    }
                }
                _ => {}
            }
        }
        None
    }

    /// The decision of "failed" that made an agent send `next`, if there was one. `previous` is the same agent's
    /// earlier request, and only a decision after that request counts.
    pub(super) fn person_decision_between(self, previous: &Message, next: &Message) -> Option<&'a HarnessStep> {
        let decision = steps::latest_person_decision(self.trace, previous.agent, next.sent_at)?;
        if self.is_sent_after(previous, decision) {
            return None;
        }
        steps::is_rerun_by_person(self.trace, previous.agent, decision.at).then_some(decision)
    }

    fn is_sent_after(self, request: &Message, decision: &HarnessStep) -> bool {
        if request.sent_at > decision.at {
            return true;
        }

        // If both have the same time, only the order of events tells which came first.
        let event_count_before_decision = decision.events_before as usize;
        (event_count_before_decision..)
            .map_while(|index| self.trace.event(index))
            .take_while(|event| event.at == decision.at)
            .any(|event| event.what == EventKind::Sent(*request))
    }

    /// Describes the person's latest decision about an agent's operation, if they have made one.
    pub(super) fn person_decision_cause(self, agent: AgentId) -> Option<Cause> {
        let decision = steps::latest_person_decision(self.trace, agent, self.snapshot.at)?;
        let clause = match (decision.kind, self.trace.spec().person_wait_time()) {
            // The person found the effect and the pinned key's record accepted their decision.
            // Also say how long they had waited.
            (StepKind::PersonDecides { found: Some(effect), is_accepted: true }, Some(wait)) => {
                let effect = self.trace.effect_id(effect);
                format!("the person waited {}, found {effect} and chose \"completed\"", wait.human())
            }
            _ => decision.past_tense_clause(self.trace)?,
        };
        Some(Cause::new(decision.at, StageAnchor::Step(*decision), &clause))
    }
}
