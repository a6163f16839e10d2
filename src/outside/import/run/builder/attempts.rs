//! Adds the client's own events to an imported trace: the start of each attempt, its timeout, and the pause after it.
//!
//! For example, an attempt that times out and is retried later gives `AttemptStarted, TimedOut, Paused`.
//!
//! Each event has a `Phase`, which orders the events that have the same time.

use retryscope_core::trace::EventKind;

use super::contents::CallContent;
use super::{Phase, TraceBuilder};
use crate::import::run::ROUND_TRIP_MIN_NS;
use crate::import::task::{Call, CallOutcome};

impl TraceBuilder<'_> {
    pub(super) fn add_attempts(&mut self) {
        let task = self.task;
        for (index, call) in task.calls.iter().enumerate() {
            let CallContent { attempt, key, .. } = self.call_contents[index];
            if index == 0 || !call.is_transport_retry {
                self.add_event(
                    call.sent_at,
                    Phase::AttemptStarts,
                    EventKind::AttemptStarted { attempt, key, times_out_at: None },
                );
            }
            self.add_end_of_call(attempt, call, task.calls.get(index + 1));
        }
    }

    fn add_end_of_call(&mut self, attempt: u32, call: &Call, next: Option<&Call>) {
        let Some(end) = call.end else { return };
        // A log may give the end of a call the same time as its start, but the end must be sorted later.
        let at = end.at.max(call.sent_at + ROUND_TRIP_MIN_NS);

        // If the transport resends the call, the attempt is still open. So it has neither timed out nor paused.
        if let Some(resend) = next.filter(|next| next.is_transport_retry) {
            // Some libraries send again before the first request has ended.
            if at <= resend.sent_at {
                self.add_event(
                    at,
                    Phase::Backoff,
                    EventKind::Resending { attempt, until: self.trace_time(resend.sent_at) },
                );
            }
            return;
        }

        if end.outcome == CallOutcome::TimedOut {
            self.add_event(at, Phase::Timeout, EventKind::TimedOut { attempt });
        }
        // Only the client's own log shows when it sent the next call, and so how long it paused.
        if self.task.has_timestamps
            && let Some(next) = next.filter(|next| at < next.sent_at && next.is_logged_by_client)
        {
            self.add_event(at, Phase::Backoff, EventKind::Paused { until: self.trace_time(next.sent_at) });
        }
    }
}
