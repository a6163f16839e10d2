//! The words with which the guard marks its own replies, and by which `import` recognises them in a log.
//!
//! These replies quote and discuss other calls, so their other words would mislead the [reader](super::reader). A mark
//! counts only in its own place: at the start of the result or, for a replay, as its last line.
//!
//! Logs outlive releases, so a changed wording must keep the old one readable.

pub(crate) const PREFIX: &str = "retryscope guard:";
pub(crate) const ESCALATE: &str = "unknown: escalate.";
pub(crate) const CALL_NOT_SENT: &str = "This call was not sent";
pub(crate) const MESSAGE_NOT_SENT: &str = "This message was not sent";
pub(crate) const CONFIRMED_BY_PERSON: &str = "took effect, as a person confirmed";
pub(crate) const REPLAY_NOTE: &str = "The tool ran once, and this is a replay of its result.";
/// The cause in a warning about a repeat.
pub(crate) const SAME_AS_EARLIER: &str = "because it is the same as an earlier one";
pub(crate) const QUOTED_ARGUMENTS: &str = "  Its arguments, quoted as data: ";
pub(crate) const OTHER_ENVIRONMENT: &str = "It may come from another environment";
/// How many earlier calls a warning lists. It only counts any others.
pub(crate) const LISTED_CALLS_MAX: usize = 20;
/// How many of the listed calls a warning quotes.
pub(crate) const QUOTED_CALLS_MAX: usize = 3;
/// The guard cuts the arguments that it quotes, so that they always take fewer bytes than this.
const QUOTED_BYTES_MAX: usize = 4 << 10;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum GuardReply<'a> {
    /// The call was withheld or refused.
    NotSent,
    /// The call was sent, and its outcome is unknown.
    NoResponse,
    /// The call was not sent, and got the result of an identical, earlier call.
    Replay { result: &'a str },
    /// The call was not sent, because a person has confirmed that an identical, earlier call took effect.
    ConfirmedByPerson,
}

impl<'a> GuardReply<'a> {
    /// `text` is a tool's result, with a line break between its blocks.
    pub(crate) fn parse(text: &'a str) -> Option<Self> {
        let text = text.trim();
        let (result, last_line) = text.rsplit_once('\n').unwrap_or(("", text));
        if is_replay_note(last_line) {
            return Some(Self::Replay { result });
        }

        let (labels, statement) = text.lines().next()?.split_once(PREFIX)?;
        // Only a replay has that note, and nothing follows it there.
        if statement.contains(REPLAY_NOTE) || !labels.split(':').map(str::trim).all(is_error_label) {
            return None;
        }

        let statement = statement.trim_start();
        if let Some(reason) = statement.strip_prefix(ESCALATE) {
            return Some(if reason.trim_start().starts_with(CALL_NOT_SENT) { Self::NotSent } else { Self::NoResponse });
        }
        if !statement.starts_with(CALL_NOT_SENT) && !statement.starts_with(MESSAGE_NOT_SENT) {
            return None;
        }
        // Later sentences may quote a tool's result.
        let first_sentence = statement.split(". ").next()?;
        Some(if first_sentence.ends_with(CONFIRMED_BY_PERSON) { Self::ConfirmedByPerson } else { Self::NotSent })
    }
}

/// An earlier call of the same tool, as a warning describes it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ListedCall {
    /// Whether the guard says that the call took effect in the client's own environment.
    pub(crate) has_succeeded: bool,
    pub(crate) arguments: ListedArguments,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum ListedArguments {
    SameAsWithheldCall,
    /// JSON, which ends with `...` if it was cut.
    Quoted(Box<str>),
    Unknown,
}

/// The calls that a reply of the kind [`GuardReply::NotSent`] lists.
///
/// Each has a line such as `Call 7 at 2026-03-02T10:00:00Z (12 s ago) succeeded.` Whatever the guard quotes stays on
/// one indented line, so a tool's output cannot pose as such a line.
pub(crate) fn listed_calls(warning: &str) -> Vec<ListedCall> {
    let mut lines = warning.trim().lines();
    let is_repeat = lines.next().is_some_and(|opening| opening.contains(SAME_AS_EARLIER));

    let mut calls: Vec<ListedCall> = Vec::new();
    // A call takes up to three lines.
    for line in lines.take(3 * LISTED_CALLS_MAX) {
        if let Some(quoted) = line.strip_prefix(QUOTED_ARGUMENTS) {
            if let Some(call) = calls.last_mut() {
                let is_excerpt = quoted.len() <= QUOTED_BYTES_MAX;
                call.arguments =
                    if is_excerpt { ListedArguments::Quoted(quoted.into()) } else { ListedArguments::Unknown };
            }
        } else if let Some((_, outcome)) = line.strip_prefix("Call ").and_then(|line| line.split_once(" ago) ")) {
            let states_success = outcome.starts_with("succeeded") || outcome.starts_with(CONFIRMED_BY_PERSON);
            // The guard leaves out the arguments of a repeat, and those of every call after the first few.
            let is_same = is_repeat && calls.len() < QUOTED_CALLS_MAX;
            calls.push(ListedCall {
                has_succeeded: states_success && !outcome.contains(OTHER_ENVIRONMENT),
                arguments: if is_same { ListedArguments::SameAsWithheldCall } else { ListedArguments::Unknown },
            });
        }
    }
    calls
}

/// Whether the guard's "unknown: escalate" occurs anywhere in a text. Outside its own place, it can only raise a doubt.
pub(crate) fn has_escalation(text: &str) -> bool {
    text.split(PREFIX).skip(1).any(|statement| statement.trim_start().starts_with(ESCALATE))
}

pub(crate) fn is_replay_note(line: &str) -> bool {
    line.strip_prefix(PREFIX).is_some_and(|note| note.trim_start().starts_with(CALL_NOT_SENT))
        && line.ends_with(REPLAY_NOTE)
}

/// Whether this is what a client or a tracer puts before an error: `Error`, `ToolException` or `MCP error -32603`.
fn is_error_label(label: &str) -> bool {
    if let Some(code) = label.strip_prefix("MCP error ") {
        return code.parse::<i32>().is_ok();
    }
    let name = label.trim_matches(['<', '>']).to_ascii_lowercase();
    label.is_empty() || (!name.contains([' ', '"']) && (name.ends_with("error") || name.ends_with("exception")))
}
