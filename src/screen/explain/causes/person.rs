//! What a person's decision contributed to a run.
//!
//! After a report of "unknown", a person looks in the ledger. If they choose "failed", the operation can run again.

use retryscope_core::internal::spec::HasSpec as _;
use retryscope_core::internal::steps::{self, HarnessStep, StepKind};
use retryscope_core::model::AgentId;
use retryscope_core::trace::{EventKind, Message};

use super::{Cause, RunHistory, StageAnchor};

impl<'a> RunHistory<'a> {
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
