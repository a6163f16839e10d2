//! The client as a child: started with the lab's address in its environment, ended with the lab.

use std::ffi::OsString;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::process::{ChildStdin, ChildStdout, Command, ExitStatus, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, channel};
use std::thread;
use std::time::{Duration, Instant, SystemTime};

use parking_lot::Mutex;
use retryscope_platform::process::{self, ProcessTree};

use crate::model::Text;
use crate::model::text::{cause, reason};
use crate::trace::Report;

pub(crate) const ADDRESS_VARIABLES: [&str; 2] = ["RETRYSCOPE_URL", "STRIPE_API_BASE"];
pub(crate) const MCP_VARIABLE: &str = "RETRYSCOPE_MCP_URL";
/// Another value in each run: a real service knows the keys of the runs before.
const RUN_VARIABLE: &str = "RETRYSCOPE_RUN";
/// What names the hosts that are reached without a proxy: programs read the one or the other.
const PROXY_VARIABLES: [&str; 2] = ["no_proxy", "NO_PROXY"];
/// How long a client has to end by itself once it is told to.
const GRACE: Duration = Duration::from_secs(2);
/// How long the last lines of a client that has ended may take: what it left behind may hold its output open.
const SAID_WITHIN: Duration = Duration::from_millis(500);
const LINE_BYTES_MAX: u64 = 64 * 1024;

/// A process in a group of its own: what it starts ends with it.
#[derive(Debug)]
pub(crate) struct Process(ProcessTree);

impl Process {
    pub(crate) fn start(command: &[OsString], set: impl FnOnce(&mut Command) -> &mut Command) -> Result<Self, String> {
        let [program, args @ ..] = command else { return Err("there is no command".to_owned()) };
        let mut command = process::command(program);
        set(command.args(args).stdout(Stdio::piped()));
        let started = ProcessTree::spawn(command);
        let name = Text::new(&program.to_string_lossy());
        started.map(Self).map_err(|error| format!("{name} cannot be started: {}", reason(&error, "program", "run it")))
    }

    pub(crate) fn take_pipes(&mut self) -> (Option<ChildStdin>, Option<ChildStdout>) {
        (self.0.take_stdin(), self.0.take_stdout())
    }

    pub(crate) fn ended(&mut self) -> Option<ExitStatus> {
        self.0.exit_status()
    }

    /// Waits for its end and that of all it started, and no longer than this, nor once `hurry` is raised.
    pub(crate) fn wait_within(&mut self, grace: Duration, hurry: &AtomicBool) {
        let asked = Instant::now();
        while self.0.is_running() && asked.elapsed() < grace && !hurry.load(Ordering::Relaxed) {
            thread::sleep(Duration::from_millis(10));
        }
    }
}

#[derive(Debug)]
pub(crate) struct Child {
    pub(crate) process: Process,
    /// The last line so far that says anything.
    last_line: Arc<Mutex<String>>,
    /// Nothing ever comes: it is closed once the output has ended.
    output_ends: Receiver<()>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Output {
    /// To standard error, line by line.
    Passed,
    /// Nowhere: a screen is in its place, which shows the last line.
    Kept,
}

impl Child {
    pub(crate) fn start(command: &[OsString], url: &str, output: Output) -> Result<Self, String> {
        let began = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
        let mut process = Process::start(command, |process| {
            process.env(RUN_VARIABLE, format!("{:x}-{:x}", began.as_millis(), std::process::id()));
            process.envs(ADDRESS_VARIABLES.map(|name| (name, url)));
            process.env(MCP_VARIABLE, format!("{url}{}", super::mcp::http::PATH));
            process.envs(PROXY_VARIABLES.map(|name| (name, past_proxies(url))));
            if output == Output::Kept {
                process.stderr(Stdio::null());
            }
            process.stdin(Stdio::null())
        })?;
        let (open, output_ends) = channel();
        let last_line = Arc::<Mutex<String>>::default();
        if let (_, Some(out)) = process.take_pipes() {
            let last_line = Arc::clone(&last_line);
            let follows = thread::Builder::new().spawn(move || {
                follow(out, output, &last_line);
                drop(open);
            });
            follows.map_err(|error| format!("what the client says cannot be followed: {}", cause(&error)))?;
        }
        Ok(Self { process, last_line, output_ends })
    }

    /// What it says it came to: by its last line, or else by how it ended.
    pub(crate) fn report(&mut self, status: ExitStatus) -> Report {
        _ = self.output_ends.recv_timeout(SAID_WITHIN);
        Report::named(&self.last_line.lock()).unwrap_or(if status.success() {
            Report::Completed
        } else {
            Report::Failed
        })
    }

    /// The last line that it has written so far, safe to show.
    pub(crate) fn says(&self) -> Text {
        Text::new(&self.last_line.lock())
    }

    /// Tells it to end, and ends it where it does not, or at once where `hurry` is raised. What it has said is passed on then.
    pub(crate) fn end(self, hurry: &AtomicBool) {
        let Self { mut process, output_ends, .. } = self;
        process.0.terminate();
        process.wait_within(GRACE, hurry);
        drop(process);
        _ = output_ends.recv_timeout(SAID_WITHIN);
    }
}

/// The hosts that no proxy stands before: those that the environment names, and the lab's. What reaches the rest of the world
/// through a proxy would look for the lab there.
fn past_proxies(url: &str) -> String {
    let host = url.trim_start_matches("http://").rsplit_once(':').map_or(url, |(host, _)| host);
    let named = PROXY_VARIABLES.into_iter().filter_map(|name| std::env::var(name).ok()).find(|named| !named.is_empty());
    let host = host.trim_matches(['[', ']']);
    match named {
        // `*` only disables the proxy if it is the whole value.
        Some(hosts) if hosts.trim() == "*" => hosts,
        Some(hosts) => format!("{hosts},{host}"),
        None => host.to_owned(),
    }
}

/// Passes the output on, line by line, and keeps the last line that says anything.
fn follow(out: impl Read, output: Output, last_line: &Mutex<String>) {
    let mut out = BufReader::new(out);
    let mut line = Vec::new();
    while out.by_ref().take(LINE_BYTES_MAX).read_until(b'\n', &mut line).is_ok_and(|n| n > 0) {
        if output == Output::Passed {
            _ = io::stderr().write_all(&line);
        }
        let text = String::from_utf8_lossy(&line);
        if !text.trim().is_empty() {
            text.trim().clone_into(&mut last_line.lock());
        }
        line.clear();
    }
}
