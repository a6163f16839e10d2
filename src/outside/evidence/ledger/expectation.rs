//! Judges a run against a known number of intended effects, which replaces the inference of tasks.
//!
//! For example, with `--expect 2`, three effects are a duplicate, and one effect means that a task is missing. Two
//! effects are not enough for a pass, because a duplicate may have made up for a lost task. `lost_tasks` looks for
//! that.
//!
//! The intended number is *stated* with `--expect`, or else comes from a fault-free run. It is compared with the run's
//! *total*. That total is a *count* if the service reported its effects, and is otherwise inferred from responses.
//!
//! The [`Assessment`] arrives with a verdict that was inferred from the requests, where `None` means unknown. Its
//! *doubts* are reasons why the evidence allows several verdicts, such as queued work that may still take effect
//! (`Unsettled`). Its *remarks* only explain a verdict.
//!
//! The ledger credits each effect to one task's *account*. The effect is *guessed* if it could have been another
//! task's, as when the count rises while requests for a book and a lamp are both in progress.

use std::cmp::Ordering;
use std::collections::HashSet;

use retryscope_core::trace::Verdict;

use super::judgement::Judge;
use super::lost_tasks::MatchingTotal;
use super::{Counting, Ledger, ReturnedObject};
use crate::evidence::{Assessment, Doubt, Expectation, Outcome, Remark};

impl Judge<'_> {
    /// Revises the verdict that was inferred from the requests, now that the intended number of effects is known.
    pub(super) fn revise_for_expectation(&self, expectation: Expectation, assessment: &mut Assessment) {
        let intended = expectation.effects();
        if matches!(expectation, Expectation::FailedFaultFree(_)) {
            // The number comes from a fault-free run that did not pass, so it can only take a pass away.
            if self.ledger.total_effects != intended && assessment.verdict == Some(Verdict::ExactlyOnce) {
                assessment.doubts.insert(Doubt::CountDiffers);
                assessment.verdict = None;
            }
        } else if self.total_may_include_reads() {
            self.keep_verdict_or_ask_for_count(intended, assessment);
        } else {
            self.revise_doubts_and_remarks(intended, assessment);
            self.judge_by_total(intended, assessment);
        }
    }

    /// A total that may include reads cannot overrule the inferred verdict. If the two disagree, only a count can
    /// decide.
    fn keep_verdict_or_ask_for_count(&self, intended: usize, assessment: &mut Assessment) {
        let total = self.ledger.total_effects;
        let is_stated_by_user = self.ledger.has_stated_total();
        let needs_count = match assessment.verdict {
            None => true,
            Some(Verdict::ExactlyOnce) => total != intended,
            // The user may intend several identical tasks.
            Some(Verdict::Duplicate) => is_stated_by_user && intended > 1 && !self.has_certain_duplicate(),
            // `ForeignReplay` means that a request got another task's response, so its own task seems lost. But if the
            // total is right, that request may only be a retry of the other task.
            Some(Verdict::Missing) => total == intended && assessment.remarks.contains(&Remark::ForeignReplay),
        };

        if needs_count {
            assessment.missing = 0;
            assessment.remarks.remove(&Remark::ForeignReplay);
            assessment.doubts = [Doubt::Uncounted].into();
            assessment.verdict = None;
        } else if is_stated_by_user {
            // Drop the doubts that would only ask for the number that the user has stated.
            assessment.doubts.retain(|doubt| self.doubt_remains(*doubt, intended));
        }
    }

    /// Drops the doubts that the intended number settles, and adds any about the total itself.
    fn revise_doubts_and_remarks(&self, intended: usize, assessment: &mut Assessment) {
        if self.ledger.total_effects == intended {
            // Two doubts that may be dropped below still get a remark: an effect may belong to either of two tasks
            // (`Attribution`), or the responses report more writes than were counted (`CountIncomplete`).
            if self.ledger.has_stated_total() && assessment.doubts.contains(&Doubt::Attribution) {
                assessment.remarks.insert(Remark::OnlyTotalChecked);
            }
            if assessment.doubts.contains(&Doubt::CountIncomplete) && self.names_more_objects_than_effects() {
                assessment.remarks.insert(Remark::SurplusIds);
            }
        }
        assessment.remarks.remove(&Remark::RepeatAfterSuccess);

        assessment.doubts.retain(|doubt| self.doubt_remains(*doubt, intended));
        assessment.doubts.extend(self.doubt_about_total(intended));
    }

    /// Discards the inferred verdict, and judges by comparing the total with the intended number.
    fn judge_by_total(&self, intended: usize, assessment: &mut Assessment) {
        let total = self.ledger.total_effects;
        assessment.effective = total.min(intended);
        assessment.missing = 0;
        assessment.verdict = None;

        if self.shows_duplicate(intended) {
            assessment.verdict = Some(Verdict::Duplicate);
            return;
        }

        // A total that is too high gets here only if it was inferred from responses, which did not prove it.
        if total > intended {
            assessment.doubts.insert(Doubt::Uncounted);
        }
        // Two equal effects may be two identical tasks. But a client that failed may have duplicated its first task,
        // and never sent its second.
        if total == intended && self.ledger.has_duplicated_task() && self.ledger.has_client_failed {
            assessment.doubts.insert(Doubt::IdenticalTasks);
        }
        if !assessment.doubts.is_empty() {
            return;
        }

        if total < intended {
            assessment.missing = intended - total;
            assessment.verdict = Some(Verdict::Missing);
            return;
        }

        match self.examine_matching_total() {
            MatchingTotal::Trusted => assessment.verdict = Some(Verdict::ExactlyOnce),
            MatchingTotal::HidesLostTask => {
                assessment.missing = 1;
                assessment.remarks.insert(Remark::OffsettingEffects);
                assessment.verdict = Some(Verdict::Missing);
            }
            MatchingTotal::Doubtful(doubt) => {
                assessment.doubts.insert(doubt);
            }
        }
    }

    fn shows_duplicate(&self, intended: usize) -> bool {
        // What looks like a duplicated task may be two identical tasks, but only `--expect` can say so.
        let looks_duplicated = self.ledger.has_duplicated_task();
        if (looks_duplicated && !self.ledger.has_stated_total()) || self.has_certain_duplicate() {
            return true;
        }
        match self.ledger.total_effects.cmp(&intended) {
            Ordering::Less => false,
            // With `--expect 2`, two books may be intended. They are not if the client also tried to order a lamp.
            Ordering::Equal => self.has_duplicate_and_write_without_effect(),
            Ordering::Greater => looks_duplicated || self.total_certainly_exceeds(intended),
        }
    }

    /// Whether the total may include requests that write nothing. Without a count, every success looks like an effect.
    fn total_may_include_reads(&self) -> bool {
        let Ledger { counting, tasks, .. } = self.ledger;
        // `POST /search` beside `POST /orders` may be a read. A sole endpoint is taken for the write under test, and so
        // is any request that is declared a write, as by `--match`.
        let has_one_endpoint =
            self.ledger.task_indices().all(|task| self.ledger.endpoint(task) == self.ledger.endpoint(0));
        let are_all_writes = has_one_endpoint || tasks.all.iter().all(|task| task.identity.is_declared_write);
        *counting == Counting::Responses && !are_all_writes
    }

    /// Whether a doubt remains once the intended number is known. That number settles how many tasks there are, but not
    /// how many effects they had.
    fn doubt_remains(&self, doubt: Doubt, intended: usize) -> bool {
        let is_stated_by_user = self.ledger.has_stated_total();
        let is_total_reached = self.ledger.total_effects >= intended;
        match doubt {
            // These ask how many effects the client meant to have, which the number answers.
            Doubt::PossibleRetry
            | Doubt::PossibleRepeat
            | Doubt::ChangedPayload
            | Doubt::SeveralEffects
            // `doubt_about_total` raises this one again if the count cannot be trusted.
            | Doubt::CountIncomplete
            // The comparison with the intended number replaces this one.
            | Doubt::CountDiffers => false,
            // With `--expect`, checking the total is enough, unless a repeat was queued as a second job.
            Doubt::Attribution => !is_stated_by_user || self.has_repeat_queued_as_new_job(),
            // Only the user can say that these writes are not part of the intended number.
            Doubt::UncountedWrite | Doubt::Refused => !is_stated_by_user,
            // Queued work may still add a missing effect or, until `--settle` has passed, a duplicate.
            Doubt::Unsettled => !(is_total_reached && self.ledger.is_settled),
            // A replay from an earlier run can only explain a total that is too low.
            Doubt::StaleKey => !is_total_reached,
            // These question what the lab observed, or what a right total may hide. No intended number answers that.
            Doubt::Uncounted
            | Doubt::CountFell
            | Doubt::IdenticalTasks
            | Doubt::HiddenLoss
            | Doubt::SlowCount
            | Doubt::HostRewritten => true,
        }
    }

    /// Why the total may not be the true number of effects.
    fn doubt_about_total(&self, intended: usize) -> Option<Doubt> {
        let ledger = self.ledger;
        let is_too_low = ledger.total_effects < intended;
        if ledger.counting == Counting::Responses {
            // One response may stand for a whole list of effects.
            if is_too_low && self.tasks_with_effect().any(|task| ledger.longest_list_len(task) > 1) {
                return Some(Doubt::Uncounted);
            }
            return None;
        }

        if is_too_low {
            // The service may have replayed the result of an earlier run instead of writing.
            for (task, account) in ledger.accounts.iter().enumerate() {
                let succeeded_without_effect = account.effects == 0 && account.first_success.is_some();
                if succeeded_without_effect && ledger.took_effect_in_earlier_run(task) {
                    return Some(Doubt::StaleKey);
                }
            }
        }

        // Responses may name more objects than were counted. Those ids may only be receipts, so the count is trusted,
        // unless it may lag, or an effect that was credited to one task could have been another's.
        let may_lag = ledger.attribution.service_writes_late && !ledger.is_settled;
        if may_lag || ledger.accounts.iter().any(|account| account.has_guessed_effect) {
            return self.tasks_with_effect().find_map(|task| self.doubt_about_further_effects(task));
        }
        None
    }

    /// Whether the responses to a task name more objects than it had effects.
    fn names_more_objects_than_effects(&self) -> bool {
        self.tasks_with_effect().any(|task| self.doubt_about_further_effects(task) == Some(Doubt::CountIncomplete))
    }

    /// Whether a task took effect twice under one call, idempotency key or `--key` value. That cannot be two identical
    /// tasks.
    fn has_certain_duplicate(&self) -> bool {
        let Ledger { tasks, accounts, .. } = self.ledger;
        tasks.all.iter().zip(accounts).any(|(task, account)| {
            let is_one_task = account.has_duplicate_under_one_call_or_key || task.identity.is_named_by_user();
            // An effect that was only guessed to be this task's may be another row of an overlapping request.
            account.is_duplicated && is_one_task && !account.has_guessed_effect
        })
    }

    /// Whether one task probably took effect twice, while another had no effect.
    fn has_duplicate_and_write_without_effect(&self) -> bool {
        // If a request can write several rows, a guessed second effect may be a row of another request.
        let trusts_guesses = !self.ledger.doubts.contains(&Doubt::SeveralEffects);
        let has_likely_duplicate = self
            .ledger
            .accounts
            .iter()
            .any(|account| account.is_duplicated && (trusts_guesses || !account.has_guessed_effect));
        if !has_likely_duplicate {
            return false;
        }

        self.ledger.has_refused_write() || self.writes_without_effect().any(|task| !self.is_retry_under_known_key(task))
    }

    /// Whether a task is really a retry: it reuses a key, and it followed a failure or overlapped with another task.
    fn is_retry_under_known_key(&self, index: usize) -> bool {
        let task = &self.ledger.tasks.all[index];
        let is_retry_due = task.follows_failure || self.deliveries(index).any(|delivery| delivery.overlaps_other_task);
        self.ledger.tasks.reuses_earlier_key(index) && is_retry_due && !task.identity.is_named_by_user()
    }

    /// Whether a total above `intended` is certain. Without a count, the responses must show that many objects.
    fn total_certainly_exceeds(&self, intended: usize) -> bool {
        if self.ledger.counting != Counting::Responses {
            return true;
        }

        // If the executions of a tool are counted, each success is an effect. Other responses must name distinct
        // objects.
        let writes = self.ledger.deliveries.iter().filter(|delivery| delivery.effects > 0);
        let executions = writes.clone().filter(|delivery| delivery.response.counts_every_success).count();
        let others = writes.filter(|delivery| !delivery.response.counts_every_success);
        let objects: HashSet<_> = others.filter_map(|delivery| delivery.response.object_fingerprint()).collect();
        executions + objects.len() > intended
    }

    /// Whether the service queued a repeat as another job, whose effect may have been credited to another task.
    fn has_repeat_queued_as_new_job(&self) -> bool {
        self.ledger.deliveries.iter().any(|delivery| {
            delivery.response.outcome == Outcome::Accepted
                && delivery.returned_object == ReturnedObject::New
                && delivery.effects == 0
        })
    }
}
