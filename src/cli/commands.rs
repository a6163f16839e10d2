//! The non-interactive commands: each reads its input, simulates, and passes the result to [`report`].

use std::io::{self, BufWriter};
use std::path::{Path, PathBuf};

use retryscope_core::judgement::caveat;
use retryscope_core::model::json::{self, quote};
use retryscope_core::model::spec::RunSpec;
use retryscope_core::model::task::Name;
use retryscope_core::model::{gallery, key};
use retryscope_core::report;
use retryscope_core::report::check::CheckResult;
use retryscope_core::report::outline::ReportLength;
use retryscope_core::trace::Trace;
use serde_json::{Map, Value};

use super::input;
pub use super::lesson::check as lesson_check;
use super::output::{
    EXIT_FAILED, EXIT_OK, Failure, ignore_closed_pipe, print, print_advice, warn, with_lf_line_endings,
};
use super::progress;
use super::values::{CiFormat, Format, Which as RunSelection};

/// The lines that `check` reserves above its advice: two for the verdict, and a blank one.
const CHECK_VERDICT_LINES: usize = 3;

/// `run`: prints one run and its warnings.
pub fn run(selection: &RunSelection, format: Format) -> Result<u8, Failure> {
    print_run(&selection.run()?, selection.file().map(|(file, _)| file), format)
}

/// The warnings name `file`, if the run comes from one.
pub(super) fn print_run(run: &Trace, file: Option<&Path>, format: Format) -> Result<u8, Failure> {
    for warning in caveat::all_warnings(run) {
        warn(&input::prefix_with_file_name(file, &warning));
    }

    match format {
        Format::Text => print(&report::story::text(run))?,
        Format::Json => ignore_closed_pipe(report::json::write_run(run, BufWriter::new(io::stdout().lock())))?,
    }
    Ok(EXIT_OK)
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
        Ok(CheckResult::of(input::shown(file), input::read_record_or_simulate(file)?, strict))
    })?;

    let is_short = format == CiFormat::Text && !details;
    let warnings: Vec<Vec<String>> = results.iter().map(|checked| warnings_of(checked, is_short)).collect();
    warnings.iter().flatten().for_each(|warning| warn(warning));

    match format {
        CiFormat::Text => print(&results.iter().map(CheckResult::text).collect::<String>())?,
        CiFormat::Json => {
            for (file, checked) in files.iter().zip(&results) {
                ignore_closed_pipe(checked.write_json(&file.to_string_lossy(), BufWriter::new(io::stdout().lock())))?;
            }
        }
        CiFormat::Junit => print(&report::check::junit(&results))?,
    }

    if format == CiFormat::Text {
        // Without `--details`, one file's warnings, its verdict and the advice should fit in 30 lines together. So the
        // advice gets the lines that the file with the most warnings leaves over.
        let warning_lines = warnings.iter().map(Vec::len).max().unwrap_or(0);
        let reserved_lines = warning_lines + CHECK_VERDICT_LINES;
        if let Some(advice) = report::check::advice(&results, ReportLength::from_details_flag(details, reserved_lines))
        {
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
    with_lf_line_endings(if email { include_str!("../../assets/scenario-email.json") } else { payment })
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
    let parts = progress::with_bar("study", |_| retryscope_core::search::study::study());
    match format {
        Format::Text => report::study::text(&parts),
        Format::Json => report::study::json(&parts),
    }
}
