//! The text of the idempotency keys that are computed from a call's arguments.
//!
//! The simulator compares keys by their ids. A key's text is computed only on demand, as when a trace is shown.

use std::sync::OnceLock;

use crate::model::key;
use crate::model::task::{Args, Name};

/// A set of arguments, with the operation ID and the tool's name, from which idempotency keys are computed.
#[derive(Clone, Debug)]
pub struct NamedArgs {
    /// The arguments.
    pub args: Args,
    operation_id_and_tool: (Name, Name),
    key: OnceLock<String>,
}

impl NamedArgs {
    /// `task` holds the operation ID and the tool's name.
    pub const fn new(args: Args, task: (Name, Name)) -> Self {
        Self { args, operation_id_and_tool: task, key: OnceLock::new() }
    }

    /// The *intent key*, which is made of the operation ID, the tool and a hash of the arguments:
    /// `task-42:create_charge:d92921d3b53e`. It is computed on first use.
    pub fn key(&self) -> &str {
        let (operation_id, tool) = &self.operation_id_and_tool;
        self.key.get_or_init(|| key::intent_key(operation_id, tool, &self.args.to_value()))
    }

    /// The hashed key, which covers the tool and the arguments, but not the operation ID.
    pub(crate) fn hashed_key(&self) -> String {
        let (_, tool) = &self.operation_id_and_tool;
        let call = serde_json::json!({ "tool": &**tool, "args": self.args });
        key::fingerprint(key::canonical(&call).as_bytes())
    }
}
