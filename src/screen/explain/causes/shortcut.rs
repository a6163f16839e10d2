//! Explains why an agent's call made no new effect, as in "the lookup found `ch_1`, so a retry was not needed".
//!
//! Such a call took a *shortcut*: its result came from a pinned key's record, the agent's cache, a replayed response
//! or a lookup. That usually prevents a duplicate, but it can also lose an effect. If two invoices have the same hashed
//! key, the service answers the second with the charge for the first.

use retryscope_core::internal::spec::{HasSpec as _, KeySource};
use retryscope_core::internal::steps;
use retryscope_core::model::AgentId;
use retryscope_core::trace::{ChargeId, Event, EventKind, MessageId, OutcomeKind};

use super::{ACTIONS_SEARCHED, Cause, RunHistory, StageAnchor};
use crate::explain::wording::agent_name;

impl RunHistory<'_> {
    /// The agent's shortcut, if it had one, as a cause of its outcome.
    pub(super) fn shortcut_cause(self, agent: AgentId, outcome: OutcomeKind) -> Option<Cause> {
        let trace = self.trace;

        // A pinned key's record answered or stopped the call, so the harness sent nothing.
        if let Some((reported_at, _)) = self.snapshot.report_of(agent)
            && let Some(step) = steps::call_ended_unsent(trace, agent, reported_at)
            && let Some(clause) = step.past_tense_clause(trace)
        {
            return Some(Cause::new(step.at, StageAnchor::Step(*step), &clause));
        }

        // The agent's cache answered the call.
        if let Some(event) = self.events_at_report(agent).find(|event| event.what == EventKind::Remembered) {
            let name = agent_name(trace, agent);
            let clause = format!("{name} took its call for a repeat of an earlier success, and sent nothing");
            return Some(Cause::of_agent(event, &clause));
        }

        for action in trace.service_actions(self.snapshot.at).iter().rev().take(ACTIONS_SEARCHED) {
            if let Some(event) = action.event(trace)
                && event.agent == agent
                && let Some(cause) = self.shortcut_at_service(event, outcome)
            {
                return Some(cause);
            }
        }
        None
    }

    /// The shortcut that an event of the service gave its agent, if it is a replay or a lookup that found an effect.
    fn shortcut_at_service(self, event: &Event, outcome: OutcomeKind) -> Option<Cause> {
        let trace = self.trace;
        let agent = event.agent;
        let noun = &trace.task_of(agent).effect().noun;
        let is_for_own_task = |charge: ChargeId| trace.ledger()[charge.index()].task == Some(trace.task_id_of(agent));

        let clause = match event.what {
            EventKind::Replayed { charge: Some(charge), .. } if is_for_own_task(charge) => {
                format!("the service recognised the key, so there is no second {noun}")
            }
            // This replay returned another operation's effect, or none. It is a cause only if the agent believed it.
            EventKind::Replayed { request, charge, .. } if self.believed_response_to(agent, outcome, request) => {
                match charge {
                    Some(charge) if *trace.spec().key_source_of(agent) == KeySource::Hashed => {
                        format!(
                            "equal arguments gave an equal hash, so the service returned {}",
                            trace.effect_id(charge)
                        )
                    }
                    Some(charge) => {
                        format!("another task had used the key, so the service returned {}", trace.effect_id(charge))
                    }
                    None => format!("the service had saved the key without the {noun}, and returned a success"),
                }
            }
            EventKind::Read { lookup, found: Some(charge), .. }
                if self.believed_response_to(agent, outcome, lookup) =>
            {
                if is_for_own_task(charge) {
                    format!("the lookup found {}, so a retry was not needed", trace.effect_id(charge))
                } else {
                    format!("the lookup found {}, which belongs to another task", trace.effect_id(charge))
                }
            }
            _ => return None,
        };
        Some(Cause::new(event.at, StageAnchor::Service(event.what.message()?), &clause))
    }

    /// Whether the agent reported a success at the instant at which the response to a request or lookup reached it.
    fn believed_response_to(self, agent: AgentId, outcome: OutcomeKind, request: MessageId) -> bool {
        // A quiet duplicate also reports a success, but a shortcut does not explain a duplicate.
        if !matches!(outcome, OutcomeKind::Right | OutcomeKind::FalseSuccess) {
            return false;
        }
        self.events_at_report(agent).any(|event| match event.what {
            EventKind::Arrived(id) => self.trace.message(id).answers() == Some(request),
            _ => false,
        })
    }
}
