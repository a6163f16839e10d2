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

use retryscope_core::sim::live::{FaultSchedule, LiveSimulator};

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
    NoEvidence,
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
    /// Whether the client has received any success since this call took the fault. Until then, a request of a new kind
    /// may only be a reworded retry of this call.
    has_client_seen_success: bool,
}

impl FaultAim {
    /// Decides whether the next call gets the fault, and tells the simulator.
    pub(super) fn before_call(
        &mut self,
        call: &Identity,
        detection: WriteDetection,
        ledger: &Ledger,
        simulator: &mut LiveSimulator,
    ) {
        // There is nothing to aim if the user has chosen the call, or if every call is a write.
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
                // Step 3. The fault has already hit a request, which may not have been the write.
                let is_new_kind = !self.seen_kinds.contains(&kind);
                is_new_kind
                    && !self.known_non_writes.is_read_kind(kind)
                    && target.should_fault_move_on(detection, ledger)
            }
        };

        // The simulator injects the fault into call 1. If the target comes later, suspend the fault until then.
        // `restart_faults` makes the simulator treat the target as call 1.
        let is_first_call = simulator.calls() == 0;
        if is_first_call && !is_target {
            simulator.suspend_faults();
        } else if is_target && !is_first_call {
            simulator.restart_faults();
        }

        if is_target {
            let is_declared_write = call.is_declared_write();
            self.target =
                Some(FaultTarget { call_index: simulator.calls(), is_declared_write, has_client_seen_success: false });
        }
        if self.target.is_some() {
            self.seen_kinds.insert(kind);
        }
    }

    pub(super) const fn record_client_saw_success(&mut self) {
        if let Some(target) = &mut self.target {
            target.has_client_seen_success = true;
        }
    }
}

impl FaultTarget {
    /// Whether the fault should leave this target, such as a login, and hit a request of a new kind too.
    fn should_fault_move_on(self, detection: WriteDetection, ledger: &Ledger) -> bool {
        // Without a count, keep a target that `--match` calls a write. Move on from any other target once the client
        // has succeeded.
        if detection != WriteDetection::Count {
            return !self.is_declared_write && self.has_client_seen_success;
        }

        // The search for a write ends as soon as any request of the run has raised the count.
        if ledger.has_proven_write() {
            return false;
        }
        if self.has_client_seen_success {
            return true;
        }
        // The service may have accepted the login, while the fault hid that success from the client.
        ledger.succeeded_without_effect(self.call_index)
    }
}

/// Whether the lab should aim the run's fault. It aims only a single fault that is planned for call 1, or a single
/// outage that starts at time 0. Any other plan, such as one for calls 2 and 3, is followed as written.
pub(super) fn is_fault_meant_for_first_write(setup: &Setup) -> bool {
    let plan = &setup.scenario.fault.plan;
    let starts_at_once = plan.call(1).is_some() || plan.outages.iter().any(|outage| outage.from.is_zero());
    let is_recurring = setup.when != FaultSchedule::AsPlanned;
    !is_recurring && plan.len() == 1 && starts_at_once
}
