//! Finds the safe variants of a retry policy. Only deprecated functions use this.
//!
//! A *variant* has another key, lookup, number of attempts or final report. It has to pass the search of all faults
//! within the bounds, and then some of the [`ExtraRuns`], such as an agent crash.

use std::sync::atomic::{AtomicBool, Ordering};

use super::{ExtraRuns, Trigger};
use crate::model::Scenario;
use crate::model::spec::RunSpec;
use crate::search::bounds::Bounds;
use crate::search::fix::{self, Fix};
use crate::trace::OutcomeKind;

pub(crate) fn safe_policies(
    scenario: &Scenario,
    bounds: &Bounds,
    is_forbidden: fn(OutcomeKind) -> bool,
    stop: &AtomicBool,
) -> Vec<Fix> {
    let mut policies = fix::all_right(scenario, bounds, is_forbidden, stop);
    policies.retain_mut(|policy| {
        if stop.load(Ordering::Relaxed) {
            return false;
        }
        let variant = RunSpec::from_scenario(Scenario { strategy: policy.strategy.clone(), ..scenario.clone() });
        extra_runs_for(&variant, bounds).add_to(&mut policy.swept, scenario, bounds, is_forbidden);
        policy.swept.is_right()
    });
    policies
}

/// A crash, every attempt failing, and some *witnesses*, which are runs that test an assumption of the policy.
fn extra_runs_for(variant: &RunSpec, bounds: &Bounds) -> ExtraRuns {
    let mut extra = ExtraRuns::crashes_and_exhaustion(variant, bounds).with_witnesses(variant, bounds);
    // Some witnesses have a trigger of their own, such as `Rewording`, and those stay. `Trigger::Witness` labels all
    // the others, which test settings that the variants do not change.
    extra.runs.retain(|run| run.trigger != Trigger::Witness);
    extra
}
