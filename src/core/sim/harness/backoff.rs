//! How long the harness waits after a failed attempt, before its next lookup or retry.
//!
//! For example, the strategy's backoff is 1 s, but the response says `Retry-After: 5`. The harness then waits 5 s.
//!
//! A crash can make the harness lose its [progress](crate::model#terms). The backoff and the limit on attempts then
//! start over, so both count only the `remembered_attempts`.

use crate::model::draw::{self, Stream};
use crate::model::strategy::Verify;
use crate::model::{SimDuration, Time};
use crate::sim::agent::Phase;
use crate::sim::{JitteredPause, Run};
use crate::trace::{EventKind, Recorder};

impl<R: Recorder> Run<'_, R> {
    /// Starts the wait before a retry. If no attempt or lookup would follow, it gives up at once instead.
    /// `retry_after` is the shortest wait that the service asked for, or zero.
    #[inline]
    pub(super) fn back_off(&mut self, retry_after: SimDuration) {
        let strategy = self.agent_spec.strategy;
        let attempts_made = self.agent.remembered_attempts();
        if strategy.has_no_retry_or_lookup_after(attempts_made) {
            return self.give_up();
        }

        // Each attempt of each agent has its own random number.
        let draw_id = u64::from(self.agent_id.0) << 32 | u64::from(self.agent.attempt);
        let random_between = |shortest, longest| self.draw_pause(Stream::Pause, draw_id, shortest, longest);
        let retries_made = attempts_made - 1;
        let pause = strategy.backoff.pause(retries_made, random_between);
        let until = self.now + pause.max(retry_after);
        self.pause_until(self.end_of_pause(until));
    }

    /// After a crash, waits for whatever is left of the wait that the crash interrupted. Then verifies or retries.
    #[cold]
    pub(in crate::sim) fn resume_waiting(&mut self) {
        let until = match (self.agent.backoff_ends_at, self.agent.resends_at) {
            (Some(end_of_backoff), _) => end_of_backoff,
            // The crash came during an attempt, for which the transport had scheduled a resend.
            (None, Some(resends_at)) => self.end_of_pause(self.now.max(resends_at)),
            // The crash came during an attempt. No backoff had started, and none is added now.
            (None, None) => self.end_of_pause(self.now),
        };

        let attempts_made = self.agent.remembered_attempts();
        if until > self.now && !self.agent_spec.strategy.has_no_retry_or_lookup_after(attempts_made) {
            self.pause_until(until);
        } else {
            self.verify_or_retry();
        }
    }

    /// When a pause that is planned until `at` really ends. A strategy that verifies can wait longer: for its request
    /// to arrive (`verify_after`), and then for the service's reads to catch up (`verify_knows_lag`).
    #[inline]
    fn end_of_pause(&self, at: Time) -> Time {
        let strategy = self.agent_spec.strategy;
        if strategy.verify == Verify::None {
            return at;
        }
        let at = at.max(self.agent.attempt_started_at + strategy.verify_after);
        if strategy.verify_knows_lag { at + self.scenario.contract.reads.lag } else { at }
    }

    #[inline]
    fn pause_until(&mut self, until: Time) {
        self.agent.backoff_ends_at = Some(until);
        self.agent.enter_phase(Phase::BackingOff, until);
        self.log_event(self.agent_id, EventKind::Paused { until });
    }

    /// A jittered delay. It is random unless the fault plan fixes it. `stream` and `draw_id` select the random number.
    #[cold]
    pub(super) fn draw_pause(
        &mut self,
        stream: Stream,
        draw_id: u64,
        shortest: SimDuration,
        longest: SimDuration,
    ) -> SimDuration {
        let pause_number = u32::try_from(self.state.jittered_pauses.len() + 1).unwrap_or(u32::MAX);
        let spread = SimDuration::ms(longest.as_ms() - shortest.as_ms());
        let length = match self.faults.pause(pause_number) {
            Some(planned) => planned.clamp(shortest, longest),
            None => shortest + draw::uniform(draw::bits(self.seed, stream, draw_id), spread),
        };

        // A search reads this list, to try other lengths for each pause.
        let ends_at = self.now + length;
        self.state.jittered_pauses.push(JitteredPause { event_index: self.event_count, shortest, longest, ends_at });
        length
    }
}
