//! How often did an MCP server execute each tool call? The lab's stdio proxy prints this report when it exits.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use retryscope_core::model::number::counted;
use retryscope_core::sim::live::LiveSimulator;

use crate::lab::engine::Engine;

/// The run's warnings, then the number of executions of each task. Duplicates are marked with `!`.
pub fn executions(engine: &Engine) -> String {
    engine.inspect(|simulator, _| {
        let mut report = String::new();
        for warning in simulator.trace().observed().into_iter().flat_map(|observed| &observed.notes) {
            _ = writeln!(report, "Warning: {warning}");
        }
        report + &table(simulator)
    })
}

fn table(simulator: &LiveSimulator) -> String {
    if simulator.calls() == 0 {
        return "No tool call was intercepted. Read-only tools are skipped unless --match names them.\n".to_owned();
    }
    if simulator.charges().is_empty() {
        return format!("Intercepted {}, and observed no execution.\n", counted(simulator.calls(), "call"));
    }

    // Each execution of a tool is one charge in the ledger. A task's row shows the arguments of its first execution.
    let mut first_charge_by_task = BTreeMap::new();
    for entry in simulator.charges() {
        first_charge_by_task.entry(entry.task.index()).or_insert(entry.charge);
    }

    let executions_by_task = simulator.charged_each();
    let wording = simulator.trace().scenario().task.effect();
    let mut table = "Executions, by tool and arguments:\n".to_owned();
    for (task, charge_id) in &first_charge_by_task {
        let times = executions_by_task[*task];
        let charge = simulator.charge(*charge_id);
        let tool_and_arguments = charge.map_or_default(|charge| wording.argument_texts(&charge.args).join(" "));
        _ = writeln!(table, "{} {times:>3}  {tool_and_arguments}", if times > 1 { "!" } else { " " });
    }

    let duplicates = executions_by_task.iter().filter(|times| **times > 1).count();
    // If the lab cannot be sure that it saw every effect, the number is a lower bound.
    let at_least = if simulator.trace().knows_ledger() { "" } else { "at least " };
    _ = writeln!(table, "Executed more than once: {at_least}{duplicates} of {}", first_charge_by_task.len());
    table
}
