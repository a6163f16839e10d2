//! The words of a narrow run, such as `◷ timed out` on the agent's side and `ch_2 DUP` on the ledger's.
//!
//! A row of a [narrow run](super) has the words of one side:
//!
//! ```text
//! │ ◷ ┃ timed out  │   the agent's side
//! │   ┗━▶ ch_2 DUP │   the ledger's side
//! ```
//!
//! Each text is a [`Label`], which defines *forms* and *ranks*.

use std::cmp::Reverse;

use retryscope_core::model::text::width;
use retryscope_core::model::{AgentId, Time};
use retryscope_core::trace::event::any_event;
use retryscope_core::trace::names::{self, SERVER_ERROR};
use retryscope_core::trace::{EventKind, Key, Message, Payload, Report, Response, steps};

use crate::stage::sequence::Stage;
use crate::stage::sequence::agent::repeated_turn_words;
use crate::stage::sequence::diagram::{AgentEntry, LedgerEntry, ModelCall, Row};
use crate::stage::sequence::harness::forms_for_step_without_request;
use crate::stage::sequence::label::{FieldRank, Label};
use crate::stage::sequence::messages::is_lost;
use crate::stage::sequence::person;
use crate::stage::timeout;
use crate::theme::symbols::LEFT;
use crate::theme::{Glyph, StyleRole};
use crate::widgets::outcome::{OutcomeStyle, report_style};

/// The least width inside the borders at which a request's name fits beside its key.
const NAME_AND_KEY_COLUMNS_MIN: u16 = 28;

/// The agent's side of a row: a symbol at the left edge, and words to the right of the
/// [lanes](crate::stage::sequence#terms).
pub(super) struct AgentSide {
    pub(super) symbol: &'static str,
    pub(super) role: StyleRole,
    pub(super) label: Label,
}

impl AgentSide {
    /// The same words in grey, for a row in the past. An ordinary symbol turns grey too, but that of a fault or an
    /// outcome keeps its colour.
    pub(super) fn faded(self) -> Self {
        let role = if matches!(self.role, StyleRole::Request | StyleRole::Title) { StyleRole::Dim } else { self.role };
        Self { role, label: self.label.faded(), ..self }
    }
}

impl Stage<'_> {
    /// The agent's side of a row, if it has one. `message` is the one that leaves or arrives in this row.
    pub(super) fn agent_side(&self, row: &Row, message: Option<&Message>) -> Option<AgentSide> {
        let agent = row.agent_cell.map(|cell| cell.agent).or(message.map(|message| message.agent))?;
        let label = self.label_with_agent_name(agent);
        if let Some(lost) = message.filter(|sent| is_lost(self.scene.trace, sent)) {
            let label = label.with_required(StyleRole::Lost, names::loss_captions(self.scene.trace, lost));
            return Some(AgentSide { symbol: self.scene.appearance.glyph(Glyph::Lost), role: StyleRole::Lost, label });
        }

        Some(match (row.agent_entry(), message) {
            // The model writes a call: `model rewords`.
            (Some(AgentEntry::CallHeading { call, .. }), _) => self.model_call_side(label, agent, call),
            // The row below the call: `sends new words`.
            (Some(AgentEntry::SentArguments(sent)), _) => self.sent_arguments_side(label, agent, sent),
            // The harness holds a call back: `BLOCKS the repeat`.
            (Some(AgentEntry::HarnessWithholds(step)), _) => {
                self.side_with(label, Glyph::ACTION, StyleRole::RECORD, forms_for_step_without_request(step.kind))
            }
            // A person acts: `person finds ch_1`.
            (Some(entry @ (AgentEntry::PersonLooks(_) | AgentEntry::PersonDecides { .. })), _) => {
                let symbol = self.scene.appearance.glyph(Glyph::ACTION);
                let label = person::with_action(label, self.scene.trace, entry);
                AgentSide { symbol, role: person::PERSON_STYLE_ROLE, label }
            }
            // An attempt starts: `key 8daa`.
            (Some(AgentEntry::Attempt { key, .. }), _) => self.request_side(label, message, key),
            // Any other message leaves for the service, such as a lookup.
            (Some(AgentEntry::Sent(_)) | None, Some(sent)) if sent.is_outbound() => self.outbound_side(label, sent),
            // The agent reads a response: `not found`.
            (Some(AgentEntry::Received(_)), Some(received)) => self.response_side(label, received),
            // Something else happens to the agent: `timed out`.
            (Some(AgentEntry::Event(event)), _) => self.event_side(label, agent, event, row.at)?,
            // A response arrives after the agent has stopped waiting.
            (None, Some(response)) if self.is_unread(response) => {
                self.side_with(label, Glyph::Unread, StyleRole::Dim, &["response unread", "unread"])
            }
            _ => return None,
        })
    }

    /// A glyph and words in the same colour. The words are added to `label`, which may already hold the agent's name.
    fn side_with(&self, label: Label, glyph: Glyph, role: StyleRole, forms: &[&str]) -> AgentSide {
        AgentSide {
            symbol: self.scene.appearance.glyph(glyph),
            role,
            label: label.with_required(role, forms.iter().copied()),
        }
    }

    /// Says whether the model repeated its call, reworded free text such as a description, or changed a value such as
    /// the amount.
    fn model_call_side(&self, label: Label, agent: AgentId, call: ModelCall) -> AgentSide {
        let is_unchanged = !self.model_changed_wording(agent, call);
        let (glyph, forms) = if is_unchanged {
            (Glyph::ACTION, ["model retries", "retries"])
        } else if self.is_wording_free_text(agent, call) {
            (Glyph::Differs, ["model rewords", "rewords"])
        } else {
            (Glyph::Differs, ["model changes it", "changes"])
        };
        self.side_with(label, glyph, StyleRole::Title, &forms)
    }

    /// Says `sends new words`, or `resends old words` as with a pinned key. `sent` is the model's call, with its
    /// arguments replaced by those that the harness really sent.
    fn sent_arguments_side(&self, label: Label, agent: AgentId, sent: ModelCall) -> AgentSide {
        let trace = self.scene.trace;
        let sends_new_args = *trace.args(sent.args) != trace.task_of(agent).args;
        let role = if sends_new_args { StyleRole::Title } else { StyleRole::RECORD };
        let (verb, old_or_new) = if sends_new_args { ("sends", "new") } else { ("resends", "old") };
        // A lesson page can supply its own quote for each attempt. The old words are then those of attempt 1.
        let quoted_call = if sends_new_args { sent } else { ModelCall { attempt: 1, ..sent } };

        // Free text can be quoted, as in `resends "March invoice"`, or called "words". An amount is only called "args".
        let mut forms = Vec::new();
        if self.is_wording_free_text(agent, quoted_call)
            && let Some(longest_quote) = self.quoted_wording_forms(agent, quoted_call).first()
        {
            forms.extend([
                format!("{verb} {longest_quote}"),
                format!("{verb} {old_or_new} words"),
                format!("{old_or_new} words"),
            ]);
        }
        forms.extend([format!("{old_or_new} args"), old_or_new.to_owned()]);
        // Forms must be longest first, but `sends "May"` is shorter than `sends new words`.
        forms.sort_by_key(|form| Reverse(width(form)));
        AgentSide { symbol: " ", role, label: label.with_required(role, forms) }
    }

    /// A message to the service that starts no attempt, such as the network's copy, an SDK's retry or a lookup.
    fn outbound_side(&self, label: Label, sent: &Message) -> AgentSide {
        match sent.payload {
            Payload::Request { copy_of: Some(_), .. } => {
                self.side_with(label, Glyph::COPY, StyleRole::Late, &names::of_message_content(sent.payload).forms())
            }
            Payload::Request { key, .. } => self.request_side(label, Some(sent), key),
            _ => {
                let message_names = names::of_message_content(sent.payload);
                self.side_with(label, Glyph::InFlight, StyleRole::Request, &message_names.forms())
            }
        }
    }

    /// A request that leaves: `key 8daa`, `no key`, or `sends` if the lesson has not introduced keys yet.
    fn request_side(&self, label: Label, request: Option<&Message>, key: Option<Key>) -> AgentSide {
        let trace = self.scene.trace;
        let has_room = self.columns.content_area().width >= NAME_AND_KEY_COLUMNS_MIN;
        // Only a slow request is named here. A request that is on time is named in the next row, where it lands.
        let name = request
            .filter(|request| has_room && !trace.is_on_time(request))
            .map(|request| trace.message_label(request.id));

        let label = match key {
            Some(key) => {
                let with_name = label.with_optional(FieldRank::Medium, StyleRole::Request, name);
                self.with_key_chip(with_name, FieldRank::High, key)
            }
            None if self.scene.mentions_keys => label
                .with_optional(FieldRank::Medium, StyleRole::Request, name)
                .with_required(StyleRole::Text, ["no key"]),
            None => label.with_required(StyleRole::Request, name.into_iter().chain(["sends".to_owned()])),
        };
        AgentSide { symbol: self.scene.appearance.glyph(Glyph::InFlight), role: StyleRole::Request, label }
    }

    fn response_side(&self, label: Label, message: &Message) -> AgentSide {
        let role = match message.payload {
            Payload::Response { answer: Response::Success { .. }, .. }
            | Payload::LookupResult { found: Some(_), .. } => StyleRole::Good,
            Payload::Response { .. } | Payload::LookupFailed { .. } => StyleRole::Lost,
            _ => StyleRole::Text,
        };
        let label = label.with_required(role, names::of_message_content(message.payload).forms());
        AgentSide { symbol: self.scene.appearance.arrowhead(LEFT), role, label }
    }

    fn event_side(&self, label: Label, agent: AgentId, event: EventKind, at: Time) -> Option<AgentSide> {
        // An agent may start its whole turn again because a later step failed. The trace records that as a crash and a
        // restart, but the word `crashes` would mislead.
        let is_repeated_turn = matches!(event, any_event!(HarnessCrashed | HarnessResumed))
            && steps::repeats_turn(self.scene.trace, agent, at);
        let (glyph, role, forms) = if is_repeated_turn { repeated_turn_words(event) } else { event_words(event)? };
        Some(self.side_with(label, glyph, role, forms))
    }

    pub(super) fn ledger_side_label(&self, row: &Row) -> Option<Label> {
        let trace = self.scene.trace;
        let label = self.empty_label();
        Some(match row.ledger_entry() {
            Some(LedgerEntry::Event(EventKind::ChargeExisted { charge })) => label
                .with_required(StyleRole::Text, [trace.effect_id(charge)])
                .with_optional(FieldRank::High, StyleRole::Text, ["(old)"]),
            Some(LedgerEntry::Event(EventKind::Committed { charge, .. })) => {
                let label = label.with_required(StyleRole::Good, [trace.effect_id(charge)]);
                let flags = ["DUPLICATE", "DUP", self.scene.appearance.glyph(Glyph::Failed)];
                if self.is_duplicate(row) {
                    label.with_optional(FieldRank::High, StyleRole::Alarm, flags)
                } else {
                    label
                }
            }
            Some(LedgerEntry::Event(EventKind::Replayed { charge: Some(charge), request })) => {
                label.with_required(self.replay_role(request, charge), ["seen before", "seen"])
            }
            // The service recognises the key, and replays a success that names no effect.
            Some(LedgerEntry::Event(EventKind::Replayed { charge: None, .. })) => {
                label.with_required(StyleRole::Lost, ["empty success", "empty"])
            }
            Some(LedgerEntry::Event(EventKind::Failed { .. })) => {
                label.with_required(StyleRole::Lost, [SERVER_ERROR.long, SERVER_ERROR.short])
            }
            // Other entries, such as an outage, have the same words as on the full stage.
            _ => self.non_effect_label(row)?.with_all_fields_optional(),
        })
    }
}

/// The glyph, the colour and the forms of an agent's event. `None` for any other event.
const fn event_words(event: EventKind) -> Option<(Glyph, StyleRole, &'static [&'static str])> {
    Some(match event {
        EventKind::Reported(report) => {
            let OutcomeStyle { role, glyph } = report_style(report);
            let forms: &[&str] = match report {
                Report::Completed => &["reports completed", "completed", "done"],
                Report::Failed | Report::FailedBecause(_) => &["reports failed", "failed"],
                Report::UnknownEscalate => &["asks a person", "unknown"],
            };
            (glyph, role, forms)
        }
        any_event!(TimedOut | LookupTimedOut | Resending) => {
            (timeout::GLYPH, timeout::ROLE, timeout::short_forms(event))
        }
        EventKind::LookupImpossible { .. } => (Glyph::Error, StyleRole::Lost, &["no lookup"]),
        EventKind::FoundInCache => (Glyph::ACTION, StyleRole::Title, &["skips it", "skips"]),
        EventKind::HarnessCrashed { .. } => (Glyph::Crashed, StyleRole::Bad, &["crashes"]),
        EventKind::HarnessResumed { .. } => (Glyph::Resumed, StyleRole::Title, &["restarts"]),
        _ => return None,
    })
}
