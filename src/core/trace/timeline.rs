//! An index over the event log: append-only lists, and regular checkpoints of the mutable state.
//!
//! A snapshot costs a binary search and a few replayed events. Appending an event only processes that event.

use std::collections::BTreeMap;

#[expect(deprecated, reason = "kept at its released path")]
pub use super::deprecated::{Act, Books, Done};
use super::event::{Event, EventKind, Key, Message, MessageId, Payload, Recorder, any_event};
use super::idle::IdlePeriods;
use super::label::Repeats;
use super::log::{Log, count_work};
use super::outcome::Tally;
use super::state::{End, State};
use super::world::{Attempt, Belief, Charge, Gap, Lookup};
use crate::model::contract::{Contract, Retention, StoredOutcomes, UnfinishedKey};
use crate::model::{ArgsId, SimDuration, TaskId, Time};

/// The number of events between checkpoints.
const CHECKPOINT_INTERVAL: usize = 64;
/// A little less than the events of an attempt that commits and times out.
const EVENTS_PER_ATTEMPT: usize = 7;

/// Data derived from the events so far.
#[derive(Clone, Debug, Default)]
pub(super) struct Timeline {
    processed: usize,
    pub(super) attempts: Vec<Attempt>,
    pub(super) lookups: Vec<Lookup>,
    pub(super) ledger: Vec<Charge>,
    pub(super) agent_actions: Vec<Vec<Action>>,
    pub(super) service_actions: Vec<Action>,
    /// Per agent, each change of belief as `(since, (belief, is_wrong))`.
    pub(super) beliefs: Vec<Vec<(Time, (Belief, bool))>>,
    pub(super) ledger_statuses: Vec<(Time, LedgerStatus)>,
    /// When stored keys and locks expire, in time order.
    pub(super) expiries: Vec<(Time, Expiry)>,
    expiry_by_key: BTreeMap<Key, Time>,
    /// The requests that hold a lock, with its expiry.
    locks: BTreeMap<MessageId, Time>,
    /// Messages that were lost or did not take the normal latency, in sending order.
    pub(super) irregular: Vec<MessageId>,
    pub(super) repeats: Repeats,
    pub(super) tally: Tally,
    pub(super) idle: IdlePeriods,
    checkpoints: Vec<State>,
    pub(super) now: State,
}

/// An action of an agent or the service, with running totals that let a view scroll without scanning.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Action {
    /// When it happened.
    pub at: Time,
    /// The attempt, lookup or event.
    pub done: ActionSubject,
    /// The number of major actions up to and including this one. Backoff and routine processing are minor.
    pub told: usize,
    /// The number of actions up to and including this one that need an extra line for a key or charge.
    pub with_more: usize,
}

/// A reference to the subject of an action.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ActionSubject {
    /// The attempt at this index started.
    Attempt(usize),
    /// The lookup at this index was sent.
    Lookup(usize),
    /// The event at this index.
    Other(usize),
}

/// Something that expires in the key store.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Expiry {
    /// A stored idempotency key.
    Key(Key),
    /// The lock held by this request.
    Lock(MessageId),
}

/// The ledger's status at an instant.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct LedgerStatus {
    /// The largest gap between any agent's belief and the ledger.
    pub gap: Gap,
    /// Whether the ledger has no charges.
    pub empty: bool,
    /// Whether any task was charged more than once.
    pub duplicate: bool,
}

/// How much room an action needs in a view.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Prominence {
    Minor,
    Major,
    /// Major, with an extra line for a key or charge.
    Detailed,
}

impl Timeline {
    /// An empty timeline, given each agent's task.
    pub(super) fn new(tasks: &[TaskId], knows_ledger: bool) -> Self {
        let before = State::before(tasks, knows_ledger);
        Self {
            agent_actions: vec![Vec::new(); tasks.len()],
            beliefs: vec![Vec::new(); tasks.len()],
            now: before.clone(),
            checkpoints: vec![before],
            ..Self::default()
        }
    }

    /// Processes the events added since the previous call.
    pub(super) fn catch_up(&mut self, log: &Log, contract: &Contract, latency: SimDuration) {
        if self.processed == 0 {
            self.reserve(log.events.len());
        }
        while let Some(event) = log.events.get(self.processed) {
            count_work(1);
            self.now.apply(log, event, |ends| match ends {
                End::Attempt(place, end) => self.attempts[place].ended = Some((event.at, end)),
                End::Lookup(place, end) => self.lookups[place].ended = Some((event.at, end)),
            });
            self.index_event(log, event, contract, latency);
            // Only the state after an instant's last event counts.
            if log.events.get(self.processed + 1).is_none_or(|next| next.at > event.at) {
                self.record_changes(event.at);
            }
            self.tally.record(*event);
            self.idle.until(event.at);
            self.processed += 1;
            if self.processed.is_multiple_of(CHECKPOINT_INTERVAL) {
                self.checkpoints.push(self.now.clone());
            }
        }
    }

    /// Preallocates for a run of typical attempts, because copying the growing lists is a large part of indexing a long
    /// run.
    fn reserve(&mut self, events: usize) {
        let attempts = events / EVENTS_PER_ATTEMPT;
        self.attempts.reserve(attempts);
        self.ledger.reserve(attempts);
        self.service_actions.reserve(attempts);
        // Each attempt is two actions: its start and its backoff.
        if let [only] = &mut self.agent_actions[..] {
            only.reserve(2 * attempts);
        }
        self.checkpoints.reserve(events / CHECKPOINT_INTERVAL);
    }

    /// The state after the first `events` events.
    pub(super) fn state(&self, log: &Log, events: usize) -> State {
        if events == self.processed {
            return self.now.clone();
        }
        let kept = events / CHECKPOINT_INTERVAL;
        let mut state = self.checkpoints[kept].clone();
        let rest = &log.events[kept * CHECKPOINT_INTERVAL..events];
        count_work(rest.len());
        for event in rest {
            state.apply(log, event, |_| {});
        }
        state
    }

    /// Adds an event to the lists that it belongs in. `self.now` already includes it.
    fn index_event(&mut self, log: &Log, event: &Event, contract: &Contract, latency: SimDuration) {
        let at = event.at;
        let agent = event.agent;
        let place = self.processed;
        match event.what {
            EventKind::Stood { charge } => {
                let args = ArgsId::default();
                self.charge(Charge { id: charge, at, request: None, key: None, task: None, agent, args, nth: 0 });
                self.add_service_action(at, place, Prominence::Detailed);
            }
            EventKind::Committed { charge, request, key, task, nth, .. } => {
                let args = match log.message(request).payload {
                    Payload::Request { args, .. } => args,
                    _ => ArgsId::default(),
                };
                let nth = nth.unwrap_or_else(|| self.now.charged[task.index()]);
                self.charge(Charge { id: charge, at, request: Some(request), key, task: Some(task), agent, args, nth });
                self.add_service_action(at, place, Prominence::Detailed);
                self.unlock(at, request);
                self.keep_key(log, at, request, contract);
            }
            EventKind::AttemptStarted { attempt: number, key, times_out_at } => {
                let task = self.now.agents[agent.index()].task;
                self.attempts.push(Attempt {
                    agent,
                    task,
                    number,
                    key,
                    args: None,
                    started_at: at,
                    times_out_at,
                    ended: None,
                });
                let prominence = if key.is_some() { Prominence::Detailed } else { Prominence::Major };
                self.add_agent_action(event, ActionSubject::Attempt(self.attempts.len() - 1), prominence);
            }
            EventKind::Sent(message) => self.index_message(event, &message, latency),
            EventKind::Failed { request, replayed } => {
                self.add_service_action(at, place, Prominence::Major);
                self.unlock(at, request);
                // Such a service stores a new error under its key. A replay does not extend the retention.
                if !replayed && contract.stores == StoredOutcomes::Everything {
                    self.keep_key(log, at, request, contract);
                }
            }
            EventKind::ServiceCrashed { request, key_recorded } => {
                self.add_service_action(at, place, Prominence::Major);
                // The crash has left a key that looks like a request in progress, so its lock stays.
                if key_recorded && contract.unfinished == UnfinishedKey::InProgress {
                    self.lock(log, at, request, contract);
                } else {
                    self.unlock(at, request);
                }
            }
            EventKind::Began { request, .. } => {
                self.add_service_action(at, place, Prominence::Minor);
                self.lock(log, at, request, contract);
            }
            EventKind::Replayed { .. }
            | EventKind::Refused { .. }
            | EventKind::Unheard { .. }
            | EventKind::ReadFailed { .. }
            | EventKind::Held { until: None, .. } => self.add_service_action(at, place, Prominence::Major),
            EventKind::Held { .. } | EventKind::Read { .. } => self.add_service_action(at, place, Prominence::Minor),
            EventKind::Paused { .. } => self.add_agent_action(event, ActionSubject::Other(place), Prominence::Minor),
            EventKind::Resending { attempt, .. } => {
                // If an SDK resends after a response such as a 500, that response has marked the attempt as ended. The
                // agent never sees it, so the attempt goes on.
                if let Some(latest) = self.now.agents[agent.index()].attempt
                    && self.attempts[latest].number == attempt
                {
                    self.attempts[latest].ended = None;
                }
                self.add_agent_action(event, ActionSubject::Other(place), Prominence::Major);
            }
            EventKind::NothingToRead { .. }
            | EventKind::Remembered
            | EventKind::HarnessCrashed { .. }
            | EventKind::HarnessResumed { .. } => {
                self.add_agent_action(event, ActionSubject::Other(place), Prominence::Major);
            }
            any_event!(Arrived | ArrivedToNobody | TimedOut | LookupTimedOut | Reported | Ended) => {}
        }
    }

    fn index_message(&mut self, event: &Event, message: &Message, latency: SimDuration) {
        self.repeats.record(message);
        if message.arrives_at().is_none_or(|arrives| arrives - message.sent_at != latency) {
            self.irregular.push(message.id);
        }

        match message.payload {
            Payload::Request { attempt, args, copy_of: None, .. } => {
                if let Some(open) = self.now.open_attempt(event.agent, attempt) {
                    self.attempts[open.place].args.get_or_insert(args);
                }
            }
            Payload::Lookup { .. } => {
                self.lookups.push(Lookup { agent: event.agent, message: message.id, asked_at: event.at, ended: None });
                self.add_agent_action(event, ActionSubject::Lookup(self.lookups.len() - 1), Prominence::Major);
            }
            _ => {}
        }
    }

    fn charge(&mut self, charge: Charge) {
        debug_assert_eq!(charge.id.index(), self.ledger.len(), "charges are numbered in ledger order");
        self.ledger.push(charge);
    }

    fn add_agent_action(&mut self, event: &Event, done: ActionSubject, prominence: Prominence) {
        push_action(&mut self.agent_actions[event.agent.index()], event.at, done, prominence);
    }

    fn add_service_action(&mut self, at: Time, event: usize, prominence: Prominence) {
        push_action(&mut self.service_actions, at, ActionSubject::Other(event), prominence);
    }

    /// Schedules the expiry of a request's key, unless the key is already stored.
    fn keep_key(&mut self, log: &Log, at: Time, request: MessageId, contract: &Contract) {
        let Retention::For(kept) = contract.retention else { return };
        let request = log.message(request);
        let Payload::Request { key: Some(key), .. } = request.payload else { return };
        if !contract.stores_keys() || self.expiry_by_key.get(&key).is_some_and(|until| at < *until) {
            return;
        }
        // The retention counts from the arrival of the request.
        let expires = request.arrives_at().unwrap_or(at).min(at) + kept;
        self.expiry_by_key.insert(key, expires);
        self.schedule_expiry(expires, Expiry::Key(key));
    }

    fn schedule_expiry(&mut self, at: Time, what: Expiry) {
        let place = self.expiries.iter().rposition(|(other, _)| *other <= at).map_or(0, |before| before + 1);
        self.expiries.insert(place, (at, what));
    }

    /// Schedules the expiry of a request's lock, unless it already holds one.
    fn lock(&mut self, log: &Log, at: Time, request: MessageId, contract: &Contract) {
        let Retention::For(locked) = contract.lock else { return };
        let has_key = matches!(log.message(request).payload, Payload::Request { key: Some(_), .. });
        if has_key && contract.locks_keys() && !self.locks.contains_key(&request) {
            self.locks.insert(request, at + locked);
            self.schedule_expiry(at + locked, Expiry::Lock(request));
        }
    }

    /// Releases a request's lock, and cancels its expiry unless that has passed.
    fn unlock(&mut self, at: Time, request: MessageId) {
        if self.locks.remove(&request).is_some_and(|until| at <= until) {
            self.expiries.retain(|(_, what)| *what != Expiry::Lock(request));
        }
    }

    /// Records any change in the beliefs or the ledger's status.
    fn record_changes(&mut self, at: Time) {
        let mut largest_gap = Gap::None;
        for agent in self.now.ids() {
            let gap = self.now.gap_of(agent);
            largest_gap = largest_gap.max(gap);
            let belief = self.now.agents[agent.index()].belief;
            push_if_changed(&mut self.beliefs[agent.index()], at, (belief, gap == Gap::Wrong));
        }
        let empty = self.now.charges == 0;
        let duplicate = self.now.is_duplicate();
        push_if_changed(&mut self.ledger_statuses, at, LedgerStatus { gap: largest_gap, empty, duplicate });
    }
}

fn push_action(actions: &mut Vec<Action>, at: Time, done: ActionSubject, prominence: Prominence) {
    let (before, more_before) = actions.last().map_or((0, 0), |last| (last.told, last.with_more));
    let listed = before + usize::from(prominence != Prominence::Minor);
    let with_more = more_before + usize::from(prominence == Prominence::Detailed);
    actions.push(Action { at, done, told: listed, with_more });
}

/// Appends a value if it changed, replacing an earlier value from the same instant.
fn push_if_changed<T: PartialEq>(list: &mut Vec<(Time, T)>, at: Time, now: T) {
    if list.last().is_some_and(|(since, before)| *since == at && *before != now) {
        list.pop();
    }
    if list.last().is_none_or(|(_, before)| *before != now) {
        list.push((at, now));
    }
}

/// The prefix of a time-ordered list up to and including `until`.
pub(super) fn up_to<T>(list: &[T], until: Time, at: impl Fn(&T) -> Time) -> &[T] {
    &list[..list.partition_point(|one| at(one) <= until)]
}
