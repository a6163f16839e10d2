//! Keeps each failed HTTP write until a retry succeeds, so that the retries can be compared with it.
//!
//! 1. Request 1 sends `{"to": "ann", "text": "hi"}` and gets a 503, so it *awaits a retry*.
//! 2. Request 2 sends only `{"to": "ann"}`. It may be a defective retry or another task, so it raises a *suspicion*.
//! 3. Request 3 repeats request 1 in full, which makes it a *complete* retry. So request 2 was probably another task,
//!    and its suspicion is cleared.
//! 4. Request 3 succeeds. Request 1 is now *resolved*, and no later request is compared with it.
//!
//! A suspicion is `Possible`, `Likely`, `AlmostCertain` or `Certain`. Step 3 does not clear a `Certain` one, which
//! request 2 would raise if it had the idempotency key of request 1.

mod changed_payment;
mod entry;
mod handle;
mod matching;
mod suspicions;
mod unmatched_retry;

use retryscope_core::trace::Verdict;

use self::changed_payment::ChangedRetry;
use self::entry::{AttemptEnding, AttemptEntry, prune};
pub(crate) use self::handle::AttemptHandle;
pub(super) use self::suspicions::RunEffects;
use self::suspicions::{DefectSuspicion, DefectSuspicions};
pub(crate) use self::unmatched_retry::PendingWrite;
use super::key::KeyPlace;
use super::retry::{PathChange, RetryCertainty, RetryDefect, SentRequest, TaskHints};

/// The recent requests of one run, oldest first.
#[derive(Default)]
pub(super) struct RecentAttempts {
    entries: Vec<AttemptEntry>,
    last_id: u64,
    /// How the complete retries compare with their first attempts: `Changed` if any retry changed a value, and
    /// otherwise `Same`. `None` until there is a complete retry.
    complete_retry_difference: Option<RetryDifference>,
    /// The retries to a mock that may have changed their payment.
    changed_retries: Vec<ChangedRetry>,
    pub suspicions: DefectSuspicions,
    /// The first retry that went to another path.
    pub path_change: Option<PathChange>,
    /// A retry without a known idempotency key may still repeat an ID, such as the field `$insert_id`. That ID could be
    /// the vendor's own kind of key. These are the headers or fields that held such IDs, in the first such retry.
    pub repeated_id_places: Vec<KeyPlace>,
    /// The same for the first request that the network copied. A copy repeats every ID.
    pub copied_id_places: Vec<KeyPlace>,
}

/// What the report says about a run's retries. The variants go from least to most serious.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum RetryDifference {
    /// The retry differs at most in its multipart boundary, compression, order of fields and idempotency key.
    Same,
    /// Some values differ. The list names a few of their fields, and is empty if the body has no fields.
    Changed(Vec<String>),
    /// The request lacks something or made another payment, and the lab has decided that it was a retry rather than
    /// another task.
    Defective(RetryDefect),
}

impl RetryDifference {
    /// A few of the fields that have other values. `None` if the retry is the same, or has lost something.
    pub(crate) fn changed_fields(&self) -> Option<&[String]> {
        match self {
            Self::Same => None,
            Self::Changed(fields) => Some(fields),
            Self::Defective(defect) => defect.changed_fields(),
        }
    }
}

impl RecentAttempts {
    /// Adds a request whose body has arrived, and returns its ID. `hints` has options such as `--key` and `--expect`.
    fn add(&mut self, request: SentRequest, is_write: bool, hints: &TaskHints<'_>) -> u64 {
        self.last_id += 1;
        let id = self.last_id;
        self.entries.push(AttemptEntry {
            id,
            request,
            is_write,
            is_resolved: false,
            ending: None,
            complete_retry_ids: Vec::new(),
            is_known_retry: false,
            call: None,
        });

        // Compare the request with every write that awaits a retry. For each of them, it is recorded as a complete
        // retry, raises a suspicion, or is ignored as another task.
        let latest = self.entries.len() - 1;
        let failed: Vec<usize> = (0..latest).filter(|index| self.entries[*index].awaits_retry()).collect();
        self.record_if_retry(latest, &failed, hints);
        prune(&mut self.entries);
        id
    }

    /// Records how a request ended for its client.
    fn end(&mut self, id: u64, ending: AttemptEnding, hints: &TaskHints<'_>) {
        self.suspicions.revise_after_response(id, ending);
        if let Some(index) = self.entries.iter().position(|entry| entry.id == id) {
            self.entries[index].ending = Some(ending);
            self.find_retries_that_arrived_early(index, hints);
        }
        if ending == AttemptEnding::Succeeded {
            self.resolve_writes_retried_by(id);
        }
        prune(&mut self.entries);
    }

    /// After a timeout, a retry can arrive before the lab notices that its first attempt has failed.
    fn find_retries_that_arrived_early(&mut self, first: usize, hints: &TaskHints<'_>) {
        for later in first + 1..self.entries.len() {
            // Check this each time, because a comparison can resolve the first attempt.
            if self.entries[first].awaits_retry() {
                self.record_if_retry(later, &[first], hints);
            }
        }
    }

    fn resolve_writes_retried_by(&mut self, retry_id: u64) {
        for first_attempt in self.entries.iter_mut().filter(|entry| entry.complete_retry_ids.contains(&retry_id)) {
            first_attempt.is_resolved = true;
            // The suspicions were cleared when this retry arrived, but new ones may have arisen since.
            self.suspicions.clear_unless_certain(first_attempt.id);
        }
    }

    /// Handles a request whose body broke off after `received_bytes`. It is suspected of being a defective retry if a
    /// failed write had the same method and path, and a longer body.
    fn check_unfinished_body(&mut self, request: &SentRequest, received_bytes: usize) {
        let first_attempt = self
            .entries
            .iter()
            .find(|entry| entry.awaits_retry() && entry.request.may_be_retried_on_same_route(request));
        let Some(first_attempt) = first_attempt else { return };
        let Some(defect) = first_attempt.request.unfinished_body_defect(received_bytes) else { return };

        // The unfinished request gets no entry, but the suspicion needs an ID for it.
        self.last_id += 1;
        self.suspicions.add(DefectSuspicion {
            failed_request_id: first_attempt.id,
            failed_call: first_attempt.call,
            retry_request_id: self.last_id,
            retry_call: None,
            defect,
            // A later complete retry may clear this suspicion. It could not clear a `Certain` one.
            certainty: RetryCertainty::AlmostCertain,
            has_blank_body: received_bytes == 0,
            lacks_credentials: false,
        });
    }

    /// How the retries differed from their first attempts. A defective retry is reported before any other difference.
    /// A suspicion that is only `Possible` or `Likely` counts if the run's `effects` suggest harm.
    /// Returns `None` if no retry has been seen.
    pub(super) fn retry_difference(&self, effects: RunEffects<'_>) -> Option<RetryDifference> {
        if let Some(suspicion) = self.suspicions.suspicion_to_report(effects) {
            return Some(RetryDifference::Defective(suspicion.defect.clone()));
        }
        // After a duplicate, the first attempt's payment was made too, and the duplicate is the problem to report.
        if let Some(RetryDifference::Changed(fields)) = &self.complete_retry_difference
            && effects.verdict != Some(Verdict::Duplicate)
            && let Some(defect) = self.changed_payment(effects.simulator, fields)
        {
            return Some(RetryDifference::Defective(defect));
        }
        self.complete_retry_difference.clone()
    }

    /// Records the IDs of the request that carried `call`, which the network is going to copy.
    fn record_copy(&mut self, call: usize, hints: &TaskHints<'_>) {
        if self.copied_id_places.is_empty()
            && let Some(entry) = self.entries.iter().find(|entry| entry.call == Some(call))
        {
            self.copied_id_places = entry.request.repeated_id_places(&entry.request, hints);
        }
    }

    /// The HTTP request that has just carried `call`. `None` for an MCP call.
    pub(super) fn request_of_latest_call(&self, call: usize) -> Option<&SentRequest> {
        self.entries.last().filter(|entry| entry.call == Some(call)).map(|entry| &entry.request)
    }

    /// Links the latest HTTP request to the call that the engine has just accepted. The latest is the right one,
    /// because the server has one thread, and submits each write as soon as it has read the body.
    pub(super) fn link_latest_to_call(&mut self, call: usize) {
        let Some(entry) = self.entries.last_mut() else { return };
        // Link only a write that has just arrived. An MCP call has no entry, so in that case the last entry is an older
        // HTTP request.
        let is_new_write = entry.is_write && !entry.is_resolved && entry.awaits_response() && entry.call.is_none();
        if is_new_write {
            entry.call = Some(call);
            self.suspicions.assign_call(entry.id, call);
            for retry in self.changed_retries.iter_mut().rev().take_while(|retry| retry.retry_request_id == entry.id) {
                retry.retry_call = Some(call);
            }
        }
    }
}
