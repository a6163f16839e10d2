//! Expresses the recipe's changes in the released types that `retryscope advise` returns.
//!
//! The changes are made to a `RunSpec`: for example, the client pins its key, and the service starts to honour keys.
//! A [`Remedy`] cannot hold a `RunSpec`. So the client becomes the closest plain strategy, which sends one key on all
//! attempts. The service's change becomes an [`Answer`], as if the user had chosen it in the questionnaire.

use serde_json::json;

use super::rewording::without_rewording;
use super::{Answer, Remedy, without_fault};
use crate::model::spec::RunSpec;
use crate::model::{Scenario, Text};
use crate::recipe::fix::service::ServiceChange;
use crate::search::fix::Fix as CheckedPolicy;

/// Approximates a spec that follows the recipe by a `Scenario`.
pub(super) fn closest_scenario(spec: &RunSpec) -> Scenario {
    // Under the recipe, every retry sends the first arguments from its record. A `Scenario` has no record, so imitate
    // one by removing both settings that change a retry's arguments: the rewording, and each strategy's `drift`.
    let mut scenario = without_rewording(spec).to_scenario();
    for strategy in scenario.strategies_mut() {
        strategy.drift = None;
        // A saved spec calls this strategy "recipe". JSON reports keep the name from earlier releases.
        strategy.name = Text::new("mended");
    }
    scenario
}

/// A remedy in which the service changes too. `before` is the user's run, and `after` has all the changes.
pub(super) fn service_remedy(
    before: &RunSpec,
    after: &RunSpec,
    changes: &[ServiceChange],
    new_policy: CheckedPolicy,
) -> Remedy {
    let answers = changes.iter().map(|change| as_answer(*change, after)).collect();

    // `Remedy::Answers` promises the user's scenario with only the answers applied, so the client stays as it was.
    let contract = after.settings().contract.clone();
    let scenario = Box::new(Scenario { contract, ..without_fault(&before.to_scenario()) });
    Remedy::Answers { answers, scenario, mend: new_policy }
}

/// A change to the service, as an answer that patches one field of the contract. For example, support for keys sets
/// `{"contract": {"keys": "stored"}}`.
fn as_answer(change: ServiceChange, after: &RunSpec) -> Answer {
    let field = change.contract_field();
    let value = json!(after.settings().contract)[field].take();
    let sentence = Text::new(&change.sentence());
    Answer {
        id: field.to_owned(),
        // One sentence serves as both the answer's label (`say`) and the instruction to the user (`todo`).
        say: sentence.clone(),
        todo: Some(sentence),
        is_guess: false,
        set: json!({ "contract": { field: value } }),
    }
}
