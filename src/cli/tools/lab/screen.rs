//! Shows a running lab on the TUI's run screen.

use std::cell::RefCell;
use std::rc::Rc;
use std::slice;

use retryscope_core::model::{Fault, Time};
use retryscope_core::trace::Trace;
use retryscope_screen::app::App;
use retryscope_screen::lesson::state::LessonState;
use retryscope_screen::runs::live_feed::Feed;
use retryscope_tools::lab::Lab;
use retryscope_tools::lab::engine::Setup;
use retryscope_tools::lab::save::RecordFile;
use retryscope_tools::lab::session::child::Output;
use retryscope_tools::lab::session::{Session, Signals};
use retryscope_tools::lab::summary::RunSummary;

use super::{LabOptions, fault_free, root_certificate_line, root_certificate_path};
use crate::cli::output::{EXIT_FAILED, EXIT_OK, Failure, print};
use crate::cli::terminal::{self, appearance, runtime_with_saving};

/// In Windows PowerShell, `curl` is an alias of `Invoke-WebRequest`.
const CURL: &str = if cfg!(windows) { "curl.exe" } else { "curl" };
/// The sample command has no quotes, so that it pastes into any shell.
const SAMPLE_OPTIONS: &str = "-m 3 --retry 1 -d amountCents=4900";
const USE_THIS_URL: &str = "Point your client at this URL instead of your service.";

/// Runs the TUI until the user quits, and returns the exit status.
pub(super) fn open(options: &LabOptions, lab: &Lab, setup: &Setup, save: Option<RecordFile>) -> Result<u8, Failure> {
    let display = &options.look;
    // Capture signals first, so that Ctrl-C cannot end the lab and leave the client's process running.
    let signals = Signals::capture();
    let mut session = Session::start(lab, options.session.clone(), Output::Kept)?;
    session.save = save;
    let session = Rc::new(RefCell::new(session));

    let feed = LabFeed { session: Rc::clone(&session), signals, root_certificate: root_certificate_path(lab) };
    let trace = lab.engine.inspect(|live, _| live.trace().clone());
    let mut app = App::showing(trace, LessonState::built_in(), appearance(display));
    app.go_live(Box::new(feed));
    let screen_status = terminal::run_tui(runtime_with_saving(app), display)?;

    // The user has quit.
    let mut session = session.borrow_mut();
    let had_finished = has_finished_by_itself(&mut session);

    // End the run now, and cut short any wait, such as for a delayed request.
    session.engine.hurry();
    let mut summary = RunSummary::new(&lab.engine, session.end());
    if screen_status == EXIT_OK && had_finished {
        // If the client gave up, this may run it again without a fault, to check that it works at all.
        fault_free::rerun_if_client_gave_up(options, lab, &Signals::capture(), slice::from_mut(&mut summary))?;
    }
    let expected = setup.scenario.expect.as_ref();
    print(&summary.text(expected))?;

    if screen_status != EXIT_OK {
        return Ok(screen_status);
    }
    // The session can fail to save the record or to restart the client. The run can fail to reach the service.
    if let Some(error) = session.trouble.take().or_else(|| summary.result.trouble.clone()) {
        return Err(Failure::from(error));
    }
    // The verdict sets the exit status if a client command ran to its end, or if an option such as `--strict` asks for
    // a verdict.
    let is_judged = (session.runs_client() && had_finished) || lab.engine.options().demands_verdict();
    Ok(if is_judged && summary.failure(expected).is_some() { EXIT_FAILED } else { EXIT_OK })
}

/// Brings the session up to date, and returns whether its run has ended or has begun to end. For example, a run
/// has begun to end if the client has exited, and the lab only waits for a delayed request.
fn has_finished_by_itself(session: &mut Session) -> bool {
    session.poll_ended();
    session.is_ending()
}

/// Gives the screen the lab's events and status text, and passes the user's commands to the lab.
#[derive(Debug)]
struct LabFeed {
    session: Rc<RefCell<Session>>,
    signals: Signals,
    /// The path of the file that a client must trust. `None` without `--https`.
    root_certificate: Option<String>,
}

impl LabFeed {
    /// How to send a request to the lab, for a user who gave no client command.
    fn connection_hint(&self, session: &Session) -> String {
        // The lab knows the contract of its own mock, but not that of a real service.
        let is_mock = session.engine.inspect(|live, _| live.trace().knows_contract());
        let sample = format!("{CURL} {}/charges {SAMPLE_OPTIONS}", session.url);
        match &self.root_certificate {
            // With `--cacert` and the path instead of `-k`, the command would wrap, and could not be pasted.
            Some(root) if is_mock => format!("{sample} -k\n{}", root_certificate_line(root)),
            Some(root) => format!("{USE_THIS_URL}\n{}", root_certificate_line(root)),
            None if is_mock => sample,
            None => USE_THIS_URL.to_owned(),
        }
    }
}

impl Feed for LabFeed {
    /// Updates `trace` and `run_number` to the lab's current run, and returns the time to show.
    fn catch_up(&mut self, trace: &mut Trace, run_number: &mut u32) -> Time {
        let mut session = self.session.borrow_mut();
        let is_over = session.poll_ended();
        // If a signal arrived before the TUI was listening, raise it again so that the TUI receives it.
        self.signals.reraise();
        let now = session.engine.catch_up(trace, run_number);
        // Stop the clock when the run has ended.
        if is_over { trace.end() } else { now }
    }

    /// Injects `fault` into the client's next call.
    fn arm(&mut self, fault: &Fault) {
        self.session.borrow().engine.arm(fault);
    }

    fn begin_anew(&mut self) {
        self.session.borrow_mut().restart();
    }

    fn runs_client(&self) -> bool {
        self.session.borrow().runs_client()
    }

    /// The status text: the lab's address, with a countdown, the client's latest output or a hint on how to connect.
    fn says(&self) -> String {
        let session = self.session.borrow();
        let address = format!("The lab serves on {}", session.url);
        if let Some(left) = session.engine.countdown() {
            return format!("{address} (delayed request arrives in {} s)", left.as_ms().div_ceil(1000));
        }
        match session.last_client_line() {
            Some(line) => format!("{address}   client: {line}"),
            None if session.runs_client() => address,
            None => format!("{address}\n{}", self.connection_hint(&session)),
        }
    }

    /// The problem to show: an error of the lab, a rejected certificate, unreadable requests, or unmatched ones.
    fn trouble(&self) -> Option<String> {
        let session = self.session.borrow();
        let engine = &session.engine;
        let trouble = session
            .trouble
            .clone()
            .or_else(|| engine.error())
            .or_else(|| engine.certificate_notice().map(str::to_owned));
        trouble.or_else(|| engine.refused().message()).or_else(|| engine.unmatched_warning())
    }
}
