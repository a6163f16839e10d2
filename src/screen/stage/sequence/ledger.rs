//! The words of the Ledger column. It shows only what the service did.

use ratatui::Frame;
use ratatui::layout::Rect;
use retryscope_core::internal::names::{self, SERVER_ERROR};
use retryscope_core::lesson::Pane;

use super::Stage;
use super::diagram::{Cell, LedgerEntry, Row, Wire};
use super::gutter::whole_seconds;
use super::label::{Label, Rank};
use crate::model::Time;
use crate::model::contract::StoredOutcomes;
use crate::model::number::counted;
use crate::model::text::width;
use crate::theme::{Glyph, StyleRole};
use crate::trace::world::Charge;
use crate::trace::{ChargeId, EventKind, Expiry, Key, MessageId, Payload};
use crate::widgets::lines::{extent, put, replacing, write};

/// How many earlier effects are searched for one with the same key.
const HISTORY: usize = 16;
/// A narrower column shows fractions of a second only if the axis does.
const FRACTIONS_FROM: u16 = 30;
const MARGIN_FROM: u16 = 20;

impl Stage<'_> {
    pub(super) fn draw_ledger(&self, frame: &mut Frame<'_>) {
        let appearance = self.scene.appearance;
        let column = self.columns.ledger_text();
        for (index, row) in self.rows() {
            let Some(label) = self.ledger_label(row) else { continue };
            let label = self.numbered(label, index, Pane::Ledger);
            let line = self.line_of(column, index);
            let mut room = line.width;
            if let Some(time) = self.own_time(row) {
                let right = self.times_right();
                let is_too_long = label.required_columns() + 1 + time.len() > usize::from(right.saturating_sub(line.x));
                let time = if is_too_long && !is_effect(row) { self.only_seconds(time) } else { time };
                let x = right.saturating_sub(extent(width(&time))).max(line.x);
                put(frame, (x, line.y), &time, right.saturating_sub(x).into(), appearance.style(StyleRole::Dim));
                room = (x - line.x).saturating_sub(1);
            }
            let words = label.fit(room).line();
            write(frame, Rect { width: room, ..line }, &words);
            if self.is_flagged(row) {
                let inside = self.columns.ledger_inside();
                let style = replacing(appearance.style(StyleRole::Alarm));
                frame.buffer_mut().set_style(Rect { x: inside.x, width: inside.width, ..line }, style);
                self.restore_number(frame, line, &words, index);
            }
        }
    }

    /// Shortens a time with hours to its seconds, as in `…:00.003`, and on a phone any time. The axis shows the rest.
    fn only_seconds(&self, time: String) -> String {
        match time.split(':').collect::<Vec<_>>()[..] {
            [_, _, seconds] => format!("{}:{seconds}", self.scene.appearance.glyph(Glyph::Ellipsis)),
            [_, seconds] if self.columns.is_for_phone => format!(":{seconds}"),
            _ => time,
        }
    }

    /// Where the entries' own times end. They keep a distance from the border, unless the column is very narrow.
    pub(super) fn times_right(&self) -> u16 {
        let text = self.columns.ledger_text();
        if text.width < MARGIN_FROM { text.right() } else { text.right().min(self.columns.ledger_inside().right() - 1) }
    }

    /// The time of a row's ledger entry, unless the axis shows that time.
    pub(super) fn own_time(&self, row: &Row) -> Option<String> {
        let at = row.ledger?.at;
        if row.has_time() && row.at == at {
            return None;
        }
        Some(self.time_text(at))
    }

    /// It is never less precise than the axis, or an effect could seem to precede its request.
    pub(super) fn time_text(&self, at: Time) -> String {
        let is_exact = self.has_fractions() || self.columns.ledger_text().width >= FRACTIONS_FROM;
        if is_exact { at } else { whole_seconds(at) }.to_string()
    }

    pub(super) fn ledger_label(&self, row: &Row) -> Option<Label> {
        let Some(Cell { at, agent, entry }) = row.ledger else { return self.unobserved_label(row) };
        if at > self.scene.revealed() {
            return None;
        }
        let label = self.label();
        let charge = |id: ChargeId| self.scene.trace.ledger().get(id.index());
        Some(match entry {
            LedgerEntry::Event(EventKind::Stood { charge: id } | EventKind::Committed { charge: id, .. }) => {
                self.effect_label(charge(id)?)
            }
            LedgerEntry::Event(event) => self.decision_label(event),
            LedgerEntry::KeyOf(id) => self.with_key_remark(label, charge(id)?),
            LedgerEntry::Duplicate(id) => self.duplicate_remark(charge(id)?)?,
            LedgerEntry::NoNewEffect => {
                let noun = &self.scene.trace.task_of(agent).effect().noun;
                label.with(StyleRole::Text, [&*format!("no new {noun}"), "nothing new", "not new", "same"])
            }
            LedgerEntry::Seen(Some(id)) => {
                let id = self.scene.trace.effect_id(id);
                label.with(StyleRole::Text, [format!("shows {id}"), id])
            }
            LedgerEntry::Seen(None) => {
                let noun = &self.scene.trace.task_of(agent).effect().noun;
                label.with(StyleRole::Text, [&*format!("no {noun} yet"), "nothing yet", "nothing", "none"])
            }
            LedgerEntry::Expired(Expiry::Key(key)) => {
                self.with_chip(label, Rank::High, key).with(StyleRole::Title, ["expires"])
            }
            LedgerEntry::Expired(Expiry::Lock(_)) => label.with(StyleRole::Title, ["the lock expires", "unlocks"]),
            LedgerEntry::OutageStarts => label.with(StyleRole::Lost, self.with_glyph(Glyph::Down, ["goes down"])),
            LedgerEntry::OutageEnds => {
                label.with(StyleRole::Text, self.with_glyph(Glyph::Resumed, ["is up again", "is up"]))
            }
        })
    }

    /// Marks a request whose effect a log does not record.
    fn unobserved_label(&self, row: &Row) -> Option<Label> {
        let trace = self.scene.trace;
        if matches!(row.wire?, Wire::Departure(_)) {
            return None;
        }
        let id = self.diagram.message_in(row)?;
        let message = trace.message(id);
        let is_unobserved = trace.is_unseen(id) || (message.arrives_at().is_some() && !trace.knows_ledger());
        (is_unobserved && row.at <= self.scene.revealed() && matches!(message.payload, Payload::Request { .. })).then(
            || self.label().with(StyleRole::Unknown, self.with_glyph(Glyph::Unsure, ["not in the log", "unknown"])),
        )
    }

    /// Adds what the service did with the key of an effect, which also explains a duplicate.
    pub(super) fn with_key_remark(&self, label: Label, charge: &Charge) -> Label {
        let trace = self.scene.trace;
        // The word DUPLICATE may stand before the remark, and needs its room first.
        let rank = if charge.nth > 1 { Rank::High } else { Rank::Required };
        let Some(key) = charge.key else {
            let forms =
                ["no key, so it looks like a new one", "no key, so it looks new", "no key: looks new", "no key"];
            return label.with_optional(rank, StyleRole::Text, forms);
        };
        if !trace.scenario().contract.stores_keys() {
            return self.with_chip(label.with_optional(rank, StyleRole::Text, ["ignores"]), Rank::High, key);
        }
        if charge.nth == 1 {
            return self.with_chip(label.with(StyleRole::Text, ["saves"]), Rank::High, key);
        }
        let mut earlier = trace.ledger()[..charge.id.index()].iter().rev().take(HISTORY);
        let is_repeated = earlier.any(|other| other.key == Some(key));
        // A slow service checked the key when it started, not at the time of this remark.
        if !trace.scenario().contract.processing.is_zero() {
            let words = if is_repeated { ["the same key again", "same key"] } else { ["a different key", "new key"] };
            return label.with_optional(rank, StyleRole::Text, words);
        }
        if !self.has_flag_in_entry(charge) {
            let words = if is_repeated { ["key not found", "same key"] } else { ["the key is new", "new key"] };
            return label.with_optional(rank, StyleRole::Text, words);
        }
        let words =
            if is_repeated { ["was not in the store", "not found"] } else { ["is new, so it runs again", "is new"] };
        self.with_chip(label, Rank::High, key).with(StyleRole::Text, words)
    }

    fn key_of(&self, request: MessageId) -> Option<Key> {
        match self.scene.trace.message(request).payload {
            Payload::Request { key, .. } => key,
            _ => None,
        }
    }

    /// Starts a label with the key that the service recognised.
    fn label_with_key(&self, request: MessageId) -> Label {
        self.key_of(request).map_or_else(|| self.label(), |key| self.with_chip(self.label(), Rank::High, key))
    }

    /// How the service handled a message without committing an effect.
    pub(super) fn decision_label(&self, event: EventKind) -> Label {
        let trace = self.scene.trace;
        let contract = &trace.scenario().contract;
        let label = self.label();
        let trouble = |label: Label, glyph, forms: &[&str]| {
            label.with(StyleRole::Lost, self.with_glyph(glyph, forms.iter().copied()))
        };
        match event {
            EventKind::Replayed { charge: Some(charge), request } => {
                let id = trace.effect_id(charge);
                let is_tiny = self.columns.ledger_text().width < 14;
                let forms = [format!("replays {id}"), if is_tiny { "known" } else { "replays" }.to_owned()];
                self.label_with_key(request).with(StyleRole::Good, forms)
            }
            EventKind::Replayed { charge: None, request } => {
                trouble(self.label_with_key(request), Glyph::Trouble, &["replays a false success", "empty replay"])
            }
            EventKind::Refused { refusal, .. } => trouble(label, Glyph::Trouble, &names::of_refusal(refusal).forms()),
            EventKind::Began { request, .. } => match self.key_of(request).filter(|_| trace.knows_contract()) {
                Some(key) if contract.locks_keys() => self
                    .with_chip(label.with(StyleRole::Text, ["claims"]), Rank::High, key)
                    .with_optional(Rank::Medium, StyleRole::Text, ["and starts", "starts"]),
                Some(key) if contract.stores_keys() => {
                    self.with_chip(label, Rank::High, key).with(StyleRole::Text, ["not found: starts", "starts"])
                }
                _ => label.with(StyleRole::Text, ["starts processing", "starts"]),
            },
            EventKind::Held { request, until } => {
                let forms = if until.is_some() { ["is claimed: waits", "waits"] } else { ["waits for ever", "stuck"] };
                self.label_with_key(request).with(StyleRole::Text, forms)
            }
            EventKind::Failed { request, replayed: true } => {
                trouble(self.label_with_key(request), Glyph::Trouble, &["replays the error", "old error"])
            }
            EventKind::Failed { request, .. } => {
                let is_stored =
                    trace.knows_contract() && contract.stores_keys() && contract.stores == StoredOutcomes::Everything;
                let stored = (is_stored && self.key_of(request).is_some()).then_some("stored");
                trouble(label, Glyph::Trouble, &[SERVER_ERROR.long, SERVER_ERROR.short]).with_optional(
                    Rank::High,
                    StyleRole::Text,
                    stored,
                )
            }
            EventKind::ReadFailed { lookup, .. } => {
                trouble(label, Glyph::Trouble, &names::of_message(Payload::LookupFailed { to: lookup }).forms())
            }
            EventKind::ServiceCrashed { request, key_recorded } => {
                let state = if key_recorded { "(key saved)" } else { "(key unsaved)" };
                trouble(label, Glyph::Crashed, &["crashes"]).with_optional(
                    Rank::High,
                    StyleRole::Text,
                    self.key_of(request).map(|_| state),
                )
            }
            EventKind::Unheard { .. } => trouble(label, Glyph::Lost, &["is down: dropped", "dropped"]),
            EventKind::Read { found: Some(charge), .. } => label.with(
                StyleRole::Text,
                ["the lookup finds ", "finds "]
                    .map(|verb| format!("{verb}{}", trace.effect_id(charge)))
                    .into_iter()
                    .chain(["match".to_owned()]),
            ),
            EventKind::Read { lag, .. } if !lag.is_zero() => {
                let forms = [
                    format!("no match in data {} old", lag.human()),
                    "no match (stale)".to_owned(),
                    "no match".to_owned(),
                    "stale".to_owned(),
                ];
                label.with(StyleRole::Text, forms)
            }
            EventKind::Read { lookup, .. } => {
                let noun = &trace.task_of(trace.message(lookup).agent).effect().noun;
                label.with(StyleRole::Text, [&*format!("no {noun} yet"), "nothing yet", "no match", "nothing", "none"])
            }
            EventKind::Ended { never_landed } => {
                let messages = counted(never_landed, "message");
                label.with(
                    StyleRole::Text,
                    [format!("run ends without {messages}"), "the run ends".to_owned(), "end".to_owned()],
                )
            }
            _ => label,
        }
    }
}

/// An effect keeps its whole time, and shortens its other fields instead.
const fn is_effect(row: &Row) -> bool {
    let Some(Cell { entry, .. }) = row.ledger else { return false };
    matches!(
        entry,
        LedgerEntry::Event(EventKind::Stood { .. } | EventKind::Committed { .. }) | LedgerEntry::Duplicate(_)
    )
}
