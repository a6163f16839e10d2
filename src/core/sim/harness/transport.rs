//! Resends by the transport: an SDK or HTTP client below the agent, which retries within one attempt.
//!
//! For example, a request gets a 500. The SDK backs off, sends the request again, and gets a success. That makes two
//! calls, but the agent sees one successful attempt.

use crate::model::SimDuration;
use crate::model::draw::Stream;
use crate::model::strategy::RetryTrigger;
use crate::sim::Run;
use crate::sim::agent::Phase;
use crate::trace::{EventKind, Recorder};

impl<R: Recorder> Run<'_, R> {
    #[inline]
    pub(super) fn may_resend(&self, after: RetryTrigger) -> bool {
        let Some(transport) = &self.agent_spec.strategy.transport else { return false };
        self.agent.resend_count < transport.retries.get() && transport.retry_on.has(after)
    }

    /// Abandons a call and schedules its resend.
    #[cold]
    pub(super) fn schedule_resend(&mut self, call: u32, at_least: SimDuration) {
        let Some(transport) = &self.agent_spec.strategy.transport else { return };
        let resend_count = self.agent.resend_count;
        let draw = |shortest, longest| self.draw_pause(Stream::Resend, u64::from(call), shortest, longest);
        let pause = transport.backoff.pause(resend_count, draw);
        let until = self.now + pause.max(at_least);
        let ends_at = self.attempt_ends_at();

        self.agent.resend_count += 1;
        self.agent.resends_at = Some(until);
        self.agent.enter_phase(Phase::WaitingToResend, until.min(ends_at));
        self.log_event(self.agent_id, EventKind::Resending { attempt: self.agent.attempt, until });
    }

    #[cold]
    pub(super) fn send_again(&mut self) {
        let repeats_key = self.agent_spec.strategy.transport.as_ref().is_some_and(|transport| transport.repeats_key);
        let key = if repeats_key { self.agent.key } else { None };
        self.start_call(key, self.attempt_ends_at());
    }
}
