//! A *suspicion* is a request that looks like a retry with something missing. Later events can still clear it.
//!
//! A request without a body may only fetch an authentication challenge, and a request with fewer fields may be another
//! task. Neither is known when that request arrives.
//!
//! A `Certain` suspicion fails the run. So does a `Repairable` one, unless the failed request is later repeated in
//! full. A weaker one is reported only if the run's effects do not fit with its being another task.

use std::collections::HashSet;

use retryscope_core::sim::live::Live;
use retryscope_core::trace::Verdict;

use super::Ending;
use crate::lab::engine::judgement::Judgement;
use crate::lab::engine::retry::{Certainty, DefectKind, RetryDefect};

const SUSPICIONS_MAX: usize = 256;

pub(super) struct Suspicion {
    /// The ids of the failed request and of the later one.
    pub first: u64,
    pub retry: u64,
    /// The call that the later request became, counted from 0.
    pub retry_call: Option<usize>,
    pub defect: RetryDefect,
    pub certainty: Certainty,
    pub has_blank_body: bool,
    /// Whether the first request had credentials, and the later one has none.
    pub lacks_credentials: bool,
}

#[derive(Default)]
pub(super) struct Suspicions(Vec<Suspicion>);

impl Suspicions {
    /// If there are too many, the least certain one makes room.
    pub(super) fn add(&mut self, suspicion: Suspicion) {
        self.0.push(suspicion);
        if self.0.len() > SUSPICIONS_MAX {
            let weakest = (0..self.0.len()).min_by_key(|index| self.0[*index].certainty);
            self.0.remove(weakest.unwrap_or_default());
        }
    }

    /// Updates the suspicions about a retry that has ended. A challenge (401 or 407) clears or weakens them: a client
    /// that needs one sends each request once without credentials, and often without its body.
    pub(super) fn end_retry(&mut self, retry: u64, ending: Ending) {
        let is_challenge = ending == Ending::Challenged;
        self.0.retain(|suspicion| !(suspicion.retry == retry && is_challenge && suspicion.has_blank_body));
        for suspicion in self.0.iter_mut().filter(|suspicion| suspicion.retry == retry) {
            if ending == Ending::Refused && suspicion.certainty == Certainty::SimilarTaskPossible {
                suspicion.certainty = Certainty::Repairable;
            }
            if is_challenge || (suspicion.lacks_credentials && ending != Ending::Succeeded) {
                suspicion.certainty = suspicion.certainty.min(Certainty::Repairable);
            }
        }
    }

    /// Records that a failed request has been repeated in full.
    pub(super) fn repair(&mut self, first: u64) {
        self.0.retain(|suspicion| suspicion.first != first || suspicion.certainty == Certainty::Certain);
    }

    pub(super) fn assign_call(&mut self, retry: u64, call: usize) {
        for suspicion in self.0.iter_mut().filter(|suspicion| suspicion.retry == retry) {
            suspicion.retry_call = Some(call);
        }
    }

    /// The calls that are known to be defective retries, and the one whose defect the report names.
    pub(super) fn defective_calls(&self, judgement: &Judgement, live: &Live) -> HashSet<usize> {
        self.known().chain(self.reported(judgement, live)).filter_map(|suspicion| suspicion.retry_call).collect()
    }

    fn known(&self) -> impl Iterator<Item = &Suspicion> {
        self.0.iter().filter(|suspicion| suspicion.certainty >= Certainty::Repairable)
    }

    /// The earliest suspicion that stands, given the judgement by the count alone.
    pub(super) fn reported(&self, judgement: &Judgement, live: &Live) -> Option<&Suspicion> {
        let is_explained = |suspicion: &Suspicion| match judgement.assessment.verdict {
            Some(Verdict::ExactlyOnce) => {
                // If a task had no effect and the total is still right, this request's effect may stand in for it. That
                // can happen without a fault, because the service may fail a request by itself.
                let may_stand_in =
                    suspicion.certainty == Certainty::SimilarTaskPossible && judgement.has_abandoned_task;
                have_faulted_calls_taken_effect(live) && !may_stand_in
            }
            // Only a dropped key can be the cause of a duplicate.
            Some(Verdict::Duplicate) => suspicion.defect.kind() != DefectKind::Key,
            Some(Verdict::Missing) | None => true,
        };
        self.known().next().or_else(|| self.0.iter().find(|suspicion| !is_explained(suspicion)))
    }
}

/// Whether a fault hit some calls, and each of them had an effect. If so, the count is right without any later request
/// standing in for a failed one.
fn have_faulted_calls_taken_effect(live: &Live) -> bool {
    let effective: HashSet<u32> = live.charges().iter().map(|entry| entry.call).collect();
    live.faulted_calls().next().is_some() && live.faulted_calls().all(|call| effective.contains(&call))
}
