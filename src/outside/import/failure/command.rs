//! Reads from a shell tool's result how a write in its command line ended.
//!
//! A line has one exit code and one output, however many commands it runs. So an error rules out an effect only if it
//! is certainly the write's own: in `curl -d a=1 URL | jq .id`, a missing `jq` fails the line after the request.
//! The *harness* is the agent's program, which runs the line and may put a header before its output.

use super::{of_tool_result, read_logged, to_outcome};
use crate::evidence::reader::{Kind, Rule};
use crate::evidence::words;
use crate::import::shell::{Preconditions, ProgramKind};
use crate::import::task::Outcome;

/// The exit code of `timeout(1)`, which Codex uses too.
const TIMED_OUT: i64 = 124;
const CURL_COULD_NOT_CONNECT: i64 = 7;
const CURL_HTTP_ERROR: i64 = 22;
const CURL_TIMED_OUT: i64 = 28;
/// How harnesses say that a command is still running, up to the handle with which the agent can poll it.
const RUNNING: [&str; 5] = [
    "Process running with session ID ",
    "Script running with cell ID ",
    "moved to the background (ID: ",
    "running in background with ID: ",
    "backgrounded by user with ID: ",
];
/// How many lines are read at each end of a command's output.
const OUTER_LINES: usize = 12;

/// The output of a command line joins that of several programs, so any line near an end may report a failure.
pub(super) fn outer_lines(text: &str) -> impl Iterator<Item = &str> {
    let mut lines = text.lines().filter(|line| !line.trim().is_empty());
    let head: Vec<&str> = lines.by_ref().take(OUTER_LINES).collect();
    head.into_iter().chain(lines.rev().take(OUTER_LINES))
}

/// The transport failure or HTTP error that a failed command names.
fn named_failure(text: &str) -> Option<Outcome> {
    let readings = outer_lines(text).map(|line| read_logged(line, true));
    let named = readings.filter(|reading| {
        reading.kind == Kind::AmbiguousError || matches!(reading.rule, Rule::RelayedNotSent | Rule::RelayedStatus(_))
    });
    named.max_by_key(|reading| reading.rule).map(to_outcome)
}

fn names_start_failure(text: &str) -> bool {
    outer_lines(text).any(|line| read_logged(line, true).rule == Rule::NotStarted)
}

fn first_line(text: &str) -> &str {
    text.trim_start().lines().next().unwrap_or_default()
}

/// A write within a command line.
#[derive(Clone, Debug)]
pub(in crate::import) struct Step {
    pub preconditions: Preconditions,
    pub kind: ProgramKind,
    /// Whether the shell left it running, with `&`.
    pub is_detached: bool,
    /// Whether nothing that can fail runs after it. Otherwise an error may be a later command's.
    pub is_last: bool,
    /// Whether curl runs again after it.
    pub is_followed_by_request: bool,
}

/// What a shell tool returned.
#[derive(Clone, Copy, Debug)]
pub(in crate::import) struct Output<'a> {
    pub text: &'a str,
    pub is_error: bool,
    pub exit_code: Option<i64>,
    /// False for the answer to a poll, which lacks what the command printed before.
    pub is_whole: bool,
}

impl<'a> Output<'a> {
    /// The harness's own lines, and what the command printed.
    fn parts(self) -> (&'a str, &'a str) {
        let labelled = self.text.split_once("\nOutput:").or_else(|| self.text.split_once("\nStdout:"));
        labelled.or_else(|| self.text.strip_prefix("Output:").map(|output| ("", output))).unwrap_or(("", self.text))
    }

    pub(in crate::import) fn printed(self) -> &'a str {
        self.parts().1
    }

    /// The exit code that a line printed itself, as with `; echo exit=$?`.
    fn echoed_exit_code(self) -> Option<i64> {
        let (label, code) = self.printed().trim_end().lines().next_back()?.rsplit_once(['=', ':', ' '])?;
        let label = label.to_lowercase().replace([' ', '_', ':', '='], "");
        if words::lists("exit exitcode exitstatus rc", &label) { code.parse().ok() } else { None }
    }

    /// Whether the command printed something before its error, and so may have done a part of its work.
    fn has_output_before_error(self) -> bool {
        let mut lines = self.printed().lines().filter(|line| !line.trim().is_empty() && !line.starts_with("Exit code"));
        let is_error = |line: &str| {
            let is_location = line.trim_start().starts_with("File \"") || line.starts_with("node:");
            is_location
                || read_logged(line, false).kind.is_error()
                || line.to_lowercase().contains("usage")
                || names_start_failure(line)
        };
        lines.next().is_some_and(|first| !is_error(first)) && lines.next().is_some()
    }

    /// The handle of a command that has not finished.
    pub(in crate::import) fn running_handle(self) -> Option<&'a str> {
        let (header, _) = self.parts();
        let notice = if header.is_empty() { first_line(self.text) } else { header };
        let (_, rest) = RUNNING.iter().find_map(|marker| notice.split_once(marker))?;
        rest.split(|letter: char| !letter.is_alphanumeric() && letter != '_' && letter != '-').next()
    }

    fn was_killed(self) -> bool {
        let names_signal = |line: &str| {
            let number = line.strip_prefix("Signal: ");
            number.is_some_and(|number| number != "(none)") || matches!(line.trim(), "Killed" | "Terminated")
        };
        // A shell reports signal N as 128 + N, and Python as -N. `ssh` exits with 255 for any failure.
        self.exit_code.is_some_and(|code| code < 0 || (129..255).contains(&code))
            || self.text.lines().rev().take(4).any(names_signal)
    }
}

impl Step {
    /// The only command of its line.
    pub(in crate::import) fn new(kind: ProgramKind) -> Self {
        Self {
            preconditions: Preconditions::default(),
            kind,
            is_detached: false,
            is_last: true,
            is_followed_by_request: false,
        }
    }

    pub(in crate::import) fn outcome(&self, mut output: Output<'_>) -> Outcome {
        if !output.is_error
            && let Some(code) = output.echoed_exit_code()
            && code != 0
        {
            output = Output { exit_code: Some(code), is_error: true, ..output };
        }
        let (header, printed) = output.parts();

        // Gemini CLI starts with the command, which may contain any words.
        let is_cut_short =
            !header.starts_with("Command:") && named_failure(first_line(header)) == Some(Outcome::TimedOut);
        if is_cut_short || output.exit_code == Some(TIMED_OUT) || output.running_handle().is_some() {
            return Outcome::TimedOut;
        }
        // The line failed before the write, as when `cd app && curl ...` finds no such directory.
        if output.is_whole
            && output.exit_code.is_some_and(|code| code != 0)
            && self.preconditions.are_unmet(output.text)
        {
            return Outcome::NotSent;
        }
        // After `curl ... &`, success only means that curl started. As after a timeout, its result is unknown.
        if self.is_detached && !output.is_error {
            return Outcome::TimedOut;
        }
        if output.was_killed() {
            return named_failure(printed).filter(|outcome| outcome.is_ambiguous()).unwrap_or(Outcome::AmbiguousError);
        }

        if self.kind == ProgramKind::Curl
            && let Some(outcome) = self.curl_failure(output)
        {
            // The refusal may be that of a later request in the line, or of a later round of a loop.
            let follows_response = printed.split_once("curl: (").is_some_and(|(before, _)| before.contains('}'));
            let may_be_later = self.is_followed_by_request || follows_response;
            return if may_be_later && !outcome.is_ambiguous() { Outcome::AmbiguousError } else { outcome };
        }

        if output.is_error {
            return self.failure(output);
        }

        // Without an exit code, or with that of a later `tail`, a crash is only seen in the text.
        let outcome = of_tool_result(printed.trim(), false);
        if !outcome.is_success() {
            let is_json_response = printed.trim_start().starts_with('{');
            return if is_json_response { outcome } else { self.failure(output) };
        }

        // The response may follow other commands' output.
        let last_line = printed.trim_end().lines().next_back().unwrap_or_default();
        if last_line.starts_with('{') {
            let by_last_line = of_tool_result(last_line, false);
            if by_last_line.is_ambiguous() || by_last_line == Outcome::Failed {
                return by_last_line;
            }
        }
        outcome
    }

    fn failure(&self, output: Output<'_>) -> Outcome {
        let printed = output.printed();
        // The harness refused to run the line. With an exit code, the same words would be a command's output.
        if output.exit_code.is_none() && read_logged(printed, true).rule == Rule::NotRun {
            return Outcome::REJECTED;
        }
        let named = named_failure(printed);
        if let Some(outcome) = named.filter(|outcome| outcome.is_ambiguous()) {
            return outcome;
        }
        // Any other error may be a later command's: a missing `jq` after the pipe does not stop `curl`.
        if !self.is_last || (self.kind == ProgramKind::Script && output.has_output_before_error()) {
            return Outcome::AmbiguousError;
        }

        // A shell exits with 126 or 127 if it cannot run or find a program.
        if matches!(output.exit_code, Some(126 | 127)) || names_start_failure(printed) {
            return Outcome::NotSent;
        }
        let has_crashed = printed.contains("Traceback (most recent") || printed.contains("\n    at ");
        match named {
            Some(rejection) => rejection,
            None if has_crashed => Outcome::Failed,
            None => of_tool_result(printed, true),
        }
    }

    /// With `-s`, curl reports a failure only by its exit code, or by the status that `-w` prints.
    fn curl_failure(&self, output: Output<'_>) -> Option<Outcome> {
        let printed = output.printed();
        let in_message = printed.split_once("curl: (").and_then(|(_, rest)| rest.split(')').next()?.parse().ok());
        // With `-sv`, only the trace shows that no connection was made.
        let never_connected = printed.contains("* Failed to connect to ") && !printed.contains("* Connected to ");
        let exit_code = match in_message {
            Some(code) => Some(code),
            None if never_connected => Some(CURL_COULD_NOT_CONNECT),
            None if self.is_last => output.exit_code,
            None => None,
        };

        match exit_code {
            Some(CURL_TIMED_OUT) => named_failure(printed).or(Some(Outcome::TimedOut)),
            // A bad option or URL, no address, no connection, an unreadable file, or a failed TLS handshake.
            Some(2 | 3 | 5..=7 | 26 | 35 | 60) => {
                named_failure(printed).filter(|outcome| outcome.is_ambiguous()).or(Some(Outcome::NotSent))
            }
            Some(CURL_HTTP_ERROR) => named_failure(printed),
            // A partial or empty response, or a failure while sending or receiving.
            Some(18 | 52 | 55 | 56 | 92) => Some(Outcome::Reset),
            _ => match printed.split_whitespace().next_back()?.rsplit([':', '=', '}']).next()? {
                // `-w '%{http_code}'` prints 000 if no response arrived.
                "000" => Some(Outcome::AmbiguousError),
                word => word.parse().ok().filter(|status| (400..=599).contains(status)).map(Outcome::Status),
            },
        }
    }
}
