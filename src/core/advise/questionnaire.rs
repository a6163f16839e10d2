//! The questions of `retryscope advise`, such as "How long does the service keep a key?", from `assets/advise.json`.
//!
//! Each answer is a JSON merge patch (RFC 7386) of a scenario file. The current answers are read back from the
//! scenario, so a preset or a file prefills them.

mod spec;

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::Value;

pub use spec::{all_questions, answer_text_in, answered_spec, given_in, is_same_spec, retention_answer};

use super::rewording;
use crate::model::by_name::Preset;
use crate::model::contract::{Keys, ReadPath};
use crate::model::spec::RunSpec;
use crate::model::strategy::{KeyPolicy, OnExhausted, Verify};
use crate::model::{Contract, Fault, FaultPlan, Scenario, SimDuration, Strategy, Task, Text, json};

/// The IDs of the questions that have wording of their own.
pub(super) const CLIENT_KEY: &str = "client-key";
pub(super) const LOOKUP: &str = "looks";
pub(super) const ATTEMPTS: &str = "tries";
/// The ID of the question on key retention, which also takes any time as its answer.
pub const RETENTION: &str = "kept";
/// The IDs of the questions on what the service does with a key.
const KEY_HANDLING: [&str; 3] = [RETENTION, "repeat", "running"];

#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Question {
    /// Its name on the command line.
    pub id: String,
    pub label: Text,
    pub ask: Text,
    pub answers: Vec<Answer>,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Answer {
    /// Its name on the command line.
    pub id: String,
    pub say: Text,
    /// The action that makes this answer true. `None` if it is never recommended.
    pub todo: Option<Text>,
    /// The merge patch, such as `{"contract": {"retention": "24h"}}`.
    pub(super) set: Value,
}

/// The questions without the answer that pins the key, because a `Scenario` cannot hold a record.
pub fn questions() -> Vec<Question> {
    let mut questions = all_questions();
    for question in &mut questions {
        question.answers.retain(|answer| answer.key() != Some("pinned"));
    }
    questions
}

/// Whether the earlier answers leave a reason to ask this question.
pub fn is_relevant(question: &Question, scenario: &Scenario) -> bool {
    let Scenario { contract, strategy, .. } = scenario;
    match question.id.as_str() {
        id if KEY_HANDLING.contains(&id) => contract.stores_keys(),
        CLIENT_KEY => contract.keys != Keys::Ignored,
        // A client may be known to try a lookup that its service does not have.
        LOOKUP => contract.reads.path != ReadPath::None || strategy.verify != Verify::None,
        _ => true,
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
        task: usual_task(&contract),
        contract,
        ..Scenario::new(strategy.expect("a preset"), fault.expect("a preset"))
    }
}

/// The task that the questions are about, if the user gives none. It is a charge, unless the service is a preset that
/// takes no payments.
pub fn usual_task(contract: &Contract) -> Task {
    let mut tasks: BTreeMap<String, Task> =
        serde_json::from_str(include_str!("../assets/presets/tasks.json")).expect("the tasks are read in a test");
    let is_preset = Contract::named(&contract.name).as_ref() == Some(contract);
    if is_preset { tasks.remove(contract.name.as_str()).unwrap_or_default() } else { Task::default() }
}

impl Question {
    /// The index of the answer that matches the scenario, if any.
    pub fn given(&self, scenario: &Scenario) -> Option<usize> {
        // An answer matches if applying it changes nothing but names.
        let given = |answer: &Answer| answer.apply(scenario).is_ok_and(|changed| is_same(&changed, scenario));
        self.answers.iter().position(given)
    }

    /// The text of the matching answer, or the scenario's own value if none matches.
    pub fn answer_text(&self, scenario: &Scenario) -> String {
        let strategy = &scenario.strategy;
        // A `drift` changes the arguments in a retry. The answers know only a reworded description, but a file can
        // change any argument.
        let has_own_drift = strategy.drift.as_ref().is_some_and(|drift| *drift != rewording::drift());
        let text = match (self.id.as_str(), self.given(scenario)) {
            (CLIENT_KEY, _) if has_own_drift && strategy.key == KeyPolicy::PerIntent => {
                let is_hashed = strategy.drift.as_ref().is_some_and(|drift| drift.key_follows);
                if is_hashed { "a hash of arguments that change" } else { "one key, with arguments that change" }
                    .to_owned()
            }
            (_, Some(given)) => self.answers[given].say.to_string(),
            (CLIENT_KEY, None) if strategy.key == KeyPolicy::AfterFirst => "a key on retries only".to_owned(),
            (ATTEMPTS, None) => {
                let then = match strategy.on_exhausted {
                    OnExhausted::Failed => "report failed",
                    OnExhausted::Escalate => "ask a person",
                    OnExhausted::Completed => "report completed",
                };
                format!("{}, then {then}", strategy.max_attempts)
            }
            (LOOKUP, None) => "looks for a recent matching charge".to_owned(),
            (_, None) => return self.custom_value(scenario),
        };
        scenario.task.effect().reword(&text)
    }

    /// The scenario's value for this question. If the question covers several fields, names their source instead.
    fn custom_value(&self, scenario: &Scenario) -> String {
        let mut current = scenario.to_expanded_json();
        let mut patch = &self.answers[0].set;
        while let Value::Object(fields) = patch {
            let mut fields = fields.iter();
            let (Some((name, value)), None) = (fields.next(), fields.next()) else {
                let service = self.answers.iter().any(Answer::is_of_service);
                let name = if service { scenario.contract.name.to_string() } else { scenario.strategy.title() };
                return format!("as in \"{name}\"");
            };
            current = current[name].take();
            patch = value;
        }
        serde_json::from_value(current.clone()).map_or_else(|_| json::plain(&current), SimDuration::human)
    }
}

impl Answer {
    /// Whether this answer describes the service, not the client.
    pub fn is_of_service(&self) -> bool {
        self.set.get("contract").is_some()
    }

    /// The word for the client's key that this answer sets, if it is about that.
    fn key(&self) -> Option<&str> {
        self.set.pointer("/strategy/key")?.as_str()
    }

    /// Applies this answer. Fails if it contradicts the rest of the scenario.
    pub fn apply(&self, scenario: &Scenario) -> Result<Scenario, json::Errors> {
        answered(scenario, &[self])
    }
}

/// Applies all answers. Fails if they contradict each other or the scenario.
pub fn answered(scenario: &Scenario, answers: &[&Answer]) -> Result<Scenario, json::Errors> {
    let run = answered_spec(&RunSpec::of(scenario.clone()), answers)?;
    Ok(run.to_scenario())
}

/// Whether two scenarios are equal apart from names.
pub fn is_same(one: &Scenario, other: &Scenario) -> bool {
    let strategy = Strategy { name: one.strategy.name.clone(), ..other.strategy.clone() };
    let name = one.name.clone();
    let contract = one.contract.clone();
    is_same_service(&one.contract, &other.contract) && *one == Scenario { name, strategy, contract, ..other.clone() }
}

/// Whether two contracts are equal apart from name and source.
pub fn is_same_service(one: &Contract, other: &Contract) -> bool {
    *one == Contract { name: one.name.clone(), source: one.source.clone(), ..other.clone() }
}

/// The name of the preset that equals `strategy`, or `otherwise`.
pub(super) fn name_of(strategy: &Strategy, otherwise: &str) -> Text {
    let called = |name: &str| Strategy { name: Text::new(name), ..strategy.clone() };
    Text::new(Strategy::names().into_iter().find(|name| called(name).known_as().is_some()).unwrap_or(otherwise))
}
