//! The non-interactive commands: each reads its input, simulates, and passes the result to [`report`].

use std::fmt::Display;
use std::io::{self, BufWriter};
use std::path::{Path, PathBuf};

use retryscope_core::internal::caveat;
use retryscope_core::internal::spec::RunSpec;
use retryscope_core::model::json::{self, quote};
use retryscope_core::model::task::Name;
use retryscope_core::model::{Scenario, Strategy, Text, gallery, key};
use retryscope_core::sim::key_reuse_under;
use retryscope_core::trace::Trace;
use retryscope_outside::internal::{
    CheckOptions, Length, check_advice, check_file, summary_json, write_check_json, write_run_json,
};
use serde_json::{Map, Value};

use super::input;
pub use super::lesson::check as lesson_check;
use super::output::{EXIT_FAILED, EXIT_OK, Failure, print, print_advice, warn, with_lf, written};
use super::progress;
use super::values::{CiFormat, Format, SetOptions, SummaryFormat, Which};
use crate::report;
use crate::report::check::CheckResult;

/// The longest summary in JSON. That of all presets under all faults is below 1 MiB.
const SUMMARY_BYTES_MAX: usize = 64 << 20;

/// The lines that `check` reserves above its advice: two for the verdict, and a blank one.
const CHECK_VERDICT_LINES: usize = 3;

/// `summary`: runs every selected strategy under every selected fault (16 runs by default). The strategy and fault of
/// `given` are added, and its other settings apply to all runs.
pub fn summary(sets: &SetOptions, given: Scenario, format: SummaryFormat) -> Result<String, Failure> {
    summary_of_spec(sets, &RunSpec::from_scenario(given), format)
}

/// Like [`summary`], for a `RunSpec`: a `Scenario`, plus any circumstances and any pinned or hashed key.
pub(super) fn summary_of_spec(sets: &SetOptions, given: &RunSpec, format: SummaryFormat) -> Result<String, Failure> {
    let runs = summary_runs(sets, given)?;
    for run in &runs {
        // Warn if the simulation ended before a delayed request arrived that could change the result.
        if let Some(late) = caveat::late_request(run) {
            warn(&format!("{}: {}", run.title(), late.sentences().join(" ")));
        }
    }

    // The summary also says what the service does if a key is reused with another amount.
    let key_reuse = key_reuse_under(&given.settings().contract);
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
fn summary_runs(sets: &SetOptions, given: &RunSpec) -> Result<Vec<Trace>, String> {
    let columns = summary_columns(sets, given);
    let mut faults = sets.faults();
    if !faults.contains(&given.base_scenario().fault) {
        faults.push(given.base_scenario().fault.clone());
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

/// One run for each column of a summary: `given` with each selected strategy, and then with its own strategy if that
/// was not selected.
fn summary_columns(sets: &SetOptions, given: &RunSpec) -> Vec<RunSpec> {
    // The file's name, description and expectations only apply to its own run.
    let base = given.with(|parts| {
        parts.base_scenario.name = Text::new("");
        parts.base_scenario.about = None;
        parts.base_scenario.expect = None;
    });

    // Both methods replace the strategy. `with_summary_strategy` also turns the older preset `pinned-intent-key` into
    // `pinned-key`, which saves its key in a record. A circumstance such as a reworded retry needs that record.
    let column = |strategy: &Strategy| {
        if base.is_scenario_only() { base.with_preset(strategy) } else { base.with_summary_strategy(strategy) }
    };
    let mut columns: Vec<RunSpec> = sets.strategies().iter().map(column).collect();
    if !columns.iter().any(|column| column.policy() == base.policy()) {
        columns.push(base);
    }
    columns
}

/// `run`: prints one run and its warnings.
pub fn run(which: &Which, format: Format) -> Result<u8, Failure> {
    let run = which.run()?;
    let file = which.file().map(|(file, _)| file);
    let late_warning = caveat::late_request(&run).map(|late| late.sentences().join(" "));
    for warning in run.all_warnings().iter().chain(&late_warning) {
        warn(&input::prefix_with_file_name(file, warning));
    }

    match format {
        Format::Text => print(&report::story::text(&run))?,
        Format::Json => written(write_run_json(&run, BufWriter::new(io::stdout().lock())))?,
    }
    Ok(EXIT_OK)
}

/// `check`: prints one line per scenario or saved run, and fails unless each meets its expectations. With `strict`,
/// warnings fail too. If any file is unreadable, reports all such files and gives no verdict.
pub fn check(files: &[PathBuf], strict: bool, format: CiFormat) -> Result<u8, Failure> {
    check_files(files, CheckFlags { strict, details: true }, format)
}

/// The options of `check` that are on or off.
#[derive(Clone, Copy, Debug)]
pub(super) struct CheckFlags {
    pub(super) strict: bool,
    pub(super) details: bool,
}

pub(super) fn check_files(files: &[PathBuf], flags: CheckFlags, format: CiFormat) -> Result<u8, Failure> {
    let CheckFlags { strict, details } = flags;
    let results = input::read_all(files, |file| {
        let input::FileRun { run, states_horizon } = input::read_record_or_simulate(file)?;
        Ok(check_file(input::shown(file), run, CheckOptions { strict, states_horizon }))
    })?;

    let is_short = format == CiFormat::Text && !details;
    let warnings: Vec<Vec<String>> = results.iter().map(|checked| warnings_of(checked, is_short)).collect();
    warnings.iter().flatten().for_each(|warning| warn(warning));

    match format {
        CiFormat::Text => print(&results.iter().map(CheckResult::text).collect::<String>())?,
        CiFormat::Json => {
            for (file, checked) in files.iter().zip(&results) {
                written(write_check_json(checked, &file.to_string_lossy(), BufWriter::new(io::stdout().lock())))?;
            }
        }
        CiFormat::Junit => print(&report::check::junit(&results))?,
    }

    if format == CiFormat::Text {
        // A short report has a line limit, so the advice must leave space for one file's warnings and verdict.
        let warning_lines = warnings.iter().map(Vec::len).max().unwrap_or(0);
        if let Some(advice) = check_advice(&results, Length::new(details, warning_lines + CHECK_VERDICT_LINES)) {
            print_advice(&advice);
        }
    }
    Ok(if results.iter().all(CheckResult::passed) { EXIT_OK } else { EXIT_FAILED })
}

/// The warnings about a file, each prefixed with the file's name.
fn warnings_of(checked: &CheckResult, is_short: bool) -> Vec<String> {
    /// The most lines of warnings without `--details`. More would crowd the advice out of a 30-line report.
    const SHORT_MAX: usize = 8;

    let mut warnings = checked.warnings.clone();
    if is_short && warnings.len() > SHORT_MAX {
        let more = warnings.split_off(SHORT_MAX - 1).len();
        warnings.push(format!("--details prints {more} more warnings."));
    }
    warnings.iter().map(|warning| format!("{}: {warning}", checked.file)).collect()
}

/// `fields`: describes the scenario field `name`, or all fields.
pub fn fields(name: Option<&str>) -> Result<String, Failure> {
    let text = report::fields::text(name);
    if text.is_empty() {
        let found = quote(name.unwrap_or_default());
        let allowed = "a field such as strategy.key or timeout; `retryscope fields` lists them all";
        return Err(format!("found {found}, allowed: {allowed}").into());
    }
    Ok(text)
}

/// `scenario new`: a starter scenario about an email or a payment.
pub fn scenario_new(email: bool) -> String {
    let payment = include_str!("../../assets/scenario-starter.json");
    with_lf(if email { include_str!("../../assets/scenario-email.json") } else { payment })
}

/// `cases`: lists the built-in real-world incidents with their simulated outcomes.
pub fn cases(format: Format) -> Result<String, Failure> {
    let mut cases = Vec::new();
    for (name, scenario) in gallery::cases() {
        cases.push((name, RunSpec::from_scenario(scenario).simulate().map_err(|error| format!("{name}: {error}"))?));
    }
    Ok(match format {
        Format::Text => report::cases::text(&cases),
        Format::Json => report::cases::json(&cases),
    })
}

/// `key`: derives the idempotency key of a tool call. `args` is a JSON object, or `@FILE`.
pub fn key(task: &Name, tool: &Name, args: &str) -> Result<String, Failure> {
    let args: Map<String, Value> = match args.strip_prefix('@').map(Path::new) {
        Some(file) => json::from_str(&input::text(file)?).map_err(|errors| input::in_file(file, errors))?,
        None => json::from_str(args).map_err(|errors| format!("--args: {errors}"))?,
    };
    Ok(format!("{}\n", key::intent_key(task, tool, &args.into())))
}

/// `study`: compares the simulator with a published study of agent retries.
pub(super) fn study(format: Format) -> String {
    let parts = progress::shown("study", |_| retryscope_core::search::study::study());
    match format {
        Format::Text => report::study::text(&parts),
        Format::Json => report::study::json(&parts),
    }
}
