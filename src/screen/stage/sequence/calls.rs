//! The rows of a real client's tool call: its tool, and the arguments that it sent.
//!
//! A call takes two rows. For a retry, `previous` holds the last call's arguments, and the rows show only what changed:
//!
//! | Row | First call | Retry |
//! |---|---|---|
//! | [`Stage::client_call_label`] | `create_charge` | `≠ changes description` |
//! | [`Stage::client_arguments_label`] | `acme $49.00` | `"Invoice for March"` |
//!
//! Each text is a [`Label`], which defines *forms* and *ranks*.

use std::collections::{BTreeMap, BTreeSet};

use retryscope_core::model::currency::Currency;
use retryscope_core::model::effect::argument::DisplayedArgument;
use retryscope_core::model::task::Args;
use retryscope_core::model::{AgentId, ArgsId, Effect, Text};
use serde_json::Value;

use super::Stage;
use super::label::{FieldRank, Label, abbreviations, argument_forms, forms_showing_difference};
use crate::theme::{Glyph, StyleRole};

/// The most arguments that a row lists.
pub(super) const FIELDS_MAX: usize = 4;

impl Stage<'_> {
    /// Appends the tool of a first call, or the names of the changed arguments. `label` holds the agent's name, if any.
    pub(super) fn client_call_label(
        &self,
        label: Label,
        agent: AgentId,
        args: ArgsId,
        previous: Option<ArgsId>,
    ) -> Label {
        let trace = self.scene.trace;
        let appearance = self.scene.appearance;
        let Some(previous) = previous else {
            let (tool, _) = trace.tool_call_of(agent);
            // MCP clients put the server's name before the tool's, as in `billing__create_charge`.
            let without_server = tool.rsplit_once("__").map_or(tool.as_str(), |(_server, name)| name);
            let short_forms = abbreviations(appearance, without_server);
            let forms = [tool].into_iter().chain(short_forms);
            return label.with_required(StyleRole::Text, forms);
        };
        let mut label = label.with_required(StyleRole::Title, self.forms_with_glyph(Glyph::Differs, ["changes"]));
        for change in changed_arguments(trace.args(previous), trace.args(args)) {
            label = label.with_optional(FieldRank::High, StyleRole::Title, abbreviations(appearance, &change.name));
        }
        label
    }

    /// The displayed arguments of a first call, or the new values of those that changed.
    pub(super) fn client_arguments_label(&self, agent: AgentId, args: ArgsId, previous: Option<ArgsId>) -> Label {
        let trace = self.scene.trace;
        let appearance = self.scene.appearance;
        let args = trace.args(args);

        let mut label = self.empty_label();
        if let Some(previous) = previous {
            for change in changed_arguments(trace.args(previous), args) {
                let new_value = change.new.as_deref().unwrap_or("left out");
                let forms = forms_showing_difference(appearance, new_value, change.old.as_deref());
                label = label.with_optional(FieldRank::High, StyleRole::Text, forms);
            }
        } else {
            for argument in DisplayedArgument::all_for(trace.task_of(agent).effect(), args) {
                label = label.with_optional(FieldRank::High, StyleRole::Text, argument_forms(appearance, &argument));
            }
        }
        label
    }
}

/// An argument that differs between two calls. A value is `None` in a call that lacks the argument.
struct ChangedArgument {
    name: String,
    old: Option<String>,
    new: Option<String>,
}

fn changed_arguments(previous: &Args, args: &Args) -> Vec<ChangedArgument> {
    let [old, new] = [previous, args].map(flattened_arguments);
    let names: BTreeSet<&String> = old.keys().chain(new.keys()).collect();
    let changed = names.into_iter().filter(|name| old.get(*name) != new.get(*name)).take(FIELDS_MAX);
    changed
        .map(|name| ChangedArgument { name: name.clone(), old: old.get(name).cloned(), new: new.get(name).cloned() })
        .collect()
}

/// The arguments by name. The fields of an object are listed one by one, so `{"card": {"id": 7}}` gives `card.id`. An
/// MCP call wraps its own arguments in an object called `arguments`, whose fields get no prefix.
fn flattened_arguments(args: &Args) -> BTreeMap<String, String> {
    let field = |name: &str, value| (Text::new(name).to_string(), value_text(name, value, args));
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

/// A value as the stage shows it: `"March invoice"`, `true`, or an amount in the currency of `call`, such as `$49.00`.
pub(super) fn value_text(name: &str, value: &Value, call: &Args) -> String {
    if let Some(amount) = value.as_u64()
        && name == "amountCents"
    {
        return Currency::of_call(call).format(amount);
    }
    // `Effect::whole` formats a value and escapes its hidden characters. It needs the name only to recognise an amount.
    let untruncated_text = Effect::whole(name, value);
    if value.is_string() { format!("\"{untruncated_text}\"") } else { untruncated_text }
}
