//! The ledger entry of an effect. An effect and its key are one entry, in one line or in two.
//!
//! ```text
//! wide                                       narrow
//! │▌ ch_1 acme $49.00, key 25D8 00:02 │      │▌ch_1 acme $49 00:02│
//! │▌                                  │      │▌with key 6E9C      │
//! │▌▌ch_2 acme $49.00 DUPLICATE 00:33 │      │▌▌ch_2 $49 DUPLICATE│
//! ```
//!
//! Each entry starts with a *summary*: the effect's ID, and the [`values`] of as many arguments as fit. That module
//! defines the *main value* and the *amount*.

mod values;

use ratatui::style::Modifier;
use retryscope_core::model::AgentId;
use retryscope_core::model::effect::argument::DisplayedArgument;
use retryscope_core::model::task::Args;
use retryscope_core::model::text::width;
use retryscope_core::trace::world::Charge;
use retryscope_core::trace::{EventKind, Key};

use super::diagram::LedgerEntry;
use super::label::{FieldRank, Label, argument_forms};
use super::ledger::{LedgerEntryText, TimePosition};
use super::numbers::CAUSE_NUMBER_COLUMNS;
use super::{Stage, row_options};
use crate::explain::wording::key_name;
use crate::theme::{Glyph, StyleRole};
use crate::widgets::lines::{capped_u16, first_fitting};
use values::{EffectValue, EffectValues};

/// The word that marks a duplicate.
const FLAG: &str = "DUPLICATE";
const SHORT_FLAG: &str = "DUP";

/// How many earlier effects are searched for one with the same key. This bounds the cost of a frame.
const SEARCHED_EFFECTS_MAX: usize = 16;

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
        // An effect from before the run has the number 0.
        match charge.nth {
            0 => self.pre_existing_entry(charge, text_columns),
            1 => self.first_effect_entry(row_index, charge, line_columns, text_columns),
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

    fn first_effect_entry(
        &self,
        row_index: usize,
        charge: &Charge,
        line_columns: u16,
        text_columns: u16,
    ) -> LedgerEntryText {
        if let Some(line) = self.summary_with_key(row_index, charge, text_columns) {
            return LedgerEntryText::one_line(line);
        }

        // `sh_1 order-4821` with its time below is better than `sh_1 orde… 00:02`.
        let values = self.committed_values(charge);
        let beside_id = |columns| columns_beside(&self.scene.trace.effect_id(charge.id), columns).unwrap_or(0);
        let is_cut_by_time = values.cuts_main_value(beside_id(text_columns))
            && values.fits_with_whole_main_value(beside_id(line_columns));
        let (summary_columns, time_position) = if is_cut_by_time && self.is_ledger_free_below(row_index) {
            (line_columns, TimePosition::SecondLine)
        } else {
            (text_columns, TimePosition::FirstLine)
        };
        LedgerEntryText {
            first: self.empty_label().with_required(StyleRole::Good, [self.effect_summary(charge, summary_columns)]),
            second: self.key_line(row_index, charge),
            time_position,
        }
    }

    /// `ch_1 acme $49, key 25D8`. `None` if the effect has no key, or the key needs a line of its own.
    fn summary_with_key(&self, row_index: usize, charge: &Charge, text_columns: u16) -> Option<Label> {
        let key = charge.key?;
        // A key that the service does not keep gets its own line, which says so.
        if self.is_known_to_ignore_keys() || self.is_key_unsaved(charge) {
            return None;
        }

        // This chip is built only to measure its width.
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

    /// Beside the box of a [record](super::harness), an entry starts with its main value, as the record does. The two
    /// would otherwise look like different calls.
    fn effect_values(&self, agent: AgentId, args: &Args) -> EffectValues {
        let values = EffectValues::new(self.scene.appearance, self.scene.trace.task_of(agent).effect(), args);
        let values = if self.shows_zero_cents() { values } else { values.without_zero_cents() };
        if row_options(self.scene).draws_record_box { values.with_main_value_first() } else { values }
    }

    /// All entries write their amounts alike: as `$49.00` if both an effect and a duplicate have room for that, and
    /// otherwise as `$49`. The first effect stands for all of them.
    fn shows_zero_cents(&self) -> bool {
        const BARS_BESIDE_DUPLICATE: usize = 2;

        let trace = self.scene.trace;
        let Some(first) = trace.ledger().first() else { return true };
        let values =
            EffectValues::new(self.scene.appearance, trace.task_of(first.agent).effect(), trace.args_of(first));
        let Some(amount) = values.amount() else { return true };

        let number_columns = if self.scene.causes.is_empty() { 0 } else { CAUSE_NUMBER_COLUMNS + 1 };
        let line_columns = self.columns.ledger_text(BARS_BESIDE_DUPLICATE).width.saturating_sub(number_columns);
        let beside_id_and =
            |text| columns_beside(&format!("{} {text}", trace.effect_id(first.id)), line_columns).unwrap_or(0);
        width(amount.longest_form()) <= beside_id_and(FLAG).into()
            && values.fits_with_whole_main_value(beside_id_and("00:00"))
    }

    /// The arguments of a call, starting with the main value of its effect.
    pub(super) fn arguments_from_main_value(&self, agent: AgentId, args: &Args) -> Vec<DisplayedArgument> {
        let mut arguments = DisplayedArgument::all_for(self.scene.trace.task_of(agent).effect(), args);
        if let Some(main_value) = self.effect_values(agent, args).main_value() {
            arguments.sort_by_key(|argument| argument_forms(self.scene.appearance, argument) != main_value.forms);
        }
        arguments
    }

    /// `line_columns` is the width of a whole line, and `text_columns` is the part that remains beside the time.
    ///
    /// The flag `DUPLICATE` follows the effect's summary. As the column narrows, the other parts make way for the flag:
    ///
    /// ```text
    /// ch_2 acme $49.00 DUPLICATE 00:33     ch_2 $49 DUPLICATE     ch_2 DUPLICATE     ch_2 $49 DUP
    ///                                      at 00:33               $49.00   00:33     at 00:33
    /// ```
    fn duplicate_entry(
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
                if has_main_value_below { TimePosition::SecondLineEdge } else { TimePosition::SecondLine };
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

    /// The first that fits of `ch_2 acme $49.00` and `ch_2 $49.00`.
    fn summary_keeping_amount(&self, charge: &Charge, amount: &EffectValue, columns: u16) -> Option<String> {
        let usual = self.effect_summary(charge, columns);
        let has_whole_amount = usual.ends_with(amount.longest_form());
        // The usual summary never cuts the ID, so it can be too wide.
        if has_whole_amount && width(&usual) <= columns.into() {
            return Some(usual);
        }

        let id = self.scene.trace.effect_id(charge.id);
        first_fitting([format!("{id} {}", amount.longest_form())], columns.into())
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
            match charge.key {
                Some(key) if !self.is_key_unsaved(charge) => self.with_stored_key_chip(label, row_index, key),
                _ => label,
            }
        } else if let Some(key_line) = self.key_line(row_index, charge) {
            key_line
        } else if let Some(main_value) = values.main_value() {
            main_value.add_to(self.empty_label())
        } else {
            self.empty_label()
        }
    }

    /// The second line of an effect, which explains why its key did not prevent a duplicate. `None` if it has no key.
    ///
    /// | First case that applies | Line |
    /// |---|---|
    /// | The service is known to ignore keys. | `with key 25D8 ignored` |
    /// | The service crashed or failed before it saved the key. | `key 25D8 not saved` |
    /// | An earlier effect has the same key. | `with key 25D8 again` |
    /// | The effect is a duplicate, and the service is known to honour keys. | `with new key 5180` |
    /// | Otherwise | `with key 25D8` |
    fn key_line(&self, row_index: usize, charge: &Charge) -> Option<Label> {
        let key = charge.key?;
        let trace = self.scene.trace;
        if self.is_known_to_ignore_keys() {
            let label = self.empty_label().with_optional(FieldRank::Low, StyleRole::Text, ["with"]);
            let label = self.with_stored_key_chip(label, row_index, key);
            return Some(label.with_optional(FieldRank::Medium, StyleRole::Text, ["ignored"]));
        }
        if self.is_key_unsaved(charge) {
            let forms = [&*format!("key {} not saved", key_name(trace, key)), "key not saved", "key lost"];
            return Some(self.empty_label().with_optional(FieldRank::High, StyleRole::Lost, forms));
        }

        let mut earlier_effects = trace.ledger()[..charge.id.index()].iter().rev().take(SEARCHED_EFFECTS_MAX);
        let is_key_reused = earlier_effects.any(|earlier| earlier.key == Some(key));
        let is_duplicate = charge.nth > 1;
        let is_known_to_honour_keys = trace.knows_contract() && trace.scenario().contract.stores_keys();
        let is_caused_by_new_key = is_duplicate && !is_key_reused && is_known_to_honour_keys;

        let prefix: &[&str] = if is_caused_by_new_key { &["with new", "new"] } else { &["with"] };
        let label = self.empty_label().with_optional(FieldRank::Medium, StyleRole::Text, prefix.iter().copied());
        let label = self.with_stored_key_chip(label, row_index, key);
        Some(label.with_optional(FieldRank::Low, StyleRole::Text, is_key_reused.then_some("again")))
    }

    /// Whether the service crashed or failed between this effect and saving its key.
    fn is_key_unsaved(&self, charge: &Charge) -> bool {
        let Some(request) = charge.request else { return false };
        let trace = self.scene.trace;
        // A recording shows a crash even if the service's contract is unknown.
        let crash = EventKind::ServiceCrashed { request, key_recorded: false };
        trace.interruption_after(charge).is_some() || trace.events_at(charge.at).iter().any(|event| event.what == crash)
    }

    /// A simulation always knows the service's contract, but a recording of a real client may not.
    fn is_known_to_ignore_keys(&self) -> bool {
        self.scene.trace.knows_contract() && !self.scene.trace.scenario().contract.stores_keys()
    }

    /// Adds the chip of an entry's key. The chip has a solid background in two cases: while its row is the latest
    /// event, and once the service has recognised the key in a later request. Otherwise it is only coloured text.
    fn with_stored_key_chip(&self, label: Label, row_index: usize, key: Key) -> Label {
        let is_latest_event = self.is_row_in_focus(row_index) && !self.scene.is_finished();
        let is_recognised = self.rows_in_view().filter_map(|(_, row)| row.ledger).any(|cell| match cell.entry {
            LedgerEntry::Event(EventKind::Replayed { request, .. } | EventKind::Refused { request, .. }) => {
                cell.at <= self.scene.revealed_until() && self.key_of(request) == Some(key)
            }
            _ => false,
        });

        let solid = self.key_style(key);
        let style = if is_latest_event || is_recognised { solid } else { solid.remove_modifier(Modifier::REVERSED) };
        label.with_styled(FieldRank::High, style, self.chip_forms(key))
    }
}

/// How many of `columns` remain beside `word` and a space. `None` if even those two do not fit.
fn columns_beside(word: &str, columns: u16) -> Option<u16> {
    columns.checked_sub(capped_u16(width(word)) + 1)
}
