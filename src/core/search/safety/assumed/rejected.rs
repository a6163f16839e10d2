//! Does the service reject every request of this client?
//!
//! For example, a client that omits a required key never charges twice, but never works either. The safety check fails
//! such a client, and reports "It wrongly assumes that the service accepts this client's requests".

use super::Assumptions;
use crate::model::spec::HasSpec as _;
use crate::search::assumption::{Assumption, AssumptionKind};
use crate::search::bounds::Forbid;
use crate::search::counterexample::Counterexample;
use crate::search::safety::{ExtraRuns, Failure, Trigger};

/// Unlike other assumptions, `RequestsAccepted` is listed for a policy only if it is already known to be false.
pub(super) fn marks_rejected_client(assumption: &Assumption) -> bool {
    assumption.kind == AssumptionKind::RequestsAccepted
}

impl ExtraRuns {
    /// A failure if the service rejects every request of this client.
    pub(crate) fn failure_if_always_rejected(&self, forbid: &[Forbid]) -> Option<Failure> {
        // Report this only if the check forbids both duplicates and false successes, as it does by default. A user who
        // forbids less is asking about specific outcomes, and not whether the client works.
        let is_full_check = Forbid::USUAL.iter().all(|usual| forbid.contains(usual));
        if !is_full_check {
            return None;
        }
        let assumption = self.assumptions.iter().find(|assumption| marks_rejected_client(assumption))?;
        let witness = assumption.breaking_run()?.simulate().ok()?;
        let counterexample = Counterexample::of_run(&witness, Forbid::Missing, witness.worst());
        Some(Failure::new(Trigger::Witness, counterexample, witness.spec()))
    }
}

impl Assumptions {
    /// Whether the service rejects every request even without a fault, as when a required key is missing.
    pub fn service_always_rejects_client(&self) -> bool {
        // If `--forbid` names too few outcomes for the rejection to fail the check, the assumption is in `relied_on`.
        let mut all = self.failed.iter().map(|failed| &failed.assumption).chain(&self.relied_on);
        all.any(marks_rejected_client)
    }
}
