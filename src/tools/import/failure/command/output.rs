//! Reads from a shell tool's result whether the whole command line timed out, was killed or is still running.
//!
//! The agent's harness runs the command line, and may put a header before its output:
//!
//! ```text
//! Process running with session ID 42     the header
//! Output:
//! Uploading...                           the printed text
//! ```

use std::sync::{LazyLock, OnceLock};

use regex::Regex;

use crate::evidence::words;
use crate::import::failure::network_or_http_error_in;
use crate::import::task::CallOutcome;

/// The exit code of `timeout(1)`, which Codex uses too.
pub(in crate::import) const EXIT_TIMED_OUT: i64 = 124;
/// Claude Code's notice for a command that has reached its time limit.
const MOVED_TO_BACKGROUND: &str = "moved to the background (ID: ";
/// How harnesses say, before any output, that a command is still running. Its handle comes next. Each notice has the
/// arguments with which an agent polls that handle.
const RUNNING_NOTICES: [(&str, &[&str]); 7] = [
    // Codex.
    ("Process running with session ID ", &["session_id"]),
    ("Script running with cell ID ", &["cell_id"]),
    // Claude Code.
    (MOVED_TO_BACKGROUND, CLAUDE_CODE_POLL_ARGUMENTS),
    ("running in background with ID: ", CLAUDE_CODE_POLL_ARGUMENTS),
    ("backgrounded by user with ID: ", CLAUDE_CODE_POLL_ARGUMENTS),
    // Gemini CLI. Its `list_background_processes` has the exit codes of several commands, and is not read.
    ("moved to background (PID: ", &[]),
    ("running in background. PID: ", &[]),
];
const CLAUDE_CODE_POLL_ARGUMENTS: &[&str] = &["bash_id", "shell_id", "task_id"];
const COPILOT_POLL_ARGUMENTS: &[&str] = &["shellId", "sessionId"];
/// How many lines at the end of a result are searched for the report of a signal.
const SIGNAL_LINES: usize = 4;

/// What a shell tool returned.
#[derive(Clone, Copy, Debug)]
pub(in crate::import) struct ShellOutput<'a> {
    pub text: &'a str,
    pub is_flagged_as_error: bool,
    pub exit_code: Option<i64>,
    /// False if the agent asked a running command for more output. That answer lacks what the command printed before.
    pub is_whole: bool,
    pub read_pieces: &'a ReadPieces,
}

/// The failure that the wording of each [piece](super::pieces) of an output reports. All writes of a line share this.
pub(in crate::import) type ReadPieces = OnceLock<Vec<Option<CallOutcome>>>;

/// A command that had not finished when its tool call returned.
pub(in crate::import) struct RunningCommand<'a> {
    /// Such as `42` in `Process running with session ID 42`.
    pub handle: &'a str,
    /// The names under which a later call may pass the handle.
    pub poll_arguments: &'static [&'static str],
}

impl<'a> ShellOutput<'a> {
    pub(in crate::import) const fn new(text: &'a str, is_flagged_as_error: bool, read_pieces: &'a ReadPieces) -> Self {
        Self { text, is_flagged_as_error, exit_code: None, is_whole: true, read_pieces }
    }

    pub(in crate::import) fn has_failed_or_is_running(self) -> bool {
        self.with_echoed_exit_code().is_flagged_as_error || self.has_timed_out() || self.running_command().is_some()
    }

    /// The header is empty if the harness wrote none.
    fn header_and_printed(self) -> (&'a str, &'a str) {
        if let Some(parts) = self.text.split_once("\nOutput:").or_else(|| self.text.split_once("\nStdout:")) {
            return parts;
        }
        ("", self.text.strip_prefix("Output:").unwrap_or(self.text))
    }

    pub(in crate::import) fn printed_text(self) -> &'a str {
        let (_, printed) = self.header_and_printed();
        printed
    }

    /// A command line that ends with `; echo exit=$?` always succeeds. If it printed `exit=7`, this returns the output
    /// marked as failed, with the exit code 7.
    pub(super) fn with_echoed_exit_code(self) -> Self {
        if self.is_flagged_as_error {
            return self;
        }
        match self.echoed_exit_code() {
            None | Some(0) => self,
            Some(code) => Self { exit_code: Some(code), is_flagged_as_error: true, ..self },
        }
    }

    /// The number in a last line such as `exit=7` or `Exit code: 7`.
    fn echoed_exit_code(self) -> Option<i64> {
        let last_line = self.printed_text().trim_end().lines().next_back()?;
        let (label, code) = last_line.rsplit_once(['=', ':', ' '])?;
        let label = label.to_lowercase().replace([' ', '_', ':', '='], "");
        if words::list_contains("exit exitcode exitstatus rc", &label) { code.parse().ok() } else { None }
    }

    /// Whether the harness or `timeout(1)` stopped the command line.
    pub(super) fn has_timed_out(self) -> bool {
        let (header, _) = self.header_and_printed();
        // Gemini CLI's header starts with the command, which may contain any words, such as "timeout".
        let quotes_command = header.starts_with("Command:");
        let header_reports_timeout =
            !quotes_command && network_or_http_error_in(first_line(header)) == Some(CallOutcome::TimedOut);
        header_reports_timeout || self.exit_code == Some(EXIT_TIMED_OUT)
    }

    pub(in crate::import) fn running_command(self) -> Option<RunningCommand<'a>> {
        let (header, _) = self.header_and_printed();
        let harness_text = if header.is_empty() { first_line(self.text) } else { header };
        let (from_handle, poll_arguments) = RUNNING_NOTICES
            .iter()
            .find_map(|&(notice, arguments)| Some((harness_text.split_once(notice)?.1, arguments)))
            .or_else(|| Some((self.after_copilot_notice()?, COPILOT_POLL_ARGUMENTS)))?;

        let handle = from_handle.split(|letter: char| !letter.is_alphanumeric() && !"_-.".contains(letter)).next()?;
        Some(RunningCommand { handle: handle.trim_end_matches('.'), poll_arguments })
    }

    /// Whether the command is still running, although no time limit has moved it to the background. A server is
    /// started like that, and some agents return from every command after a few seconds.
    pub(in crate::import) fn is_running_by_choice(self) -> bool {
        self.running_command().is_some() && !self.text.contains(MOVED_TO_BACKGROUND)
    }

    /// Copilot CLI's notice is the last line: `<command with shellId: 7 is still running …>`, or `<command started in
    /// background with shellId: 7>`. Returns that line from the handle on.
    fn after_copilot_notice(self) -> Option<&'a str> {
        let notice = self.text.trim_end().lines().next_back()?.strip_prefix("<command ")?;
        let is_unfinished = notice.contains(" running") || notice.contains(" background");
        is_unfinished.then(|| notice.split_once(": ").map_or("", |(_, from_handle)| from_handle))
    }

    /// Whether a command that is still running has already printed a timeout or the like.
    pub(in crate::import) fn has_printed_ambiguous_error(self) -> bool {
        let printed: Vec<&str> = self.printed_text().lines().filter(|line| !is_notice(line)).collect();
        network_or_http_error_in(&printed.join("\n")).is_some_and(CallOutcome::is_ambiguous)
    }

    pub(in crate::import) fn was_killed(self) -> bool {
        // A shell reports signal N as 128 + N, and Python as -N. 255 is left out, as `ssh` uses it for any failure.
        if self.exit_code.is_some_and(|code| code < 0 || (129..255).contains(&code)) {
            return true;
        }
        self.text.lines().rev().take(SIGNAL_LINES).any(|line| match line.strip_prefix("Signal: ") {
            Some(signal) => signal != "(none)",
            None => matches!(line.trim(), "Killed" | "Terminated"),
        })
    }
}

/// What a command in the background has printed, given the result of a look at it. This removes the words of the
/// harness, such as the tags of a poll, the line numbers of `Read`, and the timeout of a `tail -f`.
pub(in crate::import) fn output_in_look(result: &str) -> String {
    static HARNESS_WORDS: LazyLock<Regex> = LazyLock::new(|| {
        let fields = r"^\s*<(?:retrieval_status|task_id|task_type|status|exit_code|timestamp)>[^<\n]*</\w+>";
        let own_timeout = r"\Atimed out: |\ACommand timed out after .*";
        Regex::new(&format!(r"(?m){fields}|{own_timeout}|</?(?:output|stdout|stderr)>|^ *\d*→|^ *\d+\t"))
            .expect("a valid pattern")
    });
    let lines: Vec<&str> = result.lines().filter(|line| !is_notice(line)).collect();
    HARNESS_WORDS.replace_all(&lines.join("\n"), "").into_owned()
}

fn is_notice(line: &str) -> bool {
    line.starts_with("<command ") || RUNNING_NOTICES.iter().any(|(notice, _)| line.contains(notice))
}

fn first_line(text: &str) -> &str {
    text.trim_start().lines().next().unwrap_or_default()
}
