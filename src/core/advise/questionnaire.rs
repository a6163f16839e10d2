//! The questions, which are data (`assets/advise.json`).
//!
//! Each answer is a JSON merge patch (RFC 7386) of a scenario file. The current answers are read back from the scenario,
//! so a preset or a file prefills them.

use serde::Deserialize;
use serde_json::{Value, json};

use super::rewording;
use crate::model::by_name::Preset;
use crate::model::contract::{Keys, ReadPath};
use crate::model::strategy::{KeyPolicy, Verify};
use crate::model::{Contract, Fault, FaultPlan, Scenario, SimDuration, Strategy, Text, json};

/// The IDs of the questions that have wording of their own.
pub(super) const CLIENT_KEY: &str = "client-key";
pub(super) const LOOKUP: &str = "looks";
pub(super) const ATTEMPTS: &str = "tries";
/// The IDs of the questions on what the service does with a key.
const KEY_HANDLING: [&str; 3] = ["kept", "repeat", "running"];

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
    pub(super) set: Value,
}

pub fn questions() -> Vec<Question> {
    serde_json::from_str(include_str!("../assets/advise.json")).expect("the questions are read in a test")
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
    Scenario { contract, ..Scenario::new(strategy.expect("a preset"), fault.expect("a preset")) }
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
        // A file can change the arguments in ways that no answer describes.
        let has_own_drift = strategy.drift.as_ref().is_some_and(|drift| *drift != rewording::drift());
        let text = match (self.id.as_str(), self.given(scenario)) {
            (CLIENT_KEY, _) if has_own_drift && strategy.key == KeyPolicy::PerIntent => {
                let is_hashed = strategy.drift.as_ref().is_some_and(|drift| drift.key_follows);
                if is_hashed { "a hash of arguments that change" } else { "one key, with arguments that change" }
                    .to_owned()
            }
            (_, Some(given)) => self.answers[given].say.to_string(),
            (CLIENT_KEY, None) if strategy.key == KeyPolicy::AfterFirst => "a key on retries only".to_owned(),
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

    /// Applies this answer. Fails if it contradicts the rest of the scenario.
    pub fn apply(&self, scenario: &Scenario) -> Result<Scenario, json::Errors> {
        answered(scenario, &[self])
    }
}

/// Applies all answers. Fails if they contradict each other or the scenario.
pub fn answered(scenario: &Scenario, answers: &[&Answer]) -> Result<Scenario, json::Errors> {
    let mut document = scenario.to_expanded_json();
    for answer in answers {
        // The rewording belongs to one answer about the key, so any other replaces it.
        if answer.set.pointer("/strategy/key").is_some() && document["strategy"]["drift"] == json!(rewording::drift()) {
            merge(&mut document, &json!({ "strategy": { "drift": null } }));
        }
        merge(&mut document, &answer.set);
    }
    // The document is generated, so its line numbers would not help.
    let mut changed = Scenario::from_json(&document.to_string()).map_err(json::Errors::without_lines)?;
    if is_same(&changed, scenario) {
        return Ok(scenario.clone());
    }
    changed.strategy.name = name_of(&changed.strategy, "your-client");
    if !is_same_service(&changed.contract, &scenario.contract) {
        changed.contract = Contract { name: Text::new("your-service"), source: None, ..changed.contract };
    }
    Ok(changed)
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
