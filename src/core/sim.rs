//! A deterministic discrete-event simulator. Start with a [`ScenarioFile`], or [`simulate`] a scenario that you build
//! in code. Reuse a [`Simulator`] for many runs.
//!
//! A run depends only on its scenario: there is no I/O, no system clock, and all randomness comes from the seed.
//!
//! A `RunSpec` is a scenario plus any circumstances and pinned or hashed keys, which the simulator reads as `rules`. It
//! is *plain* if it has none of those.
#![warn(missing_docs)]

mod agent;
pub mod alternatives;
mod crashes;
mod deprecated;
pub mod details;
mod file;
mod harness;
pub mod live;
mod network;
mod person;
mod pinning;
mod queue;
pub(crate) mod record;
mod rules;
mod service;
mod store;

#[allow(deprecated, reason = "kept at its released path")]
pub use deprecated::{Prepared, key_reuse, remedy};
pub use file::ScenarioFile;
pub use store::{KeyReuse, key_reuse_under};

use std::sync::Arc;

use crate::model::number::thousands;
use crate::model::participants::rules::RunRules;
use crate::model::participants::{AgentSpec, ArgsClasses};
use crate::model::spec::RunSpec;
use crate::model::{AgentId, ArgsId, FaultPlan, Participants, Scenario, SimDuration, TaskId, Time};
use crate::trace::{ChargeId, Event, EventKind, OutcomeKind, Recorder, Tally, Trace};
use agent::Agent;
use queue::{LookupQuery, PendingCall, Queue};
use store::Store;

/// The maximum number of events in a run. Together with [`SimDuration::MAX`], this bounds memory and prevents clock
/// overflow.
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

/// Runs a scenario to its end and returns every event in time order.
///
/// The result is deterministic, and simulated time costs no real time. At the same instant, the service finishes its
/// work first, then messages arrive in sending order, then lookups read the ledger, then timers fire. After the last
/// report, messages can still arrive until [`Scenario::horizon`].
///
/// This does not validate the scenario. Call [`Scenario::check`] on one that you build in code.
///
/// ```
/// use retryscope_core::model::{Fault, Scenario, Strategy};
/// use retryscope_core::sim::simulate;
/// use retryscope_core::trace::Verdict;
///
/// let lost_ack = Fault::preset("lost-ack").unwrap();
/// let run = |strategy| simulate(&Scenario::new(Strategy::preset(strategy).unwrap(), lost_ack.clone()));
///
/// assert_eq!(run("naive-retry")?.verdict(), Verdict::Duplicate);
/// assert_eq!(run("pinned-intent-key")?.verdict(), Verdict::ExactlyOnce);
/// # Ok::<(), retryscope_core::sim::TooManyEvents>(())
/// ```
///
/// # Errors
///
/// [`TooManyEvents`] if the run exceeds [`EVENTS_MAX`] events.
pub fn simulate(scenario: &Scenario) -> Result<Trace, TooManyEvents> {
    RunSpec::of(scenario.clone()).simulate()
}

impl RunSpec {
    /// Runs the spec to its end, as [`simulate`] does for a plain scenario.
    pub fn simulate(&self) -> Result<Trace, TooManyEvents> {
        self.trace_with(&mut Simulator::default())
    }

    /// Like [`RunSpec::simulate`], with buffers that are reused.
    #[inline]
    pub fn trace_with(&self, simulator: &mut Simulator) -> Result<Trace, TooManyEvents> {
        let scenario = self.settings();
        let mut trace = Trace::of_spec(self.clone());
        simulator.run_under(&self.participants(), &scenario.fault.plan, scenario.seed, &mut trace)?;
        if !self.is_plain() {
            trace.set_steps(std::mem::take(&mut simulator.shared.steps));
        }
        Ok(trace)
    }

    /// The counts of the run and its worst outcome, which is faster than building a trace.
    pub fn outcome_with(&self, simulator: &mut Simulator) -> Result<(Tally, OutcomeKind), TooManyEvents> {
        let scenario = self.settings();
        let participants = self.participants();
        let tally = simulator.count_under(&participants, &scenario.fault.plan, scenario.seed)?;
        Ok((tally, tally.worst(&participants)))
    }
}

/// Reusable buffers for simulation. Once they have grown, later runs do not allocate them again.
#[derive(Debug, Default)]
pub struct Simulator {
    queue: Queue,
    /// The calls so far, in sending order.
    calls: Vec<PendingCall>,
    /// The lookups so far, in sending order.
    queries: Vec<LookupQuery>,
    store: Store,
    agents: Vec<Agent>,
    /// The clients' shared cache of successes.
    memo: Vec<(TaskId, ArgsId)>,
    drawn: Vec<DrawnPause>,
    /// The records and other state that outlive an agent's restart. A plain run does not use them.
    shared: rules::Shared,
    /// Used only with real clients: if the current request is a PUT that repeats an earlier one, the effect of that
    /// one. No further effect is then added.
    overwritten: Option<ChargeId>,
}

/// A jittered backoff delay and its possible range.
#[derive(Clone, Copy, Debug)]
pub(crate) struct DrawnPause {
    /// The index of the event that starts it.
    pub(crate) event: u32,
    pub(crate) shortest: SimDuration,
    pub(crate) longest: SimDuration,
}

impl Simulator {
    /// The jittered delays of the last run, in starting order.
    pub(crate) fn drawn(&self) -> &[DrawnPause] {
        &self.drawn
    }

    /// Runs a scenario and passes each event to `recorder` in time order. On [`TooManyEvents`], the recorder has
    /// received all events up to the end of the step that exceeded the limit.
    #[inline]
    #[expect(clippy::disallowed_methods, reason = "a released entry point")]
    pub fn run(&mut self, scenario: &Scenario, recorder: &mut impl Recorder) -> Result<(), TooManyEvents> {
        self.run_under(&Participants::new(scenario), &scenario.fault.plan, scenario.seed, recorder)
    }

    /// Like [`Simulator::run`], with a different fault plan and seed.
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

    /// Like [`simulate`], without copying the scenario.
    #[expect(clippy::disallowed_methods, reason = "a released entry point")]
    pub fn trace(&mut self, scenario: &Arc<Scenario>) -> Result<Trace, TooManyEvents> {
        let mut trace = Trace::new(Arc::clone(scenario));
        self.run(scenario, &mut trace)?;
        Ok(trace)
    }

    /// Runs a scenario and keeps only the counts, which is faster than building a trace.
    #[expect(clippy::disallowed_methods, reason = "a released entry point")]
    pub fn count(&mut self, scenario: &Scenario) -> Result<Tally, TooManyEvents> {
        self.count_under(&Participants::new(scenario), &scenario.fault.plan, scenario.seed)
    }

    /// Like [`Simulator::count`], with a different fault plan and seed.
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

/// One run in progress. Its methods are in `harness`, `crashes`, `rules`, `pinning`, `person`, `network` and `service`.
struct Run<'a, R> {
    scenario: &'a Scenario,
    participants: &'a Participants<'a>,
    /// `None` for a plain scenario.
    rules: Option<&'a RunRules<'a>>,
    classes: &'a ArgsClasses,
    faults: &'a FaultPlan,
    seed: u64,
    state: &'a mut Simulator,
    recorder: &'a mut R,
    now: Time,
    /// The number of events so far, checked against the limit after each step.
    events: u32,
    messages: u32,
    /// The current agent. The others are parked in `Simulator::agents`.
    id: AgentId,
    spec: &'a AgentSpec<'a>,
    agent: Agent,
    /// The earliest timer among the parked agents.
    others_wake: (Time, AgentId),
    /// The number of agents that have not finished.
    active_agents: usize,
    /// The time of the latest report. Once all agents have finished, messages arrive only until `horizon` after it.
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
            rules: participants.rules(),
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
            active_agents: 1,
            reported_at: Time::ZERO,
        }
    }

    /// The event loop. Each step moves the clock to the next item of the queue or to the next timer of an agent,
    /// whichever is earlier, and handles that. The run ends when neither is left.
    fn finish(mut self) -> Result<(), TooManyEvents> {
        self.record_prior_charges();
        if !self.participants.others().is_empty() {
            self.state.agents.extend(self.participants.agents().map(Agent::new));
            self.active_agents = self.state.agents.len();
            self.others_wake = self.timer_of_others();
        }
        if self.rules.is_some() {
            self.state.shared.reset(1 + self.participants.others().len());
            self.schedule_second_crashes();
        }

        // The number of messages that the horizon cuts off.
        let mut never_landed = 0;
        while self.events <= EVENTS_MAX {
            let timer = self.agent.wakes_at.min(self.others_wake.0);
            match self.state.queue.soonest() {
                // At one instant, messages are delivered before timers fire.
                Some(due) if due.at <= timer => {
                    // After the horizon no message arrives, but work in progress still finishes.
                    if self.active_agents == 0 && due.at > self.reported_at + self.scenario.horizon && !due.is_work() {
                        never_landed += self.state.queue.drop_messages();
                        continue;
                    }
                    let due = *due;
                    self.now = due.at;
                    self.state.queue.drop_soonest();
                    self.activate(due.agent);
                    self.dispatch(due);
                }
                _ if timer == Agent::NEVER => break,
                _ => {
                    self.now = timer;
                    // The agent with the earliest timer acts. The lowest id wins a tie.
                    if self.others_wake < (self.agent.wakes_at, self.id) {
                        self.switch_agent(self.others_wake.1);
                    }
                    self.wake();
                }
            }
        }

        // The run has waited for those messages, so it ends at the horizon and not at its last event.
        if never_landed > 0 {
            self.now = self.now.max(self.reported_at + self.scenario.horizon);
        }
        self.record(AgentId(0), EventKind::Ended { never_landed });
        if self.events > EVENTS_MAX { Err(TooManyEvents) } else { Ok(()) }
    }

    /// The earliest timer among the parked agents. The lowest id wins a tie.
    fn timer_of_others(&self) -> (Time, AgentId) {
        let listed = self.state.agents.iter().zip(0..).map(|(agent, n)| (agent.wakes_at, AgentId(n)));
        listed.filter(|(_, id)| *id != self.id).min().unwrap_or((Agent::NEVER, self.id))
    }

    /// Makes this agent the current one.
    #[inline]
    fn activate(&mut self, id: AgentId) {
        if id != self.id {
            self.switch_agent(id);
        }
    }

    #[inline(never)]
    fn switch_agent(&mut self, id: AgentId) {
        self.state.agents[self.id.index()] = self.agent;
        self.agent = self.state.agents[id.index()];
        self.spec = self.participants.spec(id);
        self.id = id;
        self.others_wake = self.timer_of_others();
    }

    #[expect(clippy::inline_always, reason = "events that a recorder ignores are optimised away: twice as fast")]
    #[inline(always)]
    fn record(&mut self, agent: AgentId, what: EventKind) {
        self.events = self.events.wrapping_add(1);
        self.recorder.record(Event { at: self.now, agent, what });
    }
}
