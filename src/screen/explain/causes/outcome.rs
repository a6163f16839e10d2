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

mod attempts;

use retryscope_core::internal::caveat;
use retryscope_core::model::AgentId;
use retryscope_core::model::text::capital;
use retryscope_core::trace::{Event, EventKind, OutcomeKind, Report};

use super::{CAUSES_MAX, Cause, Explanation, RunHistory, StageAnchor};
use crate::explain::wording::agent_name;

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
        // A caveat is a reason to doubt an outcome that looks right, such as a request that is still in flight.
        if let Some(caveat) = caveat::of_run(trace) {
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
        let main_sentence = main_cause.map(|cause| cause.sentence.clone()).unwrap_or_default();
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
