//! Decides whether a run tested anything. A *shortfall* is a reason why it tested less than its fault promises.
//!
//! Suppose that a client sends `POST /login` and then `POST /orders`. The order is *the write*: the request that the
//! user wants to test. But by default the lab takes every POST for a call, so the login can get the fault, and may even
//! be counted as an effect. A run with one effect therefore proves little, unless all of these hold:
//!
//! - The client works without a fault. The *baseline* is an earlier run that shows whether it does.
//! - The fault hit the write, and not just the login.
//! - A delay was longer than the client's timeout. A client that waits 120 s outlasts a delay of 90 s without a retry.

use retryscope_core::model::SimDuration;
use retryscope_core::trace::Verdict;

use super::call_index;
use super::state::EngineState;
use crate::evidence::{Assessment, Ledger};
use crate::lab::config::options::Options;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TestShortfall {
    /// The client does not complete even if no fault is injected.
    FailsWithoutFault,
    /// With `--any-path`, a mock accepts any request, and makes up a response. The client failed even so.
    FailsAfterSuccess,
    /// Under `--any-path`, the client gave up at a request that may be a login.
    WriteNotIdentified,
    FaultNotInjected,
    /// The fault hit no write that took effect. `request` is the number of the first call that it did hit.
    FaultMissedWrite {
        request: u32,
    },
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
        // A shortfall is needed only if the run could otherwise pass. It could if the login was counted as its one
        // effect, or if `--at-most-once` allows it to have no effect.
        let could_pass = assessment.verdict == Some(Verdict::ExactlyOnce) || options.at_most_once;
        let fails_by_itself = self.simulator.calls() > 0 && self.failure_cause() == FailureCause::Client;
        if could_pass && fails_by_itself { Some(TestShortfall::FailsWithoutFault) } else { None }
    }

    /// Under `--any-path`, a failed client may not have reached its write in three cases: it fails by itself, it failed
    /// after receiving only successes, or it gave up at a possible login.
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

        // Every task succeeded, so the client may have failed on a made-up response, such as a login without a token.
        let ledger = &self.ledger_state.as_ref()?.ledger;
        if ledger.has_success_for_every_task() {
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

    /// Checks in turn that the fault was injected, that it hit the write, and that it was more than a harmless delay.
    fn fault_shortfall(&self, assessment: &Assessment) -> Option<TestShortfall> {
        let simulator = &self.simulator;
        let plan = &self.setup.scenario.fault.plan;
        let Some(first_faulted_call) = simulator.faulted_calls().next() else {
            // A fault can also be planned for, say, the second lookup. It has hit if the client sent at least two.
            let has_hit_lookup = plan.lookups.iter().any(|fault| fault.lookup.get() as usize <= simulator.lookups());
            if plan.is_empty() || has_hit_lookup {
                return None;
            }
            // If the client made no call, then that is the problem to report, and not the unused fault.
            return if simulator.calls() == 0 { None } else { Some(TestShortfall::FaultNotInjected) };
        };

        let ledger = &self.ledger_state.as_ref()?.ledger;
        if self.fault_missed_write(assessment, ledger) {
            return Some(TestShortfall::FaultMissedWrite { request: first_faulted_call });
        }
        self.longest_outlasted_delay(ledger).map(TestShortfall::ClientOutlastedDelay)
    }

    /// In both examples below, the fault has hit the login.
    fn fault_missed_write(&self, assessment: &Assessment, ledger: &Ledger) -> bool {
        // Case 1: the client recovers and places its order. The number of effects is right, but the fault did not hit
        // the order.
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
