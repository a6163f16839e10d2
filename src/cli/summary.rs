//! `retryscope summary` prints a table of runs, with a column for each strategy and a row for each fault.
//!
//! Every cell is a copy of one run, the *template*, with another strategy and fault. For example, `summary mine.json`
//! takes that file as the template, so all cells have its task, its contract and its circumstances. If the file's own
//! strategy or fault is not among the selected ones, it gets an extra column or row.

use std::fmt::Display;

use retryscope_core::internal::caveat;
use retryscope_core::internal::spec::RunSpec;
use retryscope_core::model::{Contract, Strategy, Text};
use retryscope_core::sim::key_reuse_under;
use retryscope_core::trace::Trace;
use retryscope_outside::internal::summary_json;

use super::output::{Failure, warn};
use super::values::{SetOptions, SummaryFormat};
use crate::report;

/// The longest summary in JSON. A summary of all presets under all faults is below 1 MiB.
const SUMMARY_BYTES_MAX: usize = 64 << 20;

pub(super) fn render(selected: &SetOptions, template: &RunSpec, format: SummaryFormat) -> Result<String, Failure> {
    let runs = simulate_cells(selected, template)?;
    for run in &runs {
        // Warn if the simulation ended before a delayed request arrived that could change the result.
        if let Some(late) = caveat::late_request(run) {
            warn(&format!("{}: {}", run.title(), late.sentences().join(" ")));
        }
    }

    // Besides the table, a summary says how the service responds if a key is reused with another amount.
    let key_reuse = key_reuse_under(&template.settings().contract);
    Ok(match format {
        SummaryFormat::Text => report::summary::text(&runs, &key_reuse),
        SummaryFormat::Json => summary_json(&runs, &key_reuse, SUMMARY_BYTES_MAX).ok_or_else(|| {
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
fn simulate_cells(selected: &SetOptions, template: &RunSpec) -> Result<Vec<Trace>, String> {
    let columns = column_specs(selected, template);
    let mut faults = selected.faults();
    if !faults.contains(&template.base_scenario().fault) {
        faults.push(template.base_scenario().fault.clone());
    }

    let mut runs = Vec::new();
    for fault in &faults {
        for column in &columns {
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
fn column_specs(selected: &SetOptions, template: &RunSpec) -> Vec<RunSpec> {
    // The file's name, description and expected results only apply to its own run.
    let template = template.edited(|parts| {
        parts.base_scenario.name = Text::new("");
        parts.base_scenario.about = None;
        parts.base_scenario.expect = None;
    });

    let mut columns: Vec<RunSpec> =
        selected.strategies().iter().map(|strategy| column_spec(&template, strategy)).collect();
    let template_has_column = columns.iter().any(|column| column.policy() == template.policy());
    if !template_has_column {
        columns.push(template);
    }
    columns
}

/// The template with another preset strategy.
///
/// A *bare scenario* has no circumstance, and no hashed or pinned key. If the template is bare, the strategy
/// `pinned-intent-key` runs without a record, as in earlier releases. Otherwise it gets a record, like `pinned-key`.
/// All other strategies are the same in both cases.
fn column_spec(template: &RunSpec, strategy: &Strategy) -> RunSpec {
    if template.is_bare_scenario() {
        template.with_strategy_and_its_key(strategy)
    } else {
        template.with_strategy_adding_record(strategy)
    }
}

/// The template if the user gave no file. It is a cell of the first row, so it adds no extra column or row.
///
/// A bare cell is preferred, so that the order of `--strategies` does not change the results. For example, with
/// `--strategies hashed-key,pinned-intent-key`, the second cell is the template. The first is not bare, and would give
/// `pinned-intent-key` a record.
pub(super) fn default_template(selected: &SetOptions, contract: Option<Contract>) -> RunSpec {
    let first_cell = RunSpec::from_command_line(selected.first_scenario(contract));
    for strategy in selected.strategies() {
        let cell = first_cell.with_strategy_and_its_key(&strategy);
        if cell.is_bare_scenario() {
            return cell;
        }
    }
    // No cell is bare, so `pinned-intent-key` is not selected, and any cell will do.
    first_cell
}
