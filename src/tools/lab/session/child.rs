//! Runs the client as a child process, with the lab's URL in its environment.

use std::ffi::OsString;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::process::Stdio;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{Receiver, RecvTimeoutError, channel};
use std::thread;
use std::time::{Duration, Instant, SystemTime};

use parking_lot::Mutex;
use retryscope_core::model::Text;
use retryscope_core::trace::Report;

use super::LabAddress;
use crate::lab::mock::mcp;
use crate::process::{Process, StartError};

pub(crate) const ADDRESS_VARIABLES: [&str; 2] = ["RETRYSCOPE_URL", "STRIPE_API_BASE"];
pub(crate) const MCP_VARIABLE: &str = "RETRYSCOPE_MCP_URL";
/// A unique value per run, because a real service remembers the keys of earlier runs.
const RUN_VARIABLE: &str = "RETRYSCOPE_RUN";
/// Programs differ in which of these they read.
const NO_PROXY_VARIABLES: [&str; 2] = ["no_proxy", "NO_PROXY"];
/// How long to wait for more output from an exited client, whose children may hold the pipe open.
const SILENCE_TIMEOUT: Duration = Duration::from_millis(500);
/// How long to go on forwarding that output. Those children may also never stop writing.
const FORWARDING_TIMEOUT: Duration = Duration::from_secs(20);
const OUTPUT_POLL_INTERVAL: Duration = Duration::from_millis(10);
const LINE_BYTES_MAX: u64 = 64 * 1024;

#[derive(Debug)]
pub(crate) struct Child {
    pub(crate) process: Process,
    output: Arc<OutputProgress>,
    /// Disconnects when the output ends.
    output_ends: Receiver<()>,
}

/// How far the client's standard output has been read.
#[derive(Debug, Default)]
struct OutputProgress {
    /// The last non-blank line.
    last_line: Mutex<String>,
    /// Whether the reader waits for the client, and has no line left to forward.
    is_waiting: AtomicBool,
}

/// Whether the user sees the client's output. In both cases, the lab remembers the last line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Output {
    /// The output is passed on to the lab's standard error.
    Passed,
    /// The output is kept off the terminal, which the TUI is using.
    Kept,
}

impl Child {
    pub(super) fn start(command: &[OsString], lab: &LabAddress, output: Output) -> Result<Self, StartError> {
        let url = &lab.url;
        let unix_time = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
        let mut process = Process::start(command, |process| {
            process.env(RUN_VARIABLE, format!("{:x}-{:x}", unix_time.as_millis(), std::process::id()));
            process.envs(ADDRESS_VARIABLES.map(|name| (name, url)));
            process.env(MCP_VARIABLE, format!("{url}{}", mcp::http::PATH));
            process.envs(NO_PROXY_VARIABLES.map(|name| (name, no_proxy_hosts(lab.authority()))));
            if let Some(trust) = &lab.trust {
                trust.set_variables(process);
            }
            if output == Output::Kept {
                process.stderr(Stdio::null());
            }
            process.stdin(Stdio::null())
        })?;

        let (output_open, output_ends) = channel();
        let progress = Arc::<OutputProgress>::default();
        if let (_, Some(stdout)) = process.take_pipes() {
            let progress = Arc::clone(&progress);
            let reader = thread::Builder::new().spawn(move || {
                read_output(stdout, output, &progress);
                drop(output_open);
            });
            reader.map_err(StartError::Pipes)?;
        }
        Ok(Self { process, output: progress, output_ends })
    }

    /// The report in the last line of a client that has exited, if there is one.
    pub(crate) fn printed_report(&mut self) -> Option<Report> {
        self.output.wait_for_end(&self.output_ends);
        let last_line = self.output.last_line.lock();
        // A reason may follow, as in `unknown: escalate`. A line such as `failed: 0` or `unknown: 0` is a tally, and no
        // report.
        let is_unknown = last_line.strip_prefix("unknown:").is_some_and(|reason| reason.trim() != "0");
        if is_unknown { Some(Report::UnknownEscalate) } else { Report::named(&last_line) }
    }

    /// The last line that the client has written so far, safe to show.
    pub(crate) fn last_line(&self) -> Text {
        Text::new(&self.output.last_line.lock())
    }

    /// Asks the client to exit, kills it after the grace period or once `kill_now` is set, and drains its output.
    pub(crate) fn end(self, grace_period: Duration, kill_now: &AtomicBool) {
        let Self { mut process, output, output_ends } = self;
        process.terminate();
        process.wait_for_exit(grace_period, kill_now);
        // Dropping the process kills it.
        drop(process);
        output.wait_for_end(&output_ends);
    }
}

impl OutputProgress {
    /// The last line may be the client's report. A busy machine or a slow reader of the lab's own output can delay it,
    /// so the time spent on forwarding does not count as silence.
    fn wait_for_end(&self, output_ends: &Receiver<()>) {
        let started = Instant::now();
        let mut silence = Duration::ZERO;
        while silence < SILENCE_TIMEOUT
            && started.elapsed() < FORWARDING_TIMEOUT
            && output_ends.recv_timeout(OUTPUT_POLL_INTERVAL) == Err(RecvTimeoutError::Timeout)
        {
            if self.is_waiting.load(Ordering::Relaxed) {
                silence += OUTPUT_POLL_INTERVAL;
            }
        }
    }
}

/// The error for an exit status with which a shell or a launcher says that it could not run a command.
pub(super) fn start_error(status: i32) -> Option<String> {
    let meaning = match status {
        // POSIX, Shell Command Language, section 2.8.2.
        126 => "a program is not executable",
        127 => "a program was not found",
        // From cmd, and from the Microsoft Store's stand-ins for python.exe and python3.exe.
        9009 => "a program is not installed (on Windows, python3 is called python)",
        _ => return None,
    };
    Some(format!("the client's command could not start: exit status {status} means that {meaning}"))
}

/// Adds the lab's host to the environment's `no_proxy` list, so that the client connects to the lab directly.
fn no_proxy_hosts(authority: &str) -> String {
    let host = authority.rsplit_once(':').map_or(authority, |(host, _)| host);
    let configured = NO_PROXY_VARIABLES
        .into_iter()
        .filter_map(|name| std::env::var(name).ok())
        .find(|configured| !configured.is_empty());
    let host = host.trim_matches(['[', ']']);
    match configured {
        // `*` only disables the proxy if it is the whole value.
        Some(hosts) if hosts.trim() == "*" => hosts,
        Some(hosts) => format!("{hosts},{host}"),
        None => host.to_owned(),
    }
}

/// Forwards the output and keeps its last non-blank line.
fn read_output(stdout: impl Read, output: Output, progress: &OutputProgress) {
    let mut stdout = BufReader::new(stdout);
    let mut line = Vec::new();
    loop {
        progress.is_waiting.store(!stdout.buffer().contains(&b'\n'), Ordering::Relaxed);
        let Ok(1..) = stdout.by_ref().take(LINE_BYTES_MAX).read_until(b'\n', &mut line) else { return };
        progress.is_waiting.store(false, Ordering::Relaxed);

        if output == Output::Passed {
            _ = io::stderr().write_all(&line);
        }
        let text = String::from_utf8_lossy(&line);
        if !text.trim().is_empty() {
            text.trim().clone_into(&mut progress.last_line.lock());
        }
        line.clear();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn slow_forwarding_does_not_lose_the_last_line() {
        let progress = &OutputProgress::default();
        let (output_open, output_ends) = channel();

        thread::scope(|scope| {
            scope.spawn(move || {
                thread::sleep(2 * SILENCE_TIMEOUT);
                read_output(&b"unknown\n"[..], Output::Kept, progress);
                drop(output_open);
            });
            progress.wait_for_end(&output_ends);

            assert_eq!(*progress.last_line.lock(), "unknown");
        });
    }

    /// Only Windows can return a status above 255, so no test with a real process covers it elsewhere.
    #[test]
    fn the_status_of_the_microsoft_store_stub_is_a_start_error() {
        assert!(start_error(9009).is_some_and(|error| error.contains("not installed")));
        assert_eq!([0, 1, 49, 125, 128].map(start_error), [const { None }; 5]);
    }
}
