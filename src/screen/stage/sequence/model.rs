//! The rows of a simulated model: what it writes, the error that it reads, and how it words its retry.
//!
//! ```text
//! │ model writes a call with       │
//! │ description: "March invoice"   │
//! │ harness sends it  key a02f     ├── request 1 ──▶
//! │ model reads "Error: timed out" │
//! │ model retries in other words   │
//! │ description: "Bill for March"  │
//! ```
//!
//! The words come from the arguments of the call, unless the scene has a *script* with one text for each attempt.
//!
//! Two settings change the arguments of a retry: the circumstance of a *rewording*, and the *drift* of a strategy,
//! which sets other values from a given attempt on.
//!
//! Each text is a [`Label`] with several *forms*, of which the longest that fits is drawn.

use ratatui::style::Modifier;
use retryscope_core::internal::circumstance::Rewording;
use retryscope_core::internal::spec::{HasSpec as _, changes_only_prose};
use retryscope_core::model::text::width;
use retryscope_core::model::{AgentId, Text};
use retryscope_core::trace::Trace;
use serde_json::{Map, Value};

use super::Stage;
use super::calls::{FIELDS_MAX, distinct, quoted};
use super::diagram::ModelCall;
use super::label::{Label, Rank};
use crate::theme::{Appearance, Glyph, StyleRole};

/// The error that the model reads after a timeout, longest first.
const TIMEOUT_ERRORS: [&str; 2] = ["reads \"Error: request timed out\"", "reads \"Error: timed out\""];
const MODEL: &str = "model";
const IGNORED: &str = "ignored";
/// The width of the Agent column's text from which changed words get a mark.
const MARKED_FROM: u16 = 33;

/// Whether an agent's model can write other arguments than those of its task.
pub(super) fn changes_arguments(trace: &Trace, agent: AgentId) -> bool {
    changes(trace, agent).next().is_some()
}

/// The arguments that the model can change, each with its new value. A rewording comes first.
fn changes(trace: &Trace, agent: AgentId) -> impl Iterator<Item = (&String, &Value)> {
    let reworded: Option<&Map<String, Value>> = trace.spec().rewording().map(Rewording::retry);
    let drifted = trace.strategy_of(agent).drift.iter().flat_map(|drift| &drift.args);
    let others = drifted.filter(move |(name, _)| reworded.is_none_or(|reworded| !reworded.contains_key(*name)));
    reworded.into_iter().flatten().chain(others)
}

/// An argument of a call, beside its value in the model's other call.
struct Argument {
    name: Text,
    /// `None` if the call lacks it.
    value: Option<String>,
    /// The value in the other call. `None` if that call lacks it.
    other: Option<String>,
    /// Whether the value means nothing without its name, as with a bare `2`. Text and money need none.
    needs_name: bool,
}

impl Stage<'_> {
    /// The scene's script, which is about the first agent.
    fn script(&self, agent: AgentId) -> &[Text] {
        if agent.index() == 0 { &self.scene.staging.model } else { &[] }
    }

    fn scripted(&self, agent: AgentId, call: ModelCall) -> Option<&Text> {
        self.script(agent).get(call.attempt as usize - 1)
    }

    /// Whether a call's words are prose, and not some other change to its arguments.
    pub(super) fn has_words(&self, agent: AgentId, call: ModelCall) -> bool {
        let trace = self.scene.trace;
        self.scripted(agent, call).is_some()
            || trace.spec().rewording().is_some()
            || trace.strategy_of(agent).drift.as_ref().is_some_and(changes_only_prose)
    }

    /// Whether the model writes the attempt after this one, so that it is the one to read a timeout.
    pub(super) fn model_retries_after(&self, agent: AgentId, attempt: u32) -> bool {
        let trace = self.scene.trace;
        let strategy = trace.strategy_of(agent);
        let drift = strategy.drift.as_ref().filter(|drift| !drift.args.is_empty());
        let changes_next = drift.is_some_and(|drift| drift.from_attempt.get() == attempt + 1)
            || (trace.spec().rewording().is_some() && attempt == 1);
        let is_retried = attempt < strategy.max_attempts.get();
        is_retried && (self.script(agent).len() > attempt as usize || changes_next)
    }

    /// `model reads "Error: timed out"`, if that fits after `label`.
    pub(super) fn timeout_error_label(&self, label: &Label) -> Option<Label> {
        let room = usize::from(self.columns.agent_text().width).saturating_sub(label.clone().fit(u16::MAX).width());
        let error = TIMEOUT_ERRORS.into_iter().find(|error| MODEL.len() + 1 + width(error) <= room)?;
        let label =
            label.clone().with_optional(Rank::High, StyleRole::Unknown, [self.scene.appearance.glyph(Glyph::TimedOut)]);
        Some(label.with(StyleRole::Title, [MODEL]).with(StyleRole::Unknown, [error]))
    }

    /// The row above the model's words.
    pub(super) fn model_label(&self, label: Label, agent: AgentId, call: ModelCall) -> Label {
        let is_reworded = self.is_reworded(agent, call);
        let forms: &[&str] = match self.scripted(agent, call) {
            Some(words) if call.attempt == 1 && tool_of(words).is_some() => &["writes the call", "writes"],
            _ if call.attempt == 1 && is_reworded => &["writes it in other words", "rewords"],
            _ if call.attempt == 1 => &["writes a call with", "writes"],
            _ if !is_reworded => &["retries"],
            _ if self.has_words(agent, call) => &["retries in other words", "rewords"],
            _ => &["retries with a change", "changes"],
        };
        label.with(StyleRole::Title, [MODEL]).with_optional(Rank::High, StyleRole::Text, forms.iter().copied())
    }

    /// Whether a call differs from the first one for its operation.
    pub(super) fn is_reworded(&self, agent: AgentId, call: ModelCall) -> bool {
        let trace = self.scene.trace;
        match self.scripted(agent, call) {
            Some(words) => *words != self.script(agent)[0],
            None => *trace.args(call.args) != trace.task_of(agent).args,
        }
    }

    /// The arguments that the model can change, as they are in this call.
    fn arguments(&self, agent: AgentId, call: ModelCall) -> impl Iterator<Item = Argument> {
        let trace = self.scene.trace;
        let original = &trace.task_of(agent).args;
        let args = trace.args(call.args);
        changes(trace, agent).map(move |(name, changed)| {
            let value = args.map().get(name);
            let other = if value == Some(changed) { original.map().get(name) } else { Some(changed) };
            Argument {
                needs_name: !changed.is_string() && name != "amountCents",
                // An amount is shown as money, and no longer in cents.
                name: Text::new(if name == "amountCents" { "amount" } else { name }),
                value: value.map(|value| quoted(name, &near_difference(value, other), args)),
                other: other.map(|other| quoted(name, &near_difference(other, value), original)),
            }
        })
    }

    /// The forms of a call's words. Only a value that is neither text nor money has the name of its argument.
    pub(super) fn value_forms(&self, agent: AgentId, call: ModelCall) -> Vec<String> {
        let appearance = self.scene.appearance;
        if let Some(words) = self.scripted(agent, call) {
            let other = self.script(agent).iter().find(|other| *other != words).map(|other| name_and_value(other).1);
            return distinct(appearance, name_and_value(words).1, other);
        }
        match self.arguments(agent, call).next() {
            // Words and money speak for themselves, but a bare `2` does not.
            Some(Argument { name, value: Some(value), other, needs_name: true }) => {
                argument_forms(appearance, (Some(&name), &value), other.as_deref())
            }
            Some(Argument { value: Some(value), other, .. }) => distinct(appearance, &value, other.as_deref()),
            Some(Argument { name, .. }) => vec![format!("no {name}")],
            None => Vec::new(),
        }
    }

    /// The model's call in one row, such as `model writes "March invoice"`. The verb gives way to the words, which are
    /// struck out if the harness sends others. Not every terminal draws that, so a word says it too.
    pub(super) fn written_label(&self, agent: AgentId, call: ModelCall, is_replaced: bool) -> Label {
        let label = self.label_of(agent).with(StyleRole::Title, [MODEL]);
        let room = usize::from(self.columns.agent_text().width).saturating_sub(label.required_columns() + 1);
        let forms = self.value_forms(agent, call);
        let mark_columns = if is_replaced { IGNORED.len() + 1 } else { 0 };
        let words = forms.iter().find(|form| width(form) + mark_columns <= room).or(forms.last());
        let is_reworded = self.is_reworded(agent, call);
        // A phone has no room for `ignored`, without which the new words would seem to be sent. So they are left out.
        if is_replaced && self.columns.is_for_phone {
            return label.with(StyleRole::Text, ["rewords", "edits"]);
        }
        let verbs: &[&str] = if is_reworded { &["rewords it as", "writes"] } else { &["writes"] };
        let label = label.with_optional(Rank::Medium, StyleRole::Text, verbs.iter().copied());
        if !is_replaced {
            return self.with_words(label, is_reworded, words.into_iter().cloned().collect());
        }

        let appearance = self.scene.appearance;
        label
            .with_styled(Rank::Required, appearance.style(StyleRole::Title).add_modifier(Modifier::CROSSED_OUT), words)
            .with(StyleRole::Lost, [IGNORED])
            .or_as_last_resort(appearance.glyph(Glyph::Failed))
    }

    /// The named arguments that end the first scripted call.
    pub(super) fn rest_of_call_label(&self, agent: AgentId) -> Option<Label> {
        let (_, rest) = split_call(self.script(agent).first()?)?;
        let forms = argument_forms(self.scene.appearance, name_and_value(rest), None);
        Some(self.label().with(role(false), forms.iter().map(|form| format!(" {form})"))))
    }

    pub(super) fn wording_label(&self, agent: AgentId, call: ModelCall) -> Label {
        let appearance = self.scene.appearance;
        let is_changed = self.is_reworded(agent, call);
        if let Some(words) = self.scripted(agent, call) {
            let other = self.script(agent).iter().find(|other| *other != words).map(|other| name_and_value(other).1);
            let ellipsis = appearance.glyph(Glyph::Ellipsis);
            let rows = if call.attempt == 1 { split_call(words) } else { None };
            // A call's arguments are dropped together.
            let forms = match (tool_of(words), rows) {
                (Some(tool), Some((start, _))) => vec![format!("{start},"), format!("{tool}({ellipsis},")],
                (Some(tool), None) => vec![words.to_string(), format!("{tool}({ellipsis})")],
                (None, _) => argument_forms(appearance, name_and_value(words), other),
            };
            return self.wording_start(is_changed).with(role(is_changed), forms);
        }

        if self.compares_keys() {
            return self.with_words(self.label(), is_changed, self.value_forms(agent, call));
        }

        let changed = self.arguments(agent, call).map(|Argument { name, value, other, .. }| match value {
            Some(value) => argument_forms(appearance, (Some(&name), &value), other.as_deref()),
            None => vec![format!("no {name} yet"), format!("no {name}")],
        });
        let ranks = std::iter::once(Rank::Required).chain(std::iter::repeat(Rank::High));
        let fields = changed.take(FIELDS_MAX).zip(ranks);
        fields.fold(self.wording_start(is_changed), |label, (forms, rank)| {
            label.with_optional(rank, role(is_changed), forms)
        })
    }

    /// Adds the model's words. On a page about keys they are a chip, like the key that is made from them.
    fn with_words(&self, label: Label, is_changed: bool, forms: Vec<String>) -> Label {
        if !self.compares_keys() {
            return label.with(role(is_changed), forms);
        }
        let chips = forms.iter().map(|form| format!(" {form} ")).chain(forms.last().cloned());
        label.with_styled(Rank::Required, self.scene.appearance.filled(role(is_changed)), chips)
    }

    /// Marks words that differ from those of the first call, if that leaves them their room.
    fn wording_start(&self, is_changed: bool) -> Label {
        let is_marked = is_changed && self.columns.agent_text().width >= MARKED_FROM;
        self.label().with(StyleRole::Title, is_marked.then(|| self.scene.appearance.glyph(Glyph::Differs)))
    }
}

/// The first words have the colour of the first key, and other words that of the second.
const fn role(is_changed: bool) -> StyleRole {
    if is_changed { StyleRole::Title } else { StyleRole::Other }
}

/// The tool's name, if a scripted text is a whole call such as `create_charge(acme)`.
fn tool_of(words: &str) -> Option<&str> {
    words.split_once('(').map(|(tool, _)| tool).filter(|tool| !tool.contains([' ', '"']))
}

/// The two rows of a scripted call with a named argument: `pay(acme, memo: "May")` gives `pay(acme` and `memo: "May"`.
pub(super) fn split_call(words: &str) -> Option<(&str, &str)> {
    tool_of(words)?;
    let call = words.strip_suffix(')')?;
    let mut splits = call.match_indices(", ").map(|(index, comma)| (&call[..index], &call[index + comma.len()..]));
    // After an odd number of quotes, the comma is inside a string.
    splits.find(|(start, rest)| start.matches('"').count().is_multiple_of(2) && name_and_value(rest).0.is_some())
}

/// Splits a scripted text such as `description: "March invoice"`. Any other text is all value.
fn name_and_value(words: &str) -> (Option<&str>, &str) {
    match words.split_once(": ") {
        Some((name, value)) if !name.contains([' ', '"']) => (Some(name), value),
        _ => (None, words),
    }
}

/// The forms of `name: value`. The name is left out before the value is shortened, because the words are the point.
fn argument_forms(appearance: Appearance, (name, value): (Option<&str>, &str), other: Option<&str>) -> Vec<String> {
    let values = distinct(appearance, value, other);
    let named = name.zip(values.first()).map(|(name, value)| format!("{name}: {value}"));
    named.into_iter().chain(values).collect()
}

/// Of a long string, only the part around its first difference from `other`. No row can show more, and formatting the
/// whole string in every frame would be slow.
fn near_difference(value: &Value, other: Option<&Value>) -> Value {
    /// Far more than a row holds, so a character that is cut at either end is never shown.
    const BLOCK_BYTES: usize = 512;
    let Some(text) = value.as_str() else { return value.clone() };
    let other = other.and_then(Value::as_str).unwrap_or_default();
    let blocks = text.as_bytes().chunks(BLOCK_BYTES).zip(other.as_bytes().chunks(BLOCK_BYTES));
    let start = blocks.take_while(|(own, other)| own == other).count().saturating_sub(2) * BLOCK_BYTES;
    String::from_utf8_lossy(&text.as_bytes()[start..text.len().min(start + 4 * BLOCK_BYTES)]).into()
}
