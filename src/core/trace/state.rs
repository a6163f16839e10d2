//! What changes from event to event: small, so that it can be kept at many of them.

use super::event::{Answer, ChargeId, Event, Message, MessageId, Payload, Report, What, service_event};
use super::log::Log;
use super::world::{AttemptEnd, Belief, Doing, Gap, LookupEnd, OnWire};
use crate::model::{AgentId, Scenario, TaskId, Time};

/// Where all stand after so many events. What only grows stands in the timeline's lists; here is how long they are.
#[derive(Clone, Debug, Default)]
pub(super) struct State {
    pub(super) attempts: usize,
    pub(super) lookups: usize,
    pub(super) charges: usize,
    pub(super) agents: Vec<AgentState>,
    /// The attempts that go on. A client from outside may have several at once.
    open: Vec<OpenAttempt>,
    /// The lookups that are waited for: whose, the message, and the place among all.
    looking: Vec<(AgentId, MessageId, usize)>,
    pub(super) made: usize,
    /// How many were made for each task of the scenario; see [`Tally::by_task`](super::Tally::by_task).
    pub(super) charged: [u32; Scenario::AGENTS_MAX],
    /// What is on its way and will arrive, in sending order.
    under_way: Vec<MessageId>,
    lost: Vec<MessageId>,
    pub(super) ended: bool,
    pub(super) knows_ledger: bool,
}

/// How an attempt or a lookup ends, by its place among all.
#[derive(Clone, Copy, Debug)]
pub(super) enum End {
    Attempt(usize, AttemptEnd),
    Lookup(usize, LookupEnd),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct OpenAttempt {
    agent: AgentId,
    number: u32,
    /// Its place among all.
    pub(super) place: usize,
    /// The request whose answer is waited for; none while the transport pauses.
    awaited: Option<u32>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct AgentState {
    pub(super) task: TaskId,
    pub(super) doing: Doing,
    pub(super) report: Option<(Time, Report)>,
    /// The place of its last attempt among all.
    pub(super) attempt: Option<usize>,
    pub(super) belief: Belief,
    /// The charge that it was told of last.
    told: Option<ChargeId>,
}

impl State {
    /// Before the first event, with each agent's task.
    pub(super) fn before(tasks: &[TaskId], knows_ledger: bool) -> Self {
        let agents = tasks.iter().map(|task| AgentState { task: *task, ..AgentState::default() });
        Self { agents: agents.collect(), knows_ledger, ..Self::default() }
    }

    /// Takes in what happens, and tells what ends by it.
    pub(super) fn apply(&mut self, log: &Log, event: &Event, mut ends: impl FnMut(End)) {
        let agent = event.agent;
        let id = event.agent.index();
        match event.what {
            What::Stood { .. } => self.charges += 1,
            What::Committed { task, nth, .. } => {
                self.charges += 1;
                self.made += 1;
                match nth {
                    None => self.charged[task.index()] += 1,
                    Some(nth) => self.charged[0] = self.charged[0].max(nth),
                }
            }
            What::Sent(message) => self.send(&message),
            What::Arrived(message) => {
                self.land(message);
                match log.message(message).payload {
                    Payload::Response { attempt, answer, .. } => {
                        self.end_attempt(agent, attempt, AttemptEnd::Answered(answer), ends);
                        if let Answer::Success { charge: Some(charge), .. } = answer {
                            self.tell(agent, charge, false);
                        }
                    }
                    Payload::Finding { to, found, more } => {
                        self.end_lookup(agent, to, LookupEnd::Found(found), ends);
                        if let Some(charge) = found {
                            self.tell(agent, charge, more);
                        }
                    }
                    Payload::LookupFailed { to } => self.end_lookup(agent, to, LookupEnd::Failed, ends),
                    Payload::Request { .. } | Payload::Lookup { .. } | Payload::Notice { .. } => {}
                }
            }
            What::ArrivedToNobody(message) => self.land(message),
            What::AttemptStarted { attempt, .. } => {
                self.agents[id].attempt = Some(self.attempts);
                self.agents[id].doing = Doing::Attempting(attempt);
                self.open.push(OpenAttempt { agent, number: attempt, place: self.attempts, awaited: None });
                self.attempts += 1;
            }
            What::HarnessResumed { progress_kept, .. } => {
                let agent = &mut self.agents[id];
                if !progress_kept {
                    (agent.belief, agent.report, agent.told) = (Belief::Waiting, None, None);
                }
                agent.doing = Doing::Nothing;
            }
            What::Ended { .. } => self.ended = true,
            What::TimedOut { attempt } => self.end_attempt(agent, attempt, AttemptEnd::TimedOut, ends),
            What::LookupTimedOut { lookup } => self.end_lookup(agent, lookup, LookupEnd::TimedOut, ends),
            // An answer that makes the transport send again does not end the attempt: the harness has not seen it.
            What::Resending { attempt, .. } => {
                if let Some(open) = self.open_mut(agent, attempt) {
                    open.awaited = None;
                } else if let Some(place) = self.agents[id].attempt {
                    self.open.push(OpenAttempt { agent, number: attempt, place, awaited: None });
                    self.agents[id].doing = Doing::Attempting(attempt);
                }
            }
            What::HarnessCrashed { until } => {
                self.agents[id].doing = Doing::Down { until };
                for open in self.open.extract_if(.., |open| open.agent == agent) {
                    self.agents[id].learn(Belief::Unknown);
                    ends(End::Attempt(open.place, AttemptEnd::Abandoned));
                }
                let lookups = self.looking.extract_if(.., |(of, ..)| *of == agent);
                lookups.for_each(|(.., place)| ends(End::Lookup(place, LookupEnd::Abandoned)));
            }
            What::Remembered => self.agents[id].belief = Belief::Done,
            What::Paused { until } => self.agents[id].doing = Doing::Pausing { until },
            What::Reported(report) => {
                let agent = &mut self.agents[id];
                (agent.report, agent.doing) = (Some((event.at, report)), Doing::Reported);
            }
            // What the service does besides moves no agent.
            service_event!() | What::Replayed { .. } | What::NothingToRead { .. } => {}
        }
        if !self.lost.is_empty() {
            let lost = std::mem::take(&mut self.lost);
            self.lost = lost.into_iter().filter(|id| self.awaits(log.message(*id))).collect();
        }
    }

    fn send(&mut self, message: &Message) {
        let agent = &mut self.agents[message.agent.index()];
        match message.payload {
            Payload::Lookup { .. } => {
                agent.doing = Doing::LookingUp(message.id);
                self.looking.push((message.agent, message.id, self.lookups));
                self.lookups += 1;
            }
            Payload::Request { attempt, call, .. } => {
                if let Some(open) = self.open_mut(message.agent, attempt) {
                    open.awaited = Some(call);
                }
            }
            Payload::Response { .. }
            | Payload::Finding { .. }
            | Payload::LookupFailed { .. }
            | Payload::Notice { .. } => {}
        }
        match message.arrives_at() {
            Some(_) => self.under_way.push(message.id),
            None => self.lost.push(message.id),
        }
    }

    fn land(&mut self, message: MessageId) {
        if let Ok(place) = self.under_way.binary_search(&message) {
            self.under_way.remove(place);
        }
    }

    /// What is on the wire, in sending order.
    pub(super) fn wire(&self, log: &Log) -> Vec<OnWire> {
        let mut all: Vec<&Message> = self.under_way.iter().chain(&self.lost).map(|id| log.message(*id)).collect();
        all.sort_unstable_by_key(|message| message.id);
        all.into_iter().map(|message| OnWire { message: *message, awaited: self.awaits(message) }).collect()
    }

    fn open_mut(&mut self, agent: AgentId, number: u32) -> Option<&mut OpenAttempt> {
        self.open.iter_mut().rfind(|open| open.agent == agent && open.number == number)
    }

    pub(super) fn open_attempt(&self, agent: AgentId, number: u32) -> Option<&OpenAttempt> {
        self.open.iter().rfind(|open| open.agent == agent && open.number == number)
    }

    /// An attempt ends; what its agent does now is another that goes on, if any does.
    fn end_attempt(&mut self, agent: AgentId, number: u32, end: AttemptEnd, mut ends: impl FnMut(End)) {
        let ended = self.open.extract_if(.., |open| open.agent == agent && open.number == number);
        ended.for_each(|open| ends(End::Attempt(open.place, end)));
        // Another that still goes on could have had an effect.
        let waits = self.open.iter().any(|open| open.agent == agent);
        self.agents[agent.index()].learn(match end {
            AttemptEnd::Answered(Answer::Refused(_)) if waits => Belief::Waiting,
            AttemptEnd::Answered(Answer::Success { .. }) => Belief::Done,
            AttemptEnd::Answered(Answer::Refused(_)) => Belief::Refused,
            AttemptEnd::Answered(_) | AttemptEnd::TimedOut | AttemptEnd::Abandoned => Belief::Unknown,
        });
        self.do_what_goes_on(agent);
    }

    fn end_lookup(&mut self, agent: AgentId, lookup: MessageId, end: LookupEnd, mut ends: impl FnMut(End)) {
        let ended = self.looking.extract_if(.., |(_, message, _)| *message == lookup);
        ended.for_each(|(.., place)| ends(End::Lookup(place, end)));
        if let LookupEnd::Found(Some(_)) = end {
            self.agents[agent.index()].learn(Belief::Done);
        }
        self.do_what_goes_on(agent);
    }

    /// An agent is told of a charge, and perhaps of more.
    fn tell(&mut self, agent: AgentId, charge: ChargeId, more: bool) {
        // Among the tasks of a client from outside, another charge may be another task's.
        let one_task = self.made <= self.charged.iter().sum::<u32>() as usize;
        let agent = &mut self.agents[agent.index()];
        let before = agent.told.replace(charge);
        if more || one_task && before.is_some_and(|before| before != charge) {
            agent.learn(Belief::Several);
        }
    }

    fn do_what_goes_on(&mut self, agent: AgentId) {
        let attempt = self.open.iter().rfind(|open| open.agent == agent).map(|open| Doing::Attempting(open.number));
        let lookup = || self.looking.iter().rfind(|(of, ..)| *of == agent).map(|(_, id, _)| Doing::LookingUp(*id));
        self.agents[agent.index()].doing = attempt.or_else(lookup).unwrap_or(Doing::Nothing);
    }

    /// Whether anyone waits for the answer that a message is, or leads to.
    fn awaits(&self, message: &Message) -> bool {
        let looked = |lookup: MessageId| self.looking.iter().any(|(_, id, _)| *id == lookup);
        match message.payload {
            Payload::Request { attempt, call, .. }
            | Payload::Response { attempt, call, .. }
            | Payload::Notice { attempt, call, .. } => {
                self.open_attempt(message.agent, attempt).is_some_and(|open| open.awaited == Some(call))
            }
            Payload::Lookup { .. } => looked(message.id),
            Payload::Finding { to, .. } | Payload::LookupFailed { to } => looked(to),
        }
    }

    pub(super) fn gap_of(&self, agent: AgentId) -> Gap {
        let AgentState { attempt, task, belief, .. } = self.agents[agent.index()];
        match (belief, self.charged[task.index()]) {
            _ if !self.knows_ledger => Gap::None,
            // Whoever has tried nothing has nothing to be wrong about, unless it remembers.
            (Belief::Waiting, _) if attempt.is_none() => Gap::None,
            (Belief::Waiting | Belief::Unknown | Belief::Refused, 0) | (Belief::Done, 1) | (Belief::Several, 1..) => {
                Gap::None
            }
            (Belief::Waiting | Belief::Unknown, _) => Gap::Unseen,
            (Belief::Done | Belief::Several | Belief::Refused, _) => Gap::Wrong,
        }
    }

    pub(super) fn ids(&self) -> impl Iterator<Item = AgentId> + use<> {
        (0..u8::try_from(self.agents.len()).unwrap_or(u8::MAX)).map(AgentId)
    }

    pub(super) fn is_duplicate(&self) -> bool {
        self.charged.iter().any(|n| *n > 1)
    }
}

impl AgentState {
    /// It has seen what this may be concluded from, beside all that it saw before.
    fn learn(&mut self, belief: Belief) {
        self.belief = self.belief.max(belief);
    }
}
