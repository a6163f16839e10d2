//! The numbers that stand for a run's agents, tasks and sets of arguments.

use serde::{Deserialize, Serialize};

/// An agent's index in the scenario, from 0.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct AgentId(pub(crate) u8);

impl AgentId {
    /// Lists agents for display: `agents 1, 3`.
    pub fn named(agents: &[Self]) -> String {
        let numbers: Vec<String> = agents.iter().map(|agent| (agent.index() + 1).to_string()).collect();
        match numbers.as_slice() {
            [] => String::new(),
            [only] => format!("agent {only}"),
            several => format!("agents {}", several.join(", ")),
        }
    }
}

impl std::fmt::Display for AgentId {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "agent {}", self.index() + 1)
    }
}

/// A task's index, from 0, in order of first appearance.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct TaskId(pub(crate) u32);

impl TaskId {
    /// The task with this index, for traces built outside the simulator.
    pub const fn from_index(index: u32) -> Self {
        Self(index)
    }
}

/// The index of a task's set of arguments, from 0. Another task, or a retry with other arguments, has another id.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(transparent)]
pub struct ArgsId(pub(crate) u32);

/// Implements `index()` for id types.
macro_rules! impl_index_method {
    ($($id:ident)+) => {
        $(impl $id {
            /// The index, from 0.
            pub const fn index(self) -> usize {
                self.0 as usize
            }
        })+
    };
}

impl_index_method!(AgentId TaskId ArgsId);
pub(crate) use impl_index_method;
