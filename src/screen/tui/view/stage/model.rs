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
//! The words come from the scene's *script*, which has one text for each attempt, or else from the strategy's
//! `drift`.

use serde_json::Value;

use super::Stage;
use super::calls::{FIELDS_MAX, distinct, quoted};
use super::label::{Label, Rank};
use crate::model::text::width;
use crate::model::{AgentId, ArgsId, Text};
use crate::tui::key_kind::rewords;
use crate::tui::theme::{Appearance, Glyph, StyleRole};

/// The error that the model reads after a timeout, longest first.
const TIMEOUT_ERRORS: [&str; 2] = ["reads \"Error: request timed out\"", "reads \"Error: timed out\""];
const MODEL: &str = "model";
/// The width of the Agent column's text from which changed words get a mark.
const MARKED_FROM: u16 = 33;

impl Stage<'_> {
    /// The scene's script, which is about the first agent.
    pub(super) fn script(&self, agent: AgentId) -> &[Text] {
        if agent.index() == 0 { &self.scene.staging.model } else { &[] }
    }

    /// Whether the model writes the attempt after this one, so that it is the one to read a timeout.
    pub(super) fn model_retries_after(&self, agent: AgentId, attempt: u32) -> bool {
        let strategy = self.scene.trace.strategy_of(agent);
        let drifts_next = strategy.drift.as_ref().is_some_and(|drift| drift.from_attempt.get() == attempt + 1);
        let is_retried = attempt < strategy.max_attempts.get();
        is_retried && (self.script(agent).len() > attempt as usize || (drifts_next && rewords(strategy)))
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
    pub(super) fn model_label(&self, label: Label, agent: AgentId, attempt: u32) -> Label {
        let script = self.script(agent);
        let words = script.get(attempt as usize - 1);
        let forms: &[&str] = match words {
            Some(words) if attempt == 1 && tool_of(words).is_some() => &["writes the call", "writes"],
            _ if attempt == 1 => &["writes a call with", "writes"],
            Some(words) if *words == script[0] => &["retries"],
            Some(_) => &["retries in other words", "rewords"],
            None => &["retries with a change", "changes"],
        };
        label.with(StyleRole::Title, [MODEL]).with_optional(Rank::High, StyleRole::Text, forms.iter().copied())
    }

    /// Whether the script has other words for this attempt than for the first.
    pub(super) fn is_reworded(&self, agent: AgentId, attempt: u32) -> bool {
        let script = self.script(agent);
        script.get(attempt as usize - 1).is_some_and(|words| *words != script[0])
    }

    /// The forms of the script's words for an attempt, without the name of their argument.
    pub(super) fn scripted_value(&self, agent: AgentId, attempt: u32) -> Vec<String> {
        let script = self.script(agent);
        let Some(words) = script.get(attempt as usize - 1) else { return Vec::new() };
        let other = script.iter().find(|other| *other != words).map(|other| name_and_value(other).1);
        distinct(self.scene.appearance, name_and_value(words).1, other)
    }

    /// The model's call in one row, such as `model writes "March invoice"`. The verb gives way to the words.
    pub(super) fn written_label(&self, agent: AgentId, attempt: u32) -> Label {
        let label = self.label_of(agent).with(StyleRole::Title, [MODEL]);
        let room = usize::from(self.columns.agent_text().width).saturating_sub(label.required_columns() + 1);
        let forms = self.scripted_value(agent, attempt);
        let words = forms.iter().find(|form| width(form) <= room).or(forms.last());
        let is_reworded = self.is_reworded(agent, attempt);
        let verbs: &[&str] = if is_reworded { &["rewords it as", "writes"] } else { &["writes"] };
        label.with_optional(Rank::High, StyleRole::Text, verbs.iter().copied()).with(role(is_reworded), words)
    }

    pub(super) fn wording_label(&self, agent: AgentId, attempt: u32, args: ArgsId) -> Label {
        let trace = self.scene.trace;
        let appearance = self.scene.appearance;
        let script = self.script(agent);
        if let Some(words) = script.get(attempt as usize - 1) {
            let other = script.iter().find(|other| *other != words).map(|other| name_and_value(other).1);
            let forms = match tool_of(words) {
                // A call's arguments are dropped together.
                Some(tool) => vec![words.to_string(), format!("{tool}({})", appearance.glyph(Glyph::Ellipsis))],
                None => argument_forms(appearance, name_and_value(words), other),
            };
            return self.wording_start(*words != script[0]).with(role(*words != script[0]), forms);
        }
        // Of the arguments, only those that the model changes are of interest.
        let original = &trace.task_of(agent).args;
        let drift = trace.strategy_of(agent).drift.iter().flat_map(|drift| &drift.args);
        let changed = drift.map(|(name, changed)| {
            let value = trace.args(args).map().get(name);
            let other = if value == Some(changed) { original.map().get(name) } else { Some(changed) };
            // An amount is shown as money, and no longer in cents.
            let title = Text::new(if name == "amountCents" { "amount" } else { name });
            let Some(value) = value else { return vec![format!("no {title} yet"), format!("no {title}")] };
            let own_text = quoted(name, &near_difference(value, other), trace.args(args));
            let other_text = other.map(|other| quoted(name, &near_difference(other, Some(value)), original));
            argument_forms(appearance, (Some(&title), &own_text), other_text.as_deref())
        });
        let ranks = std::iter::once(Rank::Required).chain(std::iter::repeat(Rank::High));
        let fields = changed.take(FIELDS_MAX).zip(ranks);
        let is_changed = trace.args(args) != original;
        fields.fold(self.wording_start(is_changed), |label, (forms, rank)| {
            label.with_optional(rank, role(is_changed), forms)
        })
    }

    /// Marks words that differ from those of the first call, if that leaves them their room.
    fn wording_start(&self, is_changed: bool) -> Label {
        let is_marked = is_changed && self.columns.agent_text().width >= MARKED_FROM;
        self.label().with(StyleRole::Title, is_marked.then(|| self.scene.appearance.glyph(Glyph::Differs)))
    }
}

/// The first words have the colour of their request. Other words stand out from them.
const fn role(is_changed: bool) -> StyleRole {
    if is_changed { StyleRole::Title } else { StyleRole::Request }
}

/// The tool's name, if a scripted text is a whole call such as `create_charge(acme)`.
fn tool_of(words: &str) -> Option<&str> {
    words.split_once('(').map(|(tool, _)| tool).filter(|tool| !tool.contains([' ', '"']))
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

/// Of a long string, only the part around its first difference from `other`. No row shows more, and every frame asks.
fn near_difference(value: &Value, other: Option<&Value>) -> Value {
    /// Far more than a row holds, so a character that is cut at either end is never shown.
    const BLOCK_BYTES: usize = 512;
    let Some(text) = value.as_str() else { return value.clone() };
    let other = other.and_then(Value::as_str).unwrap_or_default();
    let blocks = text.as_bytes().chunks(BLOCK_BYTES).zip(other.as_bytes().chunks(BLOCK_BYTES));
    let start = blocks.take_while(|(own, other)| own == other).count().saturating_sub(2) * BLOCK_BYTES;
    String::from_utf8_lossy(&text.as_bytes()[start..text.len().min(start + 4 * BLOCK_BYTES)]).into()
}
