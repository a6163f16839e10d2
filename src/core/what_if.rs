//! Circumstances: things that happen to an agent whatever its strategy, such as a restart or a reworded retry.
//!
//! [`apply`] is the one function that puts a run into circumstances. It reads a strategy's fields and never its name.
//! For example, under a rewording, a strategy without a key sends the new words, a hashed key also gets a new key,
//! and a pinned key stays as it is, because it resends its first arguments.

mod question;
mod rewording;

pub use question::{Change, Obstacle, Question};
pub use rewording::Rewording;

use crate::model::by_name::Preset;
use crate::model::contract::{Keys, Retention, StoredOutcomes};
use crate::model::fault::{Call, MessageDelivery, ServiceOutcome};
use crate::model::number::WholeNumber;
use crate::model::scenario::Agent;
use crate::model::strategy::{Attempts, Crash, Drift, KeyPolicy, OnExhausted, Survival, Verify};
use crate::model::task::next_id;
use crate::model::{Scenario, SimDuration, Strategy, Task, Text};
use crate::sim::Simulator;
use crate::trace::{Event, EventKind, Message, Payload, Recorder};

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Circumstance {
    /// Every attempt waits at least this long.
    LongerTimeout(SimDuration),
    /// There is one attempt, and an unsettled outcome goes to a person.
    NoRetry,
    Rewording(Rewording),
    /// Another agent starts the same operation after this time.
    SecondWorker(SimDuration),
    /// Another operation with the same arguments starts after this time.
    SecondOperation(SimDuration),
    Restart {
        crash: Crash,
        /// Whether the other agents of the run restart too.
        hits_all: bool,
    },
    IgnoredKeys,
    /// The service keeps a key for at most this long.
    KeyExpiry(SimDuration),
    /// The service takes at least this long for every request.
    SlowService(SimDuration),
    /// The first request that takes effect gets HTTP 500, which the service stores under its key.
    ErrorAfterEffect,
    /// Every response to a request or a lookup is lost.
    NoResponses,
}

/// The scenario in these circumstances. Their order does not matter, and applying one twice changes nothing more.
pub fn apply(scenario: &Scenario, circumstances: &[Circumstance]) -> Scenario {
    let mut in_order: Vec<&Circumstance> = circumstances.iter().collect();
    in_order.sort_by_key(|circumstance| circumstance.phase());

    let mut changed = scenario.clone();
    for circumstance in in_order {
        circumstance.change(&mut changed);
    }
    if changed != *scenario {
        // The expectation describes the run without them.
        changed.expect = None;
        drop_preset_names(&mut changed);
    }
    changed
}

/// A changed preset must not pass for the original in a saved file. Screens still show a strategy's usual title.
fn drop_preset_names(scenario: &mut Scenario) {
    fn is_changed_preset<T: Preset>(value: &T) -> bool {
        T::named(value.name()).is_some_and(|preset| preset != *value)
    }

    for strategy in strategies(scenario).filter(|strategy| is_changed_preset(&**strategy)) {
        let title = strategy.title();
        strategy.name = Text::new(&if title == *strategy.name { format!("changed {title}") } else { title });
    }
    if is_changed_preset(&scenario.contract) {
        scenario.contract.name = Text::new(&format!("{}-changed", scenario.contract.name));
    }
}

/// The circumstances that a scenario states as part of its strategy, although they could happen to any other.
pub fn found_in(scenario: &Scenario) -> Vec<Circumstance> {
    let rewording = Rewording::found_in(scenario).map(Circumstance::Rewording);
    let restart = scenario.strategy.crash.clone().map(|crash| Circumstance::Restart { crash, hits_all: true });
    rewording.into_iter().chain(restart).collect()
}

/// The strategy that computes its key again from the arguments of every call. Only that differs from the pinned key.
pub fn hashed_key() -> Strategy {
    let [.., pinned] = Strategy::presets();
    let drift = Drift { from_attempt: WholeNumber::new(2), args: serde_json::Map::new(), key_follows: true };
    Strategy { name: Text::new("hashed-key"), drift: Some(drift), ..pinned }
}

/// Whether the strategy computes its key again from the arguments of every call.
pub fn is_hashed(strategy: &Strategy) -> bool {
    strategy.key == KeyPolicy::PerIntent && strategy.drift.as_ref().is_some_and(|drift| drift.key_follows)
}

/// A later phase builds on the earlier ones. For example, the faults must cover the requests of an added agent.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Phase {
    Settings,
    Agents,
    Restart,
    ServiceFault,
    NetworkFault,
}

impl Circumstance {
    /// The reworded retry of the built-in lesson, for any task.
    pub fn rewording(task: &Task) -> Self {
        Self::Rewording(Rewording::of(task))
    }

    /// A clause that names it: `the agent restarts`.
    pub fn describe(&self, task: &Task) -> String {
        match self {
            Self::LongerTimeout(timeout) => format!("we wait {}", timeout.human()),
            Self::KeyExpiry(retention) => format!("keys expire after {}", retention.human()),
            Self::SlowService(processing) => format!("the service takes {}", processing.human()),
            Self::NoRetry => Question::NoRetry.clause(task),
            Self::Rewording(_) => Question::Rewording.clause(task),
            Self::SecondWorker(_) => Question::SecondWorker.clause(task),
            Self::SecondOperation(_) => Question::SecondOperation.clause(task),
            Self::Restart { .. } => Question::Restart.clause(task),
            Self::IgnoredKeys => Question::IgnoredKeys.clause(task),
            Self::ErrorAfterEffect => Question::ErrorAfterEffect.clause(task),
            Self::NoResponses => Question::NoResponses.clause(task),
        }
    }

    const fn phase(&self) -> Phase {
        match self {
            Self::LongerTimeout(_)
            | Self::NoRetry
            | Self::Rewording(_)
            | Self::IgnoredKeys
            | Self::KeyExpiry(_)
            | Self::SlowService(_) => Phase::Settings,
            Self::SecondWorker(_) | Self::SecondOperation(_) => Phase::Agents,
            Self::Restart { .. } => Phase::Restart,
            Self::ErrorAfterEffect => Phase::ServiceFault,
            Self::NoResponses => Phase::NetworkFault,
        }
    }

    fn change(&self, scenario: &mut Scenario) {
        match *self {
            Self::LongerTimeout(timeout) => strategies(scenario).for_each(|strategy| wait_longer(strategy, timeout)),
            Self::NoRetry => strategies(scenario).for_each(send_once),
            Self::Rewording(ref rewording) => rewording.apply(scenario),
            Self::SecondWorker(starts_at) => add_worker(scenario, starts_at),
            Self::SecondOperation(starts_at) => add_operation(scenario, starts_at),
            Self::Restart { ref crash, hits_all } => restart(scenario, crash, hits_all),
            Self::IgnoredKeys => scenario.contract.keys = Keys::Ignored,
            Self::KeyExpiry(retention) => {
                let own = scenario.contract.retention.limit().unwrap_or(retention);
                scenario.contract.retention = Retention::For(own.min(retention));
            }
            Self::SlowService(processing) => {
                scenario.contract.processing = scenario.contract.processing.max(processing);
            }
            Self::ErrorAfterEffect => fail_after_first_effect(scenario),
            Self::NoResponses => lose_every_response(scenario),
        }
    }
}

/// The first agent's strategy, and that of each other agent that has its own.
fn strategies(scenario: &mut Scenario) -> impl Iterator<Item = &mut Strategy> {
    let others = scenario.others.iter_mut().filter_map(|other| other.strategy.as_mut());
    std::iter::once(&mut scenario.strategy).chain(others)
}

fn wait_longer(strategy: &mut Strategy, timeout: SimDuration) {
    strategy.timeout = strategy.timeout.max(timeout);
    if let Some(transport) = &mut strategy.transport {
        transport.timeout = transport.timeout.max(timeout);
    }
}

fn send_once(strategy: &mut Strategy) {
    strategy.max_attempts = Attempts::new(1);
    strategy.transport = None;
    // Otherwise, a timeout would be reported as a failure.
    strategy.on_exhausted = OnExhausted::Escalate;
}

fn add_worker(scenario: &mut Scenario, starts_at: SimDuration) {
    if scenario.all_agent_settings().skip(1).all(|(task, ..)| task.id != scenario.task.id) {
        add_agent(scenario, Agent { starts_at, task: None, strategy: None });
    }
}

fn add_operation(scenario: &mut Scenario, starts_at: SimDuration) {
    let first = &scenario.task;
    let tasks = scenario.tasks();
    if tasks.iter().any(|task| task.id != first.id && task.args == first.args) {
        return;
    }

    let ids = std::iter::successors(Some(next_id(&first.id)), |id| Some(next_id(id)));
    if let Some(id) = ids.take(Scenario::AGENTS_MAX).find(|id| tasks.iter().all(|task| task.id != *id)) {
        let task = Task { id, ..first.clone() };
        add_agent(scenario, Agent { starts_at, task: Some(task), strategy: None });
    }
}

fn add_agent(scenario: &mut Scenario, agent: Agent) {
    if scenario.others.len() + 1 < Scenario::AGENTS_MAX {
        scenario.others.push(agent);
    }
}

fn restart(scenario: &mut Scenario, crash: &Crash, hits_all: bool) {
    // An agent without a strategy of its own would inherit the crash, even before it has started.
    let without_crash = Strategy { crash: None, ..scenario.strategy.clone() };
    for other in scenario.others.iter_mut().filter(|other| !hits_all || other.starts_at > crash.at) {
        other.strategy.get_or_insert_with(|| without_crash.clone());
    }

    // A strategy that expects this crash has its own way to resume.
    let strategy = &mut scenario.strategy;
    if strategy.crash.as_ref().is_none_or(|own| (own.at, own.resume_after) != (crash.at, crash.resume_after)) {
        // A pinned key is in a database, and a hashed key is computed again.
        let key = if strategy.key == KeyPolicy::PerIntent { Survival::Kept } else { crash.key };
        strategy.crash = Some(Crash { key, ..*crash });
    }
}

/// Which request takes effect first depends on the strategy and the fault, so this simulates the run.
fn fail_after_first_effect(scenario: &mut Scenario) {
    scenario.contract.stores = StoredOutcomes::Everything;

    let mut first = FirstEffect::default();
    // A run that is too long still has its first events.
    _ = Simulator::default().run(scenario, &mut first);
    if let Some(call) = first.call {
        scenario.fault.plan.call_mut(Call::nearest(call as usize)).service = ServiceOutcome::ErrorAfter;
    }
}

/// Finds the number of the first call that takes effect.
#[derive(Default)]
struct FirstEffect {
    messages: Vec<Message>,
    call: Option<u32>,
}

impl Recorder for FirstEffect {
    fn record(&mut self, event: Event) {
        if self.call.is_some() {
            return;
        }
        match event.what {
            EventKind::Sent(message) => self.messages.push(message),
            EventKind::Committed { request, .. } => {
                let sent = self.messages.iter().find(|message| message.id == request);
                if let Some(Payload::Request { call, .. }) = sent.map(|message| message.payload) {
                    self.call = Some(call);
                }
            }
            _ => {}
        }
    }
}

/// The most messages that the agents of a scenario can send.
struct MessageLimits {
    calls: usize,
    lookups: usize,
}

impl MessageLimits {
    fn of(scenario: &Scenario) -> Self {
        let mut limits = Self { calls: 0, lookups: 0 };
        for (_, strategy, _) in scenario.all_agent_settings() {
            let starts = 1 + usize::from(strategy.crash.is_some());
            let attempts = starts * strategy.max_attempts.get() as usize;
            let resends = strategy.transport.as_ref().map_or(0, |transport| transport.retries.get() as usize);
            limits.calls += attempts * (1 + resends);
            limits.lookups += if strategy.verify == Verify::None { 0 } else { attempts };
        }
        limits
    }
}

fn lose_every_response(scenario: &mut Scenario) {
    let MessageLimits { calls, lookups } = MessageLimits::of(scenario);
    let numbers = |count: usize| (1..=count as u64).map_while(|number| Call::try_from(number).ok());

    let plan = &mut scenario.fault.plan;
    for call in numbers(calls) {
        plan.call_mut(call).response = MessageDelivery::Lost;
    }
    for lookup in numbers(lookups) {
        plan.lookup_mut(lookup).response = MessageDelivery::Lost;
    }
}
