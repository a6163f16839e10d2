//! `retryscope summary` prints a table of runs, with a column for each strategy and a row for each fault.
//!
//! Every cell is a copy of one *base* run, with another strategy and fault. For example, `summary mine.json` takes that
//! file as the base, so all cells have its task, its contract and its circumstances. If the file's own strategy or
//! fault is not among the selected ones, it gets an extra column or row.
//!
//! A base is a *bare scenario* if it uses only the features of earlier releases. A circumstance is a newer feature,
//! and so are the keys of `hashed-key` and `pinned-key`. This matters to one column, that of `pinned-intent-key`:
//!
//! | The base | `pinned-intent-key` runs | Reason |
//! |---|---|---|
//! | Is a bare scenario | Without a record | The summary must stay as earlier releases printed it. |
//! | Uses a newer feature | With a record, like `pinned-key` | A feature such as a rewording needs the record. |

use std::fmt::Display;

use retryscope_core::internal::caveat;
use retryscope_core::internal::spec::RunSpec;
use retryscope_core::model::{Contract, Text};
use retryscope_core::sim::key_reuse_under;
use retryscope_core::trace::Trace;
use retryscope_outside::internal::summary_json;

use super::output::{Failure, warn};
use super::values::{SetOptions, SummaryFormat};
use crate::report;

/// The longest summary in JSON. A summary of all presets under all faults is below 1 MiB.
const SUMMARY_BYTES_MAX: usize = 64 << 20;

pub(super) fn render(selected: &SetOptions, base: &RunSpec, format: SummaryFormat) -> Result<String, Failure> {
    let runs = simulate_cells(selected, base)?;
    for run in &runs {
        // Warn if the simulation ended before a delayed request arrived that could change the result.
        if let Some(late) = caveat::late_request(run) {
            warn(&format!("{}: {}", run.title(), late.sentences().join(" ")));
        }
    }

    // The summary also says what the service does if a key is reused with another amount.
    let key_reuse = key_reuse_under(&base.settings().contract);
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
fn simulate_cells(selected: &SetOptions, base: &RunSpec) -> Result<Vec<Trace>, String> {
    let columns = column_specs(selected, base);
    let mut faults = selected.faults();
    if !faults.contains(&base.base_scenario().fault) {
        faults.push(base.base_scenario().fault.clone());
    }

    let mut runs = Vec::new();
    for fault in &faults {
        for column in &columns {
            let spec = column.with_fault(fault.clone());
            let cell_error =
                |error: &dyn Display| format!("{} under {}: {error}", spec.base_scenario().strategy.name, fault.name);
            // A circumstance that is valid with the file's own strategy may be invalid with this column's.
            let has_circumstances = !spec.circumstances().is_empty();
            if has_circumstances {
                spec.check().map_err(|errors| cell_error(&errors))?;
            }
            runs.push(spec.simulate().map_err(|error| cell_error(&error))?);
        }
    }
    Ok(runs)
}

/// One run for each column of a summary: `base` with each selected strategy, and then with its own strategy if that
/// was not selected.
fn column_specs(selected: &SetOptions, base: &RunSpec) -> Vec<RunSpec> {
    // The file's name, description and expectations only apply to its own run.
    let base = base.edited(|parts| {
        parts.base_scenario.name = Text::new("");
        parts.base_scenario.about = None;
        parts.base_scenario.expect = None;
    });

    let strategies = selected.strategies();
    let mut columns: Vec<RunSpec> = if base.is_bare_scenario() {
        // Every strategy runs as it is defined.
        strategies.iter().map(|strategy| base.with_strategy_and_its_key(strategy)).collect()
    } else {
        // `pinned-intent-key` gets a record. Every other strategy runs as it is defined.
        strategies.iter().map(|strategy| base.with_strategy_adding_record(strategy)).collect()
    };

    let base_has_column = columns.iter().any(|column| column.policy() == base.policy());
    if !base_has_column {
        columns.push(base);
    }
    columns
}

/// The base if the user gave no file. It is a cell of the first row, so it adds no extra column or row.
///
/// A bare scenario is preferred, so that `pinned-intent-key` always runs without a record. For example, with
/// `--strategies hashed-key,pinned-intent-key`, the first cell uses a newer feature, so the second cell is the base.
pub(super) fn default_base(selected: &SetOptions, contract: Option<Contract>) -> RunSpec {
    let first_cell = RunSpec::from_command_line(selected.first_scenario(contract));
    let mut first_row =
        selected.strategies().into_iter().map(|strategy| first_cell.with_strategy_and_its_key(&strategy));
    first_row.find(RunSpec::is_bare_scenario).unwrap_or(first_cell)
}
