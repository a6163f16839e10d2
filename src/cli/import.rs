//! `import`: investigates a suspected duplicate in agent transcripts, traces and logs.

mod explain;
mod files;
mod screen;

use std::env;
use std::io::{IsTerminal as _, stdout};
use std::num::NonZeroUsize;
use std::path::PathBuf;

use clap::Args;
use serde::Serialize;

use self::explain::Explanation;
use self::files::FileError;
#[expect(deprecated, reason = "keeps the released paths")]
pub use super::deprecated::import::{Import, import};
use super::out::Out;
use super::output::{Failure, print};
use super::terminal::on_a_terminal;
use super::values::{Format, LookOptions};
use crate::import::{Analysis, Finding, Options, Selection, Summary};
use crate::model::Text;
use crate::model::number::counted;
use crate::model::text::{width, wrap};
use crate::report;
use crate::trace::record;

pub(super) const EXAMPLES: &str = "\
A finding is a lead to check at the service. Secrets are masked on a best-effort \
basis, so read the output before you share it.

Formats:
  Transcripts  Claude Code, Codex, Gemini CLI, Copilot CLI, OpenAI, Anthropic
  Exports      Langfuse, LangSmith
  Traces       OTLP JSON, Jaeger, Zipkin v2
  Other        HAR, records saved by the lab
  Event log    JSON Lines such as {\"event\":\"sent\",\"at\":0,\"call\":\"a\"}

Exit status:
  0  The files were read
  1  With --check: a duplicate or possible duplicate was found
  2  A file could not be read; with --check, also a part of one

Examples:
  retryscope import ~/.claude/projects
  retryscope import agent.jsonl shop.jsonl.gz --check
  retryscope import trace.json --match \"POST /orders\" --effect \"INSERT orders\"
  retryscope import session.har --scenario-out mine.json";

#[derive(Debug, Default, Args)]
pub(super) struct ImportArgs {
    /// Logs or directories of logs; - is standard input
    #[arg(value_name = "FILE", required = true)]
    pub(super) files: Vec<PathBuf>,
    /// Exit with status 1 on a duplicate or possible duplicate
    #[arg(long)]
    pub(super) check: bool,
    /// Show and save the run of finding N [default: 1]
    #[arg(long, value_name = "N")]
    pub(super) finding: Option<NonZeroUsize>,
    /// Show a run and its inferred policy even if nothing is found
    #[arg(long)]
    pub(super) show_run: bool,
    /// Do not mask passwords and tokens, in the output or in saved files
    #[arg(long)]
    pub(super) show_secrets: bool,
    /// Print in this format instead of opening the TUI
    #[arg(long, value_name = "FORMAT")]
    pub(super) format: Option<Format>,
    /// Save the run as a record
    #[arg(long, value_name = "FILE")]
    pub(super) out: Option<PathBuf>,
    /// Save the inferred retry policy as a scenario
    #[arg(long, value_name = "FILE")]
    pub(super) scenario_out: Option<PathBuf>,
    #[command(flatten)]
    pub(super) display: LookOptions,
    #[command(flatten)]
    pub(super) selection: Selection,
    /// The attribute or argument that identifies a task
    #[arg(long, value_name = "NAME", help_heading = "Selection")]
    pub(super) task_field: Option<String>,
    /// Treat these tools or shell commands as writes
    #[arg(long, value_name = "PATTERN", help_heading = "Selection")]
    pub(super) write_tool: Vec<String>,
    /// Treat these tools or shell commands as safe to repeat
    #[arg(long, value_name = "PATTERN", help_heading = "Selection")]
    pub(super) read_tool: Vec<String>,
}

pub(super) fn run(args: &ImportArgs) -> Result<u8, Failure> {
    let mut options = Options::default();
    options.selection = args.selection.clone();
    options.task_field.clone_from(&args.task_field);
    options.write_tools.clone_from(&args.write_tool);
    options.read_tools.clone_from(&args.read_tool);
    options.show_secrets = args.show_secrets;
    let (analysis, errors) = files::analyze(&args.files, options);
    let problems = || errors.iter().map(ToString::to_string).collect::<Vec<_>>().join("\n");
    if analysis.summary.files == 0 {
        return Err(problems().into());
    }
    if let Some(problem) = nothing_to_judge(args, &analysis.summary) {
        return Err(format!("{}\n{problem}", problems()).trim_start().to_owned().into());
    }

    let index = args.finding.map_or(0, |number| number.get() - 1);
    if args.finding.is_some() && index >= analysis.findings.len() {
        return Err(
            format!("--finding {}: the import has {}", index + 1, counted(analysis.findings.len(), "finding")).into()
        );
    }
    let kind = analysis.findings.get(index).map(|finding| finding.kind);
    let explanation = analysis.run(index).map(|run| Explanation::new(run, kind));
    save(args, explanation.as_ref())?;
    let has_findings = !analysis.findings.is_empty();
    // With many files, one run would bury the overview.
    let is_wanted =
        (has_findings && analysis.summary.files == 1) || args.finding.is_some() || args.scenario_out.is_some();
    let shown = if args.show_run || (is_wanted && !args.check) { explanation.as_ref() } else { None };
    let policy = shown.map(|shown| shown.policy(args.scenario_out.as_deref())).unwrap_or_default();
    let mut status = 0;
    match args.format {
        Some(Format::Json) => print(&json(&analysis, &errors, explanation.as_ref()))?,
        None if on_a_terminal() && !args.check && explanation.is_some() && (has_findings || args.show_run) => {
            status = screen::show(&analysis, args.finding.map(|_| index), errors.len(), &args.display)?;
            print(text(&analysis, &format!("\n{policy}")).trim_end_matches('\n'))?;
            print("\n")?;
        }
        _ => {
            let run = shown.map(|shown| format!("\n{}\n{policy}", shown.story())).unwrap_or_default();
            print(&text(&analysis, &run))?;
        }
    }
    if !errors.is_empty() {
        status = Failure::from(problems()).tell();
    } else if args.check && analysis.summary.is_incomplete() && !analysis.has_duplicates() {
        let problem =
            "the check is incomplete, because the parts that are missing or were skipped could hide a duplicate";
        status = Failure::from(problem.to_owned()).tell();
    }
    Ok(if args.check && analysis.has_duplicates() { 1 } else { status })
}

/// The findings and the description of a run. They fit the terminal, or the width in `COLUMNS`.
fn text(analysis: &Analysis, run: &str) -> String {
    const INDENT: &str = "    ";
    let of_terminal = retryscope_platform::terminal::size().ok().filter(|_| stdout().is_terminal());
    let columns = of_terminal.map(|(columns, _)| columns).or_else(|| env::var("COLUMNS").ok()?.parse().ok());
    let Some(columns) = columns.map(usize::from).filter(|columns| *columns > INDENT.len()) else {
        return format!("{analysis}{run}");
    };
    let mut text = format!("{analysis:columns$}");
    for line in run.lines() {
        let words = line.trim_start();
        text += &line[..line.len() - words.len()];
        text += &wrap(words, if width(line) <= columns { columns } else { columns - INDENT.len() })
            .join(&format!("\n{INDENT}"));
        text.push('\n');
    }
    text
}

/// A transcript of reads is a normal result. Spans without a call, or a filter that matches nothing, are a mistake.
fn nothing_to_judge(args: &ImportArgs, summary: &Summary) -> Option<String> {
    let is_filtered = !args.selection.calls.is_empty() || args.selection.trace.is_some();
    let name = if summary.files == 1 { format!("{}: ", super::input::shown(&args.files[0])) } else { String::new() };
    if summary.tasks > 0 || (summary.transcripts > 0 && !is_filtered) {
        None
    } else if is_filtered {
        let options = match (args.selection.calls.is_empty(), &args.selection.trace) {
            (true, _) => "--trace selects",
            (false, None) => "--match selects",
            (false, Some(_)) => "--match and --trace select",
        };
        Some(format!("{name}found no call that {options}"))
    } else if summary.spans > 0 {
        Some(format!(
            "{name}found no call that may write in {}; --match selects other spans",
            counted(summary.spans, "span")
        ))
    } else {
        Some(format!("{name}found no call"))
    }
}

fn save(args: &ImportArgs, explanation: Option<&Explanation>) -> Result<(), Failure> {
    // Both files are created before either is written.
    let record_file = args.out.as_deref().map(Out::create).transpose()?;
    let scenario_file = args.scenario_out.as_deref().map(Out::create).transpose()?;
    let no_run = || Failure::from("there is no run to save, because no call may write".to_owned());
    let run = || explanation.map(|explanation| &explanation.run).ok_or_else(no_run);
    if let Some(file) = record_file {
        file.write(&record::to_text(&run()?.trace))?;
    }
    if let Some(file) = scenario_file {
        file.write(&report::json::pretty(&run()?.proposal.scenario))?;
    }
    Ok(())
}

/// The fields that an import adds to those of its run.
#[derive(Serialize)]
struct ImportJson<'a> {
    #[serde(skip_serializing_if = "Option::is_none")]
    timed: Option<bool>,
    summary: &'a Summary,
    findings: &'a [Finding],
    ignored: &'a [Text],
    errors: &'a [FileError],
}

fn json(analysis: &Analysis, errors: &[FileError], explanation: Option<&Explanation>) -> String {
    let run = explanation.map(|explanation| &explanation.run);
    let fields = ImportJson {
        timed: run.map(|run| run.is_timed),
        summary: &analysis.summary,
        findings: &analysis.findings,
        ignored: &analysis.warnings,
        errors,
    };
    run.map_or_else(|| report::json::pretty(&fields), |run| report::json::run_with(&run.trace, &fields))
}
