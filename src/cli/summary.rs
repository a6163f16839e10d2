//! `retryscope summary` prints a table of runs, with a column for each strategy and a row for each fault.
//!
//! Every cell is a copy of one run, the *template*, with another strategy and fault. For example, `summary mine.json`
//! takes that file as the template, so all cells have its task, its contract and its circumstances. If the file's own
//! strategy or fault is not among the selected ones, it gets an extra column or row.

use std::fmt::Display;

use retryscope_core::judgement::caveat;
use retryscope_core::model::spec::RunSpec;
use retryscope_core::model::{Contract, Text};
use retryscope_core::report;
use retryscope_core::sim::key_reuse_under;
use retryscope_core::trace::Trace;

use super::output::{Failure, warn};
use super::values::{SetOptions, SummaryFormat};

/// The longest summary in JSON. A summary of all presets under all faults is below 1 MiB.
const SUMMARY_BYTES_MAX: usize = 64 << 20;

/// How the column for the older strategy `pinned-intent-key` runs. No other column depends on this choice.
#[derive(Clone, Copy)]
enum PinnedIntentKey {
    /// It sends the same key on every attempt, but saves nothing.
    WithoutRecord,
    /// It saves its key and arguments, as `pinned-key` does.
    WithRecord,
}

/// The summary if the user chose no run. Its first cell is the template, so there is no extra column or row.
pub(super) fn render_default(
    selected: &SetOptions,
    contract: Option<Contract>,
    format: SummaryFormat,
) -> Result<String, Failure> {
    let first_cell = RunSpec::from_command_line(selected.first_scenario(contract));
    render_table(selected, &first_cell, PinnedIntentKey::WithoutRecord, format)
}

/// The summary for a template that the user chose. `selected` holds the options `--strategies` and `--faults`.
pub(super) fn render(selected: &SetOptions, template: &RunSpec, format: SummaryFormat) -> Result<String, Failure> {
    // Without circumstances, a hashed key or a record, these are the article's runs, whose pinned key has no record.
    let pinned_intent_key =
        if template.is_bare_scenario() { PinnedIntentKey::WithoutRecord } else { PinnedIntentKey::WithRecord };
    render_table(selected, template, pinned_intent_key, format)
}

fn render_table(
    selected: &SetOptions,
    template: &RunSpec,
    pinned_intent_key: PinnedIntentKey,
    format: SummaryFormat,
) -> Result<String, Failure> {
    let columns = column_specs(selected, template, pinned_intent_key);
    let runs = simulate_cells(selected, template, &columns)?;
    for run in &runs {
        if let Some(warning) = caveat::warning(run) {
            warn(&format!("{}: {warning}", run.title()));
        }
    }

    // Besides the table, a summary says how the service responds if a key is reused with another amount.
    let key_reuse = key_reuse_under(&template.settings().contract);
    Ok(match format {
        SummaryFormat::Text => report::summary::text(&runs, &key_reuse),
        SummaryFormat::Json => report::json::summary_within(&runs, &key_reuse, SUMMARY_BYTES_MAX).ok_or_else(|| {
            format!(
                "--format json: the summary is larger than the limit of {} MiB, because each charge repeats the task's \
                 arguments; shorten them, lower maxAttempts, or select fewer --faults",
                SUMMARY_BYTES_MAX >> 20
            )
        })?,
        SummaryFormat::Markdown => report::markdown::summary(&runs, &key_reuse),
    })
}

/// The runs of a summary, row by row. Each fault has a row, and each strategy a column.
fn simulate_cells(selected: &SetOptions, template: &RunSpec, columns: &[RunSpec]) -> Result<Vec<Trace>, String> {
    let mut faults = selected.faults();
    if !faults.contains(&template.base_scenario().fault) {
        faults.push(template.base_scenario().fault.clone());
    }

    let mut runs = Vec::new();
    for fault in &faults {
        for column in columns {
            let spec = column.with_fault(fault.clone());
            let cell_error =
                |error: &dyn Display| format!("{} under {}: {error}", spec.base_scenario().strategy.name, fault.name);
            // A circumstance that is valid with the file's strategy may be invalid with this column's.
            let has_circumstances = !spec.circumstances().is_empty();
            if has_circumstances {
                spec.check().map_err(|errors| cell_error(&errors))?;
            }
            runs.push(spec.simulate().map_err(|error| cell_error(&error))?);
        }
    }
    Ok(runs)
}

/// One run for each column: the template with each selected strategy. If the template's own strategy was not selected,
/// the template itself is the last column.
fn column_specs(selected: &SetOptions, template: &RunSpec, pinned_intent_key: PinnedIntentKey) -> Vec<RunSpec> {
    // The file's name, description and expected results only apply to its own run.
    let template = template.edited(|scenario| {
        scenario.name = Text::new("");
        scenario.about = None;
        scenario.expect = None;
    });

    let mut columns: Vec<RunSpec> = selected
        .strategies()
        .iter()
        .map(|strategy| match pinned_intent_key {
            PinnedIntentKey::WithoutRecord => template.with_strategy(strategy),
            PinnedIntentKey::WithRecord => template.with_strategy_adding_record(strategy),
        })
        .collect();
    let is_own_strategy_selected =
        columns.iter().any(|column| column.base_scenario().strategy == template.base_scenario().strategy);
    if !is_own_strategy_selected {
        columns.push(template);
    }
    columns
}
