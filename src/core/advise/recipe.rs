//! `retryscope advise` has found that the user's retry policy is unsafe. Would the recipe make it safe?
//!
//! [`Changes`] lists what the client and the service have to change to follow the recipe. This file makes those
//! changes, and runs the safety check again. For example, a naive retry against a service without keys is checked
//! twice:
//!
//! 1. Only the client changes: it sends once. The network can still deliver that request twice, so this is a stopgap.
//! 2. The service honours keys too, and the client resends a pinned key. This passes, so it is the remedy.
//!
//! If the service needs no change, there is only the first check. A client that passes it is the remedy.

use std::sync::atomic::{AtomicBool, AtomicU64};

use super::Remedy;
use super::limits::search_bounds;
use super::rewording::try_add_rewording;
use super::searched::searched_spec;
use crate::model::Text;
use crate::model::spec::RunSpec;
use crate::recipe::fix::{Changes, with_client_following_recipe};
use crate::search::fix::SweepResult;
use crate::search::safety::sweep;

pub(super) struct RecipeTrial {
    /// What has to change for the client to be safe. `Remedy::None` if even the recipe does not pass the check.
    pub(super) remedy: Remedy,
    /// The changed client, if it is not enough on its own. It is still the policy to use against today's service.
    pub(super) stopgap: Option<SweepResult>,
}

pub(super) fn try_recipe(spec: &RunSpec, stop: &AtomicBool, progress: &AtomicU64) -> RecipeTrial {
    let client_only = check(&spec_with_fixed_client(spec), stop, progress);
    let client_passes = client_only.passes();

    let changes = Changes::for_run(spec);
    if changes.changes_service() {
        let remedy = try_with_fixed_service(&changes, stop, progress);
        return RecipeTrial { remedy, stopgap: Some(client_only) };
    }

    if client_passes {
        RecipeTrial { remedy: Remedy::Policy(client_only), stopgap: None }
    } else {
        RecipeTrial { remedy: Remedy::None, stopgap: Some(client_only) }
    }
}

/// The run of the first check: the changed client against today's service.
pub(super) fn spec_with_fixed_client(spec: &RunSpec) -> RunSpec {
    prepared_for_safety_check(&with_client_following_recipe(spec))
}

/// The second check, in which both the client and the service have changed.
fn try_with_fixed_service(changes: &Changes, stop: &AtomicBool, progress: &AtomicU64) -> Remedy {
    let results = check(&prepared_for_safety_check(&changes.spec_with_all_changes()), stop, progress);

    // The service's changes are advised in order to stop duplicates and false reports, so `is_harmless` is enough.
    // `passes` would also reject a client that asks a person even if nothing fails.
    if results.is_harmless() { Remedy::Service } else { Remedy::None }
}

fn prepared_for_safety_check(spec: &RunSpec) -> RunSpec {
    // The check injects its own faults, so `searched_spec` removes the user's.
    let faultless = searched_spec(spec);
    let named = faultless.edited(|scenario| {
        scenario.strategies_mut().for_each(|strategy| strategy.name = Text::new("recipe"));
    });
    // The recipe is meant to survive a model that rewords its retries, so check that too if the run allows it.
    try_add_rewording(&named).unwrap_or(named)
}

/// The safety check of a changed client.
pub(super) fn check(spec: &RunSpec, stop: &AtomicBool, progress: &AtomicU64) -> SweepResult {
    sweep::check(spec, &search_bounds(spec), stop, progress)
}
