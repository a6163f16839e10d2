//! Chooses the one problem to report, if a failed run shows several.
//!
//! For example, the lab stops a client at the time limit while its write has no response, and the task has no effect.
//! The problem is `StoppedDuringWrite`, because that may explain the missing effect too.
//!
//! The facts come from the `summary`, which is the report for the user, and from the engine's `judgement`, which has
//! any [shortfall](crate::lab::engine::TestShortfall).

use retryscope_core::sim::live::LiveSimulator;
use retryscope_core::trace::{Refusal, Verdict};

use super::Problem;
use super::missing_effect::has_stored_error;
use crate::evidence::{Doubt, Source};
use crate::lab::config::options::Options;
use crate::lab::engine::{AtMostOnceViolation, Judgement, RetryDifference, TestShortfall, UntestedWrite};
use crate::lab::report::result::{KeyUse, LabResult};
use crate::lab::report::summary::RunSummary;

impl Problem {
    /// The steps are in order of precedence. Returns `None` if the run has no problem.
    pub(in crate::lab::report) fn of(
        summary: &RunSummary,
        judgement: &Judgement,
        simulator: &LiveSimulator,
        options: &Options,
    ) -> Option<Self> {
        Self::of_interference_by_proxy(summary, judgement)
            .or_else(|| Self::of_bad_retry_or_duplicate(summary, judgement, simulator, options))
            .or_else(|| Self::of_rejected_certificate(judgement))
            .or_else(|| Self::of_time_limit(&summary.result, judgement))
            .or_else(|| Self::of_refusal_that_prevented_test(summary))
            .or_else(|| Self::of_client_failing_regardless_of_fault(summary, judgement, options))
            .or_else(|| Self::of_harmful_key_refusal(summary, judgement, options))
            .or_else(|| Self::of_untested_write(summary, judgement, options))
            .or_else(|| Self::of_outcome(summary, judgement, simulator, options))
            .map(|problem| problem.side_request_behind(judgement).unwrap_or(problem))
            .map(|problem| if problem.is_due_to_write_sent_once(judgement) { Self::SendsOneWriteOnce } else { problem })
    }

    /// For a run that nothing else fails.
    pub(in crate::lab::report) fn of_write_without_fault(write: &UntestedWrite, judgement: &Judgement) -> Self {
        let problem = Self::Shortfall(write.shortfall);
        problem.side_request_behind(judgement).unwrap_or(problem)
    }

    /// The usual advice for a client that gives up is `--at-most-once`. With several writes, that option then needs an
    /// operation ID in each of them, which the write without a key may not have.
    fn is_due_to_write_sent_once(self, judgement: &Judgement) -> bool {
        let runs = &judgement.separate_runs;
        let has_both_sorts = runs.iter().any(|run| run.has_key) && runs.iter().any(|run| !run.has_key);
        if !has_both_sorts || judgement.assessment.effects != Source::Observed {
            return false;
        }
        match self {
            Self::GaveUp | Self::GaveUpWithoutKey => judgement.is_aimed_at_keyless_write,
            Self::AtMostOnceViolation(AtMostOnceViolation::IndistinguishableTasks) => true,
            _ => false,
        }
    }

    /// In front of a real service, the lab is a proxy, and can itself disturb the run.
    fn of_interference_by_proxy(summary: &RunSummary, judgement: &Judgement) -> Option<Self> {
        // The proxy holds up each write while it counts the effects, which can cause a timeout.
        if judgement.harmful_count_delay.is_some() {
            return Some(Self::Inconclusive(Doubt::SlowCount));
        }
        // The proxy replaces the Host header, which can break a signature.
        if summary.doubts.contains(&Doubt::HostRewritten) {
            return Some(Self::Inconclusive(Doubt::HostRewritten));
        }
        None
    }

    fn of_bad_retry_or_duplicate(
        summary: &RunSummary,
        judgement: &Judgement,
        simulator: &LiveSimulator,
        options: &Options,
    ) -> Option<Self> {
        // A defective retry or a changed path can cause a duplicate, as when the key is lost. So the causes come first.
        if let Some(defect) = summary.request_facts.retry_defect() {
            return Some(Self::DefectiveRetry(defect.kind()));
        }
        if is_caused_by_path_change(summary, judgement) {
            return Some(Self::PathChanged);
        }
        if summary.result.verdict == Some(Verdict::Duplicate) {
            return Some(Self::of_duplicate(judgement, simulator, options));
        }
        None
    }

    /// A client that cannot connect also explains a missing write, and a run that lasts until its time limit.
    const fn of_rejected_certificate(judgement: &Judgement) -> Option<Self> {
        match judgement.shortfall {
            Some(shortfall @ TestShortfall::Certificate(_)) => Some(Self::Shortfall(shortfall)),
            _ => None,
        }
    }

    /// Two limits can cut a run short: the lab's limit for the client (`--for`), and the client's own timeout.
    fn of_time_limit(result: &LabResult, judgement: &Judgement) -> Option<Self> {
        let was_client_stopped = result.cut_off;
        if was_client_stopped {
            // The client had its response if all its tasks had succeeded, or its latest call had got an error.
            let has_response = judgement.has_success_for_every_task || judgement.last_response_was_error;
            return Some(if has_response { Self::StillRunning } else { Self::StoppedDuringWrite });
        }
        if judgement.gave_up_before_response_was_due {
            return Some(Self::TimeoutBelowLatency);
        }
        None
    }

    /// The lab itself can refuse a request, such as one with an unreadable body. That prevents the test in two cases.
    fn of_refusal_that_prevented_test(summary: &RunSummary) -> Option<Self> {
        let result = &summary.result;
        let has_refused_every_write = has_lab_refused_a_request(result) && result.attempts == 0;
        // The refused request may have been a task of its own, which can leave the run without a verdict.
        let has_refusal_left_verdict_open = result.verdict.is_none() && summary.doubts.contains(&Doubt::Refused);
        (has_refused_every_write || has_refusal_left_verdict_open).then_some(Self::RefusedByLab)
    }

    /// Explains why a client fails even without the fault. The lab and its setup are suspected first, and the client
    /// last.
    fn of_client_failing_regardless_of_fault(
        summary: &RunSummary,
        judgement: &Judgement,
        options: &Options,
    ) -> Option<Self> {
        if !has_failed_regardless_of_fault(judgement) {
            return None;
        }

        let is_any_path_mock = options.any_path.is_some();
        if has_lab_refused_a_request(&summary.result) {
            Some(Self::RefusedByLab)
        } else if let Some(problem) = Self::of_key_refusal(&summary.result, judgement) {
            Some(problem)
        } else if is_caused_by_stuck_count(summary, judgement) {
            Some(Self::CountStuckAtPageSize)
        } else if judgement.has_skipped_write {
            // The client sent a write in an earlier run, and left it out in this one.
            Some(Self::WriteSkipped)
        } else if is_any_path_mock {
            // The mock of `--any-path` makes up its responses, so they may lack a field that the client needs.
            Some(Self::UnusableMockResponse)
        } else if summary.result.attempts == 0 {
            Some(Self::NoWrite)
        } else {
            judgement.shortfall.map(Self::Shortfall)
        }
    }

    /// A service can refuse a request, for example because its key is missing. A client can recover from
    /// that, so the refusal is blamed only if something went wrong.
    fn of_harmful_key_refusal(summary: &RunSummary, judgement: &Judgement, options: &Options) -> Option<Self> {
        let has_gone_wrong = lacks_required_effect(summary, options) || is_client_report_wrong(summary);
        Self::of_key_refusal(&summary.result, judgement).filter(|_| has_gone_wrong)
    }

    /// A key with other arguments belongs either to a changed retry, or to the next operation.
    fn of_key_refusal(result: &LabResult, judgement: &Judgement) -> Option<Self> {
        let is_reuse = judgement.key_refusal == Some(Refusal::KeyReused) || judgement.last_request_was_invalid;
        let has_changed_retry =
            result.key_use == KeyUse::Same && matches!(judgement.retry_difference, Some(RetryDifference::Changed(_)));
        if is_reuse && judgement.has_reused_completed_key {
            Some(Self::ReusedCompletedKey)
        } else if judgement.last_request_was_invalid && has_changed_retry && result.charges > 0 {
            Some(Self::ChangedRetryRefused)
        } else {
            judgement.key_refusal.map(Self::KeyRefused)
        }
    }

    /// The verdict means nothing if the write was not counted, not sent, or not hit by the fault.
    fn of_untested_write(summary: &RunSummary, judgement: &Judgement, options: &Options) -> Option<Self> {
        if is_caused_by_stuck_count(summary, judgement) {
            return Some(Self::CountStuckAtPageSize);
        }
        // A write that the lab refused also looks skipped, although the client did send it.
        if judgement.has_skipped_write && !has_lab_refused_a_request(&summary.result) {
            return Some(Self::WriteSkipped);
        }
        if summary.result.attempts == 0 {
            let is_any_path_mock = options.any_path.is_some();
            if !is_any_path_mock {
                return Some(Self::NoWrite);
            }
            return Some(if judgement.has_unmatched_request { Self::NoMatchingRequest } else { Self::NoRequest });
        }
        if has_fault_missed_write(judgement) { judgement.shortfall.map(Self::Shortfall) } else { None }
    }

    /// Finds a problem in the verdict or the client's report. Duplicates have already been ruled out.
    fn of_outcome(
        summary: &RunSummary,
        judgement: &Judgement,
        simulator: &LiveSimulator,
        options: &Options,
    ) -> Option<Self> {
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
        // A false failure fails the run by itself, so it comes before the problems that fail it only under `--strict`.
        let is_tested = !judgement.shortfall.is_some_and(TestShortfall::may_leave_write_untested);
        if is_tested && summary.result.is_false_failure() {
            return Some(if has_ended_with_success {
                Self::SuccessIgnored
            } else if has_stored_error(simulator) {
                Self::StoredError
            } else {
                Self::SuccessUnseen
            });
        }
        if let Some(shortfall) = judgement.shortfall {
            return Some(Self::Shortfall(shortfall));
        }
        // Leaving out `--strict` would only reveal this shortfall.
        if let Some(write) = &judgement.untested_write {
            return Some(Self::Shortfall(write.shortfall));
        }
        if summary.untested_tasks.is_empty() { None } else { Some(Self::UntestedTask) }
    }
}

/// Whether the fault cannot be the reason for the client's failure. Either the client also fails without a fault, or it
/// failed although the mock had accepted all of its requests.
const fn has_failed_regardless_of_fault(judgement: &Judgement) -> bool {
    matches!(judgement.shortfall, Some(TestShortfall::FailsWithoutFault | TestShortfall::FailsAfterSuccess))
}

const fn has_fault_missed_write(judgement: &Judgement) -> bool {
    matches!(
        judgement.shortfall,
        Some(
            TestShortfall::FaultMissedWrite { .. }
                | TestShortfall::FaultMissedRoute
                | TestShortfall::OnlyUpdatesSent
                | TestShortfall::FaultHitUnauthorizedWrite { .. }
                | TestShortfall::WriteNotIdentified
        )
    )
}

const fn has_lab_refused_a_request(result: &LabResult) -> bool {
    result.refused.requests > 0
}

/// Whether the run went wrong because `--count` reads only the first page of a list. With 100 orders on a page, the
/// count stays at 100 despite a write. The effect then seems to be missing or uncounted.
fn is_caused_by_stuck_count(summary: &RunSummary, judgement: &Judgement) -> bool {
    let are_all_doubts_about_count =
        summary.doubts.iter().all(|doubt| matches!(doubt, Doubt::CountIncomplete | Doubt::UncountedWrite));
    let may_lack_effect = matches!(summary.result.verdict, None | Some(Verdict::Missing));
    judgement.count_stuck_at_page_size.is_some() && are_all_doubts_about_count && may_lack_effect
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
    // A path change can explain only one doubt: that the lab refused a write, as its mock does on an unknown path.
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

/// Whether the client's report is wrong in a run whose number of effects is acceptable.
fn is_client_report_wrong(summary: &RunSummary) -> bool {
    if summary.result.is_false_failure() {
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
