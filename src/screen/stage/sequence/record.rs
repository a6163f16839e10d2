//! The texts that show a pinned key's record, which the harness saves before the first request and resends on a retry.
//!
//! ```text
//! │ model writes "March invoice"   │
//! │ ┏━ harness saves ━━ key 25D8 ┓ │
//! │ ┃ acme  $49  "March invoice" ┃ │
//! │ ┗━ under invoice-7 ━━━━━━━━━━┛ │
//! │ harness then sends it          ├── key 25D8 ──▶
//! │ ◷ timed out                    │
//! │ model "Bill for March" ignored │
//! │ harness resends the saved call ├── key 25D8 ──▶
//! │   acme  $49  "March invoice"   │
//! ```
//!
//! The box is drawn if the key is pinned, and either the model rewords its retry or a lesson page supplies the retry's
//! text.
//!
//! A call's *wording* is the argument that the model rewords, here "March invoice". [`drawing`] adds the box.
//!
//! Each row is a [`Label`]. Its parts have alternative texts, or *forms*, listed longest first. The longest that fits
//! is drawn.

mod drawing;

use retryscope_core::internal::DisplayedArgument;
use retryscope_core::model::task::Args;
use retryscope_core::model::text::width;
use retryscope_core::model::{AgentId, ArgsId, Time};

use super::diagram::{AgentEntry, AttemptText, ModelCall, RecordRow};
use super::label::{FieldRank, Label, argument_forms};
use super::{Stage, row_options};
use crate::theme::StyleRole;
use crate::widgets::lines::first_fitting;

/// The columns that an operation ID leaves for the text before it.
const COLUMNS_BEFORE_ID: usize = 10;
/// An operation ID is not shortened to less than this.
const ID_COLUMNS_MIN: usize = 10;
/// The columns of both sides of the box, with their padding.
const BOX_SIDES_COLUMNS: usize = 4;
/// The widest record. The rest of a wider column stays empty.
const BOX_COLUMNS_MAX: u16 = 56;

impl Stage<'_> {
    /// Whether this lesson page is about the record. Such a page compares the requests' keys, and draws the box.
    pub(super) fn is_about_record(&self) -> bool {
        self.compares_keys_or_arguments() && row_options(self.scene).draws_record_box
    }

    /// The text of a row of the box, or of the model's call.
    pub(super) fn record_label(&self, agent: AgentId, at: Time, row: RecordRow) -> Label {
        match row {
            RecordRow::Call(call) if self.is_replaced_by_record(agent, at, call) => {
                self.ignored_call_label(agent, call)
            }
            RecordRow::Call(call) => self.one_row_call_label(agent, call),
            RecordRow::Top(_) => self.empty_label().with_required(StyleRole::Title, ["harness saves", "saves"]),
            RecordRow::Saved(args) => self.saved_arguments_label(agent, args),
            RecordRow::Bottom => {
                let id = self.fitted_operation_id(agent);
                self.empty_label()
                    .with_required(StyleRole::Text, [format!("in its database, under {id}"), format!("under {id}"), id])
            }
        }
    }

    /// Whether the harness has resent its record in place of the reworded `call` that the model wrote at `at`.
    fn is_replaced_by_record(&self, agent: AgentId, at: Time, call: ModelCall) -> bool {
        let next_attempt = self.next_drawn_attempt(agent, at);
        let resends_record = matches!(next_attempt, Some(AttemptText::SendsBoxedRecord { is_new: false, .. }));
        resends_record && self.differs_from_original(agent, call)
    }

    /// The agent's first attempt at or after `from`. `None` if playback has not reached such an attempt.
    fn next_drawn_attempt(&self, agent: AgentId, from: Time) -> Option<AttemptText> {
        let period = from..=self.scene.revealed_until();
        self.diagram.rows.iter().filter_map(|row| row.agent_cell).find_map(|cell| match cell.entry {
            AgentEntry::Attempt { text, .. } if cell.agent == agent && period.contains(&cell.at) => Some(text),
            _ => None,
        })
    }

    /// Adds the text of an attempt that sends the record.
    pub(super) fn sends_boxed_record_label(&self, label: Label, was_just_saved: bool) -> Label {
        let label = self.with_harness_prefix(label);
        if was_just_saved {
            label.with_required(StyleRole::Text, ["then sends it", "sends"])
        } else {
            label.with_required(StyleRole::Title, ["resends the saved call", "resends"])
        }
    }

    /// The agent's operation ID, short enough to follow a word or two in the Agent column.
    pub(super) fn fitted_operation_id(&self, agent: AgentId) -> String {
        let columns = usize::from(self.columns.agent_text().width).saturating_sub(COLUMNS_BEFORE_ID);
        self.shortened_operation_id(agent, columns.max(ID_COLUMNS_MIN))
    }

    /// `acme  $49  "March invoice"`: the saved arguments, and then the first attempt's wording.
    pub(super) fn saved_arguments_label(&self, agent: AgentId, args: ArgsId) -> Label {
        let trace = self.scene.trace;
        let saved = trace.args(args);
        let wording_forms = self.quoted_wording_forms(agent, ModelCall { attempt: 1, args });

        // The wording is added last, so remove it from the other arguments.
        let mut arguments = DisplayedArgument::all_for(trace.task_of(agent).effect(), saved);
        if let Some(wording) = wording_forms.first() {
            arguments.retain(|argument| !is_same_text(wording, &argument.value));
        }
        let mut forms_per_argument =
            arguments.iter().map(|argument| self.saved_argument_forms(argument, saved)).peekable();

        // A long wording could fill the whole box. Shorten it to leave room for the first argument, here `acme`.
        let shortest_first_argument = forms_per_argument.peek().and_then(|forms| forms.last());
        let reserved_columns = shortest_first_argument.map_or(0, |text| width(text) + " ".len());
        let wording = self.fitted_wording(&wording_forms, reserved_columns);

        // Only the wording is always drawn, because it is what the retry changes.
        let mut label = self.empty_label();
        for forms in forms_per_argument {
            label = label.with_optional(FieldRank::High, StyleRole::Text, forms);
        }
        label.with_required(StyleRole::RECORD, wording)
    }

    /// The usual forms of an argument, and also `$49` for `$49.00`.
    fn saved_argument_forms(&self, argument: &DisplayedArgument, saved: &Args) -> Vec<String> {
        let mut forms = argument_forms(self.scene.appearance, argument);
        if saved.amount_cents().is_some()
            && let Some(without_cents) = argument.value.strip_suffix(".00")
        {
            forms.push(without_cents.to_owned());
        }
        forms
    }

    /// The longest form that leaves `reserved_columns` of the box free. Failing that, the longest form that fits in the
    /// box at all, and failing that, the shortest form.
    fn fitted_wording<'f>(&self, forms: &'f [String], reserved_columns: usize) -> Option<&'f String> {
        let box_columns = self.columns.agent_text().width.min(BOX_COLUMNS_MAX);
        let inner_columns = usize::from(box_columns).saturating_sub(BOX_SIDES_COLUMNS);
        let beside_reserved = forms.iter().find(|form| width(form) + reserved_columns <= inner_columns);
        let alone = first_fitting(forms, inner_columns);
        beside_reserved.or(alone).or(forms.last())
    }
}

/// Whether a wording and an argument's value are the same text, although either may be quoted or cut. The stage ends a
/// cut wording with `…`, while [`DisplayedArgument`] ends a cut value with `...`.
fn is_same_text(wording: &str, value: &str) -> bool {
    let wording = wording.trim_matches(['"', '…']);
    let value = value.trim_matches('"');
    !wording.is_empty() && (value.starts_with(wording) || wording.starts_with(value.trim_end_matches("...")))
}
