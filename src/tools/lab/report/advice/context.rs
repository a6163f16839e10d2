//! The facts about a failed run that decide the wording of its advice.
//!
//! For example, "Check that the count covers every row" only makes sense for a real service whose effects the lab
//! counts. The `*_hints` modules choose such sentences from these facts.

use retryscope_core::sim::live::FaultSchedule;
use retryscope_core::trace::{Report, Verdict};

use crate::evidence::{Source, Surplus};
use crate::lab::config::options::Options;
use crate::lab::engine::key::{KeyPlace, Protocol, VendorRule};
use crate::lab::engine::{
    AtMostOnceViolation, Engine, Judgement, LossMode, RepeatedEffect, RetryDifference, SeparateRun, TaskNaming,
    TestShortfall, is_mock,
};
use crate::lab::report::problem::Problem;
use crate::lab::report::result::{KeyUse, LabResult};

const ERROR_NOT_UNDERSTOOD: &str = "The client stopped at an error that the lab injected, and may not have \
    understood that error's body, whose format can differ from the real service's. Its output shows whether it \
    failed to parse the body.";

/// The service that answers the client's requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ServiceKind {
    /// The lab's mock payment API, which is the default.
    PaymentMock,
    /// The mock of `--any-path`, which accepts any request.
    AnyPath,
    /// A real service behind the lab's proxy.
    Upstream,
}

/// How far the requests show that the client pins its idempotency keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Pinning {
    /// A request had no key, or a retry had another key or other values.
    Absent,
    /// Every request had a key, but none was resent.
    Untested,
    /// Every retry had the key and the values of its first attempt.
    Shown,
}

impl Pinning {
    fn of(judgement: &Judgement, result: &LabResult) -> Self {
        // `key_use` takes an operation ID for a key.
        let has_one_key_per_task =
            result.key_use == KeyUse::Same && !judgement.assessment.has_operation_ids_but_no_keys;
        let has_equal_retries = matches!(judgement.retry_difference, None | Some(RetryDifference::Same));
        if !has_one_key_per_task || !has_equal_retries {
            Self::Absent
        } else if judgement.has_resent_task {
            Self::Shown
        } else {
            Self::Untested
        }
    }
}

/// How a run was set up, and the observations that its advice mentions.
#[expect(clippy::struct_excessive_bools, reason = "independent facts, not states")]
pub(in crate::lab::report) struct AdviceContext<'a> {
    pub(super) protocol: Protocol,
    pub(super) options: &'a Options,
    pub(super) service: ServiceKind,
    /// Whether the effects were counted, and not inferred from responses.
    pub(super) is_counted: bool,
    /// Whether `--every` or `--probability` chooses the requests that get the fault.
    pub(super) has_custom_fault_schedule: bool,
    /// Whether the scenario plans a fault for a call after the first.
    pub(super) has_fault_for_later_call: bool,
    /// How the client experiences a lost message (`--lost`).
    pub(super) loss_mode: LossMode,
    /// Whether the contract is a vendor's, which says where the key belongs.
    pub(super) has_vendor_contract: bool,
    /// Whether the lab has seen the client without a fault.
    pub(super) has_fault_free_run: bool,
    /// Whether that run had only one kind of write.
    pub(super) has_one_kind_of_write: bool,
    /// Whether a fault was planned for this run.
    pub(super) has_fault: bool,
    /// The first few routes that the lab took for writes.
    pub(super) routes: Vec<String>,
    /// How `--match` can test each write alone.
    pub(super) separate_runs: Vec<SeparateRun>,
    pub(super) task_naming: TaskNaming,
    /// Whether the lab takes several routes for writes without the user having selected them, although `--expect` has
    /// confirmed them.
    pub(super) has_confirmed_routes: bool,
    /// The write behind a duplicate, with its name, if it is not the one that got the fault.
    pub(super) surplus: Option<(Surplus, String)>,
    /// Whether the two requests behind a duplicate have different values, so that the second need not be a retry.
    pub(super) may_be_other_write: bool,
    /// The name of a write that got no fault, although it should have.
    untested_write: Option<String>,
    /// Whether a retry had other values than its first attempt, such as a new time of sending.
    pub(super) has_changed_retry: bool,
    pub(super) pinning: Pinning,
    pub(super) has_reported_unknown: bool,
    /// Whether the client reported "failed", although each task took effect once.
    pub(super) is_false_failure: bool,
    /// Whether the report "failed" comes only from the client's exit status.
    pub(super) has_failed_by_exit_status: bool,
    /// Whether the duplicate comes from a copy that the network made, and not from a retry.
    pub(super) is_duplicate_a_copy: bool,
    verdict: Option<Verdict>,
    /// The headers and fields in which a retry or a copy without a key repeated an ID, such as `X-Request-Id`.
    pub(super) repeated_id_places: Vec<KeyPlace>,
    /// Whether the client gave up at its first HTTP error, which the lab had injected.
    has_stopped_at_injected_error: bool,
    /// The factor by which `--time-scale` multiplies a fault's delays.
    pub(super) time_scale: f64,
    /// Why the run tested less than its fault promises, for example because the fault only hit a login.
    pub(super) shortfall: Option<TestShortfall>,
    /// Why the lab could not read the last request that it refused.
    refusal_reason: String,
    /// If the key was in the wrong place, the sentences that say where it was and where it belongs.
    pub(super) misplaced_key_advice: Option<String>,
    /// The count of effects, if it seems to be stuck at the page size of a list.
    stuck_count: Option<u64>,
}

impl<'a> AdviceContext<'a> {
    pub(in crate::lab::report) fn of(engine: &'a Engine, judgement: &Judgement, result: &LabResult) -> Self {
        let options = engine.options();
        let service = if options.any_path.is_some() {
            ServiceKind::AnyPath
        } else if engine.inspect(|simulator, _| is_mock(simulator)) {
            ServiceKind::PaymentMock
        } else {
            ServiceKind::Upstream
        };

        let setup = engine.setup();
        let report = engine.inspect(|simulator, _| simulator.report_so_far());
        Self {
            protocol: judgement.protocol,
            options,
            service,
            is_counted: judgement.assessment.effects == Source::Observed,
            has_custom_fault_schedule: setup.when != FaultSchedule::AsPlanned,
            has_fault_for_later_call: setup.scenario.fault.plan.calls.iter().any(|fault| fault.call.get() > 1),
            loss_mode: setup.lost,
            has_vendor_contract: VendorRule::for_contract(&setup.scenario.contract).is_some(),
            has_fault_free_run: engine.has_baseline(),
            has_one_kind_of_write: engine.has_one_kind_of_write(),
            has_fault: !setup.scenario.fault.plan.is_empty(),
            routes: judgement.side_requests.routes.clone(),
            separate_runs: judgement.separate_runs.clone(),
            task_naming: judgement.task_naming.clone(),
            has_confirmed_routes: judgement.side_requests.are_confirmed && judgement.side_requests.routes.len() > 1,
            surplus: judgement.surplus.clone(),
            may_be_other_write: judgement.repeated_effect.as_ref().is_some_and(|pair| pair.has_other_values),
            untested_write: judgement.untested_write.as_ref().map(|write| write.name.clone()),
            has_changed_retry: matches!(judgement.retry_difference, Some(RetryDifference::Changed(_))),
            pinning: Pinning::of(judgement, result),
            has_reported_unknown: matches!(report, Some((_, Report::UnknownEscalate))),
            is_false_failure: result.is_false_failure(),
            has_failed_by_exit_status: judgement.has_failed_by_exit_status,
            is_duplicate_a_copy: judgement.repeated_effect.as_ref().is_some_and(RepeatedEffect::is_copy),
            verdict: judgement.assessment.verdict,
            has_stopped_at_injected_error: judgement.has_stopped_at_injected_error,
            repeated_id_places: judgement.repeated_id_places.clone(),
            time_scale: setup.time_scale,
            shortfall: judgement.shortfall,
            refusal_reason: engine.refused().why,
            misplaced_key_advice: judgement.key_places.misplacement_warning(judgement.protocol),
            stuck_count: judgement.count_stuck_at_page_size,
        }
    }

    /// The text before the usual cause, which names the write that it is about, unless that write got the fault.
    pub(super) fn cause_lead(&self, problem: Problem) -> String {
        match &self.surplus {
            Some((_, write)) if problem == Problem::AddedWrite => {
                format!("After the fault, the client sent an extra write, {write}.")
            }
            Some((Surplus::RepeatedWrite(_), write)) if problem.explains_repeat() => {
                format!("{write} took effect twice, although another write got the fault.")
            }
            _ => String::new(),
        }
    }

    /// The text that follows the usual cause of a problem. Empty if this run has nothing to add.
    pub(super) fn cause_detail(&self, problem: Problem) -> String {
        if self.may_not_understand_error(problem) {
            return ERROR_NOT_UNDERSTOOD.to_owned();
        }
        match (problem, self.stuck_count) {
            (Problem::RefusedByLab, _) if !self.refusal_reason.is_empty() => {
                format!("Its reason: {}.", self.refusal_reason.trim_end_matches('.'))
            }
            (Problem::KeyRefused(refusal), _) => format!("Its reason: {refusal}."),
            (Problem::CountStuckAtPageSize, Some(rows)) => {
                format!("The count stayed at {rows}, which may be one full page.")
            }
            (Problem::Shortfall(TestShortfall::FaultHitUnauthorizedWrite { status, .. }), _) => {
                format!("The service rejected it with {status}.")
            }
            (
                Problem::WriteSkipped
                | Problem::Shortfall(TestShortfall::OtherKindUntested | TestShortfall::AimedWriteMissed),
                _,
            ) => self.untested_write.as_ref().map_or_default(|write| format!("No fault tested {write}.")),
            (Problem::GuessedRoute, _) if self.verdict == Some(Verdict::Duplicate) => {
                "The count proves the duplicate, but does not show its cause.".to_owned()
            }
            _ => String::new(),
        }
    }

    /// Whether the problem may only have arisen because the client could not parse an error that the lab injected.
    pub(super) const fn may_not_understand_error(&self, problem: Problem) -> bool {
        // The error probably went to a login, which `--match` leaves out.
        if self.has_fault_free_run && matches!(problem, Problem::Shortfall(TestShortfall::WriteNotIdentified)) {
            return false;
        }
        self.has_stopped_at_injected_error
            && matches!(
                problem,
                Problem::GaveUp
                    | Problem::GaveUpWithoutKey
                    | Problem::SuccessUnseen
                    | Problem::Shortfall(TestShortfall::WriteNotIdentified)
                    | Problem::AtMostOnceViolation(AtMostOnceViolation::FailedWithEffect)
            )
    }
}
