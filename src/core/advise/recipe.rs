//! Checks the recipe for one client and its service. The changes are those of [`Changes`], as in every command.

use std::sync::atomic::{AtomicBool, AtomicU64};

use serde_json::json;

use super::spec::searched;
use super::{Answer, Remedy, bounds};
use crate::model::circumstance::CircumstanceKind;
use crate::model::spec::RunSpec;
use crate::model::{Scenario, Text};
use crate::recipe::fix::service::ServiceChange;
use crate::recipe::fix::{self, Changes};
use crate::search::fix::Fix;
use crate::search::safety::sweep;

/// The client after its own changes, against today's service.
pub(super) fn for_today(spec: &RunSpec) -> RunSpec {
    prepared(&fix::client_only(spec))
}

/// Prepares a changed run for the check, and for saving.
fn prepared(changed: &RunSpec) -> RunSpec {
    let named = searched(changed).with(|parts| {
        parts.plain.strategies_mut().for_each(|own| own.name = Text::new("recipe"));
    });
    with_rewording(&named).unwrap_or(named)
}

/// The run with a model that rewords every retry, so that a check tests that. `None` if it has one already, if its task
/// cannot take another argument, or if the reworded argument is material, so that the call would be no retry.
fn with_rewording(run: &RunSpec) -> Option<RunSpec> {
    if run.rewording().is_some() {
        return None;
    }
    let reworded = run.with(|parts| parts.add(CircumstanceKind::Rewording.usual(&parts.plain)));
    let names = reworded.rewording()?.retry().keys();
    let is_material = |name: &String| fix::client::pins(run).flatten().any(|pin| pin.is_material(name));
    (!names.into_iter().any(is_material) && reworded.check().is_ok()).then_some(reworded)
}

/// The same run with a model that repeats its words exactly.
pub(super) fn unworded(run: &RunSpec) -> RunSpec {
    run.with(|parts| parts.circumstances.retain(|one| one.kind() != CircumstanceKind::Rewording))
}

/// The closest `Scenario` to a run that follows the recipe. That type holds no record, so the rewording is left out.
pub(super) fn as_scenario(recipe: &RunSpec) -> Scenario {
    let mut scenario = unworded(recipe).to_scenario();
    for strategy in scenario.strategies_mut() {
        // A `drift` would change the arguments in a retry, but the record resends the first ones.
        strategy.drift = None;
        // The name appears in JSON output, and must not change. Under a preset's name, the strategy would be written as
        // a string.
        strategy.name = Text::new("mended");
    }
    scenario
}

fn checked(recipe: &RunSpec, stop: &AtomicBool, progress: &AtomicU64) -> Fix {
    let swept = sweep::check(recipe, &bounds(recipe.settings()), stop, progress);
    Fix { strategy: as_scenario(recipe).strategy, swept }
}

/// Checks the client's changes, and then those of the service if it needs any. Unless the client's are enough, they are
/// also returned as the second value: the policy to use in the meantime.
pub(super) fn remedy(spec: &RunSpec, stop: &AtomicBool, progress: &AtomicU64) -> (Remedy, Option<Fix>) {
    let today = checked(&for_today(spec), stop, progress);
    let changes = Changes::for_check(spec);
    if changes.service().is_empty() {
        return if today.swept.is_right() { (Remedy::Policy(today), None) } else { (Remedy::None, Some(today)) };
    }

    let complete = changes.complete();
    let mend = checked(&prepared(&complete), stop, progress);
    if mend.swept.wrong.is_some() || mend.swept.too_long > 0 {
        return (Remedy::None, Some(today));
    }
    let answers = changes.service().iter().map(|change| request(*change, spec, &complete)).collect();
    let contract = complete.settings().contract.clone();
    let scenario = Box::new(Scenario { contract, ..super::without_fault(&spec.to_scenario()) });
    (Remedy::Answers { answers, scenario, mend }, Some(today))
}

/// A change to the service, in the form of an answer to the questionnaire: a patch of one field of the contract.
fn request(change: ServiceChange, before: &RunSpec, after: &RunSpec) -> Answer {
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
