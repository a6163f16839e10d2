//! Reads from a shell tool's result whether the whole command line timed out, was killed or is still running.
//!
//! The agent's harness runs the command line, and may put a header before its output:
//!
//! ```text
//! Process running with session ID 42     the header
//! Output:
//! Uploading...                           the printed text
//! ```

use crate::evidence::words;
use crate::import::failure::network_or_http_error_in;
use crate::import::task::CallOutcome;

/// The exit code of `timeout(1)`, which Codex uses too.
pub(in crate::import) const EXIT_TIMED_OUT: i64 = 124;
/// How harnesses say that a command is still running. The handle with which the agent can poll it comes next.
const RUNNING_NOTICES: [&str; 5] = [
    "Process running with session ID ",
    "Script running with cell ID ",
    "moved to the background (ID: ",
    "running in background with ID: ",
    "backgrounded by user with ID: ",
];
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
}

impl<'a> ShellOutput<'a> {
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

    /// The handle of a command that has not finished, such as `42` in `Process running with session ID 42`.
    pub(in crate::import) fn running_handle(self) -> Option<&'a str> {
        let (header, _) = self.header_and_printed();
        let harness_text = if header.is_empty() { first_line(self.text) } else { header };
        let (_, after_notice) = RUNNING_NOTICES.iter().find_map(|notice| harness_text.split_once(notice))?;
        after_notice.split(|letter: char| !letter.is_alphanumeric() && letter != '_' && letter != '-').next()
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

fn first_line(text: &str) -> &str {
    text.trim_start().lines().next().unwrap_or_default()
}
