//! Why a run without a duplicate ended as it did.
//!
//! The explanation has a headline, a line of detail, and a list of *causes* that tell one agent's story. For example:
//!
//! 1. Response 1 was lost.
//! 2. The harness resent its pinned key.
//! 3. The service replayed its first response.
//!
//! | Kind of cause | Meaning | Example |
//! |---|---|---|
//! | *Obstacle* | Something went wrong. | Cause 1 |
//! | Resent key | The harness sent the key from its record again. | Cause 2 |
//! | *Shortcut* | The agent got its result without a new effect. | Cause 3, or a lookup that finds the charge |
//! | *Decision* | A person settled an unknown outcome. | The person finds the charge in the ledger. |
//! | Report | The agent ended without a known success. | The agent gave up and reported "failed". |

use retryscope_core::internal::steps::StepKind;
use retryscope_core::internal::{caveat, steps};
use retryscope_core::model::text::{capital, truncated_name};
use retryscope_core::model::{AgentId, Time};
use retryscope_core::trace::{Event, EventKind, Message, OutcomeKind, Payload, Report};

use super::{CAUSES_MAX, Cause, Explanation, RunHistory, StageAnchor};
use crate::explain::wording::agent_name;

const NOTHING_WRONG: &str = "Nothing is wrong with the ledger so far.";

impl<'a> RunHistory<'a> {
    pub(super) fn explain_outcome(self) -> Explanation {
        let trace = self.trace;
        if let Some(reason) = trace.unknown_verdict_reason() {
            return Explanation::without_causes(format!("The outcome is unknown, because {reason}."));
        }
        if !self.snapshot.ended {
            return Explanation::without_causes(NOTHING_WRONG.to_owned());
        }
        if trace.misses_report() {
            let count = trace.scenario().task.effect().counted(self.snapshot.charged());
            return Explanation::without_causes(format!("The ledger holds {count}, and no report was observed."));
        }

        // Kinds of outcome are ordered from the best to the worst.
        let worst = trace.agents().zip(trace.kinds()).max_by_key(|(_, kind)| *kind);
        let Some((worst_agent, kind)) = worst else { return Explanation::without_causes(NOTHING_WRONG.to_owned()) };
        // A caveat is a reason to doubt an outcome that looks right, such as a request that is still in flight.
        if let Some(caveat) = caveat::of_run(trace) {
            let [headline, detail] = caveat.sentences(trace);
            return Explanation { headline, detail, causes: Vec::new() };
        }

        if kind == OutcomeKind::Right {
            // Every agent is right. Prefer an agent with a shortcut: if worker 1 charges normally and worker 2 gets a
            // replay, only worker 2's shortcut explains why there is one charge.
            return self.explain_success(self.last_agent_with_shortcut().unwrap_or(worst_agent));
        }
        self.explain_other_outcome(worst_agent, kind)
    }

    /// Explains an agent that rightly reported "completed".
    fn explain_success(self, agent: AgentId) -> Explanation {
        let kind = OutcomeKind::Right;
        let shortcut = self.shortcut_cause(agent, kind);
        let decision = self.decision_of_person(agent);
        let mut causes = self.obstacle_causes(agent, kind);

        let outcome = self.outcome_sentence(agent, kind);
        let (headline, detail) = match &shortcut {
            Some(shortcut) => (shortcut.sentence.clone(), outcome),
            None => (outcome, String::new()),
        };

        // Also say what led to the shortcut. For example, a resent key explains a replay.
        if shortcut.is_some() {
            causes.extend(self.resent_pinned_key(agent));
        }
        // If a person has decided the outcome, list that decision as the cause instead of the shortcut.
        causes.extend(decision.or(shortcut));
        Explanation { headline, detail, causes: latest_causes(causes) }
    }

    /// Explains an agent that reported "unknown" or "failed", or wrongly reported "completed".
    ///
    /// | A person has decided | Outcome | Headline | Detail |
    /// |---|---|---|---|
    /// | Yes | An honest "unknown" | The decision | None |
    /// | Yes | Any other | The outcome | The decision |
    /// | No | Any | The outcome | The shortcut, or else the last obstacle |
    fn explain_other_outcome(self, agent: AgentId, kind: OutcomeKind) -> Explanation {
        let shortcut = self.shortcut_cause(agent, kind);
        let decision = self.decision_of_person(agent);
        let report_cause = self.reason_for_report(agent, kind, shortcut.as_ref());
        let mut causes = self.obstacle_causes(agent, kind);

        let outcome = self.outcome_sentence(agent, kind);
        let (headline, detail) = match &decision {
            // `outcome` says that the agent "asks a person", which is out of date once the person has decided.
            Some(decision) if kind == OutcomeKind::HonestUnknown => (decision.sentence.clone(), String::new()),
            Some(decision) => (outcome, decision.sentence.clone()),
            None => {
                let last_obstacle = causes.last();
                let main_cause = shortcut.as_ref().or(last_obstacle);
                (outcome, main_cause.map(|cause| cause.sentence.clone()).unwrap_or_default())
            }
        };

        // If a person has decided the outcome, list that decision as the cause instead of the shortcut.
        causes.extend(decision.or(shortcut));
        causes.extend(report_cause);
        Explanation { headline, detail, causes: latest_causes(causes) }
    }

    /// Whether a real client performed more operations than the trace's scenario lists. For example, the client charged
    /// three invoices, but the scenario of its recording lists one operation.
    fn has_unlisted_operations(self) -> bool {
        self.trace.has_more_tasks()
    }

    /// What went wrong with the agent's first request, its last request and its last lookup.
    fn obstacle_causes(self, agent: AgentId, kind: OutcomeKind) -> Vec<Cause> {
        // If the agent wrongly reports "failed", explain the request that took effect instead of the first request.
        let unnoticed_success =
            if kind == OutcomeKind::FalseFailure { self.request_that_took_effect(agent) } else { None };
        let mut requests = Vec::from_iter(unnoticed_success.or_else(|| self.first_request(agent)));
        requests.extend(self.last_request(agent));
        requests.dedup_by_key(|request| request.id);

        let obstacles = requests.into_iter().filter_map(|request| self.obstacle(request));
        obstacles.map(|obstacle| obstacle.cause()).chain(self.failed_last_lookup(agent)).collect()
    }

    fn last_agent_with_shortcut(self) -> Option<AgentId> {
        self.trace.agents().filter(|agent| self.shortcut_cause(*agent, OutcomeKind::Right).is_some()).last()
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

    /// The agent's events at the instant of its report.
    pub(super) fn events_at_report(self, agent: AgentId) -> impl Iterator<Item = &'a Event> {
        let reported_at = self.snapshot.report_of(agent).map(|(at, _)| at);
        reported_at.into_iter().flat_map(|at| self.trace.events_at(at)).filter(move |event| event.agent == agent)
    }

    /// A lookup that left the agent without a result, just before its report.
    fn failed_last_lookup(self, agent: AgentId) -> Option<Cause> {
        self.events_at_report(agent).find_map(|event| {
            let found_nothing = matches!(event.what, EventKind::Arrived(id)
                if matches!(self.trace.message(id).payload, Payload::Finding { found: None, .. }));
            let clause =
                if found_nothing { "the last lookup found nothing" } else { self.lookup_failure(event)?.clause() };
            Some(Cause::of_agent(event, clause))
        })
    }

    /// The cause for a last attempt in which the harness resent a key that it had pinned earlier.
    fn resent_pinned_key(self, agent: AgentId) -> Option<Cause> {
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

    /// The agent's report beside the contents of the ledger, as a sentence.
    fn outcome_sentence(self, agent: AgentId, kind: OutcomeKind) -> String {
        let name = capital(&agent_name(self.trace, agent));
        let effect = self.trace.task_of(agent).effect();
        let noun = &effect.noun;
        let has_unlisted_operations = self.has_unlisted_operations();
        let has_several_operations = self.snapshot.charged_each().len() > 1 || has_unlisted_operations;
        let of_operation = if has_unlisted_operations {
            // One agent has performed several operations, so "its operation" would be ambiguous.
            " for one operation"
        } else if has_several_operations {
            " for its operation"
        } else {
            ""
        };

        match kind {
            OutcomeKind::Right if has_several_operations => format!("There is one {noun} for each operation."),
            OutcomeKind::Right if self.trace.agents().len() > 1 => {
                format!("There is one {noun}, as the agents report.")
            }
            OutcomeKind::Right => format!("There is one {noun}, as the agent reports."),
            OutcomeKind::HonestUnknown => format!("{name} cannot know the outcome, so it asks a person."),
            OutcomeKind::HonestFailure => format!("{name} reports \"failed\", and there is no {noun}{of_operation}."),
            OutcomeKind::FalseFailure => {
                format!("{name} reports \"failed\", but there is {}{of_operation}.", effect.noun_with_article())
            }
            OutcomeKind::FalseSuccess => format!("{name} reports \"completed\", but there is no {noun}{of_operation}."),
            // Only a fallback: the parent module explains a duplicate in the ledger.
            OutcomeKind::LoudDuplicate | OutcomeKind::QuietDuplicate => "A task took effect more than once.".to_owned(),
        }
    }

    /// How the agent came to its report, for any outcome but `Right`.
    fn reason_for_report(self, agent: AgentId, kind: OutcomeKind, shortcut: Option<&Cause>) -> Option<Cause> {
        let name = agent_name(self.trace, agent);
        let (at, report) = self.snapshot.report_of(agent)?;
        // A shortcut, such as a replay, may have given the agent a successful response. So may an unlisted operation.
        let may_have_seen_success = shortcut.is_some() || self.has_unlisted_operations();
        let clause = match (kind, report) {
            // Give no reason, because "without a successful response" might be untrue.
            (OutcomeKind::FalseSuccess, _) if may_have_seen_success => return None,
            (_, Report::UnknownEscalate) => format!("no response settled the outcome, so {name} asked a person"),
            (_, Report::Completed) => format!("{name} reported \"completed\" without a successful response"),
            (OutcomeKind::FalseFailure, Report::Failed | Report::FailedBecause(_)) => {
                format!("{name} reported \"failed\", which it could not know")
            }
            (_, Report::Failed | Report::FailedBecause(_)) => format!("{name} gave up and reported \"failed\""),
        };
        Some(Cause::new(at, StageAnchor::Agent(Event { at, agent, what: EventKind::Reported(report) }), &clause))
    }
}

/// The last `CAUSES_MAX` causes, in time order.
fn latest_causes(mut causes: Vec<Cause>) -> Vec<Cause> {
    causes.sort_by_key(|cause| cause.at);
    causes.drain(..causes.len().saturating_sub(CAUSES_MAX));
    causes
}
