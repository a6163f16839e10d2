//! A run with external clients. The caller feeds in requests, lookups, disconnects and reports, and acts on each
//! [`Outgoing`] item.
//!
//! It uses the simulator's queue, network, service and store, but no retry harness: the client brings its own. Time
//! only passes through [`Live::advance`].
//!
//! A *call* is one request of a client, numbered from 1. It goes to the mock service, or to a real one, the *upstream*.
//! Real clients do not say which calls are retries, so the run groups calls into tasks. By default, the mock service
//! takes two charges of the customer `acme` for one task that was charged twice.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use super::queue::PendingCall;
use super::store::{LedgerRow, Store};
use super::{Run, Simulator};
use crate::model::task::{Args, payee};
use crate::model::{AgentId, ArgsId, Participants, Scenario, SimDuration, TaskId, Text, Time};
use crate::trace::{ChargeId, Event, EventKind, Key, MessageId, Observed, Payload, Recorder, Report, Response, Trace};

mod clock;
mod deprecated;
mod faults;
pub(crate) mod gateway;
mod input;
mod intents;
mod journal;
mod names;
pub(crate) mod overwrites;
mod upstream;

pub use deprecated::aliases::*;
pub use faults::FaultSchedule;
use faults::Faults;
pub use intents::CONFIRMATION;
use journal::Journal;
pub use journal::{Charge, Entry};
use names::Interner;
pub use names::{Newest, Query};
pub use upstream::UpstreamOutcome;

/// The maximum number of requests and lookups in a run.
pub const CALLS_MAX: usize = 1_000_000;

/// The maximum number of messages in flight or being processed.
pub const UNDER_WAY_MAX: usize = 20_000;

/// The maximum number of distinct idempotency keys in a run.
pub const KEYS_MAX: usize = 100_000;

/// The maximum size of all distinct arguments in a run, as canonical JSON.
pub const ARGS_BYTES_MAX: usize = 32 * 1024 * 1024;

/// The maximum number of charges in a lookup result.
pub const LIST_MAX: usize = 100;

const NOTES_MAX: usize = 20;

/// The call number of a step that handles a lookup. Calls are numbered from 1.
const NO_CALL: u32 = 0;

/// The run has reached a limit, or has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Full;

impl std::error::Error for Full {}

impl std::fmt::Display for Full {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let mb = ARGS_BYTES_MAX / (1024 * 1024);
        write!(f, "the run has ended or is full; limits: {CALLS_MAX} calls, {UNDER_WAY_MAX} messages in flight, ")?;
        write!(f, "{KEYS_MAX} distinct keys, {mb} MB of distinct arguments")
    }
}

/// The result of a lookup.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Found {
    /// How many charges match.
    pub count: usize,
    /// The first [`LIST_MAX`] matches, in the query's order.
    pub first: Vec<ChargeId>,
}

/// Something that the caller must deliver or act on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outgoing {
    /// A response reaches the client.
    Answer {
        /// The arrival time.
        at: Time,
        /// The call number.
        call: u32,
        /// The response.
        answer: Response,
    },
    /// The request has reached the service.
    InHand {
        /// The call number.
        call: u32,
    },
    /// This call will never get a response.
    Lost {
        /// The call number.
        call: u32,
    },
    /// A lookup result reaches the client.
    Found {
        /// The arrival time.
        at: Time,
        /// The lookup's message.
        lookup: MessageId,
        /// `None` if the lookup failed.
        found: Option<Found>,
    },
    /// This lookup will never get a response.
    LookupLost {
        /// The lookup's message.
        lookup: MessageId,
    },
    /// Forward this request upstream, then call [`Live::respond_upstream`].
    Work {
        /// The call number.
        call: u32,
        /// The original request or a copy.
        request: MessageId,
    },
    /// The call is complete and will not be forwarded again.
    Over {
        /// The call number.
        call: u32,
    },
}

/// A call that a client waits for.
#[derive(Clone, Copy, Debug)]
struct OpenCall {
    agent: AgentId,
    attempt: u32,
    request: MessageId,
    /// Whether the client is due a progress notification when the request arrives.
    wants_progress: bool,
    /// The response, if it was lost.
    lost: Option<Payload>,
}

#[derive(Clone, Debug)]
struct OpenLookup {
    agent: AgentId,
    query: Query,
    found: Found,
}

/// The state of a run with external clients.
#[derive(Debug)]
pub struct Live {
    scenario: Scenario,
    faults: Faults,
    state: Simulator,
    names: Interner,
    journal: Journal,
    attempts: [u32; Scenario::AGENTS_MAX],
    /// The calls that a client waits for.
    open: BTreeMap<u32, OpenCall>,
    /// The lookups that a client waits for.
    looking: BTreeMap<MessageId, OpenLookup>,
    outgoing: VecDeque<Outgoing>,
    /// The call of each request that the upstream is handling, by message number. `None` for the mock service.
    upstream: Option<BTreeMap<u32, u32>>,
    /// The latest upstream charge of each task under each key.
    upstream_charges: BTreeMap<(TaskId, Option<Key>), ChargeId>,
    heuristics: deprecated::Heuristics,
    /// The task of each call, if the caller assigns tasks.
    assigned_tasks: Vec<Option<usize>>,
    /// The number of tasks, if it is known.
    tasks_max: Option<usize>,
    /// Whether the next charge is a task of its own, whichever call causes it.
    is_next_charge_separate: bool,
    /// The calls that a fault has touched.
    faulted_calls: BTreeSet<u32>,
    closed_intents: BTreeMap<String, intents::ClosedIntent>,
    resources: overwrites::Resources,
    /// The tasks that were charged.
    tasks: BTreeMap<TaskName, TaskId>,
    now: Time,
    messages: u32,
}

/// Calls that share a name belong to the same task.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum TaskName {
    Assigned(usize),
    Key(Key),
    Customer(Option<String>),
}

impl Live {
    /// An empty run. The trace keeps the first `events_kept` events; charges are counted beyond that.
    pub fn new(scenario: Scenario, when: FaultSchedule, events_kept: usize) -> Self {
        let mut trace = Trace::new(std::sync::Arc::new(scenario.clone()));
        trace.observe(Observed::whole(Text::new("an external client")));
        let faults = Faults::new(&scenario, when);
        let mut live = Self {
            faults,
            state: Simulator { store: Store::indexed(), ..Simulator::default() },
            names: Interner::new(scenario.task.effect().clone()),
            journal: Journal::new(trace, events_kept),
            attempts: [0; Scenario::AGENTS_MAX],
            open: BTreeMap::new(),
            looking: BTreeMap::new(),
            outgoing: VecDeque::new(),
            upstream: None,
            upstream_charges: BTreeMap::new(),
            heuristics: deprecated::Heuristics::default(),
            assigned_tasks: Vec::new(),
            tasks_max: None,
            is_next_charge_separate: false,
            faulted_calls: BTreeSet::new(),
            closed_intents: BTreeMap::new(),
            resources: overwrites::Resources::default(),
            tasks: BTreeMap::new(),
            now: Time::ZERO,
            messages: 0,
            scenario,
        };
        live.load_existing_charges();
        live
    }

    fn load_existing_charges(&mut self) {
        for n in 0..self.journal.trace.args_known() {
            self.names.class_args(self.journal.trace.args(ArgsId(n)), ArgsId(n));
        }
        for n in 0..self.scenario.contract.ledger.len() {
            let look_alike = Some(self.names.look_alike(&self.scenario.contract.ledger[n].0));
            let charge = self.state.store.commit(LedgerRow { look_alike, at: None, key: None });
            self.record_event(AgentId(0), EventKind::Stood { charge });
        }
    }

    /// The retained events.
    pub const fn trace(&self) -> &Trace {
        &self.journal.trace
    }

    /// The number of events dropped from the trace.
    pub const fn dropped_events(&self) -> u64 {
        self.journal.dropped
    }

    /// The charges that were made in this run, in order.
    pub fn charges(&self) -> &[Entry] {
        &self.journal.charges
    }

    /// The number of charges per task. After the run ends, missing tasks are included as zeros.
    pub fn charged_each(&self) -> &[u32] {
        &self.journal.charged
    }

    /// A charge with its arguments.
    pub fn charge(&self, id: ChargeId) -> Option<Charge> {
        let (args, key, at) = self.row(id)?;
        Some(Charge { id, args: args.clone(), key: key.map(|key| self.journal.trace.key_text(key)), at })
    }

    /// A charge's arguments, key and time.
    fn row(&self, id: ChargeId) -> Option<(&Args, Option<Key>, Time)> {
        let priors = &self.scenario.contract.ledger;
        if let Some(prior) = priors.get(id.index()) {
            return Some((&prior.0, None, Time::ZERO));
        }
        let entry = self.journal.charges.get(id.index() - priors.len())?;
        Some((self.journal.trace.args(self.state.calls[entry.call as usize - 1].args), entry.key, entry.at))
    }

    /// Runs a query against the first `seen` charges.
    fn found(&self, query: &Query, seen: u32) -> Found {
        let mut found =
            self.state.store.found(&self.names.classes, seen, self.names.lookup_for(query)).collect::<Vec<_>>();
        if let Query::Newest(Newest { object, after, .. }) = query {
            if let Some(after) = after {
                found.retain(|id| id < after);
            }
            found.retain(|id| {
                let Some((args, ..)) = self.row(*id) else { return false };
                object.is_none_or(|wanted| args.map().get("object").is_some_and(|own| own == wanted))
            });
            found.reverse();
        }
        Found { count: found.len(), first: found.into_iter().take(LIST_MAX).collect() }
    }

    /// The number of requests that clients have sent.
    pub fn calls(&self) -> usize {
        self.state.calls.len()
    }

    /// The arguments of a call. Calls are numbered from 1.
    pub fn call_args(&self, call: usize) -> &Args {
        self.journal.trace.args(self.state.calls[call - 1].args)
    }

    /// The numbers of the calls that a fault has touched.
    pub fn faulted_calls(&self) -> impl Iterator<Item = u32> {
        self.faulted_calls.iter().copied()
    }

    /// The longest time that any request or copy was scheduled to take.
    pub const fn longest_request_delay(&self) -> SimDuration {
        self.journal.longest_request_delay
    }

    /// The number of lookups that clients have sent.
    pub fn lookups(&self) -> usize {
        self.state.queries.len()
    }

    /// The number of calls with an idempotency key.
    pub fn calls_keyed(&self) -> usize {
        self.state.calls.iter().filter(|call| call.key.is_some()).count()
    }

    /// How many different keys the calls carry.
    pub fn keys(&self) -> usize {
        self.names.keys.len()
    }

    /// The number of requests that the service deduplicated.
    pub const fn replays(&self) -> u32 {
        self.journal.tally.replays
    }

    /// The client's reported status and its time.
    pub fn report_so_far(&self) -> Option<(Time, Report)> {
        self.journal.tally.report()
    }

    /// The time since the first request.
    pub const fn now(&self) -> Time {
        self.now
    }

    /// How many calls and lookups a client waits for.
    pub fn waiting(&self) -> usize {
        self.open.len() + self.looking.len()
    }

    /// Runs one simulator step for a call, and emits [`Outgoing::Lost`] if no response can arrive any more.
    #[expect(clippy::disallowed_methods, reason = "a live run is always a plain scenario")]
    fn step(&mut self, call: u32, action: impl FnOnce(&mut Run<'_, Journal>)) {
        let participants = Participants::new(&self.scenario);
        self.journal.call = call;
        self.journal.lost = false;
        self.journal.lost_answer = None;
        let task = self.task_of_next_charge(call);
        let charges_before = self.charges().len();
        self.journal.task = task;

        let faults = self.faults.plan();
        let seed = self.scenario.seed;
        let state = &mut self.state;
        let journal = &mut self.journal;
        let mut run = Run::new(&participants, &self.names.classes, faults, seed, state, journal);
        run.now = self.now;
        run.messages = self.messages;
        action(&mut run);
        self.messages = run.messages;

        // Later calls with any of these names belong to the task that was just charged.
        if self.charges().len() > charges_before {
            for name in self.names_of(call) {
                self.tasks.entry(name).or_insert(task);
            }
        }

        let Some(open) = self.open.get_mut(&call) else { return };
        open.lost = self.journal.lost_answer.or(open.lost);
        // After one lost response, a copy of the request may still bring another.
        if self.journal.lost && !self.is_in_flight(call) {
            self.outgoing.push_back(Outgoing::Lost { call });
        }
    }

    fn task_of_next_charge(&self, call: u32) -> TaskId {
        if let Some(task) = self.charged_task(call)
            && !self.is_next_charge_separate
        {
            return task;
        }
        let tasks = self.charged_each().len();
        match self.charges().last() {
            // Every expected task has a charge already, so one more counts as a duplicate of the latest.
            Some(latest) if self.tasks_max.is_some_and(|max| tasks >= max) => latest.task,
            _ => TaskId(u32::try_from(tasks).unwrap_or(u32::MAX)),
        }
    }

    /// The task of a call, if that task has a charge.
    fn charged_task(&self, call: u32) -> Option<TaskId> {
        self.names_of(call).find_map(|name| self.tasks.get(&name).copied())
    }

    /// The names of a call's task. A task that the caller has assigned comes first. Otherwise, calls to an upstream are
    /// one task if they share a key or their arguments, and calls to the mock service if they share a customer.
    fn names_of(&self, call: u32) -> impl Iterator<Item = TaskName> + use<> {
        if call == NO_CALL {
            return [None, None].into_iter().flatten();
        }

        let index = call as usize - 1;
        let PendingCall { key, args, .. } = self.state.calls[index];
        let names = if let Some(Some(task)) = self.assigned_tasks.get(index) {
            [Some(TaskName::Assigned(*task)), None]
        } else if self.upstream.is_some() {
            // Here, `Key::Intent` only serves as a name for the arguments.
            [key.map(TaskName::Key), Some(TaskName::Key(Key::Intent(args)))]
        } else {
            [Some(TaskName::Customer(payee(self.journal.trace.args(args).map()))), None]
        };
        names.into_iter().flatten()
    }

    fn emit_if_lookup_lost(&mut self, lookup: MessageId) {
        if self.journal.lost && self.looking.contains_key(&lookup) {
            self.outgoing.push_back(Outgoing::LookupLost { lookup });
        }
    }

    fn record_event(&mut self, agent: AgentId, what: EventKind) {
        self.journal.record(Event { at: self.now, agent, what });
    }

    fn is_full(&self) -> bool {
        self.state.calls.len() + self.state.queries.len() >= CALLS_MAX
            || self.state.queue.len() + self.upstream_in_flight() >= UNDER_WAY_MAX
            || self.names.args_bytes >= ARGS_BYTES_MAX
    }
}
