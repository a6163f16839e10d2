//! Events refer to keys and arguments by small ids, so that they are cheap to copy. A screen or a report needs the
//! real values, which this file looks up. For example, a `Key::Intent` becomes `task-42:create_charge:d92921d3b53e`.

use super::world::Charge;
use super::{IdTables, Key, Trace};
use crate::model::contract::PriorCharge;
use crate::model::task::Args;
use crate::model::{AgentId, ArgsId, Text};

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
}
