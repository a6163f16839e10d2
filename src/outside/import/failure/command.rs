//! Reads from a shell tool's result how a write in its command line ended.
//!
//! A line has one exit code and one output, however many commands it runs. So an error rules out an effect only if it
//! is certainly the write's own: in `curl -d a=1 URL | jq .id`, a missing `jq` fails the line after the request.
//! Such an outcome is *ambiguous*: there was an error, but the write may have taken effect.
//!
//! The *harness* is the agent's program, which runs the line and may put a header before its output:
//!
//! ```text
//! Exit code: 28                      the header
//! Output:
//! curl: (28) Operation timed out     the printed text
//! ```
//!
//! [`PlaceInCommand::outcome`] is the entry point.

mod output;

pub(in crate::import) use self::output::Output;
use super::{read_error, read_result, to_outcome};
use crate::evidence::reader::{Kind, Rule};
use crate::import::shell::{Preconditions, ProgramKind};
use crate::import::task::Outcome;

/// How curl starts an error message. Its exit code follows.
const CURL_ERROR_PREFIX: &str = "curl: (";
const CURL_COULD_NOT_CONNECT: i64 = 7;
const CURL_HTTP_ERROR: i64 = 22;
const CURL_TIMED_OUT: i64 = 28;
/// How many lines are read at each end of a command's output.
const LINES_AT_EACH_END: usize = 12;

/// The place of a write within a command line.
#[derive(Clone, Debug)]
pub(in crate::import) struct PlaceInCommand {
    /// What must happen in the line before the write can run, such as `cd app` in `cd app && curl ...`.
    pub preconditions: Preconditions,
    pub kind: ProgramKind,
    /// Whether the shell left it running, with `&`.
    pub is_detached: bool,
    /// Whether nothing that can fail runs after it. Otherwise an error may be a later command's.
    pub is_last: bool,
    /// Whether curl runs again after it.
    pub is_followed_by_request: bool,
}

impl PlaceInCommand {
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

    /// How this write ended, judging by the output of its whole line.
    pub(in crate::import) fn outcome(&self, output: Output<'_>) -> Outcome {
        let output = output.with_echoed_failure();
        if output.has_timed_out() || output.running_handle().is_some() {
            return Outcome::TimedOut;
        }
        // The line failed before the write, as when `cd app && curl ...` finds no such directory.
        let has_line_failed = output.exit_code.is_some_and(|code| code != 0);
        if has_line_failed && output.is_whole && self.preconditions.are_unmet(output.text) {
            return Outcome::NotSent;
        }
        // After `curl ... &`, success only means that curl started. As after a timeout, its result is unknown.
        if self.is_detached && !output.is_error {
            return Outcome::TimedOut;
        }
        if output.was_killed() {
            return ambiguous_request_failure_in(output.printed()).unwrap_or(Outcome::AmbiguousError);
        }

        if let ProgramKind::Curl { prints_status } = self.kind
            && let Some(outcome) = self.curl_failure(output, prints_status)
        {
            // A refusal rules out an effect only if it is this request's. It may belong to a later request in the line,
            // or, if a response was printed first, to a later round of a loop.
            let may_be_later_request = self.is_followed_by_request || has_json_before_curl_error(output.printed());
            return if may_be_later_request && !outcome.is_ambiguous() { Outcome::AmbiguousError } else { outcome };
        }

        if output.is_error { self.outcome_of_failed_line(output) } else { self.outcome_from_printed_text(output) }
    }

    /// Judges a line that is not flagged as an error. It may still have failed: the log may have no exit code, or only
    /// that of a later `tail`.
    fn outcome_from_printed_text(&self, output: Output<'_>) -> Outcome {
        let printed = output.printed();
        let outcome = to_outcome(read_result(printed.trim()));
        if !outcome.is_success() {
            // An error in JSON is the service's response to the write. Any other error may come from any command.
            let is_json_response = printed.trim_start().starts_with('{');
            return if is_json_response { outcome } else { self.outcome_of_failed_line(output) };
        }

        // The text as a whole reports no error, but an error response may follow other commands' output.
        let last_line = printed.trim_end().lines().next_back().unwrap_or_default();
        if last_line.starts_with('{') {
            let by_last_line = to_outcome(read_result(last_line));
            if by_last_line.is_ambiguous() || by_last_line == Outcome::Failed {
                return by_last_line;
            }
        }
        outcome
    }

    fn outcome_of_failed_line(&self, output: Output<'_>) -> Outcome {
        let printed = output.printed();
        // The harness refused to run the line. With an exit code, the same words would be a command's output.
        if output.exit_code.is_none() && read_error(printed).rule == Rule::NotRun {
            return Outcome::REJECTED;
        }
        let request_failure = request_failure_in(printed);
        if let Some(outcome) = request_failure
            && outcome.is_ambiguous()
        {
            return outcome;
        }

        // Any other error may be a later command's: a missing `jq` after the pipe does not stop `curl`.
        if !self.is_last {
            return Outcome::AmbiguousError;
        }
        // A script may make many requests. If it printed something before it failed, some may have succeeded.
        if self.kind == ProgramKind::Script && has_output_before_error(printed) {
            return Outcome::AmbiguousError;
        }

        // From here on, the error is the write's own. A shell exits with 126 or 127 if it cannot run or find a program.
        if matches!(output.exit_code, Some(126 | 127)) || says_program_did_not_start(printed) {
            return Outcome::NotSent;
        }
        if let Some(rejection) = request_failure {
            return rejection;
        }
        let has_stack_trace = printed.contains("Traceback (most recent") || printed.contains("\n    at ");
        if has_stack_trace { Outcome::Failed } else { to_outcome(read_error(printed)) }
    }

    /// The failure that curl reports by its exit code, or by the status that `-w` prints. With `-s`, it has no message.
    fn curl_failure(&self, output: Output<'_>, prints_status: bool) -> Option<Outcome> {
        let printed = output.printed();
        match self.curl_exit_code(output) {
            Some(CURL_TIMED_OUT) => Some(request_failure_in(printed).unwrap_or(Outcome::TimedOut)),
            // A bad option or URL, no address, no connection, an unreadable file, or a failed TLS handshake. That
            // request was not sent, but the text may also report another that was.
            Some(2 | 3 | 5..=7 | 26 | 35 | 60) => {
                Some(ambiguous_request_failure_in(printed).unwrap_or(Outcome::NotSent))
            }
            Some(CURL_HTTP_ERROR) => request_failure_in(printed),
            // A partial or empty response, or a failure while sending or receiving.
            Some(18 | 52 | 55 | 56 | 92) => Some(Outcome::Reset),
            // Without `-w`, a final number may be no status, as in "Timed out on order 404". It can then raise a doubt,
            // but cannot rule out an effect.
            _ => failure_in_trailing_status(printed).filter(|failure| prints_status || failure.is_ambiguous()),
        }
    }

    /// The exit code of curl itself, which need not be that of the line.
    fn curl_exit_code(&self, output: Output<'_>) -> Option<i64> {
        let printed = output.printed();
        let in_message =
            printed.split_once(CURL_ERROR_PREFIX).and_then(|(_, message)| message.split(')').next()?.parse().ok());
        if in_message.is_some() {
            return in_message;
        }
        // With `-sv`, only the verbose log shows that no connection was made.
        if printed.contains("* Failed to connect to ") && !printed.contains("* Connected to ") {
            return Some(CURL_COULD_NOT_CONNECT);
        }
        if self.is_last { output.exit_code } else { None }
    }
}

/// The transport failure or HTTP error that a text reports. Among several, the most doubtful or specific one wins.
fn request_failure_in(text: &str) -> Option<Outcome> {
    let failures = first_and_last_lines(text).map(read_error).filter(|reading| {
        let is_refused_request = matches!(reading.rule, Rule::RelayedNotSent | Rule::RelayedStatus(_));
        reading.kind == Kind::AmbiguousError || is_refused_request
    });
    failures.max_by_key(|reading| reading.rule).map(to_outcome)
}

fn ambiguous_request_failure_in(text: &str) -> Option<Outcome> {
    request_failure_in(text).filter(|outcome| outcome.is_ambiguous())
}

/// Reads the status that `curl -w '%{http_code}'` prints last, as in `503`, `status=503` or `{"error":1}503`.
fn failure_in_trailing_status(printed: &str) -> Option<Outcome> {
    let last_word = printed.split_whitespace().next_back()?;
    match last_word.rsplit([':', '=', '}']).next()? {
        // No response arrived.
        "000" => Some(Outcome::AmbiguousError),
        status => status.parse().ok().filter(|status| (400..=599).contains(status)).map(Outcome::Status),
    }
}

fn has_json_before_curl_error(printed: &str) -> bool {
    printed.split_once(CURL_ERROR_PREFIX).is_some_and(|(before, _)| before.contains('}'))
}

/// Whether a failed command printed an ordinary line first. If there is only one line, that is the error.
fn has_output_before_error(printed: &str) -> bool {
    let mut lines = printed.lines().filter(|line| !line.trim().is_empty() && !line.starts_with("Exit code"));
    let Some(first) = lines.next() else { return false };

    // Python and Node.js may start an error with its place in the source.
    let is_source_location = first.trim_start().starts_with("File \"") || first.starts_with("node:");
    let starts_with_error = is_source_location
        || read_result(first).kind.is_error()
        || first.to_lowercase().contains("usage")
        || says_program_did_not_start(first);
    !starts_with_error && lines.next().is_some()
}

fn says_program_did_not_start(text: &str) -> bool {
    first_and_last_lines(text).any(|line| read_error(line).rule == Rule::NotStarted)
}

/// The lines in which to look for a failure. Several programs share the output, so any line near an end may have one.
pub(super) fn first_and_last_lines(text: &str) -> impl Iterator<Item = &str> {
    let mut lines = text.lines().filter(|line| !line.trim().is_empty());
    let head: Vec<&str> = lines.by_ref().take(LINES_AT_EACH_END).collect();
    head.into_iter().chain(lines.rev().take(LINES_AT_EACH_END))
}
