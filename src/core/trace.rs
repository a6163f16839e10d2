//! The history of a run. A [`Trace`] holds its events in time order, a [`Snapshot`] is its state at one instant, and a
//! [`Tally`] counts its results.
//!
//! Every view is a pure function of a trace and a time. A live trace can grow between views.
//!
//! A run is either simulated, or *observed*: recorded from a real client or imported from a log. An observed run may
//! lack its ledger or its report. A *charge* is any effect in the ledger, even an e-mail.
//!
//! Events stay small by referring to keys, arguments and messages by id, and the trace resolves those ids. For example,
//! [`Trace::key_text`] turns the [`Key`] of the first agent's second attempt into `task-42-retry2`.
#![warn(missing_docs)]

pub mod cause;
mod deprecated;
pub mod divergence;
pub mod event;
mod expectations;
pub mod feed;
pub mod idle;
pub mod judgement;
pub(crate) mod key_miss;
mod label;
mod log;
#[expect(missing_docs, reason = "not part of the API")]
pub(crate) mod names;
pub mod observed;
pub mod outcome;
pub mod record;
pub mod snapshot;
mod state;
pub(crate) mod steps;
pub mod story;
pub mod timeline;
mod updates;
mod warnings;
pub mod world;

pub use cause::Link;
#[allow(deprecated, reason = "kept at its released path")]
pub use deprecated::{Act, Answer, Books, Done, Fate, Idle, Outcome, Parting, What, first_parting, parting};
pub use divergence::{Divergence, divergence, first_divergence};
pub use event::{
    ChargeId, Delivery, Event, EventKind, Key, KeyId, Message, MessageId, Notice, Payload, Recorder, Refusal, Report,
    Response,
};
pub use idle::IdlePeriods;
pub use observed::Observed;
pub use outcome::{Kind, OutcomeKind, Tally, Verdict};
pub use snapshot::Snapshot;
pub use timeline::{Action, ActionSubject, Expiry, LedgerStatus};
pub use world::Belief;

use std::sync::{Arc, OnceLock};

use crate::model::fault::RequestDelivery;
use crate::model::participants::NamedArgs;
use crate::model::spec::{HasSpec, KeySource, RunSpec};
use crate::model::task::Args;
use crate::model::{AgentId, ArgsId, Effect, Scenario, SimDuration, Strategy, Task, TaskId, Text, Time};
pub use log::work;
use log::{Log, count_work};
use steps::HarnessStep;
use timeline::Timeline;
use world::Charge;

/// A scenario and the events of its run, in time order.
///
/// Derived data such as the ledger is computed on first use, then updated incrementally. Methods that take an id panic
/// if it does not belong to this trace.
#[derive(Clone, Debug)]
pub struct Trace {
    /// The inputs of the run: its scenario, its circumstances and how each agent makes its key.
    spec: RunSpec,
    /// The text of each [`Key::Given`], indexed by [`KeyId`]. The text of any other key is computed when needed.
    given_keys: Vec<Text>,
    log: Log,
    steps: Vec<HarnessStep>,
    /// Present if the run was observed on real systems rather than simulated.
    observed: Option<Arc<Observed>>,
    id_tables: OnceLock<IdTables>,
    /// The data derived from `log`. It depends on `observed` too, so it is discarded when that field changes.
    timeline: OnceLock<Box<Timeline>>,
}

#[derive(Clone, Debug)]
struct IdTables {
    /// Indexed by [`ArgsId`].
    args: Vec<NamedArgs>,
    task_by_agent: Vec<TaskId>,
}

impl PartialEq for Trace {
    fn eq(&self, other: &Self) -> bool {
        self.scenario() == other.scenario()
            && self.given_keys == other.given_keys
            && self.observed == other.observed
            && self.log == other.log
    }
}

impl HasSpec for Trace {
    fn spec(&self) -> &RunSpec {
        &self.spec
    }
}

/// An observed message is on time if it takes at most twice the latency plus this margin.
const ON_TIME_MARGIN: SimDuration = SimDuration::ms(50);

impl Trace {
    /// An empty trace. Add events through [`Recorder`].
    pub fn new(scenario: Arc<Scenario>) -> Self {
        Self::of_spec(RunSpec::from_scenario(scenario))
    }

    #[inline]
    pub(crate) fn of_spec(spec: RunSpec) -> Self {
        // A `Scenario` alone cannot ask for hashed keys.
        let given_keys = if spec.is_scenario_only() { Vec::new() } else { hashed_keys(&spec) };
        let log = Log::with_capacity_for_attempts(spec.settings().strategy.max_attempts.get() as usize);
        Self {
            spec,
            given_keys,
            log,
            steps: Vec::new(),
            observed: None,
            id_tables: OnceLock::new(),
            timeline: OnceLock::new(),
        }
    }

    pub(crate) fn set_steps(&mut self, steps: Vec<HarnessStep>) {
        self.steps = steps;
    }

    /// The scenario of this run.
    ///
    /// Simulating it again can give a different run, because a [`Scenario`] cannot hold circumstances (a file's
    /// `whatIf`) or the keys `pinned` and `hashed`. It holds only the settings that they imply, such as a crash time.
    pub fn scenario(&self) -> &Scenario {
        self.spec.settings()
    }

    // ── Events and messages ──────────────────────────────────────────────────────────────────────

    /// All events, in time order. They count as [`work`], by which tests measure the cost of drawing a frame.
    pub fn events(&self) -> &[Event] {
        count_work(self.log.events.len());
        &self.log.events
    }

    /// The number of events.
    pub const fn event_count(&self) -> usize {
        self.log.events.len()
    }

    /// Whether the end of the run has been recorded.
    pub fn has_ended(&self) -> bool {
        matches!(self.log.events.last(), Some(Event { what: EventKind::Ended { .. }, .. }))
    }

    /// The event at an index.
    pub fn event(&self, index: usize) -> Option<&Event> {
        self.log.events.get(index)
    }

    /// All messages, in sending order.
    pub fn messages(&self) -> impl ExactSizeIterator<Item = &Message> + DoubleEndedIterator {
        self.log.messages_from(0)
    }

    /// The messages sent at or after `at`.
    pub fn sent_since(&self, at: Time) -> impl Iterator<Item = &Message> {
        self.log.messages_from(self.log.message_count_before(at))
    }

    /// How many messages were sent up to and including an instant.
    pub fn sent_until(&self, at: Time) -> usize {
        self.log.message_count_until(at)
    }

    /// Whether a message arrives with the normal latency. Observed runs get some tolerance.
    pub fn is_on_time(&self, message: &Message) -> bool {
        let latency = self.scenario().network.latency;
        let Some(arrival) = message.arrives_at() else { return false };
        let took = arrival - message.sent_at;
        if self.observed().is_some() { took <= latency + latency + ON_TIME_MARGIN } else { took == latency }
    }

    /// The request's lease, if the fault plan delivers it through a queue. The lease is how long the queue waits for a
    /// response before it delivers the request again.
    pub fn lease_of(&self, request: &Message) -> Option<SimDuration> {
        let Payload::Request { call, .. } = request.payload else { return None };
        match self.scenario().fault.plan.call(call)?.request {
            RequestDelivery::Leased { lease, .. } => Some(lease),
            _ => None,
        }
    }

    /// The message with this id.
    pub fn message(&self, id: MessageId) -> &Message {
        self.log.message(id)
    }

    /// The time of the last event, or zero.
    pub fn end(&self) -> Time {
        self.log.events.last().map_or(Time::ZERO, |event| event.at)
    }

    /// The events at exactly `at`.
    pub fn events_at(&self, at: Time) -> &[Event] {
        self.during(at, at)
    }

    /// The events from one instant up to and including another.
    pub fn during(&self, from: Time, until: Time) -> &[Event] {
        let first = self.log.event_count_before(from);
        let events = &self.log.events[first..self.log.event_count_until(until).max(first)];
        count_work(events.len());
        events
    }

    /// The time of the first event after `at`.
    pub fn next_event(&self, at: Time) -> Option<Time> {
        self.log.events.get(self.log.event_count_until(at)).map(|event| event.at)
    }

    /// The time of the last event before `at`.
    pub fn event_before(&self, at: Time) -> Option<Time> {
        let index = self.log.event_count_before(at).checked_sub(1)?;
        Some(self.log.events[index].at)
    }

    // ── Derived data ─────────────────────────────────────────────────────────────────────────────

    fn timeline(&self) -> &Timeline {
        self.timeline.get_or_init(|| {
            let mut timeline = Timeline::new(&self.id_tables().task_by_agent, self.knows_ledger());
            timeline.catch_up(&self.log, &self.scenario().contract, self.scenario().network.latency);
            Box::new(timeline)
        })
    }

    /// All charges in commit order, including pre-existing ones.
    pub fn ledger(&self) -> &[Charge] {
        &self.timeline().ledger
    }

    /// An agent's actions up to and including `until`.
    pub fn agent_actions(&self, agent: AgentId, until: Time) -> &[Action] {
        timeline::up_to(&self.timeline().agent_actions[agent.index()], until, |action| action.at)
    }

    /// Whether any request of an agent carries a key.
    pub fn has_keys(&self, agent: AgentId) -> bool {
        // An agent's action needs an extra line only to show a key.
        self.agent_actions(agent, self.end()).last().is_some_and(|last| last.extra_lines_so_far() > 0)
    }

    /// The service's actions up to and including `until`.
    pub fn service_actions(&self, until: Time) -> &[Action] {
        timeline::up_to(&self.timeline().service_actions, until, |action| action.at)
    }

    /// Each change of an agent's belief up to `until`, as `(since, (belief, is_wrong))`. A *belief* is what the agent
    /// can conclude from what it has seen, such as `Unknown` after a timeout.
    pub fn beliefs(&self, agent: AgentId, until: Time) -> &[(Time, (Belief, bool))] {
        timeline::up_to(&self.timeline().beliefs[agent.index()], until, |(since, _)| *since)
    }

    /// Each change of the ledger's status up to `until`.
    pub fn ledger_statuses(&self, until: Time) -> &[(Time, LedgerStatus)] {
        timeline::up_to(&self.timeline().ledger_statuses, until, |(since, _)| *since)
    }

    /// The keys and locks that expire up to `until` or the end of the run, whichever is earlier.
    pub fn expiries(&self, until: Time) -> &[(Time, Expiry)] {
        timeline::up_to(&self.timeline().expiries.in_order, until.min(self.end()), |(at, _)| *at)
    }

    /// Messages that were lost or did not take exactly the network latency, in sending order.
    pub fn irregular_messages(&self) -> &[MessageId] {
        &self.timeline().irregular_messages
    }

    /// The longest periods without events.
    pub fn idle(&self) -> &IdlePeriods {
        &self.timeline().idle
    }

    /// The run's counts. For an observed run, `by_task[0]` counts the charges of its worst task.
    pub fn tally(&self) -> Tally {
        let mut tally = self.timeline().tally;
        // If three observed tasks have 1, 1 and 0 charges, the worst count is 0. The timeline says 1, because it sees
        // only the tasks that have a commit event.
        let worst_task_charges = &mut tally.by_task[0];
        if *worst_task_charges == 1 && self.observed().is_some_and(|observed| observed.tasks_missing > 0) {
            *worst_task_charges = 0;
        }
        tally
    }

    // ── Resolving ids ────────────────────────────────────────────────────────────────────────────

    fn id_tables(&self) -> &IdTables {
        self.id_tables.get_or_init(|| IdTables {
            args: self.spec.arguments(),
            task_by_agent: self.spec.participants().agents().map(|agent| agent.task).collect(),
        })
    }

    /// The idempotency key as it is sent to the service.
    pub fn key_text(&self, key: Key) -> String {
        match key {
            Key::Intent(args) => self.id_tables().args[args.index()].key().to_owned(),
            Key::Attempt(agent, n) => format!("{}-retry{n}", self.generated_key_prefix(agent)),
            Key::Run(agent, n) => format!("{}-run{n}", self.generated_key_prefix(agent)),
            Key::Given(id) => self.given_keys[id.index()].to_string(),
        }
    }

    /// The prefix of generated keys: the task id and, except for the first agent, the agent's number.
    fn generated_key_prefix(&self, agent: AgentId) -> String {
        let id = &self.task_of(agent).id;
        match agent.index() {
            0 => id.to_string(),
            n => format!("{id}-agent{}", n + 1),
        }
    }

    /// The ids of all agents.
    pub fn agents(&self) -> impl ExactSizeIterator<Item = AgentId> {
        let agents = (1 + self.scenario().others.len()).min(Scenario::AGENTS_MAX);
        (0..u8::try_from(agents).unwrap_or(u8::MAX)).map(AgentId)
    }

    /// The id of an agent's task.
    pub fn task_id_of(&self, agent: AgentId) -> TaskId {
        self.id_tables().task_by_agent[agent.index()]
    }

    /// An agent's task.
    pub fn task_of(&self, agent: AgentId) -> &Task {
        let (task, ..) = self.scenario().agent_settings(agent.index());
        task
    }

    /// Whether a real client was charged for more tasks than the scenario lists.
    pub fn has_more_tasks(&self) -> bool {
        let tally = self.tally();
        let charges_of_listed_tasks: u32 = tally.by_task.iter().map(|charges| u32::from(*charges)).sum();
        tally.charges > charges_of_listed_tasks
    }

    /// Describes the belief of an agent that has succeeded: `one charge`, `one charge each` or `more than one charge`.
    pub fn believed_done(&self, agent: AgentId, belief: Belief) -> String {
        let each = if self.has_more_tasks() { " each" } else { "" };
        let more = if belief == Belief::Several { "more than " } else { "" };
        format!("{more}one {}{each}", self.task_of(agent).effect().noun)
    }

    /// The first agent's strategy name, or the source of an observed run.
    pub fn client_name(&self) -> String {
        self.observed().map_or_else(|| self.scenario().strategy.title(), |observed| observed.source.to_string())
    }

    /// The tool and arguments of an agent's task or, in an observed run, of its first request.
    pub fn tool_call_of(&self, agent: AgentId) -> (String, &Args) {
        let task = self.task_of(agent);
        if self.observed().is_some()
            && let Some(first) = self.timeline().attempts.iter().find(|attempt| attempt.agent == agent)
            && let Some(id) = first.args
        {
            // Observed runs store the tool's name among the arguments.
            let args = self.args(id);
            let tool_name = match args.map().get("tool") {
                Some(value) => Effect::whole("tool", value),
                None => task.tool.to_string(),
            };
            return (tool_name, args);
        }
        (task.tool.to_string(), &task.args)
    }

    /// An agent's retry strategy.
    pub fn strategy_of(&self, agent: AgentId) -> &Strategy {
        let (_, strategy, _) = self.scenario().agent_settings(agent.index());
        strategy
    }

    /// The arguments with this id.
    pub fn args(&self, args: ArgsId) -> &Args {
        &self.id_tables().args[args.index()].args
    }

    /// The arguments of a charge. Those of a pre-existing charge come from the contract.
    pub fn args_of(&self, charge: &Charge) -> &Args {
        let is_pre_existing = charge.task.is_none();
        match self.scenario().contract.ledger.get(charge.id.index()) {
            Some(prior) if is_pre_existing => &prior.0,
            _ => self.args(charge.args),
        }
    }

    /// The number of registered argument sets.
    pub fn args_known(&self) -> u32 {
        u32::try_from(self.id_tables().args.len()).unwrap_or(u32::MAX)
    }

    /// The idempotency keys sent by real clients, or the hashed keys of a simulated run, indexed by [`KeyId`].
    pub fn given_keys(&self) -> &[Text] {
        &self.given_keys
    }

    // ── What is known about an observed run ──────────────────────────────────────────────────────

    /// The limits of the evidence for an observed run. `None` for a simulated run.
    pub fn observed(&self) -> Option<&Observed> {
        self.observed.as_deref()
    }

    /// Marks the run as observed, replacing any earlier description.
    pub fn observe(&mut self, observed: Observed) {
        self.observed = Some(Arc::new(observed));
        self.timeline = OnceLock::new();
    }

    /// Edits the description of an observed run, creating it if needed.
    pub fn amend(&mut self, change: impl FnOnce(&mut Observed)) {
        let mut observed = self.observed().cloned().unwrap_or_else(|| Observed::whole(Text::new("a record")));
        change(&mut observed);
        self.observe(observed);
    }

    /// Whether the whole ledger is known. Always true for a simulated run.
    pub fn knows_ledger(&self) -> bool {
        self.observed().is_none_or(|observed| observed.ledger_known)
    }

    /// Whether a report from the client would have been observed.
    pub fn knows_report(&self) -> bool {
        self.observed().is_none_or(|observed| observed.report_known)
    }

    /// Whether the service's contract is known.
    pub fn knows_contract(&self) -> bool {
        self.observed().is_none_or(|observed| observed.promise_known)
    }

    /// The scenario's [warnings](Scenario::warnings). Empty if its settings were only inferred from observations.
    pub fn warnings(&self) -> Vec<String> {
        if self.knows_contract() { self.spec.warnings() } else { Vec::new() }
    }

    /// Whether this is an observed run without a report. The client may have reported somewhere else.
    pub fn misses_report(&self) -> bool {
        self.observed().is_some() && self.tally().report().is_none()
    }

    /// Whether only one end of a message was observed.
    pub fn is_unseen(&self, id: MessageId) -> bool {
        self.observed().is_some_and(|observed| observed.unseen.binary_search(&id).is_ok())
    }
}

impl Recorder for Trace {
    #[inline]
    fn record(&mut self, event: Event) {
        self.log.push(event);
        if let Some(timeline) = self.timeline.get_mut() {
            timeline.catch_up(&self.log, &self.spec.settings().contract, self.spec.settings().network.latency);
        }
    }
}

impl Action {
    /// The underlying event, unless this is an attempt or a lookup.
    pub fn event(self, trace: &Trace) -> Option<&Event> {
        match self.done {
            ActionSubject::Other(index) => trace.event(index),
            ActionSubject::Attempt(_) | ActionSubject::Lookup(_) => None,
        }
    }
}

/// The hashed key of every set of arguments, if any agent needs one.
#[cold]
fn hashed_keys(spec: &RunSpec) -> Vec<Text> {
    if spec.agents().all(|agent| *spec.key_of(agent) != KeySource::Hashed) {
        return Vec::new();
    }
    spec.arguments().iter().map(|args| Text::new(&args.hashed_key())).collect()
}
