//! The line that the guard writes to standard error if it cannot give a client a result. For example:
//!
//! ```text
//! withheld send_email once: call 7 may have taken effect
//! ```
//!
//! *Withheld* means that the request got a warning instead of being sent.
//!
//! The line quotes no arguments or responses, because clients keep logs.

use std::path::Path;

use super::{longest_lasting_reason, resolve_command};
use crate::guard::coordinator::ReplyContent;
use crate::guard::decision::{WithheldUntil, WithholdReason};
use crate::guard::error::printable_path;
use crate::guard::record::CallId;

/// Returns `None` if no person needs to know of this reply.
pub(in crate::guard) fn log_line(content: &ReplyContent, tool: &str, journal_path: &Path) -> Option<String> {
    Some(match content {
        ReplyContent::ServerResponse(_) | ReplyContent::JoinedCallResponse(..) | ReplyContent::Replay(..) => {
            return None;
        }
        ReplyContent::NoResponse(label) => {
            format!("no response from {tool}: {}", ask_to_check(label.call, journal_path))
        }
        ReplyContent::RefusedUntilResolved(blocking) => {
            format!("refused {tool}: {}", ask_to_check(blocking.reason.earlier_call, journal_path))
        }
        ReplyContent::WithheldWithWarning(blocking_calls) => {
            let WithholdReason { earlier_call: call, withheld_until, .. } = longest_lasting_reason(blocking_calls)?;
            match withheld_until {
                WithheldUntil::Forever => format!("withheld {tool}: call {call} took effect, as a person confirmed"),
                WithheldUntil::ResolvedByPerson => format!("withheld {tool}: {}", ask_to_check(call, journal_path)),
                WithheldUntil::EarlierCallEnds => format!("withheld {tool}: call {call} is still running"),
                WithheldUntil::ClientWarnedTwice | WithheldUntil::ClientWarnedOnce => {
                    let latest_call = blocking_calls.first()?.reason.earlier_call;
                    format!("withheld {tool} once: call {latest_call} may have taken effect")
                }
            }
        }
        ReplyContent::EndedElsewhereAndDeleted => format!("refused {tool}: the same call has ended in another session"),
        ReplyContent::JournalUnavailable(reason) => {
            format!("refused {tool}: {}: {reason}", printable_path(journal_path))
        }
    })
}

fn ask_to_check(call: CallId, journal_path: &Path) -> String {
    format!("check whether call {call} took effect, then run: {}", resolve_command(call, journal_path))
}
