//! Recognises a tool call that an agent's transcript logs more than once.
//!
//! Most transcripts log only the model's *request* for a call. Codex also logs an *event* when it runs the tool:
//!
//! ```text
//! request a: pay                      one call, which is logged twice under the same id
//! event   a: pay
//! request b: exec "tools.pay(...)"    a script, whose writes are guessed from its source
//! event   c: pay                      the call that the script really made, which has no request
//! ```
//!
//! The request and the event for `a` may come in either order. Only the first of the two entries is stored.
//!
//! The guessed writes of `b` are kept beside `c`, because a call that never ends may have no event.

use std::collections::{HashMap, HashSet};

use super::{Conversation, WaitingCall, WriteIndices};
use crate::evidence::Fingerprint;
use crate::import::transcript::{LoggedAs, ToolCall};

/// A hash of an event's id and turn. The id alone may be reused in the next turn, when the user has spoken again.
type EventKey = Fingerprint;
type ToolNameHash = Fingerprint;

#[derive(Debug, Default)]
pub(super) struct Events {
    /// The ids of the calls whose first entry was an event, like `c` above.
    ids_first_seen_in_event: HashSet<Fingerprint>,
    /// The tool of each event since the model's latest request.
    tools_since_request: HashMap<EventKey, ToolNameHash>,
    latest_request_id: String,
}

impl Conversation {
    /// Whether an earlier entry has logged the same call.
    pub(super) fn is_already_logged(&self, call: &ToolCall) -> bool {
        let is_new_id = !self.has_call(&call.id);
        if is_new_id {
            return false;
        }

        let recent_event_tool = self.events.tools_since_request.get(&self.event_key(&call.id));
        match call.logged_as {
            // `event a: pay`, and now `request a: pay`. Without that event, the model has reused the id for a new call.
            LoggedAs::Request => recent_event_tool == Some(&Fingerprint::of(&call.name)),
            // Some agents log a request again whenever the message around it changes.
            LoggedAs::RequestSnapshot => true,
            LoggedAs::HarnessEvent => {
                if self.events.ids_first_seen_in_event.contains(&Fingerprint::of(&call.id)) {
                    // `event c`, and now `event c` again. These are the start and the end of one call if the first
                    // event is recent, or still has no result. Otherwise Codex has reused the id for a new call.
                    let waiting_calls = &self.calls_by_id[&call.id];
                    recent_event_tool.is_some() || !waiting_calls.is_empty()
                } else {
                    // `request a`, and now `event a`.
                    true
                }
            }
        }
    }

    fn event_key(&self, id: &str) -> EventKey {
        Fingerprint::of((id, self.turn))
    }

    pub(super) fn remember_new_request(&mut self, id: &str) {
        self.events.tools_since_request = HashMap::new();
        id.clone_into(&mut self.events.latest_request_id);
    }

    /// Remembers an event for which [`Self::is_already_logged`] was false. If the model is waiting for a script, the
    /// event's writes are attributed to that script.
    pub(super) fn remember_new_event(&mut self, id: &str, tool: ToolNameHash, event: &WaitingCall) {
        self.events.ids_first_seen_in_event.insert(Fingerprint::of(id));
        self.events.tools_since_request.insert(self.event_key(id), tool);

        // In the example, the real writes are those of `c`, and the guessed writes are those of `b`.
        let WaitingCall::Writes(real_writes) = event else { return };
        let Some(guessed_writes) = self.writes_of_running_script() else { return };

        let script = self.writes[guessed_writes.start].tool_call_index;
        for write in &mut self.writes[guessed_writes] {
            write.is_superseded_guess = true;
        }
        for write in &mut self.writes[real_writes.clone()] {
            write.parent_script = Some(script);
        }
    }

    /// The guessed writes of the script for which the model is waiting, if there is such a script.
    fn writes_of_running_script(&self) -> Option<WriteIndices> {
        let latest_request = self.calls_by_id.get(&self.events.latest_request_id)?.last()?;
        // The model waits either for the script itself, or for a `Poll`: a call that asks for more of the script's
        // output. Both variants hold the script's writes.
        let (WaitingCall::Writes(writes) | WaitingCall::Poll(writes)) = latest_request else { return None };
        // Any command (a shell line or a piece of code) counts as a script. A direct call such as `a` does not.
        if self.writes[writes.start].is_command() { Some(writes.clone()) } else { None }
    }
}
