//! A deterministic discrete-event simulator. Start with a [`ScenarioFile`], or [`simulate`] a scenario that you build
//! in code. Reuse a [`Simulator`] for many runs.
//!
//! A run depends only on its scenario: there is no I/O, no system clock, and all randomness comes from the seed.
//!
//! The clock jumps from one event to the next. For example, an agent sends a request at 00:00. That queues the
//! request's arrival for 00:02, and sets the agent's timer to its timeout at 00:30. The event loop handles the arrival
//! next, because it is the earlier of the two.
//!
//! A run has *rules* if it has a circumstance, or a pinned or hashed key. They tell the simulator what no field of a
//! `Scenario` can, such as "lose every response".
//!
//! - The client: `harness` sends and retries, `agent` holds its state, and `crashes` interrupts it.
//! - A pinned key: `pinning` keeps a `record`, which a `person` resolves after a report of unknown.
//! - In flight: `network` decides each delivery, and `queue` orders the arrivals.
//! - The service: `service` handles requests, and `store` holds the ledger and the keys.
//! - Built on these: [`live`] runs real clients against the simulated service, [`alternatives`] simulates other fates
//!   of a message, and [`details`] describes a run's settings and outcome.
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
pub use store::key_reuse::{KeyReuse, key_reuse_under};

use std::sync::Arc;

use crate::model::number::thousands;
use crate::model::participants::rules::RunRules;
use crate::model::participants::{AgentSpec, ArgsClasses};
use crate::model::spec::RunSpec;
use crate::model::{AgentId, ArgsId, FaultPlan, Participants, Scenario, SimDuration, TaskId, Time};
use crate::trace::{ChargeId, Event, EventKind, OutcomeKind, Recorder, Tally, Trace};
use agent::Agent;
use queue::{EventQueue, LookupQuery, SentCall};
use store::ServiceStore;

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
    RunSpec::from_scenario(scenario.clone()).simulate()
}

impl RunSpec {
    /// Runs the spec to its end, as [`simulate`] does for a `Scenario`.
    pub fn simulate(&self) -> Result<Trace, TooManyEvents> {
        self.simulate_with(&mut Simulator::default())
    }

    /// Like [`RunSpec::simulate`], with buffers that are reused.
    #[inline]
    pub fn simulate_with(&self, simulator: &mut Simulator) -> Result<Trace, TooManyEvents> {
        let scenario = self.settings();
        let mut trace = Trace::of_spec(self.clone());
        simulator.run_under(&self.participants(), &scenario.fault.plan, scenario.seed, &mut trace)?;
        if !self.is_bare_scenario() {
            // Such a run also logs what happens inside the harness, such as saving a key in its record.
            trace.set_harness_steps(std::mem::take(&mut simulator.rules_state.harness_steps));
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
    queue: EventQueue,
    /// The calls so far, in sending order.
    calls: Vec<SentCall>,
    /// The lookups so far, in sending order.
    lookups: Vec<LookupQuery>,
    /// The service's ledger and keys.
    store: ServiceStore,
    agents: Vec<Agent>,
    /// The clients' shared cache of successes, for strategies such as `remember-successes`.
    cached_successes: Vec<(TaskId, ArgsId)>,
    jittered_pauses: Vec<JitteredPause>,
    /// The records of pinned keys, and other state that only a run with rules uses.
    rules_state: rules::RulesState,
    /// Used only by [`live`], while a real client's PUT repeats the content of an earlier PUT. The service then
    /// responds with this earlier effect, and adds none.
    repeated_effect: Option<ChargeId>,
}

/// A jittered backoff delay and its possible range.
#[derive(Clone, Copy, Debug)]
pub(crate) struct JitteredPause {
    /// The index of the event that starts it.
    pub(crate) event_index: u32,
    pub(crate) shortest: SimDuration,
    pub(crate) longest: SimDuration,
    /// Its end in this run. The agent may wait longer for another reason, such as a `Retry-After`.
    pub(crate) ends_at: Time,
}

impl Simulator {
    /// The jittered delays of the last run, in starting order.
    pub(crate) fn jittered_pauses(&self) -> &[JitteredPause] {
        &self.jittered_pauses
    }

    /// Runs a scenario and passes each event to `recorder` in time order. On [`TooManyEvents`], the recorder has
    /// received all events up to the end of the step that exceeded the limit.
    #[inline]
    #[expect(clippy::disallowed_methods, reason = "released for bare scenarios; new code starts from a `RunSpec`")]
    pub fn run(&mut self, scenario: &Scenario, recorder: &mut impl Recorder) -> Result<(), TooManyEvents> {
        self.run_under(&Participants::new(scenario), &scenario.fault.plan, scenario.seed, recorder)
    }

    /// Like [`Simulator::run`], with a different fault plan and seed. `participants` is a scenario whose agents, tasks
    /// and arguments have been numbered.
    pub fn run_under(
        &mut self,
        participants: &Participants<'_>,
        faults: &FaultPlan,
        seed: u32,
        recorder: &mut impl Recorder,
    ) -> Result<(), TooManyEvents> {
        self.queue.clear();
        self.calls.clear();
        self.lookups.clear();
        self.store.clear();
        self.agents.clear();
        self.cached_successes.clear();
        self.jittered_pauses.clear();
        Run::new(participants, participants.classes(), faults, seed, self, recorder).run_to_end()
    }

    /// Like [`simulate`], without copying the scenario.
    #[expect(clippy::disallowed_methods, reason = "released for bare scenarios; new code starts from a `RunSpec`")]
    pub fn trace(&mut self, scenario: &Arc<Scenario>) -> Result<Trace, TooManyEvents> {
        let mut trace = Trace::new(Arc::clone(scenario));
        self.run(scenario, &mut trace)?;
        Ok(trace)
    }

    /// Runs a scenario and keeps only the counts, which is faster than building a trace.
    #[expect(clippy::disallowed_methods, reason = "released for bare scenarios; new code starts from a `RunSpec`")]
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

/// When an agent next acts by itself. Timers are ordered by time, and the lowest agent id wins a tie.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Timer {
    at: Time,
    agent: AgentId,
}

/// One run in progress. Its methods are in `harness`, `crashes`, `rules`, `pinning`, `person`, `network` and `service`.
///
/// Most runs have one agent, so the state of the *current* agent is kept here. Any other agents are *parked* in
/// `Simulator::agents` until a message or a timer makes them current.
struct Run<'a, R> {
    scenario: &'a Scenario,
    participants: &'a Participants<'a>,
    /// `None` for a run without rules.
    rules: Option<&'a RunRules<'a>>,
    /// Says which arguments the service takes for equal, and which a lookup cannot tell apart.
    args_classes: &'a ArgsClasses,
    faults: &'a FaultPlan,
    seed: u64,
    state: &'a mut Simulator,
    recorder: &'a mut R,
    now: Time,
    event_count: u32,
    message_count: u32,
    /// The current agent's id, settings and state.
    agent_id: AgentId,
    agent_spec: &'a AgentSpec<'a>,
    agent: Agent,
    /// The earliest timer among the parked agents.
    parked_timer: Timer,
    /// The number of agents that have not finished.
    active_agents: usize,
    /// The time of the latest report. Once all agents have finished, messages arrive only until `horizon` after it.
    reported_at: Time,
}

impl<'a, R: Recorder> Run<'a, R> {
    #[inline]
    fn new(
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
    fn run_to_end(mut self) -> Result<(), TooManyEvents> {
        self.record_prior_charges();
        if !self.participants.others().is_empty() {
            self.state.agents.extend(self.participants.agents().map(Agent::new));
            self.active_agents = self.state.agents.len();
            self.parked_timer = self.earliest_parked_timer();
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

    fn earliest_parked_timer(&self) -> Timer {
        let timers =
            self.state.agents.iter().zip(0..).map(|(agent, n)| Timer { at: agent.wakes_at, agent: AgentId(n) });
        let parked = timers.filter(|timer| timer.agent != self.agent_id);
        parked.min().unwrap_or(Timer { at: Agent::NEVER, agent: self.agent_id })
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
        self.parked_timer = self.earliest_parked_timer();
    }

    #[expect(clippy::inline_always, reason = "events that a recorder ignores are optimised away: twice as fast")]
    #[inline(always)]
    fn log_event(&mut self, agent: AgentId, what: EventKind) {
        self.event_count = self.event_count.wrapping_add(1);
        self.recorder.record(Event { at: self.now, agent, what });
    }
}
