//! A whole run, as data: who tries what, how, against which service, over which network.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::by_name::{self, is_usual, present};
use super::contract::Contract;
use super::fault::Fault;
use super::json;
use super::kind::Kind;
use super::number::WholeNumber;
use super::strategy::{Jitter, Strategy};
use super::task::Task;
use super::text::Text;
use super::time::Span;

mod check;

/// All that a run depends on. The same scenario gives the same trace, byte for byte, on every machine.
///
/// The file form, in which it is read and written, names presets by their names and writes everything else out; all
/// but `strategy` and `fault` may be left out.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Scenario {
    /// What the run is called; empty where it has no name.
    #[serde(default, skip_serializing_if = "is_usual")]
    #[cfg_attr(feature = "schema", schemars(!skip_serializing_if))]
    pub name: Text,
    /// What should take effect exactly once.
    #[serde(default)]
    pub task: Task,
    /// How the agent retries: a preset's name, or an object.
    #[serde(with = "by_name")]
    #[cfg_attr(feature = "schema", schemars(with = "by_name::Named<Strategy>"))]
    pub strategy: Strategy,
    /// What goes wrong: a preset's name, or a plan.
    #[serde(serialize_with = "by_name::serialize")]
    #[cfg_attr(feature = "schema", schemars(with = "by_name::Named<Fault>"))]
    pub fault: Fault,
    /// What the service promises: a preset's name, or an object.
    #[serde(default, with = "by_name")]
    #[cfg_attr(feature = "schema", schemars(with = "by_name::Named<Contract>"))]
    pub contract: Contract,
    /// How long messages take.
    #[serde(default)]
    pub network: Network,
    /// How long after the last report a message can still land. What the service is at work on then, it finishes.
    #[serde(default = "usual_horizon")]
    pub horizon: Span,
    /// What chance is drawn from, where anything is left to it.
    #[serde(default, skip_serializing_if = "is_usual")]
    #[cfg_attr(feature = "schema", schemars(!skip_serializing_if, range(max = 4_294_967_295_u32)))]
    pub seed: u32,
    /// Agents beside the first. Of those that would act at one instant, the first goes first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "schema", schemars(!skip_serializing_if, length(max = 7)))]
    pub others: Vec<Agent>,
    /// What it is about; it changes nothing in the run.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "schema", schemars(with = "About"))]
    pub about: Option<About>,
    /// What it must come to; it changes nothing in the run.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "schema", schemars(with = "Expect"))]
    pub expect: Option<Expect>,
}

/// What a scenario is about.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct About {
    /// What happened, in a paragraph.
    pub what: Text,
    /// Where it can be read, as addresses.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "schema", schemars(!skip_serializing_if))]
    pub sources: Vec<Text>,
    /// What kinds of fault it shows, in a word each.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "schema", schemars(!skip_serializing_if))]
    pub kinds: Vec<Text>,
}

pub type Charges = WholeNumber<0, { u32::MAX }>;

/// What a scenario must come to. All that is said must hold.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Expect {
    /// The worst outcome of any agent.
    pub outcome: Kind,
    /// How many charges are made for the task; where there are several tasks, for each of them.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "schema", schemars(with = "Charges"))]
    pub charges: Option<Charges>,
    /// The outcome of every agent, in their order: the first, then the others.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(feature = "schema", schemars(!skip_serializing_if, length(max = 8)))]
    pub agents: Vec<Kind>,
    /// How many charges are made for a task, by its id.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    #[cfg_attr(feature = "schema", schemars(!skip_serializing_if))]
    pub tasks: BTreeMap<Text, Charges>,
}

impl Expect {
    /// In a few words: `false success, charges: 2, agent 2: false success, charges of task-43: 0`.
    pub fn describe(&self) -> String {
        let charges = self.charges.map(|charges| format!("charges: {charges}"));
        let agents = self.agents.iter().zip(1..).map(|(kind, n)| format!("agent {n}: {kind}"));
        let tasks = self.tasks.iter().map(|(task, charges)| format!("charges of {task}: {charges}"));
        let parts = std::iter::once(self.outcome.to_string()).chain(charges).chain(agents).chain(tasks);
        parts.collect::<Vec<_>>().join(", ")
    }
}

/// An agent beside the first.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Agent {
    /// When it starts, counted from the start of the run.
    #[serde(default)]
    pub starts_at: Span,
    /// Its task; the first agent's where it is left out. The same id is the same task, and has the same arguments.
    #[serde(default, deserialize_with = "present", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "schema", schemars(with = "Task"))]
    pub task: Option<Task>,
    /// How it retries; as the first agent where it is left out.
    #[serde(default, with = "by_name::option", skip_serializing_if = "Option::is_none")]
    #[cfg_attr(feature = "schema", schemars(with = "by_name::Named<Strategy>"))]
    pub strategy: Option<Strategy>,
}

/// How long messages take that no fault strikes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct Network {
    /// One way, for requests, answers, lookups and what they found.
    pub latency: Span,
}

const fn usual_horizon() -> Span {
    Scenario::HORIZON
}

impl Default for Network {
    /// 2 s each way, so that a message can be seen crossing.
    fn default() -> Self {
        Self { latency: Span::secs(2) }
    }
}

impl Scenario {
    /// How long the world goes on after the report, unless the scenario says otherwise.
    pub const HORIZON: Span = Span::hours(1);
    pub const AGENTS_MAX: usize = 8;
    /// The JSON Schema of the file form, as a test makes it from the types: whoever only reads it needs none of what makes it.
    pub const SCHEMA: &str = include_str!("../assets/scenario.schema.json");

    /// A scenario with everything else as it is by default.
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
            about: None,
            expect: None,
        }
    }

    /// The same, with a horizon within which a message still lands that is so late.
    pub fn reaching(&self, latest: Span) -> Self {
        Self { horizon: self.horizon.max(latest), ..self.clone() }
    }

    /// Reads a scenario in the file form, and [checks](Scenario::check) it.
    pub fn from_json(text: &str) -> Result<Self, json::Errors> {
        json::checked(text, Self::check)
    }

    /// The file form with nothing named: each field of a preset where it stands, so that it can be changed.
    pub fn written_out(&self) -> Value {
        fn plain(part: &impl Serialize) -> Value {
            serde_json::to_value(part).expect("a scenario is plain JSON")
        }
        let mut document = plain(self);
        document["strategy"] = plain(&self.strategy);
        document["fault"] = plain(&self.fault);
        document["contract"] = plain(&self.contract);
        for (n, other) in self.others.iter().enumerate() {
            if let Some(strategy) = &other.strategy {
                document["others"][n]["strategy"] = plain(strategy);
            }
        }
        document
    }

    /// What an agent does and how it retries, and when it starts; the first is 0.
    pub fn player(&self, n: usize) -> (&Task, &Strategy, Span) {
        let other = n.checked_sub(1).map(|n| &self.others[n]);
        let task = other.and_then(|other| other.task.as_ref()).unwrap_or(&self.task);
        let strategy = other.and_then(|other| other.strategy.as_ref()).unwrap_or(&self.strategy);
        (task, strategy, other.map_or(Span::ZERO, |other| other.starts_at))
    }

    pub fn players(&self) -> impl Iterator<Item = (&Task, &Strategy, Span)> {
        (0..=self.others.len()).map(|n| self.player(n))
    }

    /// Whether any pause is left to chance: a run shows one draw of them.
    pub fn has_jitter(&self) -> bool {
        let mut backoffs = self.players().flat_map(|(_, strategy, _)| {
            strategy.transport.iter().map(|transport| transport.backoff).chain([strategy.backoff])
        });
        backoffs.any(|backoff| backoff.jitter != Jitter::None)
    }

    /// The tasks, each once, in the order in which agents name them.
    pub fn tasks(&self) -> Vec<&Task> {
        let mut tasks: Vec<&Task> = Vec::new();
        for (task, ..) in self.players() {
            if tasks.iter().all(|known| known.id != task.id) {
                tasks.push(task);
            }
        }
        tasks
    }

    /// The 16 runs: each fault in turn, and under it each strategy.
    pub fn presets() -> impl Iterator<Item = Self> {
        Fault::presets()
            .into_iter()
            .flat_map(|fault| Strategy::presets().map(|strategy| Self::new(strategy, fault.clone())))
    }
}
