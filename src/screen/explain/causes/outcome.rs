//! Why a run without a duplicate ended as it did.
//!
//! The causes are the trouble that one agent met, any shortcut, and its report. A *shortcut* is whatever took the place
//! of a new effect: the harness's record or cache, a response that the service replayed, or a lookup. For example:
//! response 1 was lost, the harness resent its key, and the service recognised it.

use retryscope_core::internal::spec::{HasSpec as _, KeySource};
use retryscope_core::internal::steps::StepKind;
use retryscope_core::internal::{caveat, steps};
use retryscope_core::model::text::{capital, shown};
use retryscope_core::model::{AgentId, Time};
use retryscope_core::trace::{ChargeId, Event, EventKind, Message, MessageId, OutcomeKind, Payload, Report};

use super::{CAUSES_MAX, Cause, Explanation, History, Place};
use crate::explain::wording::agent_name;

/// How many of the service's latest actions are searched, which keeps the cost independent of the run's length.
const ACTIONS_SEARCHED: usize = 32;

const NOTHING_WRONG: &str = "Nothing is wrong with the ledger so far.";

impl<'a> History<'a> {
    pub(super) fn explain_outcome(self) -> Explanation {
        let trace = self.trace;
        if let Some(reason) = trace.unknown_verdict_reason() {
            return Explanation::of(format!("The outcome is unknown, because {reason}."));
        }
        if !self.world.ended {
            return Explanation::of(NOTHING_WRONG.to_owned());
        }
        if trace.misses_report() {
            let count = trace.scenario().task.effect().counted(self.world.charged());
            return Explanation::of(format!("The ledger holds {count}, and no report was observed."));
        }
        // Kinds of outcome are ordered from the best to the worst.
        let worst = trace.agents().zip(trace.kinds()).max_by_key(|(_, kind)| *kind);
        let Some((agent, kind)) = worst else { return Explanation::of(NOTHING_WRONG.to_owned()) };
        if let Some(caveat) = caveat::of_run(trace) {
            let [headline, detail] = caveat.sentences(trace);
            return Explanation { headline, detail, causes: Vec::new() };
        }

        let agent = if kind == OutcomeKind::Right { self.agent_with_shortcut().unwrap_or(agent) } else { agent };
        self.explain_agent(agent, kind)
    }

    fn explain_agent(self, agent: AgentId, kind: OutcomeKind) -> Explanation {
        let shortcut = self.shortcut(agent, kind);
        let decision = self.decision(agent);
        let mut causes = self.troubles(agent, kind);

        let result = self.result(agent, kind);
        let (headline, detail) = match (kind, &decision, &shortcut) {
            (OutcomeKind::Right, _, Some(shortcut)) => (shortcut.sentence.clone(), result),
            (OutcomeKind::Right, _, None) => (result, String::new()),
            (OutcomeKind::HonestUnknown, Some(decision), _) => (decision.sentence.clone(), String::new()),
            _ => {
                let last_cause = decision.as_ref().or(shortcut.as_ref()).or(causes.last());
                (result, last_cause.map(|cause| cause.sentence.clone()).unwrap_or_default())
            }
        };

        if kind == OutcomeKind::Right && shortcut.is_some() {
            causes.extend(self.resent_record(agent));
        }
        // If a replay or a lookup gave the agent a false success, it would be unfair to add that it reported
        // "completed" without a successful response.
        let is_misled = kind == OutcomeKind::FalseSuccess && (shortcut.is_some() || self.trace.has_more_tasks());
        // A person's decision settles the run, so it takes the shortcut's place.
        causes.extend(decision.or(shortcut));
        if !is_misled {
            causes.extend(self.report(agent, kind));
        }

        // Only the latest causes are kept.
        causes.sort_by_key(|cause| cause.at);
        causes.drain(..causes.len().saturating_sub(CAUSES_MAX));
        Explanation { headline, detail, causes }
    }

    /// What went wrong with the agent's first request, its last request and its last lookup.
    fn troubles(self, agent: AgentId, kind: OutcomeKind) -> Vec<Cause> {
        let mut requests = Vec::from_iter(self.first_request(agent, kind));
        requests.extend(self.last_request(agent));
        requests.dedup_by_key(|request| request.id);

        let obstacles = requests.into_iter().filter_map(|request| self.obstacle(request));
        obstacles.map(|obstacle| obstacle.cause()).chain(self.failed_last_lookup(agent)).collect()
    }

    /// In a run that went right, the last agent whose repeat was prevented. Another may have met no trouble at all.
    fn agent_with_shortcut(self) -> Option<AgentId> {
        self.trace.agents().filter(|agent| self.shortcut(*agent, OutcomeKind::Right).is_some()).last()
    }

    /// The agent's first request or, if it wrongly reports a failure, the one that took effect.
    fn first_request(self, agent: AgentId, kind: OutcomeKind) -> Option<&'a Message> {
        if kind == OutcomeKind::FalseFailure {
            let mut own_effects = self.world.ledger.iter().filter(|charge| charge.agent == agent);
            if let Some(request) = own_effects.find_map(|charge| charge.request) {
                return Some(self.as_sent(request));
            }
        }

        let first_attempt = self.world.attempts().find(|attempt| attempt.agent == agent)?;
        self.requests_since(agent, first_attempt.started_at).next()
    }

    fn last_request(self, agent: AgentId) -> Option<&'a Message> {
        self.requests_since(agent, self.world.last_attempt_of(agent)?.started_at).next()
    }

    fn requests_since(self, agent: AgentId, at: Time) -> impl Iterator<Item = &'a Message> {
        // A request with `copy_of` was made by the network, and not sent by the agent.
        let is_own = move |message: &&Message| {
            message.agent == agent && matches!(message.payload, Payload::Request { copy_of: None, .. })
        };
        self.trace.sent_since(at).filter(is_own)
    }

    /// The agent's events at the instant of its report.
    fn last_events(self, agent: AgentId) -> impl Iterator<Item = &'a Event> {
        let reported_at = self.world.report_of(agent).map(|(at, _)| at);
        reported_at.into_iter().flat_map(|at| self.trace.events_at(at)).filter(move |event| event.agent == agent)
    }

    /// A lookup that left the agent without a result, just before its report.
    fn failed_last_lookup(self, agent: AgentId) -> Option<Cause> {
        self.last_events(agent).find_map(|event| {
            let found_nothing = matches!(event.what, EventKind::Arrived(id)
                if matches!(self.trace.message(id).payload, Payload::Finding { found: None, .. }));
            let clause =
                if found_nothing { "the last lookup found nothing" } else { self.lookup_failure(event)?.clause() };
            Some(Cause::of_agent(event, clause))
        })
    }

    /// The agent's last attempt, if its harness found a record and sent that.
    fn resent_record(self, agent: AgentId) -> Option<Cause> {
        let request = self.last_request(agent)?;
        let steps = || steps::at(self.trace, agent, request.sent_at);
        let sends_record = steps().any(|step| matches!(step.what, StepKind::Sends(..)));
        let is_new_record = steps().any(|step| matches!(step.what, StepKind::Saves(_)));
        if is_new_record || !sends_record {
            return None;
        }

        let id = shown(&self.trace.task_of(agent).id);
        let clause = format!("the harness resent the key and arguments from its record of {id}");
        Some(Cause::of_sender(request, &clause))
    }

    /// The record, the replay, the lookup or the cache that stood in for a new effect.
    fn shortcut(self, agent: AgentId, kind: OutcomeKind) -> Option<Cause> {
        let trace = self.trace;
        if let Some((reported_at, _)) = self.world.report_of(agent)
            && let Some(step) = steps::unsent_call(trace, agent, reported_at)
            && let Some(clause) = step.past_clause(trace)
        {
            return Some(Cause::new(step.at, Place::Step(*step), &clause));
        }
        if let Some(event) = self.last_events(agent).find(|event| event.what == EventKind::Remembered) {
            let name = agent_name(trace, agent);
            let clause = format!("{name} took its call for a repeat of an earlier success, and sent nothing");
            return Some(Cause::of_agent(event, &clause));
        }

        for action in trace.service_actions(self.world.at).iter().rev().take(ACTIONS_SEARCHED) {
            if let Some(event) = action.event(trace)
                && event.agent == agent
                && let Some(cause) = self.shortcut_at_service(event, kind)
            {
                return Some(cause);
            }
        }
        None
    }

    /// The shortcut that an event of the service gave its agent, if it is a replay or a lookup that found an effect.
    fn shortcut_at_service(self, event: &Event, kind: OutcomeKind) -> Option<Cause> {
        let trace = self.trace;
        let agent = event.agent;
        let noun = &trace.task_of(agent).effect().noun;
        let is_own = |charge: ChargeId| trace.ledger()[charge.index()].task == Some(trace.task_id_of(agent));

        let clause = match event.what {
            EventKind::Replayed { charge: Some(charge), .. } if is_own(charge) => {
                format!("the service recognised the key, so there is no second {noun}")
            }
            // This replay returned another operation's effect, or none. It is a cause only if the agent believed it.
            EventKind::Replayed { request, charge, .. } if self.is_convinced_by(agent, kind, request) => match charge {
                Some(charge) if *trace.spec().key_of(agent) == KeySource::Hashed => {
                    format!("equal arguments gave an equal hash, so the service returned {}", trace.effect_id(charge))
                }
                Some(charge) => {
                    format!("another task had used the key, so the service returned {}", trace.effect_id(charge))
                }
                None => format!("the service had saved the key without the {noun}, and returned a success"),
            },
            EventKind::Read { lookup, found: Some(charge), .. } if self.is_convinced_by(agent, kind, lookup) => {
                if is_own(charge) {
                    format!("the lookup found {}, so a retry was not needed", trace.effect_id(charge))
                } else {
                    format!("the lookup found {}, which belongs to another task", trace.effect_id(charge))
                }
            }
            _ => return None,
        };
        Some(Cause::new(event.at, Place::Service(event.what.message()?), &clause))
    }

    /// Whether the agent reported a success at the instant at which the answer to `asked` reached it.
    fn is_convinced_by(self, agent: AgentId, kind: OutcomeKind, asked: MessageId) -> bool {
        if !matches!(kind, OutcomeKind::Right | OutcomeKind::FalseSuccess) {
            return false;
        }
        self.last_events(agent).any(|event| match event.what {
            EventKind::Arrived(id) => self.trace.message(id).answers() == Some(asked),
            _ => false,
        })
    }

    /// The agent's report beside the contents of the ledger, as a sentence.
    fn result(self, agent: AgentId, kind: OutcomeKind) -> String {
        let name = capital(&agent_name(self.trace, agent));
        let effect = self.trace.task_of(agent).effect();
        let noun = &effect.noun;
        let has_several_tasks = self.world.charged_each().len() > 1 || self.trace.has_more_tasks();
        // `has_more_tasks` means that a real client was charged for more operations than the scenario lists.
        let of_task = if self.trace.has_more_tasks() {
            " for one operation"
        } else if has_several_tasks {
            " for its operation"
        } else {
            ""
        };

        match kind {
            OutcomeKind::Right if has_several_tasks => format!("There is one {noun} for each operation."),
            OutcomeKind::Right if self.trace.agents().len() > 1 => {
                format!("There is one {noun}, as the agents report.")
            }
            OutcomeKind::Right => format!("There is one {noun}, as the agent reports."),
            OutcomeKind::HonestUnknown => format!("{name} cannot know the outcome, so it asks a person."),
            OutcomeKind::HonestFailure => format!("{name} reports \"failed\", and there is no {noun}{of_task}."),
            OutcomeKind::FalseFailure => format!("{name} reports \"failed\", but there is {}{of_task}.", effect.one()),
            OutcomeKind::FalseSuccess => format!("{name} reports \"completed\", but there is no {noun}{of_task}."),
            OutcomeKind::LoudDuplicate | OutcomeKind::QuietDuplicate => "A task took effect more than once.".to_owned(),
        }
    }

    /// The agent's conclusion, unless it is the right report of a success.
    fn report(self, agent: AgentId, kind: OutcomeKind) -> Option<Cause> {
        let name = agent_name(self.trace, agent);
        let (at, report) = self.world.report_of(agent)?;
        let clause = match (kind, report) {
            (OutcomeKind::Right, _) => return None,
            (_, Report::UnknownEscalate) => format!("no response settled the outcome, so {name} asked a person"),
            (_, Report::Completed) => format!("{name} reported \"completed\" without a successful response"),
            (OutcomeKind::FalseFailure, _) => format!("{name} reported \"failed\", which it could not know"),
            _ => format!("{name} gave up and reported \"failed\""),
        };
        Some(Cause::new(at, Place::Agent(Event { at, agent, what: EventKind::Reported(report) }), &clause))
    }
}
