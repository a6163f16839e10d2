//! The MCP options of `lab`, and the commands `lab --mcp-stdio` and `lab --watch`.
//!
//! With `--mcp-stdio`, an MCP client starts the lab as its server. The lab mocks a server, or forwards to the real one
//! whose command follows `--`. The client owns the lab's standard output, so `--watch` shows the run in another
//! terminal.

use std::io::{Write as _, stderr, stdout};
use std::thread;

use clap::{Args, ValueEnum};
use retryscope_core::model::scenario::Expect;
use retryscope_core::model::text::cause;
use retryscope_core::trace::feed::Feed as _;
use retryscope_screen::app::App;
use retryscope_screen::lesson::state::LessonState;
use retryscope_tools::lab::engine::{LossMode, Setup};
use retryscope_tools::lab::event_log::EventLog;
use retryscope_tools::lab::mcp::proxy::executions as executions_report;
use retryscope_tools::lab::mcp::proxy::stdio::ServerProcess;
use retryscope_tools::lab::mcp::{Annotations, CountTool, Errors, Settings};
use retryscope_tools::lab::save::RecordFile;
use retryscope_tools::lab::session::stdio::StdioLab;
use retryscope_tools::lab::session::watched::RemoteLab;
use retryscope_tools::lab::session::{POLL_INTERVAL, SessionOptions, Signals};
use retryscope_tools::lab::summary::RunSummary;

use super::countdown::Countdown;
use super::{LabFormat, LabOptions};
use crate::cli::output::{EXIT_FAILED, EXIT_OK, Failure, ignore_closed_pipe, print};
use crate::cli::terminal::{self, appearance, on_a_terminal, runtime_with_saving};

#[derive(Debug, Args)]
pub(super) struct McpOptions {
    // An MCP tool's *annotations* are its hints about itself, such as whether it is idempotent.
    /// The mock's tool annotations: true or wrong
    #[arg(long, value_name = "HOW", default_value = "true")]
    pub(super) annotations: Annotations,
    /// Inject errors as: result, protocol or http
    #[arg(long, value_name = "HOW", default_value = "result")]
    errors: ErrorStyle,
    /// Count effects with one of the server's tools
    ///
    /// A tool name, such as list-orders. JSON arguments may follow it. The tool must return a number or a complete
    /// list; select it with --pointer.
    #[arg(long, value_name = "TOOL", group = "counter")]
    count_tool: Option<CountTool>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum ErrorStyle {
    /// A tool result with isError, which the model reads
    Result,
    /// A JSON-RPC error
    Protocol,
    /// An HTTP status such as 500 or 429, which some SDKs retry by themselves
    Http,
}

impl McpOptions {
    /// Checks the combinations that clap cannot express.
    pub(super) fn validate(&self, lab: &LabOptions, lost: LossMode) -> Result<(), &'static str> {
        if self.count_tool.is_some() && !lab.is_proxy() {
            Err("--count-tool: allowed with --upstream, or with --mcp-stdio and a server")
        } else if self.errors == ErrorStyle::Http && lab.mcp_stdio {
            Err("--errors http: stdio has no status codes; use result or protocol with --mcp-stdio")
        } else if self.errors == ErrorStyle::Http && lost == LossMode::Resume {
            Err("--errors http: a resumable stream always has status 200; use --lost hold, reset or session")
        } else {
            Ok(())
        }
    }

    pub(super) const fn has_count(&self) -> bool {
        self.count_tool.is_some()
    }

    /// The style of the errors that are not sent as an HTTP status.
    pub(super) fn error_style(&self) -> Errors {
        match self.errors {
            ErrorStyle::Protocol => Errors::Protocol,
            ErrorStyle::Result | ErrorStyle::Http => Errors::Result,
        }
    }

    pub(super) fn settings(&self) -> Settings {
        Settings { http_errors: self.errors == ErrorStyle::Http, count_tool: self.count_tool.clone() }
    }
}

/// Serves MCP on standard input and output, so all other output goes to standard error.
pub(super) fn serve_stdio(options: &LabOptions, setup: Setup) -> Result<u8, Failure> {
    // Capture signals first, so that Ctrl-C cannot end the lab and leave the server's process running.
    let signals = Signals::capture();
    let expected = setup.scenario.expect.clone();

    // The command after `--` is normally a client, but here it is the server.
    let server_command = &options.session.client;
    let server =
        if options.is_proxy() { Some(ServerProcess::start(server_command, options.patterns.clone())?) } else { None };
    let lab = StdioLab::open(setup, server, options.engine_options()?)
        .map_err(|error| format!("cannot start the lab: {}", cause(&error)))?;
    let record = options.out.as_deref().map(|file| RecordFile::begin(file, &lab.engine)).transpose()?;
    let watch_error = &lab.unwatched;
    _ = match watch_error {
        None => writeln!(stderr(), "Watch it in another terminal: retryscope lab --watch"),
        Some(problem) => writeln!(stderr(), "--watch is unavailable: {problem}"),
    };

    // The server is already running, so the session has no command to start.
    let session = SessionOptions { client: Vec::new(), ..options.session.clone() };
    let mut countdown = Countdown::default();
    let result = lab.run(&session, &signals, record, || {
        countdown.update(&lab.engine);
        Ok(())
    });
    let summary = RunSummary::new(&lab.engine, result.map_err(Failure::Output)?);

    let report = if options.is_proxy() {
        proxy_report(&lab, &summary, expected.as_ref())
    } else {
        summary.text(expected.as_ref())
    };
    _ = write!(stderr(), "{report}");

    // A desktop MCP client treats a non-zero exit status as a crash. So a failed run exits with 1 only on request, as
    // with `--strict` or `--expect`.
    let has_failed = lab.engine.options().demands_verdict() && summary.failure(expected.as_ref()).is_some();
    if let Some(lab_error) = summary.result.trouble {
        return Err(lab_error.into());
    }
    Ok(signals.status().unwrap_or(if has_failed { EXIT_FAILED } else { EXIT_OK }))
}

/// The closing report of a lab that forwarded to a real server.
fn proxy_report(lab: &StdioLab, summary: &RunSummary, expected: Option<&Expect>) -> String {
    let mut parts = Vec::new();
    if let Some(evidence) = summary.evidence_text() {
        parts.push(format!("Evidence: {evidence}.\n"));
    }
    if let Some(writes) = summary.faulted_writes_text() {
        parts.push(format!("Fault injected into: {writes}.\n"));
    }
    // This is a failure that counts only under `--strict`, such as a task that no fault touched.
    if let Some(failure) = summary.strict_failure() {
        parts.push(format!("Failed {failure}.\n"));
    }
    parts.push(executions_report(&lab.engine));
    parts.push(summary.advice_text(expected));
    parts.push(summary.coverage_text(expected));
    parts.concat()
}

/// Follows the latest stdio lab: in the TUI, or as an event log with `--format` or without a terminal.
pub(super) fn watch(options: &LabOptions) -> Result<u8, Failure> {
    let (mut lab, trace) = RemoteLab::join()?;
    if options.format.is_none() && on_a_terminal() {
        let mut app = App::showing(trace, LessonState::built_in(), appearance(&options.look));
        app.go_live(Box::new(lab));
        return terminal::run_tui(runtime_with_saving(app), &options.look);
    }

    let signals = Signals::capture();
    let is_json = options.format == Some(LabFormat::Json);
    if !is_json {
        print("Watching the latest --mcp-stdio lab:\n")?;
    }
    let mut log = EventLog::new(is_json, stdout(), trace.scenario().clone());
    loop {
        let printed = log.follow(|trace, run_number| _ = lab.catch_up(trace, run_number));
        let is_over = printed.is_err() || lab.ended().is_some() || signals.status().is_some();
        // A closed pipe, as with `| head`, ends the loop without an error.
        ignore_closed_pipe(printed)?;
        if is_over {
            return Ok(signals.status().unwrap_or(EXIT_OK));
        }
        thread::sleep(POLL_INTERVAL);
    }
}
