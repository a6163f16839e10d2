//! A [`Label`] is a line of fields that adapts to its width by shortening or dropping whole fields. The functions after
//! it give the shorter forms of a user's text.

use ratatui::style::Style;
use retryscope_core::model::effect::argument::DisplayedArgument;
use retryscope_core::model::text::width;

use super::Stage;
use crate::theme::{Appearance, Glyph, StyleRole};
use crate::widgets::lines::{LineBuilder, last_chars, truncate};

/// The width of the space between two fields.
const SEPARATOR_COLUMNS: usize = 1;

/// A *field* has alternative texts, its *forms*, and a *rank* that says how important it is. As room shrinks:
///
/// ```text
/// sm_1 Your parcel arrives today +15550100
/// sm_1 Your parcel… +15550100
/// sm_1 +15550100
/// sm_1
/// ```
#[derive(Clone)]
pub(super) struct Label {
    appearance: Appearance,
    fields: Vec<Field>,
    /// Whether an ellipsis takes the place of the fields that are left out.
    marks_omissions: bool,
}

#[derive(Clone)]
struct Field {
    /// Alternative texts, longest first.
    forms: Vec<String>,
    /// Still shorter texts, longest first, such as `…-42` for `invoice-42`. They are used only if the required fields
    /// would otherwise be cut.
    last_resorts: Vec<String>,
    style: Style,
    /// Whether [`Label::faded`] turns the field grey.
    fades: bool,
    rank: FieldRank,
}

/// The order in which fields get their room.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum FieldRank {
    /// The field is always shown.
    Required,
    High,
    Medium,
    Low,
}

impl FieldRank {
    const fn demoted(self) -> Self {
        match self {
            Self::Required => Self::High,
            Self::High => Self::Medium,
            Self::Medium | Self::Low => Self::Low,
        }
    }
}

impl Label {
    pub(super) const fn new(appearance: Appearance) -> Self {
        Self { appearance, fields: Vec::new(), marks_omissions: false }
    }

    /// Adds a field that is always shown, in the longest of its forms that fits.
    pub(super) fn with_required(self, role: StyleRole, forms: impl IntoIterator<Item: Into<String>>) -> Self {
        self.with_role(FieldRank::Required, role, forms)
    }

    /// Adds a field that is shown if the more important fields leave room for it. Without any forms, nothing is added.
    pub(super) fn with_optional(
        self,
        rank: FieldRank,
        role: StyleRole,
        forms: impl IntoIterator<Item: Into<String>>,
    ) -> Self {
        self.with_role(rank, role, forms)
    }

    fn with_role(self, rank: FieldRank, role: StyleRole, forms: impl IntoIterator<Item: Into<String>>) -> Self {
        let style = self.appearance.line_style(role);
        let fades = matches!(role, StyleRole::Text | StyleRole::Title | StyleRole::Request | StyleRole::Response);
        self.with_field(rank, style, fades, forms)
    }

    /// Adds a field with a fixed style, which [`Label::faded`] leaves alone.
    pub(super) fn with_styled(
        self,
        rank: FieldRank,
        style: Style,
        forms: impl IntoIterator<Item: Into<String>>,
    ) -> Self {
        self.with_field(rank, style, false, forms)
    }

    fn with_field(
        mut self,
        rank: FieldRank,
        style: Style,
        fades: bool,
        forms: impl IntoIterator<Item: Into<String>>,
    ) -> Self {
        let forms: Vec<String> = forms.into_iter().map(Into::into).filter(|form| !form.is_empty()).collect();
        if !forms.is_empty() {
            self.fields.push(Field { forms, last_resorts: Vec::new(), style, fades, rank });
        }
        self
    }

    /// Gives the latest field a text that is used only if the required fields would otherwise be cut.
    pub(super) fn or_as_last_resort(mut self, text: impl Into<String>) -> Self {
        if let Some(field) = self.fields.last_mut() {
            field.last_resorts.push(text.into());
        }
        self
    }

    /// Shows an ellipsis in place of any fields that are left out, for a list that would otherwise look complete.
    pub(super) const fn marking_omissions(mut self) -> Self {
        self.marks_omissions = true;
        self
    }

    /// Turns the ordinary text grey, for a row in the past. Faults, keys and effects keep their colours.
    pub(super) fn faded(mut self) -> Self {
        for field in self.fields.iter_mut().filter(|field| field.fades) {
            field.style = self.appearance.style(StyleRole::Dim);
        }
        self
    }

    /// Lowers each rank above `Low` by one, so that no field is required. A field that does not fit is left out, and
    /// not cut.
    pub(super) fn with_all_fields_optional(mut self) -> Self {
        for field in &mut self.fields {
            field.rank = field.rank.demoted();
        }
        self
    }

    /// For each field, whether it is shown in this width.
    pub(super) fn shown_in(&self, columns: u16) -> Vec<bool> {
        self.choose_forms(columns.into()).iter().map(Option::is_some).collect()
    }

    /// As many fields as fit, each as long as possible. Only a required field is ever cut.
    pub(super) fn fit_to_width(mut self, columns: u16) -> LineBuilder {
        let columns = usize::from(columns);
        self.use_last_resorts_if_needed(columns);
        if self.marks_omissions {
            self.mark_omitted_fields(columns);
        }

        let chosen = self.choose_forms(columns);
        let mut line = LineBuilder::new(self.appearance);
        for (mut field, form_index) in self.fields.into_iter().zip(chosen) {
            let Some(form_index) = form_index else { continue };
            if line.width() > 0 {
                line = line.text(StyleRole::Text, " ");
            }
            let room = columns.saturating_sub(line.width());
            let text = field.forms.swap_remove(form_index);
            let text = if width(&text) > room { truncate(self.appearance, &text, room) } else { text };
            line = line.styled_text(text, field.style);
        }
        line
    }

    /// The line without a limit on its width.
    pub(super) fn longest_line(self) -> LineBuilder {
        self.fit_to_width(u16::MAX)
    }

    /// If a field is left out, the last optional field becomes the ellipsis.
    fn mark_omitted_fields(&mut self, columns: usize) {
        if self.choose_forms(columns).contains(&None)
            && let Some(last) = self.fields.iter_mut().rfind(|field| field.rank != FieldRank::Required)
        {
            last.forms = vec![self.appearance.glyph(Glyph::Ellipsis).to_owned()];
            last.rank = FieldRank::Required;
        }
    }

    /// Replaces fields with their last resorts, from the right, until the required fields fit.
    fn use_last_resorts_if_needed(&mut self, columns: usize) {
        for index in (0..self.fields.len()).rev() {
            for text in std::mem::take(&mut self.fields[index].last_resorts) {
                if self.required_columns() <= columns {
                    return;
                }
                self.fields[index].forms = vec![text];
            }
        }
    }

    /// The width of the required fields in their shortest forms, with a space between them.
    pub(super) fn required_columns(&self) -> usize {
        let shortest =
            self.fields.iter().filter(|field| field.rank == FieldRank::Required).filter_map(|field| field.forms.last());
        shortest.map(|text| width(text) + SEPARATOR_COLUMNS).sum::<usize>().saturating_sub(SEPARATOR_COLUMNS)
    }

    /// For each field, the index of the form to show, or `None` if the field is left out.
    fn choose_forms(&self, columns: usize) -> Vec<Option<usize>> {
        let mut by_rank: Vec<usize> = (0..self.fields.len()).collect();
        by_rank.sort_by_key(|index| self.fields[*index].rank);
        let mut chosen = vec![None; self.fields.len()];

        // First admit fields in their shortest forms. Each is counted with a separator. The leftmost field has none, so
        // one separator is added to the budget.
        let mut spare = columns + SEPARATOR_COLUMNS;
        for &index in &by_rank {
            let Field { forms, rank, .. } = &self.fields[index];
            let shortest = forms.len() - 1;
            let needed = width(&forms[shortest]) + SEPARATOR_COLUMNS;
            if *rank == FieldRank::Required || needed <= spare {
                chosen[index] = Some(shortest);
                spare = spare.saturating_sub(needed);
            }
        }

        // Then lengthen them with the columns that are left.
        for &index in &by_rank {
            let Some(form_index) = &mut chosen[index] else { continue };
            let forms = &self.fields[index].forms;
            let room = spare + width(&forms[*form_index]);
            *form_index = forms.iter().position(|text| width(text) <= room).unwrap_or(*form_index);
            spare = room - width(&forms[*form_index]);
        }
        chosen
    }
}

impl Stage<'_> {
    /// Puts a glyph before each form. One more form follows: the shortest text without the glyph.
    pub(super) fn forms_with_glyph<'f>(&self, glyph: Glyph, forms: impl IntoIterator<Item = &'f str>) -> Vec<String> {
        let forms: Vec<&str> = forms.into_iter().collect();
        let marked = forms.iter().map(|form| format!("{} {form}", self.scene.appearance.glyph(glyph)));
        marked.chain(forms.last().map(|form| (*form).to_owned())).collect()
    }

    pub(super) fn empty_label(&self) -> Label {
        Label::new(self.scene.appearance)
    }
}

/// The forms of a user's text: whole, and then cut after ever fewer words. The shortest cut is to 12 columns.
pub(super) fn abbreviations(appearance: Appearance, text: &str) -> Vec<String> {
    const WHOLE_COLUMNS_MAX: usize = 96;
    const CUT_COLUMNS: [usize; 7] = [48, 36, 28, 22, 18, 15, 12];

    let whole = if width(text) <= WHOLE_COLUMNS_MAX { Some(text.to_owned()) } else { None };
    let shorter = CUT_COLUMNS.into_iter().filter(|columns| *columns < width(text));
    whole.into_iter().chain(shorter.map(|columns| truncate(appearance, text, columns))).collect()
}

/// The forms for a text on a solid background: each with a space on both sides, and finally the shortest without.
pub(super) fn padded_forms(forms: &[String]) -> impl Iterator<Item = String> {
    forms.iter().map(|form| format!(" {form} ")).chain(forms.last().cloned())
}

/// The forms of an argument. A named one, such as `order 5521`, is never cut, because that would remove its value. It
/// drops its name instead, if the value is recognisable alone: `5521` is, but `1` and `true` are not.
pub(super) fn argument_forms(appearance: Appearance, argument: &DisplayedArgument) -> Vec<String> {
    if argument.name.is_none() {
        return abbreviations(appearance, &argument.value);
    }
    if argument.is_useful_without_name() {
        vec![argument.to_string(), argument.value.clone()]
    } else {
        vec![argument.to_string()]
    }
}

/// Alternative forms of `text`, longest first. Each keeps the first difference from `other` visible.
///
/// An ordinary abbreviation keeps the start, so "will arrive on Monday" and "will arrive on Tuesday" would look the
/// same. Here they become "…Monday" and "…Tuesday".
pub(super) fn forms_showing_difference(appearance: Appearance, text: &str, other: Option<&str>) -> Vec<String> {
    /// A difference within this many bytes of a text's start counts as visible in every abbreviation.
    const ALWAYS_VISIBLE_BYTES: usize = 6;

    let pairs = text.chars().zip(other.unwrap_or_default().chars());
    let common_bytes: usize =
        pairs.take_while(|(left, right)| left == right).map(|(shared, _)| shared.len_utf8()).sum();
    let mut forms = abbreviations(appearance, text);
    let differs_early = common_bytes <= ALWAYS_VISIBLE_BYTES;
    if differs_early || other == Some(text) {
        return forms;
    }

    let common = &text[..common_bytes];
    let start = match common.rfind(' ') {
        // The difference is early in a word, so start with that word: `…Tuesday`.
        Some(space) if common_bytes - space <= ALWAYS_VISIBLE_BYTES => space + 1,
        // The difference is deep in a word. Beside `order-2024-0017`, `order-2024-0018` becomes `…0018`.
        _ => common_bytes - last_chars(common, 3).len(),
    };
    let ending = format!("{}{}", appearance.glyph(Glyph::Ellipsis), &text[start..]);
    // Keep only the uncut form, because the others may end before the difference.
    forms.retain(|form| form == text);
    forms.extend(abbreviations(appearance, &ending));
    forms
}

#[cfg(test)]
mod tests {
    use super::*;

    fn fitted(columns: u16) -> String {
        let appearance = Appearance::default();
        let label = Label::new(appearance)
            .with_required(StyleRole::Text, ["sm_1"])
            .with_optional(FieldRank::Medium, StyleRole::Text, abbreviations(appearance, "Your parcel arrives today"))
            .with_optional(FieldRank::High, StyleRole::Text, ["+15550100"]);
        label.fit_to_width(columns).into_line().to_string()
    }

    #[test]
    fn fields_are_dropped_whole_before_they_lose_their_meaning() {
        assert_eq!(fitted(50), "sm_1 Your parcel arrives today +15550100");
        assert_eq!(fitted(28), "sm_1 Your parcel… +15550100");
        assert_eq!(fitted(18), "sm_1 +15550100");
        assert_eq!(fitted(12), "sm_1");
    }

    #[test]
    fn texts_that_differ_late_still_differ_when_shortened() {
        let first = "\"Your order has shipped and will arrive on Monday\"";
        let second = "\"Your order has shipped and will arrive on Tuesday\"";
        let shortest = |text, other| forms_showing_difference(Appearance::default(), text, Some(other)).pop().unwrap();
        assert_eq!([shortest(first, second), shortest(second, first)], ["…Monday\"", "…Tuesday\""]);
    }
}
