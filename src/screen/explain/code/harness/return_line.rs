//! Works out which `return` in the harness's pseudocode made the first agent's report.
//!
//! ```text
//! for attempt in 1 to 3:
//!   send(args)
//!   if success: return "completed"         Complete
//!   if refused: return "failed"            Fail
//!   if reset: return "unknown: escalate"   Escalate
//!   if lookup(args): return "completed"    Verify
//!   if lookup failed: return "failed"      LookupFailed
//! return "failed"                          Exhausted
//! ```
//!
//! The trace does not say, so the line is inferred from the agent's last action. For example, the last attempt timed
//! out, and the strategy retries timeouts. The attempts must have run out, so the line is the `return` after the loop.
//!
//! With a pinned key, the record can stop a call before it is sent, or overrule the strategy. The pseudocode then has
//! further lines, such as:
//!
//! ```text
//!   if op has succeeded: return "completed"    RecordCompleted
//! if nothing can have run: return "failed"     ExhaustedWithoutEffect
//! ```

use retryscope_core::internal::spec::HasSpec as _;
use retryscope_core::internal::steps::{self, RecordState, StepKind};
use retryscope_core::model::strategy::Reaction;
use retryscope_core::model::{AgentId, Strategy, Time};
use retryscope_core::trace::world::{AttemptEnd, LookupEnd};
use retryscope_core::trace::{Action, ActionSubject, EventKind, Refusal, Report, Response, Snapshot, Trace};

use super::{HarnessLineId, after_last_attempt, record};

pub(super) fn return_line(
    trace: &Trace,
    snapshot: &Snapshot<'_>,
    report: Report,
    reported_at: Time,
) -> Option<HarnessLineId> {
    if let Some(line) = line_of_unsent_call(trace, reported_at) {
        return Some(line);
    }

    let exit = exit_of_strategy_alone(trace, snapshot)?;
    let is_key_pinned = trace.spec().key_source().pin_options().is_some();
    if !is_key_pinned {
        return Some(exit.line);
    }

    // A pinned key's record can overrule the strategy.
    Some(match (report, exit.line) {
        // The strategy saw no success, but the record holds one, such as another agent's.
        (Report::Completed, _) if exit.reaction != Reaction::Completed => HarnessLineId::RecordCompleted,
        // The strategy would report "failed", but the record holds an attempt that may have taken effect.
        (Report::UnknownEscalate, HarnessLineId::Fail) => HarnessLineId::Escalate,
        // With a record, "failed" comes from a line of its own, which checks that no attempt can have taken effect.
        (Report::Failed | Report::FailedBecause(_), HarnessLineId::LookupFailed) => {
            HarnessLineId::LookupFailedWithoutEffect
        }
        (Report::Failed | Report::FailedBecause(_), HarnessLineId::Exhausted) => HarnessLineId::ExhaustedWithoutEffect,
        _ => exit.line,
    })
}

/// If the record stopped or answered the last call before it was sent, the line that ended that call.
fn line_of_unsent_call(trace: &Trace, reported_at: Time) -> Option<HarnessLineId> {
    let spec = trace.spec();
    let first_agent = AgentId::default();
    // The steps that involve a person have no line in the pseudocode.
    let last_step_of_harness = steps::at(trace, first_agent, reported_at)
        .rfind(|step| !matches!(step.kind, StepKind::WaitsForPerson(_) | StepKind::PersonDecides { .. }))?;
    match last_step_of_harness.kind {
        // A material argument, such as the amount, differs from the saved one.
        StepKind::BlocksChangedCall(_) => Some(record::line_of_blocked_change(spec)),
        // The service may have forgotten the key.
        StepKind::BlocksRepeat => Some(record::line_of_blocked_repeat(spec)),
        StepKind::ReturnsStoredResult(RecordState::Completed) => Some(HarnessLineId::RecordCompleted),
        StepKind::ReturnsStoredResult(_) => Some(record::line_of_stored_failure(spec)),
        _ => None,
    }
}

/// A line that ends the task, and the strategy's reaction in that line, such as `Fail`.
#[derive(Clone, Copy)]
struct Exit {
    line: HarnessLineId,
    reaction: Reaction,
}

/// The exit that the strategy alone would take after the first agent's last action.
fn exit_of_strategy_alone(trace: &Trace, snapshot: &Snapshot<'_>) -> Option<Exit> {
    let strategy = &trace.scenario().strategy;
    // The agent has reported. So if its last action called for a retry, it had no attempts left.
    let out_of_attempts = Exit { line: HarnessLineId::Exhausted, reaction: after_last_attempt(strategy) };
    let after_failed_lookup = match strategy.on_unverified {
        Reaction::Retry => out_of_attempts,
        reaction => Exit { line: HarnessLineId::LookupFailed, reaction },
    };

    let first_agent = AgentId::default();
    let mut latest_first = trace.agent_actions(first_agent, snapshot.at).iter().rev();
    latest_first.find_map(|&Action { done: subject, .. }| match subject {
        ActionSubject::Attempt(index) => {
            let (_, end) = snapshot.attempt(index).ended?;
            let reaction = reaction_to(strategy, end);
            Some(match reaction {
                Reaction::Retry => out_of_attempts,
                Reaction::Fail => Exit { line: HarnessLineId::Fail, reaction },
                Reaction::Escalate => Exit { line: HarnessLineId::Escalate, reaction },
                Reaction::Completed => Exit { line: HarnessLineId::Complete, reaction },
            })
        }
        ActionSubject::Lookup(index) => {
            let (_, end) = snapshot.lookup(index).ended?;
            Some(match end {
                LookupEnd::Found(Some(_)) => Exit { line: HarnessLineId::Verify, reaction: Reaction::Completed },
                // The lookup found nothing, or a crash cut it off.
                LookupEnd::Found(None) | LookupEnd::Abandoned => out_of_attempts,
                LookupEnd::TimedOut | LookupEnd::Failed => after_failed_lookup,
            })
        }
        ActionSubject::Other(index) => match trace.event(index)?.what {
            // The harness found a success in its cache, and returned before sending.
            EventKind::Remembered => Some(Exit { line: HarnessLineId::Cache, reaction: Reaction::Completed }),
            EventKind::NothingToRead { .. } => Some(after_failed_lookup),
            _ => None,
        },
    })
}

const fn reaction_to(strategy: &Strategy, end: AttemptEnd) -> Reaction {
    match end {
        AttemptEnd::TimedOut => strategy.on_timeout,
        // The agent crashed while it was waiting.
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
