//! Who plays in a scenario: agents, tasks and arguments, each under a small number.
//!
//! Worked out once before a run, so that the run compares numbers and no texts.

use std::sync::OnceLock;

use serde::{Deserialize, Serialize};

use super::number::place;
use super::strategy::Strategy;
use super::task::{Args, Name, Task};
use super::time::Time;
use super::{Scenario, key};

/// The number of an agent, from 0: the order of the scenario.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub struct AgentId(pub(crate) u8);

impl AgentId {
    /// Several in one word and their numbers: `agents 1, 3`.
    pub fn named(agents: &[Self]) -> String {
        let [first, others @ ..] = agents else { return String::new() };
        let others = others.iter().map(|agent| format!(", {}", agent.index() + 1));
        let plural = if agents.len() > 1 { "s" } else { "" };
        format!("agent{plural} {}{}", first.index() + 1, others.collect::<String>())
    }
}

impl std::fmt::Display for AgentId {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "agent {}", self.index() + 1)
    }
}

/// The number of a task, from 0: the order in which agents name it, or ask for it from outside.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub struct TaskId(pub(crate) u32);

/// The number of a task's arguments, from 0, as first meant or drifted.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(transparent)]
pub struct ArgsId(pub(crate) u32);

/// A scenario made ready to be run under many fault plans and seeds: what depends on neither is worked out.
#[derive(Clone, Debug)]
pub struct Participants<'a> {
    pub scenario: &'a Scenario,
    first_agent: AgentSpec<'a>,
    /// None where one agent does one task with the same arguments throughout, and no charge stood before.
    more: Option<Box<More<'a>>>,
}

#[derive(Clone, Debug)]
struct More<'a> {
    others: Vec<AgentSpec<'a>>,
    classes: ArgsClasses,
    /// Which of the charges that stood before look like which arguments: the number of [`ArgsClass::look_alike`].
    priors: Vec<Option<u32>>,
}

#[derive(Clone, Copy, Debug)]
pub struct AgentSpec<'a> {
    pub strategy: &'a Strategy,
    pub starts_at: Time,
    pub task: TaskId,
    pub args: ArgsId,
    /// With which arguments once they have drifted; the same where they don't.
    pub drifted: ArgsId,
}

/// How a service tells arguments apart: numbers that are the same where the arguments are.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ArgsClass {
    /// The tool, the customer and the amount.
    pub look_alike: u32,
    /// The tool and all arguments: the fingerprint.
    pub fingerprint: u32,
}

/// The classes of all arguments of a run, by their numbers; none where all are the same.
#[derive(Clone, Debug, Default)]
pub struct ArgsClasses {
    classes: Vec<ArgsClass>,
    /// Whose the arguments are that look like this, where that matters.
    customers: Vec<u32>,
}

impl ArgsClasses {
    const ALL_ALIKE: &Self = &Self { classes: Vec::new(), customers: Vec::new() };

    /// How a service tells these arguments apart from others.
    #[inline]
    pub fn of(&self, args: ArgsId) -> ArgsClass {
        self.classes.get(args.index()).copied().unwrap_or_default()
    }

    /// Takes up arguments from outside, next after all that are known.
    pub fn learn(&mut self, class: ArgsClass) {
        self.classes.push(class);
    }

    /// Takes up whose the arguments are that look like this, where that is new.
    pub fn learn_customer(&mut self, look_alike: u32, customer: u32) {
        if look_alike as usize == self.customers.len() {
            self.customers.push(customer);
        }
    }

    /// Whose the arguments are that look like this.
    pub fn customer(&self, look_alike: u32) -> Option<u32> {
        self.customers.get(look_alike as usize).copied()
    }
}

/// The place that an id of ours stands for.
macro_rules! index {
    ($($id:ident)+) => {
        $(impl $id {
            /// Its place in the list, counted from 0.
            pub const fn index(self) -> usize {
                self.0 as usize
            }
        })+
    };
}

index!(AgentId TaskId ArgsId);
pub(crate) use index;

impl<'a> Participants<'a> {
    /// Agents beyond [`Scenario::AGENTS_MAX`], which [`Scenario::check`] refuses, don't play.
    #[inline]
    pub fn new(scenario: &'a Scenario) -> Self {
        if !scenario.others.is_empty() || scenario.strategy.drift.is_some() || !scenario.contract.ledger.is_empty() {
            return Self::numbered(scenario);
        }
        let first_agent = AgentSpec {
            strategy: &scenario.strategy,
            starts_at: Time::ZERO,
            task: TaskId(0),
            args: ArgsId(0),
            drifted: ArgsId(0),
        };
        Self { scenario, first_agent, more: None }
    }

    #[cold]
    fn numbered(scenario: &'a Scenario) -> Self {
        let Numbered { tasks, args, mut agents } = Numbered::of(scenario);
        let first_agent = agents.remove(0);
        let class = |(task, own): &(TaskId, Args)| {
            let task = tasks[task.index()];
            // A refund is no charge, whatever is in it.
            let first = |same: &dyn Fn(&Args) -> bool| {
                let is_same = |(of, other): &(TaskId, Args)| tasks[of.index()].tool == task.tool && same(other);
                args.iter().position(is_same).map_or(0, number)
            };
            let looks = task.effect().alike(own);
            let look_alike = first(&|other| task.effect().alike(other) == looks);
            ArgsClass { look_alike, fingerprint: first(&|other| other == own) }
        };
        let classes = ArgsClasses { classes: args.iter().map(class).collect(), customers: Vec::new() };
        let like = |prior: &super::contract::Prior| {
            let like = |(task, own): &(TaskId, Args)| prior.looks_like(own, tasks[task.index()].effect());
            args.iter().position(like).map(number)
        };
        let priors = scenario.contract.ledger.iter().map(like).collect();
        Self { scenario, first_agent, more: Some(Box::new(More { others: agents, classes, priors })) }
    }

    #[inline]
    pub fn agents(&self) -> impl Iterator<Item = &AgentSpec<'a>> {
        std::iter::once(&self.first_agent).chain(self.others())
    }

    /// The agents beside the first.
    #[inline]
    pub fn others(&self) -> &[AgentSpec<'a>] {
        self.more.as_ref().map_or(&[], |more| &more.others)
    }

    #[inline]
    pub fn spec(&self, agent: AgentId) -> &AgentSpec<'a> {
        match agent.index() {
            0 => &self.first_agent,
            n => &self.others()[n - 1],
        }
    }

    #[inline]
    pub fn classes(&self) -> &ArgsClasses {
        self.more.as_ref().map_or(ArgsClasses::ALL_ALIKE, |more| &more.classes)
    }

    /// What each of the charges that stood before looks like.
    #[inline]
    pub fn priors(&self) -> &[Option<u32>] {
        self.more.as_ref().map_or(&[], |more| &more.priors)
    }
}

/// All that has a number, each in the order of these.
struct Numbered<'a> {
    tasks: Vec<&'a Task>,
    args: Vec<(TaskId, Args)>,
    agents: Vec<AgentSpec<'a>>,
}

impl<'a> Numbered<'a> {
    fn of(scenario: &'a Scenario) -> Self {
        let mut all = Self { tasks: Vec::new(), args: Vec::new(), agents: Vec::new() };
        for (task, strategy, starts_at) in scenario.players().take(Scenario::AGENTS_MAX) {
            let task_id = TaskId(number(place(&mut all.tasks, |known| known.id == task.id, || task)));
            let mut numbered = |of: Args| {
                let known = |(task, known): &(TaskId, Args)| *task == task_id && *known == of;
                ArgsId(number(place(&mut all.args, known, || (task_id, of.clone()))))
            };
            let args = numbered(task.args.clone());
            let patched = strategy.drift.as_ref().and_then(|drift| task.args.patched(&drift.args).ok());
            let drifted = patched.map_or(args, &mut numbered);
            all.agents.push(AgentSpec { strategy, starts_at: Time::ZERO + starts_at, task: task_id, args, drifted });
        }
        all
    }
}

/// Arguments, and the intent key that is made of them when it is first asked for.
#[derive(Clone, Debug)]
pub struct NamedArgs {
    pub args: Args,
    /// The task that they belong to: its id and its tool.
    of: (Name, Name),
    key: OnceLock<String>,
}

impl NamedArgs {
    pub const fn new(args: Args, task: (Name, Name)) -> Self {
        Self { args, of: task, key: OnceLock::new() }
    }

    pub fn key(&self) -> &str {
        self.key.get_or_init(|| key::intent_key(&self.of.0, &self.of.1, &self.args.to_value()))
    }
}

/// The arguments of a scenario, in the order of their numbers.
pub fn arguments(scenario: &Scenario) -> Vec<NamedArgs> {
    let Numbered { tasks, args, .. } = Numbered::of(scenario);
    let named = |(task, args): (TaskId, Args)| {
        let task = tasks[task.index()];
        NamedArgs::new(args, (task.id.clone(), task.tool.clone()))
    };
    args.into_iter().map(named).collect()
}

/// There are at most twice as many as agents.
fn number(n: usize) -> u32 {
    u32::try_from(n).unwrap_or(u32::MAX)
}
