//! The input of a run, such as `{ "strategy": "naive-retry", "fault": "lost-ack" }`.
//!
//! Agent 0 has the scenario's own `task` and `strategy`. Agent 1 is `others[0]`, and so on. Text for users counts
//! agents from 1.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::by_name::{self, is_default, present};
use super::circumstance::Circumstance;
use super::contract::Contract;
use super::fault::Fault;

use super::kind::OutcomeKind;
use super::number::WholeNumber;
use super::strategy::{Jitter, Strategy};
use super::task::Task;
use super::text::Text;
use super::time::SimDuration;

mod check;

/// The complete input of a run. The same scenario gives the same trace on every machine.
///
/// Only `strategy` and `fault` are required. Presets can be given by name.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Scenario {
    /// The scenario's name.
    #[serde(default, skip_serializing_if = "is_default")]
    #[cfg_attr(feature = "schema", schemars(!skip_serializing_if))]
    pub name: Text,
    /// The operation that should take effect exactly once.
    #[serde(default)]
    pub task: Task,
    /// How the agent retries: a preset's name, or an object.
    #[serde(serialize_with = "by_name::serialize")]
    #[cfg_attr(feature = "schema", schemars(with = "by_name::Named<Strategy>"))]
    pub strategy: Strategy,
    /// The faults to inject: a preset's name, or a plan.
    #[serde(serialize_with = "by_name::serialize")]
    #[cfg_attr(feature = "schema", schemars(with = "by_name::Named<Fault>"))]
    pub fault: Fault,
    /// The service's idempotency guarantees: a preset's name, or an object.
    #[serde(default, serialize_with = "by_name::serialize")]
    #[cfg_attr(feature = "schema", schemars(with = "by_name::Named<Contract>"))]
    pub contract: Contract,
    /// How long messages take.
    #[serde(default)]
    pub network: Network,
    /// How long messages can still arrive after the last report. Work in progress at that point still finishes.
    #[serde(default = "default_horizon")]
    pub horizon: SimDuration,
    /// Random seed, for jitter and random delays.
    #[serde(default, skip_serializing_if = "is_default")]
    #[cfg_attr(feature = "schema", schemars(!skip_serializing_if, range(max = 4_294_967_295_u32)))]
    pub seed: u32,
    /// Additional agents. At the same instant, agents act in the order listed.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "schema", schemars(!skip_serializing_if, length(max = 7)))]
    pub others: Vec<Agent>,
    /// Circumstances that hold for the whole run, in any order. Each is a word, or an object that also gives its times.
    #[serde(rename = "whatIf", default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "schema", schemars(!skip_serializing_if, with = "Vec<super::circumstance::WhatIfEntry>"))]
    pub circumstances: Vec<Circumstance>,
    /// A description. It does not affect the run.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "schema", schemars(with = "About"))]
    pub about: Option<About>,
    /// The result that `retryscope check` expects. It does not affect the run.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "schema", schemars(with = "Expect"))]
    pub expect: Option<Expect>,
}

/// A scenario's description.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct About {
    /// A one-paragraph summary.
    pub what: Text,
    /// Source URLs.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "schema", schemars(!skip_serializing_if))]
    pub sources: Vec<Text>,
    /// One-word tags for the kinds of fault shown.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "schema", schemars(!skip_serializing_if))]
    pub kinds: Vec<Text>,
}

/// An expected number of charges.
pub type Charges = WholeNumber<0, { u32::MAX }>;

/// The expected result of a scenario. Every given field must match.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Expect {
    /// The worst outcome of any agent.
    pub outcome: OutcomeKind,
    /// The number of charges that each task must have.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "schema", schemars(with = "Charges"))]
    pub charges: Option<Charges>,
    /// The outcome of each agent: the first agent, then `others` in order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "schema", schemars(!skip_serializing_if, length(max = 8)))]
    pub agents: Vec<OutcomeKind>,
    /// The number of charges by task id.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[cfg_attr(feature = "schema", schemars(!skip_serializing_if))]
    pub tasks: BTreeMap<Text, Charges>,
}

impl Expect {
    /// A short description: `false success, charges: 2, agent 2: false success, charges of task-43: 0`.
    pub fn describe(&self) -> String {
        let charges = self.charges.map(|charges| format!("charges: {charges}"));
        let agents = self.agents.iter().zip(1..).map(|(kind, n)| format!("agent {n}: {kind}"));
        let tasks = self.tasks.iter().map(|(task, charges)| format!("charges of {task}: {charges}"));
        let parts = std::iter::once(self.outcome.to_string()).chain(charges).chain(agents).chain(tasks);
        parts.collect::<Vec<_>>().join(", ")
    }
}

/// An additional agent.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Agent {
    /// When it starts, counted from the start of the run.
    #[serde(default)]
    pub starts_at: SimDuration,
    /// Its task. Defaults to the first agent's. Tasks with the same id must be identical.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "schema", schemars(with = "Task"))]
    pub task: Option<Task>,
    /// Its retry strategy. Defaults to the first agent's.
    #[serde(default, serialize_with = "by_name::serialize_option", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "schema", schemars(with = "by_name::Named<Strategy>"))]
    pub strategy: Option<Strategy>,
}

/// Network behaviour when no fault is injected.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Network {
    /// One-way latency of every message.
    pub latency: SimDuration,
}

/// The path of an agent's field in a file: `task` for agent 0, and `others[0].task` for agent 1.
pub(super) fn agent_path(agent: usize, field: &str) -> String {
    if agent == 0 { field.to_owned() } else { format!("others[{}].{field}", agent - 1) }
}

pub(super) const fn default_horizon() -> SimDuration {
    Scenario::HORIZON
}

impl Default for Network {
    /// 2 s each way, so that a message can be seen crossing.
    fn default() -> Self {
        Self { latency: SimDuration::secs(2) }
    }
}

impl Scenario {
    /// The default [`Scenario::horizon`].
    pub const HORIZON: SimDuration = SimDuration::hours(1);
    /// The maximum number of agents, including the first.
    pub const AGENTS_MAX: usize = 8;
    /// The JSON Schema of scenario files. A test generates it from these types, so builds do not need `schemars`.
    pub const SCHEMA: &str = include_str!("../assets/scenario.schema.json");

    /// A scenario with defaults for all other fields.
    pub fn new(strategy: Strategy, fault: Fault) -> Self {
        Self {
            name: Text::default(),
            task: Task::default(),
            strategy,
            fault,
            contract: Contract::default(),
            network: Network::default(),
            horizon: Self::HORIZON,
            seed: 0,
            others: Vec::new(),
            circumstances: Vec::new(),
            about: None,
            expect: None,
        }
    }

    /// A copy whose horizon is long enough for a message delayed by `longest_delay` to arrive.
    pub fn with_horizon_for(&self, longest_delay: SimDuration) -> Self {
        Self { horizon: self.horizon.max(longest_delay), ..self.clone() }
    }

    /// The scenario as JSON with presets expanded, so that their fields can be edited.
    pub fn to_expanded_json(&self) -> Value {
        fn to_json(part: &impl Serialize) -> Value {
            serde_json::to_value(part).expect("a scenario is plain JSON")
        }
        let mut document = to_json(self);
        document["strategy"] = to_json(&self.strategy);
        document["fault"] = to_json(&self.fault);
        document["contract"] = to_json(&self.contract);
        for (n, other) in self.others.iter().enumerate() {
            if let Some(strategy) = &other.strategy {
                document["others"][n]["strategy"] = to_json(strategy);
            }
        }
        document
    }

    /// The task, strategy and start time of agent `n`, from 0. Panics if there is no such agent.
    pub fn agent_settings(&self, n: usize) -> (&Task, &Strategy, SimDuration) {
        if n == 0 {
            return (&self.task, &self.strategy, SimDuration::ZERO);
        }
        let other = &self.others[n - 1];
        let task = other.task.as_ref().unwrap_or(&self.task);
        let strategy = other.strategy.as_ref().unwrap_or(&self.strategy);
        (task, strategy, other.starts_at)
    }

    /// The task, strategy and start time of each agent.
    pub fn all_agent_settings(&self) -> impl Iterator<Item = (&Task, &Strategy, SimDuration)> {
        (0..=self.others.len()).map(|n| self.agent_settings(n))
    }

    /// The first agent's strategy, and that of each other agent that has its own.
    pub(crate) fn strategies(&self) -> impl Iterator<Item = &Strategy> {
        std::iter::once(&self.strategy).chain(self.others.iter().filter_map(|other| other.strategy.as_ref()))
    }

    /// Whether the scenario has no circumstance, and no pinned or hashed key. A real client can run only such a scenario.
    #[inline]
    pub fn is_bare(&self) -> bool {
        self.circumstances.is_empty() && self.strategies().all(|strategy| strategy.key.is_plain())
    }

    /// A copy without circumstances, and with `per-intent` in place of each pinned or hashed key.
    pub(crate) fn to_bare(&self) -> Self {
        let mut copy = Self { circumstances: Vec::new(), ..self.clone() };
        copy.strategies_mut().for_each(|strategy| *strategy = strategy.with_plain_key());
        copy
    }

    /// The first agent's strategy, and that of each other agent that has its own.
    pub(crate) fn strategies_mut(&mut self) -> impl Iterator<Item = &mut Strategy> {
        let others = self.others.iter_mut().filter_map(|other| other.strategy.as_mut());
        std::iter::once(&mut self.strategy).chain(others)
    }

    /// Calls `change` on the first agent's strategy, and on that of each other agent that has its own.
    pub(crate) fn change_strategies(&mut self, change: impl FnMut(&mut Strategy)) {
        self.strategies_mut().for_each(change);
    }

    /// An agent's strategy, for editing. An agent that shared the first agent's strategy gets a copy of its own.
    pub(crate) fn ensure_own_strategy(&mut self, agent: usize) -> &mut Strategy {
        let Self { strategy: first, others, .. } = self;
        if agent == 0 { first } else { others[agent - 1].strategy.get_or_insert_with(|| first.clone()) }
    }

    /// Whether any backoff has jitter, in which case one run is only a sample.
    pub fn has_jitter(&self) -> bool {
        let mut backoffs = self.all_agent_settings().flat_map(|(_, strategy, _)| {
            strategy.transport.iter().map(|transport| transport.backoff).chain([strategy.backoff])
        });
        backoffs.any(|backoff| backoff.jitter != Jitter::None)
    }

    /// The distinct tasks, in order of first appearance.
    pub fn tasks(&self) -> Vec<&Task> {
        let mut tasks: Vec<&Task> = Vec::new();
        for (task, ..) in self.all_agent_settings() {
            if tasks.iter().all(|known| known.id != task.id) {
                tasks.push(task);
            }
        }
        tasks
    }

    /// The 16 scenarios of the summary, ordered by fault and then by strategy.
    pub fn presets() -> impl Iterator<Item = Self> {
        Fault::presets()
            .into_iter()
            .flat_map(|fault| Strategy::presets().map(|strategy| Self::new(strategy, fault.clone())))
    }
}
