//! The words of a narrow run: the stage's own, in their shortest forms.
//!
//! A *narrow run* is one of several that are drawn side by side. [`narrow`](super) has a sketch. Each text is a
//! [`Label`] with several *forms*, of which the longest that fits is drawn.

use std::cmp::Reverse;

use retryscope_core::internal::names::{self, SERVER_ERROR};
use retryscope_core::internal::steps;
use retryscope_core::model::AgentId;
use retryscope_core::model::text::width;
use retryscope_core::trace::event::any_event;
use retryscope_core::trace::{EventKind, Key, Message, Payload, Report, Response};

use crate::stage::sequence::Stage;
use crate::stage::sequence::agent::turn_words;
use crate::stage::sequence::diagram::{AgentEntry, LedgerEntry, ModelCall, Row};
use crate::stage::sequence::harness::step_words;
use crate::stage::sequence::label::{Label, Rank};
use crate::stage::sequence::messages::is_lost;
use crate::stage::sequence::person;
use crate::theme::symbols::LEFT;
use crate::theme::{Glyph, StyleRole};
use crate::widgets::outcome::reported;

/// The width inside the borders from which a request's name fits beside its key.
const NAMED_FROM: u16 = 28;

/// The agent's side of a row: a symbol at the left edge, and words to the right of the lanes, which are the vertical
/// lines of slow messages.
pub(super) struct Words {
    pub(super) symbol: &'static str,
    pub(super) role: StyleRole,
    pub(super) label: Label,
}

impl Words {
    /// The same words in grey, for a row in the past.
    pub(super) fn faded(self) -> Self {
        let role = if matches!(self.role, StyleRole::Request | StyleRole::Title) { StyleRole::Dim } else { self.role };
        Self { role, label: self.label.faded(), ..self }
    }
}

impl Stage<'_> {
    /// `message` is the one that leaves or arrives in this row.
    pub(super) fn narrow_words(&self, row: &Row, message: Option<&Message>) -> Option<Words> {
        let agent = row.agent.map(|cell| cell.agent).or(message.map(|message| message.agent))?;
        let label = self.label_of(agent);
        if let Some(lost) = message.filter(|sent| is_lost(self.scene.trace, sent)) {
            let label = label.with(StyleRole::Lost, names::lost(self.scene.trace, lost));
            return Some(Words { symbol: self.scene.appearance.glyph(Glyph::Lost), role: StyleRole::Lost, label });
        }

        let simple = |glyph, role, forms: &[&str]| Words {
            symbol: self.scene.appearance.glyph(glyph),
            role,
            label: label.clone().with(role, forms.iter().copied()),
        };
        Some(match (row.agent_entry(), message) {
            (Some(AgentEntry::Call { call, .. }), _) => {
                if !self.is_reworded(agent, call) {
                    simple(Glyph::More, StyleRole::Title, &["model retries", "retries"])
                } else if self.has_words(agent, call) {
                    simple(Glyph::Differs, StyleRole::Title, &["model rewords", "rewords"])
                } else {
                    simple(Glyph::Differs, StyleRole::Title, &["model changes it", "changes"])
                }
            }
            (Some(AgentEntry::Wording(sent)), _) => self.sent_words(label, agent, sent),
            (Some(AgentEntry::Step(step)), _) => simple(Glyph::More, StyleRole::Other, step_words(step.what)),
            (Some(entry @ (AgentEntry::PersonLooks(_) | AgentEntry::PersonDecides { .. })), _) => {
                let symbol = self.scene.appearance.glyph(Glyph::More);
                Words { symbol, role: person::ROLE, label: person::named(label, self.scene.trace, entry) }
            }
            (Some(AgentEntry::Attempt { key, .. }), _) => self.sending(label, message, key),
            (Some(AgentEntry::Sent(_)) | None, Some(sent)) if sent.is_outbound() => match sent.payload {
                Payload::Request { copy_of: Some(_), .. } => {
                    simple(Glyph::More, StyleRole::Late, &names::of_message(sent.payload).forms())
                }
                Payload::Request { key, .. } => self.sending(label, message, key),
                _ => simple(Glyph::OnItsWay, StyleRole::Request, &names::of_message(sent.payload).forms()),
            },
            (Some(AgentEntry::Received(_)), Some(received)) => self.receiving(label, received),
            (Some(AgentEntry::Event(event)), _) => {
                let is_turn = matches!(event, any_event!(HarnessCrashed | HarnessResumed))
                    && steps::repeats_turn(self.scene.trace, agent, row.at);
                let (glyph, role, forms) = if is_turn { turn_words(event) } else { event_words(event)? };
                simple(glyph, role, forms)
            }
            (None, Some(response)) if self.is_unread(response) => {
                simple(Glyph::Never, StyleRole::Dim, &["response unread", "unread"])
            }
            _ => return None,
        })
    }

    /// Whether a retry sends the model's new words, or those of the first attempt.
    fn sent_words(&self, label: Label, agent: AgentId, sent: ModelCall) -> Words {
        let trace = self.scene.trace;
        let is_new = *trace.args(sent.args) != trace.task_of(agent).args;
        let (role, verb, age) =
            if is_new { (StyleRole::Title, "sends", "new") } else { (StyleRole::Other, "resends", "old") };
        let call = if is_new { sent } else { ModelCall { attempt: 1, ..sent } };
        let words = if self.has_words(agent, call) { self.value_forms(agent, call) } else { Vec::new() };
        let mut forms = Vec::new();
        if let Some(whole) = words.first() {
            forms.extend([format!("{verb} {whole}"), format!("{verb} {age} words"), format!("{age} words")]);
        }
        forms.extend([format!("{age} args"), age.to_owned()]);
        // Forms must be longest first, but `sends "May"` is shorter than `sends new words`.
        forms.sort_by_key(|form| Reverse(width(form)));
        Words { symbol: " ", role, label: label.with(role, forms) }
    }

    fn sending(&self, mut label: Label, request: Option<&Message>, key: Option<Key>) -> Words {
        let trace = self.scene.trace;
        let has_room = self.columns.rows().width >= NAMED_FROM;
        // A prompt request is named in the next row, where it lands.
        let name = request
            .filter(|request| has_room && !trace.is_on_time(request))
            .map(|request| trace.message_label(request.id));
        label = match key {
            Some(key) => self.with_chip(label.with_optional(Rank::Medium, StyleRole::Request, name), Rank::High, key),
            None if self.scene.mentions_keys => {
                label.with_optional(Rank::Medium, StyleRole::Request, name).with(StyleRole::Text, ["no key"])
            }
            None => label.with(StyleRole::Request, name.into_iter().chain(["sends".to_owned()])),
        };
        Words { symbol: self.scene.appearance.glyph(Glyph::OnItsWay), role: StyleRole::Request, label }
    }

    fn receiving(&self, label: Label, message: &Message) -> Words {
        let role = match message.payload {
            Payload::Response { answer: Response::Success { .. }, .. } | Payload::Finding { found: Some(_), .. } => {
                StyleRole::Good
            }
            Payload::Response { .. } | Payload::LookupFailed { .. } => StyleRole::Lost,
            _ => StyleRole::Text,
        };
        let label = label.with(role, names::of_message(message.payload).forms());
        Words { symbol: self.scene.appearance.arrowhead(LEFT), role, label }
    }

    /// The ledger's side of a row.
    pub(super) fn narrow_entry(&self, row: &Row) -> Option<Label> {
        let trace = self.scene.trace;
        let label = self.label();
        Some(match row.ledger_entry() {
            Some(LedgerEntry::Event(EventKind::Stood { charge })) => label
                .with(StyleRole::Text, [trace.effect_id(charge)])
                .with_optional(Rank::High, StyleRole::Text, ["(old)"]),
            Some(LedgerEntry::Event(EventKind::Committed { charge, .. })) => {
                let label = label.with(StyleRole::Good, [trace.effect_id(charge)]);
                let flags = ["DUPLICATE", "DUP", self.scene.appearance.glyph(Glyph::Failed)];
                if self.is_duplicate(row) { label.with_optional(Rank::High, StyleRole::Alarm, flags) } else { label }
            }
            Some(LedgerEntry::Event(EventKind::Replayed { charge: Some(charge), request })) => {
                label.with(self.replay_role(request, charge), ["seen before", "seen"])
            }
            Some(LedgerEntry::Event(EventKind::Replayed { charge: None, .. })) => {
                label.with(StyleRole::Lost, ["empty success", "empty"])
            }
            Some(LedgerEntry::Event(EventKind::Failed { .. })) => {
                label.with(StyleRole::Lost, [SERVER_ERROR.long, SERVER_ERROR.short])
            }
            _ => self.ledger_label(row)?.whole_or_nothing(),
        })
    }
}

/// `None` for an event that is not the agent's own.
const fn event_words(event: EventKind) -> Option<(Glyph, StyleRole, &'static [&'static str])> {
    Some(match event {
        EventKind::Reported(report) => {
            let (role, glyph) = reported(report);
            let forms: &[&str] = match report {
                Report::Completed => &["reports completed", "completed", "done"],
                Report::Failed | Report::FailedBecause(_) => &["reports failed", "failed"],
                Report::UnknownEscalate => &["asks a person", "unknown"],
            };
            (glyph, role, forms)
        }
        EventKind::TimedOut { .. } | EventKind::LookupTimedOut { .. } => {
            (Glyph::TimedOut, StyleRole::Unknown, &["timed out", "timeout"])
        }
        EventKind::Resending { .. } => (Glyph::TimedOut, StyleRole::Unknown, &["SDK timeout", "timeout"]),
        EventKind::NothingToRead { .. } => (Glyph::Trouble, StyleRole::Lost, &["no lookup"]),
        EventKind::Remembered => (Glyph::More, StyleRole::Title, &["skips it", "skips"]),
        EventKind::HarnessCrashed { .. } => (Glyph::Crashed, StyleRole::Bad, &["crashes"]),
        EventKind::HarnessResumed { .. } => (Glyph::Resumed, StyleRole::Title, &["restarts"]),
        _ => return None,
    })
}
