//! The `probe` command: reads `@FILE` arguments, runs the probe and saves its outputs.
//!
//! The probe tests how a real service treats idempotency keys. Each of its tests, such as `replay`, is a *check*.
//! `--out` saves each check's events in a file, called its *record*.

mod files;

use std::collections::BTreeMap;
use std::fs;
use std::io::{self, IsTerminal as _, Write as _};
use std::path::{Path, PathBuf};
use std::time::Duration;

use clap::Args;
use retryscope_core::report::json;
use retryscope_core::trace::record;
use retryscope_io::files::reason;
use retryscope_tools::probe::{Check, Error, Format, Options, Probe, Progress, Report};

use crate::cli::output::{EXIT_FAILED, EXIT_OK, Failure, print, warn};
use crate::cli::output_file::OutputFile;
use crate::cli::{input, interrupt};

const EXAMPLES: &str = r#"Examples:
  retryscope probe http://localhost:3000/orders -d "@a.json" --dry-run
  retryscope probe http://localhost/orders -d "@a.json" --count "GET /orders"
  retryscope probe --tool pay -d "@a.json" --count-tool total -- node server.js

Pass a count, or some checks may end as unknown. The probe makes real writes and does not undo them. In PowerShell, "@FILE" needs its quotes.

Exit status: 0 passed; 1 a check failed or is unknown; 2 bad input, or the first request failed."#;

#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub(in crate::cli) struct ProbeArgs {
    #[command(flatten)]
    options: Options,
    /// List the requests without sending any
    #[arg(long, help_heading = "Output")]
    dry_run: bool,
    /// Report as text (default), json, markdown or junit
    #[arg(
        long,
        default_value = "text",
        hide_default_value = true,
        hide_possible_values = true,
        help_heading = "Output"
    )]
    format: Format,
    /// Save a record of each check for the run screen
    #[arg(long, value_name = "DIR", help_heading = "Output")]
    out: Option<PathBuf>,
    /// Save the measured contract for explore
    #[arg(long, value_name = "FILE", help_heading = "Output")]
    scenario_out: Option<PathBuf>,
    /// Overwrite existing output files
    #[arg(long, help_heading = "Output")]
    force: bool,
}

pub(in crate::cli) fn run(args: &ProbeArgs) -> Result<u8, Failure> {
    let options = files::expand_file_arguments(args.options.clone())?;
    let probe = Probe::new(options).map_err(|error| files::message_with_file_name(&error, &args.options))?;
    if args.dry_run {
        return print(&probe.dry_run(args.format)).map(|()| EXIT_OK);
    }

    // Check the outputs first, so that a bad path costs no writes to the service.
    let record_files = args.out.as_deref().map(|dir| open_records(dir, &probe, args.force)).transpose()?;
    let scenario_file =
        args.scenario_out.as_deref().map(|file| OutputFile::create_or_replace(file, args.force)).transpose()?;

    let stop = interrupt::flag()?;
    print_status(&probe.announcement());
    let mut display = ProgressDisplay::new(args.format);
    let result = probe.run(|progress| display.show(progress), &stop);
    display.clear();
    let report = match result {
        Ok(report) => report,
        Err(error @ Error::Interrupted) => {
            warn(&error.to_string());
            return Ok(interrupt::INTERRUPTED);
        }
        Err(error) => return Err(error.to_string().into()),
    };

    print(&report.render(args.format))?;
    if let Some((dir, files)) = args.out.as_deref().zip(record_files) {
        save_records(dir, files, &report)?;
    }
    if let Some((path, file)) = args.scenario_out.as_deref().zip(scenario_file) {
        file.write(&json::pretty(&report.scenario()))?;
        print_status(&format!(
            "Saved the contract. Check a retry policy with: retryscope explore {}",
            input::shown(path)
        ));
        if !report.passed() {
            // `contract.source.unsaid` is a field of the saved file.
            warn("a contract cannot express every defect; its assumptions are in contract.source.unsaid");
        }
    }
    if report.passed() { Ok(EXIT_OK) } else { Ok(EXIT_FAILED) }
}

/// Progress goes to stderr, so that stdout holds only the report.
fn print_status(line: &str) {
    _ = writeln!(io::stderr(), "{line}");
}

/// Shows which check is running.
enum ProgressDisplay {
    /// On a terminal, one line is rewritten in place.
    Terminal { visible_line: String },
    /// In a log, each check gets one line.
    Log { last_check: Option<Check> },
    /// A log gets no progress if the report has a format other than text.
    Hidden,
}

impl ProgressDisplay {
    fn new(format: Format) -> Self {
        if io::stderr().is_terminal() {
            Self::Terminal { visible_line: String::new() }
        } else if format == Format::Text {
            Self::Log { last_check: None }
        } else {
            Self::Hidden
        }
    }

    fn show(&mut self, Progress { check, number, total, remaining, .. }: Progress) {
        let estimate = remaining.map_or_default(describe_remaining);
        let line = format!("  {number} of {total}: {check}{estimate}");
        match self {
            Self::Terminal { visible_line } if line != *visible_line => {
                _ = write!(io::stderr(), "\r{line:width$}", width = visible_line.len());
                *visible_line = line;
            }
            Self::Log { last_check } if *last_check != Some(check) => {
                print_status(&line);
                *last_check = Some(check);
            }
            _ => {}
        }
    }

    fn clear(self) {
        if let Self::Terminal { visible_line } = self
            && !visible_line.is_empty()
        {
            _ = write!(io::stderr(), "\r{}\r", " ".repeat(visible_line.len()));
        }
    }
}

/// A time below two minutes is rounded up to seconds. A longer time is rounded to the nearest minute.
fn describe_remaining(remaining: Duration) -> String {
    match remaining.as_secs() + 1 {
        seconds @ ..120 => format!(", about {seconds} s left"),
        seconds => format!(", about {} min left", (seconds + 30) / 60),
    }
}

fn record_path(dir: &Path, check: Check) -> PathBuf {
    dir.join(format!("{check}.jsonl"))
}

fn open_records(dir: &Path, probe: &Probe, force: bool) -> Result<BTreeMap<Check, OutputFile>, String> {
    fs::create_dir_all(dir)
        .map_err(|error| format!("{}: cannot create the directory: {}", input::shown(dir), reason(&error)))?;
    probe.checks().map(|check| Ok((check, OutputFile::create_or_replace(&record_path(dir, check), force)?))).collect()
}

fn save_records(dir: &Path, mut files: BTreeMap<Check, OutputFile>, report: &Report) -> Result<(), String> {
    // The message suggests one record to open, preferably that of a failed check.
    let example = report.first_failure().or(files.keys().next().copied()).unwrap_or(Check::Replay);
    for (check, trace) in report.traces() {
        if let Some(file) = files.remove(&check) {
            file.write(&record::to_text(&trace))?;
        }
    }
    print_status(&format!("Saved the records. Open one with: retryscope {}", input::shown(&record_path(dir, example))));
    Ok(())
}
