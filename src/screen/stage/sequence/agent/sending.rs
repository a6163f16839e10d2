//! The Agent column's text in a row from which a message leaves: `attempt 2  key 25D8`, or `looks for the charge`.
//!
//! The row of an attempt continues the rows above it, so it has several variants:
//!
//! | [`AttemptText`] | The rows above show | The attempt's row |
//! |---|---|---|
//! | `NumberOnly` | No words of the model | `attempt 2  key 25D8` |
//! | `SendsCall` | The model's call | `harness sends it  key 25D8` |
//! | `ResendsCall` | The model's call, but the earlier words are sent | `harness resends  key 25D8` |
//! | `SendsBoxedRecord` | A pinned key's record, in a box | `harness then sends it` |
//! | `MentionsRecord` | No box, although there is a record | `harness saves and sends  key 25D8` |
//!
//! A record `is_new` if the harness has saved it for this attempt. A retry finds an old record.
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
    /// The row of an attempt: some words, then the key, and then the operation's ID if the run has several operations.
    pub(super) fn attempt_label(
        &self,
        label: Label,
        row: &Row,
        agent: AgentId,
        number: u32,
        key: Option<Key>,
        text: AttemptText,
    ) -> Label {
        let label = self.with_attempt_words(label, number, key, text);
        match text {
            // The box is directly above, and already shows the key and the ID.
            AttemptText::SendsBoxedRecord { is_new: true, .. } => label,
            // A retry repeats the key, to show that it matches the box further up. The ID stays in that box.
            AttemptText::SendsBoxedRecord { is_new: false, .. } => self.with_key_if_any(label, key, row),
            AttemptText::MentionsRecord { .. } => self.with_operation_id(self.with_key_if_any(label, key, row), agent),
            AttemptText::NumberOnly | AttemptText::SendsCall | AttemptText::ResendsCall => {
                self.with_operation_id(self.with_key_or_no_key(label, key, row), agent)
            }
        }
    }

    fn with_attempt_words(&self, label: Label, number: u32, key: Option<Key>, text: AttemptText) -> Label {
        match text {
            // `attempt 2`
            AttemptText::NumberOnly => self.with_attempt_number(label, number, key),
            // A real client may have no harness, so its row says `attempt 2` in place of `harness sends it`.
            AttemptText::SendsCall | AttemptText::ResendsCall if self.scene.is_real_client() => {
                self.with_attempt_number(label, number, key)
            }
            AttemptText::SendsCall => {
                let harness = label.with_required(StyleRole::Title, ["harness"]);
                match self.key_source_forms(number, key) {
                    // `harness makes a new key`, on a lesson page that compares keys
                    Some(forms) => harness.with_optional(FieldRank::High, StyleRole::Text, forms.iter().copied()),
                    // `harness sends it`, below a call such as `description: "March invoice"`
                    None => harness.with_optional(FieldRank::Medium, StyleRole::Text, ["sends it"]),
                }
            }
            // `harness resends`. The next row completes the sentence with the call.
            AttemptText::ResendsCall => {
                let harness = label.with_required(StyleRole::Title, ["harness"]);
                harness.with_optional(FieldRank::Medium, StyleRole::Text, ["resends"])
            }
            // `harness then sends it`, or on a retry `harness resends the saved call`
            AttemptText::SendsBoxedRecord { is_new, .. } => self.sends_boxed_record_label(label, is_new),
            // `harness saves and sends`, or on a retry `harness finds it, resends`
            AttemptText::MentionsRecord { is_new } => self.with_record_text(label, key, is_new),
        }
    }

    /// Appends `attempt 2`, or `attempt 2 makes a new key` on a lesson page that compares keys.
    fn with_attempt_number(&self, label: Label, number: u32, key: Option<Key>) -> Label {
        let short = if number == 1 { "sends".to_owned() } else { format!("try {number}") };
        let attempt = label.with_required(StyleRole::Title, [format!("attempt {number}"), short]);
        match self.key_source_forms(number, key) {
            Some(forms) => attempt.with_optional(FieldRank::High, StyleRole::Text, forms.iter().copied()),
            None => attempt,
        }
    }

    /// Appends the request's key on a coloured background (a *chip*), unless it has no key or its arrow shows the key.
    fn with_key_if_any(&self, label: Label, key: Option<Key>, row: &Row) -> Label {
        match key {
            Some(key) if !self.arrow_shows_key(row) => self.with_key_chip(label, FieldRank::High, key),
            _ => label,
        }
    }

    /// Like [`Self::with_key_if_any`], but a request without a key gets the words `no key`.
    fn with_key_or_no_key(&self, label: Label, key: Option<Key>, row: &Row) -> Label {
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
                let retry = self.forms_with_glyph(Glyph::More, ["the SDK retries", "SDK retry", "SDK"]);
                self.with_key_or_no_key(label.with_required(StyleRole::Title, retry), key, row)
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
