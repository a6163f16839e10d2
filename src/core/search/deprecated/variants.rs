//! The user's retry policy is unsafe. Which *variants* of it, with another key, lookup, number of attempts or final
//! report, would be safe? Only deprecated functions ask this.
//!
//! A variant has to pass two rounds. Take a naive retry that is given one random key, which it holds in memory:
//!
//! 1. The search tries every plan within the `bounds`, such as two faults in three calls. This variant passes.
//! 2. The [`ExtraRuns`] try what those plans leave out, such as an agent crash. This variant restarts with a new key
//!    and charges twice, so it is dropped.

use std::sync::atomic::{AtomicBool, Ordering};

use super::best_candidate::passing_candidates;
use crate::model::Scenario;
use crate::model::spec::RunSpec;
use crate::search::bounds::Bounds;
use crate::search::fix::Fix;
use crate::search::safety::{ExtraRuns, Trigger};
use crate::trace::OutcomeKind;

/// The variants that pass both rounds. Each [`Fix`] holds one variant's strategy, and the results of its runs.
pub(crate) fn passing_safety_check(
    scenario: &Scenario,
    bounds: &Bounds,
    is_forbidden: fn(OutcomeKind) -> bool,
    stop: &AtomicBool,
) -> Vec<Fix> {
    let passed_search = passing_candidates(scenario, bounds, is_forbidden, stop);

    let mut passed = Vec::new();
    for Fix { strategy, swept: mut results } in passed_search {
        if stop.load(Ordering::Relaxed) {
            break;
        }
        let variant = RunSpec::from_scenario(Scenario { strategy: strategy.clone(), ..scenario.clone() });
        let extra_runs = simulate_extra_runs(&variant, bounds);
        extra_runs.merge_outcomes_into(&mut results, variant.settings(), bounds, is_forbidden);

        if results.passes() {
            passed.push(Fix { strategy, swept: results });
        }
    }
    passed
}

/// Round 2: the agent crashes, every attempt fails (*exhaustion*), or one of the variant's assumptions is false.
fn simulate_extra_runs(variant: &RunSpec, bounds: &Bounds) -> ExtraRuns {
    let mut extra = ExtraRuns::crashes_and_exhaustion(variant, bounds).with_witnesses(variant, bounds);

    // A run's `trigger` is its category. The main tests of assumptions, such as a reworded retry, each have their own
    // category, and `Trigger::Witness` is the catch-all for the rest. It includes tests that no variant can influence,
    // such as a lock that expires while the service is still working. Those tests could reject every variant, so the
    // whole category is left out.
    extra.runs.retain(|run| run.trigger != Trigger::Witness);
    extra
}
