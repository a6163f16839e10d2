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
//! `evidence.ledger` records what each call did. Only the deprecated `Engine::work_elsewhere` has no `evidence`. A
//! ledger is *fully acknowledged* if the client has received a success for every task.

use std::collections::HashSet;

use retryscope_core::model::SimDuration;
use retryscope_core::model::fault::{CallFault, MessageDelivery, RequestDelivery};
use retryscope_core::sim::live::Live;
use retryscope_core::trace::{Report, Verdict};

use super::LossMode;
use super::state::State;
use crate::evidence::{Assessment, Fingerprint, Prelude};
use crate::lab::config::options::Options;

/// What a run without a fault has shown about the client.
#[derive(Clone, Debug, Default)]
pub(crate) struct Baseline {
    /// The requests that a fault should skip because they wrote nothing, such as a login.
    pub prelude: Prelude,
    /// The kinds of request that had an effect.
    pub write_kinds: HashSet<Fingerprint>,
    pub has_client_failed: bool,
}

/// Why a run tested less than its fault promises.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Shortfall {
    /// The client does not complete even if no fault is injected.
    FailsWithoutFault,
    /// The client stopped although the mock of `--any-path` had accepted all of its requests.
    FailsAfterSuccess,
    /// Under `--any-path`, the client gave up at a request that may be a login.
    WriteNotIdentified,
    /// No request met the fault.
    NotInjected,
    /// The fault hit no write that took effect. `request` is the number of the first call that it did hit.
    MissedWrite { request: u32 },
    /// The delay of this length ended before the client gave up, so it never retried.
    DelayOutlasted(SimDuration),
}

impl Shortfall {
    /// Whether the run fails even without `--strict` and `--at-most-once`.
    pub(crate) const fn is_untested(self) -> bool {
        !matches!(self, Self::DelayOutlasted(_))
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
            Self::NotInjected => "the fault was never injected, so nothing was tested".to_owned(),
            Self::MissedWrite { request } => {
                format!("the fault went to request {request} and hit no counted write, so nothing was tested")
            }
            Self::DelayOutlasted(delay) => {
                format!("the client outlasted the delay of {}, so no retry was provoked", delay.human())
            }
        }
    }
}

impl State {
    /// `None` if the run tested what it was meant to.
    pub(super) fn shortfall(&self, assessment: &Assessment, options: &Options) -> Option<Shortfall> {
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
    fn failed_client_shortfall(&self, assessment: &Assessment, options: &Options) -> Option<Shortfall> {
        // `--at-most-once` also accepts a run without any effect.
        let could_pass = assessment.verdict == Some(Verdict::ExactlyOnce) || options.at_most_once;
        let fails_by_itself = self.live.calls() > 0 && self.is_failure_unprovoked();
        if could_pass && fails_by_itself { Some(Shortfall::FailsWithoutFault) } else { None }
    }

    /// The mock of `--any-path` stands in for any API. It cannot tell a login from a write, and its made-up response
    /// may be what made the client fail.
    fn failed_client_shortfall_on_any_path(&self, assessment: &Assessment, options: &Options) -> Option<Shortfall> {
        let has_sent_request = self.live.calls() > 0 || self.has_unmatched_request();
        if !has_sent_request {
            return None;
        }
        if self.is_failure_unprovoked() {
            return Some(Shortfall::FailsWithoutFault);
        }
        if self.current.baseline.is_some() {
            // A failed baseline was handled above. So the client can work with the mock, and the fault made it fail.
            return None;
        }
        if self.evidence.as_ref()?.ledger.is_fully_acknowledged() {
            return Some(Shortfall::FailsAfterSuccess);
        }

        // Unless the user has named the write, the one effect that the mock counted may be a login.
        let may_be_login = assessment.verdict == Some(Verdict::ExactlyOnce) && options.any_path_writes.is_empty();
        if may_be_login { Some(Shortfall::WriteNotIdentified) } else { None }
    }

    /// Whether the client's failure needed no fault: this run had none, or the client failed in the baseline too.
    fn is_failure_unprovoked(&self) -> bool {
        self.is_fault_free() || self.current.baseline.as_ref().is_some_and(|baseline| baseline.has_client_failed)
    }

    /// What this run shows about the client. A run with a fault gives an empty baseline.
    pub(super) fn as_baseline(&self) -> Baseline {
        match &self.evidence {
            Some(evidence) if self.is_fault_free() => Baseline {
                prelude: evidence.ledger.prelude(),
                write_kinds: evidence.ledger.write_kinds(),
                has_client_failed: self.has_client_failed(),
            },
            _ => Baseline::default(),
        }
    }

    fn is_fault_free(&self) -> bool {
        self.setup.scenario.fault.plan.is_empty() && self.live.faulted_calls().next().is_none()
    }

    /// Checks in turn that the fault was injected, that it hit a write, and that it was more than a harmless delay.
    fn fault_shortfall(&self, assessment: &Assessment) -> Option<Shortfall> {
        let live = &self.live;
        let plan = &self.setup.scenario.fault.plan;
        let Some(first_faulted_call) = live.faulted_calls().next() else {
            // A fault can also be planned for a lookup, such as the second one that the client sends.
            let has_hit_lookup = plan.lookups.iter().any(|fault| fault.lookup.get() as usize <= live.lookups());
            let is_missed = live.calls() > 0 && !plan.is_empty() && !has_hit_lookup;
            return is_missed.then_some(Shortfall::NotInjected);
        };

        let ledger = &self.evidence.as_ref()?.ledger;
        let has_hit_only_reads = live.faulted_calls().all(|call| ledger.succeeded_without_effect(ledger_index(call)));
        // For example, the fault hit a login, whose retry succeeded, and the client then failed without any effect.
        let stopped_before_write = has_hit_only_reads && assessment.effective == 0 && self.has_client_failed();
        // Or the client went on after that login, and its write took effect once without meeting any fault.
        let would_pass_untested = assessment.verdict == Some(Verdict::ExactlyOnce) && !assessment.has_tested_effect;
        if stopped_before_write || would_pass_untested {
            return Some(Shortfall::MissedWrite { request: first_faulted_call });
        }

        // The fault provoked nothing if every call that it hit was only delayed, and was never resent.
        let mut longest_delay = SimDuration::ZERO;
        for call in live.faulted_calls() {
            if ledger.was_resent(ledger_index(call)) {
                return None;
            }
            let delay = self.outlasted_delay(call)?;
            longest_delay = longest_delay.max(delay);
        }
        Some(Shortfall::DelayOutlasted(longest_delay))
    }

    /// The delay of a call. `None` unless the call was delayed, and the client still learned its result.
    fn outlasted_delay(&self, call: u32) -> Option<SimDuration> {
        // The client waited until the response came.
        if let Some(waited) = self.current.outlasted_delays.get(&call) {
            return Some(*waited);
        }

        // Or it timed out, and could look up the effect: a lookup at 100 s finds a request that was delayed by 90 s.
        // That holds only if the client reported after the request had arrived. At 60 s, there was nothing to find.
        let live = &self.live;
        let has_completed = live.report_so_far().is_some_and(|(_, report)| report == Report::Completed);
        let is_request_delayed = live.trace().scenario().fault.plan.call(call).is_some_and(delays_request);
        let has_completed_after_arrival = has_completed && self.current.has_reported_after_arrivals;
        if is_request_delayed && has_completed_after_arrival { Some(live.longest_request_delay()) } else { None }
    }

    /// Whether the client left out a write that it had sent in an earlier run, as if it remembered the result.
    pub(super) fn has_skipped_write(&self) -> bool {
        let calls = self.live.calls();
        if !self.current.follows_run_with_writes {
            return false;
        }
        if calls == 0 {
            return true;
        }

        let (Some(baseline), Some(evidence)) = (&self.current.baseline, &self.evidence) else { return false };
        let sent_kinds: HashSet<Fingerprint> = (0..calls).map(|call| evidence.ledger.kind_of_call(call)).collect();
        // For example, the baseline had an order and an email, and this run has only the order. That is suspect only
        // if everything succeeded, because a failed order would explain the missing email.
        let has_only_successes = evidence.ledger.is_fully_acknowledged() && !self.has_client_failed();
        has_only_successes && !baseline.write_kinds.is_subset(&sent_kinds)
    }

    /// Whether a fault made a request fail, and the client sent nothing after it.
    pub(super) fn gave_up_at_once(&self) -> bool {
        let Some(evidence) = &self.evidence else { return false };
        let has_fault = self.live.faulted_calls().next().is_some();
        has_fault && !evidence.ledger.is_fully_acknowledged() && !evidence.ledger.may_have_retry()
    }

    /// Whether the client's last request got an error that the lab had injected, and the client then gave up.
    pub(super) fn stopped_at_injected_error(&self) -> bool {
        let Some(call) = self.current.last_error_call else { return false };
        let is_last_call = call as usize == self.live.calls();
        is_last_call && self.live.faulted_calls().any(|faulted| faulted == call) && self.gave_up_at_once()
    }

    /// Whether a response was lost, and the client ended the run by giving up on it.
    pub(super) fn ended_in_timeout(&self) -> bool {
        let last = u32::try_from(self.live.calls()).unwrap_or(u32::MAX);
        let fault = self.live.trace().scenario().fault.plan.call(last);
        self.setup.lost == LossMode::Hold
            && self.current.abandoned.contains(&last)
            && fault.is_some_and(|fault| fault.response == MessageDelivery::Lost)
    }
}

/// The simulator numbers calls from 1, and the ledger from 0.
const fn ledger_index(call: u32) -> usize {
    call as usize - 1
}

/// Whether a fault delays a call's request or response.
pub(super) fn is_delayed(live: &Live, call: u32) -> bool {
    let fault = live.trace().scenario().fault.plan.call(call);
    fault.is_some_and(|fault| is_delay(fault.response) || delays_request(fault))
}

const fn delays_request(fault: &CallFault) -> bool {
    matches!(fault.request, RequestDelivery::Once(delivery) if is_delay(delivery))
}

const fn is_delay(delivery: MessageDelivery) -> bool {
    matches!(delivery, MessageDelivery::Delayed(_) | MessageDelivery::Drawn { .. })
}
