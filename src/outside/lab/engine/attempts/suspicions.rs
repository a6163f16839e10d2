//! A *suspicion* is a request that looks like the retry of a failed request, but with something missing.
//!
//! It may be innocent. A request without a body may only fetch an authentication challenge, and a request with fewer
//! fields may be another task. Only later events show that, so each suspicion has a [`Certainty`]:
//!
//! | Certainty | The run fails |
//! |---|---|
//! | `Certain` | Yes, unless the response lowers the certainty, as a 401 does |
//! | `UnlessResentInFull` | Unless a complete retry of the failed request follows |
//! | `SimilarTaskPossible`: the rest is equal | If none follows, and the run's effects support the suspicion |
//! | `OtherTaskPossible`: a value differs too | Likewise |

use std::collections::HashSet;

use retryscope_core::sim::live::Live;
use retryscope_core::trace::Verdict;

use super::Ending;
use crate::lab::engine::judgement::Judgement;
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
pub(super) struct Suspicions(Vec<Suspicion>);

impl Suspicions {
    /// If there are too many, the least certain one makes room.
    pub(super) fn add(&mut self, suspicion: Suspicion) {
        self.0.push(suspicion);
        if self.0.len() > SUSPICIONS_MAX {
            let least_certain = (0..self.0.len()).min_by_key(|index| self.0[*index].certainty);
            self.0.remove(least_certain.unwrap_or_default());
        }
    }

    /// Updates the suspicions about a retry, now that it has ended.
    pub(super) fn end_retry(&mut self, retry_id: u64, ending: Ending) {
        // Some clients send each request once without credentials, and often without its body, to fetch the challenge
        // in a 401 or 407.
        let is_challenge = ending == Ending::NeedsCredentials;
        if is_challenge {
            self.0.retain(|suspicion| suspicion.retry_id != retry_id || !suspicion.has_blank_body);
        }

        for suspicion in self.0.iter_mut().filter(|suspicion| suspicion.retry_id == retry_id) {
            let may_fetch_challenge = is_challenge || (suspicion.lacks_credentials && ending != Ending::Succeeded);
            suspicion.certainty = match suspicion.certainty {
                // Less certain: the real retry may still follow, with its credentials.
                Certainty::Certain if may_fetch_challenge => Certainty::UnlessResentInFull,
                // More certain: the service did not accept the request as a task of its own.
                Certainty::SimilarTaskPossible if ending == Ending::Refused => Certainty::UnlessResentInFull,
                unchanged => unchanged,
            };
        }
    }

    /// Records that a failed request has been repeated in full.
    pub(super) fn record_complete_retry(&mut self, first_id: u64) {
        self.0.retain(|suspicion| suspicion.first_id != first_id || suspicion.certainty == Certainty::Certain);
    }

    pub(super) fn assign_call(&mut self, retry_id: u64, call: usize) {
        for suspicion in self.0.iter_mut().filter(|suspicion| suspicion.retry_id == retry_id) {
            suspicion.retry_call = Some(call);
        }
    }

    /// The calls that are known to be defective retries, and the one whose defect the report names.
    pub(super) fn defective_calls(&self, judgement: &Judgement, live: &Live) -> HashSet<usize> {
        self.conclusive().chain(self.reported(judgement, live)).filter_map(|suspicion| suspicion.retry_call).collect()
    }

    /// The suspicions that fail the run whatever its effects are.
    fn conclusive(&self) -> impl Iterator<Item = &Suspicion> {
        self.0
            .iter()
            .filter(|suspicion| matches!(suspicion.certainty, Certainty::Certain | Certainty::UnlessResentInFull))
    }

    /// The suspicion that the report names. `judgement` has the verdict by the number of effects alone.
    pub(super) fn reported(&self, judgement: &Judgement, live: &Live) -> Option<&Suspicion> {
        self.conclusive()
            .next()
            .or_else(|| self.0.iter().find(|suspicion| suspicion.is_supported_by_effects(judgement, live)))
    }
}

impl Suspicion {
    fn is_supported_by_effects(&self, judgement: &Judgement, live: &Live) -> bool {
        match judgement.assessment.verdict {
            // An order fails without an effect, and its retry lacks the address but succeeds. The total is right only
            // because the defective retry took the order's place. So look for a request that may have had no effect.
            Some(Verdict::ExactlyOnce) => {
                let may_replace_abandoned_task =
                    self.certainty == Certainty::SimilarTaskPossible && judgement.has_abandoned_task;
                may_have_failed_without_effect(live) || may_replace_abandoned_task
            }
            // Only a dropped key can be the cause of a duplicate.
            Some(Verdict::Duplicate) => self.defect.kind() == DefectKind::Key,
            Some(Verdict::Missing) | None => false,
        }
    }
}

/// Whether a call that a fault hit had no effect. Also true if no fault hit any, as the service then failed by itself.
fn may_have_failed_without_effect(live: &Live) -> bool {
    let calls_with_effect: HashSet<u32> = live.charges().iter().map(|entry| entry.call).collect();
    live.faulted_calls().next().is_none() || live.faulted_calls().any(|call| !calls_with_effect.contains(&call))
}
