//! The screen can show a run at any instant. This is the state at one instant: what each agent waits for, what is in
//! flight, and how many charges exist. It is kept small so that it can be checkpointed often.
//!
//! The state follows from applying the events in order. It includes each agent's *belief*, which is what the agent can
//! conclude from what it has seen. For example, this is a naive retry whose first response is lost:
//!
//! | After | Belief | Charges | *Gap* between the two |
//! |---|---|---|---|
//! | Attempt 1 starts. | `Waiting` | 0 | `None` |
//! | The service commits. | `Waiting` | 1 | `Unseen`: the agent does not know of a charge. |
//! | Attempt 1 times out. | `Unknown` | 1 | `Unseen` |
//! | Attempt 2 succeeds. | `Done`, which means one charge | 2 | `Wrong`: the ledger contradicts the belief. |

use super::event::{ChargeId, Event, EventKind, Message, MessageId, Payload, Report, Response, service_event};
use super::log::TraceLog;
use super::world::{Activity, AttemptEnd, Belief, Gap, InFlight, LookupEnd};
use crate::model::{AgentId, Scenario, TaskId, Time};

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
    /// The number of charges without the pre-existing ones.
    pub(super) new_charge_count: usize,
    /// The number of charges of each *tracked* task. For three tasks with 1, 2 and 1 charges:
    ///
    /// - A simulation tracks every task, so the array starts with 1, 2, 1.
    /// - A real client can have more tasks than fit here. Its run tracks only the task with the most charges, so the
    ///   array starts with 2, 0, 0. That is enough to show a duplicate.
    pub(super) charges_by_task: [u32; Scenario::AGENTS_MAX],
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
    pub(super) belief: Belief,
    /// The charge named in its latest response.
    last_charge_seen: Option<ChargeId>,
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
            EventKind::Stood { .. } => self.ledger_len += 1,
            EventKind::Committed { task, nth, .. } => self.count_charge(task, nth),
            EventKind::Sent(message) => self.on_sent(&message),
            EventKind::Arrived(message) => {
                self.remove_arrived(message);
                self.on_arrived(agent, log.message(message), on_end);
            }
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
                    agent_state.belief = Belief::Waiting;
                    agent_state.report = None;
                    agent_state.last_charge_seen = None;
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
            EventKind::Remembered => agent_state.belief = Belief::Done,
            EventKind::Paused { until } => agent_state.activity = Activity::Pausing { until },
            EventKind::Reported(report) => {
                agent_state.report = Some((event.at, report));
                agent_state.activity = Activity::Reported;
            }
            // These do not change any agent's state.
            service_event!() | EventKind::Replayed { .. } | EventKind::NothingToRead { .. } => {}
        }

        // A lost message never arrives, so it leaves the list when its agent stops waiting for it.
        if !self.lost_but_awaited.is_empty() {
            let lost = std::mem::take(&mut self.lost_but_awaited);
            self.lost_but_awaited = lost.into_iter().filter(|id| self.is_awaited(log.message(*id))).collect();
        }
    }

    /// Only a real client's run states `number_in_task`. It is 1 for a task's first charge, and 2 for a duplicate.
    fn count_charge(&mut self, task: TaskId, number_in_task: Option<u32>) {
        self.ledger_len += 1;
        self.new_charge_count += 1;
        match number_in_task {
            None => self.charges_by_task[task.index()] += 1,
            // Track whichever task of the real client has the most charges.
            Some(number) => self.charges_by_task[0] = self.charges_by_task[0].max(number),
        }
    }

    /// Whether `charges_by_task` leaves out a charge, as it does once two tasks of a real client have charges.
    fn has_charge_of_untracked_task(&self) -> bool {
        let tracked_charges: u32 = self.charges_by_task.iter().sum();
        self.new_charge_count > tracked_charges as usize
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
            // A `Notice` reports progress or a cancellation.
            Payload::Response { .. }
            | Payload::Finding { .. }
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
            Payload::Finding { to: lookup, found, more: found_several } => {
                self.end_lookup(agent, lookup, LookupEnd::Found(found), on_end);
                let Some(charge) = found else { return };
                self.learn_charge(agent, charge);
                if found_several {
                    self.agents[agent.index()].learn(Belief::Several);
                }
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
            self.agents[agent.index()].learn(Belief::Unknown);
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

        let has_other_attempt = self.open_attempts.iter().any(|open| open.agent == agent);
        let state = &mut self.agents[agent.index()];
        match end {
            // A refusal proves nothing while another open attempt could take effect.
            AttemptEnd::Answered(Response::Refused(_)) if has_other_attempt => {}
            AttemptEnd::Answered(Response::Refused(_)) => state.learn(Belief::Refused),
            AttemptEnd::Answered(Response::Success { .. }) => state.learn(Belief::Done),
            AttemptEnd::Answered(_) | AttemptEnd::TimedOut | AttemptEnd::Abandoned => state.learn(Belief::Unknown),
        }
        self.update_activity(agent);
    }

    fn end_lookup(&mut self, agent: AgentId, lookup: MessageId, end: LookupEnd, mut on_end: impl FnMut(EndedWait)) {
        for pending in self.pending_lookups.extract_if(.., |pending| pending.message == lookup) {
            on_end(EndedWait::Lookup(pending.timeline_index, end));
        }
        if let LookupEnd::Found(Some(_)) = end {
            self.agents[agent.index()].learn(Belief::Done);
        }
        self.update_activity(agent);
    }

    /// Records that an agent learned of a charge. If it has seen another one before, it knows of a duplicate.
    fn learn_charge(&mut self, agent: AgentId, charge: ChargeId) {
        // One real client can work on several tasks, so two different charges need not be a duplicate.
        let may_be_other_task = self.has_charge_of_untracked_task();
        let agent = &mut self.agents[agent.index()];
        let previous = agent.last_charge_seen.replace(charge);
        if !may_be_other_task && previous.is_some_and(|previous| previous != charge) {
            agent.learn(Belief::Several);
        }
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
            Payload::Finding { to, .. } | Payload::LookupFailed { to } => is_pending(to),
        }
    }

    /// How an agent's belief differs from the number of charges that its task has.
    pub(super) fn belief_gap_of(&self, agent: AgentId) -> Gap {
        // Without the whole ledger, the belief cannot be judged, so no gap is shown.
        if !self.is_ledger_complete {
            return Gap::None;
        }

        let AgentState { latest_attempt, task, belief, .. } = self.agents[agent.index()];
        let charges = self.charges_by_task[task.index()];
        match (belief, charges) {
            // An agent that is still waiting to make its first attempt cannot be wrong.
            (Belief::Waiting, _) if latest_attempt.is_none() => Gap::None,
            // `Several` can be right with one charge, because a lookup may also find a similar one from before the run.
            (Belief::Waiting | Belief::Unknown | Belief::Refused, 0) | (Belief::Done, 1) | (Belief::Several, 1..) => {
                Gap::None
            }
            (Belief::Waiting | Belief::Unknown, _) => Gap::Unseen,
            (Belief::Done | Belief::Several | Belief::Refused, _) => Gap::Wrong,
        }
    }

    pub(super) fn agent_ids(&self) -> impl Iterator<Item = AgentId> + use<> {
        (0..u8::try_from(self.agents.len()).unwrap_or(u8::MAX)).map(AgentId)
    }

    pub(super) fn is_duplicate(&self) -> bool {
        self.charges_by_task.iter().any(|n| *n > 1)
    }
}

impl AgentState {
    /// Merges new evidence into the belief. The strongest wins, in the order `Waiting`, `Refused`, `Unknown`, `Done`,
    /// `Several`. So a refusal after a timeout leaves it at `Unknown`, and a timeout after a success at `Done`.
    fn learn(&mut self, belief: Belief) {
        self.belief = self.belief.max(belief);
    }
}
