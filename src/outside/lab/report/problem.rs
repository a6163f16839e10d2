//! Finds the likeliest reason why a run failed.
//!
//! A run can show several problems. [`Problem::of`] checks for them in order of precedence, and names the first for
//! which there is evidence. For example, a client gave up before its task took effect. That is normally `GaveUp`, but
//! it is `RefusedByLab` if the lab itself refused the request. [`duplicate`] explains the runs with too many effects.
//!
//! A *shortfall* is a reason why the run tested too little. For example, the client fails regardless of the fault, or
//! the fault missed the write and hit only a login.
//!
//! Two options matter here. `--at-most-once` lets a task stay undone if the client's report is true. `--any-path`
//! replaces the mock payment API with a mock that accepts any request.
//!
//! The facts come from three values:
//!
//! - `result` has the verdict and the totals, such as the number of attempts.
//! - `summary` is the report for the user. It contains `result`, and adds findings such as the doubts.
//! - `judgement` has the engine's working notes, such as whether the last response was an error.

mod duplicate;

use std::collections::BTreeSet;

use retryscope_core::model::contract::StoredOutcomes;
use retryscope_core::model::fault::{CallFault, ServiceOutcome};
use retryscope_core::sim::live::Live;
use retryscope_core::trace::{OutcomeKind, Refusal, Verdict};

use super::result::{KeyUse, LabResult};
use super::summary::RunSummary;
use crate::evidence::{Doubt, Remark};
use crate::lab::config::options::Options;
use crate::lab::engine::{AtMostOnceViolation, DefectKind, Judgement, TestShortfall, is_mock};

/// What the evidence of a failed run points to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Problem {
    // There are too many effects.
    /// The client repeated a request without an idempotency key.
    NoKey,
    /// The retry has another key than the first attempt.
    NewKey,
    /// The network copied a request that has no key.
    CopiedWithoutKey,
    /// The mock's contract takes no keys.
    KeylessApi,
    /// The network copied a request, and the mock's contract ignores its key.
    CopiedToKeylessApi,
    /// The client resent the same key, but the mock ignored it, as it does under `--any-path --at-most-once`.
    KeysTurnedOff,
    /// The requests have no idempotency key, and the same operation ID: the `--key` field, such as an order number.
    SameOperationId,
    /// The retry has a new operation ID, and no idempotency key.
    NewOperationId,
    /// The retry has the same key or operation ID, but other credentials.
    CallerChanged,
    /// The key is not where the service reads it, such as in the body instead of a header.
    MisplacedKey,
    /// Simultaneous copies with the same key all took effect.
    KeyNotLocked,
    /// The service failed after the effect, and did not keep the key.
    KeyReleased,
    /// Two requests with the same key both took effect.
    KeyIgnored,
    /// The mock counted a PUT twice because its URL has a query. The real service may simply overwrite.
    PutWithQuery,
    /// A login or a query may have been counted as an effect.
    SeveralRequestKinds,
    /// There are too many effects, and no retry or copy is known to have caused them.
    UnexplainedEffects,

    // There are too few effects.
    /// Two tasks have the same key, so one received the other's response.
    SharedKey,
    /// The client reused a completed operation's key for a new operation.
    ReusedCompletedKey,
    /// Every write succeeded, but the client sent fewer than expected.
    TooFewWrites,
    /// The service confirmed every write, and one has no effect.
    SuccessWithoutEffect,
    /// The client reported completed, although a request failed and its task has no effect.
    ErrorIgnored,
    /// The task is missing although no fault was injected.
    RejectedWithoutFault,
    /// The service replays an error to every retry.
    StoredError,
    /// The client sends keys, but stopped retrying before its task took effect.
    GaveUp,
    /// The client stopped before its task took effect, and has no key that would make a retry safe.
    GaveUpWithoutKey,

    // The client's retry or report is wrong.
    /// A retry lacks something that the first attempt had.
    DefectiveRetry(DefectKind),
    /// A retry went to another path.
    PathChanged,
    /// The client reported a failure, although it had received a success for every task.
    SuccessIgnored,
    /// The task took effect, but the client reported a failure.
    SuccessUnseen,
    AtMostOnceViolation(AtMostOnceViolation),

    // The write was not properly tested.
    /// The lab stopped the client, as at the time limit or when the user quit, while a write had no response.
    StoppedDuringWrite,
    /// The lab stopped a client that had its responses, but had neither exited nor reported.
    StillRunning,
    /// The client gave up before the scenario's latency allowed any response.
    TimeoutBelowLatency,
    /// The lab itself refused a write, as invalid or beyond its limits.
    RefusedByLab,
    /// The mock's contract refused the key, or its absence.
    KeyRefused(Refusal),
    /// The count seems stuck, as when `--count` reads a list that shows 100 rows at most.
    CountStuckAtPageSize,
    /// The client sent its write in an earlier run, and not in this one.
    WriteSkipped,
    /// Under `--any-path`, the client stopped short after a success, probably because it could not use the mock's body.
    UnusableMockResponse,
    /// No valid write reached the mock payment API or the proxy.
    NoWrite,
    /// Under `--any-path`, no request arrived.
    NoRequest,
    /// Under `--any-path`, requests arrived, but none was a write.
    NoMatchingRequest,
    /// No fault touched one of the tasks.
    UntestedTask,
    Shortfall(TestShortfall),
    /// The evidence allows more than one verdict, and the `Doubt` says why.
    Inconclusive(Doubt),
    /// There is no verdict, because the lab missed a part of the run.
    PartlyObserved,
}

impl Problem {
    /// Returns `None` if the run has no problem. The order of precedence is:
    ///
    /// 1. The lab's proxy disturbed the client.
    /// 2. A retry was faulty, or there is a duplicate.
    /// 3. A limit or a refusal stopped the write.
    /// 4. The write was not sent, or the fault missed it.
    /// 5. The write was tested, but its outcome is wrong or proves too little.
    pub(super) fn of(summary: &RunSummary, judgement: &Judgement, simulator: &Live, options: &Options) -> Option<Self> {
        // Step 1. The proxy holds up each write while it counts the effects, which can cause a timeout. It also
        // replaces the Host header, which can break a signature.
        if judgement.harmful_count_delay.is_some() {
            return Some(Self::Inconclusive(Doubt::SlowCount));
        }
        if summary.doubts.contains(&Doubt::HostRewritten) {
            return Some(Self::Inconclusive(Doubt::HostRewritten));
        }

        // Step 2.
        if let Some(defect) = summary.request_facts.retry_defect() {
            return Some(Self::DefectiveRetry(defect.kind()));
        }
        if is_caused_by_path_change(summary, judgement) {
            return Some(Self::PathChanged);
        }
        if summary.result.verdict == Some(Verdict::Duplicate) {
            return Some(Self::of_duplicate(judgement, simulator, options));
        }
        Self::of_limit_or_refusal(summary, judgement, options)
            .or_else(|| Self::of_unsent_or_missed_write(&summary.result, judgement, options))
            .or_else(|| Self::of_outcome(summary, judgement, simulator, options))
    }

    /// Step 3: finds a time limit, refusal or page size that kept the write from completing or from being counted.
    fn of_limit_or_refusal(summary: &RunSummary, judgement: &Judgement, options: &Options) -> Option<Self> {
        let result = &summary.result;

        let was_client_stopped = result.cut_off;
        if was_client_stopped {
            // The client had its response if all its tasks had succeeded, or its latest call had got an error.
            let has_response = judgement.has_success_for_every_task || judgement.last_response_was_error;
            return Some(if has_response { Self::StillRunning } else { Self::StoppedDuringWrite });
        }
        if judgement.gave_up_before_response_was_due {
            return Some(Self::TimeoutBelowLatency);
        }

        if has_lab_refusal_prevented_test(summary, judgement) {
            return Some(Self::RefusedByLab);
        }
        // The mock's contract can also refuse a request, for example because its key is missing. A client can recover
        // from that, so blame this refusal only if something went wrong.
        let has_gone_wrong = lacks_required_effect(summary, options)
            || has_failed_regardless_of_fault(judgement)
            || is_client_report_wrong(summary);
        if let Some(refusal) = judgement.key_refusal
            && has_gone_wrong
        {
            return Some(Self::KeyRefused(refusal));
        }

        // Blame the page size if a count reads only one page of a list, and so stays at 100, say, despite the write.
        // That can explain a missing effect or a doubt about the count, but no other doubt.
        let are_all_doubts_about_count =
            summary.doubts.iter().all(|doubt| matches!(doubt, Doubt::CountIncomplete | Doubt::UncountedWrite));
        let may_lack_effect = matches!(result.verdict, None | Some(Verdict::Missing));
        if judgement.count_stuck_at_page_size.is_some() && are_all_doubts_about_count && may_lack_effect {
            return Some(Self::CountStuckAtPageSize);
        }
        None
    }

    /// Step 4: finds out why the client did not send its write, or the fault did not hit it.
    fn of_unsent_or_missed_write(result: &LabResult, judgement: &Judgement, options: &Options) -> Option<Self> {
        // A write that the lab refused also looks skipped, although the client did send it.
        if judgement.has_skipped_write && !has_lab_refused_a_request(result) {
            return Some(Self::WriteSkipped);
        }
        // The mock of `--any-path` does not know the real API, so its response may lack a field that the client needs.
        if options.any_path.is_some() && has_failed_regardless_of_fault(judgement) {
            return Some(Self::UnusableMockResponse);
        }
        if result.attempts == 0 {
            return Some(match options.any_path {
                None => Self::NoWrite,
                Some(_) if judgement.has_unmatched_request => Self::NoMatchingRequest,
                Some(_) => Self::NoRequest,
            });
        }
        // Both of these conditions are shortfalls that make the verdict meaningless, so the shortfall is the problem.
        let is_write_untested = has_failed_regardless_of_fault(judgement) || has_fault_missed_write(judgement);
        if is_write_untested { judgement.shortfall.map(Self::Shortfall) } else { None }
    }

    /// Step 5: finds a problem in the verdict or the client's report. Duplicates have already been ruled out.
    fn of_outcome(summary: &RunSummary, judgement: &Judgement, simulator: &Live, options: &Options) -> Option<Self> {
        if summary.result.verdict.is_none() {
            return Some(summary.doubts.first().copied().map_or(Self::PartlyObserved, Self::Inconclusive));
        }

        // Blame the client for ignoring a success only if no error came after that success.
        let has_ended_with_success = judgement.has_success_for_every_task && !judgement.last_response_was_error;
        match summary.at_most_once_violation {
            Some(AtMostOnceViolation::FailedWithEffect) if has_ended_with_success => return Some(Self::SuccessIgnored),
            Some(violation) => return Some(Self::AtMostOnceViolation(violation)),
            None => {}
        }
        if lacks_required_effect(summary, options) {
            return Some(Self::of_missing_effect(&summary.result, judgement, simulator));
        }
        // Only the milder shortfalls are left after step 4, such as a delay that was too short to cause a timeout.
        if let Some(shortfall) = judgement.shortfall {
            return Some(Self::Shortfall(shortfall));
        }
        if !summary.untested_tasks.is_empty() {
            return Some(Self::UntestedTask);
        }

        match summary.result.outcome? {
            OutcomeKind::FalseFailure if has_ended_with_success => Some(Self::SuccessIgnored),
            OutcomeKind::FalseFailure if has_stored_error(simulator) => Some(Self::StoredError),
            OutcomeKind::FalseFailure => Some(Self::SuccessUnseen),
            _ => None,
        }
    }

    /// The first cause that fits is returned. A reused key must be tested before `has_success_for_every_task`, because
    /// a task that gets another task's replay also sees a success. Giving up fits almost any run, so it comes last.
    fn of_missing_effect(result: &LabResult, judgement: &Judgement, simulator: &Live) -> Self {
        let got_response_of_other_task = judgement.assessment.remarks.contains(&Remark::ForeignReplay);
        if got_response_of_other_task {
            Self::SharedKey
        } else if has_lab_refused_a_request(result) {
            Self::RefusedByLab
        } else if judgement.has_reused_completed_key {
            Self::ReusedCompletedKey
        } else if judgement.has_success_for_every_task {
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

/// Whether the fault cannot be the reason for the client's failure. Either the client also fails without a fault, or it
/// failed although the mock had accepted all of its requests.
const fn has_failed_regardless_of_fault(judgement: &Judgement) -> bool {
    matches!(judgement.shortfall, Some(TestShortfall::FailsWithoutFault | TestShortfall::FailsAfterSuccess))
}

const fn has_fault_missed_write(judgement: &Judgement) -> bool {
    matches!(judgement.shortfall, Some(TestShortfall::FaultMissedWrite { .. } | TestShortfall::WriteNotIdentified))
}

/// Whether the lab itself refused a request, such as one with an unreadable body.
const fn has_lab_refused_a_request(result: &LabResult) -> bool {
    result.refused.requests > 0
}

/// Whether the run went wrong because of a *path change*, which is a retry that goes to another path. For example,
/// `POST /v1/charges` fails, and its retry goes to `/charges`.
fn is_caused_by_path_change(summary: &RunSummary, judgement: &Judgement) -> bool {
    if !judgement.has_path_change {
        return false;
    }

    // A client that was stopped, or that fails regardless of the fault, has a more basic problem.
    let was_client_stopped = summary.result.cut_off;
    if was_client_stopped || has_failed_regardless_of_fault(judgement) {
        return false;
    }
    // A path change can explain only one doubt: that the mock refused a request, because it did not know the new path.
    let has_unrelated_doubt = summary.doubts.iter().any(|doubt| *doubt != Doubt::Refused);
    if has_unrelated_doubt {
        return false;
    }

    // A path change can cause each of these three symptoms. For example, if the fault hit `/v1/charges` and only
    // `/charges` took effect, the fault seems to have missed the write.
    has_fault_missed_write(judgement)
        || summary.result.verdict != Some(Verdict::ExactlyOnce)
        || is_client_report_wrong(summary)
}

/// Whether a refusal by the lab left the run without a verdict, without a write, or without a working client.
fn has_lab_refusal_prevented_test(summary: &RunSummary, judgement: &Judgement) -> bool {
    let result = &summary.result;
    if result.verdict.is_none() && summary.doubts.contains(&Doubt::Refused) {
        return true;
    }
    // A refused request does not count as an attempt.
    let has_no_accepted_write = result.attempts == 0;
    has_lab_refused_a_request(result) && (has_no_accepted_write || has_failed_regardless_of_fault(judgement))
}

/// Whether the client's report is wrong in a run whose number of effects is acceptable.
fn is_client_report_wrong(summary: &RunSummary) -> bool {
    // The task took effect, but the client reported a failure.
    if summary.result.outcome == Some(OutcomeKind::FalseFailure) {
        return true;
    }
    // `--at-most-once` accepts a task without an effect, but the client must not then report "completed".
    summary.at_most_once_violation == Some(AtMostOnceViolation::CompletedWithoutEffect)
}

/// Whether a task stayed undone, and `--at-most-once` does not excuse that.
fn lacks_required_effect(summary: &RunSummary, options: &Options) -> bool {
    // `--at-most-once` lets a client give up after a fault. But if the lab refused a request as invalid, the effect may
    // be missing only because of that refusal.
    let is_excused = options.at_most_once && !has_lab_refused_a_request(&summary.result);
    summary.result.verdict == Some(Verdict::Missing) && !is_excused
}

fn fault_of(simulator: &Live, call: u32) -> Option<&CallFault> {
    simulator.trace().scenario().fault.plan.call(call)
}

/// Whether a real service seems to have dropped a write.
fn has_request_without_effect(simulator: &Live) -> bool {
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
fn has_stored_error(simulator: &Live) -> bool {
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
