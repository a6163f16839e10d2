//! Chooses the line of the harness's pseudocode to highlight at a given time.
//!
//! That is normally the line that the first agent is executing, such as `sleep(1s)` during a backoff, or the `return`
//! that made its report.
//!
//! The exception concerns a strategy that caches its successes: `if args in succeeded: return "completed"`. A second
//! operation with equal arguments hits that cache, and is never sent. That line explains the run, so it is highlighted
//! even though the simulation runs that operation as a second agent.

use retryscope_core::internal::steps::unsent_call;
use retryscope_core::model::{AgentId, Time};
use retryscope_core::trace::world::Activity;
use retryscope_core::trace::{EventKind, Report, Snapshot, Trace};

use super::LineId;
use super::return_line::return_line;

/// `None` before the first agent starts, and while it is down.
pub(in crate::explain::code) fn current_line(trace: &Trace, snapshot: &Snapshot<'_>) -> Option<LineId> {
    let first_agent = AgentId::default();
    match snapshot.doing_of(first_agent) {
        Activity::Nothing | Activity::Down { .. } => None,
        Activity::Attempting(_) => Some(LineId::Call),
        Activity::Pausing { .. } => Some(LineId::Backoff),
        Activity::LookingUp(_) => Some(LineId::Verify),
        Activity::Reported => {
            let (reported_at, report) = snapshot.report_of(first_agent)?;
            if report == Report::Completed && has_skipped_an_operation(trace, snapshot) {
                return Some(LineId::Cache);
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
    let is_remembered =
        trace.events_at(at).iter().any(|event| event.agent == agent && event.what == EventKind::Remembered);
    // A remembered success comes from the cache or from a pinned key's record. The cache logs no `unsent_call`.
    is_remembered && unsent_call(trace, agent, at).is_none()
}
