//! Turns a ledger into a verdict, looking for other plausible readings of the same evidence.

use std::collections::{BTreeSet, HashMap, HashSet};

use super::{Counting, Delivery, Ledger, Relation};
use crate::evidence::{Assessment, Doubt, Fingerprint, Identity, Outcome, Remark, Source, estimate};
use crate::trace::Verdict;

/// The reading of a task without an effect.
enum Absence {
    /// It is an attempt at another task.
    Retried,
    /// Its route writes nothing that is counted.
    ReadOnly,
    Missing,
    /// Missing, because it received another task's response.
    Swallowed,
    Unknown(Doubt),
}

/// Ways in which a later task may be a retry of an earlier one.
#[derive(Clone, Copy, Hash)]
enum Link {
    /// The same caller and operation.
    Caller,
    /// A similar payload on the same route, from any caller.
    Payload,
    /// A similar payload from the same caller.
    CallerAndPayload,
    /// Exactly the same request, apart from its key or name.
    Request,
    /// The same key and a similar payload, as after refreshing a token.
    Key,
    /// The same caller, operation and key, with any payload.
    CallerAndKey,
}

impl Link {
    const ALL: [Self; 6] =
        [Self::Caller, Self::Payload, Self::CallerAndPayload, Self::Request, Self::Key, Self::CallerAndKey];

    fn of(self, identity: &Identity) -> Option<Fingerprint> {
        let shared = match self {
            Self::Caller => Fingerprint::of((identity.caller, identity.operation)),
            Self::CallerAndKey => Fingerprint::of((identity.caller, identity.operation, identity.name, identity.key?)),
            Self::Payload => identity.essence(),
            Self::CallerAndPayload => Fingerprint::of((identity.caller, identity.essence())),
            Self::Request => Fingerprint::of((identity.caller, identity.route, identity.payload.exact)),
            Self::Key => Fingerprint::of((identity.deduplication_key()?, identity.name, identity.essence())),
        };
        Some(Fingerprint::of((self, shared)))
    }
}

struct Judge<'a> {
    ledger: &'a Ledger,
    /// The last task with an effect for each link.
    last_effective: HashMap<Fingerprint, usize>,
    /// The key links of tasks that took effect without their client learning of it.
    unacknowledged: HashSet<Fingerprint>,
    /// The links of tasks that failed under a fault. Their retries count as tested.
    faulted: HashSet<Fingerprint>,
    /// The operations that succeeded at least once.
    successful: HashSet<Fingerprint>,
}

impl Ledger {
    /// Judges the run so far.
    pub fn assess(&self) -> Assessment {
        let judge = Judge::new(self);
        let mut assessment = Assessment {
            verdict: None,
            effective: 0,
            missing: 0,
            untested: Vec::new(),
            identity: if self.tasks.is_inferred { Source::Inferred } else { Source::Observed },
            effects: if self.counting == Counting::Responses { Source::Inferred } else { Source::Observed },
            doubts: self.doubts.clone(),
            remarks: self.remarks.clone(),
        };
        for task in 0..self.accounts.len() {
            judge.assess_task(task, &mut assessment);
        }
        judge.check_run(&mut assessment.doubts);
        assessment.verdict = if self.accounts.iter().any(|account| account.effects > 1) {
            Some(Verdict::Duplicate)
        } else if !assessment.doubts.is_empty() {
            None
        } else if assessment.missing > 0 || assessment.effective == 0 {
            Some(Verdict::Missing)
        } else {
            Some(Verdict::ExactlyOnce)
        };
        assessment
    }
}

impl<'a> Judge<'a> {
    fn new(ledger: &'a Ledger) -> Self {
        let mut judge = Self {
            ledger,
            last_effective: HashMap::new(),
            unacknowledged: HashSet::new(),
            faulted: HashSet::new(),
            successful: HashSet::new(),
        };
        // Only the links of failed tasks are ever looked up.
        let links = |identity: &'a Identity| Link::ALL.into_iter().filter_map(|link| link.of(identity));
        for (index, (task, account)) in ledger.tasks.all.iter().zip(&ledger.accounts).enumerate() {
            if account.first_success.is_some() || task.is_acknowledged() {
                judge.successful.insert(task.identity.operation);
            }
            if account.effects > 0 && !judge.last_effective.is_empty() {
                for link in links(&task.identity) {
                    judge.last_effective.entry(link).and_modify(|last| *last = index);
                }
            }
            if !task.is_acknowledged() {
                for link in links(&task.identity) {
                    judge.last_effective.entry(link).or_insert(0);
                }
                if task.is_tested {
                    judge.faulted.extend(links(&task.identity));
                }
                if account.effects > 0 {
                    judge.unacknowledged.extend(Link::Key.of(&task.identity));
                    judge.unacknowledged.extend(Link::CallerAndKey.of(&task.identity));
                }
            }
        }
        judge
    }

    fn assess_task(&self, index: usize, assessment: &mut Assessment) {
        let task = &self.ledger.tasks.all[index];
        let effects = self.ledger.accounts[index].effects;
        if effects > 0 {
            assessment.effective += 1;
            assessment.doubts.extend(self.doubt_about_effects(index));
            if !task.is_acknowledged() && self.may_have_been_retried(index) {
                assessment.doubts.insert(Doubt::PossibleRetry);
            }
            if effects > 1 && task.is_repeated_after_success {
                assessment.remarks.insert(Remark::RepeatAfterSuccess);
            }
        } else {
            match self.explain_absence(index) {
                Absence::Retried => return,
                Absence::ReadOnly => {
                    assessment.remarks.insert(Remark::ReadOnlyRoute);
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
        let retry_link = if task.identity.name.is_some() { Link::Key } else { Link::CallerAndPayload };
        if !task.is_tested && !retry_link.of(&task.identity).is_some_and(|link| self.faulted.contains(&link)) {
            assessment.untested.push(task.first_call);
        }
    }

    fn deliveries(&self, task: usize) -> impl Iterator<Item = &'a Delivery> {
        self.ledger.accounts[task].deliveries.iter().map(|id| &self.ledger.deliveries[*id])
    }

    fn has_outcome(&self, task: usize, outcome: Outcome) -> bool {
        self.deliveries(task).any(|delivery| delivery.response.outcome == outcome)
    }

    /// Whether a later task that is linked to this failed one took effect.
    fn has_successor(&self, task: usize, link: Link) -> bool {
        let link = link.of(&self.ledger.tasks.all[task].identity);
        link.and_then(|link| self.last_effective.get(&link)).is_some_and(|last| *last > task)
    }

    fn may_have_been_retried(&self, task: usize) -> bool {
        // A name separates tasks, unless it is all that changed: then it may be a key generated per attempt.
        let is_named = self.ledger.tasks.all[task].identity.name.is_some();
        let links = if is_named { [Link::Request, Link::Key] } else { [Link::Caller, Link::Payload] };
        links.into_iter().any(|link| self.has_successor(task, link))
    }

    /// Why a task with an effect may have had more.
    fn doubt_about_effects(&self, task: usize) -> Option<Doubt> {
        let account = &self.ledger.accounts[task];
        if self.ledger.counting == Counting::Responses {
            let range = estimate(self.deliveries(task).map(|delivery| &delivery.response));
            return (range.max > account.effects).then_some(Doubt::Uncounted);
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

    fn explain_absence(&self, index: usize) -> Absence {
        let ledger = self.ledger;
        let task = &ledger.tasks.all[index];
        let is_uncounted = ledger.counting == Counting::Responses;
        if is_uncounted && self.deliveries(index).any(Delivery::may_hide_effect) {
            return Absence::Unknown(Doubt::Uncounted);
        }
        if self.has_outcome(index, Outcome::Accepted) {
            return Absence::Unknown(Doubt::Unsettled);
        }
        if Link::Key.of(&task.identity).is_some_and(|link| self.unacknowledged.contains(&link)) {
            return self.explain_key_link(index);
        }
        if Link::CallerAndKey.of(&task.identity).is_some_and(|link| self.unacknowledged.contains(&link)) {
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
    fn is_read_only(&self, task: usize) -> bool {
        let Ledger { counting, writers, .. } = self.ledger;
        let operation = self.ledger.operation(task);
        *counting == Counting::Total
            && !writers.is_empty()
            && !writers.contains(&operation)
            && self.successful.contains(&operation)
    }

    fn explain_empty_success(&self, task: usize) -> Absence {
        let is_foreign = self.deliveries(task).any(|delivery| delivery.relation == Relation::Foreign);
        let shares_key = self.ledger.tasks.shares_key(task);
        let starts_with_replay =
            self.deliveries(task).next().is_some_and(|first| first.response.outcome == Outcome::Replay);
        // A late request receives the replay of its own retry.
        let has_failed = !self.ledger.tasks.all[task].is_acknowledged();
        if has_failed && self.has_successor(task, Link::Key) {
            self.explain_key_link(task)
        } else if has_failed && self.has_successor(task, Link::CallerAndKey) {
            Absence::Unknown(Doubt::PossibleRetry)
        } else if self.is_read_only(task) && !starts_with_replay && !is_foreign {
            if self.ledger.tasks.reuses_key(task) { Absence::Unknown(Doubt::Attribution) } else { Absence::ReadOnly }
        } else if self.ledger.counting == Counting::PerCall {
            if shares_key { Absence::Swallowed } else { Absence::Missing }
        } else if (shares_key || is_foreign) && !self.ledger.writers.is_empty() {
            Absence::Swallowed
        } else if starts_with_replay {
            Absence::Unknown(Doubt::StaleKey)
        } else {
            Absence::Unknown(Doubt::CountIncomplete)
        }
    }

    fn explain_failure(&self, task: usize) -> Absence {
        let is_named = self.ledger.tasks.all[task].identity.name.is_some();
        let was_challenged = self.deliveries(task).last().is_some_and(|last| {
            last.response.outcome == Outcome::Interim || matches!(last.response.status, Some(401 | 403))
        });
        let was_resent = (was_challenged && self.has_successor(task, Link::Payload))
            || (!is_named && self.has_successor(task, Link::CallerAndPayload));
        if was_resent {
            Absence::Retried
        } else if self.has_successor(task, Link::Key) {
            self.explain_key_link(task)
        } else if self.is_read_only(task) {
            Absence::ReadOnly
        } else if self.may_have_been_retried(task) {
            Absence::Unknown(Doubt::PossibleRetry)
        } else {
            Absence::Missing
        }
    }

    fn check_run(&self, doubts: &mut BTreeSet<Doubt>) {
        let Ledger { tasks, accounts, .. } = self.ledger;
        if tasks.calls.iter().any(|call| tasks.may_be_other_order(call) && accounts[call.task].effects == 1) {
            doubts.insert(Doubt::ChangedPayload);
        }
        if self.may_be_misattributed() {
            doubts.insert(Doubt::Attribution);
        }
    }

    /// Whether an effect that was guessed to be one task's first could be another task's second.
    fn may_be_misattributed(&self) -> bool {
        let ledger = self.ledger;
        let is_open_repeat = |delivery: &&Delivery| {
            let has_effect = ledger.accounts[delivery.task].effects > 0;
            has_effect && delivery.may_hide_effect() && delivery.relation != Relation::Repeat
        };
        let repeats = || ledger.deliveries.iter().filter(is_open_repeat);
        // Nothing suggests that such a repeat was deduplicated, so it may make up for another task's lost write.
        if repeats().any(|repeat| {
            let is_unkeyed = !ledger.tasks.calls[repeat.call].has_same_key;
            repeat.overlaps && is_unkeyed && repeat.response.outcome == Outcome::Success
        }) {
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
}
