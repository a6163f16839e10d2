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
//! text. Each list of texts below holds alternatives, of which the longest that fits is drawn.

mod arguments;
mod drawing;

use retryscope_core::model::{AgentId, Time};

use super::diagram::{AgentEntry, AttemptText, ModelCall, RecordRow};
use super::label::Label;
use super::{Stage, row_options};
use crate::theme::StyleRole;

/// The columns that are reserved for the words before an operation ID.
const COLUMNS_BEFORE_ID: usize = 10;
/// An operation ID is not shortened to less than this.
const ID_COLUMNS_MIN: usize = 10;
/// The widest record. The rest of a wider column stays empty.
const BOX_COLUMNS_MAX: u16 = 56;

impl Stage<'_> {
    /// Whether this lesson page is about the record. Such a page compares the calls, and draws the box.
    pub(super) fn is_about_record(&self) -> bool {
        self.compares_calls() && row_options(self.scene).draws_record_box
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
        resends_record && self.model_changed_wording(agent, call)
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
}
