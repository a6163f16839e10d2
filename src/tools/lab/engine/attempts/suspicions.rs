//! Keeps track of the requests that may be defective retries, and decides whether they fail the run.
//!
//! Suppose that the order `{item, address}` gets a 503, and the next request has only `{item}`. That request may be a
//! retry with a *defect*, a lost field. It may also be a correct request for another task. So the lab only records a
//! *suspicion*, with the certainty that the request is a retry:
//!
//! | Certainty | Example | The suspicion is |
//! |---|---|---|
//! | `Possible` | The request has another item. | Weak |
//! | `Likely` | It has the same item, but the client is known to have several tasks. | Weak |
//! | `AlmostCertain` | It has the same item, and the number of tasks is unknown. | Strong |
//! | `Certain` | It has the order's idempotency key. | Strong |
//!
//! Two events can then change the suspicion:
//!
//! - The client resends the order in full. This *real retry* clears the suspicion, unless that is `Certain`.
//! - The suspected request gets its response, which can raise or lower the certainty, or remove the suspicion.
//!
//! At the end, a strong suspicion always fails the run. A weak one fails it only if the defect seems to have done harm,
//! as when a request lost its key and the run has a duplicate.

use std::collections::HashSet;

use retryscope_core::sim::live::LiveSimulator;
use retryscope_core::trace::Verdict;

use super::AttemptEnding;
use crate::lab::engine::call_index;
use crate::lab::engine::retry::{DefectKind, RetryCertainty, RetryDefect};

const SUSPICIONS_MAX: usize = 256;

/// There are two separate numberings here. An HTTP request gets a request ID when it arrives. It also gets a call index
/// if the lab then accepts it as a write.
pub(super) struct DefectSuspicion {
    pub failed_request_id: u64,
    /// The call index of the failed request, if it has one.
    pub failed_call: Option<usize>,
    pub retry_request_id: u64,
    /// The call index of the suspected retry, if it has one.
    pub retry_call: Option<usize>,
    pub defect: RetryDefect,
    pub certainty: RetryCertainty,
    pub has_blank_body: bool,
    /// Whether the failed request had credentials, and the suspected retry has none.
    pub lacks_credentials: bool,
}

#[derive(Default)]
pub(in crate::lab::engine) struct DefectSuspicions(Vec<DefectSuspicion>);

impl DefectSuspicions {
    /// Adds a suspicion. If the list is then too long, the least certain suspicion is dropped.
    pub(super) fn add(&mut self, suspicion: DefectSuspicion) {
        self.0.push(suspicion);
        if self.0.len() > SUSPICIONS_MAX {
            let least_certain = (0..self.0.len()).min_by_key(|index| self.0[*index].certainty);
            self.0.remove(least_certain.unwrap_or_default());
        }
    }

    /// Revises the suspicions about a request by the response that it got.
    pub(super) fn revise_after_response(&mut self, request_id: u64, ending: AttemptEnding) {
        // Some clients first send a request without credentials, only to get an authentication *challenge* (401 or
        // 407). If such a request has a blank body, it is not a retry at all.
        let got_challenge = ending == AttemptEnding::NeedsCredentials;
        self.0.retain(|suspicion| {
            let is_cleared = suspicion.retry_request_id == request_id && got_challenge && suspicion.has_blank_body;
            !is_cleared
        });

        for suspicion in self.0.iter_mut().filter(|suspicion| suspicion.retry_request_id == request_id) {
            let failed_without_credentials = suspicion.lacks_credentials && ending != AttemptEnding::Succeeded;
            let may_precede_real_retry = got_challenge || failed_without_credentials;
            suspicion.certainty = match suspicion.certainty {
                // The client may yet log in and resend in full. Lower the certainty, so that this real retry can clear
                // the suspicion.
                RetryCertainty::Certain if may_precede_real_retry => RetryCertainty::AlmostCertain,
                // A correct request for another task would hardly be refused with a status such as 400 or 422.
                RetryCertainty::Likely if ending == AttemptEnding::Refused => RetryCertainty::AlmostCertain,
                unchanged => unchanged,
            };
        }
    }

    /// Call this when the real retry of a failed request has arrived.
    pub(super) fn clear_unless_certain(&mut self, failed_request_id: u64) {
        self.0.retain(|suspicion| {
            let is_cleared =
                suspicion.failed_request_id == failed_request_id && suspicion.certainty < RetryCertainty::Certain;
            !is_cleared
        });
    }

    pub(super) fn assign_call(&mut self, request_id: u64, call: usize) {
        for suspicion in self.0.iter_mut().filter(|suspicion| suspicion.retry_request_id == request_id) {
            suspicion.retry_call = Some(call);
        }
    }
}

/// The facts about a run that show whether a suspected defect did harm.
#[derive(Clone, Copy)]
pub(in crate::lab::engine) struct RunEffects<'a> {
    /// The verdict by the number of effects alone. `ExactlyOnce` means that there are as many as expected.
    pub verdict: Option<Verdict>,
    /// Whether some task neither succeeded for the client nor took effect.
    pub has_abandoned_task: bool,
    pub simulator: &'a LiveSimulator,
}

impl DefectSuspicions {
    /// The one suspicion that the report names, preferably a strong one. `None` if no suspicion fails the run.
    pub(super) fn suspicion_to_report(&self, effects: RunEffects<'_>) -> Option<&DefectSuspicion> {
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

        // A weak suspicion fails the run only if the defect seems to have done harm.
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

    /// Guesses, from the run as a whole, whether the failed request had no effect. Its own call does not settle that,
    /// because a count may have credited its effect to another call.
    fn run_suggests_lost_write(&self, effects: RunEffects<'_>) -> bool {
        // The lab injected no fault, so the failure came from the service itself. Assume that the service stored
        // nothing.
        if effects.simulator.faulted_calls().next().is_none() {
            return true;
        }

        // A call got an injected fault, and had no effect. Assume that this call was the failed request, unless the
        // fault hit several calls, such as a login and an order, and the failed one took effect.
        let calls_with_effect: HashSet<u32> = effects.simulator.charges().iter().map(|entry| entry.call).collect();
        let has_taken_effect = calls_with_effect.iter().any(|call| Some(call_index(*call)) == self.failed_call);
        if !has_taken_effect && effects.simulator.faulted_calls().any(|call| !calls_with_effect.contains(&call)) {
            return true;
        }

        // The fault lost nothing. The service itself may still have rejected the order, and an abandoned
        // task suggests that it did. This is weak evidence, so the retry must be at least `Likely`.
        effects.has_abandoned_task && self.certainty >= RetryCertainty::Likely
    }
}
