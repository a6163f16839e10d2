//! Aims a fault at the request that writes. A client's first POST is often a login or a query.
//!
//! The fault skips the requests that wrote nothing in the fault-free run. Until the count shows that it has hit a
//! write, it then moves on to the first request of each further kind.
//!
//! Requests are of one *kind* if they have the same operation, such as `POST /login`, and the same field names. The
//! *count* is the real service's number of effects, as `--count` reads it. For example, the fault hits `POST /login`,
//! the retry succeeds, and the count is unchanged. The fault then hits the first `POST /orders` too.

use std::collections::HashSet;

use retryscope_core::sim::live::{FaultSchedule, Live};

use super::Setup;
use crate::evidence::{Fingerprint, Identity, Ledger, Prelude};

/// What tells the lab which requests write.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum WriteEvidence {
    /// The mock payment API: every call is a write.
    Known,
    Count,
    /// Nothing but `--match`.
    None,
}

#[derive(Debug, Default)]
pub(super) struct Aim {
    /// The requests that wrote nothing in the fault-free run.
    pub prelude: Prelude,
    /// The kinds of request since the fault was first injected.
    kinds: HashSet<Fingerprint>,
    target: Option<Target>,
    /// Whether the user has armed a fault, and so aims for themselves.
    pub is_manual: bool,
}

/// The call that took the fault last.
#[derive(Clone, Copy, Debug)]
struct Target {
    /// Counted from 0.
    call: usize,
    /// Whether the user's `--match` names this request as a write.
    is_declared_write: bool,
    /// Whether the client has received a success since. Before that, a new kind of request may be a reworded retry.
    has_recovered: bool,
}

impl Aim {
    /// Decides whether the next call gets the fault.
    pub(super) fn before_call(&mut self, call: &Identity, evidence: WriteEvidence, ledger: &Ledger, live: &mut Live) {
        if self.is_manual || evidence == WriteEvidence::Known {
            return;
        }

        let kind = call.kind();
        let is_target = match self.target {
            None => !self.prelude.take(kind),
            Some(target) => {
                !self.kinds.contains(&kind) && !self.prelude.is_read(kind) && target.may_be_read(evidence, ledger)
            }
        };

        // By default the fault hits the first call. Hold it back there, or start it again for a later target.
        let is_first_call = live.calls() == 0;
        if is_first_call && !is_target {
            live.suspend_faults();
        } else if is_target && !is_first_call {
            live.restart_faults();
        }

        if is_target {
            let is_declared_write = call.is_declared_write();
            self.target = Some(Target { call: live.calls(), is_declared_write, has_recovered: false });
        }
        if self.target.is_some() {
            self.kinds.insert(kind);
        }
    }

    pub(super) const fn record_success(&mut self) {
        if let Some(target) = &mut self.target {
            target.has_recovered = true;
        }
    }
}

impl Target {
    /// Whether the client is past this request, and nothing shows that it wrote.
    fn may_be_read(self, evidence: WriteEvidence, ledger: &Ledger) -> bool {
        if evidence == WriteEvidence::Count {
            !ledger.has_proven_write() && (self.has_recovered || ledger.is_empty_success(self.call))
        } else {
            self.has_recovered && !self.is_declared_write
        }
    }
}

/// Whether a run's one fault is meant for its first write. Any other plan, such as one for calls 2 and 3, is followed
/// as written.
pub(super) fn is_aimed(setup: &Setup) -> bool {
    let plan = &setup.scenario.fault.plan;
    let starts_at_once = plan.call(1).is_some() || plan.outages.iter().any(|outage| outage.from.is_zero());
    setup.when == FaultSchedule::AsPlanned && plan.len() == 1 && starts_at_once
}
