//! The line of the harness's code that is executing at a given time.
//!
//! A [`Step`] names a line. While the agent works, its activity gives the line: during a backoff, it is `sleep(1s)`.
//! Once it has reported, the line is the `return` that made the report. The trace does not say which one that was, so
//! it is worked out from the agent's last action. For example, the last attempt timed out, and the strategy retries
//! timeouts. The attempts must have run out, so the line is the `return` after the loop.

use retryscope_core::internal::spec::HasSpec as _;
use retryscope_core::internal::steps::{self, RecordState, StepKind};
use retryscope_core::model::strategy::Reaction;
use retryscope_core::model::{AgentId, Strategy, Time};
use retryscope_core::trace::world::{Activity, AttemptEnd, LookupEnd};
use retryscope_core::trace::{ActionSubject, EventKind, Refusal, Report, Response, Snapshot, Trace};

use super::{Step, after_last_attempt, record};

/// The line that the first agent is executing, or returned from. `None` while it is not running.
pub(in crate::explain::code) fn current_step(trace: &Trace, snapshot: &Snapshot<'_>) -> Option<Step> {
    match snapshot.doing_of(AgentId::default()) {
        Activity::Nothing | Activity::Down { .. } => None,
        Activity::Attempting(_) => Some(Step::Call),
        Activity::Pausing { .. } => Some(Step::Backoff),
        Activity::LookingUp(_) => Some(Step::Verify),
        Activity::Reported => {
            let (at, report) = snapshot.report_of(AgentId::default())?;
            // A second agent may have skipped its operation, because the cache held the first agent's success with
            // equal arguments. The check of the cache is then the line that matters.
            if report == Report::Completed && has_skipped_an_operation(trace, snapshot) {
                return Some(Step::Cache);
            }
            line_of_unsent_call(trace, at).or_else(|| return_line(trace, snapshot, report))
        }
    }
}

/// Whether an agent has reported a cached success for an operation that never took effect. Only agents with the
/// scenario's own strategy count, because that is the code on screen.
pub(in crate::explain::code) fn has_skipped_an_operation(trace: &Trace, snapshot: &Snapshot<'_>) -> bool {
    trace.agents().any(|agent| {
        let Some((reported_at, _)) = snapshot.report_of(agent) else { return false };
        let has_no_effect = snapshot.charged_for(agent) == 0;
        has_no_effect
            && has_used_cache(trace, agent, reported_at)
            && *trace.strategy_of(agent) == trace.scenario().strategy
    })
}

fn has_used_cache(trace: &Trace, agent: AgentId, at: Time) -> bool {
    let is_remembered =
        trace.events_at(at).iter().any(|event| event.agent == agent && event.what == EventKind::Remembered);
    // `Remembered` also occurs if a pinned key's record answers the call. Only that case has an `unsent_call`.
    is_remembered && steps::unsent_call(trace, agent, at).is_none()
}

/// The line at which the record ended the first agent's last call at this instant, without sending it.
fn line_of_unsent_call(trace: &Trace, at: Time) -> Option<Step> {
    let run = trace.spec();
    // `steps` lists what the simulated harness did, and not lines of code. A person's actions have no line.
    let last_action = steps::at(trace, AgentId::default(), at)
        .rfind(|action| !matches!(action.what, StepKind::PersonWaits(_) | StepKind::PersonDecides { .. }))?;
    match last_action.what {
        // Depending on the run, the code has a line for each of these checks, or one line for both.
        StepKind::Refuses(_) => Some(record::step_of_stopped_call(run, Step::ArgsChanged)),
        StepKind::Blocks => Some(record::step_of_stopped_call(run, Step::KeyTooOld)),
        StepKind::ReturnsStoredResult(RecordState::Completed) => Some(Step::RecordCompleted),
        // The record holds a failure. A strategy that fails on a refusal has no separate line for that.
        StepKind::ReturnsStoredResult(_) if run.settings().strategy.on_refused == Reaction::Fail => Some(Step::Fail),
        StepKind::ReturnsStoredResult(_) => Some(Step::RecordFailed),
        _ => None,
    }
}

/// The line that returned `report`.
fn return_line(trace: &Trace, snapshot: &Snapshot<'_>, report: Report) -> Option<Step> {
    let exit = exit_without_record(trace, snapshot)?;
    if trace.spec().key().pin().is_none() {
        return Some(exit.line);
    }

    // A pinned key's record can overrule the strategy.
    Some(match (report, exit.line) {
        // The strategy saw no success, but the record holds one, such as another agent's.
        (Report::Completed, _) if exit.reaction != Reaction::Completed => Step::RecordCompleted,
        // The strategy would report "failed", but the record holds an attempt that may have taken effect.
        (Report::UnknownEscalate, Step::Fail) => Step::Escalate,
        // With a record, "failed" comes from a line of its own, which checks that nothing can have run.
        (Report::Failed | Report::FailedBecause(_), Step::LookupFailed) => Step::LookupFailedWithoutEffect,
        (Report::Failed | Report::FailedBecause(_), Step::Exhausted) => Step::ExhaustedWithoutEffect,
        _ => exit.line,
    })
}

/// A line that ends the task, and the status that it returns.
#[derive(Clone, Copy)]
struct Exit {
    line: Step,
    reaction: Reaction,
}

/// The exit that the strategy alone would take after the first agent's last action.
fn exit_without_record(trace: &Trace, snapshot: &Snapshot<'_>) -> Option<Exit> {
    let strategy = &trace.scenario().strategy;
    // The agent has reported. So if its last action called for a retry, it had no attempts left.
    let out_of_attempts = Exit { line: Step::Exhausted, reaction: after_last_attempt(strategy) };
    let after_failed_lookup = match strategy.on_unverified {
        Reaction::Retry => out_of_attempts,
        reaction => Exit { line: Step::LookupFailed, reaction },
    };

    let mut latest_first = trace.agent_actions(AgentId::default(), snapshot.at).iter().rev();
    latest_first.find_map(|action| match action.done {
        ActionSubject::Attempt(index) => {
            let (_, end) = snapshot.attempt(index).ended?;
            let reaction = reaction_to(strategy, end);
            Some(match reaction {
                Reaction::Retry => out_of_attempts,
                Reaction::Fail => Exit { line: Step::Fail, reaction },
                Reaction::Escalate => Exit { line: Step::Escalate, reaction },
                Reaction::Completed => Exit { line: Step::Complete, reaction },
            })
        }
        ActionSubject::Lookup(index) => {
            let (_, end) = snapshot.lookup(index).ended?;
            Some(match end {
                LookupEnd::Found(Some(_)) => Exit { line: Step::Verify, reaction: Reaction::Completed },
                LookupEnd::Found(None) | LookupEnd::Abandoned => out_of_attempts,
                LookupEnd::TimedOut | LookupEnd::Failed => after_failed_lookup,
            })
        }
        ActionSubject::Other(index) => match trace.event(index)?.what {
            EventKind::Remembered => Some(Exit { line: Step::Cache, reaction: Reaction::Completed }),
            EventKind::NothingToRead { .. } => Some(after_failed_lookup),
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
