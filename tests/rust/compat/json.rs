//! Compares current JSON with a release's. Fields may be added and sentences reworded.

use serde_json::Value;

/// The paths at which `current` has lost or changed something that `released` had.
pub(crate) fn differences(path: &str, released: &Value, current: &Value) -> Vec<String> {
    match (released, current) {
        (Value::String(placeholder), _) if placeholder == "<any>" => Vec::new(),
        (Value::String(placeholder), Value::String(_)) if placeholder == "<text>" => Vec::new(),
        (Value::Object(released), Value::Object(current)) => released
            .iter()
            .flat_map(|(name, field)| match current.get(name) {
                Some(current) => differences(&format!("{path}.{name}"), field, current),
                None => vec![format!("{path}.{name}: removed")],
            })
            .collect(),
        (Value::Array(released), Value::Array(current)) if released.len() == current.len() => {
            (0..released.len()).flat_map(|n| differences(&format!("{path}[{n}]"), &released[n], &current[n])).collect()
        }
        _ if released == current => Vec::new(),
        _ => vec![format!("{path}: was {released}, is {current}")],
    }
}

#[test]
fn only_additions_and_rewording_are_accepted() {
    use serde_json::json;
    let released = json!({"verdict": "duplicate", "why": "<text>", "times": [1, 2], "report": null});
    let reworded = json!({"verdict": "duplicate", "why": "new words", "times": [1, 2], "report": null, "added": 1});
    assert_eq!(differences("", &released, &reworded), [""; 0]);
    let broken = json!({"verdict": "missing", "why": null, "times": [1]});
    assert_eq!(differences("", &released, &broken).len(), 4);
}
