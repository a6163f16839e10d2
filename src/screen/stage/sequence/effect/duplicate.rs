//! Fits the flag `DUPLICATE` into the ledger entry of a duplicate effect.
//!
//! The flag follows the effect's *summary*: its ID, a main value such as `acme`, and its amount. As the column narrows,
//! the other parts make way for the flag:
//!
//! ```text
//! ch_2 acme $49.00 DUPLICATE 00:33     ch_2 $49 DUPLICATE     ch_2 DUPLICATE     ch_2 $49 DUP
//!                                      at 00:33               $49.00   00:33     at 00:33
//! ```

use retryscope_core::model::text::width;
use retryscope_core::trace::world::Charge;

use super::columns_beside;
use super::values::EffectValue;
use crate::stage::sequence::Stage;
use crate::stage::sequence::label::Label;
use crate::stage::sequence::ledger::{LedgerEntryText, TimePosition};
use crate::theme::{Glyph, StyleRole};
use crate::widgets::lines::first_fitting;

/// The word that marks a duplicate.
const FLAG: &str = "DUPLICATE";
const SHORT_FLAG: &str = "DUP";

impl Stage<'_> {
    /// `line_columns` is the width of a whole line, and `text_columns` is the part that remains beside the time.
    pub(super) fn duplicate_entry(
        &self,
        row_index: usize,
        charge: &Charge,
        line_columns: u16,
        text_columns: u16,
    ) -> LedgerEntryText {
        let in_red = |text: String| self.empty_label().with_required(StyleRole::Alarm, [text]);

        // Everything fits in the first line: `ch_2 $49 DUPLICATE 00:33`.
        if let Some(summary) = self.flagged_summary(charge, text_columns, FLAG) {
            return LedgerEntryText {
                first: in_red(summary),
                second: self.key_line(row_index, charge),
                time_position: TimePosition::FirstLine,
            };
        }

        // Move the time to the second line, which leaves `ch_2 $49 DUPLICATE`.
        if let Some(summary) = self.flagged_summary(charge, line_columns, FLAG) {
            return LedgerEntryText {
                first: in_red(summary),
                second: self.key_line(row_index, charge),
                time_position: TimePosition::SecondLine,
            };
        }

        // Move the amount to the second line too, which leaves `ch_2 DUPLICATE`.
        let id_and_flag = format!("{} {FLAG}", self.scene.trace.effect_id(charge.id));
        if width(&id_and_flag) <= line_columns.into() {
            let second = Some(self.line_below_flag(row_index, charge));
            let has_main_value_below = charge.key.is_none() && self.committed_values(charge).amount().is_none();
            let time_position =
                if has_main_value_below { TimePosition::EdgeOfSecondLine } else { TimePosition::SecondLine };
            return LedgerEntryText { first: in_red(id_and_flag), second, time_position };
        }

        // As a last resort, shorten the flag: `ch_2 $49 DUP`.
        let summary = self.summary_with_short_flag(charge, line_columns);
        LedgerEntryText {
            first: in_red(summary),
            second: self.key_line(row_index, charge),
            time_position: TimePosition::SecondLine,
        }
    }

    /// The summary, followed by `flag`. `None` if the two do not fit in `columns`.
    fn flagged_summary(&self, charge: &Charge, columns: u16, flag: &str) -> Option<String> {
        let summary_columns = columns_beside(flag, columns)?;
        let summary = match self.committed_values(charge).amount() {
            Some(amount) => self.summary_keeping_amount(charge, amount, summary_columns)?,
            // An effect such as an e-mail has no amount.
            None => self.summary_keeping_main_value(charge, summary_columns)?,
        };
        Some(format!("{summary} {flag}"))
    }

    /// The first that fits of `ch_2 acme $49.00`, `ch_2 $49.00` and `ch_2 $49`.
    fn summary_keeping_amount(&self, charge: &Charge, amount: &EffectValue, columns: u16) -> Option<String> {
        let usual = self.effect_summary(charge, columns);
        let has_whole_amount = usual.ends_with(amount.longest_form());
        // The usual summary never cuts the ID, so it can be too wide.
        if has_whole_amount && width(&usual) <= columns.into() {
            return Some(usual);
        }

        let id = self.scene.trace.effect_id(charge.id);
        first_fitting(amount.forms.iter().map(|amount| format!("{id} {amount}")), columns.into())
    }

    /// `sm_2 Your parcel…`, if that fits. As for every summary, the operation's first call decides what fits.
    fn summary_keeping_main_value(&self, charge: &Charge, columns: u16) -> Option<String> {
        let value_columns = columns_beside(&self.scene.trace.effect_id(charge.id), columns)?;
        let fits = self.first_call_values(charge).shows_amount_and_main_value(value_columns);
        if fits { Some(self.effect_summary(charge, columns)) } else { None }
    }

    /// `ch_2 $49 DUP`, or else `× ch_2 $49`.
    fn summary_with_short_flag(&self, charge: &Charge, line_columns: u16) -> String {
        if let Some(summary) = self.flagged_summary(charge, line_columns, SHORT_FLAG) {
            return summary;
        }
        // The cross and its space take two columns. The cross precedes the ID, because `$49 ×` would read as a
        // multiplication.
        let summary = self.effect_summary(charge, line_columns.saturating_sub(2));
        format!("{} {summary}", self.scene.appearance.glyph(Glyph::Failed))
    }

    /// The line below a bare `ch_2 DUPLICATE`. It has the amount and the key, or the main value if there is neither.
    fn line_below_flag(&self, row_index: usize, charge: &Charge) -> Label {
        let values = self.committed_values(charge);
        if let Some(amount) = values.amount() {
            let label = amount.add_to(self.empty_label());
            if let Some(key) = charge.key { self.with_stored_key_chip(label, row_index, key) } else { label }
        } else if let Some(key_line) = self.key_line(row_index, charge) {
            key_line
        } else if let Some(main_value) = values.main_value() {
            main_value.add_to(self.empty_label())
        } else {
            self.empty_label()
        }
    }
}
