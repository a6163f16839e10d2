//! The mutable state of a run, kept small so that it can be checkpointed often.
//!
//! It follows from applying the events in order. For example, `AttemptStarted` opens an attempt. `TimedOut` closes it,
//! and changes the agent's *belief*, which is what it can conclude from what it has seen, to `Unknown`.

use super::event::{ChargeId, Event, EventKind, Message, MessageId, Payload, Report, Response, service_event};
use super::log::Log;
use super::world::{Activity, AttemptEnd, Belief, Gap, InFlight, LookupEnd};
use crate::model::{AgentId, Scenario, TaskId, Time};

/// The state after some number of events. Append-only lists live in the timeline; only their lengths are here.
#[derive(Clone, Debug, Default)]
pub(super) struct State {
    pub(super) attempts: usize,
    pub(super) lookups: usize,
    pub(super) charges: usize,
    pub(super) agents: Vec<AgentState>,
    /// Attempts in progress. A real client can have several at once.
    open: Vec<OpenAttempt>,
    pending_lookups: Vec<PendingLookup>,
    /// The number of charges without the pre-existing ones.
    pub(super) made: usize,
    /// The charges per task. An observed run can have more tasks than fit here, so its entry 0 is the highest count.
    pub(super) charged: [u32; Scenario::AGENTS_MAX],
    /// In-flight messages that will arrive, in sending order.
    in_flight: Vec<MessageId>,
    /// Lost messages that an agent still waits for.
    lost: Vec<MessageId>,
    pub(super) ended: bool,
    pub(super) knows_ledger: bool,
}

/// The end of the attempt or lookup at an index.
#[derive(Clone, Copy, Debug)]
pub(super) enum End {
    Attempt(usize, AttemptEnd),
    Lookup(usize, LookupEnd),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct OpenAttempt {
    agent: AgentId,
    number: u32,
    /// Its index in the timeline.
    pub(super) place: usize,
    /// The call being waited for. `None` while the transport backs off.
    awaited: Option<u32>,
}

#[derive(Clone, Copy, Debug)]
struct PendingLookup {
    agent: AgentId,
    message: MessageId,
    /// Its index in the timeline.
    place: usize,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct AgentState {
    pub(super) task: TaskId,
    pub(super) doing: Activity,
    pub(super) report: Option<(Time, Report)>,
    /// The index of its latest attempt.
    pub(super) attempt: Option<usize>,
    pub(super) belief: Belief,
    /// The charge named in its latest response.
    last_charge_seen: Option<ChargeId>,
}

impl State {
    /// The initial state, given each agent's task.
    pub(super) fn before(tasks: &[TaskId], knows_ledger: bool) -> Self {
        let agents = tasks.iter().map(|task| AgentState { task: *task, ..AgentState::default() });
        Self { agents: agents.collect(), knows_ledger, ..Self::default() }
    }

    /// Applies an event, calling `ends` for each attempt or lookup that it ends.
    pub(super) fn apply(&mut self, log: &Log, event: &Event, ends: impl FnMut(End)) {
        let agent = event.agent;
        let id = event.agent.index();
        match event.what {
            EventKind::Stood { .. } => self.charges += 1,
            EventKind::Committed { task, nth, .. } => {
                self.charges += 1;
                self.made += 1;
                // Only an observed run states `nth`: the charge's number within its task, such as 2 for a duplicate.
                match nth {
                    None => self.charged[task.index()] += 1,
                    Some(nth) => self.charged[0] = self.charged[0].max(nth),
                }
            }
            EventKind::Sent(message) => self.send(&message),
            EventKind::Arrived(message) => {
                self.land(message);
                self.receive(agent, log.message(message), ends);
            }
            EventKind::ArrivedToNobody(message) => self.land(message),
            EventKind::AttemptStarted { attempt, .. } => {
                self.agents[id].attempt = Some(self.attempts);
                self.agents[id].doing = Activity::Attempting(attempt);
                self.open.push(OpenAttempt { agent, number: attempt, place: self.attempts, awaited: None });
                self.attempts += 1;
            }
            EventKind::HarnessResumed { progress_kept, .. } => {
                let agent = &mut self.agents[id];
                if !progress_kept {
                    agent.belief = Belief::Waiting;
                    agent.report = None;
                    agent.last_charge_seen = None;
                }
                agent.doing = Activity::Nothing;
            }
            EventKind::Ended { .. } => self.ended = true,
            EventKind::TimedOut { attempt } => self.end_attempt(agent, attempt, AttemptEnd::TimedOut, ends),
            EventKind::LookupTimedOut { lookup } => self.end_lookup(agent, lookup, LookupEnd::TimedOut, ends),
            // An SDK resends within one attempt. After the SDK's own timeout, the attempt is still open. After a
            // response such as a 500, `Arrived` has closed it. The agent never sees that response, so reopen it.
            EventKind::Resending { attempt, .. } => {
                if let Some(open) = self.open_mut(agent, attempt) {
                    open.awaited = None;
                } else if let Some(place) = self.agents[id].attempt {
                    self.open.push(OpenAttempt { agent, number: attempt, place, awaited: None });
                    self.agents[id].doing = Activity::Attempting(attempt);
                }
            }
            EventKind::HarnessCrashed { until } => {
                self.agents[id].doing = Activity::Down { until };
                self.abandon_waits(agent, ends);
            }
            EventKind::Remembered => self.agents[id].belief = Belief::Done,
            EventKind::Paused { until } => self.agents[id].doing = Activity::Pausing { until },
            EventKind::Reported(report) => {
                let agent = &mut self.agents[id];
                agent.report = Some((event.at, report));
                agent.doing = Activity::Reported;
            }
            // These do not change any agent's state.
            service_event!() | EventKind::Replayed { .. } | EventKind::NothingToRead { .. } => {}
        }

        // A lost message never arrives, so it leaves the list when its agent stops waiting for it.
        if !self.lost.is_empty() {
            let lost = std::mem::take(&mut self.lost);
            self.lost = lost.into_iter().filter(|id| self.awaits(log.message(*id))).collect();
        }
    }

    fn send(&mut self, message: &Message) {
        let agent = &mut self.agents[message.agent.index()];
        match message.payload {
            Payload::Lookup { .. } => {
                agent.doing = Activity::LookingUp(message.id);
                let lookup = PendingLookup { agent: message.agent, message: message.id, place: self.lookups };
                self.pending_lookups.push(lookup);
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
            Some(_) => self.in_flight.push(message.id),
            None => self.lost.push(message.id),
        }
    }

    /// Ends the attempt or lookup that a message answers, if it answers one.
    fn receive(&mut self, agent: AgentId, message: &Message, ends: impl FnMut(End)) {
        match message.payload {
            Payload::Response { attempt, answer, .. } => {
                self.end_attempt(agent, attempt, AttemptEnd::Answered(answer), ends);
                if let Response::Success { charge: Some(charge), .. } = answer {
                    self.learn_charge(agent, charge);
                }
            }
            Payload::Finding { to, found, more } => {
                self.end_lookup(agent, to, LookupEnd::Found(found), ends);
                let Some(charge) = found else { return };
                self.learn_charge(agent, charge);
                if more {
                    self.agents[agent.index()].learn(Belief::Several);
                }
            }
            Payload::LookupFailed { to } => self.end_lookup(agent, to, LookupEnd::Failed, ends),
            Payload::Request { .. } | Payload::Lookup { .. } | Payload::Notice { .. } => {}
        }
    }

    /// Ends every attempt and lookup of an agent that has crashed.
    fn abandon_waits(&mut self, agent: AgentId, mut ends: impl FnMut(End)) {
        for open in self.open.extract_if(.., |open| open.agent == agent) {
            self.agents[agent.index()].learn(Belief::Unknown);
            ends(End::Attempt(open.place, AttemptEnd::Abandoned));
        }
        for lookup in self.pending_lookups.extract_if(.., |lookup| lookup.agent == agent) {
            ends(End::Lookup(lookup.place, LookupEnd::Abandoned));
        }
    }

    fn land(&mut self, message: MessageId) {
        if let Ok(place) = self.in_flight.binary_search(&message) {
            self.in_flight.remove(place);
        }
    }

    /// The messages in flight, in sending order.
    pub(super) fn in_flight(&self, log: &Log) -> Vec<InFlight> {
        let mut all: Vec<&Message> = self.in_flight.iter().chain(&self.lost).map(|id| log.message(*id)).collect();
        all.sort_unstable_by_key(|message| message.id);
        all.into_iter().map(|message| InFlight { message: *message, awaited: self.awaits(message) }).collect()
    }

    fn open_mut(&mut self, agent: AgentId, number: u32) -> Option<&mut OpenAttempt> {
        self.open.iter_mut().rfind(|open| open.agent == agent && open.number == number)
    }

    pub(super) fn open_attempt(&self, agent: AgentId, number: u32) -> Option<&OpenAttempt> {
        self.open.iter().rfind(|open| open.agent == agent && open.number == number)
    }

    /// Closes an attempt and updates the agent's belief and activity.
    fn end_attempt(&mut self, agent: AgentId, number: u32, end: AttemptEnd, mut ends: impl FnMut(End)) {
        for open in self.open.extract_if(.., |open| open.agent == agent && open.number == number) {
            ends(End::Attempt(open.place, end));
        }

        // Another open attempt could still take effect.
        let waits = self.open.iter().any(|open| open.agent == agent);
        self.agents[agent.index()].learn(match end {
            AttemptEnd::Answered(Response::Refused(_)) if waits => Belief::Waiting,
            AttemptEnd::Answered(Response::Success { .. }) => Belief::Done,
            AttemptEnd::Answered(Response::Refused(_)) => Belief::Refused,
            AttemptEnd::Answered(_) | AttemptEnd::TimedOut | AttemptEnd::Abandoned => Belief::Unknown,
        });
        self.update_activity(agent);
    }

    fn end_lookup(&mut self, agent: AgentId, lookup: MessageId, end: LookupEnd, mut ends: impl FnMut(End)) {
        for pending in self.pending_lookups.extract_if(.., |pending| pending.message == lookup) {
            ends(End::Lookup(pending.place, end));
        }
        if let LookupEnd::Found(Some(_)) = end {
            self.agents[agent.index()].learn(Belief::Done);
        }
        self.update_activity(agent);
    }

    /// Records that an agent learned of a charge. If it has seen another one before, it knows of a duplicate.
    fn learn_charge(&mut self, agent: AgentId, charge: ChargeId) {
        // If a real client has several tasks, a different charge need not be a duplicate. `charged` then counts only
        // one of the tasks, so its sum is less than `made`.
        let one_task = self.made <= self.charged.iter().sum::<u32>() as usize;
        let agent = &mut self.agents[agent.index()];
        let before = agent.last_charge_seen.replace(charge);
        if one_task && before.is_some_and(|before| before != charge) {
            agent.learn(Belief::Several);
        }
    }

    fn update_activity(&mut self, agent: AgentId) {
        let activity = if let Some(attempt) = self.open.iter().rfind(|open| open.agent == agent) {
            Activity::Attempting(attempt.number)
        } else if let Some(lookup) = self.pending_lookups.iter().rfind(|lookup| lookup.agent == agent) {
            Activity::LookingUp(lookup.message)
        } else {
            Activity::Nothing
        };
        self.agents[agent.index()].doing = activity;
    }

    /// Whether an agent is waiting for this message or its response.
    fn awaits(&self, message: &Message) -> bool {
        let is_pending = |lookup: MessageId| self.pending_lookups.iter().any(|pending| pending.message == lookup);
        match message.payload {
            Payload::Request { attempt, call, .. }
            | Payload::Response { attempt, call, .. }
            | Payload::Notice { attempt, call, .. } => {
                self.open_attempt(message.agent, attempt).is_some_and(|open| open.awaited == Some(call))
            }
            Payload::Lookup { .. } => is_pending(message.id),
            Payload::Finding { to, .. } | Payload::LookupFailed { to } => is_pending(to),
        }
    }

    /// How an agent's belief differs from the number of charges that its task has.
    pub(super) fn gap_of(&self, agent: AgentId) -> Gap {
        if !self.knows_ledger {
            return Gap::None;
        }

        let AgentState { attempt, task, belief, .. } = self.agents[agent.index()];
        match (belief, self.charged[task.index()]) {
            // An agent cannot be wrong before its first attempt, except through a cached success.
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
    /// Merges new evidence into the belief. The strongest wins: a timeout after a success leaves it at `Done`.
    fn learn(&mut self, belief: Belief) {
        self.belief = self.belief.max(belief);
    }
}
