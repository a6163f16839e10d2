//! Updates the trace of a real client, whose keys, arguments and settings are not known in advance.
//!
//! For example, the first key that a client sends is `order-7`. [`Trace::learn_key`] stores that text and returns
//! `KeyId(0)`, by which the events then refer to the key.

use std::sync::OnceLock;

use super::{KeyId, Recorder, Trace};
use crate::model::participants::NamedArgs;
use crate::model::task::Args;
use crate::model::{ArgsId, Fault, Strategy, Text};

impl Trace {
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
