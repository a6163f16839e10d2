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
