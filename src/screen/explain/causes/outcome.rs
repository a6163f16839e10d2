//! Why a run without a duplicate ended as it did.

use retryscope_core::internal::spec::{HasSpec as _, KeySource};
use retryscope_core::internal::steps::StepKind;
use retryscope_core::internal::{caveat, steps};

use super::{CAUSES_MAX, Cause, Explanation, History, Place};
use crate::explain::wording::agent_name;
use crate::model::text::{capital, shown};
use crate::model::{AgentId, Time};
use crate::trace::{ChargeId, Event, EventKind, Message, MessageId, OutcomeKind, Payload, Report};

/// How many of the service's latest actions are searched, which keeps the cost independent of the run's length.
const ACTIONS_SEARCHED: usize = 32;

impl<'a> History<'a> {
    pub(super) fn explain_outcome(self) -> Explanation {
        let trace = self.trace;
        if let Some(reason) = trace.unknown_verdict_reason() {
            return Explanation::of(format!("The outcome is unknown, because {reason}."));
        }
        if self.world.ended && trace.misses_report() {
            let count = trace.scenario().task.effect().counted(self.world.charged());
            return Explanation::of(format!("The ledger holds {count}, and no report was observed."));
        }
        let worst = trace.agents().zip(trace.kinds()).max_by_key(|(_, kind)| *kind);
        let Some((agent, kind)) = worst.filter(|_| self.world.ended) else {
            return Explanation::of("Nothing is wrong with the ledger so far.".to_owned());
        };
        if let Some(caveat) = caveat::of_run(trace) {
            let [headline, detail] = caveat.sentences(trace);
            return Explanation { headline, detail, causes: Vec::new() };
        }
        let agent = if kind == OutcomeKind::Right { self.agent_with_shortcut().unwrap_or(agent) } else { agent };
        let mut requests = Vec::from_iter(self.first_request(agent, kind));
        requests.extend(self.last_request(agent).filter(|last| requests.iter().all(|first| first.id != last.id)));
        let mut causes: Vec<Cause> =
            requests.iter().filter_map(|request| Some(self.obstacle(request)?.cause())).collect();
        causes.extend(self.failed_last_lookup(agent));
        let shortcut = self.shortcut(agent, kind);
        if kind == OutcomeKind::Right && shortcut.is_some() {
            causes.extend(self.resent_record(agent));
        }
        let result = self.result(agent, kind);
        let decision = self.decision(agent);
        let (headline, detail) = match (kind, decision.as_ref().or(shortcut.as_ref()).or(causes.last())) {
            (OutcomeKind::HonestUnknown, Some(cause)) if decision.is_some() => (cause.sentence.clone(), String::new()),
            (OutcomeKind::Right, _) => match &shortcut {
                Some(prevention) => (prevention.sentence.clone(), result),
                None => (result, String::new()),
            },
            (_, cause) => (result, cause.map(|cause| cause.sentence.clone()).unwrap_or_default()),
        };
        let is_misled = kind == OutcomeKind::FalseSuccess && (shortcut.is_some() || trace.has_more_tasks());
        // A person's decision settles the run, so the block of the model's repeat has no row.
        causes.extend(decision.or(shortcut));
        causes.extend(self.report(agent, kind).filter(|_| !is_misled));
        causes.sort_by_key(|cause| cause.at);
        causes.drain(..causes.len().saturating_sub(CAUSES_MAX));
        Explanation { headline, detail, causes }
    }

    /// In a run that went right, the last agent whose repeat was prevented. Another may have met no trouble at all.
    fn agent_with_shortcut(self) -> Option<AgentId> {
        self.trace.agents().filter(|agent| self.shortcut(*agent, OutcomeKind::Right).is_some()).last()
    }

    /// The agent's first request or, if it wrongly reports a failure, the one that took effect.
    fn first_request(self, agent: AgentId, kind: OutcomeKind) -> Option<&'a Message> {
        let effective = self.world.ledger.iter().find_map(|charge| charge.request.filter(|_| charge.agent == agent));
        let effective = effective.filter(|_| kind == OutcomeKind::FalseFailure);
        let first = || self.world.attempts().find(|attempt| attempt.agent == agent);
        effective.map(|id| self.as_sent(id)).or_else(|| self.requests_since(agent, first()?.started_at).next())
    }

    fn last_request(self, agent: AgentId) -> Option<&'a Message> {
        self.requests_since(agent, self.world.last_attempt_of(agent)?.started_at).next()
    }

    fn requests_since(self, agent: AgentId, at: Time) -> impl Iterator<Item = &'a Message> {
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
        let steps = || steps::at(self.trace, agent, request.sent_at).map(|step| step.what);
        let is_resent = steps().any(|step| matches!(step, StepKind::Sends(..)))
            && !steps().any(|step| matches!(step, StepKind::Saves(_)));
        let id = shown(&self.trace.task_of(agent).id);
        let clause = format!("the harness resent the key and arguments from its record of {id}");
        is_resent.then(|| Cause::of_sender(request, &clause))
    }

    /// The record, the replay, the lookup or the cache that stood in for a new effect.
    fn shortcut(self, agent: AgentId, kind: OutcomeKind) -> Option<Cause> {
        let trace = self.trace;
        let name = agent_name(self.trace, agent);
        let noun = &trace.task_of(agent).effect().noun;
        let unsent = self.world.report_of(agent).and_then(|(at, _)| steps::unsent_call(trace, agent, at));
        if let Some((step, clause)) = unsent.and_then(|step| Some((step, step.past_clause(trace)?))) {
            return Some(Cause::new(step.at, Place::Step(*step), &clause));
        }
        if let Some(event) = self.last_events(agent).find(|event| event.what == EventKind::Remembered) {
            let clause = format!("{name} took its call for a repeat of an earlier success, and sent nothing");
            return Some(Cause::of_agent(event, &clause));
        }
        // A result that never reached the agent cannot have convinced it.
        let has_convinced = |asked: MessageId| {
            let answers = |event: &Event| matches!(event.what, EventKind::Arrived(id) if trace.message(id).answers() == Some(asked));
            matches!(kind, OutcomeKind::Right | OutcomeKind::FalseSuccess) && self.last_events(agent).any(answers)
        };
        let is_own = |charge: ChargeId| trace.ledger()[charge.index()].task == Some(trace.task_id_of(agent));
        let recent = trace.service_actions(self.world.at).iter().rev().take(ACTIONS_SEARCHED);
        recent.filter_map(|action| action.event(trace)).filter(|event| event.agent == agent).find_map(|event| {
            let clause = match event.what {
                EventKind::Replayed { charge: Some(charge), .. } if is_own(charge) => {
                    format!("the service recognised the key, so there is no second {noun}")
                }
                EventKind::Replayed { request: asked, .. } | EventKind::Read { lookup: asked, .. }
                    if !has_convinced(asked) =>
                {
                    return None;
                }
                EventKind::Replayed { charge: Some(charge), .. }
                    if *trace.spec().key_of(agent) == KeySource::Hashed =>
                {
                    format!("equal arguments gave an equal hash, so the service returned {}", trace.effect_id(charge))
                }
                EventKind::Replayed { charge: Some(charge), .. } => {
                    format!("another task had used the key, so the service returned {}", trace.effect_id(charge))
                }
                EventKind::Replayed { charge: None, .. } => {
                    format!("the service had saved the key without the {noun}, and returned a success")
                }
                EventKind::Read { found: Some(charge), .. } if is_own(charge) => {
                    format!("the lookup found {}, so a retry was not needed", trace.effect_id(charge))
                }
                EventKind::Read { found: Some(charge), .. } => {
                    format!("the lookup found {}, which belongs to another task", trace.effect_id(charge))
                }
                _ => return None,
            };
            Some(Cause::new(event.at, Place::Service(event.what.message()?), &clause))
        })
    }

    /// The agent's report beside the contents of the ledger, as a sentence.
    fn result(self, agent: AgentId, kind: OutcomeKind) -> String {
        let name = capital(&agent_name(self.trace, agent));
        let effect = self.trace.task_of(agent).effect();
        let noun = &effect.noun;
        let has_several_tasks = self.world.charged_each().len() > 1 || self.trace.has_more_tasks();
        let of_task = match has_several_tasks {
            true if self.trace.has_more_tasks() => " for one operation",
            true => " for its operation",
            false => "",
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
