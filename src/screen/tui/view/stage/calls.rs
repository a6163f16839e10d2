//! The row of a tool call: the model's words, or the arguments that a real client sent.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::Stage;
use super::label::{Label, abbreviations};
use crate::model::task::Args;
use crate::model::{AgentId, ArgsId, Effect, Text};
use crate::tui::theme::{Appearance, Glyph, StyleRole};

/// The width from which the model's words line up with those of the harness.
const ALIGNED_FROM: u16 = 30;
/// The most arguments that a row lists.
const FIELDS_MAX: usize = 4;

impl Stage<'_> {
    pub(super) fn call_label(
        &self,
        label: Label,
        agent: AgentId,
        attempt: u32,
        args: ArgsId,
        previous: Option<ArgsId>,
    ) -> Label {
        let trace = self.scene.trace;
        let appearance = self.scene.appearance;
        let args = trace.args(args);
        if trace.observed().is_some() {
            let Some(previous) = previous else {
                let (tool, _) = trace.tool_call_of(agent);
                // MCP clients put the server's name before the tool's.
                let own_name = tool.rsplit_once("__").map(|(_, name)| name.to_owned());
                return label.with(
                    StyleRole::Text,
                    [tool.clone()].into_iter().chain(abbreviations(appearance, &own_name.unwrap_or(tool))),
                );
            };
            let label = label.with(StyleRole::Title, self.with_glyph(Glyph::Differs, ["changes"]));
            return changes(trace.args(previous), args).iter().fold(label, |label, change| {
                label.with_optional(1, StyleRole::Title, abbreviations(appearance, &change.name))
            });
        }
        let label =
            label.with(StyleRole::Title, [if self.columns.agent.width >= ALIGNED_FROM { "model  " } else { "model" }]);
        // If the words do not fit, the row still says whether they are new.
        let or_verb = |mut forms: Vec<String>, is_reworded| {
            forms.push(if is_reworded { "rewords" } else { "writes" }.to_owned());
            forms
        };
        let script = &self.scene.staging.model;
        let scripted = script.get(attempt as usize - 1).filter(|_| agent.index() == 0);
        if let Some(words) = scripted {
            let other = script.iter().find(|other| *other != words);
            let forms = match words.split_once('(').filter(|(tool, _)| !tool.contains([' ', '"'])) {
                // A call's arguments are dropped together.
                Some((tool, _)) => vec![
                    words.to_string(),
                    format!("{tool}({})", appearance.glyph(Glyph::Ellipsis)),
                    "calls".to_owned(),
                ],
                None => or_verb(distinct(appearance, words, other.map(Text::as_str)), *words != script[0]),
            };
            return label.with_optional(1, StyleRole::Text, forms);
        }
        // Of the arguments, only those that the model rewords are of interest.
        let Some(drift) = &trace.strategy_of(agent).drift else { return label };
        let original = &trace.task_of(agent).args;
        let reworded = drift.args.iter().filter_map(|(name, changed)| {
            let value = args.map().get(name)?;
            let other = if value == changed { original.map().get(name) } else { Some(changed) };
            let other_text = other.map(|other| quoted(name, &near_difference(other, Some(value))));
            Some(distinct(appearance, &quoted(name, &near_difference(value, other)), other_text.as_deref()))
        });
        let mut reworded = reworded.take(FIELDS_MAX);
        let first = reworded.next().unwrap_or_else(|| vec!["writes the call".to_owned()]);
        let label = label.with_optional(1, StyleRole::Text, or_verb(first, previous.is_some()));
        reworded.fold(label, |label, forms| label.with_optional(2, StyleRole::Text, forms))
    }

    /// The displayed arguments of a first call, or the new values of those that changed.
    pub(super) fn arguments_label(&self, agent: AgentId, args: ArgsId, previous: Option<ArgsId>) -> Label {
        let trace = self.scene.trace;
        let appearance = self.scene.appearance;
        let args = trace.args(args);
        let values: Vec<Vec<String>> = match previous {
            Some(previous) => changes(trace.args(previous), args)
                .iter()
                .map(|change| distinct(appearance, change.new.as_deref().unwrap_or("left out"), change.old.as_deref()))
                .collect(),
            None => {
                trace.task_of(agent).effect().shown(args).iter().map(|value| abbreviations(appearance, value)).collect()
            }
        };
        values.into_iter().fold(self.label(), |label, forms| label.with_optional(1, StyleRole::Text, forms))
    }
}

/// An argument that differs between two calls. A value is `None` in a call that lacks the argument.
struct Change {
    name: String,
    old: Option<String>,
    new: Option<String>,
}

fn changes(previous: &Args, args: &Args) -> Vec<Change> {
    let [old, new] = [previous, args].map(flattened);
    let names: BTreeSet<&String> = old.keys().chain(new.keys()).collect();
    let changed = names.into_iter().filter(|name| old.get(*name) != new.get(*name)).take(FIELDS_MAX);
    changed
        .map(|name| Change { name: name.clone(), old: old.get(name).cloned(), new: new.get(name).cloned() })
        .collect()
}

/// The arguments by name, with those of an object listed one by one.
fn flattened(args: &Args) -> BTreeMap<String, String> {
    let field = |name: &str, value| (Text::new(name).to_string(), quoted(name, value));
    let mut fields = BTreeMap::new();
    for (name, value) in args.map() {
        match value {
            Value::Object(inner) if name == "arguments" => {
                fields.extend(inner.iter().map(|(name, value)| field(name, value)));
            }
            Value::Object(inner) => {
                fields.extend(inner.iter().map(|(part, value)| field(&format!("{name}.{part}"), value)));
            }
            value => fields.extend([field(name, value)]),
        }
    }
    fields
}

fn quoted(name: &str, value: &Value) -> String {
    let text = Effect::whole(name, value);
    if value.is_string() { format!("\"{text}\"") } else { text }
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

/// The forms of a text. The shortened ones start near its first difference from `other`, so that they show it.
fn distinct(appearance: Appearance, text: &str, other: Option<&str>) -> Vec<String> {
    /// A difference within this many bytes of the start is visible in every form.
    const NEAR_START: usize = 6;
    let same = text.char_indices().zip(other.unwrap_or_default().chars()).take_while(|((_, a), b)| a == b);
    let difference = same.last().map_or(0, |((index, c), _)| index + c.len_utf8());
    let mut forms = abbreviations(appearance, text);
    if difference > NEAR_START {
        let word = text[..difference].rfind(' ').filter(|space| difference - space <= NEAR_START);
        let context = text[..difference].char_indices().rev().nth(2).map_or(0, |(index, _)| index);
        let tail = format!("{}{}", appearance.glyph(Glyph::Ellipsis), &text[word.map_or(context, |space| space + 1)..]);
        forms.retain(|form| form == text);
        forms.extend(abbreviations(appearance, &tail));
    }
    forms
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn texts_that_differ_late_still_differ_when_shortened() {
        let first = "\"Your order has shipped and will arrive on Monday\"";
        let second = "\"Your order has shipped and will arrive on Tuesday\"";
        let shortest = |text, other| distinct(Appearance::default(), text, Some(other)).pop().unwrap();
        assert_eq!([shortest(first, second), shortest(second, first)], ["…Monday\"", "…Tuesday\""]);
    }
}
