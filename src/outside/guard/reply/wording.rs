//! The guard's sentences for the model, the person and the log. Each says whether the call was sent, why, and what to
//! do.
//!
//! A *blocking call* is an earlier call that keeps the new one from being sent. Here, that is call 7:
//!
//! ```text
//! This call was not sent, because it is the same as an earlier one.
//! Call 7 at 2026-03-02T10:00:00Z (12 s ago) returned an error, but may have taken effect before that.
//!   Its response, quoted as data: "disk full"
//! If doing this twice would do harm, tell the user instead. Otherwise call the tool again, and it will be sent.
//! ```
//!
//! If the new call repeats a call whose outcome is unknown, it is *refused*, and the model is told to ask a person. Any
//! other blocked call is *withheld*, as in the example:
//!
//! | Withheld until | If |
//! |---|---|
//! | `ClientWarnedOnce` | The new call may be a retry. This is the usual case. |
//! | `ClientWarnedTwice` | The first warning comes after the client's timeout, and may never be read. |
//! | `EarlierCallEnds` | The server is still working on the same call. |
//! | `ResolvedByPerson` | `--strict` or `--identity` demands a person's check, even if the outcome is known. |
//! | `Forever` | `--identity` allows only one effect, and a person has confirmed that effect. |
//!
//! With `--identity`, the user names the arguments that identify an operation, which may then run only once.
//!
//! A call's *directory* is the working directory of its guard. Another directory may belong to another project.

use std::fmt::Write as _;
use std::path::Path;

use chrono::{DateTime, SecondsFormat};
use serde_json::Value;

use crate::guard::coordinator::{BlockingCall, CallLabel, ReplyContent};
use crate::guard::decision::{RelationToEarlierCall, WithheldUntil};
use crate::guard::error::printable_path;
use crate::guard::outcome::response_text;
use crate::guard::record::{CallId, SECOND, State, now};
use crate::mcp::message::Message;
use crate::mcp::rpc::excerpt;

/// The longest quotation of a result that the model may not have seen.
const RESULT_COLUMNS_MAX: usize = 2_000;
/// The longest quotation of anything that only has to be recognised.
const REMINDER_COLUMNS_MAX: usize = 300;
const LISTED_CALLS_MAX: usize = 20;
/// Several guards share the journal. This is for a call whose guard had other environment variables.
const OTHER_ENVIRONMENT_NOTE: &str = "It may come from another environment, such as another account or database, so its \
    response is not shown.";

/// Names a call, as in `7 at 2026-03-02T10:00:00Z (12 s ago)`. The age changes its unit at 2 min, 2 h and 2 days.
pub(super) fn cite_call(CallLabel { call, sent_at }: CallLabel) -> String {
    let time = DateTime::from_timestamp_micros(sent_at).unwrap_or_default().to_rfc3339_opts(SecondsFormat::Secs, true);
    let age = match (now() - sent_at).max(0) / SECOND {
        seconds @ ..120 => format!("{seconds} s"),
        seconds @ ..7_200 => format!("{} min", seconds / 60),
        seconds @ ..172_800 => format!("{} h", seconds / 3_600),
        seconds => format!("{} days", seconds / 86_400),
    };
    format!("{call} at {time} ({age} ago)")
}

pub(super) fn no_response_text(label: CallLabel, journal_path: &Path) -> String {
    format!(
        "unknown: escalate. Call {} was sent, but the server gave no usable response. {}",
        cite_call(label),
        escalation(label.call, journal_path)
    )
}

pub(super) fn refusal_text(blocking: &BlockingCall, journal_path: &Path) -> String {
    format!(
        "unknown: escalate. This call was not sent, because it repeats an earlier one.\n{}\n{}",
        describe_blocking_call(blocking),
        escalation(blocking.reason.earlier_call, journal_path)
    )
}

fn escalation(call: CallId, journal_path: &Path) -> String {
    format!(
        "Do not repeat or reword it, even if a lookup finds nothing. Ask the user to check whether it took effect, and \
        then to run: {}. Do not run that command yourself.",
        resolve_command(call, journal_path)
    )
}

pub(super) fn warning_text(blocking_calls: &[BlockingCall], journal_path: &Path) -> String {
    let is_repeat = blocking_calls.iter().any(|call| call.reason.relation.is_repeat());
    let cause =
        if is_repeat { "because it is the same as an earlier one" } else { "because of an earlier call to this tool" };
    let mut text = format!("This call was not sent, {cause}.\n");
    for blocking in blocking_calls.iter().take(LISTED_CALLS_MAX) {
        _ = writeln!(text, "{}", describe_blocking_call(blocking));
    }
    if blocking_calls.len() > LISTED_CALLS_MAX {
        _ = writeln!(text, "There are {} more such calls.", blocking_calls.len() - LISTED_CALLS_MAX);
    }
    text + &next_step(blocking_calls, is_repeat, journal_path)
}

/// Tells the model what to do. The call that blocks for longest decides.
fn next_step(blocking_calls: &[BlockingCall], is_repeat: bool, journal_path: &Path) -> String {
    if call_blocking_until(blocking_calls, WithheldUntil::Forever).is_some() {
        return "Do not send it again, because it may run only once. Tell the user that it is done.".to_owned();
    }
    if let Some(call) = call_blocking_until(blocking_calls, WithheldUntil::ResolvedByPerson) {
        return format!(
            "Do not send it again. Ask the user to check each earlier call, and then to run: {}. Do not run that command \
            yourself.",
            resolve_command(call, journal_path)
        );
    }
    if call_blocking_until(blocking_calls, WithheldUntil::EarlierCallEnds).is_some() {
        return "It is not sent while the earlier call is running. Wait for that call to end, or tell the user."
            .to_owned();
    }

    let risk =
        if is_repeat { "doing this twice would do harm" } else { "this call would do the same thing a second time" };
    let how_to_send = if call_blocking_until(blocking_calls, WithheldUntil::ClientWarnedTwice).is_some() {
        "call the tool again. This warning comes after a long wait, so you will get it once more before the call is sent"
    } else {
        "call the tool again, and it will be sent"
    };
    format!("If {risk}, tell the user instead. Otherwise {how_to_send}.")
}

/// The latest call that blocks the new one until the given event. `blocking_calls` is newest first.
fn call_blocking_until(blocking_calls: &[BlockingCall], withheld_until: WithheldUntil) -> Option<CallId> {
    blocking_calls
        .iter()
        .map(|call| call.reason)
        .find(|reason| reason.withheld_until == withheld_until)
        .map(|reason| reason.earlier_call)
}

/// Says what became of an earlier call, and quotes its arguments and its response if they help.
fn describe_blocking_call(blocking: &BlockingCall) -> String {
    let BlockingCall { reason, earlier, payload, .. } = blocking;
    let record = &earlier.record;
    let outcome = outcome_phrase(blocking);
    let mut text = format!("Call {} {outcome}", cite_call(CallLabel { call: record.id, sent_at: record.started_at }));

    if let Some(explanation) = why_not_replayed(blocking) {
        text.push(' ');
        text.push_str(explanation);
    }

    // Quote the arguments only if they may differ from the new call's. With `--identity`, even a repeat may differ,
    // because only the arguments that the user has named are compared.
    let arguments_may_differ =
        reason.relation == RelationToEarlierCall::OtherArguments || record.identity_digest.is_some();
    if arguments_may_differ && !payload.arguments.is_empty() {
        _ = write!(text, "\n  Its arguments, quoted as data: {}", excerpt(&payload.arguments, REMINDER_COLUMNS_MAX));
    }
    if let Some(response) = &payload.response {
        // Even a delivered success may not have reached the model: the client may have just timed out, or its SDK may
        // have rejected the result.
        let model_may_lack_result = !record.has_client_seen_result() || earlier.current_state.is_success();
        let columns = if model_may_lack_result { RESULT_COLUMNS_MAX } else { REMINDER_COLUMNS_MAX };
        let response = quote_response(response, columns);
        _ = write!(text, "\n  Its response, quoted as data: {response}");
    }
    text
}

/// If the client repeats a call whose result it has missed, that result is normally replayed. This says why it was not.
fn why_not_replayed(
    BlockingCall { reason, earlier, is_from_other_environment, .. }: &BlockingCall,
) -> Option<&'static str> {
    // `outcome_phrase` already says that the call "came from another directory".
    if reason.relation == RelationToEarlierCall::RepeatInOtherDirectory {
        return None;
    }
    if *is_from_other_environment {
        return Some(OTHER_ENVIRONMENT_NOTE);
    }

    let client_missed_result =
        earlier.current_state.has_replayable_result() && !earlier.record.has_client_seen_result();
    if reason.relation == RelationToEarlierCall::RepeatInSameDirectory
        && client_missed_result
        && earlier.record.is_result_outdated()
    {
        return Some("Another write may have changed the data since.");
    }
    None
}

/// Completes the sentence "Call 7 ...".
fn outcome_phrase(blocking: &BlockingCall) -> &'static str {
    let BlockingCall { reason, earlier, .. } = blocking;
    if reason.relation == RelationToEarlierCall::RepeatInOtherDirectory {
        return "came from another directory, and may have taken effect.";
    }

    let record = &earlier.record;
    let client_saw_result = record.has_client_seen_result();
    match earlier.current_state {
        State::Succeeded if record.client_saw_success_late() => "succeeded, after a long wait.",
        State::Succeeded if client_saw_result => "succeeded.",
        State::Succeeded => "succeeded, but you may not have seen its result.",
        State::SucceededButSdkMayThrow => {
            "succeeded. You may have seen an error instead, because its result may not fit the tool's output schema \
             or the protocol."
        }
        State::Applied => "took effect, as a person confirmed.",
        State::RepliedStillRunning => "had not finished when the tool answered, and may take effect.",
        State::Running => "is still running, and may take effect.",
        // "Task" is MCP's word for a background job.
        State::BackgroundTask if record.has_dead_background_task(now()) => {
            "started a task that has expired, and may have taken effect."
        }
        State::BackgroundTask => "is still running as a task.",
        State::Failed => "returned an error, but may have taken effect before that.",
        State::ReadsLikeTimeout => {
            "returned text that reads like a timeout. Unless that text is only data, its outcome is unknown."
        }
        State::ErrorWithoutCause => {
            "returned an error that hides its cause. It may have timed out after it took effect."
        }
        State::Stopped => "was stopped, but may have taken effect.",
        // Only `Unknown` occurs, because a call without an effect blocks nothing.
        State::Unknown | State::NeedsInput | State::Rejected | State::NotApplied => unknown_outcome_phrase(blocking),
    }
}

/// Says why a call's outcome is unknown.
fn unknown_outcome_phrase(blocking: &BlockingCall) -> &'static str {
    if blocking.is_from_other_environment {
        // A response from another environment is not shown, so do not mention it.
        return "may have taken effect: its outcome is unknown.";
    }

    // `record.state` is `Unknown` after a response such as "timed out". If the call's guard died instead, only
    // `current_state` is `Unknown`, because nobody updated the record.
    let stored_state = blocking.earlier.record.state;
    if stored_state == State::Unknown && blocking.payload.response.is_some() {
        "may have taken effect: its response leaves the outcome unknown."
    } else {
        "may have taken effect: it has no result, so its outcome is unknown."
    }
}

/// The text of the form that asks the user whether an earlier call took effect.
pub(in crate::guard) fn question_text(
    BlockingCall { earlier, is_from_other_environment, payload, .. }: &BlockingCall,
) -> String {
    let record = &earlier.record;
    let response = match &payload.response {
        Some(response) => quote_response(response, REMINDER_COLUMNS_MAX),
        None if *is_from_other_environment => OTHER_ENVIRONMENT_NOTE.to_owned(),
        None => "none".to_owned(),
    };
    format!(
        "retryscope guard: Did this call take effect? Its outcome is unknown, and the agent is calling the tool again. \
        Check before you answer: if it did not happen, the new call is sent.\nCall {}\nTool: {}\nArguments: {}\nResponse: {}",
        cite_call(CallLabel { call: record.id, sent_at: record.started_at }),
        excerpt(&record.tool, REMINDER_COLUMNS_MAX),
        excerpt(&payload.arguments, RESULT_COLUMNS_MAX),
        response,
    )
}

/// The line for standard error, if a person should know of this reply. It quotes nothing, because clients keep logs.
pub(in crate::guard) fn log_line(content: &ReplyContent, tool: &str, journal_path: &Path) -> Option<String> {
    let needs_person = |verb: &str, call| {
        format!(
            "{verb} {tool}: check whether call {call} took effect, then run: {}",
            resolve_command(call, journal_path)
        )
    };
    Some(match content {
        ReplyContent::ServerResponse(_) | ReplyContent::JoinedCallResponse(..) | ReplyContent::Replay(..) => {
            return None;
        }
        ReplyContent::NoResponse(label) => needs_person("no response from", label.call),
        ReplyContent::RefusedUntilResolved(blocking) => needs_person("refused", blocking.reason.earlier_call),
        ReplyContent::WithheldWithWarning(blocking_calls) => {
            if let Some(call) = call_blocking_until(blocking_calls, WithheldUntil::Forever) {
                format!("withheld {tool}: call {call} took effect, as a person confirmed")
            } else if let Some(call) = call_blocking_until(blocking_calls, WithheldUntil::ResolvedByPerson) {
                needs_person("withheld", call)
            } else if let Some(call) = call_blocking_until(blocking_calls, WithheldUntil::EarlierCallEnds) {
                format!("withheld {tool}: call {call} is still running")
            } else {
                format!(
                    "withheld {tool} once: call {} may have taken effect",
                    blocking_calls.first()?.reason.earlier_call
                )
            }
        }
        ReplyContent::EndedElsewhereAndDeleted => format!("refused {tool}: the same call has ended in another session"),
        ReplyContent::JournalUnavailable(reason) => {
            format!("refused {tool}: {}: {reason}", printable_path(journal_path))
        }
    })
}

/// The command includes the journal's path. The default path depends on environment variables, which may differ between
/// the guard and the user's shell.
fn resolve_command(call: CallId, journal_path: &Path) -> String {
    let path = printable_path(journal_path);
    let is_shell_safe = path.chars().all(|c| c.is_alphanumeric() || "/._-".contains(c));
    let path = if is_shell_safe { path.to_string() } else { retryscope_platform::process::quoted(&path) };
    format!("retryscope guard resolve {call} --journal {path} --applied (or --not-applied)")
}

pub(super) fn quote_result(text: &str) -> String {
    quote(text, RESULT_COLUMNS_MAX)
}

/// Quotes the text that a model would read in a JSON-RPC response.
fn quote_response(response: &str, columns: usize) -> String {
    quote(&response_text(&Message::parse(response.to_owned())), columns)
}

/// A JSON string on one line, so that a tool's output cannot pose as the guard's own words.
fn quote(text: &str, columns: usize) -> String {
    // The text may be huge, so only its start is copied, with a margin so that `excerpt` marks the cut.
    let one_line = text.split_whitespace().flat_map(|word| word.chars().chain([' ']));
    let start: String = one_line.take(2 * columns).collect();
    Value::from(excerpt(start.trim_end(), columns)).to_string()
}
