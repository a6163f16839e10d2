//! The Agent column's text in a row from which a message leaves: `attempt 2  key 25D8`, or `looks for the charge`.
//!
//! A [`Label`] is a list of fields, each with alternative texts (*forms*), of which the longest that fits is drawn.
//! Optional fields are dropped from a narrow column, lowest [`Rank`] first. Methods append to the given `label`.

use retryscope_core::internal::names;
use retryscope_core::model::AgentId;
use retryscope_core::trace::{Key, MessageId, Payload};

use crate::stage::sequence::Stage;
use crate::stage::sequence::diagram::{AttemptText, Row};
use crate::stage::sequence::label::{Label, Rank};
use crate::theme::{Glyph, StyleRole};

impl Stage<'_> {
    /// The row of an attempt. The rows above it may quote the model's call, and show a pinned key's record in a box.
    /// The diagram has chosen `text` to follow on from those rows:
    ///
    /// | `text` | Above it | The row reads |
    /// |---|---|---|
    /// | `Numbered` | Usually no call | `attempt 2` |
    /// | `SendsCall` | The model's call | `harness sends it` |
    /// | `ResendsCall` | The model's retry | `harness resends` |
    /// | `MentionsRecord` | Perhaps a call, but no box | `harness saves and sends`, or `harness finds it, resends` |
    /// | `SendsBoxedRecord`, new | The saved record, in a box | `harness then sends it` |
    /// | `SendsBoxedRecord`, not new | The model's retry | `harness resends the saved call` |
    pub(super) fn attempt_label(
        &self,
        label: Label,
        row: &Row,
        agent: AgentId,
        number: u32,
        key: Option<Key>,
        text: AttemptText,
    ) -> Label {
        match text {
            AttemptText::Numbered | AttemptText::SendsCall | AttemptText::ResendsCall => {
                let label = self.with_attempt_words(label, number, key, text);
                self.with_operation_id(self.with_key_unless_on_arrow(label, key, row), agent)
            }
            AttemptText::MentionsRecord { is_new } => {
                // Without a key, this has words of its own, such as `sends without a key`, so `no key` is not added.
                let label = self.mentions_record_label(label, key, is_new);
                let label = if key.is_some() { self.with_key_unless_on_arrow(label, key, row) } else { label };
                self.with_operation_id(label, agent)
            }
            AttemptText::SendsBoxedRecord { is_new, .. } => {
                let label = self.sends_boxed_record_label(label, is_new);
                // The box of a new record is just above this row, and already shows the key.
                if is_new || key.is_none() { label } else { self.with_key_unless_on_arrow(label, key, row) }
            }
        }
    }

    fn with_attempt_words(&self, label: Label, number: u32, key: Option<Key>, text: AttemptText) -> Label {
        // A lesson page that compares keys says how each is made. `makes a new key` then replaces `sends it`.
        let how_key_is_made = self.key_source_forms(number, key);

        // A real client may have no model, and so no harness. Its attempts are numbered instead.
        let label = if text == AttemptText::Numbered || self.scene.is_real_client() {
            let short = if number == 1 { "sends".to_owned() } else { format!("try {number}") };
            label.with(StyleRole::Title, [format!("attempt {number}"), short])
        } else if text == AttemptText::ResendsCall {
            label.with(StyleRole::Title, ["harness"]).with_optional(Rank::Medium, StyleRole::Text, ["resends"])
        } else if how_key_is_made.is_some() {
            label.with(StyleRole::Title, ["harness"])
        } else {
            label.with(StyleRole::Title, ["harness"]).with_optional(Rank::Medium, StyleRole::Text, ["sends it"])
        };
        // An empty list of forms adds no field.
        label.with_optional(Rank::High, StyleRole::Text, how_key_is_made.unwrap_or_default().iter().copied())
    }

    /// Adds the key of the row's request on a coloured background (a *chip*), or `no key`, unless the request's arrow
    /// shows that already.
    fn with_key_unless_on_arrow(&self, label: Label, key: Option<Key>, row: &Row) -> Label {
        if self.has_key_on_arrow(row) {
            return label;
        }
        match key {
            Some(key) => self.with_key_chip(label, Rank::High, key),
            None if self.scene.mentions_keys => label.with_optional(Rank::High, StyleRole::Text, ["no key"]),
            None => label,
        }
    }

    /// The row of a message that starts no attempt.
    pub(super) fn sent_label(&self, label: Label, id: MessageId, row: &Row) -> Label {
        let trace = self.scene.trace;
        let message = trace.message(id);
        match message.payload {
            // A request that starts no attempt is a retry by the SDK.
            Payload::Request { key, .. } => {
                let retry = self.with_glyph(Glyph::More, ["the SDK retries", "SDK retry", "SDK"]);
                self.with_key_unless_on_arrow(label.with(StyleRole::Title, retry), key, row)
            }
            Payload::Lookup { .. } => {
                let noun = &trace.task_of(message.agent).effect().noun;
                label.with(
                    StyleRole::Title,
                    [&*format!("looks for the {noun}"), "looks it up"]
                        .into_iter()
                        .chain(names::of_message(message.payload).forms()),
                )
            }
            // The only other message that an agent sends is the notice that cancels a request.
            _ => label.with(StyleRole::Title, ["cancels"]),
        }
    }
}
