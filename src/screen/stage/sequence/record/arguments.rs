//! Fits the saved arguments of a pinned key's record into one row of its box.
//!
//! ```text
//! ┃ acme  $49  "March invoice" ┃
//! ```
//!
//! The *wording*, here "March invoice", is the argument that the model changes on a retry. It comes last, and is the
//! only one that is always drawn. Each argument has alternative texts, or *forms*, listed longest first.
//!
//! If room is short, it goes to the first argument (`acme`), then to the full wording, and then to the rest (`$49`).

use retryscope_core::internal::DisplayedArgument;
use retryscope_core::model::task::Args;
use retryscope_core::model::text::width;
use retryscope_core::model::{AgentId, ArgsId};

use super::BOX_COLUMNS_MAX;
use crate::stage::sequence::Stage;
use crate::stage::sequence::diagram::ModelCall;
use crate::stage::sequence::label::{FieldRank, Label, argument_forms};
use crate::theme::StyleRole;
use crate::widgets::lines::first_fitting;

/// The columns of both sides of the box, with their padding.
const BOX_SIDES_COLUMNS: usize = 4;

impl Stage<'_> {
    pub(in crate::stage::sequence) fn saved_arguments_label(&self, agent: AgentId, args: ArgsId) -> Label {
        let trace = self.scene.trace;
        let saved = trace.args(args);
        // The record holds what the model wrote for attempt 1.
        let wording_forms = self.quoted_wording_forms(agent, ModelCall { attempt: 1, args });

        // Remove the wording from the saved arguments, so that it is not drawn twice. It is found by its text, because
        // a lesson page can supply a wording without an argument's name.
        let mut other_arguments = DisplayedArgument::all_for(trace.task_of(agent).effect(), saved);
        if let Some(wording) = wording_forms.first() {
            other_arguments.retain(|argument| !looks_like_wording(&argument.value, wording));
        }

        let mut forms_per_argument =
            other_arguments.iter().map(|argument| self.saved_argument_forms(argument, saved)).peekable();
        let shortest_first_argument = forms_per_argument.peek().and_then(|forms| forms.last());
        let first_argument_columns = shortest_first_argument.map_or(0, |form| width(form) + " ".len());

        let mut label = self.empty_label();
        for forms in forms_per_argument {
            label = label.with_optional(FieldRank::High, StyleRole::Text, forms);
        }

        // The label gets only one form of the wording. Given a choice, it would shorten the wording to keep `$49`.
        match self.fitted_wording(&wording_forms, first_argument_columns) {
            Some(wording) => label.with_required(StyleRole::RECORD, [wording]),
            None => label,
        }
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

/// Whether an argument's value is the same text as the wording. Either may have been cut, the wording with `…` and the
/// value with `...`, so it is enough that one starts with the other.
///
/// A known limit is that the value `acme` matches the wording "acme invoice", and is then left out of the row.
fn looks_like_wording(value: &str, wording: &str) -> bool {
    let wording = wording.trim_matches(['"', '…']);
    let value = value.trim_matches('"');
    !wording.is_empty() && (value.starts_with(wording) || wording.starts_with(value.trim_end_matches("...")))
}
