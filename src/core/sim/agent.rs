//! An agent under way: what the harness that drives it keeps of it.

use crate::model::participants::AgentSpec;
use crate::model::{ArgsId, Time};
use crate::trace::{Key, MessageId};

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Agent {
    pub(super) doing: Doing,
    /// When it acts by itself: its timer, or its crash.
    pub(super) wakes_at: Time,
    /// When it will crash; [`Agent::NEVER`] where it won't.
    pub(super) crashes_at: Time,
    /// The number of the present attempt, counted from 1; 0 before the first.
    pub(super) attempt: u32,
    /// How many attempts it has forgotten.
    pub(super) forgotten: u32,
    /// What the present attempt asks for.
    pub(super) key: Option<Key>,
    pub(super) args: ArgsId,
    /// How often the transport has sent again in this attempt.
    pub(super) resent: u32,
    pub(super) attempt_started_at: Time,
    /// When its first attempt that it remembers started.
    pub(super) began_at: Time,
    /// Until when it pauses after the present attempt; none before it does.
    pub(super) pauses_until: Option<Time>,
    /// When the transport meant to send the present attempt again.
    pub(super) resends_at: Time,
    /// The how-manieth key this is that it made up for a run of its own, counted from 1.
    pub(super) run: u8,
}

/// What an agent is doing. Whatever it waits for has one timer.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Doing {
    #[default]
    Starting,
    /// It waits for the answer to that call.
    Attempting(u32),
    /// The transport pauses before it sends again.
    Resending,
    Pausing,
    /// It waits for what a lookup found.
    LookingUp(MessageId),
    Down,
    Reported,
}

impl Agent {
    /// The timer of what has none.
    pub(super) const NEVER: Time = Time::from_ms(u64::MAX);

    pub(super) fn new(spec: &AgentSpec<'_>) -> Self {
        let crashes_at = spec.strategy.crash.as_ref().map_or(Self::NEVER, |crash| Time::ZERO + crash.at);
        Self { wakes_at: spec.starts_at.min(crashes_at), crashes_at, args: spec.args, run: 1, ..Self::default() }
    }

    #[inline]
    pub(super) fn wait(&mut self, doing: Doing, until: Time) {
        self.doing = doing;
        self.wakes_at = until.min(self.crashes_at);
    }

    /// The how-manieth attempt this is of those that it remembers, counted from 1.
    #[inline]
    pub(super) const fn nth(&self) -> u32 {
        self.attempt - self.forgotten
    }
}
