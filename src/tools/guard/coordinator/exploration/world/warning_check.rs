//! Checks, for the [model checker](super::super), that a warning does not block a client for ever.
//!
//! For each [blocking call](crate::guard) in a warning, the guard says when a repeat of the request will be sent:
//!
//! | `WithheldUntil` | Situation | First repeat | Second repeat |
//! |---|---|---|---|
//! | `ClientWarnedOnce` | The warning came in time | Is sent | |
//! | `ClientWarnedTwice` | The client had timed out, and may have missed the warning | Is warned too | Is sent |
//! | `MoreWarnings(1)` | The short warning | May be warned too | Is sent |
//! | `OtherCallSent` | The client may retry blindly | Is warned too | Is sent only after a read, or after 10 minutes |

use super::{ARGUMENTS, CLIENT_TIMEOUT, World};
use crate::guard::coordinator::exploration::memory::MemoryJournal;
use crate::guard::coordinator::exploration::observer::PromiseResult;
use crate::guard::coordinator::{ProxyAction, ReplyContent};
use crate::guard::decision::{NewRequest, WithheldUntil};
use crate::guard::record::{CallId, SECOND, Timestamp};

impl World {
    /// If `answer` is a warning, repeats the request, and checks that the guard follows the table above.
    pub(super) fn check_warned_client_gets_through(
        &self,
        request_index: usize,
        answer: &ReplyContent,
    ) -> PromiseResult {
        let ReplyContent::WithheldWithWarning(blocking_calls) = answer else { return Ok(()) };
        for blocking in blocking_calls.iter().filter(|it| it.reason.withheld_until == WithheldUntil::OtherCallSent) {
            self.check_repeated_warning(request_index, blocking.reason.earlier_call)?;
        }

        let repeats_needed = match blocking_calls.iter().map(|blocking| blocking.reason.withheld_until).max() {
            Some(WithheldUntil::ClientWarnedOnce) => 1,
            Some(WithheldUntil::ClientWarnedTwice) => 2,
            Some(WithheldUntil::MoreWarnings(count)) => count + 1,
            // Repeating is not enough, as when a person must first check an earlier call.
            _ => return Ok(()),
        };

        // The repeats run on copies, so that they do not become part of the explored world.
        let request = &self.observer.requests[request_index];
        let mut guard = self.guards[request.guard].clone();
        let mut journal = self.journal.clone();
        let repeated = self.repeat_of(request_index, self.now);
        let mut still_blocking: Vec<_> = blocking_calls.iter().map(|blocking| blocking.reason.earlier_call).collect();
        for repeat in 1..=repeats_needed {
            let request_id = "repeat".to_owned();
            let Some(ProxyAction::Reply { answer: ReplyContent::WithheldWithWarning(now_blocking), receipt, .. }) =
                guard.submit(&mut journal, request_id, request_index, repeated.clone(), self.now)
            else {
                // The repeat got no further warning.
                return Ok(());
            };
            // Suppose that the first warning named call 1, and that call 2 has been made since the original request. A
            // warning about call 2 is news to the client, and is fine. Endless warnings about call 1 are the bug. So
            // keep only the calls that every warning has named.
            still_blocking.retain(|id| now_blocking.iter().any(|blocking| blocking.reason.earlier_call == *id));
            if repeat == repeats_needed && !still_blocking.is_empty() {
                return Err("a client was withheld again after it had read the warning");
            }
            guard.note_reply_written(&mut journal, receipt, self.now);
        }
        Ok(())
    }

    fn repeat_of(&self, request_index: usize, arrived_at: Timestamp) -> NewRequest {
        let arguments_digest = ARGUMENTS[self.observer.requests[request_index].arguments_index].into();
        NewRequest { tool_kind: self.setup.tool_kind, arguments_digest, arrived_at, ..NewRequest::default() }
    }

    fn check_repeated_warning(&self, request_index: usize, call: CallId) -> PromiseResult {
        let request = &self.observer.requests[request_index];
        // A late warning does not count as the first one.
        if self.now >= request.made_at + CLIENT_TIMEOUT {
            return Ok(());
        }

        let mut guard = self.guards[request.guard].clone();
        let mut journal_after_read = self.journal.clone();
        guard.note_relayed_call(&mut journal_after_read, self.now);
        let repeat = |journal: &MemoryJournal, at: Timestamp| {
            let repeated = self.repeat_of(request_index, at);
            guard.clone().submit(&mut journal.clone(), "repeat".to_owned(), request_index, repeated, at)
        };
        let is_warned = |action| match action {
            Some(ProxyAction::Reply { answer: ReplyContent::WithheldWithWarning(calls), .. }) => {
                calls.iter().any(|blocking| blocking.reason.earlier_call == call)
            }
            _ => false,
        };

        if matches!(repeat(&self.journal, self.now), Some(ProxyAction::Send { .. })) {
            return Err("a blind retry was sent after the repeated warning");
        }
        // A read releases the retry of a copy only after 10 s.
        let had_copy = self.journal.calls[&call].record.warnings_given.iter().any(|warning| warning.is_to_copy);
        if is_warned(repeat(&journal_after_read, self.now + if had_copy { 10 * SECOND } else { 0 })) {
            return Err("the repeated warning outlasted a read");
        }
        if is_warned(repeat(&self.journal, self.now + 600 * SECOND)) {
            return Err("the repeated warning outlasted 10 minutes");
        }
        Ok(())
    }
}
