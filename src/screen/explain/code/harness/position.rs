//! Chooses the line of the harness's pseudocode to highlight at a given time.
//!
//! A run can have several agents, because the simulation gives each operation its own agent. The highlight normally
//! follows the first agent. For example, it is on `sleep(1s)` during a backoff, and ends on the `return` that made the
//! report.
//!
//! There is one exception. Some strategies cache their successes: `if args in succeeded: return "completed"`. If a
//! second operation has the same arguments, that line wrongly skips it. The highlight then ends on that line, although
//! it was the second agent that executed it.

use retryscope_core::model::strategy::Reaction;
use retryscope_core::model::{AgentId, Strategy, Time};
use retryscope_core::trace::steps::{self, RecordState, StepKind, call_ended_unsent};
use retryscope_core::trace::world::{Activity, AttemptEnd, LookupEnd};
use retryscope_core::trace::{Action, ActionSubject, EventKind, Refusal, Report, Response, Snapshot, Trace};

use super::{HarnessLineId, after_last_attempt, record};

/// `None` before the first agent starts, and while it is down.
pub(in crate::explain::code) fn current_line(trace: &Trace, snapshot: &Snapshot<'_>) -> Option<HarnessLineId> {
    let first_agent = AgentId::default();
    match snapshot.doing_of(first_agent) {
        Activity::Nothing | Activity::Down { .. } => None,
        Activity::Attempting(_) => Some(HarnessLineId::Call),
        Activity::Pausing { .. } => Some(HarnessLineId::Backoff),
        Activity::LookingUp(_) => Some(HarnessLineId::Verify),
        Activity::Reported => {
            let (reported_at, report) = snapshot.report_of(first_agent)?;
            if report == Report::Completed && has_skipped_an_operation(trace, snapshot) {
                return Some(HarnessLineId::Cache);
            }
            return_line(trace, snapshot, report, reported_at)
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
    let has_reused_success =
        trace.events_at(at).iter().any(|event| event.agent == agent && event.what == EventKind::FoundInCache);
    if !has_reused_success {
        return false;
    }

    // A pinned key's record causes the same event if it answers a call, so rule that out.
    let came_from_record = call_ended_unsent(trace, agent, at).is_some();
    !came_from_record
}

/// Works out which `return` made the first agent's report.
///
/// ```text
/// for attempt in 1 to 3:
///   send(args)
///   if success: return "completed"         Complete
///   if refused: return "failed"            Fail
///   if reset: return "unknown: escalate"   Escalate
///   if lookup(args): return "completed"    Verify
///   if lookup failed: return "failed"      LookupFailed
/// return "failed"                          Exhausted
/// ```
///
/// The trace does not say, so the line is inferred from the agent's last action. For example, the last attempt timed
/// out, and the strategy retries timeouts. The attempts must have run out, so the line is the `return` after the loop.
///
/// With a pinned key, the record can stop a call before it is sent, or overrule the strategy. The pseudocode then has
/// further lines, such as:
///
/// ```text
///   if op has succeeded: return "completed"    RecordCompleted
/// if nothing can have run: return "failed"     ExhaustedWithoutEffect
/// ```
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
        StepKind::BlocksChangedCall(_) => Some(record::line_of_blocked_change(spec)),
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
    latest_first.find_map(|&Action { subject, .. }| match subject {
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
            EventKind::FoundInCache => Some(Exit { line: HarnessLineId::Cache, reaction: Reaction::Completed }),
            EventKind::LookupImpossible { .. } => Some(after_failed_lookup),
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
