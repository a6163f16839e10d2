//! Recovers a failing run from the summary of a safety check, so that a report can describe that run.
//!
//! A [`SweepResult`] stores only the plan and the outcome of one failing run, its *example*. The plan may not be the
//! whole cause:
//!
//! | Stored example | The plan alone gives | So the failing run is |
//! |---|---|---|
//! | Response 1 is lost, and there is a duplicate. | A duplicate | The run of that plan |
//! | No message has a fault, and there is a duplicate. | One charge | One of the [`ExtraRuns`], such as a crash |

use std::cell::LazyCell;

use crate::model::FaultPlan;
use crate::model::spec::RunSpec;
use crate::search::assumption::witness::JudgedRun;
use crate::search::bounds::{Bounds, Forbid};
use crate::search::extra::{exhaustion, with_fault_plan};
use crate::search::fix::SweepResult;
use crate::search::safety::{ExtraRuns, Failure, Trigger, failure_of};

/// `result` must come from a check of `spec` within `bounds`. Returns `None` if it has no failure that recurs.
pub(crate) fn rebuild_failure(spec: &RunSpec, bounds: &Bounds, result: &SweepResult) -> Option<Failure> {
    let (plan, stored_outcome) = result.example_failure()?;
    let extra_runs = LazyCell::new(|| ExtraRuns::of_spec(spec, bounds));

    // Judge the run as the search did: count the charges, and do not check details such as their amounts.
    let run = JudgedRun::ignoring_arguments(with_fault_plan(spec, plan.clone()).simulate().ok()?);

    // A failure's `Trigger` says which part of the check found it, but the result has not stored that. Here it matters
    // for the wording: `Faults` lists every fault, whereas `Exhaustion` abridges them to "…; the same up to call 9".
    let should_abridge = exhaustion::is_too_long_to_list(plan) && extra_runs.has_plan(plan);
    let trigger_for_wording = if should_abridge { Trigger::Exhaustion } else { Trigger::Faults };

    // Look for a run with exactly the stored outcome, by treating only that outcome as forbidden.
    let forbidden = [Forbid::Kind(*stored_outcome)];
    let failure_from_plan_alone = failure_of(trigger_for_wording, &run, &forbidden);
    failure_from_plan_alone.or_else(|| extra_runs.failure(&forbidden))
}

impl ExtraRuns {
    fn has_plan(&self, plan: &FaultPlan) -> bool {
        self.runs.iter().any(|extra| extra.run.trace.scenario().fault.plan == *plan)
    }
}
