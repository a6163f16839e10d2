//! The labels and colours of arrows. The names in them come from [`names`].
//!
//! For example, a request reads `req 1 no key`, and its response `charged: ch_1`. Each text is a [`Label`], which
//! defines *forms* and *ranks*.
//!
//! A slow message has two rows: its `Arrow::Departure` and its `Arrow::Landing`. See
//! [the terms of the stage](super#terms).

use retryscope_core::trace::names::{self, MessageNames};
use retryscope_core::trace::{Key, Message, MessageId, Payload, Response, Snapshot, Trace};

use super::Stage;
use super::diagram::Arrow;
use super::label::{FieldRank, Label};
use crate::stage::scene::Scene;
use crate::theme::StyleRole;

/// Whether a message is the error that a request gets if its connection is refused.
pub(super) const fn is_connection_refusal(message: &Message) -> bool {
    matches!(message.payload, Payload::Response { answer: Response::Broken { refused: true }, .. })
}

/// Whether a message is a request that the network duplicated.
pub(super) const fn is_network_copy(message: &Message) -> bool {
    matches!(message.payload, Payload::Request { copy_of: Some(_), .. })
}

/// Whether the SDK sent this request as a further try within one attempt. The network's copy of it does not count.
pub(super) fn is_sdk_resend(trace: &Trace, request: &Message) -> bool {
    !is_network_copy(request) && names::is_resend_or_copy(trace, request.id)
}

/// Whether a message vanishes on its way. A request whose connection is refused never arrives either, but is not lost.
pub(super) fn is_lost(trace: &Trace, message: &Message) -> bool {
    // An unseen message is not known to be lost.
    if message.arrives_at().is_some() || trace.is_unseen(message.id) {
        return false;
    }
    // Look for a refusal of this message. The trace gives a refusal the same sending time as its request.
    let mut at_same_time = trace.sent_since(message.sent_at).take_while(|other| other.sent_at == message.sent_at);
    let is_refused = at_same_time.any(|other| other.answers() == Some(message.id) && is_connection_refusal(other));
    !is_refused
}

// Colours
impl Stage<'_> {
    /// The colour of a message's arrow. An ordinary request or response turns grey once it is in the past.
    pub(super) fn message_role(&self, message: &Message) -> StyleRole {
        match self.unfaded_role(message) {
            StyleRole::Request | StyleRole::Response if !self.is_message_in_focus(message) => StyleRole::Dim,
            role => role,
        }
    }

    fn unfaded_role(&self, message: &Message) -> StyleRole {
        if message.arrives_at().is_none() {
            // If a log does not say what became of a message, it may not be lost.
            return if self.scene.trace.is_unseen(message.id) { StyleRole::Request } else { StyleRole::Lost };
        }
        if self.is_unread(message) {
            return StyleRole::Dim;
        }

        match message.payload {
            // A network copy borrows the colour of late messages, even if it is on time.
            Payload::Request { copy_of: Some(_), .. } => StyleRole::Late,
            Payload::Response { answer: Response::Success { .. }, .. } => StyleRole::Response,
            // An error borrows the colour of lost messages.
            Payload::Response { .. } | Payload::LookupFailed { .. } => StyleRole::Lost,
            Payload::Request { .. }
            | Payload::Lookup { .. }
            | Payload::LookupResult { .. }
            | Payload::Notice { .. } => StyleRole::Request,
        }
    }

    /// Whether a message has arrived after the agent stopped waiting for it.
    pub(super) fn is_unread(&self, message: &Message) -> bool {
        let has_arrived = message.arrives_at().is_some_and(|at| at <= self.scene.revealed_until());
        has_arrived && !message.is_outbound() && self.diagram.unread_messages.contains(&message.id)
    }

    /// Whether a response is still on its way when the lesson page ends, although its agent has reported by then. Such
    /// a response changes nothing, and its arrow would hang in mid-air on the finished page.
    pub(super) fn outlasts_page(&self, message: &Message) -> bool {
        let Some(page_end) = self.scene.page_end else { return false };
        self.scene.clock_time() <= page_end
            && !message.is_outbound()
            && self.diagram.unread_messages.contains(&message.id)
            && message.arrives_at().is_some_and(|at| at > page_end)
            && Snapshot::at(self.scene.trace, page_end).report_of(message.agent).is_some()
    }
}

// Labels
impl Stage<'_> {
    /// The label of a message in one row. `row_names_agent` is true if the Agent column already shows, in this row,
    /// which agent the message belongs to.
    pub(super) fn message_label(
        &self,
        message: &Message,
        arrow: Arrow,
        role: StyleRole,
        row_names_agent: bool,
    ) -> Label {
        let is_selected = self.scene.selected_message == Some(message.id);
        let role = if is_selected { StyleRole::Cursor } else { role };
        let label = self.agent_name_on_arrow(message, row_names_agent);

        // A key normally goes beside the name, if the In flight column is wide enough for both: `req 2  25D8`
        if let Payload::Request { key: Some(key), .. } = message.payload
            && self.key_fits_on_arrow(message)
        {
            return self.keyed_label(label, message, key, role);
        }
        // On a phone, the key may replace the name: `25D8`
        if let Some(key) = self.key_in_place_of_name(message) {
            return self.with_key_chip(label, FieldRank::Required, key);
        }

        // Any other arrow has only its name: `req 2`, or `charged: ch_1`
        // A slow response is called unread only in the row where it lands.
        let words = if self.is_unread(message) && !matches!(arrow, Arrow::Departure(_)) {
            ["response unread", "unread"].map(str::to_owned).into()
        } else {
            self.message_name_forms(message)
        };
        let label = label.with_required(role, words);

        // If a key would fit, a request without one says so in its place: `req 1 no key`
        let is_keyless = matches!(message.payload, Payload::Request { key: None, copy_of: None, .. });
        // A slow request has already said `no key` in the row where it left.
        let is_first_row = !matches!(arrow, Arrow::Landing(_));
        if is_keyless && is_first_row && self.scene.mentions_keys && self.key_fits_on_arrow(message) {
            let remark_role = if role == StyleRole::Dim { StyleRole::Dim } else { StyleRole::Text };
            label.with_optional(FieldRank::High, remark_role, ["no key"])
        } else {
            label
        }
    }

    /// Starts the label of an arrow. If a run has several agents, each has a `req 1`, so the label starts with the
    /// agent's name. That name is an operation ID, such as `invoice-8`, or else a number, such as `#2`.
    fn agent_name_on_arrow(&self, message: &Message, row_names_agent: bool) -> Label {
        if !row_names_agent {
            return self.label_with_agent_name(message.agent);
        }
        // A response's arrow points straight at the name in the Agent column, so it need not repeat the name. On a
        // request, an operation ID would look as if it were sent to the service.
        if !message.is_outbound() || self.operation_id_as_agent_name(message.agent).is_some() {
            return self.empty_label();
        }
        self.label_with_agent_name(message.agent)
    }

    /// The key to show on an arrow in place of a name such as `req 2`. `None` if the arrow keeps its name.
    ///
    /// This applies to pinned keys on a phone. There, the words `harness resends` fill the Agent column, and leave no
    /// room for the key.
    fn key_in_place_of_name(&self, message: &Message) -> Option<Key> {
        if !self.columns.is_for_phone {
            return None;
        }

        let Payload::Request { key, copy_of: None, .. } = message.payload else { return None };
        let Scene { trace, is_game, causes, .. } = self.scene;
        // The game and the list of causes refer to requests by name.
        let is_named_elsewhere = *is_game || !causes.is_empty();
        // A key alone would not say that a request is lost, or which of several agents sent it.
        let needs_name = is_named_elsewhere || message.arrives_at().is_none() || trace.agents().len() > 1;
        if needs_name {
            return None;
        }

        if self.diagram.has_pinned_attempts() { key } else { None }
    }

    pub(super) fn key_of(&self, request: MessageId) -> Option<Key> {
        match self.scene.trace.message(request).payload {
            Payload::Request { key, .. } => key,
            _ => None,
        }
    }

    /// The forms of a message's name, longest first, such as `charged: ch_1`, `charged` and `ch_1`.
    pub(super) fn message_name_forms(&self, message: &Message) -> Vec<String> {
        let trace = self.scene.trace;
        if is_lost(trace, message) {
            return names::loss_captions(trace, message).into();
        }
        let effect = trace.task_of(message.agent).effect();
        let MessageNames { long, short, .. } = names::of_message_content(message.payload);
        match message.payload {
            Payload::Request { .. } | Payload::Lookup { .. } => names::label_forms(trace, message),
            Payload::Response { answer: Response::Success { charge: Some(charge), replayed }, .. } => {
                let id = trace.effect_id(charge);
                if replayed {
                    return vec![format!("returns {id}"), id];
                }
                vec![format!("{}: {id}", effect.done), effect.done.to_string(), id]
            }
            Payload::Response { answer: Response::Success { .. }, .. } => vec![long.to_owned(), "ok".to_owned()],
            Payload::Response { answer, .. } => match answer.status() {
                Some(status) => vec![format!("{status} {long}"), long.to_owned(), status.to_string()],
                None => vec![long.to_owned(), short.to_owned()],
            },
            Payload::LookupResult { .. } | Payload::LookupFailed { .. } | Payload::Notice { .. } => {
                vec![long.to_owned(), short.to_owned()]
            }
        }
    }
}
