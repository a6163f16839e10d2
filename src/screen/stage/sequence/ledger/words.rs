//! The words of the ledger entries that are not effects, such as `key 25D8 seen before` or `goes down`.
//!
//! Each text is a [`Label`], which defines *forms* and *ranks*. A key is drawn as a
//! [chip](crate::stage::sequence::keys).

use retryscope_core::model::contract::StoredOutcomes;
use retryscope_core::model::number::counted;
use retryscope_core::model::{AgentId, SimDuration};
use retryscope_core::trace::names::{self, SERVER_ERROR};
use retryscope_core::trace::{ChargeId, EventKind, Expiry, MessageId, Payload};

use super::SEEN_BEFORE_COLUMNS;
use crate::stage::sequence::Stage;
use crate::stage::sequence::diagram::{Arrow, Cell, LedgerEntry, Row};
use crate::stage::sequence::label::{FieldRank, Label};
use crate::theme::{Glyph, StyleRole};

impl Stage<'_> {
    /// The words of an entry that is not an effect.
    pub(in crate::stage::sequence) fn non_effect_label(&self, row: &Row) -> Option<Label> {
        let Some(Cell { at, agent, entry }) = row.ledger else { return self.unknown_effect_label(row) };
        if at > self.scene.revealed_until() {
            return None;
        }
        let label = self.empty_label();
        Some(match entry {
            LedgerEntry::Event(event) => self.service_decision_label(event),
            LedgerEntry::FoundByPerson(Some(id)) => {
                let id = self.scene.trace.effect_id(id);
                label.with_required(StyleRole::Text, [format!("shows {id}"), id])
            }
            LedgerEntry::FoundByPerson(None) => {
                let noun = &self.scene.trace.task_of(agent).effect().noun;
                label.with_required(StyleRole::Text, [&*format!("no {noun} yet"), "nothing yet", "nothing", "none"])
            }
            LedgerEntry::Expired(Expiry::Key(key)) => {
                self.with_key_chip(label, FieldRank::High, key).with_required(StyleRole::Title, ["expires"])
            }
            LedgerEntry::Expired(Expiry::Lock(_)) => {
                label.with_required(StyleRole::Title, ["the lock expires", "unlocks"])
            }
            LedgerEntry::OutageStarts => {
                label.with_required(StyleRole::Lost, self.forms_with_glyph(Glyph::Down, ["goes down"]))
            }
            LedgerEntry::OutageEnds => {
                label.with_required(StyleRole::Text, self.forms_with_glyph(Glyph::Resumed, ["is up again", "is up"]))
            }
        })
    }

    /// How the service handled a message without committing an effect.
    pub(super) fn service_decision_label(&self, event: EventKind) -> Label {
        let trace = self.scene.trace;
        let contract = &trace.scenario().contract;
        let label = self.empty_label();

        match event {
            EventKind::Replayed { charge: Some(charge), request } => {
                // Offer the short form `seen` only in a narrow column. In a wider one, a label that does not fit then
                // drops the key and keeps `seen before`, which matters more.
                let is_narrow = self.columns.ledger.width < SEEN_BEFORE_COLUMNS;
                let forms: &[&str] = if is_narrow { &["seen before", "seen"] } else { &["seen before"] };
                self.label_with_key(request).with_required(self.replay_role(request, charge), forms.iter().copied())
            }
            // The service had saved the key without an effect.
            EventKind::Replayed { charge: None, request } => self.with_fault_text(
                self.label_with_key(request),
                Glyph::Error,
                &["returns a false success", "empty success"],
            ),
            EventKind::Refused { refusal, .. } => {
                self.with_fault_text(label, Glyph::Error, &names::of_refusal(refusal).forms())
            }
            // The label says what the service does with the key only if its contract is known, which a recorded
            // service's may not be.
            EventKind::Began { request, .. } => match self.key_of(request) {
                // `claims key 25D8 and starts`
                Some(key) if trace.knows_contract() && contract.locks_keys() => self
                    .with_key_chip(label.with_required(StyleRole::Text, ["claims"]), FieldRank::High, key)
                    .with_optional(FieldRank::Medium, StyleRole::Text, ["and starts", "starts"]),
                // `key 25D8 not found: starts`
                Some(key) if trace.knows_contract() && contract.stores_keys() => self
                    .with_key_chip(label, FieldRank::High, key)
                    .with_required(StyleRole::Text, ["not found: starts", "starts"]),
                _ => label.with_required(StyleRole::Text, ["starts processing", "starts"]),
            },
            // Another request has claimed the key, so this one waits.
            EventKind::Held { request, until } => {
                let forms = if until.is_some() { ["is claimed: waits", "waits"] } else { ["waits for ever", "stuck"] };
                self.label_with_key(request).with_required(StyleRole::Text, forms)
            }
            EventKind::Failed { request, replayed: true } => self.with_fault_text(
                self.label_with_key(request),
                Glyph::Error,
                &["returns the old error", "old error"],
            ),
            EventKind::Failed { request, replayed: false } => {
                let stores_errors =
                    trace.knows_contract() && contract.stores_keys() && contract.stores == StoredOutcomes::Everything;
                let label = self.with_fault_text(label, Glyph::Error, &[SERVER_ERROR.long, SERVER_ERROR.short]);
                // An error is stored under its key. Saying so explains why a retry later gets `the old error`.
                if stores_errors && self.key_of(request).is_some() {
                    label.with_optional(FieldRank::High, StyleRole::Text, ["stored"])
                } else if trace.knows_contract() && contract.keeps_key_on_error() && self.key_of(request).is_some() {
                    label.with_optional(FieldRank::High, StyleRole::Text, ["(key saved)"])
                } else {
                    label
                }
            }
            EventKind::ReadFailed { lookup, .. } => {
                let message_names = names::of_message_content(Payload::LookupFailed { to: lookup });
                self.with_fault_text(label, Glyph::Error, &message_names.forms())
            }
            EventKind::ServiceCrashed { request, key_recorded } => {
                let label = self.with_fault_text(label, Glyph::Crashed, &["crashes"]);
                if self.key_of(request).is_none() {
                    return label;
                }
                let state = if key_recorded { "(key saved)" } else { "(key unsaved)" };
                label.with_optional(FieldRank::High, StyleRole::Text, [state])
            }
            EventKind::DroppedInOutage { .. } => {
                self.with_fault_text(label, Glyph::Lost, &["is down: dropped", "dropped"])
            }
            EventKind::Read { lookup, found, lag, .. } => self.lookup_label(lookup, found, lag),
            EventKind::Ended { never_landed } => {
                let messages = counted(never_landed, "message");
                let forms = [format!("run ends without {messages}"), "the run ends".to_owned(), "end".to_owned()];
                label.with_required(StyleRole::Text, forms)
            }
            // Any other event is an effect, or does not belong in the Ledger column.
            _ => label,
        }
    }

    /// The result of a lookup that read data which was `lag` old.
    fn lookup_label(&self, lookup: MessageId, found: Option<ChargeId>, lag: SimDuration) -> Label {
        let trace = self.scene.trace;
        let forms: &[&str] = match found {
            Some(charge) => {
                let id = trace.effect_id(charge);
                &[&format!("the lookup finds {id}"), &format!("finds {id}"), "match"]
            }
            None if lag.is_zero() => {
                let noun = &trace.task_of(trace.message(lookup).agent).effect().noun;
                &[&format!("no {noun} yet"), "nothing yet", "no match", "nothing", "none"]
            }
            None => &[&format!("no match in data {} old", lag.human()), "no match (stale)", "no match", "stale"],
        };
        self.empty_label().with_required(StyleRole::Text, forms.iter().copied())
    }

    /// `no new charge`, the line below `seen before`.
    pub(super) fn no_new_effect_label(&self, agent: AgentId, request: MessageId, returned: ChargeId) -> Label {
        let noun = &self.scene.trace.task_of(agent).effect().noun;
        let mut forms = vec![format!("no new {noun}"), "nothing new".into(), "not new".into(), "same".into()];
        if self.replays_other_operation(request, returned) {
            forms.insert(0, format!("{} no new {noun}", self.scene.appearance.glyph(Glyph::Failed)));
        }
        self.empty_label().with_required(self.replay_role(request, returned), forms)
    }

    /// The colour of `seen before`.
    pub(in crate::stage::sequence) fn replay_role(&self, request: MessageId, returned: ChargeId) -> StyleRole {
        if self.replays_other_operation(request, returned) { StyleRole::Bad } else { StyleRole::Good }
    }

    /// Whether, say, the request for invoice-8 gets back the charge of invoice-7. Invoice-8 is then not charged.
    fn replays_other_operation(&self, request: MessageId, returned: ChargeId) -> bool {
        let trace = self.scene.trace;
        // The trace of a real client does not say to which operation a replayed request belongs.
        if trace.observed().is_some() {
            return false;
        }
        let operation = trace.task_id_of(trace.message(request).agent);
        trace.ledger()[returned.index()].task != Some(operation)
    }

    /// Marks a request whose effect a log does not record.
    pub(super) fn unknown_effect_label(&self, row: &Row) -> Option<Label> {
        let trace = self.scene.trace;
        // A slow request has two rows, and is marked only in the one where it lands.
        if matches!(row.arrow?, Arrow::Departure(_)) {
            return None;
        }
        let id = self.diagram.message_in(row)?;
        let message = trace.message(id);
        let is_partly_recorded = trace.is_unseen(id);
        let is_effect_unknown = is_partly_recorded || (message.arrives_at().is_some() && !trace.knows_ledger());
        let is_shown_request =
            row.at <= self.scene.revealed_until() && matches!(message.payload, Payload::Request { .. });
        (is_effect_unknown && is_shown_request).then(|| {
            self.empty_label()
                .with_required(StyleRole::Unknown, self.forms_with_glyph(Glyph::Unsure, ["not in the log", "unknown"]))
        })
    }

    /// Starts a label with the key of a request, if it has one.
    fn label_with_key(&self, request: MessageId) -> Label {
        match self.key_of(request) {
            Some(key) => self.with_key_chip(self.empty_label(), FieldRank::High, key),
            None => self.empty_label(),
        }
    }

    /// Adds a glyph and words in the colour of faults.
    fn with_fault_text(&self, label: Label, glyph: Glyph, forms: &[&str]) -> Label {
        label.with_required(StyleRole::Lost, self.forms_with_glyph(glyph, forms.iter().copied()))
    }
}
