//! What happened: the events of a run in time order, the world at an instant, and the outcome.
//!
//! Whatever is shown, told or counted is a function of the trace and a time. A trace may grow while it is looked at.

pub mod cause;
pub mod divergence;
pub mod event;
pub mod feed;
mod hindsight;
pub mod idle;
pub mod judgement;
mod label;
mod log;
pub mod observed;
pub mod outcome;
pub mod record;
pub mod snapshot;
mod state;
pub mod story;
pub mod timeline;
pub mod world;

pub use cause::Link;
pub use divergence::{Divergence, divergence, first_divergence};
pub use event::{
    Answer, ChargeId, Delivery, Event, Key, KeyId, Message, MessageId, Notice, Payload, Recorder, Refusal, Report, What,
};
pub use idle::Idle;
pub use observed::Observed;
pub use outcome::{Kind, Tally, Verdict};
pub use snapshot::Snapshot;
pub use timeline::{Act, Books, Done, Expiry};
pub use world::Belief;

use std::sync::{Arc, OnceLock};

use crate::model::fault::RequestDelivery;
use crate::model::participants::{self, NamedArgs};
use crate::model::task::Args;
use crate::model::{AgentId, ArgsId, Effect, Fault, Participants, Scenario, Span, Strategy, Task, TaskId, Text, Time};
pub use log::work;
use log::{Log, count_work};
use timeline::Timeline;
use world::Charge;

/// A run: what was asked for, and all that has happened, in time order.
///
/// What is seen of it is folded once, when it is first asked for; what is recorded after that costs its own fold.
#[derive(Clone, Debug)]
pub struct Trace {
    scenario: Arc<Scenario>,
    keys: Vec<Text>,
    log: Log,
    /// What is not known of it, where it was seen and not simulated.
    observed: Option<Arc<Observed>>,
    names: OnceLock<Names>,
    timeline: OnceLock<Box<Timeline>>,
}

#[derive(Clone, Debug)]
struct Names {
    args: Vec<NamedArgs>,
    tasks: Vec<TaskId>,
}

impl PartialEq for Trace {
    fn eq(&self, other: &Self) -> bool {
        (&self.scenario, &self.keys, &self.observed) == (&other.scenario, &other.keys, &other.observed)
            && self.log == other.log
    }
}

/// By how much more than usual a message that was seen may take at least, and still be on time.
const JITTER: Span = Span::ms(50);

impl Trace {
    pub fn new(scenario: Arc<Scenario>) -> Self {
        let keys = Vec::new();
        let names = OnceLock::new();
        let timeline = OnceLock::new();
        let log = Log::of_attempts(scenario.strategy.max_attempts.get() as usize);
        Self { scenario, keys, log, observed: None, names, timeline }
    }

    pub fn scenario(&self) -> &Scenario {
        &self.scenario
    }

    pub fn observed(&self) -> Option<&Observed> {
        self.observed.as_deref()
    }

    pub fn observe(&mut self, observed: Observed) {
        self.observed = Some(Arc::new(observed));
        self.timeline = OnceLock::new();
    }

    /// Takes down what else is to be known of a run that was seen.
    pub fn amend(&mut self, change: impl FnOnce(&mut Observed)) {
        let mut observed = self.observed().cloned().unwrap_or_else(|| Observed::whole(Text::new("a record")));
        change(&mut observed);
        self.observe(observed);
    }

    pub fn knows_ledger(&self) -> bool {
        self.observed().is_none_or(|observed| observed.ledger_known)
    }

    pub fn knows_report(&self) -> bool {
        self.observed().is_none_or(|observed| observed.report_known)
    }

    /// Whether it is known what the service promises.
    pub fn knows_promise(&self) -> bool {
        self.observed().is_none_or(|observed| observed.promise_known)
    }

    /// What a real system would do all the same. What is only guessed of a policy and a service, after what was seen of them,
    /// is nothing to warn of.
    pub fn warnings(&self) -> Vec<String> {
        if self.knows_promise() { self.scenario.warnings() } else { Vec::new() }
    }

    /// Whether it is not known what the client came to in the end: one that was only watched and reported nothing may have
    /// said it where nobody heard.
    pub fn misses_report(&self) -> bool {
        self.observed().is_some() && self.tally().report().is_none()
    }

    /// Whether only one end of a message was seen.
    pub fn is_unseen(&self, id: MessageId) -> bool {
        self.observed().is_some_and(|observed| observed.unseen.binary_search(&id).is_ok())
    }

    pub fn events(&self) -> &[Event] {
        count_work(self.log.events.len());
        &self.log.events
    }

    pub const fn recorded(&self) -> usize {
        self.log.events.len()
    }

    /// Whether the last of them is the end of the run.
    pub fn has_ended(&self) -> bool {
        matches!(self.log.events.last(), Some(Event { what: What::Ended { .. }, .. }))
    }

    pub fn event(&self, place: usize) -> Option<&Event> {
        self.log.events.get(place)
    }

    pub fn messages(&self) -> impl ExactSizeIterator<Item = &Message> + DoubleEndedIterator {
        self.log.messages_from(0)
    }

    /// What was put on the wire from an instant on.
    pub fn sent_since(&self, at: Time) -> impl Iterator<Item = &Message> {
        let before = at.as_ms().checked_sub(1).map_or(0, |before| self.log.sent_until(Time::from_ms(before)));
        self.log.messages_from(before)
    }

    /// How many messages were sent up to and including an instant.
    pub fn sent_until(&self, at: Time) -> usize {
        self.log.sent_until(at)
    }

    /// Whether a message takes as long as is usual. What was seen never takes quite the same.
    pub fn is_on_time(&self, message: &Message) -> bool {
        let usual = self.scenario.network.latency;
        let took = message.arrives_at().map(|at| at - message.sent_at);
        took.is_some_and(|took| took == usual || (self.observed().is_some() && took <= usual + usual + JITTER))
    }

    /// The lease under which a queue delivers a request, where it does so by the fault plan.
    pub fn lease_of(&self, request: &Message) -> Option<Span> {
        let Payload::Request { call, .. } = request.payload else { return None };
        match self.scenario.fault.plan.call(call)?.request {
            RequestDelivery::Leased { lease, .. } => Some(lease),
            _ => None,
        }
    }

    pub fn message(&self, id: MessageId) -> &Message {
        self.log.message(id)
    }

    /// When the last event happened; the start where there is none.
    pub fn end(&self) -> Time {
        self.log.events.last().map_or(Time::ZERO, |event| event.at)
    }

    pub fn happening(&self, at: Time) -> &[Event] {
        self.during(at, at)
    }

    /// The events from one instant up to and including another.
    pub fn during(&self, from: Time, until: Time) -> &[Event] {
        let first = self.log.events.partition_point(|event| event.at < from);
        let events = &self.log.events[first..self.log.until(until).max(first)];
        count_work(events.len());
        events
    }

    pub fn next_event(&self, at: Time) -> Option<Time> {
        self.log.events.get(self.log.until(at)).map(|event| event.at)
    }

    pub fn event_before(&self, at: Time) -> Option<Time> {
        let before = self.log.events.partition_point(|event| event.at < at);
        before.checked_sub(1).map(|place| self.log.events[place].at)
    }

    // ── What is folded ───────────────────────────────────────────────────────────────────────────

    fn timeline(&self) -> &Timeline {
        self.timeline.get_or_init(|| {
            let mut timeline = Timeline::new(&self.names().tasks, self.knows_ledger());
            timeline.catch_up(&self.log, &self.scenario.contract, self.scenario.network.latency);
            Box::new(timeline)
        })
    }

    pub fn ledger(&self) -> &[Charge] {
        &self.timeline().ledger
    }

    /// What an agent did up to and including an instant, in order.
    pub fn acts(&self, agent: AgentId, until: Time) -> &[Act] {
        timeline::up_to(&self.timeline().acts[agent.index()], until, |act| act.at)
    }

    /// Whether any request of an agent carries a key.
    pub fn has_keys(&self, agent: AgentId) -> bool {
        self.acts(agent, self.end()).last().is_some_and(|last| last.with_more > 0)
    }

    /// What the service did up to and including an instant, in order.
    pub fn deeds(&self, until: Time) -> &[Act] {
        timeline::up_to(&self.timeline().deeds, until, |act| act.at)
    }

    /// What an agent believed up to and including an instant, from when on, and whether it was wrong.
    pub fn beliefs(&self, agent: AgentId, until: Time) -> &[(Time, (Belief, bool))] {
        timeline::up_to(&self.timeline().beliefs[agent.index()], until, |belief| belief.0)
    }

    /// How the ledger stood up to and including an instant, from when on.
    pub fn books(&self, until: Time) -> &[(Time, Books)] {
        timeline::up_to(&self.timeline().books, until, |books| books.0)
    }

    /// When keys expire that the service records, and requests in progress no longer keep others out, as far as that is
    /// before the end of the run.
    pub fn expiries(&self, until: Time) -> &[(Time, Expiry)] {
        timeline::up_to(&self.timeline().expiries, until.min(self.end()), |expiry| expiry.0)
    }

    /// Messages that were lost, or took another time than the network's, in sending order.
    pub fn odd_messages(&self) -> &[MessageId] {
        &self.timeline().odd
    }

    pub fn idle(&self) -> &Idle {
        &self.timeline().idle
    }

    pub fn tally(&self) -> Tally {
        let mut tally = self.timeline().tally;
        if tally.by_task[0] == 1 && self.observed().is_some_and(|observed| observed.tasks_missing > 0) {
            tally.by_task[0] = 0;
        }
        tally
    }

    // ── What numbers stand for ───────────────────────────────────────────────────────────────────

    fn names(&self) -> &Names {
        self.names.get_or_init(|| Names {
            args: participants::arguments(&self.scenario),
            tasks: Participants::new(&self.scenario).agents().map(|agent| agent.task).collect(),
        })
    }

    /// The key as the service gets it.
    pub fn key_text(&self, key: Key) -> String {
        match key {
            Key::Intent(args) => self.names().args[args.index()].key().to_owned(),
            Key::Attempt(agent, n) => format!("{}-retry{n}", self.made_up_by(agent)),
            Key::Run(agent, n) => format!("{}-run{n}", self.made_up_by(agent)),
            Key::Given(id) => self.keys[id.index()].to_string(),
        }
    }

    /// What keys begin with that an agent makes up: its task's id, and which agent it is beside the first.
    fn made_up_by(&self, agent: AgentId) -> String {
        let id = &self.task_of(agent).id;
        match agent.index() {
            0 => id.to_string(),
            n => format!("{id}-agent{}", n + 1),
        }
    }

    pub fn agents(&self) -> impl ExactSizeIterator<Item = AgentId> {
        let agents = (1 + self.scenario.others.len()).min(Scenario::AGENTS_MAX);
        (0..u8::try_from(agents).unwrap_or(u8::MAX)).map(AgentId)
    }

    pub fn task_id_of(&self, agent: AgentId) -> TaskId {
        self.names().tasks[agent.index()]
    }

    pub fn task_of(&self, agent: AgentId) -> &Task {
        self.scenario.player(agent.index()).0
    }

    /// Whether a client from outside was charged for more tasks than the scenario has.
    pub fn has_more_tasks(&self) -> bool {
        let tally = self.tally();
        tally.charges > tally.by_task.iter().map(|charges| u32::from(*charges)).sum()
    }

    /// What an agent believes in that is done: one charge, or one for each task that it asked for; or more than one.
    pub fn believed_done(&self, agent: AgentId, belief: Belief) -> String {
        let each = if self.has_more_tasks() { " each" } else { "" };
        let more = if belief == Belief::Several { "more than " } else { "" };
        format!("{more}one {}{each}", self.task_of(agent).effect().noun)
    }

    /// How the run is named: by the first agent's strategy, or by where it was seen.
    pub fn whose(&self) -> String {
        self.observed().map_or_else(|| self.scenario.strategy.title(), |observed| observed.source.to_string())
    }

    /// The tool that an agent asked for and with which arguments: those of its task or, in a run that was seen, of its
    /// first request.
    pub fn asked_of(&self, agent: AgentId) -> (String, &Args) {
        let task = self.task_of(agent);
        let seen = self.observed().and_then(|_| self.timeline().attempts.iter().find(|one| one.agent == agent)?.args);
        let args = seen.map_or(&task.args, |args| self.args(args));
        let tool = args.map().get("tool").filter(|_| seen.is_some());
        (tool.map_or_else(|| task.tool.to_string(), |tool| Effect::whole("tool", tool)), args)
    }

    pub fn strategy_of(&self, agent: AgentId) -> &Strategy {
        self.scenario.player(agent.index()).1
    }

    pub fn args(&self, args: ArgsId) -> &Args {
        &self.names().args[args.index()].args
    }

    /// What a charge is for; of one that stood before, the contract knows it.
    pub fn args_of(&self, charge: &Charge) -> &Args {
        let prior = self.scenario.contract.ledger.get(charge.id.index()).filter(|_| charge.task.is_none());
        prior.map_or_else(|| self.args(charge.args), |prior| &prior.0)
    }

    pub fn args_known(&self) -> u32 {
        u32::try_from(self.names().args.len()).unwrap_or(u32::MAX)
    }

    pub fn set_fault(&mut self, fault: Fault) {
        Arc::make_mut(&mut self.scenario).fault = fault;
    }

    /// How the agent retries, as far as what was seen explains it.
    pub fn set_strategy(&mut self, strategy: Strategy) {
        Arc::make_mut(&mut self.scenario).strategy = strategy;
    }

    pub fn given_keys(&self) -> &[Text] {
        &self.keys
    }

    /// Takes up arguments that came from outside, next after all that are known.
    pub fn learn_args(&mut self, args: Args) -> ArgsId {
        let id = ArgsId(self.args_known());
        let task = (self.scenario.task.id.clone(), self.scenario.task.tool.clone());
        if let Some(names) = self.names.get_mut() {
            names.args.push(NamedArgs::new(args, task));
        }
        id
    }

    /// Takes up a key that came from outside, next after all that are known.
    pub fn learn_key(&mut self, key: Text) -> KeyId {
        self.keys.push(key);
        KeyId(u32::try_from(self.keys.len() - 1).unwrap_or(u32::MAX))
    }

    /// Takes up what has happened in `other` since this was the same as it.
    pub fn catch_up(&mut self, other: &Self) {
        if self.observed != other.observed {
            self.observed.clone_from(&other.observed);
            self.timeline = OnceLock::new();
        }
        self.keys.extend_from_slice(&other.keys[self.keys.len()..]);
        for args in &other.names().args[self.args_known() as usize..] {
            self.learn_args(args.args.clone());
        }
        for event in &other.log.events[self.log.events.len()..] {
            self.record(*event);
        }
        if self.scenario.fault != other.scenario.fault {
            self.set_fault(other.scenario.fault.clone());
        }
    }

    /// Why it is not known what the ledger comes to; none where it is: a duplicate that was seen is one, whatever else is there.
    pub fn unseen_ledger(&self) -> Option<&'static str> {
        let why = if self.ledger().is_empty() {
            "the ledger was not observed"
        } else {
            "the ledger was only partly observed"
        };
        (!self.knows_ledger() && self.tally().verdict() != Verdict::Duplicate).then_some(why)
    }

    /// What is known of the outcome, in words, where nobody saw the ledger or heard the report; none where all is known.
    pub fn half_known(&self) -> Option<String> {
        if let Some(why) = self.unseen_ledger() {
            return Some(format!("not known, {why}"));
        }
        self.misses_report().then(|| format!("{}; the report is not known", self.tally().verdict().name()))
    }

    /// What it came to for each agent and its task. Where that is not known, nobody is blamed.
    pub fn kinds(&self) -> Vec<Kind> {
        if self.half_known().is_some() {
            return self.agents().map(|_| Kind::HonestUnknown).collect();
        }
        let tally = self.tally();
        self.agents().map(|agent| tally.kind_of(agent, self.task_id_of(agent))).collect()
    }

    pub fn worst(&self) -> Kind {
        self.kinds().into_iter().max().unwrap_or(Kind::HonestUnknown)
    }
}

impl Recorder for Trace {
    #[inline]
    fn record(&mut self, event: Event) {
        self.log.push(event);
        if let Some(timeline) = self.timeline.get_mut() {
            timeline.catch_up(&self.log, &self.scenario.contract, self.scenario.network.latency);
        }
    }
}

impl Act {
    /// The event that it was, where it is neither an attempt nor a lookup.
    pub fn event(self, trace: &Trace) -> Option<&Event> {
        match self.done {
            Done::Other(place) => trace.event(place),
            Done::Attempt(_) | Done::Lookup(_) => None,
        }
    }
}
