//! Records what a [relayed](crate::guard) write means for the calls in the journal.
//!
//! Such a write may undo a recorded call, whose result is then outdated. The write may take effect at any time until
//! its response, so both its start and its end are recorded.

use std::collections::VecDeque;

use serde_json::Value;

use super::Proxy;
use crate::evidence::reader::CallInfo;
use crate::guard::outcome::classify;
use crate::guard::record::{SendOutcome, Timestamp};
use crate::guard::tool_kind::ToolKind;
use crate::mcp::message::Message;

/// A server need not respond to a cancelled write, so beyond this number the oldest one is forgotten.
const OPEN_WRITES_MAX: usize = 4_096;

/// The ids of the writes that have no response. A cancelled write stays, because it may still run and respond.
#[derive(Debug, Default)]
pub(super) struct OpenRelayedWrites {
    ids: VecDeque<Value>,
}

impl Proxy<'_> {
    /// Call this before a message, which may be a batch, goes to the server.
    pub(super) fn outdate_results_if_relaying_write(&mut self, message: &Message) {
        for call in message.items().filter(|item| item["method"] == "tools/call") {
            if call["params"]["name"].as_str().is_some_and(|name| self.tool_catalog.only_reads(name, self.options)) {
                continue;
            }
            self.coordinator.note_relayed_write(&mut self.journal);
            let ids = &mut self.relayed_writes.ids;
            if ids.len() == OPEN_WRITES_MAX {
                ids.pop_front();
            }
            if let Some(id) = call.get("id") {
                ids.push_back(id.clone());
            }
        }
    }

    /// Call this for each response from the server. Even a write that reports an error may have taken effect.
    pub(super) fn outdate_results_if_relayed_write_ended(&mut self, id: &Value) {
        let ids = &mut self.relayed_writes.ids;
        if let Some(index) = ids.iter().rposition(|open| open == id) {
            ids.remove(index);
            self.coordinator.note_relayed_write(&mut self.journal);
        }
    }

    /// A successful write may have fixed the cause of a failed call, and so ends its [warning period](crate::guard).
    pub(super) fn lift_warnings_if_successful(&mut self, response: &Message, sent_at: Timestamp, tool_kind: ToolKind) {
        let call_without_details = CallInfo::default();
        // Only success matters here, and `--strict` only changes how errors are read.
        let is_strict = false;
        if classify(response, call_without_details, is_strict) == SendOutcome::Success {
            self.coordinator.note_relayed_success(&mut self.journal, sent_at, tool_kind);
        }
    }
}
