//! Keeps track of the requests that may be defective retries, and revises that list as the run goes on.
//!
//! Suppose that the order `{item, address}` gets a 503, and the next request has only `{item}`. That request may be a
//! retry with a *defect*, a lost field. It may also be a correct request for another task. So the lab only records a
//! *suspicion*, with the certainty that the request is a retry: `Possible`, `Likely`, `AlmostCertain` or `Certain`.
//!
//! Two events can then change the suspicion: the suspected request gets its response, or the client resends the order
//! in full. In the end, [`judgement`] decides whether the remaining suspicions fail the run.

mod judgement;

pub(in crate::lab::engine) use self::judgement::RunEffects;
use super::AttemptEnding;
use crate::lab::engine::retry::{RetryCertainty, RetryDefect};

const SUSPICIONS_MAX: usize = 256;

pub(super) struct DefectSuspicion {
    pub failed_request_id: u64,
    pub retry_request_id: u64,
    /// The index of the suspected retry among the run's calls, if the engine has accepted it as a write.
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
        // A request without a body is no longer suspected if the service responds by asking for credentials.
        // Some clients first send each request without credentials, and often without its body, only to fetch the
        // authentication challenge in a 401 or 407. The real retry comes afterwards.
        let got_challenge = ending == AttemptEnding::NeedsCredentials;
        self.0.retain(|suspicion| {
            let is_cleared = suspicion.retry_request_id == request_id && got_challenge && suspicion.has_blank_body;
            !is_cleared
        });

        for suspicion in self.0.iter_mut().filter(|suspicion| suspicion.retry_request_id == request_id) {
            let failed_without_credentials = suspicion.lacks_credentials && ending != AttemptEnding::Succeeded;
            suspicion.certainty = match suspicion.certainty {
                // The real retry may still follow, with its credentials. Lower the certainty, so that
                // `clear_unless_certain` can then clear this suspicion. If no such retry follows, the run still fails.
                RetryCertainty::Certain if got_challenge || failed_without_credentials => RetryCertainty::AlmostCertain,
                // A correct request for another task would probably have been accepted, so raise the certainty.
                RetryCertainty::Likely if ending == AttemptEnding::Refused => RetryCertainty::AlmostCertain,
                unchanged => unchanged,
            };
        }
    }

    /// Call this when a failed request has been resent in full. That was the real retry, so the
    /// suspected requests were probably for other tasks. A `Certain` suspicion stays, because it has stronger evidence,
    /// such as the failed request's idempotency key.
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
