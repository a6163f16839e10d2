//! From scenario to trace: the queue, the harness, the network and the service, on a simulated clock.
//!
//! Everything here is a function of the scenario: no clock, no randomness but what is drawn from its seed, no I/O.

mod agent;
pub mod alternatives;
pub mod details;
mod harness;
pub mod live;
mod network;
mod queue;
mod service;
mod store;

pub use store::{KeyReuse, key_reuse_under};

use std::sync::Arc;

use crate::model::number::thousands;
use crate::model::participants::{AgentSpec, ArgsClasses};
use crate::model::{AgentId, ArgsId, FaultPlan, Participants, Scenario, Span, TaskId, Time};
use crate::trace::{Event, Recorder, Tally, Trace, What};
use agent::Agent;
use queue::{LookupQuery, PendingCall, Queue};
use store::Store;

/// The most events that a run may have. Messages, charges and stored keys are fewer; and as no span is longer than
/// [`Span::MAX`](crate::model::Span::MAX), no instant comes near the end of the clock.
pub const EVENTS_MAX: u32 = 10_000;

/// A run had more than [`EVENTS_MAX`] events, and was stopped.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TooManyEvents;

impl std::fmt::Display for TooManyEvents {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "the run has more than {} events; use fewer attempts or fewer copies", thousands(EVENTS_MAX.into()))
    }
}

impl std::error::Error for TooManyEvents {}

pub fn simulate(scenario: &Scenario) -> Result<Trace, TooManyEvents> {
    Simulator::default().trace(&Arc::new(scenario.clone()))
}

/// What a run works with. Kept from one run to the next, it allocates nothing for the later ones.
#[derive(Debug, Default)]
pub struct Simulator {
    queue: Queue,
    /// The calls so far, in sending order.
    calls: Vec<PendingCall>,
    /// The lookups so far, in sending order.
    queries: Vec<LookupQuery>,
    store: Store,
    agents: Vec<Agent>,
    /// What clients remember as done.
    memo: Vec<(TaskId, ArgsId)>,
    drawn: Vec<DrawnPause>,
}

/// A pause that is left to chance, in the order in which they begin.
#[derive(Clone, Copy, Debug)]
pub(crate) struct DrawnPause {
    /// With which event of the run it begins, counted from 0.
    pub(crate) event: u32,
    pub(crate) shortest: Span,
    pub(crate) longest: Span,
}

impl Simulator {
    /// The pauses of the last run that were left to chance.
    pub(crate) fn drawn(&self) -> &[DrawnPause] {
        &self.drawn
    }

    /// Runs a scenario to its end and tells `recorder` what happens, in time order. Where there are more than
    /// [`EVENTS_MAX`] events, it has had the first of them, up to the end of a step.
    #[inline]
    pub fn run(&mut self, scenario: &Scenario, recorder: &mut impl Recorder) -> Result<(), TooManyEvents> {
        self.run_under(&Participants::new(scenario), &scenario.fault.plan, scenario.seed, recorder)
    }

    /// Runs the scenario of these participants under another fault plan and seed than its own.
    pub fn run_under(
        &mut self,
        participants: &Participants<'_>,
        faults: &FaultPlan,
        seed: u32,
        recorder: &mut impl Recorder,
    ) -> Result<(), TooManyEvents> {
        self.queue.clear();
        self.calls.clear();
        self.queries.clear();
        self.store.clear();
        self.agents.clear();
        self.memo.clear();
        self.drawn.clear();
        Run::new(participants, participants.classes(), faults, seed, self, recorder).finish()
    }

    pub fn trace(&mut self, scenario: &Arc<Scenario>) -> Result<Trace, TooManyEvents> {
        let mut trace = Trace::new(Arc::clone(scenario));
        self.run(scenario, &mut trace)?;
        Ok(trace)
    }

    pub fn count(&mut self, scenario: &Scenario) -> Result<Tally, TooManyEvents> {
        self.count_under(&Participants::new(scenario), &scenario.fault.plan, scenario.seed)
    }

    pub fn count_under(
        &mut self,
        participants: &Participants<'_>,
        faults: &FaultPlan,
        seed: u32,
    ) -> Result<Tally, TooManyEvents> {
        let mut tally = Tally::default();
        self.run_under(participants, faults, seed, &mut tally)?;
        Ok(tally)
    }
}

struct Run<'a, R> {
    scenario: &'a Scenario,
    participants: &'a Participants<'a>,
    classes: &'a ArgsClasses,
    faults: &'a FaultPlan,
    seed: u64,
    state: &'a mut Simulator,
    recorder: &'a mut R,
    now: Time,
    /// How many events there were. It is looked at after each step, and one step has few.
    events: u32,
    messages: u32,
    /// Whose turn it is, and that agent. The others wait in the simulator's list.
    id: AgentId,
    spec: &'a AgentSpec<'a>,
    agent: Agent,
    /// Which of the others acts first by itself, and when. None of them changes while it waits.
    others_wake: (Time, AgentId),
    /// How many agents will still act by themselves.
    at_work: usize,
    reported_at: Time,
}

impl<'a, R: Recorder> Run<'a, R> {
    #[inline]
    fn new(
        participants: &'a Participants<'a>,
        classes: &'a ArgsClasses,
        faults: &'a FaultPlan,
        seed: u32,
        state: &'a mut Simulator,
        recorder: &'a mut R,
    ) -> Self {
        let spec = participants.spec(AgentId(0));
        Self {
            scenario: participants.scenario,
            participants,
            classes,
            faults,
            seed: u64::from(seed),
            state,
            recorder,
            now: Time::ZERO,
            events: 0,
            messages: 0,
            id: AgentId(0),
            spec,
            agent: Agent::new(spec),
            others_wake: (Agent::NEVER, AgentId(0)),
            at_work: 1,
            reported_at: Time::ZERO,
        }
    }

    fn finish(mut self) -> Result<(), TooManyEvents> {
        self.open_the_books();
        if !self.participants.others().is_empty() {
            self.state.agents.extend(self.participants.agents().map(Agent::new));
            self.at_work = self.state.agents.len();
            self.others_wake = self.timer_of_others();
        }
        let mut never_landed = 0;
        while self.events <= EVENTS_MAX {
            let timer = self.agent.wakes_at.min(self.others_wake.0);
            match self.state.queue.soonest() {
                // At one instant, messages are delivered before timers fire.
                Some(due) if due.at <= timer => {
                    // Beyond the horizon no message lands; what the service is at work on, it still finishes.
                    if self.at_work == 0 && due.at > self.reported_at + self.scenario.horizon && !due.is_work() {
                        never_landed += self.state.queue.drop_messages();
                        continue;
                    }
                    let due = *due;
                    self.now = due.at;
                    self.state.queue.drop_soonest();
                    self.turn_to(due.agent);
                    self.bring_about(due);
                }
                _ if timer == Agent::NEVER => break,
                _ => {
                    self.now = timer;
                    if self.others_wake < (self.agent.wakes_at, self.id) {
                        self.change_turns(self.others_wake.1);
                    }
                    self.wake();
                }
            }
        }
        if never_landed > 0 {
            self.now = self.now.max(self.reported_at + self.scenario.horizon);
        }
        self.record(AgentId(0), What::Ended { never_landed });
        if self.events > EVENTS_MAX { Err(TooManyEvents) } else { Ok(()) }
    }

    /// The soonest timer of the agents whose turn it is not, and whose it is; among equals the first agent's.
    fn timer_of_others(&self) -> (Time, AgentId) {
        let listed = self.state.agents.iter().zip(0..).map(|(agent, n)| (agent.wakes_at, AgentId(n)));
        listed.filter(|(_, id)| *id != self.id).min().unwrap_or((Agent::NEVER, self.id))
    }

    #[inline]
    fn turn_to(&mut self, id: AgentId) {
        if id != self.id {
            self.change_turns(id);
        }
    }

    #[inline(never)]
    fn change_turns(&mut self, id: AgentId) {
        self.state.agents[self.id.index()] = self.agent;
        self.agent = self.state.agents[id.index()];
        self.spec = self.participants.spec(id);
        self.id = id;
        self.others_wake = self.timer_of_others();
    }

    #[expect(clippy::inline_always, reason = "what a recorder leaves out is then never built: twice as fast")]
    #[inline(always)]
    fn record(&mut self, agent: AgentId, what: What) {
        self.events = self.events.wrapping_add(1);
        self.recorder.record(Event { at: self.now, agent, what });
    }
}
