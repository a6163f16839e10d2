//! Reads and applies the answers of `retryscope advise` for a `RunSpec`.
//!
//! That is a `Scenario` (its `plain` part), plus any pinned or hashed keys and circumstances. Its `flattened` form has
//! the settings of the circumstances written into that scenario.

use serde_json::{Value, json};

use super::{Answer, CLIENT_KEY, Question, is_same_service, name_of};
use crate::advise::rewording;
use crate::model::contract::Retention;
use crate::model::spec::{KeySource, RunSpec};
use crate::model::{SimDuration, Text, json};

/// The name of a strategy that is no preset.
const OWN_CLIENT: &str = "your-client";

/// The questions with all of their answers. Only [`answered_spec`] can apply the answer that pins the key.
pub fn all_questions() -> Vec<Question> {
    serde_json::from_str(include_str!("../../assets/advise.json")).expect("the questions are read in a test")
}

/// The answer that keys are kept for a time such as `5m` or `7d`.
pub fn retention_answer(text: &str) -> Result<Answer, String> {
    let days = text.strip_suffix('d').and_then(|days| days.parse::<u16>().ok());
    let kept: SimDuration = days.map_or_else(|| text.parse(), |days| format!("{}h", u32::from(days) * 24).parse())?;
    Ok(Answer {
        id: text.to_owned(),
        say: Text::new(&kept.human()),
        todo: None,
        set: json!({ "contract": { "retention": Retention::For(kept) } }),
    })
}

/// The index of the answer that describes the run, if any.
pub fn given_in(question: &Question, run: &RunSpec) -> Option<usize> {
    answer_about_key(question, run).or_else(|| question.given(run.flattened().plain()))
}

/// The text of the answer that describes the run, or the run's own value if none does.
pub fn answer_text_in(question: &Question, run: &RunSpec) -> String {
    let Some(given) = answer_about_key(question, run) else { return question.answer_text(run.flattened().plain()) };
    question.answers[given].say.to_string()
}

/// The index of the answer for a pinned or a hashed key.
fn answer_about_key(question: &Question, run: &RunSpec) -> Option<usize> {
    let word = match run.key() {
        KeySource::Pinned(_) => "pinned",
        KeySource::Hashed => "hashed",
        _ => return None,
    };
    question.answers.iter().position(|answer| question.id == CLIENT_KEY && answer.key() == Some(word))
}

/// Applies all answers. Fails if they contradict each other or the run.
pub fn answered_spec(run: &RunSpec, answers: &[&Answer]) -> Result<RunSpec, json::Errors> {
    // Otherwise a circumstance such as `keys-ignored` would override the answer.
    let flat = run.flattened();
    let mut document = flat.to_expanded_json();
    for answer in answers {
        if let Some(key) = answer.key() {
            forget_other_key(&mut document, key);
        }
        merge(&mut document, &answer.set);
    }
    // The document is generated, so its line numbers would not help.
    let mut changed = RunSpec::from_json(&document.to_string()).map_err(json::Errors::without_lines)?;
    if answers.is_empty() || is_same_spec(&changed, &flat) {
        return Ok(run.clone());
    }

    if changed.key().pin().is_some() && run.key().pin().is_none() {
        changed = changed.with_record();
    }
    let is_hashed = *changed.key() == KeySource::Hashed;
    Ok(changed.with(|parts| {
        let plain = &mut parts.plain;
        // No preset has a hashed key.
        plain.strategy.name = if is_hashed { Text::new(OWN_CLIENT) } else { name_of(&plain.strategy, OWN_CLIENT) };
        if !is_same_service(&plain.contract, &flat.plain().contract) {
            plain.contract.name = Text::new("your-service");
            plain.contract.source = None;
        }
    }))
}

/// Removes the settings that belong to another answer about the key.
fn forget_other_key(document: &mut Value, key: &str) {
    if document["strategy"]["drift"] == json!(rewording::drift()) {
        merge(document, &json!({ "strategy": { "drift": null } }));
    }
    if key != "pinned" {
        merge(document, &json!({ "strategy": { "keyLifetime": null, "material": null } }));
    }
}

/// Whether two runs are equal apart from names.
pub fn is_same_spec(one: &RunSpec, other: &RunSpec) -> bool {
    let unnamed = |run: &RunSpec| {
        run.with(|parts| {
            let plain = &mut parts.plain;
            plain.name = Text::default();
            plain.strategy.name = Text::default();
            plain.contract.name = Text::default();
            plain.contract.source = None;
        })
    };
    unnamed(one) == unnamed(other)
}

/// Applies a JSON merge patch (RFC 7386).
fn merge(target: &mut Value, patch: &Value) {
    let Value::Object(patch) = patch else {
        *target = patch.clone();
        return;
    };
    if !target.is_object() {
        *target = json!({});
    }
    for (name, value) in patch {
        merge(&mut target[name], value);
    }
    target.as_object_mut().expect("an object").retain(|_, value| !value.is_null());
}
