//! What happened in an agent's attempts, as causes of its outcome.
//!
//! An explanation has room for only a few causes, so the attempts in the middle are left out. For example, if three
//! responses are lost, the causes name response 1 and response 3.

use retryscope_core::internal::steps::{self, StepKind};
use retryscope_core::model::text::truncated_name;
use retryscope_core::model::{AgentId, Time};
use retryscope_core::trace::{EventKind, Message, OutcomeKind, Payload};

use crate::explain::causes::{Cause, RunHistory};

impl<'a> RunHistory<'a> {
    /// What went wrong with the agent's first request, its last request and its last lookup.
    pub(super) fn obstacle_causes(self, agent: AgentId, kind: OutcomeKind) -> Vec<Cause> {
        // If the agent wrongly reports "failed", explain the request that took effect instead of the first request.
        let unnoticed_success =
            if kind == OutcomeKind::FalseFailure { self.request_that_took_effect(agent) } else { None };
        let mut requests = Vec::from_iter(unnoticed_success.or_else(|| self.first_request(agent)));
        requests.extend(self.last_request(agent));
        requests.dedup_by_key(|request| request.id);

        let obstacles = requests.into_iter().filter_map(|request| self.obstacle(request));
        obstacles.map(|obstacle| obstacle.cause()).chain(self.last_lookup_cause(agent)).collect()
    }

    /// A lookup that left the agent without a result, just before its report.
    fn last_lookup_cause(self, agent: AgentId) -> Option<Cause> {
        self.events_at_report(agent).find_map(|event| {
            let found_nothing = matches!(event.what, EventKind::Arrived(id)
                if matches!(self.trace.message(id).payload, Payload::Finding { found: None, .. }));
            let clause =
                if found_nothing { "the last lookup found nothing" } else { self.lookup_failure(event)?.clause() };
            Some(Cause::of_agent(event, clause))
        })
    }

    /// The cause for a last attempt in which the harness resent a key that it had pinned earlier.
    pub(super) fn resent_key_cause(self, agent: AgentId) -> Option<Cause> {
        let request = self.last_request(agent)?;
        let sends_record =
            steps::at(self.trace, agent, request.sent_at).any(|step| matches!(step.kind, StepKind::Sends(..)));
        let is_new_record =
            steps::at(self.trace, agent, request.sent_at).any(|step| matches!(step.kind, StepKind::Saves(_)));
        if is_new_record || !sends_record {
            return None;
        }

        let id = truncated_name(&self.trace.task_of(agent).id);
        let clause = format!("the harness resent the key and arguments from its record of {id}");
        Some(Cause::of_sender(request, &clause))
    }

    fn request_that_took_effect(self, agent: AgentId) -> Option<&'a Message> {
        let mut own_effects = self.snapshot.ledger.iter().filter(|charge| charge.agent == agent);
        own_effects.find_map(|charge| charge.request).map(|request| self.request_as_sent(request))
    }

    fn first_request(self, agent: AgentId) -> Option<&'a Message> {
        let first_attempt = self.snapshot.attempts().find(|attempt| attempt.agent == agent)?;
        self.requests_since(agent, first_attempt.started_at).next()
    }

    /// The request that began the agent's last attempt.
    fn last_request(self, agent: AgentId) -> Option<&'a Message> {
        self.requests_since(agent, self.snapshot.last_attempt_of(agent)?.started_at).next()
    }

    fn requests_since(self, agent: AgentId, at: Time) -> impl Iterator<Item = &'a Message> {
        // A request with `copy_of` was made by the network, and not sent by the agent.
        self.trace.sent_since(at).filter(move |message| {
            message.agent == agent && matches!(message.payload, Payload::Request { copy_of: None, .. })
        })
    }
}
