//! The fields `keyLifetime` and `material`, which only a pinned key has.
//!
//! The schema offers both fields for every strategy, so this module corrects the editor's rows and its
//! [document](super::document).

use retryscope_core::model::Scenario;
use retryscope_core::model::spec::RunSpec;
use serde_json::{Value, json};

use super::form::{Row, RowKind, yes_or_no};

const PINNED_KEY_FIELDS: [&str; 2] = ["keyLifetime", "material"];

/// Keeps these two fields valid after an edit. A key that has just become pinned gets suggested material arguments,
/// and a key that is not pinned loses both fields. `before` is the run before the edit.
pub(super) fn update_after_edit(document: &mut Value, before: &RunSpec) {
    let strategy = &mut document["strategy"];
    let was_pinned = before.key_source().pin_options().is_some();
    if strategy["key"] == "pinned" && !was_pinned {
        // Pin the key in a copy of the old run, only to learn the suggested material arguments, such as `amountCents`.
        let pinned = before.edited(Scenario::pin_key);
        strategy["material"] = json!(pinned.key_source().pin_options().and_then(|pin| pin.material.as_ref()));
    }

    remove_unless_pinned(strategy);
    let other_agents = document.get_mut("others").and_then(Value::as_array_mut).into_iter().flatten();
    other_agents.filter_map(|agent| agent.get_mut("strategy")).for_each(remove_unless_pinned);
}

fn remove_unless_pinned(strategy: &mut Value) {
    let Some(fields) = strategy.as_object_mut() else { return };
    if fields.get("key").is_some_and(|key| key != "pinned") {
        fields.retain(|name, _| !PINNED_KEY_FIELDS.contains(&name.as_str()));
    }
}

/// Drops the rows of both fields unless the key is pinned. Below `material`, adds a yes/no row for each argument.
pub(super) fn adjust_rows(rows: Vec<Row>, document: &Value) -> Vec<Row> {
    let mut shown = Vec::new();
    for row in rows {
        let (parent, name) = row.pointer.rsplit_once('/').unwrap_or_default();
        let is_pinned_key_field = PINNED_KEY_FIELDS.contains(&name) && parent.ends_with("/strategy");
        if !is_pinned_key_field {
            shown.push(row);
            continue;
        }
        let is_pinned = document.pointer(&format!("{parent}/key")).is_some_and(|key| key == "pinned");
        if !is_pinned {
            continue;
        }

        if name == "material" {
            let arguments = argument_rows(&row, document);
            // If the document omits `material`, every argument is material.
            let all_names = json!(arguments.iter().map(|argument| &argument.label).collect::<Vec<_>>());
            shown.push(Row { default: row.default.clone().or(Some(all_names)), ..row });
            shown.extend(arguments);
        } else {
            shown.push(row);
        }
    }
    shown
}

/// A row for each argument of the task, which says whether that argument is material.
fn argument_rows(material: &Row, document: &Value) -> Vec<Row> {
    let listed = material.value.as_ref().and_then(Value::as_array);
    let names = document["task"]["args"].as_object().into_iter().flat_map(|args| args.keys());
    let argument_row = |name: &String| Row {
        pointer: material.pointer.clone(),
        label: name.clone(),
        depth: material.depth + 1,
        value: Some(listed.is_none_or(|listed| listed.iter().any(|item| item == name)).into()),
        accepts: yes_or_no(),
        kind: RowKind::Member(name.clone()),
        ..Row::default()
    };
    names.map(argument_row).collect()
}
