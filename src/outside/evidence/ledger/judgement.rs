//! Turns a ledger into a verdict, looking for other plausible readings of the same evidence.

use std::collections::HashSet;

use super::coverage::{Coverage, creates_object};
use super::links::{Link, Links};
use super::{Counting, Delivery, Ledger, Relation};
use crate::evidence::{Assessment, Doubt, Expectation, Fingerprint, Outcome, Remark, Source, estimate};
use crate::trace::Verdict;

/// The reading of a task without an effect.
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
        assessment.doubts.extend(judge.may_be_misattributed().then_some(Doubt::Attribution));
        assessment.doubts.extend((self.has_refused_write() && !self.accounts.is_empty()).then_some(Doubt::Refused));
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
        if let Some(doubt) = self.interference.or(self.has_dropped_write.then_some(Doubt::Refused))
            && matches!(assessment.verdict, None | Some(Verdict::Missing))
        {
            assessment.doubts.insert(doubt);
            assessment.verdict = None;
            assessment.missing = 0;
        }
        assessment
    }

    fn unfaulted_operations(&self) -> HashSet<Fingerprint> {
        let is_announced = self.deliveries.iter().any(|delivery| delivery.response.outcome == Outcome::Accepted);
        if !self.attribution.is_asynchronous || is_announced {
            return HashSet::new();
        }
        let operations = |is_tested: bool| -> HashSet<Fingerprint> {
            let tasks = self.tasks.all.iter().filter(|task| task.is_tested == is_tested);
            tasks.map(|task| task.identity.operation).collect()
        };
        &operations(false) - &operations(true)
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
                    assessment.untested.extend(self.is_untested_rival(index).then_some(task.first_call));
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
        // If the total is known, a request without an effect is no task of its own, and the next one is its retry.
        let is_faulted_attempt = |before: usize| {
            let has_failed = !tasks.all[before].is_acknowledged() && accounts[before].effects == 0;
            let earlier = &tasks.all[before].identity;
            // A request with other fields, such as a dry run, is no attempt at this task.
            // Under its key, a retry may add a field.
            let is_same_write = earlier.outline.shape == task.identity.outline.shape
                || earlier.has_same_key(&task.identity) == Some(true);
            let is_alike = earlier.operation == task.identity.operation && is_same_write;
            tasks.all[before].is_tested && has_failed && is_alike && !self.was_challenged(before)
        };
        let is_attempt = accounts[index].effects == 0 || index.checked_sub(1).is_some_and(is_faulted_attempt);
        task.is_tested || self.links.has_faulted_attempt(index, retry_link) || (self.knows_total() && is_attempt)
    }

    pub(super) fn deliveries(&self, task: usize) -> impl Iterator<Item = &'a Delivery> + use<'a> {
        self.ledger.deliveries_of(task)
    }

    pub(super) fn has_outcome(&self, task: usize, outcome: Outcome) -> bool {
        self.deliveries(task).any(|delivery| delivery.response.outcome == outcome)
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
        if further_objects.count() < account.effects as usize {
            None
        } else if self.has_outcome(task, Outcome::Accepted) {
            // The ids are those of jobs, which the worker may deduplicate.
            (!self.ledger.is_settled).then_some(Doubt::Unsettled)
        } else {
            Some(Doubt::CountIncomplete)
        }
    }

    /// Whether the service called a request invalid, and then accepted it unchanged. The request was not at fault, so the
    /// error may have come from a later step.
    fn has_contradicted_rejection(&self, task: usize) -> bool {
        let Ledger { tasks, deliveries, accounts, .. } = self.ledger;
        let first = &deliveries[accounts[task].deliveries[0]];
        let Some(success) = accounts[task].first_success.map(|id| &deliveries[id]) else { return false };
        let is_invalid = first.response.outcome == Outcome::Rejected
            && !first.response.is_conflict
            && matches!(first.response.status, Some(400 | 409 | 422));
        let is_unchanged = |call: usize| tasks.calls[call].has_same_payload;
        let has_added_key = tasks.calls[first.call].key.is_none() && tasks.calls[success.call].key.is_some();
        is_invalid
            && first.call != success.call
            && is_unchanged(first.call)
            && is_unchanged(success.call)
            && !has_added_key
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

    fn explain_empty_success(&self, task: usize) -> Absence {
        let is_foreign = self.deliveries(task).any(|delivery| delivery.relation == Relation::Foreign);
        let shares_key = self.ledger.tasks.shares_key(task);
        let is_only_replayed = self.has_outcome(task, Outcome::Replay) && !self.has_outcome(task, Outcome::Success);
        // A late request receives the replay of its own retry.
        let has_failed = !self.ledger.tasks.all[task].is_acknowledged();
        if has_failed && self.links.has_successor(task, Link::Key) {
            self.explain_key_link(task)
        } else if has_failed && self.links.has_successor(task, Link::CallerAndKey) {
            Absence::Unknown(Doubt::PossibleRetry)
        } else if self.is_uncounted(task) && !is_only_replayed && !is_foreign {
            Absence::Uncounted
        } else if self.ledger.counting == Counting::PerCall {
            if shares_key { Absence::Swallowed } else { Absence::Missing }
        } else if (shares_key || is_foreign) && !self.ledger.writers.is_empty() {
            self.doubt_about_replay(task).map_or(Absence::Swallowed, Absence::Unknown)
        } else if is_only_replayed && self.effective_steps.contains(&self.ledger.tasks.all[task].identity.step()) {
            Absence::Unknown(Doubt::PossibleRepeat)
        } else if is_only_replayed && !(shares_key && self.has_original_response) {
            Absence::Unknown(Doubt::StaleKey)
        } else {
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

    /// Whether an effect that was guessed to be one task's first could be another task's second.
    pub(super) fn may_be_misattributed(&self) -> bool {
        let ledger = self.ledger;
        let is_open_repeat = |delivery: &&Delivery| {
            let has_effect = ledger.accounts[delivery.task].effects > 0;
            has_effect && delivery.may_hide_effect() && delivery.relation != Relation::Repeat
        };
        let repeats = || ledger.deliveries.iter().filter(is_open_repeat);
        // Nothing suggests that such a repeat was deduplicated, so it may make up for another task's lost write.
        if repeats().any(|repeat| {
            let call = &ledger.tasks.calls[repeat.call];
            let has_effective_key = call.key.is_some_and(|key| ledger.effective_keys.contains(&(repeat.task, key)));
            repeat.overlaps && !(call.has_same_key && has_effective_key) && repeat.response.outcome == Outcome::Success
        }) {
            return true;
        }
        if self.may_credit_replay_to_read() || self.has_uncredited_attempt() {
            return true;
        }
        let rivals: HashSet<usize> = repeats().map(|repeat| repeat.task).collect();
        let rival_operations: HashSet<Fingerprint> = rivals.iter().map(|task| ledger.operation(*task)).collect();
        ledger.accounts.iter().enumerate().filter(|(_, account)| account.is_guessed).any(|(task, account)| {
            let operation = ledger.operation(task);
            let is_unconfirmed = !account.is_confirmed || ledger.tasks.shares_key(task);
            let may_not_write = !ledger.attribution.proven_writers.contains(&operation);
            (is_unconfirmed && rivals.iter().any(|rival| *rival != task))
                || (may_not_write && rival_operations.iter().any(|rival| *rival != operation))
        })
    }

    /// Whether an attempt under other credentials overlapped with another task, and nothing suggests that the service
    /// deduplicated it. Its effect may have been credited to that task.
    fn has_uncredited_attempt(&self) -> bool {
        let Ledger { tasks, accounts, .. } = self.ledger;
        (0..accounts.len()).filter(|task| accounts[*task].effects == 0).any(|task| {
            let looks_new = |delivery: &Delivery| {
                let has_own_id = delivery.response.identified_body().is_some();
                delivery.overlaps
                    && delivery.claims_own_effect()
                    && (has_own_id || tasks.all[task].identity.key.is_none())
            };
            self.deliveries(task).any(looks_new) && matches!(self.explain_absence(task), Absence::Retried)
        })
    }

    /// Whether a request that shows no sign of writing was credited with an effect, while the service sent another
    /// operation's replay. A defective service may write again as it replays.
    fn may_credit_replay_to_read(&self) -> bool {
        let ledger = self.ledger;
        let is_replay = |it: &&Delivery| it.response.outcome == Outcome::Replay || it.relation == Relation::Repeat;
        let replays = ledger.deliveries.iter().filter(|it| it.overlaps).filter(is_replay);
        let batches: HashSet<_> = replays.map(|replay| replay.batch).collect();
        let may_be_read = |delivery: &Delivery| {
            ledger.tasks.all[delivery.task].identity.deduplication_key().is_none()
                && delivery.response.outcome == Outcome::Success
                && !creates_object(delivery)
                && !ledger.attribution.proven_writers.contains(&ledger.operation(delivery.task))
        };
        ledger.deliveries.iter().any(|it| it.effects > 0 && batches.contains(&it.batch) && may_be_read(it))
    }
}
