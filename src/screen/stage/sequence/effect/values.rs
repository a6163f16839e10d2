//! The arguments that a ledger entry shows after the ID of its effect, such as `acme $49.00`.
//!
//! Two values identify an effect, so they are the last to be dropped from a narrow column. One is its *amount*, here
//! `$49.00`. The other is its *main value*, which is the most important of the remaining values, here `acme`. An effect
//! may lack either.

use retryscope_core::model::Effect;
use retryscope_core::model::effect::argument::DisplayedArgument;
use retryscope_core::model::task::Args;
use retryscope_core::model::text::width;

use crate::stage::sequence::label::{FieldRank, Label, argument_forms};
use crate::theme::{Appearance, StyleRole};
use crate::widgets::lines::truncate;

/// A value's *rank* says how important it is. Only the amount is `High`, and other values are `Medium` or `Low`.
const AMOUNT_RANK: FieldRank = FieldRank::High;
/// The least width to which the main value is cut: three letters and an ellipsis, as in `acm…`.
const STUB_COLUMNS_MIN: usize = 4;

#[derive(Clone)]
pub(super) struct EffectValues {
    appearance: Appearance,
    /// From left to right. An amount comes last.
    list: Vec<EffectValue>,
}

#[derive(Clone)]
pub(super) struct EffectValue {
    rank: FieldRank,
    /// Alternative texts, longest first, such as `order 5521` and `5521`.
    pub(super) forms: Vec<String>,
}

/// How much of the main value is shown as the column narrows.
enum MainValueLength {
    /// `Your parcel arrives today`, even if that leaves no room for less important values.
    Whole,
    /// `Your parcel…`, or whichever of the value's `forms` fits.
    Abbreviated,
    /// `Your…`, cut to the free width because not even the shortest form fits.
    Stub,
}

impl EffectValues {
    pub(super) fn new(appearance: Appearance, effect: &Effect, args: &Args) -> Self {
        let mut arguments = DisplayedArgument::all_for(effect, args);
        // `DisplayedArgument::all_for` lists the amount last.
        let amount = if args.amount_cents().is_some() { arguments.pop() } else { None };

        let others = arguments.iter().filter(|argument| !argument.value.is_empty());
        let mut list: Vec<EffectValue> =
            others.map(|argument| EffectValue::of_argument(appearance, argument)).collect();
        if let Some(amount) = amount
            && !amount.value.is_empty()
        {
            list.push(EffectValue::of_amount(amount.value));
        }
        Self { appearance, list }
    }

    /// Turns `$49.00` into `$49`.
    pub(super) fn without_zero_cents(mut self) -> Self {
        if let Some(index) = self.amount_index() {
            self.list[index] =
                EffectValue::of_amount(self.list[index].longest_form().trim_end_matches(".00").to_owned());
        }
        self
    }

    /// Moves the main value to the front, where it is at every width.
    pub(super) fn with_main_value_first(mut self) -> Self {
        if let Some(index) = self.main_value_index() {
            self.list[..=index].rotate_right(1);
        }
        self
    }

    /// The values that fit in `columns`, with spaces between them.
    ///
    /// `self` is the entry being drawn, which may come from a retry. `first_call` has the values of the operation's
    /// first call. A value that does not fit in `first_call` is left out here too, so that a duplicate looks like its
    /// original.
    pub(super) fn text_laid_out_like(mut self, mut first_call: Self, columns: u16) -> String {
        match self.main_value_length(&first_call, columns) {
            MainValueLength::Whole => {
                first_call.keep_main_value_whole();
                self.keep_main_value_whole();
                self.drop_values_omitted_by(&first_call, columns);
            }
            MainValueLength::Abbreviated => self.drop_values_omitted_by(&first_call, columns),
            MainValueLength::Stub => self.reduce_to_stub_and_amount(columns),
        }
        self.label().fit_to_width(columns).into_line().to_string()
    }

    fn main_value_length(&self, first_call: &Self, columns: u16) -> MainValueLength {
        let is_whole_in_both =
            first_call.fits_with_whole_main_value(columns) && self.fits_with_whole_main_value(columns);
        if is_whole_in_both {
            MainValueLength::Whole
        } else if first_call.shows_amount_and_main_value(columns) {
            // Known limit: only the first call is checked. If a retry's main value is longer, it may not be shown.
            MainValueLength::Abbreviated
        } else {
            MainValueLength::Stub
        }
    }

    /// Drops each value that `first_call` has no room for. For example, if the first call's description is too long, a
    /// retry's description is dropped too, however short it is.
    fn drop_values_omitted_by(&mut self, first_call: &Self, columns: u16) {
        // Values are matched by position, which is impossible if a retry has added or removed an argument.
        if self.list.len() != first_call.list.len() {
            return;
        }
        // Go backwards, so that a removal does not shift the remaining indices.
        for (index, is_shown) in first_call.label().shown_in(columns).into_iter().enumerate().rev() {
            if !is_shown {
                self.list.remove(index);
            }
        }
    }

    /// Whether neither the amount nor the main value has to be dropped to fit `columns`. They may be abbreviated.
    pub(super) fn shows_amount_and_main_value(&self, columns: u16) -> bool {
        let is_shown = self.label().shown_in(columns);
        [self.amount_index(), self.main_value_index()].into_iter().flatten().all(|index| is_shown[index])
    }

    /// Whether the main value and the amount still fit if the main value must not be abbreviated.
    pub(super) fn fits_with_whole_main_value(&self, columns: u16) -> bool {
        let mut values = self.clone();
        values.keep_main_value_whole();
        values.shows_amount_and_main_value(columns)
    }

    /// Whether `columns` show a part of the main value, but not all of it.
    pub(super) fn cuts_main_value(&self, columns: u16) -> bool {
        !self.fits_with_whole_main_value(columns) && self.main_value_stub(columns).is_some()
    }

    pub(super) fn amount(&self) -> Option<&EffectValue> {
        self.list.get(self.amount_index()?)
    }

    pub(super) fn main_value(&self) -> Option<&EffectValue> {
        self.list.get(self.main_value_index()?)
    }

    fn amount_index(&self) -> Option<usize> {
        self.list.iter().position(|value| value.rank == AMOUNT_RANK)
    }

    fn main_value_index(&self) -> Option<usize> {
        let first_with = |rank| self.list.iter().position(|value| value.rank == rank);
        first_with(FieldRank::Medium).or_else(|| first_with(FieldRank::Low))
    }

    /// The values as a [`Label`], which fits them to a width by shortening them and dropping the lowest ranks.
    fn label(&self) -> Label {
        self.list.iter().fold(Label::new(self.appearance), |label, value| value.add_to(label))
    }

    /// Removes the abbreviated forms of the main value.
    fn keep_main_value_whole(&mut self) {
        if let Some(index) = self.main_value_index() {
            self.list[index].forms.truncate(1);
        }
    }

    /// Keeps only the amount, and as much of the main value as fits beside it: `acm… $49`.
    fn reduce_to_stub_and_amount(&mut self, columns: u16) {
        let main_value = self.main_value_stub(columns);

        self.list.retain(|value| value.rank == AMOUNT_RANK);
        if let Some(main_value) = main_value {
            self.list.insert(0, main_value);
        }
    }

    /// `None` if there is no main value, or too little of it would remain beside the amount.
    fn main_value_stub(&self, columns: u16) -> Option<EffectValue> {
        let amount_columns = self.amount().map_or(0, |amount| width(amount.longest_form()) + " ".len());

        let main_value = self.main_value()?;
        let whole = main_value.longest_form();
        let short = truncate(self.appearance, whole, usize::from(columns).saturating_sub(amount_columns));
        let is_readable = width(&short) >= STUB_COLUMNS_MIN || width(&short) == width(whole);
        if is_readable { Some(EffectValue { rank: main_value.rank, forms: vec![short] }) } else { None }
    }
}

impl EffectValue {
    /// An amount is never cut, because it would then be misread.
    fn of_amount(text: String) -> Self {
        Self { rank: AMOUNT_RANK, forms: vec![text] }
    }

    fn of_argument(appearance: Appearance, argument: &DisplayedArgument) -> Self {
        // `acme` or `12 Dock Road` identifies an effect better than a sentence, or than `1` without `quantity`.
        let identifies_effect = !argument.is_free_text && argument.is_useful_without_name();
        Self {
            rank: if identifies_effect { FieldRank::Medium } else { FieldRank::Low },
            forms: argument_forms(appearance, argument),
        }
    }

    pub(super) fn longest_form(&self) -> &str {
        &self.forms[0]
    }

    pub(super) fn add_to(&self, label: Label) -> Label {
        label.with_optional(self.rank, StyleRole::Text, &self.forms)
    }
}
