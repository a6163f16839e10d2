//! Revises a verdict by comparing the run's *total* of effects with the number that the client *intended*.
//!
//! The total comes from the service's count, or is inferred from the responses if there is no count. The intended
//! number comes from `--expect`, or from a run without a fault. With `--expect 2`, a count of 3 shows a duplicate, and
//! a count of 1 shows a missing task. A count of 2 passes, unless a duplicate has made up for a lost task.
//!
//! In two cases, the comparison is too weak to give a verdict, and can only withdraw one: if the fault-free run did not
//! pass itself, or if the total may include reads.
//!
//! The [`Assessment`] arrives with a verdict that was reached without the intended number. A verdict of `None` is
//! unknown, and each [`Doubt`] gives a reason.

mod duplicate;

use std::collections::BTreeSet;

use retryscope_core::trace::Verdict;

use super::ReturnedObject;
use super::judge::Judge;
use super::lost_tasks::TotalCheck;
use crate::evidence::{Assessment, Doubt, Expectation, Outcome, Remark};

/// What the comparison of the total with the intended number shows.
#[derive(Clone, Copy)]
enum TotalVerdict {
    ExactlyOnce,
    Duplicate,
    TooFewEffects {
        missing: usize,
    },
    /// The client intended a book and a lamp, but got two books.
    DuplicateHidesLoss,
    NewDoubt(Doubt),
    AlreadyInDoubt,
}

impl Judge<'_> {
    pub(super) fn revise_for_expectation(&self, expectation: Expectation, assessment: &mut Assessment) {
        let intended = expectation.effects();
        if matches!(expectation, Expectation::FromFailedFaultFreeRun(_)) {
            // The number comes from a fault-free run that did not pass, so it is unreliable. An equal total proves
            // nothing. A different total turns a pass into "unknown".
            if self.ledger.total_effects != intended && assessment.verdict == Some(Verdict::ExactlyOnce) {
                assessment.doubts.insert(Doubt::CountDiffers);
                assessment.verdict = None;
            }
        } else if self.total_may_include_reads() {
            // Without a count, even a successful `POST /search` looks like an effect.
            self.keep_verdict_or_ask_for_count(intended, assessment);
        } else {
            self.drop_doubts_settled_by(intended, assessment);
            self.warn_if_total_may_mislead(intended, assessment);

            let operations_with_effect = self.ledger.total_effects.min(intended);
            assessment.effective = operations_with_effect;
            self.judge_by_total(intended, &assessment.doubts).replace_verdict_of(assessment);
        }
    }

    fn judge_by_total(&self, intended: usize, doubts: &BTreeSet<Doubt>) -> TotalVerdict {
        // A task that is surely one operation took effect twice, or the count or the responses' ids prove more effects
        // than intended.
        if self.has_unintended_duplicate(intended) {
            return TotalVerdict::Duplicate;
        }

        let total = self.ledger.total_effects;
        // The total is too high, but nothing proves it, as when two tasks both got `{"ok": true}`. Ask for a count.
        if total > intended {
            return TotalVerdict::NewDoubt(Doubt::Uncounted);
        }
        // Under `--expect 2`, a task with two effects is normally taken for two identical orders, both intended. But a
        // client that reported a failure may have duplicated its first order, and never sent its second.
        if total == intended && self.ledger.has_duplicated_task() && self.ledger.has_client_failed {
            return TotalVerdict::NewDoubt(Doubt::IdenticalTasks);
        }
        // A proven duplicate holds despite any doubt, but a pass or a loss does not.
        if !doubts.is_empty() {
            return TotalVerdict::AlreadyInDoubt;
        }

        if total < intended {
            return TotalVerdict::TooFewEffects { missing: intended - total };
        }
        // The total is as intended.
        match self.check_total_for_lost_task() {
            TotalCheck::Trusted if self.replay_may_hide_duplicate() => TotalVerdict::NewDoubt(Doubt::StaleKey),
            TotalCheck::Trusted if self.unmatched_write_may_hide_duplicate() => {
                TotalVerdict::NewDoubt(Doubt::IdenticalTasks)
            }
            TotalCheck::Trusted => TotalVerdict::ExactlyOnce,
            TotalCheck::HidesLostTask => TotalVerdict::DuplicateHidesLoss,
            TotalCheck::Doubtful(doubt) => TotalVerdict::NewDoubt(doubt),
        }
    }

    /// Drops the settled doubts, and updates the remarks, which are notes beside the verdict.
    ///
    /// For example, "a book" times out, and the client then orders "one book". Was that a retry or a second order? If
    /// the client intended one effect, it no longer matters: one effect passes, and two are a duplicate.
    ///
    /// The number comes from the user's `--expect`, or from a run without a fault. `--expect` settles more doubts.
    fn drop_doubts_settled_by(&self, intended: usize, assessment: &mut Assessment) {
        // If the lab is unsure which task caused an effect, a right total says nothing about each task. Tell the user
        // so, whether or not the run goes on to pass.
        let is_total_as_stated = self.ledger.has_expect_option() && self.ledger.total_effects == intended;
        if is_total_as_stated && assessment.doubts.contains(&Doubt::Attribution) {
            assessment.remarks.insert(Remark::OnlyTotalChecked);
        }
        // This remark says that a repeated order may have been intended, which the number now settles.
        assessment.remarks.remove(&Remark::RepeatAfterSuccess);

        assessment.doubts.retain(|doubt| !self.is_doubt_settled(*doubt, intended));
    }

    #[expect(clippy::match_same_arms, reason = "each arm has its own reason")]
    fn is_doubt_settled(&self, doubt: Doubt, intended: usize) -> bool {
        let is_stated_by_user = self.ledger.has_expect_option();
        let is_total_reached = self.ledger.total_effects >= intended;
        match doubt {
            // The client may have meant one order or two. The intended number settles that.
            Doubt::PossibleRetry | Doubt::PossibleRepeat | Doubt::ChangedPayload | Doubt::SeveralEffects => true,
            // The responses report more writes than were counted. The intended number is a better check of the count.
            Doubt::CountIncomplete => true,
            // The total differs from a fault-free run's. The comparison with the intended number replaces that.
            Doubt::CountDiffers => true,
            // An effect may belong to either of two tasks. The total is the same either way, and `--expect` checks the
            // total.
            Doubt::Attribution => is_stated_by_user && !self.queued_retry_may_hide_in_total(),
            // The count does not cover some write, such as an email. A run without a fault would miss it as well. With
            // `--expect`, the user confirms that only the counted effects matter.
            Doubt::UncountedWrite => is_stated_by_user,
            // The lab itself refused a write, such as an oversized one. With `--expect`, the total shows whether an
            // effect is missing.
            Doubt::Refused => is_stated_by_user,
            // The service has queued work, which may still supply a missing effect or add a duplicate. The lab waits
            // for that work if the user passes `--settle`.
            Doubt::Unsettled => is_total_reached && self.ledger.has_waited_for_late_effects,
            // The service may have replayed an order from an earlier run. That matters only if the total is too low.
            Doubt::StaleKey => is_total_reached,
            // The total itself is uncertain: the lab had no count, or the count went down during the run.
            Doubt::Uncounted | Doubt::CountFell => false,
            // Even if the total is right, a duplicate of one task may have made up for the loss of another.
            Doubt::IdenticalTasks | Doubt::HiddenLoss | Doubt::GuessedRoute => false,
            // The lab disturbed the run: it delayed a response while counting, or changed a signed `Host` header.
            Doubt::SlowCount | Doubt::HostRewritten => false,
        }
    }

    /// Whether the service queued a retry as a second job, and the lab credited no effect to that job.
    ///
    /// For example, an order gets "202 Accepted" as job 1, and its retry as job 2. The second job is positive evidence
    /// of a duplicate, whose effect may have been credited to another task. So a right total is not enough here.
    fn queued_retry_may_hide_in_total(&self) -> bool {
        self.ledger.deliveries.iter().any(|delivery| {
            let is_second_job = delivery.response.outcome == Outcome::Accepted
                && delivery.returned_object == ReturnedObject::DiffersFromEarlier;
            is_second_job && delivery.effects == 0
        })
    }

    /// Looks for a reason to distrust the total.
    ///
    /// A [`Doubt`] keeps the run from passing, whereas a [`Remark`] is only a note beside the verdict.
    ///
    /// For example, the responses to one task name orders 1 and 2, but the service's count rose by only one. The task
    /// then has *surplus ids*. Either the count has missed a duplicate, or the service gives every response a new id.
    fn warn_if_total_may_mislead(&self, intended: usize, assessment: &mut Assessment) {
        if self.ledger.infers_effects_from_responses() {
            assessment.doubts.extend(self.doubt_about_inferred_total(intended));
            return;
        }

        assessment.doubts.extend(self.doubt_about_counted_total(intended));
        // A run with the right total may pass despite surplus ids, so mention them.
        if self.ledger.total_effects == intended && self.has_surplus_ids_of_finished_writes() {
            assessment.remarks.insert(Remark::SurplusIds);
        }
    }

    /// Without a count, a bulk request for `["book", "lamp"]` is taken for one effect, but may have had two.
    fn doubt_about_inferred_total(&self, intended: usize) -> Option<Doubt> {
        let is_too_low = self.ledger.total_effects < intended;
        let may_miss_items = is_too_low && self.tasks_with_effect().any(|task| self.ledger.is_bulk_request(task));
        may_miss_items.then_some(Doubt::Uncounted)
    }

    fn doubt_about_counted_total(&self, intended: usize) -> Option<Doubt> {
        let is_too_low = self.ledger.total_effects < intended;
        if is_too_low && self.ledger.task_indices().any(|task| self.may_be_replayed_from_earlier_run(task)) {
            return Some(Doubt::StaleKey);
        }

        // A reliable count outweighs any surplus ids.
        if self.is_count_reliable() {
            return None;
        }
        // Otherwise, surplus ids suggest that the count has missed an effect. Ids from "202 Accepted" only name queued
        // jobs, so they raise a doubt only until the lab has waited for those jobs with `--settle`.
        self.tasks_with_effect().find_map(|task| self.doubt_about_surplus_ids(task))
    }

    /// Whether a write may have been replayed from an earlier run, so that a duplicate took its place in the total.
    ///
    /// For example, an order has a fixed key and is only replayed. A payment times out, and its reworded retry pays
    /// again. That adds up to `--expect 2`.
    fn replay_may_hide_duplicate(&self) -> bool {
        let ledger = self.ledger;
        if !ledger.has_count() || !ledger.tasks.all.iter().any(|task| task.was_faulted) {
            return false;
        }
        if ledger.task_indices().any(|task| self.may_be_replayed_from_earlier_run(task)) {
            return ledger.has_duplicated_task() || self.credited_effects_suggest_duplicate();
        }

        // The earlier run may have been another lab's. An unmarked replay then looks like a write that the count does
        // not cover, so it takes a clear duplicate to suspect it.
        let is_uncounted_with_key = |task| {
            ledger.task_identity(task).key_or_operation_id().is_some()
                && !ledger.has_effect(task)
                && self.has_uncounted_endpoint(task)
        };
        self.has_task_that_wrote_twice() && ledger.task_indices().any(is_uncounted_with_key)
    }

    /// Whether a retry has taken effect in place of a later write outside `--match`. The lab does not see whether that
    /// write had its effect, or was only replayed from an earlier run.
    ///
    /// If the retry is reworded, or the later write is skipped, only the run without a fault shows the difference. For
    /// example, one payment and one order made up its total of 2, and now two payments do.
    fn unmatched_write_may_hide_duplicate(&self) -> bool {
        let ledger = self.ledger;
        let has_duplicate = ledger.task_results.iter().any(|task_result| task_result.is_duplicated_without_guess);
        let has_more_selected_writes =
            ledger.earlier_selected_writes.is_some_and(|earlier| ledger.deliveries_with_certain_effect > earlier);
        has_more_selected_writes || (ledger.has_count() && ledger.has_later_unmatched_write && has_duplicate)
    }

    /// Whether a task succeeded without an effect, and the same request took effect in an earlier run.
    ///
    /// The service may still know the key from that run (a *stale* key), and only have replayed its response.
    pub(super) fn may_be_replayed_from_earlier_run(&self, task: usize) -> bool {
        let ledger = self.ledger;
        let succeeded_without_effect = ledger.task_results[task].first_success.is_some() && !ledger.has_effect(task);
        succeeded_without_effect && ledger.took_effect_in_earlier_run(task)
    }

    /// Whether the count is up to date, and the lab never had to guess which task had raised it.
    fn is_count_reliable(&self) -> bool {
        let ledger = self.ledger;
        // If the service responds first and writes later, the count may lag.
        let may_lag = ledger.attribution.service_writes_late && !ledger.has_waited_for_late_effects;
        !may_lag && !ledger.task_results.iter().any(|task_result| task_result.was_credited_by_guess)
    }

    /// The ids of queued jobs are left out, because a service may well deduplicate two jobs into one effect.
    fn has_surplus_ids_of_finished_writes(&self) -> bool {
        self.tasks_with_effect().any(|task| {
            let was_queued = self.has_outcome(task, Outcome::Accepted);
            !was_queued && self.has_surplus_ids(task)
        })
    }

    /// Whether the lab has no count, and some requests may be reads.
    ///
    /// For example, `POST /search` and `POST /orders` each succeed once. The lab takes each success for an effect, so
    /// the run passes with a *total* of 2, although the search wrote nothing.
    ///
    /// The lab then compares that total with the number of effects that the client *intended*. Under `--expect 2`, the
    /// pass stays. Under `--expect 1`, the lab does not report a duplicate, because the total may be wrong. It makes
    /// the verdict unknown, and asks the user for a count.
    fn total_may_include_reads(&self) -> bool {
        // `POST /search` beside `POST /orders` may be a read. But if all requests go to one endpoint, that endpoint is
        // taken for the write under test. The user can also declare the writes, as with `--match "POST /orders"`.
        let has_one_endpoint =
            self.ledger.task_indices().all(|task| self.ledger.endpoint(task) == self.ledger.endpoint(0));
        let are_all_writes =
            has_one_endpoint || self.ledger.tasks.all.iter().all(|task| task.identity.is_declared_write);
        self.ledger.infers_effects_from_responses() && !are_all_writes
    }

    /// `intended` comes from `--expect`, or else from a run without a fault.
    fn keep_verdict_or_ask_for_count(&self, intended: usize, assessment: &mut Assessment) {
        if self.verdict_needs_count(intended, assessment) {
            // Withdraw any claim that a task was lost, and the remark that it got another task's response.
            assessment.missing = 0;
            assessment.remarks.remove(&Remark::ForeignReplay);
            // Each doubt is printed with its remedy. A count is needed first, so ask only for that.
            assessment.doubts = [Doubt::Uncounted].into();
            assessment.verdict = None;
        } else if self.ledger.has_expect_option() {
            // The verdict stays. Even a duplicate can come with doubts, so drop those that the user has answered. For
            // example, `--expect 1` settles whether the client meant one order or two.
            assessment.doubts.retain(|doubt| !self.is_doubt_settled(*doubt, intended));
        }
    }

    fn verdict_needs_count(&self, intended: usize, assessment: &Assessment) -> bool {
        let total = self.ledger.total_effects;
        match assessment.verdict {
            // The verdict is already unknown, and this total is too weak to decide it.
            None => true,
            // A pass stays only if the total is as intended.
            Some(Verdict::ExactlyOnce) => total != intended,
            Some(Verdict::Duplicate) => {
                // With `--expect 2`, what looks like a duplicate may be two intended orders for the same book. That
                // excuse fails if both effects clearly belong to one operation, as under one idempotency key.
                let may_intend_identical_orders = self.ledger.has_expect_option() && intended > 1;
                may_intend_identical_orders && !self.has_duplicate_within_one_operation()
            }
            Some(Verdict::Missing) => {
                // The client orders "a book", and retries as "one book". The retry looks like a second task that got
                // the first one's response, and so seems lost. If the total is right, that loss is in doubt.
                let got_response_of_other_task = assessment.remarks.contains(&Remark::ForeignReplay);
                total == intended && got_response_of_other_task
            }
        }
    }
}

impl TotalVerdict {
    fn replace_verdict_of(self, assessment: &mut Assessment) {
        (assessment.verdict, assessment.missing) = match self {
            Self::ExactlyOnce => (Some(Verdict::ExactlyOnce), 0),
            Self::Duplicate => (Some(Verdict::Duplicate), 0),
            Self::TooFewEffects { missing } => (Some(Verdict::Missing), missing),
            Self::DuplicateHidesLoss => (Some(Verdict::Missing), 1),
            Self::NewDoubt(_) | Self::AlreadyInDoubt => (None, 0),
        };
        if matches!(self, Self::DuplicateHidesLoss) {
            assessment.remarks.insert(Remark::OffsettingEffects);
        }
        if let Self::NewDoubt(doubt) = self {
            assessment.doubts.insert(doubt);
        }
    }
}
