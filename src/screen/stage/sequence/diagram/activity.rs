//! What the agents do between two events. An activity adds no row, but labels the time, as in `waits 30 s`.

use retryscope_core::model::{AgentId, Time};

/// What the agents are doing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(in crate::stage::sequence) struct AgentActivities {
    /// One bit for each agent that waits for a response.
    waiting_bits: u64,
    /// Always `Idle` in a run with several agents.
    pub(super) of_sole_agent: AgentActivity,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(in crate::stage::sequence) enum AgentActivity {
    /// After a response, a timeout, a restart or the report. This has no label.
    #[default]
    Idle,
    /// The agent awaits the response to a request or a lookup.
    Waiting { since: Time },
    /// The agent or its SDK pauses before a retry.
    BackingOff { since: Time },
    /// The agent has crashed.
    Down { since: Time },
}

impl AgentActivities {
    pub(super) const ALL_IDLE: Self = Self { waiting_bits: 0, of_sole_agent: AgentActivity::Idle };

    pub(super) fn set(&mut self, agent: AgentId, activity: AgentActivity, agent_count: usize) {
        if matches!(activity, AgentActivity::Waiting { .. }) {
            self.waiting_bits |= Self::bit(agent);
        } else {
            self.waiting_bits &= !Self::bit(agent);
        }
        if agent_count == 1 {
            self.of_sole_agent = activity;
        }
    }

    /// An agent's bit in `waiting_bits`. The 64th agent and all later ones share the last bit.
    fn bit(agent: AgentId) -> u64 {
        1 << agent.index().min(63)
    }

    pub(super) const fn any_awaits_response(self) -> bool {
        self.waiting_bits != 0
    }

    pub(in crate::stage::sequence) fn awaits_response(self, agent: AgentId) -> bool {
        self.waiting_bits & Self::bit(agent) != 0
    }
}
