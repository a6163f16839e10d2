//! The mutable state of a simulated agent.

use crate::model::participants::AgentSpec;
use crate::model::{ArgsId, Time};
use crate::trace::{Key, MessageId};

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Agent {
    pub(super) phase: Phase,
    /// When the agent next acts: at the deadline of its phase, or at its crash if that is sooner.
    pub(super) wakes_at: Time,
    /// [`Agent::NEVER`] if no crash is pending.
    pub(super) crashes_at: Time,

    // Its attempts.
    /// The current attempt, from 1. Zero before the first.
    pub(super) attempt: u32,
    /// The number of attempts that it no longer remembers. If a crash loses attempts 1 and 2, the agent treats
    /// attempt 3 as its first.
    pub(super) forgotten_attempts: u32,
    /// The current attempt's idempotency key.
    pub(super) key: Option<Key>,
    pub(super) args: ArgsId,
    /// How often the transport has resent the current attempt.
    pub(super) resend_count: u32,
    pub(super) attempt_started_at: Time,
    /// The start of the first attempt that it remembers.
    pub(super) first_attempt_at: Time,

    // Waits that continue after a crash.
    /// The end of the current attempt's backoff, once that has started.
    pub(super) backoff_ends_at: Option<Time>,
    /// The time of the transport's latest resend of the current attempt, once one is scheduled.
    pub(super) resends_at: Option<Time>,

    /// Which key it has under the key policy `per-run`: 1 at first, and one more after each restart that loses the key.
    pub(super) key_generation: u8,
}

/// An agent's phase. Each phase has at most one timer.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Phase {
    #[default]
    Starting,
    /// Waiting for the response to the request with this number. Unlike attempts, requests are numbered across all
    /// agents.
    Attempting(u32),
    /// The transport is backing off before a resend.
    WaitingToResend,
    /// Waiting before its next lookup or attempt.
    BackingOff,
    /// Waiting for the result of this lookup.
    LookingUp(MessageId),
    /// The record of its pinned key shows an attempt that is still in flight, so the agent waits for that result.
    WaitingForRecord,
    /// Crashed, and not yet restarted.
    Down,
    Reported,
}

impl Agent {
    /// The deadline of a timer that is not set.
    pub(super) const NEVER: Time = Time::from_ms(u64::MAX);

    pub(super) fn new(spec: &AgentSpec<'_>) -> Self {
        let crashes_at = spec.strategy.crash.as_ref().map_or(Self::NEVER, |crash| Time::ZERO + crash.at);
        Self {
            wakes_at: spec.starts_at.min(crashes_at),
            crashes_at,
            args: spec.args,
            key_generation: 1,
            ..Self::default()
        }
    }

    /// `until` replaces the timer. A crash that comes sooner wakes the agent first.
    #[inline]
    pub(super) fn enter_phase(&mut self, phase: Phase, until: Time) {
        self.phase = phase;
        self.wakes_at = until.min(self.crashes_at);
    }

    /// Whether the agent will not act again by itself, because it has neither a timer nor a pending crash.
    #[inline]
    pub(super) fn is_inactive(&self) -> bool {
        self.wakes_at == Self::NEVER
    }

    #[inline]
    pub(super) fn has_crash_ahead(&self) -> bool {
        self.crashes_at != Self::NEVER
    }

    /// Makes the agent treat its next attempt as its first.
    pub(super) const fn forget_attempts(&mut self) {
        self.forgotten_attempts = self.attempt;
    }

    /// The number of attempts since the agent last lost its memory, including the current one.
    #[inline]
    pub(super) const fn remembered_attempts(&self) -> u32 {
        self.attempt - self.forgotten_attempts
    }
}
