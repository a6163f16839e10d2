//! The simulator's event loop, and the state of a run in progress.
//!
//! The clock jumps from one event to the next. For example, an agent sends a request at 00:00. That queues the
//! request's arrival for 00:02, and sets the agent's timer to its timeout at 00:30. The event loop handles the arrival
//! next, because it is the earlier of the two.

use super::agent::Agent;
use super::{EVENTS_MAX, Simulator, TooManyEvents};
use crate::model::participants::rules::RunRules;
use crate::model::participants::{AgentSpec, ArgsClasses};
use crate::model::{AgentId, FaultPlan, Participants, Scenario, Time};
use crate::trace::{Event, EventKind, Recorder};

/// One run in progress. Sibling modules such as `harness`, `network` and `service` add its other methods.
///
/// Most runs have one agent, so the state of the [current agent](crate::sim#terms) is kept here. The others are parked
/// in `Simulator::agents` until a message or a timer makes them current.
pub(super) struct Run<'a, R> {
    pub(super) scenario: &'a Scenario,
    pub(super) participants: &'a Participants<'a>,
    /// The run's circumstances, and its pinned or hashed keys. `None` if it has none.
    pub(super) rules: Option<&'a RunRules<'a>>,
    /// Says which arguments the service takes for equal, and which a lookup cannot tell apart.
    pub(super) args_classes: &'a ArgsClasses,
    pub(super) faults: &'a FaultPlan,
    pub(super) seed: u64,
    pub(super) state: &'a mut Simulator,
    pub(super) recorder: &'a mut R,
    pub(super) now: Time,
    pub(super) event_count: u32,
    pub(super) message_count: u32,
    /// The current agent's id, settings and state.
    pub(super) agent_id: AgentId,
    pub(super) agent_spec: &'a AgentSpec<'a>,
    pub(super) agent: Agent,
    /// The earliest timer among the parked agents.
    parked_timer: Timer,
    /// The number of agents that have not finished.
    pub(super) active_agents: usize,
    /// The time of the latest report. Once all agents have finished, messages arrive only until `horizon` after it.
    pub(super) reported_at: Time,
}

/// When an agent next acts by itself. Timers are ordered by time, and the lowest agent id wins a tie.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Timer {
    at: Time,
    agent: AgentId,
}

impl<'a, R: Recorder> Run<'a, R> {
    #[inline]
    pub(super) fn new(
        participants: &'a Participants<'a>,
        args_classes: &'a ArgsClasses,
        faults: &'a FaultPlan,
        seed: u32,
        state: &'a mut Simulator,
        recorder: &'a mut R,
    ) -> Self {
        let agent_spec = participants.spec(AgentId(0));
        Self {
            scenario: participants.scenario,
            participants,
            rules: participants.rules(),
            args_classes,
            faults,
            seed: u64::from(seed),
            state,
            recorder,
            now: Time::ZERO,
            event_count: 0,
            message_count: 0,
            agent_id: AgentId(0),
            agent_spec,
            agent: Agent::new(agent_spec),
            parked_timer: Timer { at: Agent::NEVER, agent: AgentId(0) },
            active_agents: 1,
            reported_at: Time::ZERO,
        }
    }

    /// The event loop. Each step moves the clock to the next item of the queue or to the next timer of an agent,
    /// whichever is earlier, and handles that. The run ends when neither is left.
    pub(super) fn run_to_end(mut self) -> Result<(), TooManyEvents> {
        self.record_prior_charges();
        if !self.participants.others().is_empty() {
            self.state.agents.extend(self.participants.agents().map(Agent::new));
            self.active_agents = self.state.agents.len();
            self.refresh_parked_timer();
        }
        if self.rules.is_some() {
            self.state.rules_state.reset(1 + self.participants.others().len());
            self.schedule_additional_crashes();
        }

        let mut messages_past_horizon = 0;
        while self.event_count <= EVENTS_MAX {
            let next_timer_at = self.agent.wakes_at.min(self.parked_timer.at);
            // At one instant, messages are delivered before timers fire.
            if let Some(due) = self.state.queue.soonest()
                && due.at <= next_timer_at
            {
                // After the horizon no message arrives, but work in progress still finishes.
                if self.is_past_horizon(due.at) && !due.is_service_work() {
                    messages_past_horizon += self.state.queue.drop_messages();
                    continue;
                }
                let due = *due;
                self.now = due.at;
                self.state.queue.drop_soonest();
                self.make_current(due.agent);
                self.dispatch(due);
            } else if next_timer_at == Agent::NEVER {
                break;
            } else {
                self.now = next_timer_at;
                let current_timer = Timer { at: self.agent.wakes_at, agent: self.agent_id };
                if self.parked_timer < current_timer {
                    self.swap_with_parked_agent(self.parked_timer.agent);
                }
                self.on_timer();
            }
        }

        // The run has waited for those messages, so it ends at the horizon and not at its last event.
        if messages_past_horizon > 0 {
            self.now = self.now.max(self.reported_at + self.scenario.horizon);
        }
        self.log_event(AgentId(0), EventKind::Ended { never_landed: messages_past_horizon });
        if self.event_count > EVENTS_MAX { Err(TooManyEvents) } else { Ok(()) }
    }

    /// Whether all agents have finished, and `at` is more than the scenario's `horizon` after the last report.
    #[inline]
    fn is_past_horizon(&self, at: Time) -> bool {
        self.active_agents == 0 && at > self.reported_at + self.scenario.horizon
    }

    /// Call this after changing when a parked agent wakes.
    pub(super) fn refresh_parked_timer(&mut self) {
        let timers =
            self.state.agents.iter().zip(0..).map(|(agent, n)| Timer { at: agent.wakes_at, agent: AgentId(n) });
        let parked = timers.filter(|timer| timer.agent != self.agent_id);
        self.parked_timer = parked.min().unwrap_or(Timer { at: Agent::NEVER, agent: self.agent_id });
    }

    #[inline]
    fn make_current(&mut self, id: AgentId) {
        if id != self.agent_id {
            self.swap_with_parked_agent(id);
        }
    }

    #[inline(never)]
    fn swap_with_parked_agent(&mut self, id: AgentId) {
        self.state.agents[self.agent_id.index()] = self.agent;
        self.agent = self.state.agents[id.index()];
        self.agent_spec = self.participants.spec(id);
        self.agent_id = id;
        self.refresh_parked_timer();
    }

    #[expect(clippy::inline_always, reason = "events that a recorder ignores are optimised away: twice as fast")]
    #[inline(always)]
    pub(super) fn log_event(&mut self, agent: AgentId, what: EventKind) {
        self.event_count = self.event_count.wrapping_add(1);
        self.recorder.record(Event { at: self.now, agent, what });
    }
}
