//! The words of the Ledger column. It shows only what the service did.
//!
//! An entry is either an effect, such as `ch_1 acme $49.00`, or a decision that made none, such as `seen before`. Each
//! text is a [`Label`] with several *forms*, of which the longest that fits is drawn. A *chip* is a short text on a
//! solid background, such as `key 25D8`.
//!
//! An entry has its *own time* at the right if the axis shows another. For example, a request leaves at 00:31, and its
//! charge in the same row is made at 00:33.

use ratatui::Frame;
use ratatui::layout::Rect;
use retryscope_core::internal::names::{self, SERVER_ERROR};
use retryscope_core::lesson::Pane;
use retryscope_core::model::contract::StoredOutcomes;
use retryscope_core::model::number::counted;
use retryscope_core::model::text::width;
use retryscope_core::model::{SimDuration, Time};
use retryscope_core::trace::{ChargeId, EventKind, Expiry, Key, MessageId, Payload};

use super::Stage;
use super::diagram::{Cell, LedgerEntry, Row, Wire};
use super::label::{Label, Rank};
use super::numbers::NUMBER_COLUMNS;
use crate::theme::{Glyph, StyleRole};
use crate::widgets::lines::{capped_u16, put, replacing, write};

/// A narrower column shows fractions of a second only if the axis does.
const FRACTIONS_FROM: u16 = 36;
/// The width of `25D8 seen before` with its chip.
const SEEN_BEFORE_COLUMNS: u16 = 18;

/// The text of an entry, in one or two lines.
pub(super) struct Entry {
    pub(super) first: Label,
    pub(super) second: Option<Label>,
    /// Whether its own time goes into the second line, for lack of room in the first.
    pub(super) is_time_below: bool,
}

impl Entry {
    pub(super) const fn short(first: Label) -> Self {
        Self { first, second: None, is_time_below: false }
    }
}

impl Stage<'_> {
    pub(super) fn draw_ledger(&self, frame: &mut Frame<'_>) {
        // The second line of an entry above the view may still be in it.
        for index in self.top.saturating_sub(1)..self.in_view().end {
            let Some(Entry { first, second, is_time_below }) = self.ledger_entry(index) else { continue };
            let row = &self.diagram.rows[index];
            let line = self.ledger_line(index);
            let below = self.line_of(self.columns.ledger_text(self.effects_until(index)), index + 1);
            let (time_beside, time_below) =
                if is_time_below { (None, self.own_time(index)) } else { (self.own_time(index), None) };

            let first = self.numbered(self.toned(first, index), index, Pane::Ledger);
            let room = self.draw_own_time(frame, line, time_beside, first.required_columns());
            let words = first.fit(room).line();
            write(frame, Rect { width: room, ..line }, &words);
            if self.is_duplicate(row) && !line.is_empty() {
                let padding = self.columns.ledger_padding();
                let slab = Rect { x: line.x - padding, width: line.width + 2 * padding, ..line };
                frame.buffer_mut().set_style(slab, replacing(self.scene.appearance.style(StyleRole::Alarm)));
                self.restore_number(frame, line, &words, index);
            }

            let second = self.toned(second.unwrap_or_else(|| self.label()), index);
            self.draw_second_line(frame, below, second, time_below);
        }
    }

    /// The axis may give this row a later time, so the entry's own reads `at 00:33` if there is room.
    fn draw_second_line(&self, frame: &mut Frame<'_>, line: Rect, label: Label, time: Option<String>) {
        if let Some(time) = &time {
            let words = label.clone().fit(line.width.saturating_sub(capped_u16(time.len()) + 1));
            let gap = if words.width() > 0 { " " } else { "" };
            let dated = words.text(StyleRole::Dim, format!("{gap}at {time}"));
            if dated.width() <= line.width.into() {
                return write(frame, line, &dated.line());
            }
        }

        let room = self.draw_own_time(frame, line, time, 0);
        write(frame, Rect { width: room, ..line }, &label.fit(room).line());
    }

    /// The text area of a row of the Ledger column.
    pub(super) fn ledger_line(&self, index: usize) -> Rect {
        self.line_of(self.columns.ledger_text(self.effects_until(index)), index)
    }

    /// Draws a time at the right end of a line, and returns the columns that remain before it. The time is shortened if
    /// it would leave the entry's words fewer than `needed` columns.
    fn draw_own_time(&self, frame: &mut Frame<'_>, line: Rect, time: Option<String>, needed: usize) -> u16 {
        let Some(time) = time else { return line.width };
        let is_too_long = needed + 1 + time.len() > usize::from(line.width);
        let time = if is_too_long { self.only_seconds(time) } else { time };
        let x = line.right().saturating_sub(capped_u16(width(&time))).max(line.x);
        put(frame, (x, line.y), &time, (line.right() - x).into(), self.scene.appearance.style(StyleRole::Dim));
        (x - line.x).saturating_sub(1)
    }

    /// Shortens a time with hours to its seconds, as in `…:00.003`, and on a phone any time. The axis shows the rest.
    fn only_seconds(&self, time: String) -> String {
        match time.split(':').collect::<Vec<_>>()[..] {
            [_, _, seconds] => format!("{}:{seconds}", self.scene.appearance.glyph(Glyph::Ellipsis)),
            [_, seconds] if self.columns.is_for_phone => format!(":{seconds}"),
            _ => time,
        }
    }

    /// The time of a row's ledger entry, if the axis shows another: that of the row, or the clock.
    ///
    /// It is never less precise than the axis, or an effect could seem to precede its request.
    fn own_time(&self, index: usize) -> Option<String> {
        let row = &self.diagram.rows[index];
        let is_behind_clock = |at: Time| index == self.present && !self.scene.is_finished() && at < self.scene.world.at;
        let at = row.ledger.map(|cell| cell.at).filter(|at| *at != row.at || is_behind_clock(*at))?;
        Some(if self.columns.ledger.width >= FRACTIONS_FROM { at.to_string() } else { self.time_text(at) })
    }

    pub(super) fn is_duplicate(&self, row: &Row) -> bool {
        row.effect().is_some_and(|effect| self.scene.trace.ledger()[effect.index()].nth > 1)
    }

    /// The second line of the entry in a row. The label is empty if that line holds only the entry's own time.
    pub(super) fn second_line(&self, index: usize) -> Option<Label> {
        let entry = self.ledger_entry(index)?;
        entry.second.or_else(|| entry.is_time_below.then(|| self.label()))
    }

    /// Whether a row holds the second line of the entry above it.
    pub(super) fn has_second_line_in(&self, index: usize) -> bool {
        index > 0 && self.diagram.rows[index - 1].has_long_entry && self.second_line(index - 1).is_some()
    }

    fn ledger_entry(&self, index: usize) -> Option<Entry> {
        let row = self.diagram.rows.get(index)?;
        let Some(cell) = row.ledger else { return self.unobserved_label(row).map(Entry::short) };
        if cell.at > self.scene.revealed() {
            return None;
        }

        let number_columns = if self.number_in(index, Pane::Ledger).is_some() { NUMBER_COLUMNS + 1 } else { 0 };
        let columns = self.columns.ledger_text(self.effects_until(index)).width.saturating_sub(number_columns);
        let time_columns = self.own_time(index).map_or(0, |time| capped_u16(time.len()) + 1);
        match cell.entry {
            // `Stood` is an effect that was in the ledger before the run.
            LedgerEntry::Event(EventKind::Stood { charge } | EventKind::Committed { charge, .. }) => {
                let charge = self.scene.trace.ledger().get(charge.index())?;
                Some(self.effect_entry(index, charge, columns, time_columns))
            }
            LedgerEntry::Event(event @ EventKind::Replayed { charge: Some(charge), request }) => {
                let noun = &self.scene.trace.task_of(cell.agent).effect().noun;
                let mut forms = vec![format!("no new {noun}"), "nothing new".into(), "not new".into(), "same".into()];
                let role = self.replay_role(request, charge);
                if role == StyleRole::Bad {
                    forms.insert(0, format!("{} no new {noun}", self.scene.appearance.glyph(Glyph::Failed)));
                }
                Some(Entry {
                    first: self.decision_label(event),
                    second: Some(self.label().with(role, forms)),
                    is_time_below: time_columns > 0 && columns < SEEN_BEFORE_COLUMNS + time_columns,
                })
            }
            _ => self.ledger_label(row).map(Entry::short),
        }
    }

    /// The words of an entry that is not an effect.
    pub(super) fn ledger_label(&self, row: &Row) -> Option<Label> {
        let Some(Cell { at, agent, entry }) = row.ledger else { return self.unobserved_label(row) };
        if at > self.scene.revealed() {
            return None;
        }
        let label = self.label();
        Some(match entry {
            LedgerEntry::Event(event) => self.decision_label(event),
            // `Seen` is a person's look at the ledger, with the effect that they found, if any.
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
        // A slow request has two rows, and is marked only in the one where it lands.
        if matches!(row.wire?, Wire::Departure(_)) {
            return None;
        }
        let id = self.diagram.message_in(row)?;
        let message = trace.message(id);
        // Either the log has only one end of the message, or the message arrived and the log has no ledger.
        let is_unobserved = trace.is_unseen(id) || (message.arrives_at().is_some() && !trace.knows_ledger());
        let is_shown_request = row.at <= self.scene.revealed() && matches!(message.payload, Payload::Request { .. });
        if !is_unobserved || !is_shown_request {
            return None;
        }
        Some(self.label().with(StyleRole::Unknown, self.with_glyph(Glyph::Unsure, ["not in the log", "unknown"])))
    }

    pub(super) fn key_of(&self, request: MessageId) -> Option<Key> {
        match self.scene.trace.message(request).payload {
            Payload::Request { key, .. } => key,
            _ => None,
        }
    }

    /// Starts a label with the key that the service recognised.
    fn label_with_key(&self, request: MessageId) -> Label {
        self.key_of(request).map_or_else(|| self.label(), |key| self.with_chip(self.label(), Rank::High, key))
    }

    /// The colour of `seen before`. It is bad if, say, invoice-8 gets back the charge of invoice-7, and so is not
    /// charged.
    pub(super) fn replay_role(&self, request: MessageId, returned: ChargeId) -> StyleRole {
        let trace = self.scene.trace;
        // The trace of a real client does not say to which operation a replayed request belongs.
        if trace.observed().is_some() {
            return StyleRole::Good;
        }
        let operation = trace.task_id_of(trace.message(request).agent);
        if trace.ledger()[returned.index()].task == Some(operation) { StyleRole::Good } else { StyleRole::Bad }
    }

    /// How the service handled a message without committing an effect.
    pub(super) fn decision_label(&self, event: EventKind) -> Label {
        let trace = self.scene.trace;
        let contract = &trace.scenario().contract;
        let label = self.label();

        match event {
            EventKind::Replayed { charge: Some(charge), request } => {
                let is_tiny = self.columns.ledger.width < SEEN_BEFORE_COLUMNS;
                let forms: &[&str] = if is_tiny { &["seen before", "seen"] } else { &["seen before"] };
                self.label_with_key(request).with(self.replay_role(request, charge), forms.iter().copied())
            }
            // The service had saved the key without an effect.
            EventKind::Replayed { charge: None, request } => self.with_fault(
                self.label_with_key(request),
                Glyph::Trouble,
                &["returns a false success", "empty success"],
            ),
            EventKind::Refused { refusal, .. } => {
                self.with_fault(label, Glyph::Trouble, &names::of_refusal(refusal).forms())
            }
            EventKind::Began { request, .. } => match self.key_of(request) {
                Some(key) if trace.knows_contract() && contract.locks_keys() => self
                    .with_chip(label.with(StyleRole::Text, ["claims"]), Rank::High, key)
                    .with_optional(Rank::Medium, StyleRole::Text, ["and starts", "starts"]),
                Some(key) if trace.knows_contract() && contract.stores_keys() => {
                    self.with_chip(label, Rank::High, key).with(StyleRole::Text, ["not found: starts", "starts"])
                }
                _ => label.with(StyleRole::Text, ["starts processing", "starts"]),
            },
            EventKind::Held { request, until } => {
                let forms = if until.is_some() { ["is claimed: waits", "waits"] } else { ["waits for ever", "stuck"] };
                self.label_with_key(request).with(StyleRole::Text, forms)
            }
            EventKind::Failed { request, replayed: true } => {
                self.with_fault(self.label_with_key(request), Glyph::Trouble, &["returns the old error", "old error"])
            }
            EventKind::Failed { request, .. } => {
                let is_stored =
                    trace.knows_contract() && contract.stores_keys() && contract.stores == StoredOutcomes::Everything;
                let label = self.with_fault(label, Glyph::Trouble, &[SERVER_ERROR.long, SERVER_ERROR.short]);
                if is_stored && self.key_of(request).is_some() {
                    label.with_optional(Rank::High, StyleRole::Text, ["stored"])
                } else {
                    label
                }
            }
            EventKind::ReadFailed { lookup, .. } => {
                self.with_fault(label, Glyph::Trouble, &names::of_message(Payload::LookupFailed { to: lookup }).forms())
            }
            EventKind::ServiceCrashed { request, key_recorded } => {
                let label = self.with_fault(label, Glyph::Crashed, &["crashes"]);
                if self.key_of(request).is_none() {
                    return label;
                }
                let state = if key_recorded { "(key saved)" } else { "(key unsaved)" };
                label.with_optional(Rank::High, StyleRole::Text, [state])
            }
            EventKind::Unheard { .. } => self.with_fault(label, Glyph::Lost, &["is down: dropped", "dropped"]),
            EventKind::Read { lookup, found, lag, .. } => self.lookup_label(lookup, found, lag),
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
        self.label().with(StyleRole::Text, forms.iter().copied())
    }

    /// Adds a glyph and words in the colour of faults.
    fn with_fault(&self, label: Label, glyph: Glyph, forms: &[&str]) -> Label {
        label.with(StyleRole::Lost, self.with_glyph(glyph, forms.iter().copied()))
    }
}
