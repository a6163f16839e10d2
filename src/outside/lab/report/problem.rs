//! Finds the likeliest reason why a run failed.
//!
//! A problem is chosen only if the run has evidence for it: `NewKey` needs requests with different keys. Otherwise the
//! advice only states what was observed, as `ExtraEffects` does.
//!
//! A run can show several problems. The checks below are in order of precedence, and the first that applies is named.

use std::collections::{BTreeMap, BTreeSet};

use retryscope_core::model::contract::{Keys, StoredOutcomes};
use retryscope_core::model::fault::{CallFault, ServiceOutcome};
use retryscope_core::sim::live::Live;
use retryscope_core::trace::{OutcomeKind, Refusal, Verdict};

use super::result::KeyUse;
use super::summary::RunSummary;
use crate::evidence::{Doubt, Names, Remark};
use crate::lab::config::options::Options;
use crate::lab::engine::{DefectKind, Judgement, RepeatedEffect, Shortfall, Violation};

/// What the evidence of a failed run points to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Problem {
    NoKey,
    /// There are too many effects, and no retry or copy is known to have caused them.
    ExtraEffects,
    /// There are too few effects, although no request was left without one.
    TooFewWrites,
    /// The service confirmed every write, and one has no effect.
    SuccessWithoutEffect,
    /// The client reported a failure, although it had received a success for every task.
    SuccessIgnored,
    /// The client gave up before the scenario's latency allowed any response.
    Latency,
    /// The network copied a request that has no key.
    CopiedWithoutKey,
    /// The mock's contract takes no keys.
    KeylessApi,
    /// The client resent under its key, which the mock ignored only because of `--at-most-once`.
    KeysTurnedOff,
    /// The requests have the same value in the field that `--key` names, and no idempotency key.
    OnlyName,
    /// The retry has a new value in that field, and no idempotency key.
    NewName,
    /// The retry has the same key or name, but other credentials.
    CallerChanged,
    /// The key is not where the contract or `--key` says that it belongs.
    MisplacedKey,
    /// The mock's contract refused the key, or its absence.
    KeyRefused(Refusal),
    /// A retry lacks something that the first attempt had.
    DefectiveRetry(DefectKind),
    /// A retry went to another path.
    PathChanged,
    /// The mock counted a repeated PUT, which may only have overwritten the first.
    PutWithQuery,
    /// The count seems to be the size of a page.
    FullPage,
    NewKey,
    /// Simultaneous copies with the same key all took effect.
    KeyNotLocked,
    /// The service failed after the effect, and did not keep the key.
    KeyReleased,
    KeyIgnored,
    /// Two tasks have the same key, so one received the other's response.
    SharedKey,
    /// The client sent the key of a completed operation with its next one.
    StuckKey,
    /// The client reported completed, although a request failed and its task has no effect.
    ErrorIgnored,
    GaveUp,
    GaveUpWithoutKey,
    /// The service replays an error to every retry.
    StoredError,
    /// The task is missing although no fault was injected.
    RejectedWithoutFault,
    /// A login or a query may have been counted as an effect.
    SeveralKinds,
    /// The client sent its write in an earlier run, and not in this one.
    StoredState,
    NoWrite,
    /// Under `--any-path`, no request arrived.
    NoRequest,
    /// Under `--any-path`, requests arrived, but none was a write.
    NoMatch,
    /// Under `--any-path`, the client stopped after a success.
    UnusableBody,
    /// The lab itself refused a write, as invalid or beyond its limits.
    Refused,
    /// The task took effect, but the client reported a failure.
    SuccessUnseen,
    UntestedTask,
    /// The run tested less than its fault promises, for example because the fault only hit a login.
    Shortfall(Shortfall),
    /// The run breaks a rule of `--at-most-once`.
    Violation(Violation),
    /// The run ended while the client had no response to a write.
    CutOff,
    /// The run ended before the client did, for no reason that the lab saw.
    StillRunning,
    /// The evidence allows more than one verdict. The *doubt* says why.
    Unknown(Option<Doubt>),
}

impl Problem {
    /// `None` if the run has no problem, even under `--strict`.
    pub(super) fn of(summary: &RunSummary, judgement: &Judgement, live: &Live, options: &Options) -> Option<Self> {
        // The lab's own doing comes first.
        if judgement.count_delay.is_some() {
            return Some(Self::Unknown(Some(Doubt::SlowCount)));
        }
        if summary.doubts.contains(&Doubt::HostRewritten) {
            return Some(Self::Unknown(Some(Doubt::HostRewritten)));
        }

        if let Some(defect) = summary.basis.defect() {
            return Some(Self::DefectiveRetry(defect.kind()));
        }
        if is_caused_by_path_change(summary, judgement) {
            return Some(Self::PathChanged);
        }
        if summary.result.verdict == Some(Verdict::Duplicate) {
            return Some(Self::of_duplicate(judgement, live, options));
        }
        if let Some(problem) = Self::of_hindered_test(summary, judgement, options) {
            return Some(problem);
        }
        Self::of_outcome(summary, judgement, live, options)
    }

    /// The reason, if any, why the client's write did not get a fair test.
    fn of_hindered_test(summary: &RunSummary, judgement: &Judgement, options: &Options) -> Option<Self> {
        let result = &summary.result;
        let has_failed_by_itself = has_failed_by_itself(judgement);

        // The time ran out.
        if result.cut_off {
            let has_response = judgement.is_fully_acknowledged || judgement.has_ended_with_error;
            return Some(if has_response { Self::StillRunning } else { Self::CutOff });
        }
        if judgement.has_ended_within_latency {
            return Some(Self::Latency);
        }

        // The lab or the mock's contract refused the write.
        let may_have_lost_write = result.verdict.is_none() && summary.doubts.contains(&Doubt::Refused);
        let has_lost_write = result.refused.requests > 0 && (result.attempts == 0 || has_failed_by_itself);
        if may_have_lost_write || has_lost_write {
            return Some(Self::Refused);
        }
        if let Some(refusal) = judgement.key_refusal
            && (lacks_effect(summary, options) || has_failed_by_itself || is_misreported(summary))
        {
            return Some(Self::KeyRefused(refusal));
        }

        // The count missed the write. A doubt about anything else has a remedy of its own.
        let doubts_only_count =
            summary.doubts.iter().all(|doubt| matches!(doubt, Doubt::CountIncomplete | Doubt::UncountedWrite));
        if judgement.full_page.is_some() && doubts_only_count && matches!(result.verdict, None | Some(Verdict::Missing))
        {
            return Some(Self::FullPage);
        }

        // The client did not send its write, or the fault did not hit it.
        if judgement.has_skipped_write && result.refused.requests == 0 {
            return Some(Self::StoredState);
        }
        if options.any_path.is_some() && has_failed_by_itself {
            return Some(Self::UnusableBody);
        }
        if result.attempts == 0 {
            return Some(match options.any_path {
                None => Self::NoWrite,
                Some(_) if judgement.has_unmatched_request => Self::NoMatch,
                Some(_) => Self::NoRequest,
            });
        }
        if has_failed_by_itself || has_fault_missed_write(judgement) {
            return judgement.shortfall.map(Self::Shortfall);
        }
        None
    }

    /// The problem of a run that was not hindered, and has no duplicate.
    fn of_outcome(summary: &RunSummary, judgement: &Judgement, live: &Live, options: &Options) -> Option<Self> {
        if summary.result.verdict.is_none() {
            return Some(Self::Unknown(summary.doubts.first().copied()));
        }

        let has_only_successes = judgement.is_fully_acknowledged && !judgement.has_ended_with_error;
        match summary.violation {
            Some(Violation::FailedWithEffect) if has_only_successes => return Some(Self::SuccessIgnored),
            Some(violation) => return Some(Self::Violation(violation)),
            None => {}
        }
        if lacks_effect(summary, options) {
            return Some(Self::of_missing(summary, judgement, live));
        }
        if let Some(shortfall) = judgement.shortfall {
            return Some(Self::Shortfall(shortfall));
        }
        if !summary.untested_tasks.is_empty() {
            return Some(Self::UntestedTask);
        }

        match summary.result.outcome? {
            OutcomeKind::FalseFailure if has_only_successes => Some(Self::SuccessIgnored),
            OutcomeKind::FalseFailure if has_stored_error(live) => Some(Self::StoredError),
            OutcomeKind::FalseFailure => Some(Self::SuccessUnseen),
            _ => None,
        }
    }

    fn of_missing(RunSummary { result, .. }: &RunSummary, judgement: &Judgement, live: &Live) -> Self {
        if judgement.assessment.remarks.contains(&Remark::ForeignReplay) {
            Self::SharedKey
        } else if result.refused.requests > 0 {
            Self::Refused
        } else if judgement.has_stuck_key {
            Self::StuckKey
        } else if judgement.is_fully_acknowledged {
            if has_request_without_effect(live) { Self::SuccessWithoutEffect } else { Self::TooFewWrites }
        } else if result.outcome == Some(OutcomeKind::FalseSuccess) {
            Self::ErrorIgnored
        } else if live.faulted_calls().next().is_none() {
            Self::RejectedWithoutFault
        } else if has_stored_error(live) {
            Self::StoredError
        } else if result.key_use == KeyUse::None {
            Self::GaveUpWithoutKey
        } else {
            Self::GaveUp
        }
    }

    fn of_duplicate(judgement: &Judgement, live: &Live, options: &Options) -> Self {
        let has_repeat = judgement.has_resent_task || live.faulted_calls().next().is_some();
        if judgement.has_several_kinds && !has_repeat {
            return Self::SeveralKinds;
        }
        if judgement.has_repeated_put_with_query {
            return Self::PutWithQuery;
        }

        let problem = Self::of_repeated_effect(judgement, live, options);
        let could_key_help = !matches!(problem, Self::KeylessApi | Self::ExtraEffects);
        let is_key_misplaced = judgement.key_places.misplacement(judgement.is_mcp).is_some();
        if could_key_help && is_key_misplaced { Self::MisplacedKey } else { problem }
    }

    /// Explains a duplicate by the keys of the two requests that took effect.
    fn of_repeated_effect(judgement: &Judgement, live: &Live, options: &Options) -> Self {
        let scenario = live.trace().scenario();
        let is_mock = live.trace().knows_contract();
        let takes_no_keys = is_mock && matches!(scenario.contract.keys, Keys::Ignored | Keys::Refused);
        let Some(RepeatedEffect { first, second, names, has_same_caller }) = &judgement.repeated_effect else {
            // With `has_only_names`, the trace's keys are only values of `--key`, such as order numbers. They prove
            // nothing about how the service treats idempotency keys.
            if !judgement.may_have_retry || judgement.assessment.has_only_names {
                return Self::ExtraEffects;
            }
            return if takes_no_keys { Self::KeylessApi } else { Self::of_unpaired_retry(live) };
        };

        let are_copies = first.call == second.call;
        let were_simultaneous = are_copies && live.longest_request_delay() <= scenario.network.latency;
        // A real service may keep separate keys for each caller.
        if !is_mock && !has_same_caller && first.key.is_some() && first.key == second.key {
            return Self::CallerChanged;
        }
        // `names` compares the values of the `--key` field. It is `None` unless both have one, and no idempotency key.
        match names {
            Some(Names::Different) if judgement.may_have_retry => return Self::NewName,
            Some(Names::Different) => return Self::ExtraEffects,
            Some(Names::Same) if were_simultaneous && !is_mock => return Self::KeyNotLocked,
            Some(Names::Same) => return Self::OnlyName,
            None => {}
        }

        let are_keys_turned_off = takes_no_keys && options.at_most_once && options.has_default_contract;
        let has_service_failed = fault_of(live, first.call).is_some_and(|fault| fault.service != ServiceOutcome::Works);
        match (first.key, second.key) {
            (Some(first), Some(second)) if first == second && are_keys_turned_off => Self::KeysTurnedOff,
            (None, None) if are_copies => Self::CopiedWithoutKey,
            _ if takes_no_keys && !are_copies => Self::KeylessApi,
            (None, _) | (_, None) => Self::NoKey,
            (first, second) if first != second => Self::NewKey,
            _ if were_simultaneous => Self::KeyNotLocked,
            _ if is_mock && has_service_failed => Self::KeyReleased,
            _ => Self::KeyIgnored,
        }
    }

    /// The events do not show which task took effect twice, so a cause has to hold for every request that had an
    /// effect.
    fn of_unpaired_retry(live: &Live) -> Self {
        let key_by_call: BTreeMap<_, _> = live.charges().iter().map(|entry| (entry.call, entry.key)).collect();
        let writes = key_by_call.len();
        let keyed_writes = key_by_call.values().flatten().count();
        if writes < 2 {
            Self::ExtraEffects
        } else if keyed_writes == 0 {
            Self::NoKey
        } else if keyed_writes == writes && live.keys() == live.calls_keyed() {
            Self::NewKey
        } else if keyed_writes == writes && live.keys() == 1 {
            Self::KeyIgnored
        } else {
            Self::ExtraEffects
        }
    }
}

fn is_caused_by_path_change(summary: &RunSummary, judgement: &Judgement) -> bool {
    // `Doubt::Refused` may come from the path change, because the mock payment API refuses an unknown path. Any other
    // doubt has its own advice.
    let has_other_doubt = summary.doubts.iter().any(|doubt| *doubt != Doubt::Refused);
    let has_other_cause = has_other_doubt || summary.result.cut_off || has_failed_by_itself(judgement);
    let has_wrong_result = summary.result.verdict != Some(Verdict::ExactlyOnce)
        || is_misreported(summary)
        || has_fault_missed_write(judgement);
    judgement.has_path_change && has_wrong_result && !has_other_cause
}

/// Whether the client failed for another reason than the fault.
const fn has_failed_by_itself(judgement: &Judgement) -> bool {
    matches!(judgement.shortfall, Some(Shortfall::FailsWithoutFault | Shortfall::FailsAfterSuccess))
}

const fn has_fault_missed_write(judgement: &Judgement) -> bool {
    matches!(judgement.shortfall, Some(Shortfall::MissedWrite { .. } | Shortfall::WriteNotIdentified))
}

fn is_misreported(summary: &RunSummary) -> bool {
    summary.result.outcome == Some(OutcomeKind::FalseFailure)
        || summary.violation == Some(Violation::CompletedWithoutEffect)
}

/// Whether a task stayed undone, and `--at-most-once` does not excuse that.
fn lacks_effect(summary: &RunSummary, options: &Options) -> bool {
    let may_be_missing = options.at_most_once && summary.result.refused.requests == 0;
    summary.result.verdict == Some(Verdict::Missing) && !may_be_missing
}

fn fault_of(live: &Live, call: u32) -> Option<&CallFault> {
    live.trace().scenario().fault.plan.call(call)
}

/// Whether a request had no effect, and neither a replay nor an injected fault accounts for that.
fn has_request_without_effect(live: &Live) -> bool {
    let explained: BTreeSet<u32> = live.charges().iter().map(|entry| entry.call).chain(live.faulted_calls()).collect();
    let is_mock = live.trace().knows_contract();
    !is_mock && (live.charges().is_empty() || explained.len() + (live.replays() as usize) < live.calls())
}

/// Whether the mock stored an injected 500 under the client's key, so that every retry gets the same error.
fn has_stored_error(live: &Live) -> bool {
    let scenario = live.trace().scenario();
    let is_error =
        |fault: &CallFault| matches!(fault.service, ServiceOutcome::ErrorBefore | ServiceOutcome::ErrorAfter);
    live.trace().knows_contract()
        && scenario.contract.stores_keys()
        && scenario.contract.stores == StoredOutcomes::Everything
        && live.keys() > 0
        && live.faulted_calls().filter_map(|call| scenario.fault.plan.call(call)).any(is_error)
}
