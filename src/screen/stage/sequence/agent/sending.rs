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
    /// The row of an attempt. Its `text` continues the rows above it, so that the `it` of `harness sends it` is the
    /// call that those rows quote.
    ///
    /// | `text` | Chosen if | Words | Followed by |
    /// |---|---|---|---|
    /// | `SendsBoxedRecord`, new | A box just above shows the record and its key. | `harness then sends it` | Nothing |
    /// | `SendsBoxedRecord`, old | An earlier attempt has that box. | `harness resends the saved call` | Any key |
    /// | `MentionsRecord`, new | The record explains the run, but has no box. | `harness saves and sends` | Any key |
    /// | `MentionsRecord`, old | The same, on a retry | `harness finds it, resends` | Any key |
    /// | `ResendsCall` | The call is quoted, and the previous arguments are sent. | `harness resends` | The key, or `no key` |
    /// | `SendsCall` | Any other call is quoted. | `harness sends it` | The key, or `no key` |
    /// | `NumberOnly` | Otherwise | `attempt 2` | The key, or `no key` |
    pub(super) fn attempt_label(
        &self,
        label: Label,
        row: &Row,
        agent: AgentId,
        number: u32,
        key: Option<Key>,
        text: AttemptText,
    ) -> Label {
        // A real client may have no model, and so no harness. Its attempts are numbered even below a quoted call.
        let text = match text {
            AttemptText::SendsCall | AttemptText::ResendsCall if self.scene.is_real_client() => AttemptText::NumberOnly,
            other => other,
        };
        // A lesson page that compares keys says how each key is made. Elsewhere, this list is empty and adds nothing.
        let how_key_is_made = || self.key_source_forms(number, key).unwrap_or_default();

        let label = match text {
            AttemptText::SendsBoxedRecord { is_new, .. } => {
                let label = self.sends_boxed_record_label(label, is_new);
                return if is_new { label } else { self.with_any_key(label, key, row) };
            }
            // For a new record without a key, `with_record_text` chooses other words, such as `sends without a key`.
            AttemptText::MentionsRecord { is_new } => {
                let label = self.with_record_text(label, key, is_new);
                return self.with_operation_id(self.with_any_key(label, key, row), agent);
            }
            // `harness resends`. The next row completes the sentence with the call.
            AttemptText::ResendsCall => label.with_required(StyleRole::Title, ["harness"]).with_optional(
                FieldRank::Medium,
                StyleRole::Text,
                ["resends"],
            ),
            AttemptText::SendsCall if how_key_is_made().is_empty() => label
                .with_required(StyleRole::Title, ["harness"])
                .with_optional(FieldRank::Medium, StyleRole::Text, ["sends it"]),
            // `harness makes a new key`
            AttemptText::SendsCall => label.with_required(StyleRole::Title, ["harness"]).with_optional(
                FieldRank::High,
                StyleRole::Text,
                how_key_is_made().iter().copied(),
            ),
            // `attempt 2`, or `attempt 2 makes a new key`
            AttemptText::NumberOnly => {
                let short = if number == 1 { "sends".to_owned() } else { format!("try {number}") };
                let attempt = label.with_required(StyleRole::Title, [format!("attempt {number}"), short]);
                attempt.with_optional(FieldRank::High, StyleRole::Text, how_key_is_made().iter().copied())
            }
        };
        self.with_operation_id(self.with_key_or_no_key(label, key, row), agent)
    }

    /// Appends the request's key on a coloured background (a *chip*), unless it has no key or its arrow shows the key.
    fn with_any_key(&self, label: Label, key: Option<Key>, row: &Row) -> Label {
        match key {
            Some(key) if !self.arrow_shows_key(row) => self.with_key_chip(label, FieldRank::High, key),
            _ => label,
        }
    }

    /// Appends the key's chip or the words `no key`, unless they go on the request's arrow.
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
