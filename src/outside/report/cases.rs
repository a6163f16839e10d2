//! The output of `retryscope cases`.

use retryscope_core::model::Text;
use retryscope_core::trace::Trace;
use serde_json::{Value, json};

use super::json::{first_task_charges, pretty, task_json};

/// One paragraph per case.
pub fn text(cases: &[(&str, Trace)]) -> String {
    let paragraph = |(name, run): &(&str, Trace)| {
        let scenario = run.scenario();
        let about = scenario.about.as_ref().expect("every built-in case has a description");
        let what = &about.what;
        let sources = join(&about.sources, "\n  ");
        let kinds = join(&about.kinds, ", ");
        let outcome = run.worst();
        let charges = match run.task_results().as_slice() {
            [one] => format!("charges={}", one.charges),
            several => {
                let each = several.iter().map(|task| format!("{} charges={}", task.id, task.charges));
                each.collect::<Vec<_>>().join(", ")
            }
        };
        format!("{name}: {} ({kinds})\n  {what}\n  {outcome}, {charges}\n  {sources}\n", scenario.name)
    };
    cases.iter().map(paragraph).collect::<Vec<_>>().join("\n")
}

fn join(texts: &[Text], between: &str) -> String {
    texts.iter().map(Text::as_str).collect::<Vec<_>>().join(between)
}

/// One object per case.
pub fn json(cases: &[(&str, Trace)]) -> String {
    let form = |(case, run): &(&str, Trace)| {
        let tasks: Vec<Value> = run.task_results().iter().map(task_json).collect();
        let outcome = run.worst().name();
        let charges = first_task_charges(run);
        json!({ "case": case, "outcome": outcome, "charges": charges, "tasks": tasks, "scenario": run.scenario() })
    };
    pretty(&cases.iter().map(form).collect::<Vec<_>>())
}
