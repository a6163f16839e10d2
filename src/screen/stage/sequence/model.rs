//! The rows of a simulated model: what it writes, the error that it reads, and how it words its retry.
//!
//! ```text
//! │ model writes a call with       │   `call_heading_label`
//! │ description: "March invoice"   │   `wording_label`
//! │ harness sends it  key a02f     ├── request 1 ──▶
//! │ model reads "Error: timed out" │   `timeout_error_label`
//! │ model retries in other words   │
//! │ description: "Bill for March"  │
//! ```
//!
//! A call's *wording* is the part that the model can change, here the description. It normally comes from the run's
//! arguments. A lesson page can instead supply a *script*, with one text for each attempt. That text is either one
//! argument, `memo: "May"`, or a whole call, `pay(acme)`.
//!
//! Each row is a [`Label`], which is built from required and optional parts. A part has several *forms*, of which the
//! longest that fits is drawn. For example, `retries in other words` shrinks to `rewords`. If room is short, optional
//! parts are dropped, starting with the lowest [`FieldRank`].
//!
//! A stage that also draws a pinned key's record puts a call in one row instead of two: `model writes "March invoice"`.
//! If the harness resends its record in place of a reworded call, that row reads `model "Bill for March" ignored`.

mod arguments;
mod call_text;

use arguments::ChangeableArgument;
pub(super) use call_text::split_call;
use call_text::{ArgumentText, tool_if_whole_call};
use ratatui::style::Modifier;
use retryscope_core::internal::spec::{HasSpec as _, changes_only_prose};
use retryscope_core::model::{AgentId, Text};
use retryscope_core::trace::Trace;

use super::Stage;
use super::calls::FIELDS_MAX;
use super::diagram::ModelCall;
use super::difference::forms_showing_difference;
use super::label::{FieldRank, Label, padded_forms};
use crate::theme::{Glyph, StyleRole};
use crate::widgets::lines::first_fitting;

/// The error that the model reads after a timeout, longest first.
const TIMEOUT_ERRORS: [&str; 2] = ["reads \"Error: request timed out\"", "reads \"Error: timed out\""];
const REWORDING_VERBS: [&str; 2] = ["rewords it as", "writes"];
const MODEL: &str = "model";
const IGNORED: &str = "ignored";
/// The narrowest Agent column that shows `≠` before a changed wording.
const DIFFERS_SIGN_WIDTH_MIN: u16 = 33;
/// The colours of the original wording and of a changed one. Each matches the key that is made from that wording.
const ORIGINAL_ROLE: StyleRole = StyleRole::IDEMPOTENCY_KEY;
const CHANGED_ROLE: StyleRole = StyleRole::Title;

/// Whether an agent's model can depart from the original arguments of its operation.
pub(super) fn changes_arguments(trace: &Trace, agent: AgentId) -> bool {
    arguments::changed_values(trace, agent).next().is_some()
}

impl Stage<'_> {
    // ── The usual layout: a heading, and the wording below it ──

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
        } else if self.differs_from_original(agent, call) {
            // A second agent on the same operation can start with other words.
            &["writes it in other words", "rewords"]
        } else {
            &["writes a call with", "writes"]
        }
    }

    fn retry_verbs(&self, agent: AgentId, call: ModelCall) -> &'static [&'static str] {
        if !self.differs_from_original(agent, call) {
            &["retries"]
        } else if self.is_wording_free_text(agent, call) {
            &["retries in other words", "rewords"]
        } else {
            &["retries with a change", "changes"]
        }
    }

    /// The row below a call's heading.
    ///
    /// If a value must be shortened, it keeps the part that differs from its *contrasting value*, which is the same
    /// argument in the other call. For example, "March invoice" and "Bill for March" contrast with each other.
    pub(super) fn wording_label(&self, agent: AgentId, call: ModelCall) -> Label {
        let is_changed = self.differs_from_original(agent, call);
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
        } else if self.compares_keys_or_arguments() {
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
    /// The first attempt's text wraps onto a further row if `split_call` finds a named argument after a comma:
    ///
    /// ```text
    /// model writes the call
    /// pay(acme,                this function
    ///  memo: "May")            `rest_of_call_label`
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

    // ── The one-row layout, for a stage that also draws a pinned key's record ──

    /// A call's heading and wording in one row: `model writes "March invoice"`.
    ///
    /// If room is short, `writes` is dropped first, and then the wording is shortened.
    pub(super) fn one_row_call_label(&self, agent: AgentId, call: ModelCall) -> Label {
        let label = self.label_with_agent_name(agent).with_required(StyleRole::Title, [MODEL]);
        let columns_before_wording = label.required_columns() + " ".len();
        let wording: Option<String> = self.longest_fitting_wording(agent, call, columns_before_wording);

        let is_changed = self.differs_from_original(agent, call);
        let verbs: &[&str] = if is_changed { &REWORDING_VERBS } else { &["writes"] };
        let label = label.with_optional(FieldRank::Medium, StyleRole::Text, verbs.iter().copied());

        // The wording is already fitted, so this list has at most one form.
        let forms = wording.as_slice();
        if self.compares_keys_or_arguments() {
            self.with_solid_background(label, wording_role(is_changed), forms)
        } else {
            label.with_required(wording_role(is_changed), forms)
        }
    }

    /// The row `model writes "Bill for March" ignored`, if the harness resends the call that it stored instead. The
    /// wording is struck out too, but not every terminal draws that.
    pub(super) fn ignored_call_label(&self, agent: AgentId, call: ModelCall) -> Label {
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

    // ── The wording as a single value, for the one-row layout and for pages that compare calls ──

    /// The forms of the wording's first value, such as `"March invoice"`.
    pub(super) fn quoted_wording_forms(&self, agent: AgentId, call: ModelCall) -> Vec<String> {
        let appearance = self.scene.appearance;
        if let Some(text) = self.scripted_text(agent, call) {
            let contrasting_value = self.contrasting_scripted_value(agent, text);
            return forms_showing_difference(appearance, ArgumentText::parse(text).value, contrasting_value);
        }

        let Some(argument) = arguments::changeable_arguments(self.scene.trace, agent, call.args).next() else {
            return Vec::new();
        };
        let ChangeableArgument { name, value, contrasting_value, needs_name } = argument;
        match &value {
            // A bare `2` would mean nothing, so it becomes `quantity: 2`.
            Some(value) if needs_name => {
                ArgumentText { name: Some(&name), value }.forms(appearance, contrasting_value.as_deref())
            }
            Some(value) => forms_showing_difference(appearance, value, contrasting_value.as_deref()),
            None => vec![format!("no {name}")],
        }
    }

    /// Appends the wording on a solid background, like that of the key which is made from it.
    fn with_solid_background(&self, label: Label, role: StyleRole, forms: &[String]) -> Label {
        label.with_styled(FieldRank::Required, self.scene.appearance.filled(role), padded_forms(forms))
    }

    // ── The error that the model reads ──

    /// `model reads "Error: timed out"`, if that fits after `label`.
    pub(super) fn timeout_error_label(&self, label: &Label) -> Option<Label> {
        let columns_before_error = label.clone().longest_line().width() + MODEL.len() + " ".len();
        let room = usize::from(self.columns.agent_text().width).saturating_sub(columns_before_error);
        let error = first_fitting(TIMEOUT_ERRORS, room)?;

        let glyph = self.scene.appearance.glyph(Glyph::TimedOut);
        let label = label.clone().with_optional(FieldRank::High, StyleRole::Unknown, [glyph]);
        Some(label.with_required(StyleRole::Title, [MODEL]).with_required(StyleRole::Unknown, [error]))
    }

    /// Whether to show the model reading this attempt's timeout. It is shown if the next call is scripted, or is the
    /// first with changed arguments. The circumstance `model-rewords` changes them from attempt 2, and a strategy's
    /// drift changes them from any attempt that it names.
    pub(super) fn shows_model_reading_timeout(&self, agent: AgentId, attempt: u32) -> bool {
        let trace = self.scene.trace;
        let strategy = trace.strategy_of(agent);
        if attempt >= strategy.max_attempts.get() {
            return false;
        }

        let next_attempt = attempt + 1;
        let is_next_scripted = self.script(agent).len() >= next_attempt as usize;
        let rewording_starts_next = next_attempt == 2 && trace.spec().rewording().is_some();
        let drift = strategy.drift.as_ref().filter(|drift| !drift.args.is_empty());
        let drift_starts_next = drift.is_some_and(|drift| drift.from_attempt.get() == next_attempt);
        is_next_scripted || rewording_starts_next || drift_starts_next
    }

    // ── The source of a wording ──

    /// Whether a call differs from the first one for its operation.
    pub(super) fn differs_from_original(&self, agent: AgentId, call: ModelCall) -> bool {
        let trace = self.scene.trace;
        match self.scripted_text(agent, call) {
            Some(text) => *text != self.script(agent)[0],
            None => *trace.args(call.args) != trace.task_of(agent).args,
        }
    }

    /// Whether a call's wording is free text such as a description, and not a value such as the amount.
    pub(super) fn is_wording_free_text(&self, agent: AgentId, call: ModelCall) -> bool {
        let trace = self.scene.trace;
        // A script and `model-rewords` always count as free text. A drift counts only if it changes nothing but prose.
        self.scripted_text(agent, call).is_some()
            || trace.spec().rewording().is_some()
            || trace.strategy_of(agent).drift.as_ref().is_some_and(changes_only_prose)
    }

    /// The lesson page's texts for an agent's calls, which are stored in `staging.model`. Only the first agent has any.
    fn script(&self, agent: AgentId) -> &[Text] {
        if agent.index() == 0 { &self.scene.staging.model } else { &[] }
    }

    fn scripted_text(&self, agent: AgentId, call: ModelCall) -> Option<&Text> {
        self.script(agent).get(call.attempt as usize - 1)
    }

    /// The value in the first scripted text that differs from `text`, such as `"June"` for `memo: "May"`.
    fn contrasting_scripted_value(&self, agent: AgentId, text: &Text) -> Option<&str> {
        let other = self.script(agent).iter().find(|other| *other != text)?;
        Some(ArgumentText::parse(other).value)
    }
}

const fn wording_role(is_changed: bool) -> StyleRole {
    if is_changed { CHANGED_ROLE } else { ORIGINAL_ROLE }
}
