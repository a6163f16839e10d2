//! Turns a ledger into a verdict, looking for other plausible readings of the same evidence.
//!
//! Each task is judged first. One with an effect may have had a second that nobody saw. One without an effect may be
//! missing, or may be only a login or a retry. Any such doubt makes the verdict unknown, unless there is a duplicate.
//!
//! A *delivery* is one arrival of a request at the service. A task's *account* holds its deliveries and effects. A task
//! is *effective* if it has an effect, and *acknowledged* if its client received a success. It is *tested* if an
//! injected fault touched it. A task's *name* is the value of the field that `--key` selects, such as an order number.
//! An *operation* here is a route without its ids, so `PUT /orders/1` and `PUT /orders/2` are one. Two tasks are the
//! same *step* if they differ only as a rerun of a job would, such as in a key or a timestamp. A failed task's
//! *successor* is a later, related task that took effect.

use std::collections::HashSet;

use retryscope_core::trace::Verdict;

use super::coverage::Coverage;
use super::links::{Link, Links};
use super::{Counting, Delivery, Ledger, Relation};
use crate::evidence::{Assessment, Doubt, Expectation, Fingerprint, Outcome, Remark, Source, estimate};

/// Why a task has no effect.
pub(super) enum Absence {
    /// It is an attempt at another task.
    Retried,
    /// Its route writes nothing that is counted.
    Uncounted,
    Missing,
    /// Missing, because it received another task's response.
    Swallowed,
    Unknown(Doubt),
}

pub(super) struct Judge<'a> {
    pub ledger: &'a Ledger,
    pub links: Links<'a>,
    coverage: Coverage,
    /// The operations that succeeded at least once.
    pub successful: HashSet<Fingerprint>,
    /// The steps of the tasks with an effect.
    pub effective_steps: HashSet<Fingerprint>,
    /// Their keys and payloads.
    pub effective_payloads: HashSet<Fingerprint>,
    /// Whether any success was not a replay, so that a replay may stem from this run.
    has_original_response: bool,
    /// Whether a task that no fault touched may have caused an effect that was credited to another.
    has_untested_rival: bool,
    pub has_named_task: bool,
    /// The operations that no fault touched, if the service writes late and no response says which request does.
    unfaulted_operations: HashSet<Fingerprint>,
}

impl Ledger {
    /// Judges the run so far.
    pub fn assess(&self) -> Assessment {
        let judge = Judge::new(self);
        let is_inferred = self.tasks.is_inferred && !judge.knows_total();
        let mut assessment = Assessment {
            verdict: None,
            effective: 0,
            missing: 0,
            untested: Vec::new(),
            has_tested_effect: false,
            uncounted: Vec::new(),
            has_only_names: self.has_named_task() && self.tasks.all.iter().all(|task| task.identity.key.is_none()),
            identity: if is_inferred { Source::Inferred } else { Source::Observed },
            effects: if self.counting == Counting::Responses { Source::Inferred } else { Source::Observed },
            doubts: self.doubts.clone(),
            remarks: self.remarks.clone(),
        };

        for task in 0..self.accounts.len() {
            judge.assess_task(task, &mut assessment);
        }
        assessment.doubts.extend(judge.doubt_if_finer());
        assessment.doubts.extend(judge.doubt_if_coarser());
        if judge.may_be_misattributed() {
            assessment.doubts.insert(Doubt::Attribution);
        }
        if self.has_refused_write() && !self.accounts.is_empty() {
            assessment.doubts.insert(Doubt::Refused);
        }

        assessment.verdict = if self.accounts.iter().any(|account| account.is_duplicated) {
            Some(Verdict::Duplicate)
        } else if !assessment.doubts.is_empty() {
            None
        } else if assessment.missing > 0 || assessment.effective == 0 {
            Some(Verdict::Missing)
        } else {
            Some(Verdict::ExactlyOnce)
        };
        if let Some(expectation) = self.expectation {
            judge.apply(expectation, &mut assessment);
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

    fn unfaulted_operations(&self) -> HashSet<Fingerprint> {
        let is_announced = self.deliveries.iter().any(|delivery| delivery.response.outcome == Outcome::Accepted);
        if !self.attribution.is_asynchronous || is_announced {
            return HashSet::new();
        }

        let mut operations: HashSet<_> = self.tasks.all.iter().map(|task| task.identity.operation).collect();
        for task in self.tasks.all.iter().filter(|task| task.is_tested) {
            operations.remove(&task.identity.operation);
        }
        operations
    }
}

impl<'a> Judge<'a> {
    fn new(ledger: &'a Ledger) -> Self {
        let tasks = ledger.tasks.all.iter().zip(&ledger.accounts);
        let effective = tasks.clone().filter(|(_, account)| account.effects > 0);
        let successful = tasks.filter(|(task, account)| account.first_success.is_some() || task.is_acknowledged());

        let judge = Self {
            has_untested_rival: false,
            has_named_task: ledger.has_named_task(),
            unfaulted_operations: ledger.unfaulted_operations(),
            ledger,
            links: Links::new(ledger),
            coverage: Coverage::new(ledger),
            successful: successful.map(|(task, _)| task.identity.operation).collect(),
            effective_payloads: effective.clone().filter_map(|(task, _)| task.identity.keyed_payload()).collect(),
            effective_steps: effective.map(|(task, _)| task.identity.step()).collect(),
            has_original_response: ledger.deliveries.iter().any(|it| it.response.outcome == Outcome::Success),
        };
        Self { has_untested_rival: (0..ledger.accounts.len()).any(|task| judge.is_untested_rival(task)), ..judge }
    }

    /// Whether a task that no fault touched may be the real cause of an effect that was credited to another.
    fn is_untested_rival(&self, task: usize) -> bool {
        let may_write_late = self.unfaulted_operations.contains(&self.ledger.operation(task));
        self.ledger.accounts[task].effects == 0
            && !self.ledger.tasks.all[task].is_tested
            && self.deliveries(task).any(|delivery| (delivery.overlaps || may_write_late) && delivery.may_hide_effect())
    }

    const fn knows_total(&self) -> bool {
        matches!(self.ledger.expectation, Some(Expectation::Stated(_) | Expectation::FaultFree(_)))
    }

    fn assess_task(&self, index: usize, assessment: &mut Assessment) {
        let task = &self.ledger.tasks.all[index];
        let account = &self.ledger.accounts[index];
        if account.effects > 0 {
            assessment.effective += 1;
            // A guessed effect may really be that of a task which no fault touched.
            assessment.has_tested_effect |= self.is_tested(index) && !(account.is_guessed && self.has_untested_rival);
            assessment.doubts.extend(self.doubt_about_effects(index));
            if account.is_duplicated && task.is_repeated_after_success {
                assessment.remarks.insert(Remark::RepeatAfterSuccess);
            }
        } else {
            match self.explain_absence(index) {
                Absence::Retried => return,
                Absence::Uncounted => {
                    assessment.uncounted.push(task.first_call);
                    if self.is_untested_rival(index) {
                        assessment.untested.push(task.first_call);
                    }
                    assessment.remarks.insert(Remark::ReadOnlyRoute);
                    assessment.doubts.extend(self.doubt_about_uncounted(index));
                    return;
                }
                Absence::Missing => assessment.missing += 1,
                Absence::Swallowed => {
                    assessment.missing += 1;
                    assessment.remarks.insert(Remark::ForeignReplay);
                }
                Absence::Unknown(doubt) => _ = assessment.doubts.insert(doubt),
            }
        }
        if !self.is_tested(index) {
            assessment.untested.push(task.first_call);
        }
    }

    /// Whether a fault touched a task, or an earlier attempt at it.
    fn is_tested(&self, index: usize) -> bool {
        let Ledger { tasks, accounts, .. } = self.ledger;
        let task = &tasks.all[index];
        let retry_link = if task.identity.name.is_some() { Link::Key } else { Link::CallerAndPayload };
        if task.is_tested || self.links.has_faulted_attempt(index, retry_link) {
            return true;
        }

        // If the total is known, a request without an effect is no task of its own, and the next one is its retry.
        self.knows_total() && (accounts[index].effects == 0 || self.follows_faulted_attempt(index))
    }

    /// Whether the task just before this one is the same write, which failed under a fault and had no effect.
    fn follows_faulted_attempt(&self, index: usize) -> bool {
        let Ledger { tasks, accounts, .. } = self.ledger;
        let Some(before) = index.checked_sub(1) else { return false };
        let has_failed = !tasks.all[before].is_acknowledged() && accounts[before].effects == 0;
        if !has_failed || !tasks.all[before].is_tested || self.was_challenged(before) {
            return false;
        }

        // A request with other fields, such as a dry run, is another write. Under its key, a retry may add a field.
        let earlier = &tasks.all[before].identity;
        let later = &tasks.all[index].identity;
        let is_same_write = earlier.outline.shape == later.outline.shape || earlier.has_same_key(later) == Some(true);
        earlier.operation == later.operation && is_same_write
    }

    pub(super) fn deliveries(&self, task: usize) -> impl Iterator<Item = &'a Delivery> + use<'a> {
        self.ledger.deliveries_of(task)
    }

    pub(super) fn has_outcome(&self, task: usize, outcome: Outcome) -> bool {
        self.deliveries(task).any(|delivery| delivery.response.outcome == outcome)
    }

    /// Whether a task received the response to another task.
    pub(super) fn got_foreign_response(&self, task: usize) -> bool {
        self.deliveries(task).any(|delivery| delivery.relation == Relation::Foreign)
    }

    /// Why a task with an effect may have had more.
    pub(super) fn doubt_about_effects(&self, task: usize) -> Option<Doubt> {
        let account = &self.ledger.accounts[task];
        if self.ledger.counting == Counting::Responses {
            let range = estimate(self.deliveries(task).map(|delivery| &delivery.response));
            return (range.max > account.effects || self.has_contradicted_rejection(task)).then_some(Doubt::Uncounted);
        }

        let first = &self.ledger.deliveries[account.first_success?].response;
        let further_objects = self.deliveries(task).filter(|delivery| {
            delivery.relation == Relation::NewObject && delivery.response.same_object(first) == Some(false)
        });
        // The responses name the first object and the further ones. Each needs a counted effect.
        if further_objects.count() < account.effects as usize {
            None
        } else if self.has_outcome(task, Outcome::Accepted) {
            // The ids are those of jobs, which the worker may deduplicate.
            (!self.ledger.is_settled).then_some(Doubt::Unsettled)
        } else {
            Some(Doubt::CountIncomplete)
        }
    }

    /// Whether the service called a request invalid, and then accepted it unchanged. The request was not at fault, so
    /// the error may have come from a later step.
    fn has_contradicted_rejection(&self, task: usize) -> bool {
        let Ledger { tasks, deliveries, accounts, .. } = self.ledger;
        let first = &deliveries[accounts[task].deliveries[0]];
        let Some(success) = accounts[task].first_success.map(|id| &deliveries[id]) else { return false };

        let is_invalid = first.response.outcome == Outcome::Rejected
            && !first.response.is_conflict
            && matches!(first.response.status, Some(400 | 409 | 422));
        let rejected = &tasks.calls[first.call];
        let accepted = &tasks.calls[success.call];
        // A service that requires a key rightly rejects a request without one, and then accepts it with one.
        let has_added_key = rejected.key.is_none() && accepted.key.is_some();
        let is_unchanged = rejected.has_same_payload && accepted.has_same_payload && !has_added_key;
        is_invalid && first.call != success.call && is_unchanged
    }

    pub(super) fn explain_absence(&self, index: usize) -> Absence {
        let ledger = self.ledger;
        let task = &ledger.tasks.all[index];
        if ledger.counting == Counting::Responses && self.deliveries(index).any(Delivery::may_hide_effect) {
            return Absence::Unknown(Doubt::Uncounted);
        }
        if self.has_outcome(index, Outcome::Accepted) {
            return Absence::Unknown(Doubt::Unsettled);
        }
        // Another task with this key took effect without its client learning of it, so this may be its deduplicated
        // retry.
        if self.links.has_unseen_effect(index, Link::Key) {
            return self.explain_key_link(index);
        }
        if self.links.has_unseen_effect(index, Link::CallerAndKey) {
            return Absence::Unknown(Doubt::PossibleRetry);
        }
        if task.is_acknowledged() || ledger.accounts[index].first_success.is_some() {
            self.explain_empty_success(index)
        } else {
            self.explain_failure(index)
        }
    }

    /// The same key and payload under other credentials is a refreshed token, or another user whose key collides.
    fn explain_key_link(&self, task: usize) -> Absence {
        let is_named = self.ledger.tasks.all[task].identity.is_named_by_user();
        if is_named { Absence::Retried } else { Absence::Unknown(Doubt::PossibleRetry) }
    }

    /// Whether an operation succeeds without changing the count while others change it, like a login.
    fn is_uncounted(&self, task: usize) -> bool {
        let Ledger { counting, writers, .. } = self.ledger;
        let operation = self.ledger.operation(task);
        // Even if nothing has changed the count, the field of `--key` shows which requests are the writes.
        let lacks_name = self.has_named_task && !self.ledger.tasks.all[task].identity.is_named_by_user();
        *counting == Counting::Total
            && (!writers.is_empty() || lacks_name)
            && !writers.contains(&operation)
            && self.successful.contains(&operation)
    }

    pub(super) fn doubt_about_uncounted(&self, task: usize) -> Option<Doubt> {
        // A key that an earlier task used may have got that task's response.
        let is_doubtful = self.ledger.tasks.reuses_key(task) || self.coverage.is_doubtful(self.ledger, task);
        is_doubtful.then_some(Doubt::UncountedWrite)
    }

    /// Explains a task that succeeded without an effect.
    fn explain_empty_success(&self, task: usize) -> Absence {
        let is_foreign = self.got_foreign_response(task);
        let shares_key = self.ledger.tasks.shares_key(task);
        let is_only_replayed = self.has_outcome(task, Outcome::Replay) && !self.has_outcome(task, Outcome::Success);

        // A delayed request may arrive after its own retry took effect. The service then replays a success to it,
        // although its client saw it fail.
        let has_failed = !self.ledger.tasks.all[task].is_acknowledged();
        if has_failed && self.links.has_successor(task, Link::Key) {
            self.explain_key_link(task)
        } else if has_failed && self.links.has_successor(task, Link::CallerAndKey) {
            Absence::Unknown(Doubt::PossibleRetry)
        } else if self.is_uncounted(task) && !is_only_replayed && !is_foreign {
            Absence::Uncounted
        } else if self.ledger.counting == Counting::PerCall {
            // Each effect is reported with its call, so none can have been overlooked.
            if shares_key { Absence::Swallowed } else { Absence::Missing }
        } else if (shares_key || is_foreign) && !self.ledger.writers.is_empty() {
            // The count works, and the service took this task for another. It is lost, unless they really are one.
            self.doubt_about_replay(task).map_or(Absence::Swallowed, Absence::Unknown)
        } else if is_only_replayed && self.effective_steps.contains(&self.ledger.tasks.all[task].identity.step()) {
            Absence::Unknown(Doubt::PossibleRepeat)
        } else if is_only_replayed && !(shares_key && self.has_original_response) {
            // No response of this run can be the original of the replay.
            Absence::Unknown(Doubt::StaleKey)
        } else {
            // Nothing else explains the success, so the count may have missed its write.
            Absence::Unknown(Doubt::CountIncomplete)
        }
    }

    /// Whether the service's last response asked for credentials or input.
    fn was_challenged(&self, task: usize) -> bool {
        self.deliveries(task).last().is_some_and(|last| {
            last.response.outcome == Outcome::Interim || matches!(last.response.status, Some(401 | 403))
        })
    }

    /// Whether a later request supplied the credentials or the input that the service asked for.
    fn has_met_challenge(&self, task: usize) -> bool {
        // Other credentials are another user's, unless the client was told to change them.
        let link = if self.ledger.tasks.all[task].was_rejected() { Link::Request } else { Link::CallerAndPayload };
        self.was_challenged(task) && self.links.has_successor(task, link)
    }

    fn explain_failure(&self, task: usize) -> Absence {
        if self.has_met_challenge(task) {
            Absence::Retried
        } else if self.links.has_successor(task, Link::Key) {
            self.explain_key_link(task)
        } else if self.is_uncounted(task) {
            Absence::Uncounted
        } else if self.links.may_have_been_retried(task) || self.links.has_unseen_effect(task, Link::Name) {
            Absence::Unknown(Doubt::PossibleRetry)
        } else if self.effective_steps.contains(&self.ledger.tasks.all[task].identity.step()) {
            Absence::Unknown(Doubt::PossibleRepeat)
        } else {
            Absence::Missing
        }
    }
}
