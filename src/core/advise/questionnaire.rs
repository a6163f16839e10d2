//! The questions of `retryscope advise`, such as "How long does the service keep a key?", from `assets/advise.json`.
//!
//! Each answer is a JSON merge patch (RFC 7386) to a scenario file. For example, "24 hours" is `{"contract":
//! {"retention": "24h"}}`.
//!
//! Only the scenario is stored, and not the user's choices. An answer *matches* a scenario if its patch would change
//! nothing. That is how a preset or a file prefills the answers. A file can also match no answer, as with a retention
//! of 5 minutes.
//!
//! This file has the questions and their words. [`spec`] applies the answers to a run, and reads them from one.

mod spec;

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::Value;

use crate::model::by_name::Preset;
use crate::model::contract::{Keys, ReadPath};
use crate::model::number::counted;
use crate::model::spec::RunSpec;
use crate::model::strategy::{KeySource, OnExhausted, Survival, Verify};
use crate::model::{Contract, Fault, FaultPlan, Scenario, SimDuration, Strategy, Task, Text, json};
use crate::recipe::vendor;
pub use spec::{
    all_questions, answer_id_in, answer_index_in, answer_text_in, is_same_spec, questions_on_screen, retention_answer,
    spec_with_answers,
};
pub(super) use spec::{described_scenario, unlisted_restarts};

/// The name of a contract that the answers have changed.
pub(super) const CUSTOM_SERVICE_NAME: &str = "your-service";

/// The ID of "Which idempotency key does your client send?"
pub(super) const CLIENT_KEY: &str = "client-key";
/// The ID of "Does your client run a lookup before it retries?"
pub(super) const LOOKUP: &str = "verify";
/// The ID of "How many attempts does your client make, and what then?"
pub(super) const ATTEMPTS: &str = "attempts";
/// The ID of "What is the timeout, and does an SDK or proxy retry on its own?"
pub(super) const TIMEOUT: &str = "timeout";
/// The ID of "Can the whole task be started again?"
pub(super) const RESTARTS: &str = "restarts";
/// The ID of "How long does the service keep a key?", which also accepts any duration as its answer.
pub const RETENTION: &str = "retention";
/// The ID of "Does the service accept an idempotency key?"
pub(super) const KEY_SUPPORT: &str = "keys";
/// The ID of "How does the service respond to a key it has seen before?"
pub(super) const REPEAT: &str = "repeat";
/// The ID of "What if a retry arrives while the first request is running?"
pub(super) const CONCURRENT: &str = "concurrent";
/// The ID of "Can a client look up a charge?"
pub(super) const LOOKUP_SUPPORT: &str = "lookup";
/// The IDs of the questions on what the service does with a key.
const KEY_HANDLING: [&str; 3] = [RETENTION, REPEAT, CONCURRENT];

#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Question {
    /// Its name on the command line and in JSON output.
    pub id: String,
    /// A short heading, such as "Key retention".
    pub label: Text,
    /// The full question.
    pub ask: Text,
    pub answers: Vec<Answer>,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Answer {
    /// Its name on the command line and in JSON output.
    pub id: String,
    /// The text that the user picks, such as "24 hours".
    pub say: Text,
    /// The instruction to show if this answer is recommended as a fix, such as "Ask the service owner to keep keys for
    /// 24 hours." `None` if the answer is never recommended.
    pub todo: Option<Text>,
    /// The merge patch, such as `{"contract": {"retention": "24h"}}`.
    pub(super) set: Value,
    /// Whether the retention in the patch only stands in for "not sure".
    #[serde(default, rename = "isGuess")]
    pub(super) is_guess: bool,
}

/// Whether the earlier answers leave a reason to ask this question.
pub fn is_relevant(question: &Question, run: &RunSpec) -> bool {
    let scenario: &Scenario = run.settings();
    let Scenario { contract, strategy, .. } = scenario;
    match question.id.as_str() {
        id if KEY_HANDLING.contains(&id) => contract.stores_keys(),
        // A record stops a restarted task from sending again, and a lookup may use the key, whatever the service does.
        CLIENT_KEY if run.key_source().pin_options().is_some() || strategy.verify == Verify::ByKey => true,
        // A service that rejects keys stores none, but it still matters whether the client sends one.
        CLIENT_KEY => contract.keys != Keys::Ignored,
        // Skip the question if the service offers no lookup, unless the scenario has a client that tries one anyway.
        LOOKUP => contract.reads.path != ReadPath::None || strategy.verify != Verify::None,
        _ => true,
    }
}

impl Question {
    /// The index of the answer that matches the scenario, if any.
    fn given(&self, scenario: &Scenario) -> Option<usize> {
        let run = RunSpec::from_scenario(scenario.clone());
        let changes_nothing = |answer| spec::with_settings_of(&run, &[answer]).is_ok_and(|changed| changed == run);
        self.answers.iter().position(changes_nothing)
    }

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
            return scenario.task.effect().substitute_nouns(&answer.say);
        }
        self.unlisted_answer_text(scenario)
    }

    /// Describes a value that no listed answer has, such as a retention of 5 minutes.
    fn unlisted_answer_text(&self, scenario: &Scenario) -> String {
        let strategy = &scenario.strategy;
        let effect = scenario.task.effect();
        match self.id.as_str() {
            CLIENT_KEY if strategy.key == KeySource::AfterFirst => "a key on retries only".to_owned(),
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
            Ok(duration) => duration.readable(),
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

impl Answer {
    /// Whether this answer describes the service, not the client.
    pub fn is_of_service(&self) -> bool {
        self.set.get("contract").is_some()
    }

    /// The kind of key that this answer gives the client, such as `hashed`. `None` if it answers another question.
    fn client_key(&self) -> Option<&str> {
        self.set.pointer("/strategy/key")?.as_str()
    }

    fn allows_several_attempts(&self) -> bool {
        self.set.pointer("/strategy/maxAttempts").is_some_and(|attempts| attempts != 1)
    }
}

/// The client and service of a run, without its fault and expectations.
pub fn without_fault(run: &Scenario) -> Scenario {
    let fault = Fault { name: Text::new("none"), plan: FaultPlan::default() };
    Scenario { fault, about: None, expect: None, ..run.clone() }
}

/// The starting point before any answer: a client that makes three attempts without a key.
pub fn default_scenario(contract: Contract) -> Scenario {
    let strategy = Strategy::preset("naive-retry");
    let fault = Fault::preset("none");
    Scenario {
        task: default_task(&contract),
        contract,
        ..Scenario::new(strategy.expect("a preset"), fault.expect("a preset"))
    }
}

/// The task that the questions are about, if the user gives none. It is a charge, unless the service is an unchanged
/// preset that takes no payments.
pub fn default_task(contract: &Contract) -> Task {
    let mut tasks_by_preset: BTreeMap<String, Task> =
        serde_json::from_str(include_str!("../assets/presets/tasks.json")).expect("the tasks are read in a test");
    let unmarked = Contract { source: vendor::source_without_markers(contract), ..contract.clone() };
    let is_unchanged_preset = Contract::named(&contract.name) == Some(unmarked);
    if is_unchanged_preset {
        tasks_by_preset.remove(contract.name.as_str()).unwrap_or_default()
    } else {
        Task::default()
    }
}

/// Whether two contracts are equal apart from their names and the sources that they cite.
pub fn is_same_service(one: &Contract, other: &Contract) -> bool {
    *one == Contract { name: one.name.clone(), source: one.source.clone(), ..other.clone() }
}

/// The name of the preset that equals `strategy` apart from its name, or `otherwise`.
pub(super) fn preset_name_or(strategy: &Strategy, otherwise: &str) -> Text {
    let preset = Strategy::plain_presets()
        .find(|preset| preset.is_variant_of(&Strategy { name: preset.name.clone(), ..strategy.clone() }));
    Text::new(preset.map_or(otherwise, Preset::name))
}

/// For example, `40 s, no SDK retries`.
fn timeout_text(strategy: &Strategy) -> String {
    let timeout = strategy.timeout.human();
    let Some(sdk) = &strategy.transport else { return format!("{timeout}, no SDK retries") };

    let retries = if sdk.retries.get() == 1 { "retry" } else { "retries" };
    let key = if sdk.repeats_key { "with the same key" } else { "without a key" };
    format!("{}, {} SDK {retries} {key}, {timeout} in all", sdk.timeout.human(), sdk.retries)
}

/// For example, `after a crash at 3 seconds, with only its key`.
fn restart_text(scenario: &Scenario) -> String {
    let mut parts = Vec::new();
    if let Some(crash) = &scenario.strategy.crash {
        let saved = match (crash.key, crash.progress) {
            (Survival::Kept, Survival::Kept) => "its key and progress",
            (Survival::Kept, Survival::Lost) => "only its key",
            (Survival::Lost, Survival::Kept) => "only its progress",
            (Survival::Lost, Survival::Lost) => "no saved state",
        };
        parts.push(format!("after a crash at {}, with {saved}", crash.at.in_words()));
    }
    if !scenario.others.is_empty() {
        parts.push(format!("it runs beside {}", counted(scenario.others.len(), "other agent")));
    }
    parts.join("; ")
}

/// Describes a `per-intent` key whose retries change the arguments, for example from $49 to $99. `None` for any other
/// client.
fn key_with_drift_text(strategy: &Strategy) -> Option<&'static str> {
    if strategy.key != KeySource::PerIntent {
        return None;
    }
    let recomputes_key = strategy.drift.as_ref()?.key_follows;
    Some(if recomputes_key { "a hash of arguments that change" } else { "one key, with arguments that change" })
}
