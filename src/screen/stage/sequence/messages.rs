//! The labels and colours of arrows. The names in them come from [`names`].
//!
//! For example, a request reads `req 1 no key`, and its response `charged: ch_1`. Each text is a [`Label`] with several
//! *forms*, of which the longest that fits is drawn.

use retryscope_core::internal::names::{self, Names};
use retryscope_core::trace::{Key, Message, Payload, Response, Trace};

use super::Stage;
use super::diagram::{AgentEntry, Origin, Wire};
use super::label::{Label, Rank};
use crate::stage::scene::Scene;
use crate::theme::StyleRole;

/// Whether a message is the error that a request gets if its connection is refused.
pub(super) const fn is_connection_refusal(message: &Message) -> bool {
    matches!(message.payload, Payload::Response { answer: Response::Broken { refused: true }, .. })
}

/// Whether a message vanishes on its way. A request whose connection is refused never arrives either, but is not lost.
pub(super) fn is_lost(trace: &Trace, message: &Message) -> bool {
    // A message is *unseen* if a log recorded only one of its ends, so it may have arrived.
    if message.arrives_at().is_some() || trace.is_unseen(message.id) {
        return false;
    }
    let mut at_same_time = trace.sent_since(message.sent_at).take_while(|other| other.sent_at == message.sent_at);
    !at_same_time.any(|other| other.answers() == Some(message.id) && is_connection_refusal(other))
}

impl Stage<'_> {
    /// The colour of a message that is not delayed. An ordinary one turns grey once it is in the past.
    pub(super) fn message_role(&self, message: &Message) -> StyleRole {
        match self.own_role(message) {
            StyleRole::Request | StyleRole::Response if !self.is_message_lit(message) => StyleRole::Dim,
            role => role,
        }
    }

    fn own_role(&self, message: &Message) -> StyleRole {
        if message.arrives_at().is_none() {
            // If a log does not say what became of a message, it may not be lost.
            return if self.scene.trace.is_unseen(message.id) { StyleRole::Request } else { StyleRole::Lost };
        }
        if self.is_unread(message) {
            return StyleRole::Dim;
        }

        match message.payload {
            Payload::Request { copy_of: Some(_), .. } => StyleRole::Late,
            Payload::Response { answer: Response::Success { .. }, .. } => StyleRole::Response,
            Payload::Response { .. } | Payload::LookupFailed { .. } => StyleRole::Lost,
            Payload::Request { .. } | Payload::Lookup { .. } | Payload::Finding { .. } | Payload::Notice { .. } => {
                StyleRole::Request
            }
        }
    }

    /// Whether a message has arrived after the agent stopped waiting for it.
    pub(super) fn is_unread(&self, message: &Message) -> bool {
        let has_arrived = message.arrives_at().is_some_and(|at| at <= self.scene.revealed());
        has_arrived && !message.is_outbound() && self.diagram.ignored.contains(&message.id)
    }

    /// The label of a message in one row. `has_sender` is false if the row does not show its agent.
    pub(super) fn message_label(&self, message: &Message, wire: Wire, role: StyleRole, has_sender: bool) -> Label {
        let is_marked = self.scene.marked == Some(message.id);
        let role = if is_marked { StyleRole::Cursor } else { role };
        // Each agent counts its own requests, so only the agent's name makes the name of one unique.
        let label = match self.operation_name(message.agent) {
            // The agent that receives this message is named in the same row, so the label starts empty.
            _ if has_sender && !message.is_outbound() => self.label(),
            // The same row of the Agent column has the ID too.
            Some(id) if has_sender => self.label().with_optional(Rank::High, StyleRole::Text, [id]),
            _ => self.label_of(message.agent),
        };

        if let Payload::Request { key: Some(key), .. } = message.payload
            && self.carries_key(message)
        {
            return self.keyed_label(label, message, key, role);
        }
        if let Some(key) = self.key_in_place_of_name(message) {
            return self.with_chip(label, Rank::Required, key);
        }

        let words = if self.is_unread(message) && !matches!(wire, Wire::Departure(_)) {
            ["response unread", "unread"].map(str::to_owned).into()
        } else {
            self.message_words(message)
        };
        let is_keyless = matches!(message.payload, Payload::Request { key: None, copy_of: None, .. });
        let lacks_key = is_keyless && self.scene.mentions_keys && self.carries_key(message);
        // A slow request has already said `no key` in the row where it left.
        let remark = (lacks_key && !matches!(wire, Wire::Landing(_))).then_some("no key");
        let remark_role = if role == StyleRole::Dim { role } else { StyleRole::Text };
        label.with(role, words).with_optional(Rank::High, remark_role, remark)
    }

    /// The key that an arrow shows in place of `req 2`. On a phone, `harness resends` fills the Agent column, so the
    /// key has to go here. The game and the list of causes refer to requests by name, so there the name stays.
    fn key_in_place_of_name(&self, message: &Message) -> Option<Key> {
        let Payload::Request { key, copy_of: None, .. } = message.payload else { return None };
        let Scene { trace, is_game, causes, .. } = self.scene;
        let needs_name = *is_game || !causes.is_empty() || message.arrives_at().is_none() || trace.agents().len() > 1;
        if !self.columns.is_for_phone || needs_name {
            return None;
        }
        let names_harness = self.diagram.rows.iter().filter_map(|row| row.agent).any(|cell| {
            matches!(cell.entry, AgentEntry::Attempt { origin: Origin::Pinned { .. } | Origin::Record { .. }, .. })
        });
        if names_harness { key } else { None }
    }

    pub(super) fn message_words(&self, message: &Message) -> Vec<String> {
        let trace = self.scene.trace;
        if is_lost(trace, message) {
            return names::lost(trace, message).into();
        }
        let effect = trace.task_of(message.agent).effect();
        let Names { long, short, .. } = names::of_message(message.payload);
        match message.payload {
            Payload::Request { .. } | Payload::Lookup { .. } => names::numbered(trace, message),
            Payload::Response { answer: Response::Success { charge: Some(charge), replayed }, .. } => {
                let id = trace.effect_id(charge);
                if replayed {
                    return vec![format!("returns {id}"), id];
                }
                vec![format!("{}: {id}", effect.done), effect.done.to_string(), id]
            }
            Payload::Response { answer: Response::Success { .. }, .. } => vec![long.to_owned(), "ok".to_owned()],
            Payload::Response { answer, .. } if answer.status().is_some() => {
                let status = answer.status().unwrap_or_default();
                vec![format!("{status} {long}"), long.to_owned(), status.to_string()]
            }
            Payload::Response { .. }
            | Payload::Finding { .. }
            | Payload::LookupFailed { .. }
            | Payload::Notice { .. } => {
                vec![long.to_owned(), short.to_owned()]
            }
        }
    }
}
