//! The fields `keyLifetime` and `material`, which only a pinned key has.

use retryscope_core::internal::spec::{Parts, RunSpec};
use serde_json::{Value, json};

use super::form::{Row, RowKind, yes_or_no};

const OPTIONS: [&str; 2] = ["keyLifetime", "material"];

/// Keeps these two fields valid after an edit. A key that has just become pinned gets the recipe's material arguments,
/// and a key that is not pinned loses both fields. `before` is the run before the edit.
pub(super) fn adapt(document: &mut Value, before: &RunSpec) {
    let strategy = &mut document["strategy"];
    if strategy["key"] == "pinned" && before.key().pin().is_none() {
        let pinned = before.with(Parts::pin_key);
        strategy["material"] = json!(pinned.key().pin().and_then(|pin| pin.material.as_ref()));
    }

    remove_unless_pinned(strategy);
    let others = document.get_mut("others").and_then(Value::as_array_mut).into_iter().flatten();
    others.filter_map(|other| other.get_mut("strategy")).for_each(remove_unless_pinned);
}

fn remove_unless_pinned(strategy: &mut Value) {
    if let Some(fields) = strategy.as_object_mut().filter(|fields| fields.get("key").is_some_and(|key| key != "pinned"))
    {
        fields.retain(|name, _| !OPTIONS.contains(&name.as_str()));
    }
}

/// Drops the rows of both fields unless the key is pinned. Below `material`, adds a yes/no row for each argument.
pub(super) fn with_their_rows(rows: Vec<Row>, document: &Value) -> Vec<Row> {
    let mut shown = Vec::new();
    for row in rows {
        let (owner, name) = row.pointer.rsplit_once('/').unwrap_or_default();
        if !OPTIONS.contains(&name) || !owner.ends_with("/strategy") {
            shown.push(row);
        } else if document.pointer(&format!("{owner}/key")).is_some_and(|key| key == "pinned") {
            let members = if name == "material" { arguments(&row, document) } else { Vec::new() };
            // Without the field, every argument is material.
            let default = json!(members.iter().map(|member| &member.label).collect::<Vec<_>>());
            shown.push(Row { default: row.default.clone().or(Some(default)), ..row });
            shown.extend(members);
        }
    }
    shown
}

fn arguments(material: &Row, document: &Value) -> Vec<Row> {
    let listed = material.value.as_ref().and_then(Value::as_array);
    let names = document["task"]["args"].as_object().into_iter().flat_map(|args| args.keys());
    let member = |name: &String| Row {
        pointer: material.pointer.clone(),
        label: name.clone(),
        depth: material.depth + 1,
        value: Some(listed.is_none_or(|listed| listed.iter().any(|one| one == name)).into()),
        accepts: yes_or_no(),
        kind: RowKind::Member(name.clone()),
        ..Row::default()
    };
    names.map(member).collect()
}
