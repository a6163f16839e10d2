//! Finds the likeliest reason why a task had no effect.
//!
//! For example, a request is lost, and the client does not resend it. If the client still reports "completed", the
//! problem is `ErrorIgnored`. Otherwise it is `GaveUp`, or `GaveUpWithoutKey` if the request had no idempotency key.

use std::collections::BTreeSet;

use retryscope_core::model::contract::StoredOutcomes;
use retryscope_core::model::fault::{CallFault, ServiceOutcome};
use retryscope_core::sim::live::LiveSimulator;
use retryscope_core::trace::OutcomeKind;

use super::{Problem, fault_of};
use crate::evidence::Remark;
use crate::lab::engine::{Judgement, is_mock};
use crate::lab::report::result::{KeyUse, LabResult};

impl Problem {
    /// The first cause that fits is returned. A reused key must be tested before `has_success_for_every_task`, because
    /// a task that gets another task's replay also sees a success. Giving up fits almost any run, so it comes last.
    pub(super) fn of_missing_effect(result: &LabResult, judgement: &Judgement, simulator: &LiveSimulator) -> Self {
        let got_response_of_other_task = judgement.assessment.remarks.contains(&Remark::ForeignReplay);
        if got_response_of_other_task {
            Self::SharedKey
        } else if result.refused.requests > 0 {
            Self::RefusedByLab
        } else if judgement.has_reused_completed_key {
            // The client finished one operation, and then used its key for a new one.
            Self::ReusedCompletedKey
        } else if judgement.has_success_for_every_task {
            // Either the service dropped a write, or the client sent fewer writes than expected.
            if has_request_without_effect(simulator) { Self::SuccessWithoutEffect } else { Self::TooFewWrites }
        } else if result.outcome == Some(OutcomeKind::FalseSuccess) {
            Self::ErrorIgnored
        } else if simulator.faulted_calls().next().is_none() {
            Self::RejectedWithoutFault
        } else if has_stored_error(simulator) {
            Self::StoredError
        } else if result.key_use == KeyUse::None {
            Self::GaveUpWithoutKey
        } else {
            Self::GaveUp
        }
    }
}

/// Whether a real service seems to have dropped a write.
fn has_request_without_effect(simulator: &LiveSimulator) -> bool {
    if is_mock(simulator) {
        return false;
    }
    if simulator.charges().is_empty() {
        return true;
    }

    // Each call should have had an effect, unless a fault hit it or the service replayed a response. For example,
    // three calls with one effect, one replay and no fault leave one call unexplained.
    let calls_with_effect_or_fault: BTreeSet<u32> =
        simulator.charges().iter().map(|entry| entry.call).chain(simulator.faulted_calls()).collect();
    let explained_calls = calls_with_effect_or_fault.len() + simulator.replays() as usize;
    explained_calls < simulator.calls()
}

/// Whether the mock stored an injected 500 under the client's key, so that every retry gets the same error.
pub(super) fn has_stored_error(simulator: &LiveSimulator) -> bool {
    let contract = &simulator.trace().scenario().contract;
    let stores_errors = is_mock(simulator) && contract.stores_keys() && contract.stores == StoredOutcomes::Everything;
    let has_sent_key = simulator.keys() > 0;
    let mut injected_faults = simulator.faulted_calls().filter_map(|call| fault_of(simulator, call));
    stores_errors && has_sent_key && injected_faults.any(is_server_error)
}

/// Whether the fault makes the service respond with a 500, before or after the effect.
const fn is_server_error(fault: &CallFault) -> bool {
    matches!(fault.service, ServiceOutcome::ErrorBefore | ServiceOutcome::ErrorAfter)
}
