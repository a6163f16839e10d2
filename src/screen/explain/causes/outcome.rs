//! Why a run without a duplicate ended as it did.
//!
//! An explanation has a headline, a sentence of detail, and a list of causes. It follows one agent, normally the one
//! with the worst outcome. For a pinned key and a lost response, the causes are:
//!
//! 1. Response 1 was lost. This is an *obstacle*: something went wrong.
//! 2. The harness resent its pinned key.
//! 3. The service replayed its first response. This is a *shortcut*: the agent got a result without a new effect.
//!
//! If the agent reports "unknown", a person may look in the ledger and decide. That *decision* is a cause too. The list
//! names only one cause that *settled* the result: the person's decision if there is one, and otherwise the shortcut.

use retryscope_core::judgement::caveat;
use retryscope_core::model::strategy::KeySource;
use retryscope_core::model::text::{capital, truncated_name};
use retryscope_core::model::{AgentId, Time};
use retryscope_core::trace::steps::{self, StepKind};
use retryscope_core::trace::world::Charge;
use retryscope_core::trace::{ChargeId, Event, EventKind, Message, MessageId, OutcomeKind, Payload, Report};

use super::initiator::RetryInitiator;
use super::{ACTIONS_SEARCHED, CAUSES_MAX, Cause, Explanation, RunHistory, StageAnchor};
use crate::explain::wording::{agent_name, duplicate_name, message_name};

const NOTHING_WRONG: &str = "Nothing is wrong with the ledger so far.";

impl RunHistory<'_> {
    /// Lists causes only for a final outcome. A run has none if its verdict is unknown, it is still playing, a report
    /// was not observed, or it has a caveat.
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
        if let Some(caveat) = caveat::about_count(trace) {
            let [headline, detail] = caveat.sentences(trace);
            return Explanation { headline, detail, causes: Vec::new() };
        }

        // Kinds of outcome are ordered from the best to the worst.
        let worst = trace.agents().zip(trace.kinds()).max_by_key(|(_, kind)| *kind);
        let Some((worst_agent, kind)) = worst else { return Explanation::without_causes(NOTHING_WRONG.to_owned()) };

        if kind == OutcomeKind::Right {
            // Prefer an agent with a shortcut: if worker 1 charges normally and worker 2 gets a replay, only worker 2's
            // shortcut explains why there is one charge.
            let agent_with_shortcut = trace.agents().filter(|agent| self.shortcut_cause(*agent, kind).is_some()).last();
            self.explain_right_outcome(agent_with_shortcut.unwrap_or(worst_agent))
        } else {
            self.explain_other_outcome(worst_agent, kind)
        }
    }

    /// The headline is the shortcut that prevented a duplicate. Without a shortcut, it is the outcome itself.
    fn explain_right_outcome(self, agent: AgentId) -> Explanation {
        let outcome = self.outcome_sentence(agent, OutcomeKind::Right);
        let mut causes = self.obstacle_causes(agent, OutcomeKind::Right);
        let person_decision = self.person_decision_cause(agent);

        let Some(shortcut) = self.shortcut_cause(agent, OutcomeKind::Right) else {
            causes.extend(person_decision);
            return Explanation { headline: outcome, detail: String::new(), causes: latest_causes(causes) };
        };

        let headline = shortcut.sentence.clone();
        // Say what led to the shortcut. For example, a resent key explains a replay.
        causes.extend(self.resent_key_cause(agent));
        // Suppose that a person chooses "completed", and the record then answers a repeated call. The headline names
        // that shortcut. The list names the decision instead, because the record only passed it on.
        let settling_cause = person_decision.unwrap_or(shortcut);
        causes.push(settling_cause);
        Explanation { headline, detail: outcome, causes: latest_causes(causes) }
    }

    /// Explains a failure, an unknown outcome or a false report. The headline is the outcome, and the detail is its
    /// main cause. Once a person has resolved an unknown outcome, their decision is the headline instead.
    fn explain_other_outcome(self, agent: AgentId, kind: OutcomeKind) -> Explanation {
        let obstacles = self.obstacle_causes(agent, kind);
        // A shortcut can also mislead, as when the service replays another operation's charge.
        let shortcut = self.shortcut_cause(agent, kind);
        let person_decision = self.person_decision_cause(agent);
        let reason_for_report = self.reason_for_report(agent, kind, shortcut.as_ref());

        // The outcome "it asks a person" is out of date once the person has decided.
        let is_outcome_outdated = kind == OutcomeKind::HonestUnknown && person_decision.is_some();

        let settling_cause = person_decision.or(shortcut);
        let main_cause = settling_cause.as_ref().or(obstacles.last());
        let main_sentence = main_cause.map_or_default(|cause| cause.sentence.clone());
        let (headline, detail) = if is_outcome_outdated {
            (main_sentence, String::new())
        } else {
            (self.outcome_sentence(agent, kind), main_sentence)
        };

        let mut causes = obstacles;
        causes.extend(settling_cause);
        causes.extend(reason_for_report);
        Explanation { headline, detail, causes: latest_causes(causes) }
    }

    /// The agent's report beside the contents of the ledger, as a sentence.
    fn outcome_sentence(self, agent: AgentId, kind: OutcomeKind) -> String {
        let name = capital(&agent_name(self.trace, agent));
        let effect = self.trace.task_of(agent).effect();
        let noun = &effect.noun;
        // A real client may have charged three invoices, although the scenario of its recording lists only one.
        let has_unlisted_operations = self.trace.has_more_tasks();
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
        // An agent can see a success although its operation has no effect. For example, the service replays another
        // charge, or a real client performs three operations and two of them succeed.
        let may_have_seen_success = shortcut.is_some() || self.trace.has_more_tasks();
        let clause = match (kind, report) {
            // Give no reason, because "without a successful response" might be untrue.
            (OutcomeKind::FalseSuccess, _) if may_have_seen_success => return None,
            (_, Report::UnknownEscalate) => format!("no response settled the outcome, so {name} asked a person"),
            (_, Report::Completed) => format!("{name} reported \"completed\" without a successful response"),
            (OutcomeKind::FalseFailure, Report::Failed | Report::FailedBecause(_)) => {
                if self.is_effect_requested_after(agent, at) {
                    let noun = &self.trace.task_of(agent).effect().noun;
                    format!("{name} reported \"failed\" while there was no {noun} yet")
                } else {
                    format!("{name} reported \"failed\", which it could not know")
                }
            }
            (_, Report::Failed | Report::FailedBecause(_)) => format!("{name} gave up and reported \"failed\""),
        };
        Some(Cause::new(at, StageAnchor::Agent(Event { at, agent, what: EventKind::Reported(report) }), &clause))
    }

    /// Whether the effect of the agent's operation comes from a request that was sent after `at`, as by a later worker.
    fn is_effect_requested_after(self, agent: AgentId, at: Time) -> bool {
        let task = Some(self.trace.task_id_of(agent));
        let request = self.snapshot.ledger.iter().find(|effect| effect.task == task).and_then(|effect| effect.request);
        request.is_some_and(|request| self.request_as_sent(request).sent_at > at)
    }

    /// The agent's shortcut, if it had one, as a cause of its outcome.
    ///
    /// A shortcut's result comes from a pinned key's record, the agent's cache, a replayed response or a lookup.
    /// That usually prevents a duplicate, but it can also lose an effect. If two invoices have the same hashed
    /// key, the service answers the second with the charge for the first.
    fn shortcut_cause(self, agent: AgentId, outcome: OutcomeKind) -> Option<Cause> {
        let trace = self.trace;

        // A pinned key's record answered or stopped the call, so the harness sent nothing.
        if let Some((reported_at, _)) = self.snapshot.report_of(agent)
            && let Some(step) = steps::call_ended_unsent(trace, agent, reported_at)
            && let Some(clause) = step.past_tense_clause(trace)
        {
            return Some(Cause::new(step.at, StageAnchor::Step(*step), &clause));
        }

        // The agent's cache answered the call.
        if let Some(event) = self.events_at_report(agent).find(|event| event.what == EventKind::FoundInCache) {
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
                format!("the service recognised the key, so there is no {}", duplicate_name(trace, noun))
            }
            // This replay returned another operation's effect, or none. It is a cause only if the agent believed it.
            EventKind::Replayed { request, charge, .. } if self.believed_response_to(agent, outcome, request) => {
                match charge {
                    Some(charge) if *trace.spec().key_source_of(agent) == KeySource::Hashed => {
                        format!(
                            "equal arguments hashed to the same key, so the service returned {}",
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

/// The last `CAUSES_MAX` causes, in time order.
fn latest_causes(mut causes: Vec<Cause>) -> Vec<Cause> {
    causes.sort_by_key(|cause| cause.at);
    causes.drain(..causes.len().saturating_sub(CAUSES_MAX));
    causes
}

impl<'a> RunHistory<'a> {
    /// What went wrong with the agent's first request, its last request and its last lookup.
    ///
    /// An explanation has room for only a few causes, so the attempts in the middle are left out. For example, if three
    /// responses are lost, the causes name response 1 and response 3.
    fn obstacle_causes(self, agent: AgentId, kind: OutcomeKind) -> Vec<Cause> {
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
                if matches!(self.trace.message(id).payload, Payload::LookupResult { found: None, .. }));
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
    fn resent_key_cause(self, agent: AgentId) -> Option<Cause> {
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
        self.trace.sent_since(at).filter(move |message| {
            message.agent == agent && matches!(message.payload, Payload::Request { copy_of: None, .. })
        })
    }
}
