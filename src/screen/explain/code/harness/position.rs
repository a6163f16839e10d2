//! The line of the harness's code that is executing at a given time.

use retryscope_core::internal::spec::HasSpec as _;
use retryscope_core::internal::steps::{self, RecordState, StepKind};
use retryscope_core::model::strategy::Reaction;
use retryscope_core::model::{AgentId, Strategy, Time};
use retryscope_core::trace::world::{Activity, AttemptEnd, LookupEnd};
use retryscope_core::trace::{ActionSubject, EventKind, Refusal, Report, Response, Snapshot, Trace};

use super::{Step, after_last_attempt, record};

/// The line that the first agent is executing, or returned from. `None` while it is not running.
///
/// There is one exception. Suppose that it has completed, and a second agent then skips its own operation because the
/// cache holds a success with equal arguments. The current line is then the check of the cache.
pub(in crate::explain::code) fn current_step(trace: &Trace, world: &Snapshot<'_>) -> Option<Step> {
    match world.doing_of(AgentId::default()) {
        Activity::Nothing | Activity::Down { .. } => None,
        Activity::Attempting(_) => Some(Step::Call),
        Activity::Pausing { .. } => Some(Step::Backoff),
        Activity::LookingUp(_) => Some(Step::Verify),
        Activity::Reported => {
            let (at, report) = world.report_of(AgentId::default())?;
            if report == Report::Completed && has_skipped_an_operation(trace, world) {
                return Some(Step::Cache);
            }
            answer_of_record(trace, at).or_else(|| return_step(trace, world, report))
        }
    }
}

/// Whether an agent with this code has reported a cached success for an operation that never took effect.
pub(in crate::explain::code) fn has_skipped_an_operation(trace: &Trace, world: &Snapshot<'_>) -> bool {
    let is_skipped = |agent: AgentId| {
        let Some((at, _)) = world.report_of(agent) else { return false };
        let is_remembered =
            trace.events_at(at).iter().any(|event| event.agent == agent && event.what == EventKind::Remembered);
        // `Remembered` also occurs if a pinned key's record answers the call. Only that case has an `unsent_call`.
        world.charged_for(agent) == 0 && is_remembered && steps::unsent_call(trace, agent, at).is_none()
    };
    trace.agents().any(|agent| is_skipped(agent) && *trace.strategy_of(agent) == trace.scenario().strategy)
}

/// The line at which the record ended the first agent's last call at this instant, without sending it.
fn answer_of_record(trace: &Trace, at: Time) -> Option<Step> {
    let run = trace.spec();
    let is_of_person = |what| matches!(what, StepKind::PersonWaits(_) | StepKind::PersonDecides { .. });
    match steps::at(trace, AgentId::default(), at).rfind(|step| !is_of_person(step.what))?.what {
        StepKind::Refuses(_) => Some(record::stop_step(run, Step::Changed)),
        StepKind::Blocks => Some(record::stop_step(run, Step::Expired)),
        StepKind::Answers(RecordState::Completed) => Some(Step::RecordCompleted),
        StepKind::Answers(_) if run.settings().strategy.on_refused == Reaction::Fail => Some(Step::Fail),
        StepKind::Answers(_) => Some(Step::RecordFailed),
        _ => None,
    }
}

/// The line that returns `report`. A record can overrule the strategy: it may hold another agent's success, or an
/// attempt that rules out "failed".
fn return_step(trace: &Trace, world: &Snapshot<'_>, report: Report) -> Option<Step> {
    let (step, intended) = exit_of_strategy(trace, world)?;
    if trace.spec().key().pin().is_none() {
        return Some(step);
    }

    Some(match (report, step) {
        (Report::Completed, _) if intended != Reaction::Completed => Step::RecordCompleted,
        (Report::UnknownEscalate, Step::Fail) => Step::Escalate,
        (Report::Failed | Report::FailedBecause(_), Step::Unverified) => Step::UnverifiedWithoutEffect,
        (Report::Failed | Report::FailedBecause(_), Step::Exhausted) => Step::ExhaustedWithoutEffect,
        _ => step,
    })
}

/// Where the strategy ends the task after the first agent's last action, and how.
fn exit_of_strategy(trace: &Trace, world: &Snapshot<'_>) -> Option<(Step, Reaction)> {
    let strategy = &trace.scenario().strategy;
    let exhausted = (Step::Exhausted, after_last_attempt(strategy));
    let unverified =
        if strategy.on_unverified == Reaction::Retry { exhausted } else { (Step::Unverified, strategy.on_unverified) };

    trace.agent_actions(AgentId::default(), world.at).iter().rev().find_map(|act| match act.done {
        ActionSubject::Attempt(index) => Some(match reaction_to(strategy, world.attempt(index).ended?.1) {
            Reaction::Retry => exhausted,
            Reaction::Fail => (Step::Fail, Reaction::Fail),
            Reaction::Escalate => (Step::Escalate, Reaction::Escalate),
            Reaction::Completed => (Step::Complete, Reaction::Completed),
        }),
        ActionSubject::Lookup(index) => Some(match world.lookup(index).ended?.1 {
            LookupEnd::Found(Some(_)) => (Step::Verify, Reaction::Completed),
            LookupEnd::Found(None) | LookupEnd::Abandoned => exhausted,
            LookupEnd::TimedOut | LookupEnd::Failed => unverified,
        }),
        ActionSubject::Other(index) => match trace.event(index)?.what {
            EventKind::Remembered => Some((Step::Cache, Reaction::Completed)),
            EventKind::NothingToRead { .. } => Some(unverified),
            _ => None,
        },
    })
}

const fn reaction_to(strategy: &Strategy, end: AttemptEnd) -> Reaction {
    match end {
        AttemptEnd::TimedOut => strategy.on_timeout,
        AttemptEnd::Abandoned => Reaction::Retry,
        AttemptEnd::Answered(answer) => match answer {
            Response::Success { .. } => Reaction::Completed,
            Response::Error { .. } => strategy.on_server_error,
            Response::Broken { .. } => strategy.on_reset,
            Response::Refused(Refusal::InProgress | Refusal::AlreadyUsed) => strategy.on_conflict,
            Response::Refused(Refusal::Unavailable | Refusal::RateLimited { .. }) => strategy.on_unavailable,
            Response::Refused(_) => strategy.on_refused,
        },
    }
}
