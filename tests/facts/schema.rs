//! The schema says of a file what the reader says of it: of thousands of changed files, and for all of the form.

use std::collections::{BTreeMap, HashMap};
use std::mem::discriminant;
use std::sync::Mutex;

use regex_lite::Regex;
use retryscope::model::{Scenario, gallery};
use serde_json::{Value, json};

/// Rules that a schema cannot state, by what the reader says of them: what two values must be to one another.
const UNSTATED: [&str; 9] = [
    "found two plans for",
    "allowed: until later than from",
    "and not longer than \"to\"",
    "strategy.drift.args",
    "found by-key, but",
    "before the start; allowed",
    "allowed: the same task, or another id",
    "one for each agent",
    "allowed: a task of this file",
];

/// What may stand in a JSON Schema as ours is; a word that is not known here is a failure.
fn holds(root: &Value, schema: &Value, value: &Value) -> bool {
    let Value::Object(rules) = schema else { return schema.as_bool().expect("a schema") };
    let number = |rule: &Value| rule.as_f64().expect("a number");
    let length = |rule: &Value| usize::try_from(rule.as_u64().expect("a length")).unwrap();
    let each = |rule: &Value| rule.as_array().expect("schemas").iter().filter(|one| holds(root, one, value)).count();
    rules.iter().all(|(word, rule)| match (word.as_str(), value) {
        ("$ref", _) => {
            let place = rule.as_str().unwrap().strip_prefix('#').unwrap();
            holds(root, root.pointer(place).unwrap_or_else(|| panic!("{place}")), value)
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
        ("items", Value::Array(items)) => items.iter().all(|item| holds(root, rule, item)),
        ("required", Value::Object(map)) => {
            rule.as_array().unwrap().iter().all(|name| map.contains_key(name.as_str().unwrap()))
        }
        ("properties", Value::Object(map)) => rule
            .as_object()
            .unwrap()
            .iter()
            .all(|(name, rule)| map.get(name).is_none_or(|value| holds(root, rule, value))),
        ("uniqueItems", Value::Array(items)) => {
            *rule != true || items.iter().enumerate().all(|(n, item)| !items[..n].contains(item))
        }
        ("additionalProperties", Value::Object(map)) => {
            let known = rules.get("properties").and_then(Value::as_object);
            let others = map.iter().filter(|(name, _)| known.is_none_or(|known| !known.contains_key(*name)));
            others.into_iter().all(|(_, value)| holds(root, rule, value))
        }
        (
            "$schema"
            | "$defs"
            | "title"
            | "description"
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

/// Whether a text is as a pattern says; each pattern is made once.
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
        include_str!("../../assets/scenario-starter.json"),
        include_str!("../../assets/scenario-email.json"),
        // What no case has.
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
    ];
    shipped.chain(more).map(|text| serde_json::from_str(text).unwrap()).collect()
}

/// The JSON pointers of all values in one.
fn places(value: &Value, at: &str, all: &mut Vec<String>) {
    all.push(at.to_owned());
    match value {
        Value::Object(map) => map.iter().for_each(|(name, value)| places(value, &format!("{at}/{name}"), all)),
        Value::Array(items) => items.iter().enumerate().for_each(|(n, value)| places(value, &format!("{at}/{n}"), all)),
        _ => {}
    }
}

/// The file with the value at a place changed in every way: replaced, taken away, doubled, with a name that nobody knows.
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
fn schema_and_reader_agree_on_thousands_of_changed_files() {
    let schema = schema();
    let mut tried = 0;
    let mut taken = 0;
    let mut wrong = Vec::new();
    // What stands in every file is changed in a few of them; the entries of a list stand in one place.
    let mut seen: HashMap<_, u32> = HashMap::new();
    for file in files() {
        assert!(holds(&schema, &schema, &file), "{file}");
        let mut all = Vec::new();
        places(&file, "", &mut all);
        for place in all {
            let form = place.replace(|c: char| c.is_ascii_digit(), "");
            let times = seen.entry((form, file.pointer(&place).map(discriminant))).or_default();
            *times += 1;
            if *times > 4 {
                continue;
            }
            for other in changed(&file, &place) {
                let read = Scenario::from_json(&other.to_string());
                let valid = holds(&schema, &schema, &other);
                tried += 1;
                taken += usize::from(read.is_ok());
                let said = read.err().map(|errors| errors.to_string()).unwrap_or_default();
                let unstated = |line: &str| UNSTATED.iter().any(|rule| line.contains(rule));
                if valid == said.is_empty() || (valid && said.lines().any(unstated)) {
                    continue;
                }
                wrong.push(format!("{place}: {:?}\n  valid: {valid}, reader: {said}", other.pointer(&place)));
            }
        }
    }
    wrong.sort();
    wrong.dedup();
    assert!(wrong.is_empty(), "{} of {tried}:\n{}", wrong.len(), wrong.join("\n"));
    assert!(tried > 5_000 && taken > 500, "{taken} of {tried} were taken");
}

#[test]
fn the_schema_says_every_default_and_no_object_takes_unknown_names() {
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
    // What is simply not there where it is left out.
    let absent = [
        "/$defs/Agent/strategy",
        "/$defs/Agent/task",
        "/$defs/Args/amountCents",
        "/$defs/Args/customer",
        "/$defs/Contract/source",
        "/$defs/Expect/charges",
        "/$defs/Strategy/crash",
        "/$defs/Strategy/drift",
        "/$defs/Strategy/transport",
        "/$defs/Task/effect",
        "/about",
        "/expect",
    ];
    silent.sort();
    assert_eq!(silent, absent);
}
