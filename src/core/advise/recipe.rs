//! `retryscope advise` has found that the user's retry policy is unsafe. Would the recipe make it safe?
//!
//! [`Changes`] lists what the client and the service have to change to follow the recipe. This file makes those
//! changes, and runs the safety check again. For example, a naive retry against a service without keys is checked
//! twice:
//!
//! 1. Only the client changes: it sends once. The network can still deliver that request twice, so this is a stopgap.
//! 2. The service honours keys too, and the client resends a pinned key. This passes, so it is the remedy.
//!
//! If the service needs no change, step 2 is skipped, and a client that passes step 1 is the remedy. In every other
//! case, the changed client is offered as a stopgap, even if no remedy is found.
//!
//! To pass either step, the policy must cause no duplicate and no false report. In step 1, it must also complete the
//! task if nothing fails, because a policy that is the whole remedy is reported as safe.
//!
//! A model may reword its retries, which the recipe is meant to survive. So both checks add a rewording if they can.

use std::sync::atomic::{AtomicBool, AtomicU64};

use serde_json::json;

use super::spec::searched_spec;
use super::{Answer, Remedy, bounds};
use crate::model::circumstance::CircumstanceKind;
use crate::model::spec::RunSpec;
use crate::model::{Scenario, Text};
use crate::recipe::fix::service::ServiceChange;
use crate::recipe::fix::{self, Changes};
use crate::search::fix::Fix as CheckedPolicy;
use crate::search::safety::sweep;

pub(super) struct RecipeTrial {
    pub(super) remedy: Remedy,
    /// The changed client, if it is not enough on its own. It is still the policy to use against today's service.
    pub(super) stopgap: Option<CheckedPolicy>,
}

pub(super) fn try_recipe(spec: &RunSpec, stop: &AtomicBool, progress: &AtomicU64) -> RecipeTrial {
    // 1. Only the client changes.
    let client_only = run_safety_check(&spec_with_fixed_client(spec), stop, progress);
    let changes = Changes::to_pass_safety_check(spec);
    if changes.service_changes().is_empty() {
        return if client_only.swept.passes() {
            RecipeTrial { remedy: Remedy::Policy(client_only), stopgap: None }
        } else {
            RecipeTrial { remedy: Remedy::None, stopgap: Some(client_only) }
        };
    }

    // 2. The service changes too.
    let spec_with_all_changes = changes.spec_with_all_changes();
    let with_new_service = run_safety_check(&prepared_for_safety_check(&spec_with_all_changes), stop, progress);
    // A change to the service counts as a remedy if it stops the harm, even if the client always has to ask a person.
    let remedy = if with_new_service.swept.rules_out_failure() {
        service_remedy(spec, &spec_with_all_changes, changes.service_changes(), with_new_service)
    } else {
        Remedy::None
    };
    RecipeTrial { remedy, stopgap: Some(client_only) }
}

fn run_safety_check(spec: &RunSpec, stop: &AtomicBool, progress: &AtomicU64) -> CheckedPolicy {
    let results = sweep::check(spec, &bounds(spec.settings()), stop, progress);
    // The check ran on the exact spec. The result can hold only a `Strategy`, so it gets an approximation.
    CheckedPolicy { strategy: closest_scenario(spec).strategy, swept: results }
}

/// The remedy of step 2, in which the service changes too.
///
/// `advise` learns about a service by asking questions, such as "How long does the service keep a key?". So the remedy
/// expresses each change to the service as a new [`Answer`].
fn service_remedy(before: &RunSpec, after: &RunSpec, changes: &[ServiceChange], new_policy: CheckedPolicy) -> Remedy {
    let answers = changes.iter().map(|change| as_answer(*change, before, after)).collect();

    // The remedy's scenario has the new service, but still the old client. The new policy is stored beside it.
    let contract = after.settings().contract.clone();
    let scenario = Box::new(Scenario { contract, ..super::without_fault(&before.to_scenario()) });
    Remedy::Answers { answers, scenario, mend: new_policy }
}

/// The run of step 1: the changed client against today's service. The user can also save it as a file.
pub(super) fn spec_with_fixed_client(spec: &RunSpec) -> RunSpec {
    prepared_for_safety_check(&fix::with_client_following_recipe(spec))
}

/// The spec as both steps check it: without a fault, with its strategies named "recipe", and with reworded retries.
fn prepared_for_safety_check(spec: &RunSpec) -> RunSpec {
    // The check injects its own faults, so `searched_spec` removes the user's.
    let faultless = searched_spec(spec);
    let named = faultless.edited(|parts| {
        parts.base_scenario.strategies_mut().for_each(|strategy| strategy.name = Text::new("recipe"));
    });
    try_add_rewording(&named).unwrap_or(named)
}

/// The run with a model that rewords every retry. `None` if the run has a rewording already, or cannot take one.
fn try_add_rewording(spec: &RunSpec) -> Option<RunSpec> {
    if spec.rewording().is_some() {
        return None;
    }
    let reworded = spec
        .edited(|parts| parts.add_circumstance(CircumstanceKind::Rewording.with_default_options(&parts.base_scenario)));

    // Do not reword an argument that the user has declared material. If `description` is material, a call with a new
    // description is not a retry, and the harness would ask a person instead of resending.
    for argument in reworded.rewording()?.retry_arguments().keys() {
        let mut pins = spec.agent_ids().filter_map(|agent| spec.key_source_of(agent).pin_options());
        if pins.any(|pin| pin.is_material(argument)) {
            return None;
        }
    }
    // The rewording may add an argument, which can take the task over its size limit.
    let is_valid = reworded.check().is_ok();
    is_valid.then_some(reworded)
}

/// The same run with a model that repeats its words exactly.
pub(super) fn without_rewording(spec: &RunSpec) -> RunSpec {
    spec.edited(|parts| parts.circumstances.retain(|circumstance| circumstance.kind() != CircumstanceKind::Rewording))
}

/// Approximates a spec that follows the recipe by a `Scenario`, for the released types that report a fix.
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

/// A change to the service, as an answer that patches one field of the contract. For example, support for keys sets
/// `{"contract": {"keys": "stored"}}`.
fn as_answer(change: ServiceChange, before: &RunSpec, after: &RunSpec) -> Answer {
    let field = change.contract_field();
    let value = json!(after.settings().contract)[field].take();
    let sentence = Text::new(&change.sentence(&before.settings().contract));
    Answer {
        id: field.to_owned(),
        // One sentence serves as both the answer's label (`say`) and the instruction to the user (`todo`).
        say: sentence.clone(),
        todo: Some(sentence),
        set: json!({ "contract": { field: value } }),
    }
}
