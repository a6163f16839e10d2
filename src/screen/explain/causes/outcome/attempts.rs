//! What happened in an agent's attempts, as causes of its outcome.
//!
//! An explanation has room for only a few causes, so the attempts in the middle are left out. For example, if three
//! responses are lost, the causes name response 1 and response 3.

use retryscope_core::internal::steps::{self, StepKind};
use retryscope_core::model::text::truncated_name;
use retryscope_core::model::{AgentId, Time};
use retryscope_core::trace::world::Charge;
use retryscope_core::trace::{EventKind, Message, OutcomeKind, Payload};

use crate::explain::causes::initiator::RetryInitiator;
use crate::explain::causes::{Cause, RunHistory};
use crate::explain::wording::{agent_name, message_name};

impl<'a> RunHistory<'a> {
    /// What went wrong with the agent's first request, its last request and its last lookup.
    pub(super) fn obstacle_causes(self, agent: AgentId, kind: OutcomeKind) -> Vec<Cause> {
        // If the agent wrongly reports "failed", explain the request that took effect instead of the first request.
        let unnoticed_success =
            if kind == OutcomeKind::FalseFailure { self.request_that_took_effect(agent) } else { None };
        let mut requests = Vec::from_iter(unnoticed_success.or_else(|| self.first_request(agent)));
        // A false report follows from the last error that the agent saw, which may be that of an SDK's resend.
        let resend = if kind.is_honest() { None } else { self.last_resend(agent) };
        match resend {
            Some(resend) => requests.retain(|request| request.id != resend.id),
            None => requests.extend(self.last_request(agent)),
        }
        requests.dedup_by_key(|request| request.id);

        let obstacles = requests.into_iter().filter_map(|request| self.obstacle(request));
        let mut causes: Vec<Cause> = obstacles.map(|obstacle| obstacle.cause()).collect();
        causes.extend(resend.and_then(|resend| self.obstacle(resend)).map(|obstacle| obstacle.cause_of_last_resend()));

        let task = Some(self.trace.task_id_of(agent));
        let effect = self.snapshot.ledger.iter().find(|effect| effect.task == task);
        match (kind, effect) {
            (OutcomeKind::FalseFailure | OutcomeKind::HonestUnknown, Some(effect)) => {
                causes.extend(self.missed_effect_cause(agent, effect));
                if kind == OutcomeKind::FalseFailure && effect.agent != agent {
                    causes.extend(self.other_agent_cause(effect));
                }
            }
            _ => causes.extend(self.last_lookup_cause(agent, None)),
        }
        causes
    }

    /// Why the agent's lookups did not find the effect. A stale lookup says most, even if it was not the last.
    fn missed_effect_cause(self, agent: AgentId, effect: &Charge) -> Option<Cause> {
        let (reported_at, _) = self.snapshot.report_of(agent)?;
        self.stale_lookup_cause(agent, effect, reported_at).or_else(|| self.last_lookup_cause(agent, Some(effect)))
    }

    fn other_agent_cause(self, effect: &Charge) -> Option<Cause> {
        let name = agent_name(self.trace, effect.agent);
        let clause = format!("{name} ran the same operation, which made {}", self.trace.effect_id(effect.id));
        Some(Cause::of_sender(self.request_as_sent(effect.request?), &clause))
    }

    /// A lookup that left the agent without a result, just before its report.
    fn last_lookup_cause(self, agent: AgentId, missed: Option<&Charge>) -> Option<Cause> {
        self.events_at_report(agent).find_map(|event| {
            let found_nothing = matches!(event.what, EventKind::Arrived(id)
                if matches!(self.trace.message(id).payload, Payload::Finding { found: None, .. }));
            let clause = if !found_nothing {
                self.lookup_failure(event)?.clause().to_owned()
            } else if let Some(effect) = missed
                && let Some(request) = effect.request
            {
                let request = message_name(self.trace, self.trace.message(request));
                self.lookup_miss(event, effect).clause(&request, &self.trace.effect_id(effect.id))
            } else {
                "the last lookup found nothing".to_owned()
            };
            Some(Cause::of_agent(event, &clause))
        })
    }

    /// The agent's last request, if its SDK sent it.
    fn last_resend(self, agent: AgentId) -> Option<&'a Message> {
        let interval = self.intervals_after(self.last_request(agent)?).last()?;
        (interval.initiator == RetryInitiator::Sdk).then_some(interval.retry)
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
