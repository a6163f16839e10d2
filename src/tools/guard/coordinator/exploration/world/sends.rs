//! Carries messages between the guards and the server in the [model checker](super::super). The observer simulates the
//! server itself.
//!
//! Normally each [send](crate::guard) starts a write. After a resend, two sends can wait for one write, because the
//! server recognises the key, and does not run the tool again.

use super::{GuardIndex, PromiseResult, RequestIndex, ResponseKind, World, WriteIndex};
use crate::guard::coordinator::{ProxyAction, SendId};
use crate::guard::record::SendOutcome;
use crate::guard::tool_kind::ToolKind;

/// An index into `World::open_sends`.
type OpenSendIndex = usize;

/// A send that has no response yet.
#[derive(Clone, Copy, Hash)]
pub(super) struct OpenSend {
    pub(super) guard: GuardIndex,
    send_id: SendId,
    write: WriteIndex,
    /// Whether the server recognised the key, so that `write` is an earlier write.
    pub(super) is_resend: bool,
}

impl World {
    /// Fails if the send may cause an unwanted duplicate.
    pub(super) fn send_to_server(
        &mut self,
        guard: GuardIndex,
        request: RequestIndex,
        send_id: SendId,
        key: Option<String>,
    ) -> PromiseResult {
        let write_count_before = self.observer.writes.len();
        let write = self.observer.server_receives(request, send_id.call, key)?;
        // If the server recognises the key, it returns an existing write instead of adding one.
        let is_resend = write < write_count_before;
        self.open_sends.push(OpenSend { guard, send_id, write, is_resend });
        Ok(())
    }

    /// Gives the server's response to the guard, and returns what the guard wants to do next.
    pub(super) fn respond(
        &mut self,
        open_send: OpenSendIndex,
        response: ResponseKind,
    ) -> Vec<ProxyAction<RequestIndex>> {
        let OpenSend { guard, send_id, write, .. } = self.open_sends.remove(open_send);
        let outcome = match response {
            ResponseKind::Success => SendOutcome::Success,
            ResponseKind::Rejection => SendOutcome::Rejected,
            ResponseKind::OrdinaryError => SendOutcome::Failed,
            ResponseKind::ReadsLikeTimeout => SendOutcome::ReadsLikeTimeout,
            ResponseKind::HiddenCause => SendOutcome::ErrorWithoutCause,
            ResponseKind::VagueError => SendOutcome::VagueError,
            ResponseKind::AmbiguousError => SendOutcome::Unknown,
        };
        // For a tool that reads, the guard promises no more after a vague error than after an ordinary one.
        let tool_kind = self.setup.tool_kind;
        let is_ordinary = tool_kind == ToolKind::Reads && response == ResponseKind::VagueError;
        let text = self.observer.respond(write, if is_ordinary { ResponseKind::OrdinaryError } else { response });
        // Tell the simulated journal that the next updates come from a response. One test plants a bug there, to prove
        // that the checker notices: the journal then forgets that the finished write may have undone other calls.
        self.journal.is_recording_response = true;
        let actions =
            self.guards[guard].finish_send(&mut self.journal, send_id, tool_kind, outcome, Some(&text), self.now);
        self.journal.is_recording_response = false;
        actions
    }
}
