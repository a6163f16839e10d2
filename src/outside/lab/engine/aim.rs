//! Aims a fault at a request that writes. By default a fault hits the first POST, but that is often a login or a query.
//!
//! Requests are of one *kind* if they have the same route, such as `POST /login`, and the same field names.
//!
//! 1. If the client has already run without a fault, the fault skips the requests that wrote nothing in that run.
//! 2. The fault hits the next request, which becomes its *target*.
//! 3. If nothing shows that the target wrote, the next request of a new kind becomes the target.
//!
//! For example, the fault hits `POST /login`, the retry succeeds, and the count is unchanged. The fault then hits the
//! first `POST /orders` too.

use std::collections::HashSet;

use retryscope_core::sim::live::{FaultSchedule, Live};

use super::Setup;
use crate::evidence::{Fingerprint, Identity, KnownNonWrites, Ledger};

/// What tells the lab which requests write.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum WriteDetection {
    /// Every call to the mock payment API is a write.
    PaymentApiRoutes,
    /// A write raises the count.
    Count,
    /// The lab knows only the writes that the user names with `--match`.
    OnlyMatchOption,
}

#[derive(Debug, Default)]
pub(super) struct FaultAim {
    /// What wrote nothing in the fault-free run: the requests before its first write, and the kinds that only read.
    pub known_non_writes: KnownNonWrites,
    /// The kinds of request since the fault was first injected.
    seen_kinds: HashSet<Fingerprint>,
    target: Option<FaultTarget>,
    /// Whether the user has added a fault for the next call while the lab runs. The lab then does not aim.
    pub is_manual: bool,
}

/// The call that took the fault last.
#[derive(Clone, Copy, Debug)]
struct FaultTarget {
    call_index: usize,
    /// Whether the user's `--match` names this request as a write.
    is_declared_write: bool,
    /// Whether the client has received a success since. Before that, a new kind of request may be a reworded retry.
    has_recovered: bool,
}

impl FaultAim {
    /// Decides whether the next call gets the fault, and tells the simulator.
    pub(super) fn before_call(
        &mut self,
        call: &Identity,
        detection: WriteDetection,
        ledger: &Ledger,
        simulator: &mut Live,
    ) {
        if self.is_manual || detection == WriteDetection::PaymentApiRoutes {
            return;
        }

        let kind = call.request_kind();
        let is_target = match self.target {
            None => {
                // Step 1. If the fault-free run sent two logins before its first write, skip two logins here.
                let is_skipped = self.known_non_writes.consume_if_non_write(kind);
                !is_skipped
            }
            Some(target) => {
                let is_new_kind = !self.seen_kinds.contains(&kind);
                is_new_kind
                    && !self.known_non_writes.is_read_kind(kind)
                    && target.should_fault_move_on(detection, ledger)
            }
        };

        // By default the fault hits the first call. Suspend the fault if that call is not the target, and restart it
        // when a later call is.
        let is_first_call = simulator.calls() == 0;
        if is_first_call && !is_target {
            simulator.suspend_faults();
        } else if is_target && !is_first_call {
            simulator.restart_faults();
        }

        if is_target {
            let is_declared_write = call.is_declared_write();
            self.target = Some(FaultTarget { call_index: simulator.calls(), is_declared_write, has_recovered: false });
        }
        if self.target.is_some() {
            self.seen_kinds.insert(kind);
        }
    }

    pub(super) const fn record_success(&mut self) {
        if let Some(target) = &mut self.target {
            target.has_recovered = true;
        }
    }
}

impl FaultTarget {
    /// Step 3: the fault moves on if the client is past this request, and nothing shows that the request wrote.
    fn should_fault_move_on(self, detection: WriteDetection, ledger: &Ledger) -> bool {
        if detection == WriteDetection::Count {
            if ledger.has_proven_write() {
                return false;
            }
            self.has_recovered || ledger.succeeded_without_effect(self.call_index)
        } else {
            self.has_recovered && !self.is_declared_write
        }
    }
}

/// Whether a run's one fault is meant for its first write. Any other plan, such as one for calls 2 and 3, is followed
/// as written.
pub(super) fn is_fault_meant_for_first_write(setup: &Setup) -> bool {
    let plan = &setup.scenario.fault.plan;
    let starts_at_once = plan.call(1).is_some() || plan.outages.iter().any(|outage| outage.from.is_zero());
    let is_recurring = setup.when != FaultSchedule::AsPlanned;
    !is_recurring && plan.len() == 1 && starts_at_once
}
