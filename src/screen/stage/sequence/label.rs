//! A line of fields that adapts to its width by shortening or dropping whole fields.
//!
//! A *field* has alternative texts, its *forms*, and a *rank* that says how important it is. As room shrinks, `sm_1
//! Your parcel arrives today +15550100` becomes `sm_1 Your parcel… +15550100`, then `sm_1 +15550100`, and then `sm_1`.

use ratatui::style::Style;
use retryscope_core::internal::Argument;
use retryscope_core::model::text::width;

use crate::theme::{Appearance, StyleRole};
use crate::widgets::lines::{LineBuilder, cut};

#[derive(Clone)]
pub(super) struct Label {
    appearance: Appearance,
    fields: Vec<Field>,
}

#[derive(Clone)]
struct Field {
    /// Alternative texts, longest first.
    forms: Vec<String>,
    /// Longest first. One replaces the forms, but only if a required field would otherwise be cut.
    last_resorts: Vec<String>,
    style: Style,
    /// Whether it turns grey once its row is in the past.
    fades: bool,
    rank: Rank,
}

/// The order in which fields get their room.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Rank {
    /// The field is always shown.
    Required,
    High,
    Medium,
    Low,
}

impl Rank {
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
        Self { appearance, fields: Vec::new() }
    }

    /// Adds a field that is always shown, in the longest of its forms that fits.
    pub(super) fn with(self, role: StyleRole, forms: impl IntoIterator<Item: Into<String>>) -> Self {
        self.with_optional(Rank::Required, role, forms)
    }

    /// Adds a field that is shown if there is room left after those of an earlier rank.
    pub(super) fn with_optional(
        self,
        rank: Rank,
        role: StyleRole,
        forms: impl IntoIterator<Item: Into<String>>,
    ) -> Self {
        let style = self.appearance.line_style(role);
        let fades = matches!(role, StyleRole::Text | StyleRole::Title | StyleRole::Request | StyleRole::Response);
        self.with_field(rank, style, fades, forms)
    }

    /// Adds a field that keeps its style in every row.
    pub(super) fn with_styled(self, rank: Rank, style: Style, forms: impl IntoIterator<Item: Into<String>>) -> Self {
        self.with_field(rank, style, false, forms)
    }

    fn with_field(
        mut self,
        rank: Rank,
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

    /// Gives the latest field a form that is used only to keep the required fields whole. Later fields give way first.
    pub(super) fn or_as_last_resort(mut self, text: impl Into<String>) -> Self {
        if let Some(field) = self.fields.last_mut() {
            field.last_resorts.push(text.into());
        }
        self
    }

    /// Turns the ordinary text grey, for a row in the past. Faults, keys and effects keep their colours.
    pub(super) fn faded(mut self) -> Self {
        for field in self.fields.iter_mut().filter(|field| field.fades) {
            field.style = self.appearance.style(StyleRole::Dim);
        }
        self
    }

    /// Makes every field optional, so that one which does not fit is left out instead of being cut.
    pub(super) fn whole_or_nothing(mut self) -> Self {
        for field in &mut self.fields {
            field.rank = field.rank.demoted();
        }
        self
    }

    /// For each field, whether it is shown in this width.
    pub(super) fn shown_in(&self, columns: u16) -> Vec<bool> {
        self.choose(columns.into()).iter().map(Option::is_some).collect()
    }

    /// As many fields as fit, each as long as possible. Only a required field is ever cut.
    pub(super) fn fit(mut self, columns: u16) -> LineBuilder {
        let columns = usize::from(columns);
        for index in (0..self.fields.len()).rev() {
            for text in std::mem::take(&mut self.fields[index].last_resorts) {
                if self.required_columns() > columns {
                    self.fields[index].forms = vec![text];
                }
            }
        }

        let chosen = self.choose(columns);
        let mut line = LineBuilder::new(self.appearance);
        for (mut field, form) in self.fields.into_iter().zip(chosen) {
            let Some(form) = form else { continue };
            if line.width() > 0 {
                line = line.text(StyleRole::Text, " ");
            }
            let room = columns.saturating_sub(line.width());
            let text = field.forms.swap_remove(form);
            line = line
                .styled_text(if width(&text) > room { cut(self.appearance, &text, room) } else { text }, field.style);
        }
        line
    }

    /// The width of the required fields in their shortest forms, with a space between them.
    pub(super) fn required_columns(&self) -> usize {
        let shortest =
            self.fields.iter().filter(|field| field.rank == Rank::Required).filter_map(|field| field.forms.last());
        shortest.map(|text| width(text) + 1).sum::<usize>().saturating_sub(1)
    }

    /// The index of each field's form.
    fn choose(&self, columns: usize) -> Vec<Option<usize>> {
        let mut order: Vec<usize> = (0..self.fields.len()).collect();
        order.sort_by_key(|index| self.fields[*index].rank);
        let mut chosen = vec![None; self.fields.len()];

        // First admit fields in their shortest forms. Each pays for a separator, which the first one does not have.
        let mut spare = columns + 1;
        for &index in &order {
            let Field { forms, rank, .. } = &self.fields[index];
            let shortest = forms.len() - 1;
            let needed = width(&forms[shortest]) + 1;
            if *rank == Rank::Required || needed <= spare {
                chosen[index] = Some(shortest);
                spare = spare.saturating_sub(needed);
            }
        }

        // Then lengthen them with the columns that are left.
        for &index in &order {
            let Some(form) = &mut chosen[index] else { continue };
            let forms = &self.fields[index].forms;
            let room = spare + width(&forms[*form]);
            *form = forms.iter().position(|text| width(text) <= room).unwrap_or(*form);
            spare = room - width(&forms[*form]);
        }
        chosen
    }
}

/// The forms of a user's text: whole, and then cut after ever fewer words. None is too short to mean anything.
pub(super) fn abbreviations(appearance: Appearance, text: &str) -> Vec<String> {
    const COLUMNS: [usize; 7] = [48, 36, 28, 22, 18, 15, 12];
    let shorter = COLUMNS.into_iter().filter(|columns| *columns < width(text));
    let whole = (width(text) <= 2 * COLUMNS[0]).then(|| text.to_owned());
    whole.into_iter().chain(shorter.map(|columns| cut(appearance, text, columns))).collect()
}

/// The forms of an argument. One that needs its name is never cut, because that would remove its value.
pub(super) fn argument_forms(appearance: Appearance, argument: &Argument) -> Vec<String> {
    if argument.name.is_none() {
        return abbreviations(appearance, &argument.value);
    }
    std::iter::once(argument.to_string()).chain(argument.is_recognisable().then(|| argument.value.clone())).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn fitted(columns: u16) -> String {
        let appearance = Appearance::default();
        let label = Label::new(appearance)
            .with(StyleRole::Text, ["sm_1"])
            .with_optional(Rank::Medium, StyleRole::Text, abbreviations(appearance, "Your parcel arrives today"))
            .with_optional(Rank::High, StyleRole::Text, ["+15550100"]);
        label.fit(columns).line().to_string()
    }

    #[test]
    fn fields_are_dropped_whole_before_they_lose_their_meaning() {
        assert_eq!(fitted(50), "sm_1 Your parcel arrives today +15550100");
        assert_eq!(fitted(28), "sm_1 Your parcel… +15550100");
        assert_eq!(fitted(18), "sm_1 +15550100");
        assert_eq!(fitted(12), "sm_1");
    }
}
