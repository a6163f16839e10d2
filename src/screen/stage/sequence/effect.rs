//! The ledger entry of an effect. An effect and its key are one entry, in one line or in two.
//!
//! ```text
//! wide                                       narrow
//! │▌ ch_1 acme $49, key 25D8    00:02 │      │▌ ch_1 acme $49.00   00:02│
//! │▌                                  │      │▌ with key 6E9C           │
//! │▌▌ch_2 acme $49.00 DUPLICATE 00:33 │      │▌▌ch_2 $49 DUPLICATE 00:33│
//! ```
//!
//! Each entry starts with a *summary*: the effect's ID, and the [`values`] of as many arguments as fit. The two that
//! matter most are the *main value*, here `acme`, and the *amount*, here `$49.00`.

mod duplicate;
mod key;
mod values;

use retryscope_core::internal::DisplayedArgument;
use retryscope_core::model::AgentId;
use retryscope_core::model::task::Args;
use retryscope_core::model::text::width;
use retryscope_core::trace::world::Charge;
use values::EffectValues;

use super::label::{FieldRank, Label, argument_forms};
use super::ledger::{LedgerEntryText, TimePosition};
use super::{Stage, row_options};
use crate::theme::StyleRole;
use crate::widgets::lines::capped_u16;

impl Stage<'_> {
    /// The entry of the effect in a row. These are the widths in this file:
    ///
    /// ```text
    /// ch_1 acme $49, key 25D8 00:02
    /// ├───────────────────────────┤   line_columns
    /// ├─────────────────────┤├────┤   text_columns, time_columns
    /// ├───────────┤                   summary_columns
    ///      ├──────┤                   value_columns
    /// ```
    pub(super) fn effect_entry(
        &self,
        row_index: usize,
        charge: &Charge,
        line_columns: u16,
        time_columns: u16,
    ) -> LedgerEntryText {
        let text_columns = line_columns.saturating_sub(time_columns);
        // `nth` counts an operation's effects from 1. It is 0 for an effect from before the run.
        match charge.nth {
            0 => self.pre_existing_entry(charge, text_columns),
            1 => self.first_effect_entry(row_index, charge, text_columns),
            2.. => self.duplicate_entry(row_index, charge, line_columns, text_columns),
        }
    }

    /// `ch_1 acme $49 (old)`. The note takes the first of its alternative texts that fits.
    fn pre_existing_entry(&self, charge: &Charge, text_columns: u16) -> LedgerEntryText {
        let summary = self.effect_summary(charge, text_columns.saturating_sub(capped_u16(" (old)".len())));
        let label = self.empty_label().with_required(StyleRole::Text, [summary]);
        let age_forms = ["(an earlier operation)", "(earlier)", "(old)"];
        LedgerEntryText::one_line(label.with_optional(FieldRank::High, StyleRole::Text, age_forms))
    }

    fn first_effect_entry(&self, row_index: usize, charge: &Charge, text_columns: u16) -> LedgerEntryText {
        if let Some(line) = self.summary_with_key(row_index, charge, text_columns) {
            return LedgerEntryText::one_line(line);
        }
        LedgerEntryText {
            first: self.empty_label().with_required(StyleRole::Good, [self.effect_summary(charge, text_columns)]),
            second: self.key_line(row_index, charge),
            time_position: TimePosition::FirstLine,
        }
    }

    /// `ch_1 acme $49, key 25D8`. `None` if the effect has no key, or the key needs a line of its own.
    fn summary_with_key(&self, row_index: usize, charge: &Charge, text_columns: u16) -> Option<Label> {
        let key = charge.key?;
        // If the service ignores keys, the key gets its own line, which reads `with key 25D8 ignored`.
        if self.is_known_to_ignore_keys() {
            return None;
        }

        // A key's *chip* is the coloured text `key 25D8`. This one is built only to measure its width.
        let chip = self.with_key_chip(self.empty_label(), FieldRank::Required, key).longest_line();
        let summary_columns = text_columns.checked_sub(capped_u16(", ".len() + chip.width()))?;
        let value_columns = columns_beside(&self.scene.trace.effect_id(charge.id), summary_columns)?;
        // A second line is better than a shortened main value.
        if !self.first_call_values(charge).fits_with_whole_main_value(value_columns) {
            return None;
        }

        let label =
            self.empty_label().with_required(StyleRole::Good, [self.effect_summary(charge, summary_columns) + ","]);
        Some(self.with_stored_key_chip(label, row_index, key))
    }

    /// The whole ID, even if it is too wide, and the values that fit beside it: `ch_1 acme $49.00`.
    fn effect_summary(&self, charge: &Charge, summary_columns: u16) -> String {
        let id = self.scene.trace.effect_id(charge.id);
        let value_columns = columns_beside(&id, summary_columns).unwrap_or(0);
        let values = self.committed_values(charge).text_laid_out_like(self.first_call_values(charge), value_columns);
        format!("{id} {values}").trim_end().to_owned()
    }

    /// The arguments with which this effect was made. After a rewording, they differ from `first_call_values`.
    fn committed_values(&self, charge: &Charge) -> EffectValues {
        self.effect_values(charge.agent, self.scene.trace.args_of(charge))
    }

    /// The arguments of the operation's first call. They decide what fits, so that an effect and its duplicate list the
    /// same arguments.
    fn first_call_values(&self, charge: &Charge) -> EffectValues {
        let (_tool, args) = self.scene.trace.tool_call_of(charge.agent);
        self.effect_values(charge.agent, args)
    }

    /// Beside the box of a [record](super::record), an entry starts with its main value, as the record does. The two
    /// would otherwise look like different calls.
    fn effect_values(&self, agent: AgentId, args: &Args) -> EffectValues {
        let values = EffectValues::new(self.scene.appearance, self.scene.trace.task_of(agent).effect(), args);
        if row_options(self.scene).draws_record_box { values.with_main_value_first() } else { values }
    }

    /// The arguments of a call, starting with the main value of its effect.
    pub(super) fn arguments_from_main_value(&self, agent: AgentId, args: &Args) -> Vec<DisplayedArgument> {
        let mut arguments = DisplayedArgument::all_for(self.scene.trace.task_of(agent).effect(), args);
        if let Some(main_value) = self.effect_values(agent, args).main_value() {
            arguments.sort_by_key(|argument| argument_forms(self.scene.appearance, argument) != main_value.forms);
        }
        arguments
    }
}

/// How many of `columns` remain beside `word` and a space. `None` if even those two do not fit.
fn columns_beside(word: &str, columns: u16) -> Option<u16> {
    columns.checked_sub(capped_u16(width(word)) + 1)
}
