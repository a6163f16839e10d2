//! The two rows in which a simulated model writes a call.
//!
//! ```text
//! │ model writes a call with       │   the heading
//! │ description: "March invoice"   │   the wording: the part of the call that the model can change
//! │ …                              │
//! │ model retries in other words   │
//! │ description: "Bill for March"  │
//! ```
//!
//! The [`wording`] normally comes from the run's arguments. A lesson page can instead *script* the text of each
//! attempt. A scripted text is either a *whole call*, such as `pay(acme)`, or one argument, such as `memo: "May"`.
//!
//! Each row has alternative texts, or *forms*, of which the longest that fits is drawn.

mod arguments;
mod call_text;
mod one_row;
mod timeout;
mod wording;

use arguments::ChangeableArgument;
pub(super) use call_text::split_call;
use call_text::{ArgumentText, tool_if_whole_call};
use retryscope_core::model::{AgentId, Text};
use retryscope_core::trace::Trace;

use super::Stage;
use super::calls::FIELDS_MAX;
use super::diagram::ModelCall;
use super::label::{FieldRank, Label, padded_forms};
use crate::theme::{Glyph, StyleRole};

const MODEL: &str = "model";
/// The narrowest Agent column that shows `≠` before a changed wording.
const DIFFERS_SIGN_WIDTH_MIN: u16 = 33;
/// The original wording has the colour in which a run's first key is drawn.
const ORIGINAL_ROLE: StyleRole = StyleRole::IDEMPOTENCY_KEY;
/// A changed wording has the colour in which a second key is drawn.
const CHANGED_ROLE: StyleRole = StyleRole::Title;

/// Whether an agent's model can change any argument in this run, by rewording or by drift.
pub(super) fn changes_arguments(trace: &Trace, agent: AgentId) -> bool {
    arguments::changed_values(trace, agent).next().is_some()
}

impl Stage<'_> {
    /// The row above a call's wording, such as `model retries in other words`.
    pub(super) fn call_heading_label(&self, label: Label, agent: AgentId, call: ModelCall) -> Label {
        let forms = if call.attempt == 1 { self.first_call_verbs(agent, call) } else { self.retry_verbs(agent, call) };
        let label = label.with_required(StyleRole::Title, [MODEL]);
        label.with_optional(FieldRank::High, StyleRole::Text, forms.iter().copied())
    }

    fn first_call_verbs(&self, agent: AgentId, call: ModelCall) -> &'static [&'static str] {
        let shows_whole_call = self.scripted_text(agent, call).is_some_and(|text| tool_if_whole_call(text).is_some());
        if shows_whole_call {
            &["writes the call", "writes"]
        } else if self.model_changed_wording(agent, call) {
            // A second agent on the same operation can start with other words.
            &["writes it in other words", "rewords"]
        } else {
            &["writes a call with", "writes"]
        }
    }

    /// Only free text, such as a description, is "reworded". Another amount is "a change".
    fn retry_verbs(&self, agent: AgentId, call: ModelCall) -> &'static [&'static str] {
        if !self.model_changed_wording(agent, call) {
            &["retries"]
        } else if self.is_wording_free_text(agent, call) {
            &["retries in other words", "rewords"]
        } else {
            &["retries with a change", "changes"]
        }
    }

    /// The row below a call's heading.
    ///
    /// A shortened value still shows what the model changed. If "will arrive on Monday" becomes "will arrive on
    /// Tuesday", the retry's row may say "…Tuesday". The Monday text is then called the *contrasting value*.
    pub(super) fn wording_label(&self, agent: AgentId, call: ModelCall) -> Label {
        let is_changed = self.model_changed_wording(agent, call);
        let role = wording_role(is_changed);
        if let Some(text) = self.scripted_text(agent, call) {
            // The lesson's own text: `pay(acme)` or `memo: "May"`
            let forms = match tool_if_whole_call(text) {
                Some(tool) => self.whole_call_forms(tool, text, call.attempt),
                None => {
                    ArgumentText::parse(text).forms(self.scene.appearance, self.contrasting_scripted_value(agent, text))
                }
            };
            self.label_with_differs_sign_if(is_changed).with_required(role, forms)
        } else if self.compares_calls() {
            // A lesson page that compares the calls highlights the bare value: `"March invoice"`
            self.with_solid_background(self.empty_label(), role, &self.quoted_wording_forms(agent, call))
        } else {
            // The usual case: `description: "March invoice"`
            self.with_changeable_arguments(self.label_with_differs_sign_if(is_changed), role, agent, call)
        }
    }

    /// Lists the arguments with their names. The first is always drawn, and the others if they fit.
    fn with_changeable_arguments(&self, mut label: Label, role: StyleRole, agent: AgentId, call: ModelCall) -> Label {
        let arguments = arguments::changeable_arguments(self.scene.trace, agent, call.args).take(FIELDS_MAX);
        for (index, ChangeableArgument { name, value, contrasting_value, .. }) in arguments.enumerate() {
            let forms = match &value {
                Some(value) => {
                    ArgumentText { name: Some(&name), value }.forms(self.scene.appearance, contrasting_value.as_deref())
                }
                // The model adds this argument only in a later call.
                None => vec![format!("no {name} yet"), format!("no {name}")],
            };
            label = if index == 0 {
                label.with_required(role, forms)
            } else {
                label.with_optional(FieldRank::High, role, forms)
            };
        }
        label
    }

    /// A label that starts with `≠` if the wording has changed and the column is wide enough. Otherwise it is empty.
    fn label_with_differs_sign_if(&self, is_changed: bool) -> Label {
        if is_changed && self.columns.agent_text().width >= DIFFERS_SIGN_WIDTH_MIN {
            self.empty_label().with_required(StyleRole::Title, [self.scene.appearance.glyph(Glyph::Differs)])
        } else {
            self.empty_label()
        }
    }

    /// The forms of a whole scripted call, such as `pay(acme)` and `pay(…)`.
    ///
    /// The first call wraps before a named argument, if it has one after a comma. A retry never wraps, because the
    /// diagram reserves a second row only for the first call.
    ///
    /// ```text
    /// model writes the call
    /// pay(acme,                <- returned by this function
    ///  memo: "May")            <- returned by `rest_of_call_label`
    /// ```
    fn whole_call_forms(&self, tool: &str, text: &Text, attempt: u32) -> Vec<String> {
        let ellipsis = self.scene.appearance.glyph(Glyph::Ellipsis);
        if attempt == 1
            && let Some((before_wrap, _)) = split_call(text)
        {
            vec![format!("{before_wrap},"), format!("{tool}({ellipsis},")]
        } else {
            vec![text.to_string(), format!("{tool}({ellipsis})")]
        }
    }

    /// The wrapped end of the first scripted call, such as `memo: "May")`. `None` if that call does not wrap.
    pub(super) fn rest_of_call_label(&self, agent: AgentId) -> Option<Label> {
        let (_, after_wrap) = split_call(self.script(agent).first()?)?;
        let forms = ArgumentText::parse(after_wrap).forms(self.scene.appearance, None);
        Some(self.empty_label().with_required(ORIGINAL_ROLE, forms.iter().map(|form| format!(" {form})"))))
    }

    /// Appends the wording on a solid background, which is also how keys are drawn.
    fn with_solid_background(&self, label: Label, role: StyleRole, forms: &[String]) -> Label {
        label.with_styled(FieldRank::Required, self.scene.appearance.filled(role), padded_forms(forms))
    }
}

const fn wording_role(is_changed: bool) -> StyleRole {
    if is_changed { CHANGED_ROLE } else { ORIGINAL_ROLE }
}
