//! The words of the Agent column. It shows only what the agent can know.
//!
//! ```text
//! attempt 1  key 25D8    an *entry*, with its key as a *chip*: a short text on a solid background
//! ┃ waits 30 s           the label of a wait, indented beside the wait's bar
//! ◷ timed out            another entry
//! ```
//!
//! Each text is a [`Label`]: a list of fields, each with several *forms*, such as `attempt 2` and `try 2`. The longest
//! form that fits is drawn. If the column is too narrow, optional fields are dropped, lowest [`Rank`] first.
//!
//! A `label` parameter is the start of the row, which holds the agent's name if the run has several agents. An `index`
//! is that of a row of the diagram.

use ratatui::Frame;
use ratatui::style::Style;
use retryscope_core::internal::{names, steps};
use retryscope_core::lesson::Pane;
use retryscope_core::model::text::width;
use retryscope_core::model::{AgentId, Time};
use retryscope_core::trace::event::any_event;
use retryscope_core::trace::{EventKind, Key, MessageId, Payload, Report, Response};

use super::Stage;
use super::diagram::{Activity, AgentEntry, Cell, Highlight, Origin, Row, longest_pause};
use super::label::{Label, Rank};
use crate::explain::wording::key_name;
use crate::theme::{Glyph, StyleRole};
use crate::widgets::lines::{precise_duration, short_duration, write};
use crate::widgets::outcome::{OutcomeStyle, report_style};

/// A real client's key is shown in full up to this width.
const FULL_KEY_COLUMNS_MAX: usize = 40;

impl Stage<'_> {
    pub(super) fn draw_agent(&self, frame: &mut Frame<'_>) {
        let column = self.columns.agent_text();
        for (index, row) in self.rows_in_view() {
            if let Some(label) = self.agent_label(index, row) {
                // While the stage focuses on some rows, only those are *lit*, and the others fade to grey.
                let label = self.faded_unless_lit(label, index);
                // The rows of a pinned key's saved record are drawn inside a box.
                let is_drawn_in_box = self.draw_record_row(frame, index, row, &label);
                if !is_drawn_in_box {
                    let label = self.with_cause_numbers(label, index, Pane::Agent);
                    write(frame, self.line_of(column, index), &self.with_countdown(label, index, column.width).line());
                }
            } else if let Some(label) = self.label_beside_wait_bar(index, row) {
                let line = self.beside_wait_bars(index);
                write(frame, line, &label.fit(line.width).line());
            }
        }
    }

    /// The label of a row's entry, if the clock has reached the entry and it is worth showing.
    fn agent_label(&self, index: usize, row: &Row) -> Option<Label> {
        let cell = row.agent.filter(|cell| cell.at <= self.scene.revealed_until())?;
        // The causes of the outcome are numbered on the stage. An entry with such a number is always shown.
        let is_numbered = self.cause_number_in(index, Pane::Agent).is_some();
        if self.only_repeats_arrow(cell) && !is_numbered { None } else { self.entry_label(row, cell) }
    }

    /// Whether an entry would only repeat the label of the arrow beside it, such as the result of a lookup.
    fn only_repeats_arrow(&self, cell: Cell<AgentEntry>) -> bool {
        let AgentEntry::Received(id) = cell.entry else { return false };
        let trace = self.scene.trace;
        // A `Finding` is a lookup's result. If it has `more` effects than one, the entry adds
        // `and more`, which the arrow does not say.
        let arrow_says_all =
            matches!(trace.message(id).payload, Payload::Finding { more: false, .. } | Payload::Notice { .. });
        // With several agents, the entry also says who receives the message.
        arrow_says_all && self.shows(Pane::Wire) && trace.agents().len() == 1
    }

    /// The label beside a wait's bar: the saved arguments that the attempt above resends, or the length of the wait.
    fn label_beside_wait_bar(&self, index: usize, row: &Row) -> Option<Label> {
        let above = self.diagram.rows.get(index.checked_sub(1)?)?;
        if let Some(attempt) = above.agent
            && let Some(args) = above.resent_arguments()
        {
            if attempt.at > self.scene.revealed_until() {
                return None;
            }
            return Some(self.faded_unless_lit(self.saved_arguments_label(attempt.agent, args), index - 1));
        }
        if !row.has_wait_label() {
            return None;
        }
        Some(self.wait_label(index)?.faded())
    }

    pub(super) fn has_agent_text(&self, index: usize) -> bool {
        let row = self.diagram.rows.get(index);
        row.is_some_and(|row| {
            self.agent_label(index, row).is_some() || self.label_beside_wait_bar(index, row).is_some()
        })
    }

    /// `waits 30 s`: what the agent did between two of its entries. `None` until that period is over.
    ///
    /// A charge splits a wait into two in the diagram. The agent cannot see the charge, so both parts share one label.
    /// A row's `activities` describe the time just above that row:
    ///
    /// ```text
    /// row                  activity              label
    /// 00:00  attempt 1
    ///        wait of 10 s  Waiting since 00:00   none: another wait comes before the agent's next entry
    /// 00:10  a charge      Waiting since 00:00
    ///        wait of 20 s  Waiting since 00:00   `waits 30 s`, once the clock reaches 00:30
    /// 00:30  timed out     Waiting since 00:00
    /// ```
    fn wait_label(&self, index: usize) -> Option<Label> {
        let (verb, since) = match self.diagram.rows[index].activities.activity {
            Activity::Idle => return None,
            Activity::Waiting { since } => ("waits", since),
            Activity::BackingOff { since } => ("backs off", since),
            Activity::Down { since } => ("is down for", since),
        };
        let until = self.end_of_activity(index).filter(|until| *until <= self.scene.revealed_until())?;
        let previous_entry = self.diagram.rows[..index].iter().rev().find_map(|row| row.agent)?;

        // If an entry such as a progress notification divides a wait, the second part reads `waits 20 s more`.
        // A first part of up to `longest_pause` is too short to be drawn, and does not count.
        let is_continued = previous_entry.at > since + longest_pause(self.scene.trace);
        let (from, more) = if is_continued { (previous_entry.at, " more") } else { (since, "") };
        let duration = until.since(from);
        let rounded = short_duration(duration);
        let forms = [
            format!("{verb} {}{more}", precise_duration(duration)),
            format!("{verb} {rounded}{more}"),
            format!("waits {rounded}{more}"),
        ];
        Some(self.empty_label().with(StyleRole::Text, forms).whole_or_nothing())
    }

    /// The time of the agent's next entry or backoff after a row. `None` if there is none, or if another wait comes
    /// first, because that wait then gets the label.
    fn end_of_activity(&self, index: usize) -> Option<Time> {
        let activity = self.diagram.rows[index].activities.activity;
        for row in &self.diagram.rows[index + 1..] {
            // A backoff can start without an entry.
            if let Activity::BackingOff { since } = row.activities.activity
                && row.activities.activity != activity
            {
                return Some(since);
            }
            if let Some(entry) = row.agent {
                return Some(entry.at);
            }
            if row.has_wait_label() {
                return None;
            }
        }
        None
    }

    fn entry_label(&self, row: &Row, Cell { at, agent, entry }: Cell<AgentEntry>) -> Option<Label> {
        let label = self.label_with_agent_name(agent);
        Some(match entry {
            // The tool call behind an attempt. A run `observed` from a real client may have no model.
            AgentEntry::Call { call, previous } if self.scene.trace.observed().is_some() => {
                self.call_label(label, agent, call.args, previous)
            }
            AgentEntry::Call { call, .. } => self.model_label(label, agent, call),
            AgentEntry::Wording(call) => self.wording_label(agent, call),
            AgentEntry::RestOfCall => return self.rest_of_call_label(agent),
            AgentEntry::Asks { is_repeat } => self.asking_label(label, agent, is_repeat),
            AgentEntry::Step(step) => self.step_label(label, &step),
            AgentEntry::Arguments { args, previous } => self.arguments_label(agent, args, previous),
            AgentEntry::Record(row) => self.record_label(agent, at, row),
            AgentEntry::SkippedOperation => self.operation_label(agent, entry),
            // A page that compares operations shows `invoice-8 acme $49.00` in place of `attempt 1`.
            AgentEntry::Attempt { .. } if self.is_operation(entry) => self.operation_label(agent, entry),
            AgentEntry::Attempt { number, key, origin } => self.attempt_label(label, row, agent, number, key, origin),
            AgentEntry::Sent(id) => self.sent_label(label, id, row),
            AgentEntry::Received(id) => self.received_label(label, id),
            // If the model writes the retry, show what it sees: `model reads "Error: timed out"`. A page about the
            // saved record leaves this out, so that it does not compete with the record.
            AgentEntry::Event(event @ EventKind::TimedOut { attempt, .. })
                if self.model_retries_after(agent, attempt) && !self.is_about_record() =>
            {
                self.timeout_error_label(&label).unwrap_or_else(|| self.event_label(label, event))
            }
            AgentEntry::Event(event @ any_event!(HarnessCrashed | HarnessResumed))
                if steps::repeats_turn(self.scene.trace, agent, at) =>
            {
                let (glyph, role, forms) = repeated_turn_words(event);
                label.with(role, self.with_glyph(glyph, forms.iter().copied()))
            }
            AgentEntry::Event(event) => self.event_label(label, event),
            AgentEntry::PersonLooks(_) | AgentEntry::PersonDecides { .. } => return self.person_in_agent_column(entry),
        })
    }

    /// The row from which a request leaves. `origin` says where the request's arguments come from, such as a *record*:
    /// the key and arguments that a harness with a pinned key saves before it sends.
    fn attempt_label(
        &self,
        label: Label,
        row: &Row,
        agent: AgentId,
        number: u32,
        key: Option<Key>,
        origin: Origin,
    ) -> Label {
        match origin {
            Origin::DrawnRecord { is_new, .. } => {
                let label = self.record_attempt_label(label, is_new);
                // A new record is drawn just above this row, and already shows the key.
                if is_new || key.is_none() { label } else { self.with_key_unless_on_arrow(label, key, row) }
            }
            Origin::UndrawnRecord { is_new } => {
                // A pinned attempt without a key has words of its own, so `no key` is not added.
                let label = self.pinned_attempt_label(label, key, is_new);
                let label = if key.is_some() { self.with_key_unless_on_arrow(label, key, row) } else { label };
                self.with_operation(label, agent)
            }
            Origin::Unstated | Origin::Call | Origin::SavedCall => {
                let label = self.with_attempt_words(label, number, key, origin);
                self.with_operation(self.with_key_unless_on_arrow(label, key, row), agent)
            }
        }
    }

    /// Adds `attempt 2` or, below the call of a simulated model, what the harness does: `harness sends it`.
    fn with_attempt_words(&self, label: Label, number: u32, key: Option<Key>, origin: Origin) -> Label {
        // A page that compares keys says how each key is made, as in `makes a new key`.
        let key_source = self.key_source_forms(number, key);
        let is_below_models_call = origin != Origin::Unstated;
        // A real client may have no model, and so no harness.
        let names_harness = is_below_models_call && self.scene.trace.observed().is_none();

        let label = if !names_harness {
            let short = if number == 1 { "sends".to_owned() } else { format!("try {number}") };
            label.with(StyleRole::Title, [format!("attempt {number}"), short])
        } else if origin == Origin::SavedCall {
            label.with(StyleRole::Title, ["harness"]).with_optional(Rank::Medium, StyleRole::Text, ["resends"])
        } else if key_source.is_some() {
            label.with(StyleRole::Title, ["harness"])
        } else {
            label.with(StyleRole::Title, ["harness"]).with_optional(Rank::Medium, StyleRole::Text, ["sends it"])
        };
        label.with_optional(Rank::High, StyleRole::Text, key_source.unwrap_or_default().iter().copied())
    }

    /// Adds the key of the row's request, or `no key`, unless the request's arrow shows that already.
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

    fn sent_label(&self, label: Label, id: MessageId, row: &Row) -> Label {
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
            _ => label.with(StyleRole::Title, ["cancels"]),
        }
    }

    fn received_label(&self, label: Label, id: MessageId) -> Label {
        let trace = self.scene.trace;
        let payload = trace.message(id).payload;
        let names = names::of_message(payload);
        match payload {
            Payload::Response { answer: Response::Success { .. }, .. } => {
                label.with(StyleRole::Good, self.with_glyph(Glyph::Done, names.forms()))
            }
            Payload::Response { .. } | Payload::LookupFailed { .. } => {
                label.with(StyleRole::Lost, self.with_glyph(Glyph::Trouble, names.forms()))
            }
            Payload::Finding { found: Some(charge), more, .. } => {
                let found = format!("{} {}", names.long, trace.effect_id(charge));
                label.with(StyleRole::Good, [found]).with_optional(
                    Rank::High,
                    StyleRole::Good,
                    more.then_some("and more"),
                )
            }
            Payload::Finding { found: None, .. } => label.with(StyleRole::Text, [names.long]),
            Payload::Notice { .. } => label.with(StyleRole::Text, names.forms()),
            Payload::Request { .. } | Payload::Lookup { .. } => label,
        }
    }

    fn event_label(&self, label: Label, event: EventKind) -> Label {
        let (role, glyph, forms): (_, _, &[&str]) = match event {
            EventKind::Reported(report) => return self.with_report(label, report),
            // The word "unknown" could give away the answer to a question.
            EventKind::TimedOut { .. } if self.scene.is_question => {
                (StyleRole::Unknown, Glyph::TimedOut, &["timed out"])
            }
            EventKind::TimedOut { .. } => (StyleRole::Unknown, Glyph::TimedOut, &["timed out: unknown", "timed out"]),
            EventKind::LookupTimedOut { .. } => {
                (StyleRole::Unknown, Glyph::TimedOut, &["lookup timed out", "timed out"])
            }
            EventKind::Resending { .. } => (StyleRole::Unknown, Glyph::TimedOut, &["the SDK times out", "SDK timeout"]),
            EventKind::NothingToRead { .. } => (StyleRole::Lost, Glyph::Trouble, &["cannot look it up", "no lookup"]),
            EventKind::Remembered => (StyleRole::Title, Glyph::More, &["skips it as a repeat", "skips it", "skip"]),
            EventKind::HarnessCrashed { .. } => (StyleRole::Bad, Glyph::Crashed, &["crashes"]),
            EventKind::HarnessResumed { key_kept: false, .. } if self.scene.mentions_keys => {
                (StyleRole::Title, Glyph::Resumed, &["restarts, key lost", "restarts"])
            }
            _ => (StyleRole::Title, Glyph::Resumed, &["restarts"]),
        };
        label.with(role, self.with_glyph(glyph, forms.iter().copied()))
    }

    fn with_report(&self, label: Label, report: Report) -> Label {
        let OutcomeStyle { role, glyph } = report_style(report);
        let forms = match report {
            Report::UnknownEscalate => {
                ["unknown: asks a person", "reports: unknown", "unknown"].map(str::to_owned).into()
            }
            Report::FailedBecause(_) => vec![report.to_string(), "failed".to_owned()],
            // If rows start with an operation ID, that can take most of a narrow column, so add a shorter form.
            Report::Completed if self.operation_name(AgentId::default()).is_some() => {
                vec![report.to_string(), "done".to_owned()]
            }
            Report::Completed | Report::Failed => vec![report.to_string()],
        };
        label.with(role, self.with_glyph(glyph, forms.iter().map(String::as_str)))
    }

    /// Puts a glyph before each form. As a last resort, the shortest goes without.
    pub(super) fn with_glyph<'f>(&self, glyph: Glyph, forms: impl IntoIterator<Item = &'f str>) -> Vec<String> {
        let forms: Vec<&str> = forms.into_iter().collect();
        let marked = forms.iter().map(|form| format!("{} {form}", self.scene.appearance.glyph(glyph)));
        marked.chain(forms.last().map(|form| (*form).to_owned())).collect()
    }

    pub(super) fn empty_label(&self) -> Label {
        Label::new(self.scene.appearance)
    }

    /// Adds a key as a chip. Successive keys alternate in colour.
    pub(super) fn with_key_chip(&self, label: Label, rank: Rank, key: Key) -> Label {
        label.with_styled(rank, self.chip_style(key), self.chip_forms(key))
    }

    pub(super) fn chip_forms(&self, key: Key) -> impl Iterator<Item = String> {
        let trace = self.scene.trace;
        let name = key_name(trace, key);
        // Users recognise the keys of their own client, so those are shown in full if they fit.
        let is_from_real_client = trace.observed().is_some() && matches!(key, Key::Given(_));
        let client_text = if is_from_real_client { Some(trace.key_text(key)) } else { None };
        let full = client_text.filter(|text| width(text) <= FULL_KEY_COLUMNS_MAX).map(|text| format!(" key {text} "));

        let usual = [format!(" key {name} "), format!(" {name} ")];
        let unpadded = if self.columns.is_for_phone { Some(name) } else { None };
        full.into_iter().chain(usual).chain(unpadded)
    }

    pub(super) fn chip_style(&self, key: Key) -> Style {
        // A key's colour depends on whether its number is even, and the first key's number should be. Attempts and
        // runs count from 1, so they need `+ 1`: agent 0's attempts 1 and 2 get the numbers 2 and 3.
        let number = match key {
            Key::Intent(args) => args.index(),
            Key::Attempt(agent, number) => agent.index() + number as usize + 1,
            Key::Run(agent, number) => agent.index() + usize::from(number) + 1,
            Key::Given(id) => id.index(),
        };
        // On a page that compares arguments, operation IDs already have the colour of odd keys.
        let clashes_with_ids = self.highlight == Highlight::Arguments && number % 2 == 1;
        if clashes_with_ids {
            self.scene.appearance.filled(StyleRole::Late)
        } else {
            self.scene.appearance.key_chip(number)
        }
    }
}

/// The words for a repeated turn, in which a later step fails and the agent runs its whole turn again. The trace
/// records that as a crash and a restart, but `crashes` would mislead.
pub(super) const fn repeated_turn_words(event: EventKind) -> (Glyph, StyleRole, &'static [&'static str]) {
    match event {
        EventKind::HarnessCrashed { .. } => (Glyph::Crashed, StyleRole::Bad, &["a later step fails", "step fails"]),
        _ => (Glyph::Resumed, StyleRole::Title, &["the turn repeats", "repeats"]),
    }
}
