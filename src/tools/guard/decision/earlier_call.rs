//! How far had an earlier call got when a new request reached the guard? The answer helps to tell a retry from a new
//! write.
//!
//! For example, call 7 sends an email. At first the server is working, and the client's request waits. At 10:00, the
//! client sees the result "disk full". A repeat is then likely to be a retry, so a *warning period* runs until 10:10.

use super::DecisionInput;
use crate::guard::record::{REPLAY_PERIOD, Record, State, Timestamp};

/// A server can respond at once, and do the work in a *background task*. If no client asks for that task's result, the
/// guard assumes that the task takes this long (10 minutes).
pub(super) const PRESUMED_TASK_DURATION: i64 = REPLAY_PERIOD;

/// An earlier call, with the facts that depend on the time and on which processes are alive.
#[derive(Clone, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "the facts are independent")]
pub(in crate::guard) struct EarlierCall {
    pub(in crate::guard) record: Record,
    /// The current state. Unlike `record.state`, it is `Unknown` for a running call whose guard has died.
    pub(in crate::guard) current_state: State,
    /// Whether a client still waits for its result.
    pub(in crate::guard) is_awaited_by_client: bool,
    /// See [`Record::has_lost_its_request`].
    pub(in crate::guard) has_lost_its_request: bool,
    /// Whether the call went to a server with another command line, which may be an earlier release of this one.
    pub(in crate::guard) is_on_other_server: bool,
    /// Whether the guard that sent the call still runs.
    pub(in crate::guard) is_sender_alive: bool,
    /// Whether a client has given up, or has lost its guard, before its reply. Unlike `record.client_may_have_given_up`,
    /// this stays false if the guard exits after it has replied.
    pub(in crate::guard) may_client_have_missed_reply: bool,
}

impl EarlierCall {
    pub(in crate::guard) const fn has_ended(&self) -> bool {
        !matches!(self.current_state, State::Running | State::BackgroundTask)
    }

    /// Whether the server is working on the call, either before its response or in a background task.
    pub(super) fn is_running_or_has_active_task(&self, now: Timestamp) -> bool {
        match self.current_state {
            State::Running => true,
            // The guard sees a background task end only if the client keeps asking for its result. So a task that
            // nobody waits for counts as running only while it is recent. A task is *dead* once the lifetime that the
            // server gave it has passed.
            State::BackgroundTask => {
                let is_recent = now < self.record.started_at + PRESUMED_TASK_DURATION;
                (self.is_awaited_by_client || is_recent) && !self.record.has_dead_background_task(now)
            }
            _ => false,
        }
    }
}

impl DecisionInput<'_> {
    /// Whether a request other than the new request waits for the result of `earlier`.
    pub(super) fn is_earlier_request_waiting(&self, earlier: &EarlierCall) -> bool {
        // If the guard has already let the new request wait for this call, the waiting request is the new one itself.
        let is_awaited_by_new_request = self.already_awaited_call == Some(earlier.record.id);
        earlier.is_awaited_by_client && !is_awaited_by_new_request
    }

    pub(super) fn client_saw_result_before_request(&self, earlier: &Record) -> bool {
        earlier.client_saw_result_at.is_some_and(|at| at <= self.new_request.arrived_at)
    }

    /// Whether `earlier` recently got a reply that invites a retry, such as an error.
    pub(super) fn is_in_warning_period(&self, earlier: &Record) -> bool {
        earlier.warning_period_ends_at.is_some_and(|until| self.new_request.arrived_at < until)
    }
}
