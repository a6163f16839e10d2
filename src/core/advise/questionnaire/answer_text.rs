//! Writes the text of a scenario's answer to one question of `retryscope advise`.
//!
//! Each question lists a few answers. For "How long does the service keep a key?", one is "24 hours", which stands for
//! the patch `{"contract": {"retention": "24h"}}`. A scenario with that retention gets that text. A file can also
//! have an unlisted value, such as a retention of 5 minutes, and then the text is made from the value.

use serde_json::Value;

use super::{ATTEMPTS, Answer, CLIENT_KEY, LOOKUP, Question, RESTARTS, TIMEOUT};
use crate::advise::rewording;
use crate::model::number::counted;
use crate::model::strategy::{KeyPolicy, OnExhausted, Survival};
use crate::model::{Scenario, SimDuration, Strategy, json};

impl Question {
    /// The text of the matching answer, or the scenario's own value if none matches.
    pub fn answer_text(&self, scenario: &Scenario) -> String {
        // A listed answer can match the client's key, but its text would not mention the scenario's own drift.
        if self.id == CLIENT_KEY
            && let Some(text) = key_with_drift_text(&scenario.strategy)
        {
            return text.to_owned();
        }

        let matching_answer = self.given(scenario).map(|index| &self.answers[index]);
        if let Some(answer) = matching_answer {
            // If the task is not a payment, replace words such as "charge".
            return scenario.task.effect().substitute_nouns(&answer.say);
        }
        self.unlisted_answer_text(scenario)
    }

    /// Describes a value that no listed answer has, such as a retention of 5 minutes.
    fn unlisted_answer_text(&self, scenario: &Scenario) -> String {
        let strategy = &scenario.strategy;
        let effect = scenario.task.effect();
        match self.id.as_str() {
            CLIENT_KEY if strategy.key == KeyPolicy::AfterFirst => "a key on retries only".to_owned(),
            ATTEMPTS => {
                let last_resort = match strategy.on_exhausted {
                    OnExhausted::Failed => "report failed",
                    OnExhausted::Escalate => "ask a person",
                    OnExhausted::Completed => "report completed",
                };
                format!("{}, then {last_resort}", strategy.max_attempts)
            }
            // Every other kind of lookup has a listed answer.
            LOOKUP => effect.substitute_nouns("looks for a recent matching charge"),
            TIMEOUT => timeout_text(strategy),
            RESTARTS => restart_text(scenario),
            _ => self.single_field_text(scenario).unwrap_or_else(|| self.contract_or_strategy_reference(scenario)),
        }
    }

    /// The scenario's value of the one field that this question sets. `None` if the question sets several fields.
    fn single_field_text(&self, scenario: &Scenario) -> Option<String> {
        // The first answer's patch shows the path to the field: `{"contract": {"retention": "30m"}}` leads to
        // `contract.retention`. Follow the same path in the scenario.
        let mut value = scenario.to_expanded_json();
        let mut patch = &self.answers[0].set;
        while let Value::Object(fields) = patch {
            if fields.len() > 1 {
                return None;
            }
            let (name, inner_patch) = fields.iter().next()?;
            value = value[name].take();
            patch = inner_patch;
        }

        Some(match serde_json::from_value::<SimDuration>(value.clone()) {
            Ok(duration) => duration.human(),
            Err(_) => json::unquoted_text(&value),
        })
    }

    /// Names the contract or the strategy that holds this question's settings, such as `as in "your-service"`.
    fn contract_or_strategy_reference(&self, scenario: &Scenario) -> String {
        let is_about_service = self.answers.iter().any(Answer::is_of_service);
        let name = if is_about_service { scenario.contract.name.to_string() } else { scenario.strategy.title() };
        format!("as in \"{name}\"")
    }
}

/// For example, `40 s, no SDK retries`.
fn timeout_text(strategy: &Strategy) -> String {
    let timeout = strategy.timeout.human();
    let Some(sdk) = &strategy.transport else { return format!("{timeout}, no SDK retries") };

    let retries = if sdk.retries.get() == 1 { "retry" } else { "retries" };
    let key = if sdk.repeats_key { "with the same key" } else { "without a key" };
    format!("{}, {} SDK {retries} {key}, {timeout} in all", sdk.timeout.human(), sdk.retries)
}

/// For example, `after a crash at 3 s, with only its key`.
fn restart_text(scenario: &Scenario) -> String {
    let mut parts = Vec::new();
    if let Some(crash) = &scenario.strategy.crash {
        let saved = match (crash.key, crash.progress) {
            (Survival::Kept, Survival::Kept) => "its key and progress",
            (Survival::Kept, Survival::Lost) => "only its key",
            (Survival::Lost, Survival::Kept) => "only its progress",
            (Survival::Lost, Survival::Lost) => "no saved state",
        };
        parts.push(format!("after a crash at {}, with {saved}", crash.at.human()));
    }
    if !scenario.others.is_empty() {
        parts.push(format!("it runs beside {}", counted(scenario.others.len(), "other agent")));
    }
    parts.join("; ")
}

/// Describes a `per-intent` key whose retries change the arguments, for example from $49 to $99. `None` for any other
/// client.
fn key_with_drift_text(strategy: &Strategy) -> Option<&'static str> {
    if strategy.key != KeyPolicy::PerIntent {
        return None;
    }
    let drift = strategy.drift.as_ref()?;
    // One listed answer, `hashed`, adds a drift itself: a reworded description. That answer keeps its own text.
    if *drift == rewording::drift_of_hashed_answer() {
        return None;
    }

    let recomputes_key = drift.key_follows;
    Some(if recomputes_key { "a hash of arguments that change" } else { "one key, with arguments that change" })
}
