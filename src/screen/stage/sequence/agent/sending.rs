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
    /// Words the row of an attempt. The layout has already chosen the kind of `text`:
    ///
    /// | `text` | The row reads | Used if |
    /// |---|---|---|
    /// | `Numbered` | `attempt 2` | There is nothing more to say. This is the usual case. |
    /// | `SendsCall` | `harness sends it` | The rows above quote the model's call. |
    /// | `ResendsCall` | `harness resends` | The rows above quote a retry, and the earlier arguments are sent again. |
    /// | `MentionsRecord` | `harness saves and sends` | A pinned key's record is described in words. |
    /// | `SendsBoxedRecord` | `harness then sends it` | A pinned key's record is drawn as a box. |
    ///
    /// The first attempt saves the record, so the record `is_new`. A retry finds the record already saved:
    ///
    /// ```text
    /// ┏━ harness saves ━━ key 25D8 ┓
    /// ┃ acme  $49  "March invoice" ┃
    /// ┗━ under invoice-7 ━━━━━━━━━━┛
    /// harness then sends it            <- the first attempt
    /// ...
    /// harness resends the saved call   <- a retry
    /// ```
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
                let label = self.with_key_unless_on_arrow(label, key, row);
                self.with_operation_id(label, agent)
            }
            AttemptText::MentionsRecord { is_new } => {
                // If the service does not support keys, the harness still saves a record, but sends no key.
                // `sends_saved_call_label` has its own words for that case, so `no key` is not appended.
                let label = self.sends_saved_call_label(label, key, is_new);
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

    /// Appends the request's key on a coloured background (a *chip*), or else `no key`. Nothing is appended if the
    /// request's arrow already shows the key.
    fn with_key_unless_on_arrow(&self, label: Label, key: Option<Key>, row: &Row) -> Label {
        if self.row_has_place_for_key(row) {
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
