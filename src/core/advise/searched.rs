//! Prepares the user's run for the search of `retryscope advise`, which injects faults of its own.
//!
//! Suppose that a file loses a response, expects two charges, and has a service that works instantly and does not lock
//! its keys. The searched run has no fault and no expectation, and its service takes 2 s. Only work that takes time
//! lets two requests overlap, and so reveals the missing lock.

use super::questionnaire::without_fault as scenario_without_fault_or_expectations;
use crate::model::Scenario;
use crate::model::contract::InProgress;
use crate::model::spec::RunSpec;
use crate::recipe::fix::service::UNLOCKED_PROCESSING_MIN;

/// The run into which the search injects faults.
pub(super) fn searched_spec(spec: &RunSpec) -> RunSpec {
    spec.edited(|scenario| {
        let faultless = scenario_without_fault_or_expectations(scenario);
        *scenario = with_time_for_requests_to_overlap(&faultless);
    })
}

/// The user's client and service, without the stated fault or the outcome that the file expects.
pub fn without_fault_or_expectations(spec: &RunSpec) -> RunSpec {
    spec.edited(|scenario| *scenario = scenario_without_fault_or_expectations(scenario))
}

/// Gives a service that does not lock its keys some processing time, if it has none.
pub(super) fn with_time_for_requests_to_overlap(scenario: &Scenario) -> Scenario {
    let mut scenario = scenario.clone();
    if scenario.contract.in_progress == InProgress::BothRun && scenario.contract.processing.is_zero() {
        scenario.contract.processing = UNLOCKED_PROCESSING_MIN;
    }
    scenario
}
