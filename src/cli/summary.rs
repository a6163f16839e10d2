//! `summary`: simulates each selected strategy under each selected fault.
//!
//! Every cell is a copy of one *base* run, with the strategy of its column and the fault of its row. For example,
//! `summary mine.json` takes that file as the base, so all cells have its task and its contract.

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

/// The longest summary in JSON. That of all presets under all faults is below 1 MiB.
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
    let columns = columns(selected, base);
    let mut faults = selected.faults();
    if !faults.contains(&base.base_scenario().fault) {
        faults.push(base.base_scenario().fault.clone());
    }

    let mut runs = Vec::new();
    for fault in &faults {
        for column in &columns {
            let spec = column.with_fault(fault.clone());
            let failed =
                |error: &dyn Display| format!("{} under {}: {error}", spec.base_scenario().strategy.name, fault.name);
            // A circumstance that is valid with the file's own strategy may be invalid with this column's.
            if !spec.circumstances().is_empty() {
                spec.check().map_err(|errors| failed(&errors))?;
            }
            runs.push(spec.simulate().map_err(|error| failed(&error))?);
        }
    }
    Ok(runs)
}

/// One run for each column of a summary: `base` with each selected strategy, and then with its own strategy if that
/// was not selected.
fn columns(selected: &SetOptions, base: &RunSpec) -> Vec<RunSpec> {
    // The file's name, description and expectations only apply to its own run.
    let base = base.with(|parts| {
        parts.base_scenario.name = Text::new("");
        parts.base_scenario.about = None;
        parts.base_scenario.expect = None;
    });

    // Both methods replace the strategy, but only `with_summary_strategy` upgrades it.
    let with_strategy =
        if upgrades_pinned_intent_key(&base) { RunSpec::with_summary_strategy } else { RunSpec::with_preset };
    let mut columns: Vec<RunSpec> =
        selected.strategies().iter().map(|strategy| with_strategy(&base, strategy)).collect();
    if !columns.iter().any(|column| column.policy() == base.policy()) {
        columns.push(base);
    }
    columns
}

/// Whether the summary runs `pinned-key` in place of the older `pinned-intent-key`, which has no record.
///
/// It does if the base has a circumstance, such as a reworded retry that needs the record, or if the base's own key is
/// that of `pinned-key` or `hashed-key`. Any other base keeps the older strategy, as in earlier releases.
const fn upgrades_pinned_intent_key(base: &RunSpec) -> bool {
    !base.is_scenario_only()
}

/// The base if there is no file: a cell of the first row.
///
/// With `--strategies hashed-key,pinned-intent-key`, the first cell as the base would cause the upgrade above, and the
/// user would get a column that they did not ask for. So a cell that causes no upgrade is preferred.
pub(super) fn default_base(selected: &SetOptions, contract: Option<Contract>) -> RunSpec {
    let first_cell = RunSpec::of_presets(selected.first_scenario(contract));
    for strategy in selected.strategies() {
        let cell = first_cell.with_preset(&strategy);
        if !upgrades_pinned_intent_key(&cell) {
            return cell;
        }
    }
    first_cell
}
