//! The Agent column's text in a row from which a message leaves: `attempt 2  key 25D8`, or `looks for the charge`.
//!
//! A [`Label`] is a list of fields, each with alternative texts (*forms*), of which the longest that fits is drawn.
//! Optional fields are dropped from a narrow column, lowest [`FieldRank`] first. Methods append to the given `label`.

use retryscope_core::internal::names;
use retryscope_core::model::AgentId;
use retryscope_core::trace::{Key, MessageId, Payload};

use crate::stage::sequence::Stage;
use crate::stage::sequence::diagram::{AttemptText, Row};
use crate::stage::sequence::label::{FieldRank, Label};
use crate::theme::{Glyph, StyleRole};

impl Stage<'_> {
    /// The row of an attempt. The layout has chosen the kind of `text` to suit the rows above.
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
            // The usual case: `attempt 2`. Below a quote of the model's call: `harness sends it` or `harness resends`.
            AttemptText::NumberOnly | AttemptText::SendsCall | AttemptText::ResendsCall => {
                let label = self.with_attempt_words(label, number, key, text);
                let label = self.with_key_unless_on_arrow(label, key, row);
                self.with_operation_id(label, agent)
            }
            // The row mentions a pinned key's record: `harness saves and sends` if the record is new, and otherwise
            // `harness finds it, resends`.
            AttemptText::MentionsRecord { is_new } => {
                let label = self.with_record_text(label, key, is_new);
                let label = if key.is_some() { self.with_key_unless_on_arrow(label, key, row) } else { label };
                self.with_operation_id(label, agent)
            }
            // A new record is drawn as a box, which already shows the key. Only a retry needs the key in its own row:
            //
            //     ┏━ harness saves ━━ key 25D8 ┓
            //     ┃ acme  $49  "March invoice" ┃
            //     ┗━ under invoice-7 ━━━━━━━━━━┛
            //     harness then sends it           <- the first attempt
            //     ...
            //     harness resends  key 25D8       <- a retry
            AttemptText::SendsBoxedRecord { is_new, .. } => {
                let label = self.sends_boxed_record_label(label, is_new);
                if !is_new && key.is_some() { self.with_key_unless_on_arrow(label, key, row) } else { label }
            }
        }
    }

    fn with_attempt_words(&self, label: Label, number: u32, key: Option<Key>, text: AttemptText) -> Label {
        // A lesson page that compares keys says how each key is made: `makes a new key`. Elsewhere, this list is empty.
        let how_key_is_made = self.key_source_forms(number, key).unwrap_or_default();

        // A real client may have no model, and so no harness. Its attempts are always numbered.
        if text == AttemptText::NumberOnly || self.scene.is_real_client() {
            let short = if number == 1 { "sends".to_owned() } else { format!("try {number}") };
            let attempt = label.with_required(StyleRole::Title, [format!("attempt {number}"), short]);
            return attempt.with_optional(FieldRank::High, StyleRole::Text, how_key_is_made.iter().copied());
        }

        let harness = label.with_required(StyleRole::Title, ["harness"]);
        if text == AttemptText::ResendsCall {
            let resends = harness.with_optional(FieldRank::Medium, StyleRole::Text, ["resends"]);
            resends.with_optional(FieldRank::High, StyleRole::Text, how_key_is_made.iter().copied())
        } else if how_key_is_made.is_empty() {
            harness.with_optional(FieldRank::Medium, StyleRole::Text, ["sends it"])
        } else {
            // `harness makes a new key`
            harness.with_optional(FieldRank::High, StyleRole::Text, how_key_is_made.iter().copied())
        }
    }

    /// Appends the request's key on a coloured background (a *chip*), or else `no key`.
    fn with_key_unless_on_arrow(&self, label: Label, key: Option<Key>, row: &Row) -> Label {
        if self.arrow_shows_key(row) {
            return label;
        }
        match key {
            Some(key) => self.with_key_chip(label, FieldRank::High, key),
            // A lesson points out a missing key only after it has introduced keys.
            None if self.scene.mentions_keys => label.with_optional(FieldRank::High, StyleRole::Text, ["no key"]),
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
                self.with_key_unless_on_arrow(label.with_required(StyleRole::Title, retry), key, row)
            }
            Payload::Lookup { .. } => {
                let noun = &trace.task_of(message.agent).effect().noun;
                let longest = format!("looks for the {noun}");
                let message_names = names::of_message_content(message.payload);
                let forms = [&*longest, "looks it up"].into_iter().chain(message_names.forms());
                label.with_required(StyleRole::Title, forms)
            }
            // The only other message that an agent sends is the notice that cancels a request.
            _ => label.with_required(StyleRole::Title, ["cancels"]),
        }
    }
}
