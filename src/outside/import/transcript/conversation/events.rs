//! Relates a harness's events to the model's own calls.
//!
//! Codex logs an event for each call that it runs. If the model made the call, the event repeats it under the same id.
//! If a script made it, the event is the call's only record. The script's source is still searched for writes, because
//! a call that never ends has no event.

use std::collections::{HashMap, HashSet};

use super::{Conversation, Pending};
use crate::evidence::Fingerprint;
use crate::import::transcript::{CallRecord, ToolCall};

#[derive(Debug, Default)]
pub(super) struct Events {
    /// The ids of the calls that an event logged first.
    ids: HashSet<Fingerprint>,
    /// The tool of each event since the model's latest call, by id and turn. Another script or turn may reuse an id.
    recent_tools: HashMap<Fingerprint, Fingerprint>,
    /// The id of the model's latest call.
    latest_request: String,
}

impl Conversation {
    /// Whether an earlier record has logged the same call.
    pub(super) fn is_logged(&self, call: &ToolCall) -> bool {
        let Some(waiting) = self.open.get(&call.id) else { return false };
        let recent_tool = self.events.recent_tools.get(&Fingerprint::of((&call.id, self.turn)));
        let is_from_model = !self.events.ids.contains(&Fingerprint::of(&call.id));
        match call.record {
            CallRecord::Request => recent_tool == Some(&Fingerprint::of(&call.name)),
            CallRecord::Copy => true,
            CallRecord::Event => is_from_model || recent_tool.is_some() || !waiting.is_empty(),
        }
    }

    pub(super) fn note_request(&mut self, id: &str) {
        self.events.recent_tools = HashMap::new();
        id.clone_into(&mut self.events.latest_request);
    }

    /// Remembers an event, and attributes its writes to the script that the model is waiting for, if there is one.
    pub(super) fn note_event(&mut self, id: &str, tool: Fingerprint, event: &Pending) {
        self.events.ids.insert(Fingerprint::of(id));
        self.events.recent_tools.insert(Fingerprint::of((id, self.turn)), tool);

        let Pending::Writes(made) = event else { return };
        let request = self.open.get(&self.events.latest_request).and_then(|waiting| waiting.last());
        let Some(Pending::Writes(guessed) | Pending::Poll(guessed)) = request else { return };
        if self.writes[guessed.start].command.is_none() {
            return;
        }

        let script = self.writes[guessed.start].number;
        for write in &mut self.writes[guessed.clone()] {
            write.has_events = true;
        }
        for write in &mut self.writes[made.clone()] {
            write.script = Some(script);
        }
    }
}
