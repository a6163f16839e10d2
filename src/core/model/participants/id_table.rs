//! Assigns the ids of a scenario's tasks and arguments, in order of first appearance.
//!
//! For example, two workers that both run `invoice-7` share `TaskId(0)` and `ArgsId(0)`. If a strategy's `drift`
//! changes the description in a retry, the changed arguments get `ArgsId(1)`. Each set also gets an [`ArgsClass`].

use serde_json::{Map, Value};

use super::{AgentSpec, ArgsId, NamedArgs, TaskId};
use crate::model::contract::PriorCharge;
use crate::model::number::find_or_push;
use crate::model::task::{Args, Task};
use crate::model::{Scenario, Time};

/// Tasks, arguments and agents, each indexed by id.
pub(in crate::model) struct IdTable<'a> {
    tasks: Vec<&'a Task>,
    pub(in crate::model) args: Vec<(TaskId, Args)>,
    pub(super) agents: Vec<AgentSpec<'a>>,
}

impl<'a> IdTable<'a> {
    pub(in crate::model) fn from_scenario(scenario: &'a Scenario) -> Self {
        let mut table = Self { tasks: Vec::new(), args: Vec::new(), agents: Vec::new() };
        for (task, strategy, starts_at) in scenario.all_agent_settings().take(Scenario::AGENTS_MAX) {
            // Agents with the same operation ID share a `TaskId`.
            let task_index = find_or_push(&mut table.tasks, |known| known.id == task.id, || task);
            let task_id = TaskId(to_id(task_index));

            let args = table.intern_args(task_id, task.args.clone());
            let patched = strategy.drift.as_ref().and_then(|drift| task.args.patched(&drift.args).ok());
            let drifted = match patched {
                Some(patched) => table.intern_args(task_id, patched),
                None => args,
            };
            table.agents.push(AgentSpec { strategy, starts_at: Time::ZERO + starts_at, task: task_id, args, drifted });
        }
        table
    }

    /// The id of a task's arguments. Adds them to the table if they are not in it yet.
    fn intern_args(&mut self, task: TaskId, args: Args) -> ArgsId {
        let entry = (task, args);
        if let Some(index) = self.args.iter().position(|known| *known == entry) {
            return ArgsId(to_id(index));
        }
        self.args.push(entry);
        ArgsId(to_id(self.args.len() - 1))
    }

    /// The look-alike id and the fingerprint of a task's arguments. Each is the lowest [`ArgsId`] that matches.
    pub(super) fn class_of(&self, task: TaskId, args: &Args) -> ArgsClass {
        let task = self.tasks[task.index()];
        let effect = task.effect();
        let lookup_fields = effect.alike(args);

        // Different tools never match: a refund is not a charge, even with the same arguments.
        let look_alike = self.first_id(|other_task, other_args| {
            other_task.tool == task.tool && effect.alike(other_args) == lookup_fields
        });
        let fingerprint = self.first_id(|other_task, other_args| other_task.tool == task.tool && other_args == args);
        // Both searches succeed, because `args` is in the table and matches itself.
        ArgsClass { look_alike: look_alike.unwrap_or(0), fingerprint: fingerprint.unwrap_or(0) }
    }

    /// The look-alike id of a pre-existing charge, if it looks like any task's.
    pub(super) fn look_alike_of(&self, prior: &PriorCharge) -> Option<u32> {
        self.first_id(|task, args| prior.looks_like(args, task.effect()))
    }

    /// The lowest [`ArgsId`] whose task and arguments match, as a number.
    fn first_id(&self, is_match: impl Fn(&Task, &Args) -> bool) -> Option<u32> {
        self.args.iter().position(|(task, args)| is_match(self.tasks[task.index()], args)).map(to_id)
    }

    /// The id of the arguments `base` with `patch` applied. It is `base` itself if the result would be invalid.
    pub(super) fn intern_patched(&mut self, base: ArgsId, patch: &Map<String, Value>) -> ArgsId {
        let (task, args) = &self.args[base.index()];
        match args.patched(patch) {
            Ok(patched) => self.intern_args(*task, patched),
            Err(_) => base,
        }
    }

    pub(super) fn into_named_args(self) -> Vec<NamedArgs> {
        let named = |(task, args): (TaskId, Args)| {
            let task = self.tasks[task.index()];
            NamedArgs::new(args, (task.id.clone(), task.tool.clone()))
        };
        self.args.into_iter().map(named).collect()
    }
}

/// Converts an index to an id. It always fits, because each agent needs only a few ids.
fn to_id(index: usize) -> u32 {
    u32::try_from(index).unwrap_or(u32::MAX)
}

/// Two numbers by which one set of arguments is compared with another.
///
/// For example, a lookup compares only the customer and the amount, so it cannot tell the first two rows apart:
///
/// | [`ArgsId`] | Arguments | `look_alike` | `fingerprint` |
/// |---|---|---|---|
/// | 0 | `acme`, $49.00, "March invoice" | 0 | 0 |
/// | 1 | `acme`, $49.00, "Bill for March" | 0 | 1 |
/// | 2 | `acme`, $99.00, "March invoice" | 2 | 2 |
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ArgsClass {
    /// The look-alike id. Equal if the arguments agree in the fields that a lookup compares.
    pub look_alike: u32,
    /// Equal if the tool and all arguments are equal.
    pub fingerprint: u32,
}

/// A table with the [`ArgsClass`] of each [`ArgsId`] in a run. Empty if all arguments are equal.
#[derive(Clone, Debug, Default)]
pub struct ArgsClasses {
    classes: Vec<ArgsClass>,
    /// Lets a real client in the lab ask for all charges of one customer. It maps each look-alike id to the id of
    /// its customer, and is empty if the client is simulated.
    customers: Vec<u32>,
}

impl ArgsClasses {
    pub(super) const ALL_ALIKE: &Self = &Self { classes: Vec::new(), customers: Vec::new() };

    /// The complete table of a simulated run, whose arguments are all known before it starts.
    pub(super) const fn known_in_advance(classes: Vec<ArgsClass>) -> Self {
        Self { classes, customers: Vec::new() }
    }

    /// The class of `args`.
    #[inline]
    pub fn of(&self, args: ArgsId) -> ArgsClass {
        self.classes.get(args.index()).copied().unwrap_or_default()
    }

    /// Registers the class of the next [`ArgsId`].
    ///
    /// In the lab, the table grows during the run, because a real client's arguments are known only when they arrive.
    pub fn learn(&mut self, class: ArgsClass) {
        self.classes.push(class);
    }

    /// Registers the customer of a new look-alike id. Does nothing if that id is already known. The caller
    /// numbers the customers itself, and must register new look-alike ids in numerical order.
    pub fn learn_customer(&mut self, look_alike: u32, customer: u32) {
        let is_next_id = look_alike as usize == self.customers.len();
        if is_next_id {
            self.customers.push(customer);
        }
    }

    /// The customer of a look-alike id.
    pub fn customer(&self, look_alike: u32) -> Option<u32> {
        self.customers.get(look_alike as usize).copied()
    }
}
