//! Decides whether a run tested anything. A *shortfall* is a reason why it tested less than its fault promises.
//!
//! One effect proves little unless all of these hold:
//!
//! - The client works without a fault. The *baseline* is an earlier run that shows whether it does.
//! - The fault hit a write, and not just a login that came before it.
//! - A delay was longer than the client's timeout. A client that waits 120 s *outlasts* a delay of 90 s, and never
//!   retries.
//!
//! A *call* is a request that the lab takes for a write. `live` is the simulator that injects the faults, and
//! `evidence.ledger` records what each call did. With `--any-path`, a mock stands in for any API, and accepts every
//! request.

use retryscope_core::model::SimDuration;
use retryscope_core::trace::Verdict;

use super::call_index;
use super::state::EngineState;
use crate::evidence::{Assessment, Ledger};
use crate::lab::config::options::Options;

/// Why a run tested less than its fault promises.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TestShortfall {
    /// The client does not complete even if no fault is injected.
    FailsWithoutFault,
    /// The client stopped although the mock of `--any-path` had accepted all of its requests.
    FailsAfterSuccess,
    /// Under `--any-path`, the client gave up at a request that may be a login.
    WriteNotIdentified,
    /// No request met the fault.
    FaultNotInjected,
    /// The fault hit no write that took effect. `request` is the number of the first call that it did hit.
    FaultMissedWrite { request: u32 },
    /// The delay of this length ended before the client gave up, so it never retried.
    ClientOutlastedDelay(SimDuration),
}

impl TestShortfall {
    /// Whether the write may not have been tested at all, which always fails the run. An outlasted delay did reach the
    /// write, so it fails only under `--strict` or `--at-most-once`.
    pub(crate) const fn may_leave_write_untested(self) -> bool {
        !matches!(self, Self::ClientOutlastedDelay(_))
    }

    pub(crate) fn reason(self) -> String {
        match self {
            Self::FailsWithoutFault => "the client fails even without a fault, so nothing was tested".to_owned(),
            Self::FailsAfterSuccess => {
                "the client failed after the mock had accepted its requests, so its write may be untested".to_owned()
            }
            Self::WriteNotIdentified => {
                "the client gave up at a request that may be a login, so its write may be untested".to_owned()
            }
            Self::FaultNotInjected => "the fault was never injected, so nothing was tested".to_owned(),
            Self::FaultMissedWrite { request } => {
                format!("the fault went to request {request} and hit no counted write, so nothing was tested")
            }
            Self::ClientOutlastedDelay(delay) => {
                format!("the client outlasted the delay of {}, so no retry was provoked", delay.human())
            }
        }
    }
}

/// What made the client fail.
#[derive(PartialEq, Eq)]
enum FailureCause {
    /// It fails by itself: this run had no fault, or the client failed in the baseline too.
    Client,
    /// It did not fail in the baseline, so the fault made the difference.
    Fault,
    /// There is no baseline to compare with.
    Unknown,
}

/// [`EngineState`] is the engine's data: the lab's set-up, and all that has happened in the current run.
impl EngineState {
    /// `None` if the run tested what it was meant to.
    pub(super) fn shortfall(&self, assessment: &Assessment, options: &Options) -> Option<TestShortfall> {
        let client_shortfall = if !self.has_client_failed() {
            None
        } else if self.is_any_path {
            self.failed_client_shortfall_on_any_path(assessment, options)
        } else {
            self.failed_client_shortfall(assessment, options)
        };
        client_shortfall.or_else(|| self.fault_shortfall(assessment))
    }

    /// A client that fails by itself may never have reached its write, so its run must not pass.
    fn failed_client_shortfall(&self, assessment: &Assessment, options: &Options) -> Option<TestShortfall> {
        // A shortfall is needed only if the run could otherwise pass. Normally that takes the verdict `ExactlyOnce`.
        // With `--at-most-once`, a run without any effect can pass too.
        let could_pass = assessment.verdict == Some(Verdict::ExactlyOnce) || options.at_most_once;
        let fails_by_itself = self.simulator.calls() > 0 && self.failure_cause() == FailureCause::Client;
        if could_pass && fails_by_itself { Some(TestShortfall::FailsWithoutFault) } else { None }
    }

    /// The mock of `--any-path` cannot tell a login from a write, and its made-up response may be what made the client
    /// fail.
    fn failed_client_shortfall_on_any_path(&self, assessment: &Assessment, options: &Options) -> Option<TestShortfall> {
        // `--match` selects the requests that become calls. Any other request is *unmatched*.
        let has_sent_request = self.simulator.calls() > 0 || self.has_unmatched_request();
        if !has_sent_request {
            return None;
        }
        match self.failure_cause() {
            FailureCause::Client => return Some(TestShortfall::FailsWithoutFault),
            FailureCause::Fault => return None,
            FailureCause::Unknown => {}
        }

        // Only the deprecated `Engine::work_elsewhere` runs without evidence. It skips the checks that need a ledger.
        let Some(evidence) = &self.ledger_state else { return None };
        let has_every_task_succeeded = evidence.ledger.has_success_for_every_task();
        if has_every_task_succeeded {
            return Some(TestShortfall::FailsAfterSuccess);
        }

        // Unless the user has named the write with `--match`, the one effect that the mock counted may be a login.
        let may_be_login = assessment.verdict == Some(Verdict::ExactlyOnce) && !options.has_any_path_match();
        if may_be_login { Some(TestShortfall::WriteNotIdentified) } else { None }
    }

    fn failure_cause(&self) -> FailureCause {
        if self.is_fault_free() {
            return FailureCause::Client;
        }
        match &self.current_run.earlier_baseline {
            Some(baseline) if baseline.has_client_failed => FailureCause::Client,
            Some(_) => FailureCause::Fault,
            None => FailureCause::Unknown,
        }
    }

    /// Checks in turn that the fault was injected, that it hit a write, and that it was more than a harmless delay.
    fn fault_shortfall(&self, assessment: &Assessment) -> Option<TestShortfall> {
        let live = &self.simulator;
        let plan = &self.setup.scenario.fault.plan;
        let Some(first_faulted_call) = live.faulted_calls().next() else {
            // A fault can also be planned for, say, the second lookup. It has hit if the client sent at least two.
            let has_hit_lookup = plan.lookups.iter().any(|fault| fault.lookup.get() as usize <= live.lookups());
            if plan.is_empty() || has_hit_lookup {
                return None;
            }
            // If the client made no call, then that is the problem to report, and not the unused fault.
            return if live.calls() == 0 { None } else { Some(TestShortfall::FaultNotInjected) };
        };

        let Some(evidence) = &self.ledger_state else { return None };
        if self.fault_missed_write(assessment, &evidence.ledger) {
            return Some(TestShortfall::FaultMissedWrite { request: first_faulted_call });
        }
        self.longest_outlasted_delay(&evidence.ledger).map(TestShortfall::ClientOutlastedDelay)
    }

    /// Whether the fault missed the write. For example, a client logs in and then orders, and the fault hits the login.
    fn fault_missed_write(&self, assessment: &Assessment, ledger: &Ledger) -> bool {
        // Case 1: the client recovers and places its order. The number of effects is right, but no fault has tested
        // any task that had an effect.
        if assessment.verdict == Some(Verdict::ExactlyOnce) && !assessment.has_fault_hit_task_with_effect {
            return true;
        }

        // Case 2: the client gives up before it orders, so nothing is written. The lab can tell that the login is not a
        // write, because the service accepted it and the count did not change.
        let has_hit_only_non_writes =
            self.simulator.faulted_calls().all(|call| ledger.succeeded_without_effect(call_index(call)));
        let tasks_with_effect = assessment.effective;
        has_hit_only_non_writes && tasks_with_effect == 0 && self.has_client_failed()
    }
}
