//! Events refer to keys and arguments by small ids, so that they are cheap to copy. A screen or a report needs the
//! real values, which this file looks up. For example, a `Key::Intent` becomes `task-42:create_charge:d92921d3b53e`.
//!
//! A real client's keys, arguments and settings are not known in advance, so its trace learns them.

use std::sync::OnceLock;

use super::world::Charge;
use super::{IdTables, Key, KeyId, Recorder, Trace};
use crate::model::contract::PriorCharge;
use crate::model::participants::NamedArgs;
use crate::model::task::Args;
use crate::model::{AgentId, ArgsId, Fault, Strategy, Text};

impl Trace {
    pub(super) fn id_tables(&self) -> &IdTables {
        self.id_tables.get_or_init(|| IdTables {
            args: self.spec.argument_sets(),
            task_by_agent: self.spec.participants().agents().map(|agent| agent.task).collect(),
        })
    }

    /// The idempotency key as it is sent to the service.
    pub fn key_text(&self, key: Key) -> String {
        match key {
            Key::Intent(args) => self.id_tables().args[args.index()].key().to_owned(),
            Key::Attempt(agent, n) => format!("{}-retry{n}", self.generated_key_prefix(agent)),
            Key::Run(agent, generation) => format!("{}-run{generation}", self.generated_key_prefix(agent)),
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

    /// The arguments with this id.
    pub fn args(&self, args: ArgsId) -> &Args {
        &self.id_tables().args[args.index()].args
    }

    /// The arguments of a charge. Those of a pre-existing charge come from the contract.
    pub fn args_of(&self, charge: &Charge) -> &Args {
        let is_pre_existing = charge.task.is_none();
        // Pre-existing charges have the first ids, in the order of the contract's list.
        match self.scenario().contract.ledger.get(charge.id.index()) {
            Some(PriorCharge(args)) if is_pre_existing => args,
            _ => self.args(charge.args),
        }
    }

    /// The number of registered argument sets.
    pub fn args_known(&self) -> u32 {
        u32::try_from(self.id_tables().args.len()).unwrap_or(u32::MAX)
    }

    /// The idempotency keys sent by real clients, or the hashed keys of a simulated run, indexed by their id.
    pub fn given_keys(&self) -> &[Text] {
        &self.given_keys
    }

    /// Replaces the scenario's fault without changing any event.
    pub fn set_fault(&mut self, fault: Fault) {
        self.spec.change_scenario(|scenario| scenario.fault = fault);
    }

    /// Replaces the scenario's strategy, for example with one inferred from observations.
    pub fn set_strategy(&mut self, strategy: Strategy) {
        self.spec.change_scenario(|scenario| scenario.strategy = strategy);
    }

    /// Registers a real client's arguments under the next id.
    pub fn learn_args(&mut self, args: Args) -> ArgsId {
        let args_count = self.args_known();
        let id = ArgsId(args_count);
        let task_and_tool = (self.scenario().task.id.clone(), self.scenario().task.tool.clone());
        let tables = self.id_tables.get_mut().expect("counting the arguments has built the id tables");
        tables.args.push(NamedArgs::new(args, task_and_tool));
        id
    }

    /// Registers a real client's idempotency key under the next id.
    ///
    /// For example, the first key that a client sends is `order-7`. [`Trace::learn_key`] stores that text and returns
    /// `KeyId(0)`, by which the events then refer to the key.
    pub fn learn_key(&mut self, key: Text) -> KeyId {
        self.given_keys.push(key);
        KeyId(u32::try_from(self.given_keys.len() - 1).unwrap_or(u32::MAX))
    }

    /// Appends everything new in `other`, which must be a later state of the same run. Of the scenario, only the fault
    /// is copied, because nothing else changes while a client runs.
    pub fn catch_up(&mut self, other: &Self) {
        if self.observed != other.observed {
            self.observed.clone_from(&other.observed);
            // The cached timeline depends on what was observed, so discard it.
            self.timeline = OnceLock::new();
        }
        self.given_keys.extend_from_slice(&other.given_keys[self.given_keys.len()..]);
        for named in &other.id_tables().args[self.args_known() as usize..] {
            self.learn_args(named.args.clone());
        }
        for event in &other.log.events[self.log.events.len()..] {
            self.record(*event);
        }
        if self.scenario().fault != other.scenario().fault {
            self.set_fault(other.scenario().fault.clone());
        }
    }
}
