//! Chooses the line of the harness's pseudocode to highlight at a given time.
//!
//! A run can have several agents, because the simulation gives each operation its own agent. The highlight normally
//! follows the first agent. For example, it is on `sleep(1s)` during a backoff, and ends on the `return` that made the
//! report.
//!
//! There is one exception. Some strategies cache their successes: `if args in succeeded: return "completed"`. If a
//! second operation has the same arguments, that line wrongly skips it. The highlight then ends on that line, although
//! it was the second agent that executed it.

use retryscope_core::internal::steps::call_ended_unsent;
use retryscope_core::model::{AgentId, Time};
use retryscope_core::trace::world::Activity;
use retryscope_core::trace::{EventKind, Report, Snapshot, Trace};

use super::HarnessLineId;
use super::return_line::return_line;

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
        trace.events_at(at).iter().any(|event| event.agent == agent && event.what == EventKind::Remembered);
    if !has_reused_success {
        return false;
    }

    // A pinned key's record causes the same event if it answers a call, so rule that out.
    let came_from_record = call_ended_unsent(trace, agent, at).is_some();
    !came_from_record
}
