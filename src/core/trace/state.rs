//! The screen can show a run at any instant. This is the state at one instant: what each agent waits for, what is in
//! flight, and how many charges exist. It is kept small so that it can be checkpointed often.
//!
//! The state follows from applying the events in order. For example, `AttemptStarted` opens an attempt, and `Sent`
//! puts its request in flight. If that request is lost, it stays listed until `TimedOut` closes the attempt. The
//! agent's [belief](knowledge) then changes from `Waiting` to `Unknown`.

mod knowledge;

use super::event::{ChargeId, Event, EventKind, Message, MessageId, Payload, Report, Response, service_event};
use super::log::TraceLog;
use super::world::{Activity, AttemptEnd, Belief, Gap, InFlight, LookupEnd};
use crate::model::{AgentId, Scenario, TaskId, Time};
use knowledge::Knowledge;

/// The state after some number of events. The lists of attempts, lookups and charges only grow, so the run's
/// *timeline* holds them once, and a state holds only their lengths.
#[derive(Clone, Debug, Default)]
pub(super) struct TraceState {
    pub(super) attempt_count: usize,
    pub(super) lookup_count: usize,
    pub(super) ledger_len: usize,
    pub(super) agents: Vec<AgentState>,
    /// Attempts in progress. A real client can have several at once.
    open_attempts: Vec<OpenAttempt>,
    pending_lookups: Vec<PendingLookup>,
    /// Unlike `ledger_len`, these leave out the charges from before the run.
    pub(super) new_charges: ChargeCounts,
    /// In-flight messages that will arrive, in sending order.
    arriving: Vec<MessageId>,
    /// Lost messages that an agent still waits for.
    lost_but_awaited: Vec<MessageId>,
    pub(super) ended: bool,
    /// False for a run of real systems whose ledger was not fully observed.
    pub(super) is_ledger_complete: bool,
}

/// An attempt or a lookup that has just ended, with its index in the timeline.
#[derive(Clone, Copy, Debug)]
pub(super) enum EndedWait {
    Attempt(usize, AttemptEnd),
    Lookup(usize, LookupEnd),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct OpenAttempt {
    agent: AgentId,
    number: u32,
    pub(super) timeline_index: usize,
    /// The attempt's latest call. `None` until the request is sent, and while the transport backs off.
    awaited_call: Option<u32>,
}

#[derive(Clone, Copy, Debug)]
struct PendingLookup {
    agent: AgentId,
    message: MessageId,
    timeline_index: usize,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct AgentState {
    pub(super) task: TaskId,
    pub(super) activity: Activity,
    pub(super) report: Option<(Time, Report)>,
    /// An index into the attempts of the timeline.
    pub(super) latest_attempt: Option<usize>,
    knowledge: Knowledge,
}

impl TraceState {
    pub(super) fn initial(task_by_agent: &[TaskId], is_ledger_complete: bool) -> Self {
        let agents = task_by_agent.iter().map(|task| AgentState { task: *task, ..AgentState::default() });
        Self { agents: agents.collect(), is_ledger_complete, ..Self::default() }
    }

    /// Applies an event, calling `on_end` for each attempt or lookup that it ends.
    pub(super) fn apply(&mut self, log: &TraceLog, event: &Event, on_end: impl FnMut(EndedWait)) {
        let agent = event.agent;
        let agent_state = &mut self.agents[agent.index()];
        match event.what {
            EventKind::ChargeExisted { .. } => self.ledger_len += 1,
            EventKind::Committed { task, nth, .. } => {
                self.ledger_len += 1;
                self.new_charges.count(task, nth);
            }
            EventKind::Sent(message) => self.on_sent(&message),
            EventKind::Arrived(message) => {
                self.remove_arrived(message);
                self.on_arrived(agent, log.message(message), on_end);
            }
            // The agent has stopped waiting for this response, and learns nothing from it.
            EventKind::ArrivedToNobody(message) => self.remove_arrived(message),
            EventKind::AttemptStarted { attempt, .. } => {
                agent_state.latest_attempt = Some(self.attempt_count);
                agent_state.activity = Activity::Attempting(attempt);
                self.open_attempts.push(OpenAttempt {
                    agent,
                    number: attempt,
                    timeline_index: self.attempt_count,
                    awaited_call: None,
                });
                self.attempt_count += 1;
            }
            EventKind::HarnessResumed { progress_kept, .. } => {
                if !progress_kept {
                    agent_state.knowledge = Knowledge::default();
                    agent_state.report = None;
                }
                agent_state.activity = Activity::Nothing;
            }
            EventKind::Ended { .. } => self.ended = true,
            EventKind::TimedOut { attempt } => self.end_attempt(agent, attempt, AttemptEnd::TimedOut, on_end),
            EventKind::LookupTimedOut { lookup } => self.end_lookup(agent, lookup, LookupEnd::TimedOut, on_end),
            EventKind::Resending { attempt, .. } => self.prepare_resend(agent, attempt),
            EventKind::HarnessCrashed { until } => {
                agent_state.activity = Activity::Down { until };
                self.abandon_waits(agent, on_end);
            }
            EventKind::FoundInCache => agent_state.knowledge.see_cached_success(),
            EventKind::Paused { until } => agent_state.activity = Activity::Pausing { until },
            EventKind::Reported(report) => {
                agent_state.report = Some((event.at, report));
                agent_state.activity = Activity::Reported;
            }
            // These do not change any agent's state.
            service_event!() | EventKind::Replayed { .. } | EventKind::LookupImpossible { .. } => {}
        }

        // A lost message never arrives, so it leaves the list when its agent stops waiting for it.
        if !self.lost_but_awaited.is_empty() {
            let lost = std::mem::take(&mut self.lost_but_awaited);
            self.lost_but_awaited = lost.into_iter().filter(|id| self.is_awaited(log.message(*id))).collect();
        }
    }

    fn on_sent(&mut self, message: &Message) {
        let agent = &mut self.agents[message.agent.index()];
        match message.payload {
            Payload::Lookup { .. } => {
                agent.activity = Activity::LookingUp(message.id);
                let lookup =
                    PendingLookup { agent: message.agent, message: message.id, timeline_index: self.lookup_count };
                self.pending_lookups.push(lookup);
                self.lookup_count += 1;
            }
            Payload::Request { attempt, call, .. } => {
                if let Some(open) = self.find_open_attempt_mut(message.agent, attempt) {
                    open.awaited_call = Some(call);
                }
            }
            Payload::Response { .. }
            | Payload::LookupResult { .. }
            | Payload::LookupFailed { .. }
            | Payload::Notice { .. } => {}
        }
        match message.arrives_at() {
            Some(_) => self.arriving.push(message.id),
            None => self.lost_but_awaited.push(message.id),
        }
    }

    /// Ends the attempt or lookup that a message answers, if it answers one.
    fn on_arrived(&mut self, agent: AgentId, message: &Message, on_end: impl FnMut(EndedWait)) {
        match message.payload {
            Payload::Response { attempt, answer, .. } => {
                self.end_attempt(agent, attempt, AttemptEnd::Answered(answer), on_end);
                if let Response::Success { charge: Some(charge), .. } = answer {
                    self.learn_charge(agent, charge);
                }
            }
            Payload::LookupResult { to: lookup, found, more: found_several } => {
                self.end_lookup(agent, lookup, LookupEnd::Found(found), on_end);
                let Some(charge) = found else { return };
                self.learn_charge(agent, charge);
                let evidence = if found_several { Belief::Several } else { Belief::Done };
                // Beliefs rise in the order `Waiting`, `Refused`, `Unknown`, `Done`, `Several`.
                self.agents[agent.index()].knowledge.raise_belief_to(evidence);
            }
            Payload::LookupFailed { to: lookup } => self.end_lookup(agent, lookup, LookupEnd::Failed, on_end),
            Payload::Request { .. } | Payload::Lookup { .. } | Payload::Notice { .. } => {}
        }
    }

    /// Leaves an attempt open, but waiting for no call, while its transport backs off.
    fn prepare_resend(&mut self, agent: AgentId, attempt: u32) {
        // If the transport resends after a timeout of its own, the attempt is still open.
        if let Some(open) = self.find_open_attempt_mut(agent, attempt) {
            open.awaited_call = None;
            return;
        }

        // Otherwise a response such as a 500 has closed the attempt. Reopen the attempt, because the transport handles
        // that response without passing it to the agent.
        let agent_state = &mut self.agents[agent.index()];
        if let Some(timeline_index) = agent_state.latest_attempt {
            self.open_attempts.push(OpenAttempt { agent, number: attempt, timeline_index, awaited_call: None });
            agent_state.activity = Activity::Attempting(attempt);
        }
    }

    /// Ends every attempt and lookup of an agent that has crashed.
    fn abandon_waits(&mut self, agent: AgentId, mut on_end: impl FnMut(EndedWait)) {
        for open in self.open_attempts.extract_if(.., |open| open.agent == agent) {
            self.agents[agent.index()].knowledge.raise_belief_to(Belief::Unknown);
            on_end(EndedWait::Attempt(open.timeline_index, AttemptEnd::Abandoned));
        }
        for lookup in self.pending_lookups.extract_if(.., |lookup| lookup.agent == agent) {
            on_end(EndedWait::Lookup(lookup.timeline_index, LookupEnd::Abandoned));
        }
    }

    fn remove_arrived(&mut self, message: MessageId) {
        // IDs rise in sending order, so the list is sorted.
        if let Ok(index) = self.arriving.binary_search(&message) {
            self.arriving.remove(index);
        }
    }

    /// The messages in flight, in sending order.
    pub(super) fn in_flight(&self, log: &TraceLog) -> Vec<InFlight> {
        let mut all: Vec<&Message> =
            self.arriving.iter().chain(&self.lost_but_awaited).map(|id| log.message(*id)).collect();
        all.sort_unstable_by_key(|message| message.id);
        all.into_iter().map(|message| InFlight { message: *message, awaited: self.is_awaited(message) }).collect()
    }

    fn find_open_attempt_mut(&mut self, agent: AgentId, number: u32) -> Option<&mut OpenAttempt> {
        self.open_attempts.iter_mut().rfind(|open| open.agent == agent && open.number == number)
    }

    pub(super) fn find_open_attempt(&self, agent: AgentId, number: u32) -> Option<&OpenAttempt> {
        self.open_attempts.iter().rfind(|open| open.agent == agent && open.number == number)
    }

    /// Closes an attempt and updates the agent's belief and activity.
    fn end_attempt(&mut self, agent: AgentId, number: u32, end: AttemptEnd, mut on_end: impl FnMut(EndedWait)) {
        for open in self.open_attempts.extract_if(.., |open| open.agent == agent && open.number == number) {
            on_end(EndedWait::Attempt(open.timeline_index, end));
        }

        let has_other_open_attempt = self.open_attempts.iter().any(|open| open.agent == agent);
        self.agents[agent.index()].knowledge.see_attempt_end(end, has_other_open_attempt);
        self.update_activity(agent);
    }

    fn end_lookup(&mut self, agent: AgentId, lookup: MessageId, end: LookupEnd, mut on_end: impl FnMut(EndedWait)) {
        for pending in self.pending_lookups.extract_if(.., |pending| pending.message == lookup) {
            on_end(EndedWait::Lookup(pending.timeline_index, end));
        }
        self.update_activity(agent);
    }

    fn learn_charge(&mut self, agent: AgentId, charge: ChargeId) {
        // A second charge tells the agent of a duplicate only if both belong to the same task.
        let may_be_of_other_task = self.new_charges.has_real_client_charged_several_tasks();
        self.agents[agent.index()].knowledge.see_charge(charge, may_be_of_other_task);
    }

    fn update_activity(&mut self, agent: AgentId) {
        let activity = if let Some(attempt) = self.open_attempts.iter().rfind(|open| open.agent == agent) {
            Activity::Attempting(attempt.number)
        } else if let Some(lookup) = self.pending_lookups.iter().rfind(|lookup| lookup.agent == agent) {
            Activity::LookingUp(lookup.message)
        } else {
            Activity::Nothing
        };
        self.agents[agent.index()].activity = activity;
    }

    /// Whether an agent is waiting for this message or its response.
    fn is_awaited(&self, message: &Message) -> bool {
        let is_pending = |lookup: MessageId| self.pending_lookups.iter().any(|pending| pending.message == lookup);
        match message.payload {
            Payload::Request { attempt, call, .. }
            | Payload::Response { attempt, call, .. }
            | Payload::Notice { attempt, call, .. } => {
                self.find_open_attempt(message.agent, attempt).is_some_and(|open| open.awaited_call == Some(call))
            }
            Payload::Lookup { .. } => is_pending(message.id),
            Payload::LookupResult { to, .. } | Payload::LookupFailed { to } => is_pending(to),
        }
    }

    pub(super) fn belief_of(&self, agent: AgentId) -> Belief {
        self.agents[agent.index()].knowledge.belief
    }

    /// How an agent's belief differs from the number of charges that its task has.
    pub(super) fn belief_gap_of(&self, agent: AgentId) -> Gap {
        // Without the whole ledger, the belief cannot be judged, so no gap is shown.
        if !self.is_ledger_complete {
            return Gap::None;
        }

        let AgentState { latest_attempt, task, knowledge, .. } = self.agents[agent.index()];
        // An agent that is still waiting to make its first attempt cannot be wrong.
        if knowledge.belief == Belief::Waiting && latest_attempt.is_none() {
            return Gap::None;
        }
        knowledge.gap_to(self.new_charges.by_task[task.index()])
    }
}

/// Counts the charges that a run has made so far, in a fixed amount of memory.
///
/// Suppose that three tasks have 1, 2 and 1 charges. A simulation has at most one task per agent, so all three counts
/// are kept. A real client can have any number of tasks. Only its highest count, 2, is kept, as the count of task 0.
/// That is enough to show a duplicate.
#[derive(Clone, Debug, Default)]
pub(super) struct ChargeCounts {
    pub(super) total: usize,
    pub(super) by_task: [u32; Scenario::AGENTS_MAX],
}

impl ChargeCounts {
    /// Only a real client's run states `number_in_task`. It is 1 for a task's first charge, and 2 for a duplicate.
    fn count(&mut self, task: TaskId, number_in_task: Option<u32>) {
        self.total += 1;
        match number_in_task {
            None => self.by_task[task.index()] += 1,
            Some(number) => self.by_task[0] = self.by_task[0].max(number),
        }
    }

    /// Once a real client has charged two tasks, its total exceeds its highest count.
    fn has_real_client_charged_several_tasks(&self) -> bool {
        self.total > self.by_task.iter().sum::<u32>() as usize
    }

    pub(super) fn has_duplicate(&self) -> bool {
        self.by_task.iter().any(|charges| *charges > 1)
    }
}
