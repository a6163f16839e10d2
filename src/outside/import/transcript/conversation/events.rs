//! Relates the model's *requests* for tool calls to the *events* that Codex logs for each call that it runs.
//!
//! ```text
//! request a: pay                      one call, which is logged twice under the same id
//! event   a: pay
//! request b: exec "tools.pay(...)"    a script, whose writes are guessed from its source
//! event   c: pay                      the call that the script really made, which has no request
//! ```
//!
//! The guessed writes are still needed, because a call that never ends has no event.

use std::collections::{HashMap, HashSet};

use super::{Conversation, WaitingCall};
use crate::evidence::Fingerprint;
use crate::import::transcript::{LoggedAs, ToolCall};

#[derive(Debug, Default)]
pub(super) struct Events {
    /// The ids of the calls that an event logged first.
    ids: HashSet<Fingerprint>,
    /// The tool of each event since the model's latest request. Another script or turn may reuse an event's id, so the
    /// key is a hash of the id and the turn. A *turn* starts whenever the user speaks.
    recent_tools: HashMap<Fingerprint, Fingerprint>,
    latest_request_id: String,
}

impl Conversation {
    /// Whether an earlier record has logged the same call.
    pub(super) fn is_already_logged(&self, call: &ToolCall) -> bool {
        let Some(waiting) = self.waiting_calls.get(&call.id) else { return false };
        let recent_event_tool = self.events.recent_tools.get(&Fingerprint::of((&call.id, self.turn)));
        let was_requested_by_model = !self.events.ids.contains(&Fingerprint::of(&call.id));
        match call.logged_as {
            // The event came before its request.
            LoggedAs::Request => recent_event_tool == Some(&Fingerprint::of(&call.name)),
            LoggedAs::RepeatableRequest => true,
            LoggedAs::HarnessEvent => {
                // One call may have two events, for its start and its end.
                let follows_event_of_same_call = recent_event_tool.is_some() || !waiting.is_empty();
                was_requested_by_model || follows_event_of_same_call
            }
        }
    }

    pub(super) fn note_request(&mut self, id: &str) {
        self.events.recent_tools = HashMap::new();
        id.clone_into(&mut self.events.latest_request_id);
    }

    /// Remembers an event, and attributes its writes to the script that the model is waiting for, if there is one.
    pub(super) fn note_event(&mut self, id: &str, tool: Fingerprint, event: &WaitingCall) {
        self.events.ids.insert(Fingerprint::of(id));
        self.events.recent_tools.insert(Fingerprint::of((id, self.turn)), tool);

        let WaitingCall::Writes(logged_writes) = event else { return };
        let request = self.waiting_calls.get(&self.events.latest_request_id).and_then(|waiting| waiting.last());
        let Some(WaitingCall::Writes(guessed_writes) | WaitingCall::Poll(guessed_writes)) = request else { return };
        let is_script = self.writes[guessed_writes.start].is_command();
        if !is_script {
            return;
        }

        let script = self.writes[guessed_writes.start].tool_call_index;
        for write in &mut self.writes[guessed_writes.clone()] {
            write.is_covered_by_events = true;
        }
        for write in &mut self.writes[logged_writes.clone()] {
            write.parent_script = Some(script);
        }
    }
}
