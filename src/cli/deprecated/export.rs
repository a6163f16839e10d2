//! The released options of `export`, and the former names of the functions with which the TUI saves files.

use std::path::PathBuf;

use clap::{Args, ValueEnum};
use retryscope_core::advise::Advice;
use retryscope_core::internal::spec::RunSpec;
use retryscope_core::model::{Scenario, Time, gallery};
use retryscope_core::trace::Trace;

use crate::cli::export::{ExportArgs, ExportFormat, Size};
use crate::cli::output::Failure;
use crate::cli::quick_save;
use crate::cli::values::Which;
use crate::export::screen::Screen;
use crate::tui::theme::Theme;

#[derive(Debug, Args)]
#[deprecated = "run the program, or call `cli::main`"]
pub struct Export {
    // The options that select a run: a file, or a strategy, a fault and a contract.
    #[command(flatten)]
    pub which: Which,
    /// Export incident N of `retryscope cases`
    #[arg(long, value_name = "N", conflicts_with = "Which",
          value_parser = clap::value_parser!(u16).range(1..=gallery::FILES.len() as i64))]
    pub case: Option<u16>,
    /// Export all 16 runs
    #[arg(long, conflicts_with_all = ["Which", "case"])]
    pub matrix: bool,
    /// Export the built-in lesson, or a lesson file
    #[arg(long, value_name = "FILE", num_args = 0..=1, conflicts_with_all = ["Which", "case", "matrix"])]
    pub lesson: Option<Option<PathBuf>>,
    /// Output format
    #[arg(long, value_name = "FORMAT")]
    pub format: Format,
    /// Write to a new file instead of standard output
    #[arg(long, value_name = "FILE")]
    pub out: Option<PathBuf>,
    /// Overwrite the --out file
    #[arg(long, requires = "out")]
    pub force: bool,
    /// Clock time, such as 00:37 or 37s [default: the end]
    #[arg(long, value_name = "TIME")]
    pub at: Option<Time>,
    /// Terminal size in columns and rows [default: 100x30]
    #[arg(long, value_name = "WxH")]
    pub size: Option<Size>,
    /// Screen to show [default: run]
    #[arg(long, value_name = "SCREEN")]
    pub screen: Option<Screen>,
    /// Colour theme
    ///
    /// By default, an SVG follows the viewer's light or dark mode, and a recording uses the terminal's colours.
    #[arg(long, value_name = "THEME")]
    pub theme: Option<Theme>,
    /// Draw with ASCII characters only
    #[arg(long)]
    pub ascii: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
#[deprecated = "run the program, or call `cli::main`"]
pub enum Format {
    /// An interactive page that works offline
    Html,
    /// An image of a screen
    Svg,
    /// A terminal recording (asciinema)
    Cast,
    /// A screen as plain text
    Txt,
    /// A screen as text with ANSI colours
    Ansi,
    /// A sequence diagram
    Mermaid,
    /// Chrome trace events, which Perfetto opens
    Perfetto,
    /// OpenTelemetry spans as JSON
    Otlp,
    /// One row per event
    Csv,
    /// One JSON object per event
    Jsonl,
}

#[deprecated = "run the program, or call `cli::main`"]
pub fn export(options: &Export) -> Result<(), Failure> {
    let format = match options.format {
        Format::Html => ExportFormat::Html,
        Format::Svg => ExportFormat::Svg,
        Format::Cast => ExportFormat::Cast,
        Format::Txt => ExportFormat::Txt,
        Format::Ansi => ExportFormat::Ansi,
        Format::Mermaid => ExportFormat::Mermaid,
        Format::Perfetto => ExportFormat::Perfetto,
        Format::Otlp => ExportFormat::Otlp,
        Format::Csv => ExportFormat::Csv,
        Format::Jsonl => ExportFormat::Jsonl,
    };
    ExportArgs {
        run_selection: options.which.clone(),
        case: options.case,
        matrix: options.matrix,
        lesson: options.lesson.clone(),
        format,
        out: options.out.clone(),
        force: options.force,
        at: options.at,
        size: options.size,
        screen: options.screen,
        theme: options.theme,
        ascii: options.ascii,
        animate: false,
    }
    .write()
}

// These functions save into the current directory. Both `Ok` and `Err` hold a sentence for the screen.

#[deprecated = "use `export::page::run` and write the result"]
pub fn keep(run: &Trace, ascii: bool) -> Result<String, String> {
    quick_save::save_run(run, ascii)
}

#[deprecated = "use `report::json::pretty` and write the result"]
pub fn keep_scenario(scenario: &Scenario) -> Result<String, String> {
    quick_save::save_scenario(&RunSpec::from_scenario(scenario.clone()))
}

#[deprecated = "use `report::advise::markdown` and write the result"]
pub fn keep_advice(advice: &Advice) -> Result<String, String> {
    quick_save::save_advice(&advice.into())
}
