//! Finds the *unintended* arguments of a call: those that differ from its task's in more than [wording](super).
//!
//! For example, a request for $25 is lost, and the retry asks for $99.99. The task then has one charge, but the report
//! "completed" is a false success.

use std::collections::BTreeSet;

use super::{drift_changes_operation, model_changes_operation};
use crate::model::task::Args;
use crate::model::{AgentId, Scenario};

impl Scenario {
    /// The names of the unintended arguments, if this agent sends `sent`.
    pub(crate) fn unintended_arguments<'a>(&'a self, agent: AgentId, sent: &'a Args) -> Vec<&'a str> {
        let (task, strategy, _) = self.agent_settings(agent.index());
        if *sent == task.args {
            return Vec::new();
        }

        // Workers that share a record also send each other's arguments, so look at every agent's drift.
        let drifts = || self.strategies().filter_map(|strategy| strategy.drift.as_ref());
        let changes_operation = |name: &str| match sent.map().get(name) {
            Some(value) if drifts().any(|drift| drift.args.get(name) == Some(value)) => {
                drift_changes_operation(task, strategy.key.listed_material(), name, value)
            }
            value => model_changes_operation(task, name, value),
        };
        let names: BTreeSet<&str> = task.args.map().keys().chain(sent.map().keys()).map(String::as_str).collect();
        names.into_iter().filter(|name| changes_operation(name)).collect()
    }
}
