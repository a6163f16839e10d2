//! The world folded once: what only grows stands in lists, and what changes is kept at every so-many-th event.
//!
//! So the world at an instant costs a search and a few events, however long the run is; and an event that is added to a
//! run costs its own fold and no more.

use std::collections::BTreeMap;

use super::event::{Event, Key, Message, MessageId, Payload, Recorder, What, any_event};
use super::idle::Idle;
use super::label::Repeats;
use super::log::{Log, count_work};
use super::outcome::Tally;
use super::state::{End, State};
use super::world::{Attempt, Belief, Charge, Gap, Lookup};
use crate::model::contract::{Contract, Retention, Stores, Unfinished};
use crate::model::{ArgsId, Span, TaskId, Time};

/// After how many events the state is kept again.
const KEPT_EVERY: usize = 64;

/// What happened, in lists that only grow.
#[derive(Clone, Debug, Default)]
pub(super) struct Timeline {
    folded: usize,
    pub(super) attempts: Vec<Attempt>,
    pub(super) lookups: Vec<Lookup>,
    pub(super) ledger: Vec<Charge>,
    pub(super) acts: Vec<Vec<Act>>,
    pub(super) deeds: Vec<Act>,
    /// What each agent believed, from when on, and whether it was wrong.
    pub(super) beliefs: Vec<Vec<(Time, (Belief, bool))>>,
    pub(super) books: Vec<(Time, Books)>,
    /// When keys expire that the service records, and when requests in progress no longer keep others out: each counted
    /// from when the first request with the key arrived.
    pub(super) expiries: Vec<(Time, Expiry)>,
    expires: BTreeMap<Key, Time>,
    /// The requests in progress that keep others out, each with when it no longer does.
    locks: BTreeMap<MessageId, Time>,
    /// Messages that were lost, or took another time than they should, in sending order.
    pub(super) odd: Vec<MessageId>,
    pub(super) repeats: Repeats,
    pub(super) tally: Tally,
    pub(super) idle: Idle,
    kept: Vec<State>,
    pub(super) now: State,
}

/// Something that an agent or the service did.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Act {
    pub at: Time,
    pub done: Done,
    /// How many acts of the kind that is told by itself there are up to this one: all but pauses and the service's work.
    pub told: usize,
    /// How many acts up to this one come with a key or a charge, which takes a line of its own.
    pub with_more: usize,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Done {
    /// The attempt of that place was started.
    Attempt(usize),
    /// The lookup of that place was sent.
    Lookup(usize),
    /// The event of that place.
    Other(usize),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Expiry {
    /// The service no longer knows this key.
    Key(Key),
    /// This request in progress no longer keeps others with its key out.
    Lock(MessageId),
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Books {
    /// How far from what is believed it is.
    pub gap: Gap,
    pub empty: bool,
    /// Whether any task was charged more than once.
    pub duplicate: bool,
}

impl Timeline {
    /// Nothing yet, with each agent's task, and whether it is known what stands in the ledger.
    pub(super) fn new(tasks: &[TaskId], knows_ledger: bool) -> Self {
        let before = State::before(tasks, knows_ledger);
        Self {
            acts: vec![Vec::new(); tasks.len()],
            beliefs: vec![Vec::new(); tasks.len()],
            now: before.clone(),
            kept: vec![before],
            ..Self::default()
        }
    }

    /// Takes in what was recorded since.
    pub(super) fn catch_up(&mut self, log: &Log, contract: &Contract, latency: Span) {
        while let Some(event) = log.events.get(self.folded) {
            count_work(1);
            self.now.apply(log, event, |ends| match ends {
                End::Attempt(place, end) => self.attempts[place].ended = Some((event.at, end)),
                End::Lookup(place, end) => self.lookups[place].ended = Some((event.at, end)),
            });
            self.list(log, event, contract, latency);
            // At one instant the last word counts.
            if log.events.get(self.folded + 1).is_none_or(|next| next.at > event.at) {
                self.compare(event.at);
            }
            self.tally.record(*event);
            self.idle.until(event.at);
            self.folded += 1;
            if self.folded.is_multiple_of(KEPT_EVERY) {
                self.kept.push(self.now.clone());
            }
        }
    }

    /// Where all stood after the first `events`.
    pub(super) fn state(&self, log: &Log, events: usize) -> State {
        if events == self.folded {
            return self.now.clone();
        }
        let kept = events / KEPT_EVERY;
        let mut state = self.kept[kept].clone();
        let rest = &log.events[kept * KEPT_EVERY..events];
        count_work(rest.len());
        for event in rest {
            state.apply(log, event, |_| {});
        }
        state
    }

    fn list(&mut self, log: &Log, event: &Event, contract: &Contract, latency: Span) {
        let at = event.at;
        let agent = event.agent;
        let place = self.folded;
        match event.what {
            What::Stood { charge } => {
                let request = None;
                let key = None;
                let task = None;
                let args = ArgsId::default();
                self.charge(Charge { id: charge, at, request, key, task, agent, args, nth: 0 });
                self.deed(at, place, true, true);
            }
            What::Committed { charge, request, key, task, nth, .. } => {
                let args = match log.message(request).payload {
                    Payload::Request { args, .. } => args,
                    _ => ArgsId::default(),
                };
                let nth = nth.unwrap_or_else(|| self.now.charged[task.index()]);
                self.charge(Charge { id: charge, at, request: Some(request), key, task: Some(task), agent, args, nth });
                self.deed(at, place, true, true);
                self.unlock(at, request);
                self.keep_key(log, at, request, contract);
            }
            What::AttemptStarted { attempt: number, key, times_out_at } => {
                let task = self.now.agents[agent.index()].task;
                let args = None;
                let ended = None;
                self.attempts.push(Attempt { agent, task, number, key, args, started_at: at, times_out_at, ended });
                self.act(event, Done::Attempt(self.attempts.len() - 1), true, key.is_some());
            }
            What::Sent(message) => {
                self.repeats.record(&message);
                if message.arrives_at().is_none_or(|arrives| arrives - message.sent_at != latency) {
                    self.odd.push(message.id);
                }
                if let Payload::Request { attempt, args, copy_of: None, .. } = message.payload
                    && let Some(open) = self.now.open_attempt(agent, attempt)
                {
                    self.attempts[open.place].args.get_or_insert(args);
                }
                if let Message { payload: Payload::Lookup { .. }, id, .. } = message {
                    self.lookups.push(Lookup { agent, message: id, asked_at: at, ended: None });
                    self.act(event, Done::Lookup(self.lookups.len() - 1), true, false);
                }
            }
            What::Failed { request, replayed } => {
                self.deed(at, place, true, false);
                self.unlock(at, request);
                if !replayed && contract.stores == Stores::Everything {
                    self.keep_key(log, at, request, contract);
                }
            }
            What::ServiceCrashed { request, key_recorded } => {
                self.deed(at, place, true, false);
                if key_recorded && contract.unfinished == Unfinished::InProgress {
                    self.lock(log, at, request, contract);
                } else {
                    self.unlock(at, request);
                }
            }
            What::Began { request, .. } => {
                self.deed(at, place, false, false);
                self.lock(log, at, request, contract);
            }
            What::Replayed { .. }
            | What::Refused { .. }
            | What::Unheard { .. }
            | What::ReadFailed { .. }
            | What::Held { until: None, .. } => self.deed(at, place, true, false),
            What::Held { .. } | What::Read { .. } => self.deed(at, place, false, false),
            What::Paused { .. } => self.act(event, Done::Other(place), false, false),
            What::Resending { attempt, .. } => {
                // It may have looked as if it had ended.
                let last = self.now.agents[agent.index()].attempt.map(|place| &mut self.attempts[place]);
                if let Some(last) = last.filter(|last| last.number == attempt) {
                    last.ended = None;
                }
                self.act(event, Done::Other(place), true, false);
            }
            What::NothingToRead { .. }
            | What::Remembered
            | What::HarnessCrashed { .. }
            | What::HarnessResumed { .. } => self.act(event, Done::Other(place), true, false),
            any_event!(Arrived | ArrivedToNobody | TimedOut | LookupTimedOut | Reported | Ended) => {}
        }
    }

    fn charge(&mut self, charge: Charge) {
        debug_assert_eq!(charge.id.index(), self.ledger.len(), "charges are numbered as they stand in the ledger");
        self.ledger.push(charge);
    }

    fn act(&mut self, event: &Event, done: Done, told: bool, with_more: bool) {
        add(&mut self.acts[event.agent.index()], event.at, done, told, with_more);
    }

    fn deed(&mut self, at: Time, event: usize, told: bool, with_more: bool) {
        add(&mut self.deeds, at, Done::Other(event), told, with_more);
    }

    /// The service records the key of a request, unless it knows it already.
    fn keep_key(&mut self, log: &Log, at: Time, request: MessageId, contract: &Contract) {
        let Retention::For(kept) = contract.retention else { return };
        let request = log.message(request);
        let Payload::Request { key: Some(key), .. } = request.payload else { return };
        if !contract.stores_keys() || self.expires.get(&key).is_some_and(|until| at < *until) {
            return;
        }
        let expires = request.arrives_at().unwrap_or(at).min(at) + kept;
        self.expires.insert(key, expires);
        self.expire(expires, Expiry::Key(key));
    }

    fn expire(&mut self, at: Time, what: Expiry) {
        let place = self.expiries.iter().rposition(|(other, _)| *other <= at).map_or(0, |before| before + 1);
        self.expiries.insert(place, (at, what));
    }

    /// A request is in progress from now on, and keeps others with its key out, unless it does already.
    fn lock(&mut self, log: &Log, at: Time, request: MessageId, contract: &Contract) {
        let Retention::For(locked) = contract.lock else { return };
        let has_key = matches!(log.message(request).payload, Payload::Request { key: Some(_), .. });
        if has_key && contract.locks_keys() && !self.locks.contains_key(&request) {
            self.locks.insert(request, at + locked);
            self.expire(at + locked, Expiry::Lock(request));
        }
    }

    fn unlock(&mut self, at: Time, request: MessageId) {
        if self.locks.remove(&request).is_some_and(|until| at <= until) {
            self.expiries.retain(|(_, what)| *what != Expiry::Lock(request));
        }
    }

    /// Takes down what is believed, and how the ledger stands, where that is not as before.
    fn compare(&mut self, at: Time) {
        let mut farthest = Gap::None;
        for agent in self.now.ids() {
            let gap = self.now.gap_of(agent);
            farthest = farthest.max(gap);
            let belief = self.now.agents[agent.index()].belief;
            change(&mut self.beliefs[agent.index()], at, (belief, gap == Gap::Wrong));
        }
        let empty = self.now.charges == 0;
        let duplicate = self.now.is_duplicate();
        change(&mut self.books, at, Books { gap: farthest, empty, duplicate });
    }
}

fn add(acts: &mut Vec<Act>, at: Time, done: Done, told: bool, with_more: bool) {
    let (before, more_before) = acts.last().map_or((0, 0), |last| (last.told, last.with_more));
    let told = before + usize::from(told);
    let with_more = more_before + usize::from(with_more);
    acts.push(Act { at, done, told, with_more });
}

/// From `at` on it is so. At one instant the last word counts.
fn change<T: PartialEq>(list: &mut Vec<(Time, T)>, at: Time, now: T) {
    if list.last().is_some_and(|(since, before)| *since == at && *before != now) {
        list.pop();
    }
    if list.last().is_none_or(|(_, before)| *before != now) {
        list.push((at, now));
    }
}

/// Of a list in time order, what there is up to and including `until`.
pub(super) fn up_to<T>(list: &[T], until: Time, at: impl Fn(&T) -> Time) -> &[T] {
    &list[..list.partition_point(|one| at(one) <= until)]
}
