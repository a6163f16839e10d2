//! The report that the stdio proxy prints when it exits.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use retryscope_core::model::number::counted;
use retryscope_core::sim::live::Live;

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

fn table(simulator: &Live) -> String {
    if simulator.calls() == 0 {
        return "No tool call was intercepted. Read-only tools are skipped unless --match names them.\n".to_owned();
    }
    if simulator.charges().is_empty() {
        return format!("Intercepted {}, and observed no execution.\n", counted(simulator.calls(), "call"));
    }

    // The ledger calls every effect a charge. Here, each is one execution of a tool. Collect them in reverse, so that
    // the map keeps each task's first.
    let first_id_by_task: BTreeMap<_, _> =
        simulator.charges().iter().rev().map(|entry| (entry.task.index(), entry.charge)).collect();
    let executions_by_task = simulator.charged_each();
    let tool = simulator.trace().scenario().task.effect();
    let mut table = "Executions, by tool and arguments:\n".to_owned();
    for (task, first_id) in &first_id_by_task {
        let times = executions_by_task[*task];
        let call =
            simulator.charge(*first_id).map(|charge| tool.argument_texts(&charge.args).join(" ")).unwrap_or_default();
        _ = writeln!(table, "{} {times:>3}  {call}", if times > 1 { "!" } else { " " });
    }

    let duplicates = executions_by_task.iter().filter(|times| **times > 1).count();
    // If the lab cannot be sure that it saw every effect, the number is a lower bound.
    let at_least = if simulator.trace().knows_ledger() { "" } else { "at least " };
    _ = writeln!(table, "Executed more than once: {at_least}{duplicates} of {}", first_id_by_task.len());
    table
}
