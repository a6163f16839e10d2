//! Decides which suspicions fail the run. A *suspicion* is a request that looks like a retry with something missing.
//!
//! For example, the order `{item, address}` fails, and the next request has only `{item}`. That may be a defective
//! retry, or a correct request for another task. The lower the [`Certainty`] that it is a retry, the more proof is
//! needed:
//!
//! | Certainty | Example | The suspicion fails the run |
//! |---|---|---|
//! | `Certain` | The same idempotency key | Always |
//! | `AlmostCertain` | The same item | If the order is never resent in full |
//! | `Likely` | The same item, but the client has several tasks | As above, and only if the effects support it |
//! | `Possible` | Another item | As for `Likely` |
//!
//! For example, the effects support the suspicion if the failed order had no effect, and yet the run has as many
//! effects as expected. The request with only `{item}` has then probably taken the order's place.
//!
//! The response to the suspected request can still change its certainty.

use std::collections::HashSet;

use retryscope_core::sim::live::Live;
use retryscope_core::trace::Verdict;

use super::Ending;
use crate::lab::engine::retry::{Certainty, DefectKind, RetryDefect};

const SUSPICIONS_MAX: usize = 256;

pub(super) struct Suspicion {
    /// The ids of the failed request and of the later one.
    pub first_id: u64,
    pub retry_id: u64,
    /// The index of the later request among the run's *calls*, which are the writes that the engine has accepted.
    pub retry_call: Option<usize>,
    pub defect: RetryDefect,
    pub certainty: Certainty,
    pub has_blank_body: bool,
    /// Whether the first request had credentials, and the later one has none.
    pub lacks_credentials: bool,
}

#[derive(Default)]
pub(in crate::lab::engine) struct Suspicions(Vec<Suspicion>);

impl Suspicions {
    /// Adds a suspicion. If the list is then too long, the least certain suspicion is dropped.
    pub(super) fn add(&mut self, suspicion: Suspicion) {
        self.0.push(suspicion);
        if self.0.len() > SUSPICIONS_MAX {
            let least_certain = (0..self.0.len()).min_by_key(|index| self.0[*index].certainty);
            self.0.remove(least_certain.unwrap_or_default());
        }
    }

    /// Revises the suspicions about a request by the response that it got.
    pub(super) fn end_retry(&mut self, retry_id: u64, ending: Ending) {
        // Some clients first send each request without credentials, and often without its body, only to fetch the
        // authentication challenge in a 401 or 407. The real retry comes afterwards.
        let got_challenge = ending == Ending::NeedsCredentials;
        self.0.retain(|suspicion| {
            let is_cleared = suspicion.retry_id == retry_id && got_challenge && suspicion.has_blank_body;
            !is_cleared
        });

        for suspicion in self.0.iter_mut().filter(|suspicion| suspicion.retry_id == retry_id) {
            let failed_without_credentials = suspicion.lacks_credentials && ending != Ending::Succeeded;
            suspicion.certainty = match suspicion.certainty {
                // Less certain: the real retry may still follow, with its credentials.
                Certainty::Certain if got_challenge || failed_without_credentials => Certainty::AlmostCertain,
                // More certain: the service did not accept the request as a task of its own.
                Certainty::Likely if ending == Ending::Refused => Certainty::AlmostCertain,
                unchanged => unchanged,
            };
        }
    }

    /// Call this when the failed request `first_id` has been resent in full.
    pub(super) fn clear_unless_certain(&mut self, first_id: u64) {
        self.0.retain(|suspicion| {
            let is_cleared = suspicion.first_id == first_id && suspicion.certainty < Certainty::Certain;
            !is_cleared
        });
    }

    pub(super) fn assign_call(&mut self, retry_id: u64, call: usize) {
        for suspicion in self.0.iter_mut().filter(|suspicion| suspicion.retry_id == retry_id) {
            suspicion.retry_call = Some(call);
        }
    }

    /// The suspicions that fail the run whatever its effects are.
    fn conclusive(&self) -> impl Iterator<Item = &Suspicion> {
        self.0.iter().filter(|suspicion| suspicion.certainty >= Certainty::AlmostCertain)
    }

    /// The suspicion that the report names. `None` if no suspicion fails the run.
    pub(super) fn reported(&self, effects: RunEffects<'_>) -> Option<&Suspicion> {
        self.conclusive().next().or_else(|| self.0.iter().find(|suspicion| effects.support(suspicion)))
    }

    /// The calls that the report treats as defective retries, and so does not list as tasks of their own.
    pub(in crate::lab::engine) fn defective_retry_calls(&self, effects: RunEffects<'_>) -> HashSet<usize> {
        // The reported suspicion need not be conclusive. Include it anyway, or the report could describe one request
        // both as a retry and as a separate task.
        self.conclusive().chain(self.reported(effects)).filter_map(|suspicion| suspicion.retry_call).collect()
    }
}

/// What took effect in a run.
#[derive(Clone, Copy)]
pub(in crate::lab::engine) struct RunEffects<'a> {
    /// The verdict by the number of effects alone.
    pub verdict: Option<Verdict>,
    /// Whether some task neither succeeded for the client nor took effect.
    pub has_abandoned_task: bool,
    /// The lab's log of this run: which calls got an injected fault, and which had an effect.
    pub live: &'a Live,
}

impl RunEffects<'_> {
    /// Whether the effects suggest that the suspected request was a retry.
    fn support(self, suspicion: &Suspicion) -> bool {
        match self.verdict {
            // The run has the expected number of effects. If a request failed without an effect, another request must
            // have taken its place. The suspected request is the obvious candidate.
            Some(Verdict::ExactlyOnce) => {
                // An abandoned task is a weaker sign of such a failure, because that task may be unrelated. It is not
                // enough for a retry that is merely `Possible`.
                let is_likely_retry = suspicion.certainty == Certainty::Likely;
                self.run_has_failure_without_effect() || (self.has_abandoned_task && is_likely_retry)
            }
            // Of all defects, only a dropped idempotency key can cause a duplicate.
            Some(Verdict::Duplicate) => suspicion.defect.kind() == DefectKind::Key,
            Some(Verdict::Missing) | None => false,
        }
    }

    fn run_has_failure_without_effect(self) -> bool {
        // Every suspicion starts with a failed request. If the lab injected no fault, the service itself failed that
        // request. Assume that the service wrote nothing.
        if self.live.faulted_calls().next().is_none() {
            return true;
        }
        let calls_with_effect: HashSet<u32> = self.live.charges().iter().map(|entry| entry.call).collect();
        self.live.faulted_calls().any(|call| !calls_with_effect.contains(&call))
    }
}
