//! The JSON Schema and the reader accept the same files.

use std::collections::{BTreeMap, HashMap};
use std::mem::discriminant;
use std::sync::Mutex;

use regex_lite::Regex;
use retryscope::model::spec::RunSpec;
use retryscope::model::{Scenario, gallery};
use serde_json::{Value, json};

use crate::support::effort;

/// Error fragments for cross-field rules, which a schema cannot express.
const CROSS_FIELD_RULES: [&str; 12] = [
    "the name of an argument of the task",
    "allowed: each circumstance once",
    "without new words",
    "found two entries for",
    "allowed: until later than from",
    "and not longer than \"to\"",
    "strategy.drift.args",
    "found by-key, but",
    "before the start; allowed",
    "allowed: the same task, or another id",
    "one for each agent",
    "allowed: a task of this file",
];

/// A validator for the JSON Schema keywords that we use. It panics on any other keyword.
pub(super) fn validates(root: &Value, schema: &Value, value: &Value) -> bool {
    let Value::Object(rules) = schema else { return schema.as_bool().expect("a schema") };
    let number = |rule: &Value| rule.as_f64().expect("a number");
    let length = |rule: &Value| usize::try_from(rule.as_u64().expect("a length")).unwrap();
    let each =
        |rule: &Value| rule.as_array().expect("schemas").iter().filter(|one| validates(root, one, value)).count();
    rules.iter().all(|(word, rule)| match (word.as_str(), value) {
        ("$ref", _) => {
            let place = rule.as_str().unwrap().strip_prefix('#').unwrap();
            validates(root, root.pointer(place).unwrap_or_else(|| panic!("{place}")), value)
        }
        ("type", _) => match rule.as_str().expect("one type") {
            "object" => value.is_object(),
            "array" => value.is_array(),
            "string" => value.is_string(),
            "boolean" => value.is_boolean(),
            "number" => value.is_number(),
            "integer" => value.as_f64().is_some_and(|number| number.fract() == 0.0),
            other => panic!("the type {other}"),
        },
        ("const", _) => value == rule,
        ("enum", _) => rule.as_array().unwrap().contains(value),
        ("anyOf", _) => each(rule) > 0,
        ("oneOf", _) => each(rule) == 1,
        ("minimum", Value::Number(_)) => number(value) >= number(rule),
        ("maximum", Value::Number(_)) => number(value) <= number(rule),
        ("minLength", Value::String(text)) => text.chars().count() >= length(rule),
        ("maxLength", Value::String(text)) => text.chars().count() <= length(rule),
        ("pattern", Value::String(text)) => matches(rule.as_str().unwrap(), text),
        ("minItems", Value::Array(items)) => items.len() >= length(rule),
        ("maxItems", Value::Array(items)) => items.len() <= length(rule),
        ("items", Value::Array(items)) => items.iter().all(|item| validates(root, rule, item)),
        ("required", Value::Object(map)) => {
            rule.as_array().unwrap().iter().all(|name| map.contains_key(name.as_str().unwrap()))
        }
        ("properties", Value::Object(map)) => rule
            .as_object()
            .unwrap()
            .iter()
            .all(|(name, rule)| map.get(name).is_none_or(|value| validates(root, rule, value))),
        ("uniqueItems", Value::Array(items)) => {
            *rule != true || items.iter().enumerate().all(|(n, item)| !items[..n].contains(item))
        }
        ("additionalProperties", Value::Object(map)) => {
            let known = rules.get("properties").and_then(Value::as_object);
            let others = map.iter().filter(|(name, _)| known.is_none_or(|known| !known.contains_key(*name)));
            others.into_iter().all(|(_, value)| validates(root, rule, value))
        }
        (
            "$schema"
            | "$defs"
            | "$comment"
            | "title"
            | "description"
            | "enumDescriptions"
            | "patternErrorMessage"
            | "default"
            | "format"
            | "minimum"
            | "maximum"
            | "minLength"
            | "maxLength"
            | "pattern"
            | "minItems"
            | "maxItems"
            | "items"
            | "uniqueItems"
            | "required"
            | "properties"
            | "additionalProperties",
            _,
        ) => true,
        (other, _) => panic!("the schema has the word {other}, which this test does not know"),
    })
}

/// Matches a pattern, caching the compiled expression.
fn matches(pattern: &str, text: &str) -> bool {
    static MADE: Mutex<BTreeMap<String, Regex>> = Mutex::new(BTreeMap::new());
    let mut made = MADE.lock().unwrap();
    made.entry(pattern.to_owned()).or_insert_with(|| Regex::new(pattern).unwrap()).is_match(text)
}

fn schema() -> Value {
    serde_json::from_str(Scenario::SCHEMA).unwrap()
}

fn files() -> Vec<Value> {
    let shipped = gallery::FILES.into_iter().map(|(_, text)| text);
    let more = [
        include_str!("../../../assets/scenario-starter.json"),
        include_str!("../../../assets/scenario-email.json"),
        // Fields that no built-in case uses.
        r#"{"strategy": {"key": "none", "transport": {"retries": 1, "timeout": "1s", "backoff": "1s", "repeatsKey": true},
            "drift": {"fromAttempt": 2, "args": {"stamp": 2}, "keyFollows": true}, "maxAttempts": 3, "memo": "by-task",
            "crash": {"at": "3s", "resumeAfter": "10s", "key": "lost", "progress": "kept"}},
            "fault": {"name": "mine", "plan": [{"call": 1, "service": {"rate-limited": {"retryAfter": "20s"}}},
            {"call": 2, "request": {"copies": 2, "apart": "1s"}, "response": {"delay": "40s"}},
            {"call": 3, "request": {"delay": {"from": "40s", "to": "2h"}}}, {"lookup": 1, "service": {"lag": "2m"}},
            {"down": {"from": "1s", "until": "2s", "sees": "nothing"}}]},
            "contract": {"retention": "60s", "ledger": [{"customer": "acme", "amountCents": 1}]}, "seed": 7,
            "expect": {"outcome": "right", "charges": 1, "agents": ["right", "false-success"], "tasks": {"b": 1}},
            "others": [{"startsAt": "1s", "task": {"id": "b", "tool": "t", "args": {}}, "strategy": "guard"}]}"#,
        r#"{"strategy": {"key": "pinned", "keyLifetime": "20s", "material": ["customer"]}, "fault": "lost-ack",
            "others": [{"strategy": {"key": "hashed"}}], "whatIf": ["keys-ignored", {"second-worker": {"startsAt": "1s"}},
            {"agent-restarts": {"at": "3s", "resumeAfter": "5s"}}, {"model-rewords": {"retry": {"note": "again"}}}]}"#,
    ];
    shipped.chain(more).map(|text| serde_json::from_str(text).unwrap()).collect()
}

/// The JSON pointers of all nested values.
fn places(value: &Value, at: &str, all: &mut Vec<String>) {
    all.push(at.to_owned());
    match value {
        Value::Object(map) => map.iter().for_each(|(name, value)| places(value, &format!("{at}/{name}"), all)),
        Value::Array(items) => items.iter().enumerate().for_each(|(n, value)| places(value, &format!("{at}/{n}"), all)),
        _ => {}
    }
}

/// Mutations of the value at `place`: replaced, removed, repeated, or given an unknown field.
fn changed(file: &Value, place: &str) -> Vec<Value> {
    let pool = json!([
        null, true, 0, 1, -1, 2, 101, 1001, 10001, 4_294_967_296_u64, 10_000_000_001_u64, 1.5, 3.0, "", "x", "none", "retry",
        "fail", "failed", "forever", "0s", "1ms", "90s", "18h", "19h", "064801s", "8784h", "8785h", "31622400001ms", "1d",
        "-1s", "works", "lag", "lose", "deliver", [], {}, ["x"], {"delay": "1s"}, {"lag": "1s"}, {"name": "x"}, [{"call": 1}]
    ]);
    let mut all = Vec::new();
    for value in pool.as_array().unwrap() {
        let mut other = file.clone();
        *other.pointer_mut(place).unwrap() = value.clone();
        all.push(other);
    }
    let mut strange = file.clone();
    if let Some(Value::Object(map)) = strange.pointer_mut(place) {
        map.insert("nobodyKnows".to_owned(), json!(1));
        all.push(strange);
    }
    for copies in [8, 101] {
        let mut many = file.clone();
        if let Some(Value::Array(items)) = many.pointer_mut(place)
            && let Some(first) = items.first().cloned()
        {
            *items = vec![first; copies];
            all.push(many);
        }
    }
    if let Some((parent, name)) = place.rsplit_once('/') {
        let mut less = file.clone();
        if let Some(Value::Object(map)) = less.pointer_mut(parent) {
            map.remove(name);
            all.push(less);
        }
    }
    all
}

#[test]
fn schema_and_reader_agree_on_mutated_files() {
    let schema = schema();
    let mut tried = 0;
    let mut taken = 0;
    let mut wrong = Vec::new();
    // Mutate each path in at most four files (one in a quick run), ignoring array indices.
    let mut seen: HashMap<_, u32> = HashMap::new();
    for file in files() {
        assert!(validates(&schema, &schema, &file), "{file}");
        let mut all = Vec::new();
        places(&file, "", &mut all);
        for place in effort::sampled(all, 29) {
            let form = place.replace(|c: char| c.is_ascii_digit(), "");
            let times = seen.entry((form, file.pointer(&place).map(discriminant))).or_default();
            *times += 1;
            if *times > if effort::is_thorough() { 4 } else { 1 } {
                continue;
            }
            for other in changed(&file, &place) {
                let read = RunSpec::from_json(&other.to_string());
                let valid = validates(&schema, &schema, &other);
                tried += 1;
                taken += usize::from(read.is_ok());
                let error_text = read.err().map_or_default(|errors| errors.to_string());
                let unstated = |line: &str| CROSS_FIELD_RULES.iter().any(|rule| line.contains(rule));
                // The reader accepts this for older files, but editors should not offer it.
                let is_legacy_null = place.ends_with("/service") && other.pointer(&place) == Some(&Value::Null);
                if (valid || is_legacy_null) == error_text.is_empty() || (valid && error_text.lines().any(unstated)) {
                    continue;
                }
                wrong.push(format!("{place}: {:?}\n  valid: {valid}, reader: {error_text}", other.pointer(&place)));
            }
        }
    }
    wrong.sort();
    wrong.dedup();
    assert!(wrong.is_empty(), "{} of {tried}:\n{}", wrong.len(), wrong.join("\n"));
    assert!(tried > effort::either(5_000, 100) && taken > effort::either(500, 10), "{taken} of {tried} were taken");
}

#[test]
fn the_schema_lists_defaults_and_forbids_unknown_fields() {
    fn walk(schema: &Value, at: &str, open: &mut Vec<String>, silent: &mut Vec<String>) {
        match schema {
            Value::Object(rules) => {
                if let Some(Value::Object(properties)) = rules.get("properties") {
                    if rules.get("additionalProperties") != Some(&json!(false)) {
                        open.push(at.to_owned());
                    }
                    let required = rules.get("required").cloned().unwrap_or_else(|| json!([]));
                    for (name, property) in properties {
                        let is_required = required.as_array().unwrap().contains(&json!(name));
                        if !is_required && property.get("default").is_none() {
                            silent.push(format!("{at}/{name}"));
                        }
                    }
                }
                rules.iter().for_each(|(name, rule)| walk(rule, &format!("{at}/{name}"), open, silent));
            }
            Value::Array(each) => each.iter().for_each(|rule| walk(rule, at, open, silent)),
            _ => {}
        }
    }
    let mut open = Vec::new();
    let mut silent = Vec::new();
    walk(&schema(), "", &mut open, &mut silent);
    assert_eq!(open, ["/$defs/Args"], "arguments are any object");
    // Optional fields without a default.
    let absent = [
        "/$defs/Agent/strategy",
        "/$defs/Agent/task",
        "/$defs/Args/amountCents",
        "/$defs/Args/customer",
        "/$defs/Contract/source",
        "/$defs/DetailedCircumstance/oneOf/properties/model-rewords/first",
        "/$defs/Expect/charges",
        "/$defs/Strategy/crash",
        "/$defs/Strategy/drift",
        "/$defs/Strategy/material",
        "/$defs/Strategy/transport",
        "/$defs/Task/effect",
        "/$schema",
        "/about",
        "/expect",
    ];
    silent.sort();
    assert_eq!(silent, absent);
}
