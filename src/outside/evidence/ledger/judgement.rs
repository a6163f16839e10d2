//! Turns a ledger into a verdict, looking for other plausible readings of the same evidence.
//!
//! Each task is judged first. One with an effect may have had a second that nobody saw. One without an effect may be
//! missing, or may be only a login or a retry. Any such doubt makes the verdict unknown, unless there is a duplicate.
//!
//! For example, a request and its retry are two *deliveries* to the service, and the responses name orders 1 and 2. If
//! two effects were counted, the verdict is a duplicate. If only one was, the count may be incomplete, so the verdict
//! is unknown.

use std::collections::HashSet;

use retryscope_core::trace::Verdict;

use super::absence::Absence;
use super::coverage::Coverage;
use super::links::Links;
use super::{Counting, Delivery, Ledger, ReturnedObject};
use crate::evidence::{Assessment, Doubt, Expectation, Fingerprint, Identity, Outcome, Remark, Source, estimate};

/// A ledger, with facts about the whole run that are computed once per assessment. Sibling modules add more rules.
pub(super) struct Judge<'a> {
    pub ledger: &'a Ledger,
    pub links: Links<'a>,
    pub coverage: Coverage,
    /// The endpoints that succeeded at least once. An *endpoint* is a route without its ids: `PUT /orders/ID`.
    pub successful_endpoints: HashSet<Fingerprint>,
    /// A fingerprint of each task with an effect. It also fits the task's *rerun*: the same request with a new key or
    /// timestamp, as when a job runs again.
    rerun_fingerprints_with_effect: HashSet<Fingerprint>,
    /// The caller, key and payload of each task with an effect.
    pub keyed_payloads_with_effect: HashSet<Fingerprint>,
    /// Whether any success was not a replay, so that a replay may stem from this run.
    pub has_original_response: bool,
    /// Whether an *untested* task, which no fault touched, may have caused an effect that was credited to another task.
    may_have_untested_cause: bool,
    /// Whether any call had the field that `--key` selects.
    pub has_named_task: bool,
    /// The endpoints that no fault touched, and that may have written after they responded.
    pub untested_late_endpoints: HashSet<Fingerprint>,
}

impl Ledger {
    /// Judges the run so far.
    pub fn assess(&self) -> Assessment {
        let judge = Judge::new(self);
        let is_inferred = self.tasks.is_inferred && !judge.knows_intended_total();
        let mut assessment = Assessment {
            verdict: None,
            effective: 0,
            missing: 0,
            untested: Vec::new(),
            has_tested_effect: false,
            uncounted: Vec::new(),
            // `--key` named the tasks, as by an order number, but none has an idempotency key.
            has_only_names: self.has_named_task() && self.tasks.all.iter().all(|task| task.identity.key.is_none()),
            identity: if is_inferred { Source::Inferred } else { Source::Observed },
            effects: if self.counting == Counting::Responses { Source::Inferred } else { Source::Observed },
            doubts: self.doubts.clone(),
            remarks: self.remarks.clone(),
        };

        for task in self.task_indices() {
            if self.has_effect(task) {
                judge.assess_task_with_effect(task, &mut assessment);
            } else {
                judge.assess_task_without_effect(task, &mut assessment);
            }
        }

        // The calls may have been grouped into the wrong tasks, or an effect credited to the wrong task.
        assessment.doubts.extend(judge.doubt_if_one_task_is_two());
        assessment.doubts.extend(judge.doubt_if_two_tasks_are_one());
        if judge.may_be_misattributed() {
            assessment.doubts.insert(Doubt::Attribution);
        }
        if self.has_refused_write() && !self.accounts.is_empty() {
            assessment.doubts.insert(Doubt::Refused);
        }

        assessment.verdict = if self.has_duplicated_task() {
            Some(Verdict::Duplicate)
        } else if !assessment.doubts.is_empty() {
            None
        } else if assessment.missing > 0 || assessment.effective == 0 {
            Some(Verdict::Missing)
        } else {
            Some(Verdict::ExactlyOnce)
        };
        if let Some(expectation) = self.expectation {
            judge.revise_for_expectation(expectation, &mut assessment);
        }

        // The client is not to blame for a task that the lab may have lost.
        if let Some(doubt) = self.doubt_about_lab()
            && matches!(assessment.verdict, None | Some(Verdict::Missing))
        {
            assessment.doubts.insert(doubt);
            assessment.verdict = None;
            assessment.missing = 0;
        }
        assessment
    }

    /// How the lab itself may have kept a task from taking effect.
    const fn doubt_about_lab(&self) -> Option<Doubt> {
        match self.interference {
            Some(doubt) => Some(doubt),
            None if self.has_dropped_write => Some(Doubt::Refused),
            None => None,
        }
    }
}

impl<'a> Judge<'a> {
    fn new(ledger: &'a Ledger) -> Self {
        let successful = ledger.task_indices().filter(|task| ledger.got_success(*task));
        let with_effect =
            ledger.task_indices().filter(|task| ledger.has_effect(*task)).map(|task| ledger.identity(task));

        let mut judge = Self {
            ledger,
            links: Links::new(ledger),
            coverage: Coverage::new(ledger),
            successful_endpoints: successful.map(|task| ledger.endpoint(task)).collect(),
            rerun_fingerprints_with_effect: with_effect.clone().map(Identity::rerun_fingerprint).collect(),
            keyed_payloads_with_effect: with_effect.filter_map(Identity::keyed_payload).collect(),
            has_original_response: ledger.deliveries.iter().any(|it| it.response.outcome == Outcome::Success),
            may_have_untested_cause: false,
            has_named_task: ledger.has_named_task(),
            untested_late_endpoints: ledger.untested_late_endpoints(),
        };
        judge.may_have_untested_cause = ledger.task_indices().any(|task| judge.may_be_untested_cause(task));
        judge
    }

    fn assess_task_with_effect(&self, index: usize, assessment: &mut Assessment) {
        let task = &self.ledger.tasks.all[index];
        let account = &self.ledger.accounts[index];
        assessment.effective += 1;
        assessment.doubts.extend(self.doubt_about_further_effects(index));
        if account.is_duplicated && task.is_repeated_after_success {
            assessment.remarks.insert(Remark::RepeatAfterSuccess);
        }

        if self.is_tested(index) {
            // A run passes only if a fault hit a real write. Suppose that the fault hit a login, and an order ran
            // beside it. If the login was credited with the order's effect by a guess, no write was tested.
            let may_be_effect_of_untested_task = account.has_guessed_effect && self.may_have_untested_cause;
            assessment.has_tested_effect |= !may_be_effect_of_untested_task;
        } else {
            assessment.untested.push(task.first_call);
        }
    }

    fn assess_task_without_effect(&self, task: usize, assessment: &mut Assessment) {
        let first_call = self.ledger.tasks.all[task].first_call;
        let absence = self.explain_absence(task);
        match absence {
            Absence::Retried => {}
            Absence::Uncounted => {
                assessment.uncounted.push(first_call);
                assessment.remarks.insert(Remark::ReadOnlyRoute);
                assessment.doubts.extend(self.doubt_about_uncounted(task));
            }
            Absence::Missing => assessment.missing += 1,
            Absence::MistakenForOtherTask => {
                assessment.missing += 1;
                assessment.remarks.insert(Remark::ForeignReplay);
            }
            Absence::Unknown(doubt) => _ = assessment.doubts.insert(doubt),
        }

        let still_needs_test = match absence {
            Absence::Retried => false,
            Absence::Uncounted => self.may_be_untested_cause(task),
            Absence::Missing | Absence::MistakenForOtherTask | Absence::Unknown(_) => !self.is_tested(task),
        };
        if still_needs_test {
            assessment.untested.push(first_call);
        }
    }

    /// Why a task with an effect may have had more effects than it was credited with.
    pub(super) fn doubt_about_further_effects(&self, task: usize) -> Option<Doubt> {
        let account = &self.ledger.accounts[task];
        if self.ledger.counting == Counting::Responses {
            let possible_effects = estimate(self.deliveries(task).map(|delivery| &delivery.response));
            let may_have_more = possible_effects.max > account.effects || self.has_contradicted_rejection(task);
            return may_have_more.then_some(Doubt::Uncounted);
        }

        // Each object needs a counted effect. If the responses name orders 1 and 2, one effect is too few.
        let first_success = &self.ledger.deliveries[account.first_success?].response;
        let further_objects = self.deliveries(task).filter(|delivery| {
            delivery.returned_object == ReturnedObject::New
                && delivery.response.same_object(first_success) == Some(false)
        });
        let named_objects = 1 + further_objects.count();
        if named_objects <= account.effects as usize {
            return None;
        }

        // The ids in responses such as 202 name queued jobs, which the service's worker may deduplicate.
        if self.has_outcome(task, Outcome::Accepted) {
            return if self.ledger.is_settled { None } else { Some(Doubt::Unsettled) };
        }
        Some(Doubt::CountIncomplete)
    }

    /// Whether the service called a request invalid, and then accepted it unchanged. The request was valid after all,
    /// so the error may have come after a write.
    fn has_contradicted_rejection(&self, task: usize) -> bool {
        let Ledger { tasks, deliveries, accounts, .. } = self.ledger;
        let first = &deliveries[accounts[task].deliveries[0]];
        let Some(success) = accounts[task].first_success.map(|id| &deliveries[id]) else { return false };

        let is_invalid = first.response.outcome == Outcome::Rejected
            && !first.response.claims_key_in_use
            && matches!(first.response.status, Some(400 | 409 | 422));
        let rejected = &tasks.calls[first.call];
        let accepted = &tasks.calls[success.call];
        // A service that requires a key rightly rejects a request without one, and then accepts it with one.
        let has_added_key = rejected.deduplication_key.is_none() && accepted.deduplication_key.is_some();
        let is_unchanged = rejected.has_same_payload && accepted.has_same_payload && !has_added_key;
        is_invalid && first.call != success.call && is_unchanged
    }

    pub(super) const fn knows_intended_total(&self) -> bool {
        matches!(self.ledger.expectation, Some(Expectation::Stated(_) | Expectation::FaultFree(_)))
    }

    pub(super) fn deliveries(&self, task: usize) -> impl Iterator<Item = &'a Delivery> + use<'a> {
        self.ledger.deliveries_of(task)
    }

    pub(super) fn has_outcome(&self, task: usize, outcome: Outcome) -> bool {
        self.deliveries(task).any(|delivery| delivery.response.outcome == outcome)
    }

    pub(super) fn got_other_tasks_response(&self, task: usize) -> bool {
        self.deliveries(task).any(|delivery| delivery.returned_object == ReturnedObject::OfOtherTask)
    }

    pub(super) fn tasks_with_effect(&self) -> impl Iterator<Item = usize> {
        self.ledger.task_indices().filter(|task| self.ledger.has_effect(*task))
    }

    /// Whether a request and its rerun both took effect, as two separate tasks.
    pub(super) fn has_rerun_with_effect(&self) -> bool {
        self.rerun_fingerprints_with_effect.len() < self.tasks_with_effect().count()
    }

    pub(super) fn is_rerun_of_task_with_effect(&self, task: usize) -> bool {
        self.rerun_fingerprints_with_effect.contains(&self.ledger.identity(task).rerun_fingerprint())
    }
}
