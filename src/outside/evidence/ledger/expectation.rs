//! Judges a run against a known number of intended effects, which replaces the inference of tasks.
//!
//! A total cannot show a duplicate that makes up for a lost task, so a matching total still fails if the calls show both.

use std::collections::HashSet;

use super::judgement::{Absence, Judge};
use super::links::Link;
use super::{Counting, Ledger, Relation};
use crate::evidence::{Assessment, Doubt, Expectation, Remark};
use crate::trace::Verdict;

impl Judge<'_> {
    /// Replaces the verdict that was inferred from the requests.
    pub(super) fn apply(&self, expectation: Expectation, assessment: &mut Assessment) {
        let intended = expectation.effects();
        let total = self.ledger.total_effects;
        let is_weak = matches!(expectation, Expectation::SameAs(_));
        if is_weak || self.may_count_reads() {
            if total != intended && assessment.verdict == Some(Verdict::ExactlyOnce) {
                assessment.doubts.insert(if is_weak { Doubt::CountDiffers } else { Doubt::Uncounted });
                assessment.verdict = None;
            }
            return;
        }
        let is_stated = matches!(expectation, Expectation::Stated(_));
        if is_stated && assessment.doubts.contains(&Doubt::Attribution) && total == intended {
            assessment.remarks.insert(Remark::OnlyTotalChecked);
        }
        let may_have_surplus = self.doubt_if_coarser().is_some() || assessment.doubts.contains(&Doubt::SeveralEffects);
        assessment.doubts.retain(|doubt| self.outlives_expectation(*doubt, total >= intended, is_stated));
        assessment.doubts.extend(self.doubt_about_total(total, intended));
        assessment.remarks.remove(&Remark::RepeatAfterSuccess);

        // Identical requests are a duplicate unless the user's number allows for them.
        let has_repeat = self.ledger.accounts.iter().any(|account| account.is_duplicated);
        let is_duplicate = (has_repeat && !is_stated)
            || self.has_unexplained_repeat(total == intended)
            || (total > intended && (has_repeat || self.proves_surplus(intended)));
        assessment.effective = total.min(intended);
        assessment.missing = 0;
        assessment.verdict = if is_duplicate {
            Some(Verdict::Duplicate)
        } else if total > intended {
            assessment.doubts.insert(Doubt::Uncounted);
            None
        } else if !assessment.doubts.is_empty() {
            None
        } else if total < intended {
            assessment.missing = intended - total;
            Some(Verdict::Missing)
        } else if may_have_surplus && self.has_lost_task() {
            assessment.missing = 1;
            assessment.remarks.insert(Remark::OffsettingEffects);
            Some(Verdict::Missing)
        } else {
            Some(Verdict::ExactlyOnce)
        };
    }

    /// Whether the total may include requests that write nothing. Without a count, every success looks like an effect.
    fn may_count_reads(&self) -> bool {
        let Ledger { counting, writers, tasks, .. } = self.ledger;
        let are_all_writes = writers.len() <= 1 || tasks.all.iter().all(|task| task.identity.is_declared_write);
        *counting == Counting::Responses && !are_all_writes
    }

    /// Doubts about tasks go. Doubts about the number of effects stay.
    fn outlives_expectation(&self, doubt: Doubt, is_total_reached: bool, is_stated: bool) -> bool {
        match doubt {
            Doubt::PossibleRetry
            | Doubt::PossibleRepeat
            | Doubt::ChangedPayload
            | Doubt::SeveralEffects
            | Doubt::CountIncomplete
            | Doubt::CountDiffers => false,
            Doubt::Attribution | Doubt::UncountedWrite | Doubt::Refused => !is_stated,
            Doubt::Unsettled => !(is_total_reached && self.ledger.is_settled),
            Doubt::StaleKey => !is_total_reached,
            Doubt::Uncounted | Doubt::CountFell => true,
        }
    }

    /// Why the total may not be the true number of effects.
    fn doubt_about_total(&self, total: usize, intended: usize) -> Option<Doubt> {
        let ledger = self.ledger;
        let mut tasks = 0..ledger.accounts.len();
        if ledger.counting == Counting::Responses {
            // One response may stand for a whole list of effects.
            let is_bulk = |task: usize| ledger.accounts[task].effects > 0 && ledger.items(task) > 1;
            return (total < intended && tasks.any(is_bulk)).then_some(Doubt::Uncounted);
        }
        let was_done_earlier = |task: usize| {
            let account = &ledger.accounts[task];
            account.effects == 0 && account.first_success.is_some() && ledger.took_effect_earlier(task)
        };
        if total < intended && tasks.clone().any(was_done_earlier) {
            return Some(Doubt::StaleKey);
        }
        // After `--settle`, the count outweighs ids that may only be receipts, unless it could be another task's.
        if ledger.is_settled && !ledger.accounts.iter().any(|account| account.is_guessed) {
            return None;
        }
        tasks.filter(|task| ledger.accounts[*task].effects > 0).find_map(|task| self.doubt_about_effects(task))
    }

    /// Whether a task took effect twice in a way that the stated number cannot explain: under one call, key or name, or
    /// while another task had no effect.
    fn has_unexplained_repeat(&self, is_total_right: bool) -> bool {
        let tasks = self.ledger.tasks.all.iter().zip(&self.ledger.accounts);
        let mut repeated = tasks.filter(|(_, account)| account.is_duplicated && !account.is_guessed).peekable();
        let may_offset = repeated.peek().is_some() && is_total_right && self.has_unserved_task();
        may_offset || repeated.any(|(task, account)| account.has_repeated_origin || task.identity.is_named_by_user())
    }

    /// Whether more than `intended` effects are known. Without a count, only different objects show that.
    fn proves_surplus(&self, intended: usize) -> bool {
        let effective = self.ledger.deliveries.iter().filter(|delivery| delivery.effects > 0);
        let executions = effective.clone().filter(|delivery| delivery.response.is_execution).count();
        let others = effective.filter(|delivery| !delivery.response.is_execution);
        let objects: HashSet<_> = others.filter_map(|delivery| delivery.response.object()).collect();
        self.ledger.counting != Counting::Responses || executions + objects.len() > intended
    }

    /// The tasks of a writing operation that had no effect.
    fn unserved_tasks(&self) -> impl Iterator<Item = usize> {
        (0..self.ledger.accounts.len()).filter(|task| {
            self.ledger.accounts[*task].effects == 0
                && !matches!(self.explain_absence(*task), Absence::Retried | Absence::Uncounted)
                && (self.ledger.counting != Counting::Total || self.ledger.is_writer(*task))
        })
    }

    fn has_unserved_task(&self) -> bool {
        self.ledger.has_refused_write() || self.unserved_tasks().next().is_some()
    }

    /// Whether a task had no effect, and can be no attempt at another.
    fn has_lost_task(&self) -> bool {
        let ledger = self.ledger;
        let has_rerun = self.has_rerun();
        let is_lost = |index: usize| {
            let task = &ledger.tasks.all[index];
            if self.deliveries(index).any(|delivery| delivery.overlaps) {
                return false;
            }
            // Beside a request that was sent again after a success, only a similar one counts as this task's retry.
            let has_retry = if has_rerun {
                [Link::Payload, Link::CallerAndKey].into_iter().any(|link| self.links.has_successor(index, link))
            } else {
                self.links.may_have_been_retried(index)
            };
            if !task.is_acknowledged() && has_retry {
                return false;
            }
            let follows_failure =
                index.checked_sub(1).is_some_and(|before| !ledger.tasks.all[before].is_acknowledged());
            let is_replayed = self.deliveries(index).any(|delivery| delivery.relation == Relation::Foreign);
            let is_linked = [Link::Key, Link::CallerAndKey, Link::Name, Link::CallerAndPayload]
                .into_iter()
                .any(|link| self.links.has_unseen_effect(index, link));
            let may_be_retry = task.identity.name.is_none() && (follows_failure || is_replayed);
            !is_linked && !may_be_retry
        };
        ledger.has_refused_write() || self.unserved_tasks().any(is_lost)
    }
}
