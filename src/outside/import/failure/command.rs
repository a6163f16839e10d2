//! Reads from a shell tool's result how a write in its command line ended.
//!
//! A command line has one exit code and one output, however many commands it runs. In `curl -d a=1 URL | jq .id`, a
//! missing `jq` causes an error after the request was sent. So an error rules out an effect only if it is the write's
//! own, or shows that the write never ran. [`PlaceInCommand::outcome`] tells these failures apart:
//!
//! | Outcome | Meaning | May the write have had an effect? |
//! |---|---|---|
//! | `NotSent`, `DEFINITE_REJECTION` (status 400) | It never started, or was refused. | No |
//! | `UnexplainedError` | It reported an error of unknown cause. | Assumed not, unless it is retried unchanged |
//! | `TimedOut`, `AmbiguousError` | Its result is unknown. | Yes: the outcome is *ambiguous* |

mod curl;
mod output;

pub(in crate::import) use self::output::ShellOutput;
use super::error_lines::{
    ambiguous_network_or_http_error_in, has_output_before_error, network_or_http_error_in, says_program_did_not_start,
};
use super::{classify_error, outcome_of_error, outcome_of_unflagged_result};
use crate::evidence::reader::Reason;
use crate::import::shell::{OutputVisibility, Preconditions, ProgramKind};
use crate::import::task::CallOutcome;

/// How a command line runs one write, and what it runs before and after that write.
#[derive(Clone, Debug)]
pub(in crate::import) struct PlaceInCommand {
    /// What must happen before the write can run, such as `cd app` in `cd app && curl ...`.
    pub preconditions: Preconditions,
    pub program_kind: ProgramKind,
    /// Whether the shell left it running, with `&`.
    pub is_detached: bool,
    /// How much of its standard output the line prints. `curl URL > out` prints none, unless `cat out` follows.
    pub visibility: OutputVisibility,
    /// Whether nothing that can fail runs after it. Otherwise an error may be a later command's.
    pub is_last_fallible_step: bool,
    /// Whether a later command runs curl. If so, an error message from curl may be about that later request.
    pub is_followed_by_curl: bool,
}

impl PlaceInCommand {
    /// Describes a write that is the only command in its line.
    pub(in crate::import) fn new(program_kind: ProgramKind) -> Self {
        Self {
            preconditions: Preconditions::default(),
            program_kind,
            is_detached: false,
            visibility: OutputVisibility::PrintedToEnd,
            is_last_fallible_step: true,
            is_followed_by_curl: false,
        }
    }

    /// How this write ended, judging by the output of the whole command line.
    ///
    /// The first case that applies decides. Cases in which the write did not start or finish come first, because the
    /// output is then not the write's final result.
    pub(in crate::import) fn outcome(&self, output: ShellOutput<'_>) -> CallOutcome {
        // After `curl ...; echo exit=$?`, the exit code that matters is in the printed text.
        let output = output.with_echoed_exit_code();
        // A command that is still running may yet take effect, just like one that timed out.
        let is_still_running = output.running_handle().is_some();
        if is_still_running || output.has_timed_out() {
            return CallOutcome::TimedOut;
        }
        // If `cd app && curl ...` finds no such directory, the write never runs. Nor did it run if the "ok" of
        // `make && echo ok && curl ...` is missing. Only the whole output can show that a text is missing.
        let exited_with_error = output.exit_code.is_some_and(|code| code != 0);
        if exited_with_error && output.is_whole && self.preconditions.are_unmet(output.text) {
            return CallOutcome::NotSent;
        }
        // After `curl ... &`, success only means that curl started. As after a timeout, its result is unknown.
        if self.is_detached && !output.is_error {
            return CallOutcome::TimedOut;
        }
        // A killed command may already have sent its request. Prefer a specific cause, such as a printed timeout.
        if output.was_killed() {
            return ambiguous_network_or_http_error_in(output.text_without_header())
                .unwrap_or(CallOutcome::AmbiguousError);
        }

        // curl's failures can be read more exactly. For example, its error 7 means that it could not connect.
        if let ProgramKind::Curl { prints_status } = self.program_kind
            && let Some(failure) = curl::failure(self, output, prints_status)
        {
            return failure;
        }
        if output.is_error { self.outcome_after_error(output) } else { self.outcome_without_error_flag(output) }
    }

    /// Looks for a failure in the printed text, although the log does not flag the result as an error. For example,
    /// `curl ... | tail` exits with 0 even if curl fails.
    fn outcome_without_error_flag(&self, output: ShellOutput<'_>) -> CallOutcome {
        let printed = output.text_without_header();
        let outcome = outcome_of_unflagged_result(printed.trim());
        if outcome.is_success() {
            return json_error_in_last_line(printed).unwrap_or(outcome);
        }

        // The text reports an error. If the output is JSON from its very start, as in `{"error": "invalid amount"}`,
        // it is taken for the service's response to this write. Other text may come from any command in the line.
        let is_json_response = printed.trim_start().starts_with('{');
        if is_json_response { outcome } else { self.outcome_after_error(output) }
    }

    /// Something in the command line failed, which need not be this write.
    fn outcome_after_error(&self, output: ShellOutput<'_>) -> CallOutcome {
        let printed = output.text_without_header();
        // The agent's harness may refuse to run the line at all. There is then a message, but no exit code.
        if output.exit_code.is_none() && classify_error(printed).reason == Reason::NotRunByHarness {
            return CallOutcome::DEFINITE_REJECTION;
        }
        // After a failure such as a timeout, the write may have had an effect, whichever command reported the failure.
        let request_failure = network_or_http_error_in(printed);
        if let Some(outcome) = request_failure
            && outcome.is_ambiguous()
        {
            return outcome;
        }

        // Any other error may be a later command's: a missing `jq` after the pipe does not stop `curl`.
        if !self.is_last_fallible_step {
            return CallOutcome::AmbiguousError;
        }
        // A script may make many requests. If it printed something before it failed, some may have succeeded.
        if self.program_kind == ProgramKind::Script && has_output_before_error(printed) {
            return CallOutcome::AmbiguousError;
        }

        // From here on, the error is the write's own. A shell exits with 126 or 127 if it cannot run or find a program.
        if matches!(output.exit_code, Some(126 | 127)) || says_program_did_not_start(printed) {
            return CallOutcome::NotSent;
        }
        // Ambiguous failures were returned above, so only a rejection is left.
        if let Some(rejection) = request_failure {
            return rejection;
        }
        // A stack trace shows a crash, so its wording, such as "not found", is not taken for a service's refusal.
        let has_stack_trace = printed.contains("Traceback (most recent") || printed.contains("\n    at ");
        if has_stack_trace { CallOutcome::UnexplainedError } else { outcome_of_error(printed) }
    }
}

/// Finds an error such as `{"error": "timed out"}` in the last line, after output that looks successful.
fn json_error_in_last_line(printed: &str) -> Option<CallOutcome> {
    let json = printed.trim_end().lines().next_back().filter(|line| line.starts_with('{'))?;
    let outcome = outcome_of_unflagged_result(json);
    // The last line may be another command's. So ignore a refusal, which would wrongly rule out this write's effect.
    let is_error_with_possible_effect = outcome.is_ambiguous() || outcome == CallOutcome::UnexplainedError;
    is_error_with_possible_effect.then_some(outcome)
}
