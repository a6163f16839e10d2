//! Decides how a write ended, if something in its command line failed.
//!
//! In `curl -d a=1 URL | jq .id`, a missing `jq` causes an error after the request was sent. So an error rules out an
//! effect only if it is the write's own, or shows that the write never ran. Otherwise the outcome is *ambiguous*: the
//! write may have had an effect.

use super::{PlaceInCommand, ShellOutput};
use crate::evidence::reader::Reason;
use crate::import::failure::error_lines::{
    has_output_before_error, network_or_http_error_in, says_program_did_not_start,
};
use crate::import::failure::{classify_error, outcome_of_error};
use crate::import::shell::ProgramKind;
use crate::import::task::CallOutcome;

/// `place` is the write's position in the command line, and `output` comes from the whole line.
pub(super) fn outcome_of_write(place: &PlaceInCommand, output: ShellOutput<'_>) -> CallOutcome {
    let printed = output.printed_text();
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
    if !place.is_last_fallible_step {
        return CallOutcome::AmbiguousError;
    }
    // A script may make many requests. If it printed something before it failed, some may have succeeded.
    if place.program_kind == ProgramKind::Script && has_output_before_error(printed) {
        return CallOutcome::AmbiguousError;
    }

    // From here on, the error is the write's own. A shell exits with 126 or 127 if it cannot run or find a program.
    if matches!(output.exit_code, Some(126 | 127)) || says_program_did_not_start(printed) {
        return CallOutcome::NotSent;
    }
    // Ambiguous failures were returned above, so only a rejection is left, such as HTTP 404.
    if let Some(rejection) = request_failure {
        return rejection;
    }
    // A stack trace shows a crash, so its wording, such as "not found", is not taken for a service's refusal.
    let has_stack_trace = printed.contains("Traceback (most recent") || printed.contains("\n    at ");
    if has_stack_trace {
        return CallOutcome::UnexplainedError;
    }
    // The wording decides: "template not found" is an apparent rejection, and "something went wrong" is unexplained.
    outcome_of_error(printed)
}
