//! Finds a try of `curl --retry` that may have had an effect, and that curl may therefore have sent twice.
//!
//! The exit code describes only the last try, so the earlier ones are read from what they printed:
//!
//! | Options | A try that got a 502 prints |
//! |---|---|
//! | `-f` | `curl: (22) The requested URL returned error: 502` |
//! | `-i`, `-v` | `HTTP/1.1 502 Bad Gateway` |
//! | No `-f` | Its body, such as `<title>502 Bad Gateway</title>` |
//! | No `-s` | `Warning: Problem : HTTP error. Will retry in 1 seconds.` |

use serde::de::IgnoredAny;

use super::{PlaceInCommand, ShellOutput, curl};
use crate::import::failure::outcome_of_unflagged_result;
use crate::import::shell::ProgramKind;
use crate::import::task::CallOutcome;

/// How curl starts its announcement of a retry, in current and in older versions.
const RETRY_WARNINGS: [&str; 2] = ["Warning: Problem", "Warning: Transient problem"];
/// libcurl's messages for a timeout before it has a connection.
const CONNECT_TIMEOUTS: [&str; 3] =
    ["Failed to connect to ", "Connection timed out after ", "Resolving timed out after "];

/// How such a try ended. `None` if there is none, or if this is no `curl --retry`.
pub(super) fn ambiguous_try(place: &PlaceInCommand, output: ShellOutput<'_>) -> Option<CallOutcome> {
    let ProgramKind::Curl { prints_status, has_several_requests, retries: true } = place.program_kind else {
        return None;
    };
    let printed = output.printed_text();

    let mut has_connect_timeout = false;
    let mut was_try_refused = false;
    for line in printed.lines() {
        // A redirect or a second URL may find no connection after the first request has had its effect.
        if is_connect_timeout(line) && !has_several_requests {
            has_connect_timeout = true;
            was_try_refused = true;
        } else if let Some(failure) = failure_in_line(line) {
            if failure.is_ambiguous() {
                return Some(failure);
            }
            was_try_refused = true;
        }

        // The warning is the same after a 429 and after a 502, so only a refusal before it rules out an effect.
        if RETRY_WARNINGS.iter().any(|warning| line.contains(warning)) {
            if !was_try_refused {
                return Some(CallOutcome::AmbiguousError);
            }
            was_try_refused = false;
        }
    }

    let last_try = if has_connect_timeout {
        curl::failure_in_final_number(printed, place, prints_status)
    } else {
        curl::failure(place, output, prints_status)
    };
    // Here, `AmbiguousError` only says that the last try found no connection, which shows nothing about the others.
    last_try.filter(|failure| failure.is_ambiguous() && *failure != CallOutcome::AmbiguousError)
}

fn is_connect_timeout(line: &str) -> bool {
    line.split_once("curl: (28) ")
        .is_some_and(|(_, message)| CONNECT_TIMEOUTS.iter().any(|start| message.starts_with(start)))
}

fn failure_in_line(line: &str) -> Option<CallOutcome> {
    if let Some(code) = curl::code_in_message(line) {
        return curl::failure_with_code(code, line);
    }
    // With `-sv`, only the verbose log has these errors.
    if line.starts_with("* Operation timed out") {
        return Some(CallOutcome::TimedOut);
    }
    if line.starts_with("* Empty reply from server") || line.starts_with("* Recv failure") {
        return Some(CallOutcome::ConnectionReset);
    }

    // A body's data may mention a timeout, so only a status counts.
    let mut statuses = [status_in_body(line), status_in_status_line(line)].into_iter().flatten();
    statuses.find(|status| *status >= 400).map(CallOutcome::Status)
}

/// Reads `HTTP/2 502`. That may follow the `<` of the verbose log, or a body without a final line break.
fn status_in_status_line(line: &str) -> Option<u16> {
    let (before, version_and_status) = line.split_once("HTTP/")?;
    if !matches!(before, "" | "< ") && !before.ends_with(['}', '>']) {
        return None;
    }
    version_and_status.split(' ').nth(1)?.parse().ok()
}

/// The status that a page's title names, or a JSON error. The next try's output may follow on the same line.
fn status_in_body(line: &str) -> Option<u16> {
    let outcome = if line.starts_with('{') {
        let mut values = serde_json::Deserializer::from_str(line).into_iter::<IgnoredAny>();
        values.next()?.ok()?;
        outcome_of_unflagged_result(&line[..values.byte_offset()])
    } else if line.contains("<title>") {
        // As part of a page, a title such as "Top 500 songs" is not taken for a status.
        outcome_of_unflagged_result(&format!("<html>{line}"))
    } else {
        return None;
    };
    if let CallOutcome::Status(status) = outcome { Some(status) } else { None }
}
