//! Says which agents a change is for, if a file gives its agents different policies.
//!
//! For example, agent 1 pins its key and agent 2 sends none. The step then starts with "In agent 2, pin the key".

use crate::model::spec::RunSpec;
use crate::model::{AgentId, Strategy};

/// Whether the file gives an agent another policy than the first agent's. A strategy's name does not count.
pub(super) fn have_different_policies(run: &RunSpec) -> bool {
    let file = run.base_scenario();
    file.strategies().any(|own| Strategy { name: file.strategy.name.clone(), ..own.clone() } != file.strategy)
}

/// The agents whose policy has changed, such as `agent 2` or `every agent`. `None` if there are none.
pub(super) fn changed(before: &RunSpec, after: &RunSpec) -> Option<String> {
    let has_changed = |agent: &AgentId| before.strategy_of(*agent) != after.strategy_of(*agent);
    let names: Vec<String> = before.agent_ids().filter(has_changed).map(|agent| agent.to_string()).collect();

    if names.len() == before.agent_ids().count() {
        Some("every agent".to_owned())
    } else {
        (!names.is_empty()).then(|| names.join(" and "))
    }
}

/// The step as an instruction for these `agents`.
pub(super) fn address(agents: &str, step: &str) -> String {
    let mut letters = step.chars();
    let initial = letters.next().unwrap_or_default().to_lowercase();
    format!("In {agents}, {initial}{}", letters.as_str())
}
