//! A run whose clients are outside: requests, lookups, hang-ups and reports come in with the time at which they came,
//! and what is due goes out.
//!
//! Queue, network, service and store are those of a simulated run; only the harness is missing, since the client has
//! its own. No clock is read here: time passes when [`Live::advance`] says so.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use super::queue::{Due, Looked, Pending, PendingCall};
use super::store::{Row, Store};
use super::{Run, Simulator};
use crate::model::task::{Args, payee};
use crate::model::{AgentId, ArgsId, Fault, Participants, Scenario, TaskId, Text, Time};
use crate::trace::{
    Answer, ChargeId, Delivery, Event, Key, Message, MessageId, Notice, Observed, Payload, Recorder, Report, Trace,
    What,
};

mod book;
mod elsewhere;
mod faults;
mod names;

use book::Book;
pub use book::{Charge, Entry};
pub use elsewhere::Served;
use faults::Faults;
pub use faults::When;
use names::Names;
pub use names::{Newest, Query};

/// The most requests and lookups that a live run takes.
pub const CALLS_MAX: usize = 1_000_000;

/// The most that may be under way at once: on the wire, or in work.
pub const UNDER_WAY_MAX: usize = 20_000;

/// The most different keys that a live run takes.
pub const KEYS_MAX: usize = 100_000;

/// The most bytes of different arguments that a live run takes, as canonical JSON.
pub const ARGS_BYTES_MAX: usize = 32 * 1024 * 1024;

/// The most charges that a client is told of at once.
pub const LIST_MAX: usize = 100;

const NOTES_MAX: usize = 20;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Full;

impl std::fmt::Display for Full {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let mb = ARGS_BYTES_MAX / (1024 * 1024);
        write!(
            f,
            "the run is over or full; allowed: {CALLS_MAX} calls in all, {UNDER_WAY_MAX} messages under way at once, "
        )?;
        write!(f, "{KEYS_MAX} different keys, {mb} MB of different arguments")
    }
}

/// What a read finds in the ledger.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Found {
    /// How many charges match.
    pub count: usize,
    /// The first of them, in the order in which they are told.
    pub first: Vec<ChargeId>,
}

/// What is due to go out to a client.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outgoing {
    Answer {
        at: Time,
        call: u32,
        answer: Answer,
    },
    /// The request has reached the service.
    InHand {
        call: u32,
    },
    /// Nothing will ever answer this call.
    Lost {
        call: u32,
    },
    Found {
        at: Time,
        lookup: MessageId,
        /// None where the read failed.
        found: Option<Found>,
    },
    /// Nothing will ever answer this lookup.
    LookupLost {
        lookup: MessageId,
    },
    /// A request is for the service elsewhere to work on; what it does is told by [`Live::served`].
    Work {
        call: u32,
        /// The request: the call's own, or a copy of it.
        request: MessageId,
    },
    /// Nobody waits for this call, and nothing of it is under way: the service elsewhere will not be asked again.
    Over {
        call: u32,
    },
}

/// A call that a client waits for.
#[derive(Clone, Copy, Debug)]
struct Open {
    agent: AgentId,
    attempt: u32,
    request: MessageId,
    /// Whether its client is still to be told once the service has the request in hand.
    told: bool,
    /// Its answer, where that was lost.
    lost: Option<Payload>,
}

#[derive(Clone, Debug)]
struct OpenLookup {
    agent: AgentId,
    query: Query,
    found: Found,
}

#[derive(Debug)]
pub struct Live {
    scenario: Scenario,
    faults: Faults,
    state: Simulator,
    names: Names,
    book: Book,
    attempts: [u32; Scenario::AGENTS_MAX],
    /// The calls that a client waits for.
    open: BTreeMap<u32, Open>,
    /// The lookups that a client waits for.
    looking: BTreeMap<MessageId, OpenLookup>,
    outgoing: VecDeque<Outgoing>,
    /// The requests that the service elsewhere works on, by their messages, and their calls; none where the service is
    /// the run's own.
    elsewhere: Option<BTreeMap<u32, u32>>,
    /// The request that was answered there last, or else went there first: as below, where nothing is open.
    last_elsewhere: Option<(MessageId, u32, bool)>,
    /// Whether its charges are counted: what no answer tells is then found out later.
    is_counted: bool,
    /// The requests for which it may have made a charge that was not seen, their calls, and whether its answer left that
    /// open: one that is simply done may have been a login.
    owed: Vec<(MessageId, u32, bool)>,
    /// The same for those whose success may tell of what was made before.
    repeats: VecDeque<(MessageId, u32, bool)>,
    /// What successes elsewhere said to whom, hashed.
    said: BTreeSet<(Name, u64)>,
    /// The calls that were answered there with the name of something, such as an `id`, and that name, hashed.
    named: BTreeSet<(u32, u64)>,
    /// The calls that have ended for their clients, whether with a success, and how many calls there were by then.
    ended: Vec<(u32, bool, usize)>,
    /// The tasks that were charged.
    tasks: BTreeMap<Name, TaskId>,
    now: Time,
    messages: u32,
}

/// What tells a task from others: calls that have one in common are for the same.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Name {
    Key(Key),
    Customer(Option<String>),
}

impl Live {
    /// A run in which nothing has happened yet. Its trace keeps `events_kept` events; the ledger counts on.
    pub fn new(scenario: Scenario, when: When, events_kept: usize) -> Self {
        let mut trace = Trace::new(std::sync::Arc::new(scenario.clone()));
        trace.observe(Observed::whole(Text::new("a client from outside")));
        let faults = Faults::new(&scenario, when);
        let mut live = Self {
            faults,
            state: Simulator { store: Store::indexed(), ..Simulator::default() },
            names: Names::new(scenario.task.effect().clone()),
            book: Book::new(trace, events_kept),
            attempts: [0; Scenario::AGENTS_MAX],
            open: BTreeMap::new(),
            looking: BTreeMap::new(),
            outgoing: VecDeque::new(),
            elsewhere: None,
            last_elsewhere: None,
            is_counted: false,
            owed: Vec::new(),
            repeats: VecDeque::new(),
            said: BTreeSet::new(),
            named: BTreeSet::new(),
            ended: Vec::new(),
            tasks: BTreeMap::new(),
            now: Time::ZERO,
            messages: 0,
            scenario,
        };
        live.open_the_books();
        live
    }

    fn open_the_books(&mut self) {
        for n in 0..self.book.trace.args_known() {
            self.names.class_args(self.book.trace.args(ArgsId(n)), ArgsId(n));
        }
        for n in 0..self.scenario.contract.ledger.len() {
            let look_alike = Some(self.names.look_alike(&self.scenario.contract.ledger[n].0));
            let charge = self.state.store.commit(Row { look_alike, at: None, key: None });
            self.note(AgentId(0), What::Stood { charge });
        }
    }

    /// All that has happened so far, as far as it is kept.
    pub const fn trace(&self) -> &Trace {
        &self.book.trace
    }

    /// How many events happened that the trace does not keep.
    pub const fn events_let_go(&self) -> u64 {
        self.book.let_go
    }

    /// The charges that were made in this run, in order.
    pub fn charges(&self) -> &[Entry] {
        &self.book.charges
    }

    /// How many charges were made for each task that has any; once the run is over, for those as well that are known to lack
    /// theirs.
    pub fn charged_each(&self) -> &[u32] {
        &self.book.charged
    }

    pub fn charge(&self, id: ChargeId) -> Option<Charge> {
        let (args, key, at) = self.row(id)?;
        Some(Charge { id, args: args.clone(), key: key.map(|key| self.book.trace.key_text(key)), at })
    }

    /// What a charge was made for, with which key, and when.
    fn row(&self, id: ChargeId) -> Option<(&Args, Option<Key>, Time)> {
        let priors = &self.scenario.contract.ledger;
        if let Some(prior) = priors.get(id.index()) {
            return Some((&prior.0, None, Time::ZERO));
        }
        let entry = self.book.charges.get(id.index() - priors.len())?;
        Some((self.book.trace.args(self.state.calls[entry.call as usize - 1].args), entry.key, entry.at))
    }

    /// What matches among the first so many charges of the ledger.
    fn found(&self, query: &Query, seen: u32) -> Found {
        let mut found =
            self.state.store.found(&self.names.classes, seen, self.names.lookup_for(query)).collect::<Vec<_>>();
        if let Query::Newest(Newest { object, after, .. }) = query {
            let is_of = |args: &Args| object.is_none_or(|is| args.map().get("object").is_some_and(|of| of == is));
            found.retain(|id| {
                after.is_none_or(|after| *id < after) && self.row(*id).is_some_and(|(args, ..)| is_of(args))
            });
            found.reverse();
        }
        Found { count: found.len(), first: found.into_iter().take(LIST_MAX).collect() }
    }

    pub fn calls(&self) -> usize {
        self.state.calls.len()
    }

    pub fn lookups(&self) -> usize {
        self.state.queries.len()
    }

    pub fn calls_keyed(&self) -> usize {
        self.state.calls.iter().filter(|call| call.key.is_some()).count()
    }

    /// How many different keys the calls carry.
    pub fn keys(&self) -> usize {
        self.names.keys.len()
    }

    pub const fn replays(&self) -> u32 {
        self.book.tally.replays
    }

    pub fn report_so_far(&self) -> Option<(Time, Report)> {
        self.book.tally.report()
    }

    pub const fn now(&self) -> Time {
        self.now
    }

    /// How many calls and lookups a client waits for.
    pub fn waiting(&self) -> usize {
        self.open.len() + self.looking.len()
    }

    // ── What comes in ────────────────────────────────────────────────────────────────────────────

    /// A request comes in; its number among the calls. `told` says whether its client is told once the service has it in
    /// hand.
    pub fn request(&mut self, agent: AgentId, key: Option<&str>, args: Args, told: bool) -> Result<u32, Full> {
        if self.is_full() || (self.keys() >= KEYS_MAX && key.is_some_and(|key| !self.names.keys.contains_key(key))) {
            return Err(Full);
        }
        let key = key.map(|text| self.names.key(text, &mut self.book.trace));
        let args = self.names.number_args(args, &mut self.book.trace);
        let call = u32::try_from(self.state.calls.len() + 1).unwrap_or(u32::MAX);
        let attempt = &mut self.attempts[agent.index()];
        *attempt += 1;
        let attempt = *attempt;
        let fault = self.faults.place_of(call, self.scenario.seed);
        if let Some(fault) = self.faults.told() {
            self.book.trace.set_fault(fault);
        }
        let pending = PendingCall { attempt, call, key, args, fault };
        self.state.calls.push(pending);
        let request = MessageId::from_index(self.messages);
        self.open.insert(call, Open { agent, attempt, request, told, lost: None });
        self.note(agent, What::AttemptStarted { attempt, key, times_out_at: None });
        self.step(call, |run| run.send_request(agent, pending));
        self.land(self.now);
        Ok(call)
    }

    /// A lookup comes in; its message.
    pub fn look(&mut self, agent: AgentId, query: &Query) -> Result<MessageId, Full> {
        if self.is_full() {
            return Err(Full);
        }
        let sought = self.names.lookup_for(query);
        let attempt = self.attempts[agent.index()];
        let mut lookup = MessageId::from_index(self.messages);
        self.step(0, |run| lookup = run.send_lookup(agent, attempt, sought));
        self.looking.insert(lookup, OpenLookup { agent, query: query.clone(), found: Found::default() });
        self.tell_lost_lookup(lookup);
        self.land(self.now);
        Ok(lookup)
    }

    /// The client cancels a call that it waits for. That undoes nothing; that it hangs up is told apart.
    pub fn cancel(&mut self, call: u32) {
        self.tell(call, Notice::Cancel);
    }

    /// The client comes back for an answer that was lost, and gets it. Whether there is one.
    pub fn answer_again(&mut self, call: u32) -> bool {
        let Some(Open { agent, lost: Some(payload), .. }) = self.open.get(&call).copied() else { return false };
        let Payload::Response { answer, .. } = payload else { return false };
        self.close(call, answer);
        self.send_at_once(agent, payload);
        self.outgoing.push_back(Outgoing::Answer { at: self.now, call, answer });
        true
    }

    /// One side tells the other something about a call that is waited for, at once.
    fn tell(&mut self, call: u32, notice: Notice) {
        if let Some(Open { agent, attempt, .. }) = self.open.get(&call).copied() {
            self.send_at_once(agent, Payload::Notice { attempt, call, notice });
        }
    }

    /// A message leaves, and is there.
    fn send_at_once(&mut self, agent: AgentId, payload: Payload) {
        let id = MessageId::from_index(self.messages);
        self.messages += 1;
        let message = Message { id, agent, sent_at: self.now, delivery: Delivery::Arrives(self.now), payload };
        self.note(agent, What::Sent(message));
        self.note(agent, What::Arrived(id));
    }

    /// Whoever waits for a call does so no longer.
    fn close(&mut self, call: u32, answer: Answer) -> Option<Open> {
        let open = self.open.remove(&call)?;
        self.ended.push((call, matches!(answer, Answer::Success { .. }), self.calls()));
        Some(open)
    }

    /// The client no longer waits for a call: for it, the attempt timed out.
    pub fn hang_up(&mut self, call: u32) {
        if let Some(Open { agent, attempt, .. }) = self.close(call, Answer::Broken { refused: false }) {
            self.note(agent, What::TimedOut { attempt });
        }
        self.tell_over(call);
    }

    /// The connection of a call breaks, and the client that waits for it learns that.
    pub fn break_off(&mut self, call: u32) {
        if let Some(Open { attempt, request, lost, .. }) = self.open.get_mut(&call) {
            let answer = Answer::Broken { refused: false };
            *lost = Some(Payload::Response { to: *request, attempt: *attempt, call, answer });
            self.answer_again(call);
        }
    }

    pub fn hang_up_lookup(&mut self, lookup: MessageId) {
        if let Some(OpenLookup { agent, .. }) = self.looking.remove(&lookup) {
            self.note(agent, What::LookupTimedOut { lookup });
        }
    }

    pub fn break_off_lookup(&mut self, to: MessageId) {
        if let Some(OpenLookup { agent, .. }) = self.looking.remove(&to) {
            self.send_at_once(agent, Payload::LookupFailed { to });
        }
    }

    /// Takes down what has to be known of the run, once, and whether it puts the ledger in doubt.
    pub fn mind(&mut self, note: &str, doubts_ledger: bool) {
        let note = Text::new(note);
        self.book.trace.amend(|observed| {
            observed.ledger_known &= !doubts_ledger;
            if observed.notes.len() < NOTES_MAX && !observed.notes.contains(&note) {
                observed.notes.push(note);
            }
        });
    }

    /// The client says what it came to.
    pub fn report(&mut self, agent: AgentId, report: Report) {
        self.note(agent, What::Reported(report));
    }

    /// Strikes the next call with what `fault` does to its first.
    pub fn arm(&mut self, fault: Fault) {
        self.faults.armed = Some(fault);
    }

    /// The same run, and its next call struck by what was to strike that of another one.
    #[must_use]
    pub fn armed_as(mut self, other: &Self) -> Self {
        self.faults.armed.clone_from(&other.faults.armed);
        self
    }

    // ── Time passes ──────────────────────────────────────────────────────────────────────────────

    /// When something next happens by itself.
    pub fn next_wake(&self) -> Option<Time> {
        self.state.queue.soonest().map(|due| due.at)
    }

    pub fn take_outgoing(&mut self) -> Option<Outgoing> {
        self.outgoing.pop_front()
    }

    /// Brings about all that happens up to and including `now`.
    pub fn advance(&mut self, now: Time) -> &mut Self {
        self.land(now);
        self.now = self.now.max(now);
        self
    }

    /// Ends the run: what is under way still lands, up to and including `horizon`, without waiting for it.
    pub fn finish(&mut self, horizon: Time) {
        self.land(horizon);
        let mut never_landed = self.state.queue.drop_messages();
        while let Some(due) = self.state.queue.soonest().copied() {
            self.now = self.now.max(due.at);
            self.state.queue.drop_soonest();
            self.bring_about(due);
            never_landed += self.state.queue.drop_messages();
        }
        if never_landed > 0 {
            self.now = self.now.max(horizon);
        }
        // What came to nothing elsewhere may have been asked for anew in other words.
        let calls = (1..).zip(&self.state.calls).filter(|_| self.elsewhere.is_none());
        let asked: BTreeSet<Name> = calls.flat_map(|(call, _)| self.names_of(call)).collect();
        let missing = asked.iter().filter(|name| !self.tasks.contains_key(name)).count();
        if missing > 0 && asked.len() > 1 {
            self.mind(&format!("Asked for and never charged: {missing} of {} customers.", asked.len()), false);
            self.book.charged.resize(asked.len(), 0);
            self.book.trace.amend(|observed| observed.tasks_missing = missing);
        }
        self.note(AgentId(0), What::Ended { never_landed });
    }

    /// Brings about all that happens up to and including `until`, without waiting for it.
    pub fn land(&mut self, until: Time) {
        while let Some(due) = self.state.queue.soonest().copied().filter(|due| due.at <= until) {
            self.now = self.now.max(due.at);
            self.state.queue.drop_soonest();
            self.bring_about(due);
        }
    }

    fn bring_about(&mut self, due: Due) {
        let act = |run: &mut Run<'_, Book>| run.bring_about(due);
        let agent = due.agent;
        let message = due.message;
        match due.what {
            Pending::Response { call, answer } => {
                self.step(call, |run| run.acknowledge(call, answer));
                if self.close(call, answer).is_none() {
                    self.note(agent, What::ArrivedToNobody(message));
                    return self.tell_over(call);
                }
                self.note(agent, What::Arrived(message));
                self.outgoing.push_back(Outgoing::Answer { at: self.now, call, answer });
                self.tell_over(call);
            }
            Pending::Finding { to, looked } => self.on_lookup_result(agent, message, to, looked),
            Pending::Lookup(number) => {
                let mut seen = 0;
                self.step(0, |run| seen = run.state.store.seen(run.now, run.lag_of(number)));
                let found = self.looking.get(&message).map(|open| self.found(&open.query, seen));
                self.book.told = found.as_ref().map(|found| (found.first.first().copied(), found.count > 1));
                if let (Some(open), Some(found)) = (self.looking.get_mut(&message), found) {
                    open.found = found;
                }
                self.step(0, act);
                self.tell_lost_lookup(message);
            }
            Pending::Request(call) => {
                self.outgoing.push_back(Outgoing::InHand { call });
                if self.elsewhere.is_some() {
                    self.hand_over(agent, message, call);
                } else {
                    self.step(call, act);
                }
                if self.open.get_mut(&call).is_some_and(|open| std::mem::take(&mut open.told)) {
                    self.tell(call, Notice::Progress);
                }
            }
            Pending::Again(call) | Pending::Done(call) | Pending::LeaseEnds { call, .. } => self.step(call, act),
        }
    }

    fn on_lookup_result(&mut self, agent: AgentId, message: MessageId, to: MessageId, looked: Looked) {
        let Some(open) = self.looking.remove(&to) else {
            return self.note(agent, What::ArrivedToNobody(message));
        };
        self.note(agent, What::Arrived(message));
        let found = (!matches!(looked, Looked::Failed)).then_some(open.found);
        self.outgoing.push_back(Outgoing::Found { at: self.now, lookup: to, found });
    }

    /// Lets the simulator act once, for a call, and tells when nothing can answer that call any more.
    fn step(&mut self, call: u32, act: impl FnOnce(&mut Run<'_, Book>)) {
        let participants = Participants::new(&self.scenario);
        (self.book.call, self.book.lost, self.book.lost_answer) = (call, false, None);
        let task = self.charged_task(call);
        let made = self.charges().len();
        let task = task.unwrap_or_else(|| TaskId(u32::try_from(self.charged_each().len()).unwrap_or(u32::MAX)));
        self.book.task = task;
        let faults = self.faults.plan();
        let seed = self.scenario.seed;
        let state = &mut self.state;
        let book = &mut self.book;
        let mut run = Run::new(&participants, &self.names.classes, faults, seed, state, book);
        (run.now, run.messages) = (self.now, self.messages);
        act(&mut run);
        self.messages = run.messages;
        if self.charges().len() > made {
            for name in self.names_of(call) {
                self.tasks.entry(name).or_insert(task);
            }
        }
        let Some(open) = self.open.get_mut(&call) else { return };
        open.lost = self.book.lost_answer.or(open.lost);
        if self.book.lost && !self.is_under_way(call) {
            self.outgoing.push_back(Outgoing::Lost { call });
        }
    }

    /// The task that a call is for, where it has been charged before.
    fn charged_task(&self, call: u32) -> Option<TaskId> {
        self.names_of(call).into_iter().find_map(|name| self.tasks.get(&name).copied())
    }

    /// What names the task of a call: its customer, since nobody tries again for another one, whatever else is new in an
    /// attempt. A service elsewhere may be asked for anything: there it is the key, and the arguments.
    fn names_of(&self, call: u32) -> Vec<Name> {
        let Some(call) = call.checked_sub(1).map(|place| self.state.calls[place as usize]) else { return Vec::new() };
        if self.elsewhere.is_some() {
            return call.key.into_iter().chain([Key::Intent(call.args)]).map(Name::Key).collect();
        }
        vec![Name::Customer(payee(self.book.trace.args(call.args).map()))]
    }

    fn tell_lost_lookup(&mut self, lookup: MessageId) {
        if self.book.lost && self.looking.contains_key(&lookup) {
            self.outgoing.push_back(Outgoing::LookupLost { lookup });
        }
    }

    fn note(&mut self, agent: AgentId, what: What) {
        self.book.record(Event { at: self.now, agent, what });
    }

    fn is_full(&self) -> bool {
        self.state.calls.len() + self.state.queries.len() >= CALLS_MAX
            || self.state.queue.len() + self.at_work() >= UNDER_WAY_MAX
            || self.names.args_bytes >= ARGS_BYTES_MAX
    }
}
