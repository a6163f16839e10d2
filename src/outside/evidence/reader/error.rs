//! A text is known to report an error. What does it say about the call?
//!
//! | The call | For example | [`Reason`] |
//! |---|---|---|
//! | Never ran | "Invalid arguments for tool pay: …" in a log | `InvalidRequest` |
//! | May have succeeded unseen: the error is *ambiguous* | "Request timed out" | `Timeout` |
//! | Ran, and did not finish: the error is *ordinary* | "Rate limit exceeded" | `RateLimit` |
//!
//! A text often fits several reasons, and the first that fits decides. Words that merely quote `context.arguments`,
//! such as a ticket's title "Login timed out", are ignored.

mod earlier_steps;
mod hidden_cause;
mod hints;
mod message;
mod ordinary;
mod unlabelled_status;

use self::message::ErrorMessage;
use super::context::{Context, TextOrigin};
use super::lines::{self, FirstAndLastLine};
use super::phrases::{self, PhraseList, PhraseMatches};
use super::{Reason, ResponseKind, explicit_failure, http, page, rpc};

/// The longest line of an error that is read whole.
pub(super) const LINE_BYTES_MAX: usize = 32 << 10;

pub(super) fn classify(text: &str, context: Context<'_>) -> Reason {
    // The error quotes an HTML page such as `<title>502 Bad Gateway</title>`.
    if let Some(reason) = page::server_error(text, context.arguments) {
        return reason;
    }

    // An SDK has replaced the real error with "Error executing tool NAME". The real error may be a timeout, so
    // `ErrorWithoutCause` counts as ambiguous.
    if let Some(before) = hidden_cause::text_before_generic_error(text) {
        // Look for a cause only before those words, because the tool's name may be `set_timeout`.
        let reason = classify_cause(before, context);
        return if reason.is_ambiguous() { reason } else { Reason::ErrorWithoutCause };
    }

    let reason = classify_cause(text, context);
    let has_4xx_status = matches!(reason, Reason::ToolReports4xx(_));
    // "Error POSTing to endpoint: try again" looks ordinary, but a proxy has dropped the status, which may be a 5xx.
    if reason.kind() == ResponseKind::OrdinaryError && !has_4xx_status && hidden_cause::omits_http_status(text) {
        return Reason::ErrorWithoutCause;
    }
    reason
}

fn classify_cause(text: &str, context: Context<'_>) -> Reason {
    // An SDK has refused the arguments before the tool ran: "Invalid arguments for tool pay". This is believed only
    // in an imported log, which holds the SDK's own messages. If the text comes straight from a tool, that tool did
    // run, and may be passing on the error of another tool.
    let is_from_log = context.origin == TextOrigin::Log;
    if is_from_log && rpc::is_input_error(text.strip_prefix("Error: ").unwrap_or(text), context.tool) {
        return Reason::InvalidRequest;
    }

    // An SDK has refused the result after the tool ran: "Invalid tools/call result". That is ambiguous.
    let first_line = lines::truncate_middle(text.lines().next().unwrap_or_default());
    let first_line_phrases = PhraseMatches::new(&first_line);
    if first_line_phrases.has(PhraseList::InvalidOutput) || rpc::is_output_error(&first_line) {
        return Reason::InvalidOutput;
    }

    // Read only the first and the last line. Of a very long line, read only the start and the end.
    let bytes_at_each_end_of_line = LINE_BYTES_MAX / 2;
    let lines = FirstAndLastLine::new(text, context.arguments, bytes_at_each_end_of_line);
    let message = ErrorMessage::new(&lines, context.arguments);

    // A failure is *explicit* if the text names it, as in "Request timed out", "HTTP 404", or just "404". An ambiguous
    // one, such as the timeout, is returned at once. The 404 waits until the steps below have found nothing ambiguous.
    let explicit = explicit_failure::find(message.phrases())
        .or_else(|| phrases::error_status(text).map(http::classify_relayed_status));
    if let Some(reason) = explicit
        && reason.is_ambiguous()
    {
        return reason;
    }

    // The log says that the harness did not run the call, as Claude Code does with the tag `<tool_use_error>`.
    let log_says_not_run = is_from_log && first_line_phrases.has(PhraseList::NotRun);
    // That tag also surrounds the exception of a tool that did run. "Error calling tool" or a 404 reveals that case.
    if log_says_not_run && !first_line.contains("Error calling tool") && explicit.is_none() {
        return Reason::NotRunByHarness;
    }

    // Weaker signs of an ambiguous error, such as "not responding".
    if let Some(reason) = hints::ambiguous_failure(&message, explicit) {
        return reason;
    }
    // The unread middle of a long line may mention a timeout.
    if lines.is_truncated {
        return Reason::TooLargeToRead;
    }

    // An error is ordinary only if every search for an ambiguous one has failed.
    ordinary::classify(&message, explicit, context.tool)
}
