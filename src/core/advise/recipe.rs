//! Applies the recipe to the user's client, and searches for faults that still break it.
//!
//! [`Changes`] says what the client and the service have to change. For example, a naive retry against a service
//! without keys is checked twice:
//!
//! 1. Only the client changes: it sends once. A copied request still charges twice, so this is a stopgap.
//! 2. The service supports keys too, and the client resends a pinned key. This passes, so it is the remedy.

use std::sync::atomic::{AtomicBool, AtomicU64};

use serde_json::json;

use super::spec::search_input;
use super::{Answer, Remedy, bounds};
use crate::model::circumstance::CircumstanceKind;
use crate::model::spec::RunSpec;
use crate::model::{Scenario, Text};
use crate::recipe::fix::service::ServiceChange;
use crate::recipe::fix::{self, Changes};
use crate::search::fix::Fix;
use crate::search::safety::sweep;

pub(super) struct RecipeCheck {
    pub(super) remedy: Remedy,
    /// The policy to use against today's service. `None` if the remedy needs only changes to the client.
    pub(super) stopgap: Option<Fix>,
}

/// Checks the client's changes alone, and then together with the service's changes if there are any.
pub(super) fn check(spec: &RunSpec, stop: &AtomicBool, progress: &AtomicU64) -> RecipeCheck {
    let client_fix = safety_checked_fix(&fixed_client(spec), stop, progress);
    let changes = Changes::for_check(spec);
    if changes.service().is_empty() {
        if client_fix.swept.is_right() {
            return RecipeCheck { remedy: Remedy::Policy(client_fix), stopgap: None };
        }
        return RecipeCheck { remedy: Remedy::None, stopgap: Some(client_fix) };
    }

    let both_fixed = changes.complete();
    let full_fix = safety_checked_fix(&prepared_for_check(&both_fixed), stop, progress);
    // `is_right` above makes these two tests, and also demands that the policy completes if there is no fault. Here, a
    // policy that gives up honestly without a fault still passes.
    let has_wrong_outcome = full_fix.swept.wrong.is_some();
    let has_skipped_runs = full_fix.swept.too_long > 0;
    if has_wrong_outcome || has_skipped_runs {
        return RecipeCheck { remedy: Remedy::None, stopgap: Some(client_fix) };
    }

    // The user described the service in a questionnaire, so the remedy lists the answers that have to change.
    let answers = changes.service().iter().map(|change| as_answer(*change, spec, &both_fixed)).collect();
    let contract = both_fixed.settings().contract.clone();
    let scenario = Box::new(Scenario { contract, ..super::without_fault(&spec.to_scenario()) });
    RecipeCheck { remedy: Remedy::Answers { answers, scenario, mend: full_fix }, stopgap: Some(client_fix) }
}

/// Runs the safety check, and returns the policy together with its results (`swept`).
fn safety_checked_fix(fixed: &RunSpec, stop: &AtomicBool, progress: &AtomicU64) -> Fix {
    let swept = sweep::check(fixed, &bounds(fixed.settings()), stop, progress);
    Fix { strategy: closest_scenario(fixed).strategy, swept }
}

/// The client after its own changes, against today's service.
pub(super) fn fixed_client(spec: &RunSpec) -> RunSpec {
    prepared_for_check(&fix::with_client_changes_for_check(spec))
}

/// The run as it is checked and saved: without a fault, named "recipe", and with reworded retries if possible.
fn prepared_for_check(fixed: &RunSpec) -> RunSpec {
    let named = search_input(fixed).with(|parts| {
        parts.base_scenario.strategies_mut().for_each(|strategy| strategy.name = Text::new("recipe"));
    });
    try_add_rewording(&named).unwrap_or(named)
}

/// The run with a model that rewords every retry. `None` if the run should stay as it is.
fn try_add_rewording(run: &RunSpec) -> Option<RunSpec> {
    if run.rewording().is_some() {
        return None;
    }
    let reworded = run.with(|parts| parts.add(CircumstanceKind::Rewording.with_default_options(&parts.base_scenario)));

    // A call that changes a material argument is not a retry. If a record treats `description` as material, new words
    // would make the harness ask a person, so such a run gets no rewording.
    for argument in reworded.rewording()?.retry().keys() {
        if fix::client::pins(run).flatten().any(|pin| pin.is_material(argument)) {
            return None;
        }
    }
    // The rewording may add an argument, and the run is invalid if its task cannot take another.
    reworded.check().ok()?;
    Some(reworded)
}

/// The same run with a model that repeats its words exactly.
pub(super) fn without_rewording(run: &RunSpec) -> RunSpec {
    run.with(|parts| parts.circumstances.retain(|circumstance| circumstance.kind() != CircumstanceKind::Rewording))
}

/// The closest `Scenario` to a run that follows the recipe. That type holds no record, without which a rewording could
/// break the policy, so the rewording is left out.
pub(super) fn closest_scenario(recipe: &RunSpec) -> Scenario {
    let mut scenario = without_rewording(recipe).to_scenario();
    for strategy in scenario.strategies_mut() {
        // A `drift` would change the arguments in a retry, but the record resends the first ones.
        strategy.drift = None;
        // Earlier releases print this name in their JSON output, so it replaces the "recipe" of a saved file.
        strategy.name = Text::new("mended");
    }
    scenario
}

/// A change to the service, as an answer that patches one field of the contract. For example, support for keys sets
/// `{"contract": {"keys": "stored"}}`.
fn as_answer(change: ServiceChange, before: &RunSpec, after: &RunSpec) -> Answer {
    let field = change.field();
    let value = json!(after.settings().contract)[field].take();
    let sentence = Text::new(&change.sentence(&before.settings().contract));
    Answer {
        id: field.to_owned(),
        say: sentence.clone(),
        todo: Some(sentence),
        set: json!({ "contract": { field: value } }),
    }
}
