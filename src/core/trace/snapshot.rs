//! The world at an instant: what the client has seen, what is on the wire, and what is true.

use super::state::State;
use super::timeline::Timeline;
use super::world::{Attempt, Belief, Charge, Doing, Gap, Lookup, OnWire};
use super::{Report, Trace};
use crate::model::{AgentId, Time};

/// The world at an instant of a run: after every event up to and including it.
///
/// It is looked up in what the trace has folded, so that it costs the same however long the run is.
#[derive(Clone, Debug)]
pub struct Snapshot<'a> {
    pub at: Time,
    /// What the first agent said, and when.
    pub report: Option<(Time, Report)>,
    /// What is on the wire, in sending order. A message that was lost stays as long as anyone waits for it.
    pub wire: Vec<OnWire>,
    /// What is true: the charges, in order.
    pub ledger: &'a [Charge],
    /// Whether nothing can happen any more.
    pub ended: bool,
    timeline: &'a Timeline,
    state: State,
}

impl<'a> Snapshot<'a> {
    pub fn at(trace: &'a Trace, at: Time) -> Self {
        let log = &trace.log;
        let timeline = trace.timeline();
        let state = timeline.state(log, log.until(at));
        Self {
            at,
            report: state.agents[0].report,
            wire: state.wire(log),
            ledger: &timeline.ledger[..state.charges],
            ended: state.ended,
            timeline,
            state,
        }
    }

    pub fn attempts(&self) -> impl DoubleEndedIterator<Item = Attempt> + ExactSizeIterator {
        (0..self.state.attempts).map(|place| self.attempt(place))
    }

    /// The attempt of a place, counted from 0, as it stands now.
    pub fn attempt(&self, place: usize) -> Attempt {
        let attempt = self.timeline.attempts[place];
        Attempt { ended: attempt.ended.filter(|(at, _)| *at <= self.at), ..attempt }
    }

    pub fn lookups(&self) -> impl DoubleEndedIterator<Item = Lookup> + ExactSizeIterator {
        (0..self.state.lookups).map(|place| self.lookup(place))
    }

    /// The lookup of a place, counted from 0, as it stands now.
    pub fn lookup(&self, place: usize) -> Lookup {
        let lookup = self.timeline.lookups[place];
        Lookup { ended: lookup.ended.filter(|(at, _)| *at <= self.at), ..lookup }
    }

    pub fn last_attempt_of(&self, agent: AgentId) -> Option<Attempt> {
        self.state.agents[agent.index()].attempt.map(|place| self.attempt(place))
    }

    pub fn doing_of(&self, agent: AgentId) -> Doing {
        self.state.agents[agent.index()].doing
    }

    pub fn report_of(&self, agent: AgentId) -> Option<(Time, Report)> {
        self.state.agents[agent.index()].report
    }

    /// What the first agent may conclude from what it has seen.
    pub fn belief(&self) -> Belief {
        self.belief_of(AgentId::default())
    }

    /// What an agent may conclude from what it has seen, and not forgotten.
    pub fn belief_of(&self, agent: AgentId) -> Belief {
        self.state.agents[agent.index()].belief
    }

    /// How far an agent's belief is from the ledger; no gap where it has tried nothing.
    pub fn gap_of(&self, agent: AgentId) -> Gap {
        self.state.gap_of(agent)
    }

    /// How many charges were made in the run. Those that stood before are no task's.
    pub fn charged(&self) -> usize {
        self.state.made
    }

    /// How many charges were made for an agent's task.
    pub fn charged_for(&self, agent: AgentId) -> u32 {
        self.state.charged[self.state.agents[agent.index()].task.index()]
    }

    /// How many charges were made for each task, in the order in which agents name them; all, where the scenario has one task.
    pub fn charged_each(&self) -> Vec<u32> {
        match self.state.agents.iter().map(|agent| agent.task.index() + 1).max() {
            Some(tasks @ 2..) => self.state.charged[..tasks].to_vec(),
            _ => vec![u32::try_from(self.state.made).unwrap_or(u32::MAX)],
        }
    }

    pub fn is_duplicate(&self) -> bool {
        self.state.is_duplicate()
    }
}
