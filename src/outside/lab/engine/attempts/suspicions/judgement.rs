//! Does a run fail because a request is suspected of being a defective retry?
//!
//! Suppose that the order `{item, address}` gets a 503, and the next request has only `{item}`. If that request has the
//! order's idempotency key, the suspicion is *strong*, and fails the run. If it names another item, it may well be
//! another task. That suspicion is *weak*, and fails the run only if the effects suggest harm.

use std::collections::HashSet;

use retryscope_core::sim::live::Live;
use retryscope_core::trace::Verdict;

use super::{DefectSuspicion, DefectSuspicions};
use crate::lab::engine::retry::{DefectKind, RetryCertainty};

/// What took effect in a run.
#[derive(Clone, Copy)]
pub(in crate::lab::engine) struct RunEffects<'a> {
    /// The verdict by the number of effects alone. `ExactlyOnce` means that there are as many as expected.
    pub verdict: Option<Verdict>,
    /// Whether some task neither succeeded for the client nor took effect.
    pub has_abandoned_task: bool,
    pub simulator: &'a Live,
}

impl DefectSuspicions {
    /// The one suspicion that the report names, preferably a strong one. `None` if no suspicion fails the run.
    pub(in crate::lab::engine::attempts) fn suspicion_to_report(
        &self,
        effects: RunEffects<'_>,
    ) -> Option<&DefectSuspicion> {
        self.strong().next().or_else(|| self.0.iter().find(|suspicion| suspicion.fails_run(effects)))
    }

    /// The calls that the report treats as defective retries, and so does not list as tasks of their own.
    pub(in crate::lab::engine) fn defective_retry_calls(&self, effects: RunEffects<'_>) -> HashSet<usize> {
        // Include the reported suspicion even if it is weak. Otherwise the report could describe one request both as a
        // retry and as a separate task.
        self.strong().chain(self.suspicion_to_report(effects)).filter_map(|suspicion| suspicion.retry_call).collect()
    }

    fn strong(&self) -> impl Iterator<Item = &DefectSuspicion> {
        self.0.iter().filter(|suspicion| suspicion.is_strong())
    }
}

impl DefectSuspicion {
    fn is_strong(&self) -> bool {
        matches!(self.certainty, RetryCertainty::AlmostCertain | RetryCertainty::Certain)
    }

    fn fails_run(&self, effects: RunEffects<'_>) -> bool {
        if self.is_strong() {
            return true;
        }
        match effects.verdict {
            // The count can be right although the write is lost: the request with the 503 stored nothing, and its retry
            // stored an order without an address.
            Some(Verdict::ExactlyOnce) => self.run_suggests_lost_write(effects),
            // A lost idempotency key can cause a duplicate. A lost address cannot.
            Some(Verdict::Duplicate) => self.defect.kind() == DefectKind::MissingKey,
            // The report already has a problem to name: a missing effect, or an unknown verdict.
            Some(Verdict::Missing) | None => false,
        }
    }

    /// Guesses whether the failed request had no effect. A suspicion does not record which call that request was, so
    /// the guess rests on the run as a whole.
    fn run_suggests_lost_write(&self, effects: RunEffects<'_>) -> bool {
        // The lab injected no fault, so the failure came from the service itself. Assume that the service stored
        // nothing.
        if effects.simulator.faulted_calls().next().is_none() {
            return true;
        }

        // A call got an injected fault, and had no effect. Assume that this call was the failed request.
        let calls_with_effect: HashSet<u32> = effects.simulator.charges().iter().map(|entry| entry.call).collect();
        if effects.simulator.faulted_calls().any(|call| !calls_with_effect.contains(&call)) {
            return true;
        }

        // Every call with a fault took effect. The service itself may still have rejected the order, and an abandoned
        // task suggests that it did. This is weak evidence, so the retry must be at least `Likely`.
        effects.has_abandoned_task && self.certainty >= RetryCertainty::Likely
    }
}
