//! The model's call in a single row, for a stage that also draws the record of a pinned key.
//!
//! ```text
//! │ model writes "March invoice"   │   `one_row_call_label`
//! │ …                              │
//! │ model "Bill for March" ignored │   `ignored_call_label`
//! │ harness resends the saved call │
//! ```
//!
//! The quoted text is the call's *wording*. It has several forms, from the whole text to a short excerpt.

use ratatui::style::Modifier;
use retryscope_core::model::AgentId;

use super::{MODEL, wording_role};
use crate::stage::sequence::Stage;
use crate::stage::sequence::diagram::ModelCall;
use crate::stage::sequence::label::{FieldRank, Label};
use crate::theme::{Glyph, StyleRole};
use crate::widgets::lines::first_fitting;

const REWORDING_VERBS: [&str; 2] = ["rewords it as", "writes"];
const IGNORED: &str = "ignored";

impl Stage<'_> {
    /// The row `model writes "March invoice"`.
    ///
    /// If room is short, `writes` is dropped first, and then the wording is shortened.
    pub(in crate::stage::sequence) fn one_row_call_label(&self, agent: AgentId, call: ModelCall) -> Label {
        let label = self.label_with_agent_name(agent).with_required(StyleRole::Title, [MODEL]);
        let columns_before_wording = label.required_columns() + " ".len();
        let wording: Option<String> = self.longest_fitting_wording(agent, call, columns_before_wording);

        let is_changed = self.model_changed_wording(agent, call);
        let verbs: &[&str] = if is_changed { &REWORDING_VERBS } else { &["writes"] };
        let label = label.with_optional(FieldRank::Medium, StyleRole::Text, verbs.iter().copied());

        // The wording is already fitted, so this list has at most one form.
        let forms = wording.as_slice();
        if self.compares_calls() {
            self.with_solid_background(label, wording_role(is_changed), forms)
        } else {
            label.with_required(wording_role(is_changed), forms)
        }
    }

    /// The row `model writes "Bill for March" ignored`, if the harness resends the call that it stored instead. The
    /// wording is struck out too, but not every terminal draws that.
    pub(in crate::stage::sequence) fn ignored_call_label(&self, agent: AgentId, call: ModelCall) -> Label {
        let label = self.label_with_agent_name(agent).with_required(StyleRole::Title, [MODEL]);
        // A phone has no room for the word `ignored`. Without that word, the new text would look as if it were sent. So
        // the row only says `model rewords`.
        if self.columns.is_for_phone {
            return label.with_required(StyleRole::Text, ["rewords", "edits"]);
        }

        let appearance = self.scene.appearance;
        // In `model "Bill for March" ignored`, the wording has a word and a space on each side.
        let columns_around_wording = label.required_columns() + IGNORED.len() + 2 * " ".len();
        let form = self.longest_fitting_wording(agent, call, columns_around_wording);
        let struck_out = appearance.style(StyleRole::Title).add_modifier(Modifier::CROSSED_OUT);
        label
            .with_optional(FieldRank::Medium, StyleRole::Text, REWORDING_VERBS)
            .with_styled(FieldRank::Required, struck_out, form)
            .with_required(StyleRole::Lost, [IGNORED])
            // If even that is too wide, `ignored` becomes `×`.
            .or_as_last_resort(appearance.glyph(Glyph::Failed))
    }

    /// The longest form of the wording that fits in the Agent column beside `used_columns`, or else the shortest.
    /// `None` if the call has no wording.
    fn longest_fitting_wording(&self, agent: AgentId, call: ModelCall, used_columns: usize) -> Option<String> {
        let room = usize::from(self.columns.agent_text().width).saturating_sub(used_columns);
        let forms = self.quoted_wording_forms(agent, call);
        first_fitting(&forms, room).or(forms.last()).cloned()
    }
}
