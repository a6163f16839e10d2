//! The guard's sentences for the model, the person and the log. Each says whether the call was sent, why, and what to
//! do.
//!
//! An `Obstacle` is an earlier call that keeps the new one from being sent, and its `Release` is the event that lifts
//! the block. A *foreign* call was made with other environment variables.

use std::fmt::Write as _;
use std::path::Path;

use chrono::{DateTime, SecondsFormat};
use serde_json::Value;

use crate::guard::coordinator::{Answer, Citation, Obstacle};
use crate::guard::decision::{Relation, Release};
use crate::guard::error::shown;
use crate::guard::outcome::summary;
use crate::guard::record::{CallId, SECOND, State, now};
use crate::mcp::message::Message;
use crate::mcp::rpc::excerpt;

/// For a result that the model may not have seen.
const RESULT_COLUMNS_MAX: usize = 2_000;
/// For anything that only has to be recognised.
const REMINDER_COLUMNS_MAX: usize = 300;
const LISTED_CALLS_MAX: usize = 20;
const FOREIGN: &str = "It may come from another environment, such as another account or database, so its response is \
    not shown.";

/// As in `call 7 at 2026-03-02T10:00:00Z (12 s ago)`.
pub(super) fn cite(Citation { call, sent_at }: Citation) -> String {
    let time = DateTime::from_timestamp_micros(sent_at).unwrap_or_default().to_rfc3339_opts(SecondsFormat::Secs, true);
    let age = match (now() - sent_at).max(0) / SECOND {
        seconds @ ..120 => format!("{seconds} s"),
        seconds @ ..7_200 => format!("{} min", seconds / 60),
        seconds @ ..172_800 => format!("{} h", seconds / 3_600),
        seconds => format!("{} days", seconds / 86_400),
    };
    format!("{call} at {time} ({age} ago)")
}

pub(super) fn no_response(call: Citation, journal: &Path) -> String {
    format!(
        "unknown: escalate. Call {} was sent, but the server gave no usable response. {}",
        cite(call),
        escalation(call.call, journal)
    )
}

pub(super) fn refused(obstacle: &Obstacle, journal: &Path) -> String {
    format!(
        "unknown: escalate. This call was not sent, because it repeats an earlier one.\n{}\n{}",
        describe(obstacle),
        escalation(obstacle.doubt.call, journal)
    )
}

fn escalation(call: CallId, journal: &Path) -> String {
    format!(
        "Do not repeat or reword it, even if a lookup finds nothing. Ask the user to check whether it took effect, and \
        then to run: {}. Do not run that command yourself.",
        resolve_command(call, journal)
    )
}

pub(super) fn withheld(obstacles: &[Obstacle], journal: &Path) -> String {
    let is_repeat = obstacles.iter().any(|obstacle| obstacle.doubt.relation != Relation::SameTool);
    let cause = if is_repeat { "it is the same as an earlier one" } else { "of an earlier call to this tool" };
    let mut text = format!("This call was not sent, because {cause}.\n");
    for obstacle in obstacles.iter().take(LISTED_CALLS_MAX) {
        _ = writeln!(text, "{}", describe(obstacle));
    }
    if obstacles.len() > LISTED_CALLS_MAX {
        _ = writeln!(text, "There are {} more such calls.", obstacles.len() - LISTED_CALLS_MAX);
    }
    text + &next_step(obstacles, is_repeat, journal)
}

fn next_step(obstacles: &[Obstacle], is_repeat: bool, journal: &Path) -> String {
    if released_by(obstacles, Release::Never).is_some() {
        return "Do not send it again, because it may run only once. Tell the user that it is done.".to_owned();
    }
    if let Some(call) = released_by(obstacles, Release::Resolution) {
        return format!(
            "Do not send it again. Ask the user to check each earlier call, and then to run: {}. Do not run that command \
            yourself.",
            resolve_command(call, journal)
        );
    }
    if released_by(obstacles, Release::End).is_some() {
        return "It is not sent while the earlier call is running. Wait for that call to end, or tell the user."
            .to_owned();
    }

    let risk =
        if is_repeat { "doing this twice would do harm" } else { "this call would do the same thing a second time" };
    let way = if released_by(obstacles, Release::NextWarning).is_some() {
        "call the tool again. This warning comes after a long wait, so you will get it once more before the call is sent"
    } else {
        "call the tool again, and it will be sent"
    };
    format!("If {risk}, tell the user instead. Otherwise {way}.")
}

/// The latest call that holds back the new one until this event.
fn released_by(obstacles: &[Obstacle], release: Release) -> Option<CallId> {
    obstacles.iter().map(|it| it.doubt).find(|doubt| doubt.release == release).map(|doubt| doubt.call)
}

fn describe(Obstacle { doubt, earlier, is_foreign, payload }: &Obstacle) -> String {
    let record = &earlier.record;
    let is_seen = record.seen_at.is_some();
    let status = match earlier.state {
        _ if doubt.relation == Relation::OtherDirectory => "came from another directory, and may have taken effect.",
        State::Succeeded if is_seen && record.held_until.is_some() => "succeeded, after a long wait.",
        State::Succeeded if is_seen => "succeeded.",
        State::Succeeded => "succeeded, but you may not have seen its result.",
        State::Disputed => {
            "succeeded. You may have seen an error instead, because its result may not fit the tool's output schema \
             or the protocol."
        }
        State::Applied => "took effect, as a person confirmed.",
        State::Accepted => "had not finished when the tool answered, and may take effect.",
        State::Running => "is still running, and may take effect.",
        State::Task if record.has_dead_task(now()) => "started a task that has expired, and may have taken effect.",
        State::Task => "is still running as a task.",
        State::Failed => "returned an error, but may have taken effect before that.",
        State::GuessedTimeout => {
            "returned text that reads like a timeout. Unless that text is only data, its outcome is unknown."
        }
        State::HiddenCause => "returned an error that hides its cause. It may have timed out after it took effect.",
        State::Stopped => "was stopped, but may have taken effect.",
        _ if *is_foreign => "may have taken effect: its outcome is unknown.",
        _ if record.state == State::Unknown && payload.response.is_some() => {
            "may have taken effect: its response leaves the outcome unknown."
        }
        _ => "may have taken effect: it has no result, so its outcome is unknown.",
    };
    let mut text = format!("Call {} {status}", cite(Citation { call: record.id, sent_at: record.started_at }));
    let is_unseen_repeat = doubt.relation == Relation::SameOperation && !is_seen && earlier.state.has_result();
    if *is_foreign && doubt.relation != Relation::OtherDirectory {
        text.push(' ');
        text.push_str(FOREIGN);
    } else if is_unseen_repeat && record.is_superseded() {
        text.push_str(" Another write may have changed the data since.");
    }
    // With `--identity`, the same operation may have other arguments.
    if !payload.arguments.is_empty() && (doubt.relation == Relation::SameTool || record.identity.is_some()) {
        _ = write!(text, "\n  Its arguments, quoted as data: {}", excerpt(&payload.arguments, REMINDER_COLUMNS_MAX));
    }
    if let Some(response) = &payload.response {
        let is_news = earlier.state.is_success() || !is_seen;
        let columns = if is_news { RESULT_COLUMNS_MAX } else { REMINDER_COLUMNS_MAX };
        let response = quote(&summary(&Message::parse(response.clone())), columns);
        _ = write!(text, "\n  Its response, quoted as data: {response}");
    }
    text
}

/// The message of an elicitation.
pub(in crate::guard) fn question(Obstacle { earlier, is_foreign, payload, .. }: &Obstacle) -> String {
    let record = &earlier.record;
    let response = payload.response.clone().map(|response| summary(&Message::parse(response)));
    let missing = if *is_foreign { FOREIGN } else { "none" };
    format!(
        "retryscope guard: Did this call take effect? Its outcome is unknown, and the agent is calling the tool again. \
        Check before you answer: if it did not happen, the new call is sent.\nCall {}\nTool: {}\nArguments: {}\nResponse: {}",
        cite(Citation { call: record.id, sent_at: record.started_at }),
        excerpt(&record.tool, REMINDER_COLUMNS_MAX),
        excerpt(&payload.arguments, RESULT_COLUMNS_MAX),
        response.map_or_else(|| missing.to_owned(), |response| quote(&response, REMINDER_COLUMNS_MAX)),
    )
}

/// The line for standard error, if a person should know of this answer. It quotes nothing, because clients keep logs.
pub(in crate::guard) fn log_line(answer: &Answer, tool: &str, journal: &Path) -> Option<String> {
    let needs_person = |verb: &str, call| {
        format!("{verb} {tool}: check whether call {call} took effect, then run: {}", resolve_command(call, journal))
    };
    Some(match answer {
        Answer::Response(_) | Answer::Joined(..) | Answer::Replay(..) => return None,
        Answer::NoResponse(call) => needs_person("no response from", call.call),
        Answer::Refused(obstacle) => needs_person("refused", obstacle.doubt.call),
        Answer::Withheld(obstacles) => {
            let releases = [Release::Never, Release::Resolution, Release::End];
            match releases.map(|release| released_by(obstacles, release)) {
                [Some(call), ..] => format!("withheld {tool}: call {call} took effect, as a person confirmed"),
                [_, Some(call), _] => needs_person("withheld", call),
                [.., Some(call)] => format!("withheld {tool}: call {call} is still running"),
                _ => format!("withheld {tool} once: call {} may have taken effect", obstacles.first()?.doubt.call),
            }
        }
        Answer::Expired => format!("refused {tool}: the same call has ended in another session"),
        Answer::Unavailable(reason) => format!("refused {tool}: {}: {reason}", shown(journal)),
    })
}

/// Names the journal, because a client may give the guard another environment than the user's shell has.
fn resolve_command(call: CallId, journal: &Path) -> String {
    let path = shown(journal);
    let is_plain = path.chars().all(|c| c.is_alphanumeric() || "/._-".contains(c));
    let path = if is_plain { path.to_string() } else { retryscope_platform::process::quoted(&path) };
    format!("retryscope guard resolve {call} --journal {path} --applied (or --not-applied)")
}

pub(super) fn quote_result(text: &str) -> String {
    quote(text, RESULT_COLUMNS_MAX)
}

/// A JSON string on one line, so that a tool's output cannot pose as the guard's own words.
fn quote(text: &str, columns: usize) -> String {
    let start: String = text.chars().take(2 * columns).collect();
    let one_line = start.split_whitespace().collect::<Vec<_>>().join(" ");
    Value::from(excerpt(&one_line, columns)).to_string()
}
