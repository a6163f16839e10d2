//! Changes to the editor's [document](super), in which presets are written out with all their settings.

use std::collections::BTreeSet;

use retryscope_core::model::by_name::Preset as _;
use retryscope_core::model::spec::RunSpec;
use retryscope_core::model::{Contract, Fault, Strategy};
use serde_json::{Map, Value, json};

/// The parts of a scenario that have names of their own.
const NAMED_PARTS: [&str; 3] = ["strategy", "fault", "contract"];
const EDITED_SUFFIX: &str = "-edited";

/// The value at a JSON pointer, which is inserted as `null` if it is missing. For example, `/strategy/timeout` turns
/// `{}` into `{"strategy": {"timeout": null}}`.
///
/// Returns `None` if the path needs a list item that does not exist, or leads through a string, number or Boolean.
pub(super) fn get_or_insert<'a>(document: &'a mut Value, pointer: &str) -> Option<&'a mut Value> {
    let mut target = document;
    for segment in pointer.split('/').skip(1) {
        if target.is_null() {
            *target = Value::Object(Map::new());
        }
        target = match target {
            Value::Object(object) => object.entry(segment).or_insert(Value::Null),
            Value::Array(list) => list.get_mut(segment.parse::<usize>().ok()?)?,
            _ => return None,
        };
    }
    Some(target)
}

pub(super) fn remove(document: &mut Value, pointer: &str) {
    let (parent, last_segment) = pointer.rsplit_once('/').unwrap_or_default();
    match document.pointer_mut(parent) {
        Some(Value::Object(object)) => _ = object.remove(last_segment),
        Some(Value::Array(list)) => {
            if let Ok(index) = last_segment.parse() {
                list.remove(index);
            }
        }
        _ => {}
    }
}

/// Marks the parts that no longer match their names. For example, `naive-retry` with another timeout becomes
/// `naive-retry-edited`, and gets its name back if the timeout is restored.
///
/// `original` is the document that the editor started with, and `run` is the run before the latest edit.
pub(super) fn rename_edited_parts(document: &mut Value, original: &Value, run: &RunSpec) {
    for part in NAMED_PARTS {
        let current = &mut document[part];
        let name = current["name"].as_str().unwrap_or_default();
        let base_name = name.strip_suffix(EDITED_SUFFIX).unwrap_or(name).to_owned();
        let has_original_name = original[part]["name"] == base_name.as_str();
        let unedited =
            if has_original_name { Some(original[part].clone()) } else { preset_json(part, &base_name, run) };
        // A name that the user has made up has no settings to compare with.
        let Some(unedited) = unedited else { continue };

        // Remove the suffix first, so that only the settings can differ.
        current["name"] = base_name.as_str().into();
        if *current != unedited {
            current["name"] = (base_name + EDITED_SUFFIX).into();
        }
    }
}

/// The JSON that a preset has in this run, or `None` if no preset has that name.
fn preset_json(part: &str, name: &str, run: &RunSpec) -> Option<Value> {
    match part {
        "strategy" => {
            let preset = Strategy::named(name)?;
            // A pinned key lists its material arguments, whose names come from the run. So put the strategy and its key
            // into the run, and read the JSON back.
            Some(run.with_strategy(&preset).to_expanded_json()["strategy"].take())
        }
        "fault" => Some(json!(Fault::named(name)?)),
        // Of `NAMED_PARTS`, only "contract" remains.
        _ => Some(json!(Contract::named(name)?)),
    }
}

/// Counts the values that differ. A list item counts once, however many of its fields have changed.
pub(super) fn count_differences(before: &Value, after: &Value) -> usize {
    match (before, after) {
        (Value::Object(old_fields), Value::Object(new_fields)) => {
            let names: BTreeSet<&String> = old_fields.keys().chain(new_fields.keys()).collect();
            names.into_iter().map(|name| count_differences(&before[name], &after[name])).sum()
        }
        (Value::Array(old_items), Value::Array(new_items)) => {
            let removed = old_items.iter().filter(|item| !new_items.contains(item)).count();
            let added = new_items.iter().filter(|item| !old_items.contains(item)).count();
            // A changed item looks both removed and added, so a sum would count it twice.
            removed.max(added)
        }
        // The automatic suffix is not a change of its own.
        (Value::String(old), Value::String(new)) if *new == format!("{old}{EDITED_SUFFIX}") => 0,
        _ => usize::from(before != after),
    }
}
