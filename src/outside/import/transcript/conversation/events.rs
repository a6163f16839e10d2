//! Relates the model's *requests* for tool calls to the *events* that Codex logs for each call that it runs.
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

use super::{Conversation, WaitingCall};
use crate::evidence::Fingerprint;
use crate::import::transcript::{LoggedAs, ToolCall};

#[derive(Debug, Default)]
pub(super) struct Events {
    /// The ids of the calls whose first entry was an event, like `c` above.
    ids_first_seen_in_event: HashSet<Fingerprint>,
    /// The tool of each event since the model's latest request, by [`Conversation::event_key`].
    tools_since_request: HashMap<Fingerprint, Fingerprint>,
    latest_request_id: String,
}

impl Conversation {
    /// Whether an earlier record has logged the same call. A known id does not prove that, because ids may be reused.
    pub(super) fn is_already_logged(&self, call: &ToolCall) -> bool {
        // `unfinished_calls` is empty if all earlier calls with this id have ended.
        let Some(unfinished_calls) = self.calls_by_id.get(&call.id) else { return false };
        let recent_event_tool = self.events.tools_since_request.get(&self.event_key(&call.id));

        match call.logged_as {
            // `event a: pay`, and now `request a: pay`.
            LoggedAs::Request => recent_event_tool == Some(&Fingerprint::of(&call.name)),
            // Gemini CLI logs a request again whenever its message changes.
            LoggedAs::RequestSnapshot => true,
            LoggedAs::HarnessEvent => {
                // `request a`, and now `event a`.
                let follows_request = !self.events.ids_first_seen_in_event.contains(&Fingerprint::of(&call.id));
                // `event c` for the start of a call, and now `event c` for its end.
                let follows_start_event = recent_event_tool.is_some() || !unfinished_calls.is_empty();
                follows_request || follows_start_event
            }
        }
    }

    /// Identifies an event. Its id may be reused in the next turn, which starts when the user speaks again.
    fn event_key(&self, id: &str) -> Fingerprint {
        Fingerprint::of((id, self.turn))
    }

    pub(super) fn remember_new_request(&mut self, id: &str) {
        self.events.tools_since_request = HashMap::new();
        id.clone_into(&mut self.events.latest_request_id);
    }

    /// Remembers an event for which [`Self::is_already_logged`] was false. If the model is waiting for a script, the
    /// event's writes are attributed to that script.
    pub(super) fn remember_new_event(&mut self, id: &str, tool: Fingerprint, call: &WaitingCall) {
        self.events.ids_first_seen_in_event.insert(Fingerprint::of(id));
        self.events.tools_since_request.insert(self.event_key(id), tool);

        // Both ranges below hold indices into `self.writes`.
        let WaitingCall::Writes(logged_range) = call else { return };
        // The model waits either for the script itself, or for a `Poll`: a call that asks for more of the script's
        // output. A `Poll` holds the range of the script that it asks about.
        let request = self.calls_by_id.get(&self.events.latest_request_id).and_then(|waiting| waiting.last());
        let Some(WaitingCall::Writes(guessed_range) | WaitingCall::Poll(guessed_range)) = request else { return };
        let is_script = self.writes[guessed_range.start].is_command();
        if !is_script {
            return;
        }

        let script = self.writes[guessed_range.start].tool_call_index;
        for write in &mut self.writes[guessed_range.clone()] {
            write.is_guess_beside_real_calls = true;
        }
        for write in &mut self.writes[logged_range.clone()] {
            write.parent_script = Some(script);
        }
    }
}
