//! Revises a run's doubts once the lab knows how many effects the client intended.
//!
//! A [`Doubt`] makes the verdict unknown, whereas a [`Remark`] is only a note beside the verdict. The intended number
//! removes some doubts, such as whether a request was a retry or a second order. It cannot remove others, such as
//! whether queued work will still take effect.
//!
//! The number comes from the user's `--expect`, or from a run without a fault. `--expect` removes more doubts.
//!
//! The verdict will now rest on the run's total of effects. So this file also adds a doubt if that total may mislead:
//!
//! - The total is too low, but the service may only have replayed an order from an earlier run.
//! - A task has *surplus ids*: its responses name orders 1 and 2, but the service's count rose by only one.

use crate::evidence::ledger::ReturnedObject;
use crate::evidence::ledger::judge::Judge;
use crate::evidence::{Assessment, Doubt, Outcome, Remark};

impl Judge<'_> {
    pub(super) fn revise_doubts_and_remarks(&self, intended: usize, assessment: &mut Assessment) {
        // `Attribution` means that the lab is unsure which task caused an effect.
        let was_attribution_in_doubt = assessment.doubts.contains(&Doubt::Attribution);
        assessment.doubts.retain(|doubt| self.doubt_remains(*doubt, intended));

        // With `--expect`, the right total can pass despite that doubt. Tell the user that only the total was checked.
        let is_total_right = self.ledger.total_effects == intended;
        if was_attribution_in_doubt && is_total_right && self.ledger.has_expect_option() {
            assessment.remarks.insert(Remark::OnlyTotalChecked);
        }
        // This remark says that a repeated order may have been intended, which the number now settles.
        assessment.remarks.remove(&Remark::RepeatAfterSuccess);

        // Look for a reason to distrust the total. One is enough to make the verdict unknown.
        if let Some(doubt) = self.doubt_about_low_total(intended) {
            assessment.doubts.insert(doubt);
        } else if self.ledger.has_count() || self.ledger.is_service_mock() {
            // A count or the mock service has reported the effects, so they can be compared with the responses' ids.
            self.report_surplus_ids(intended, assessment);
        }
    }

    #[expect(clippy::match_same_arms, reason = "each arm has its own reason")]
    pub(super) fn doubt_remains(&self, doubt: Doubt, intended: usize) -> bool {
        let is_stated_by_user = self.ledger.has_expect_option();
        let is_total_reached = self.ledger.total_effects >= intended;
        match doubt {
            // The client may have meant one order or two. The intended number settles that.
            Doubt::PossibleRetry | Doubt::PossibleRepeat | Doubt::ChangedPayload | Doubt::SeveralEffects => false,
            // A task has surplus ids. `report_surplus_ids` adds this doubt again if it still matters.
            Doubt::CountIncomplete => false,
            // The total differs from a fault-free run's. The comparison with the intended number replaces that.
            Doubt::CountDiffers => false,
            // An effect may belong to either of two tasks. With `--expect`, checking the total is normally enough.
            Doubt::Attribution => {
                let is_total_enough = is_stated_by_user && !self.queued_retry_may_hide_in_total();
                !is_total_enough
            }
            // The count does not cover some write, such as an email. A run without a fault would miss it as well. With
            // `--expect`, the user confirms that only the counted effects matter.
            Doubt::UncountedWrite => !is_stated_by_user,
            // The same goes for a write that the lab itself refused, such as an oversized one.
            Doubt::Refused => !is_stated_by_user,
            // The service has queued work, which may still supply a missing effect or add a duplicate. The lab waits
            // for that work if the user passes `--settle`.
            Doubt::Unsettled => {
                let is_work_done = is_total_reached && self.ledger.has_waited_for_late_effects;
                !is_work_done
            }
            // The service may have replayed an order from an earlier run. That matters only if the total is too low.
            Doubt::StaleKey => !is_total_reached,
            // The total itself is uncertain: the lab had no count, or the count went down during the run.
            Doubt::Uncounted | Doubt::CountFell => true,
            // Even if the total is right, a duplicate of one task may have made up for the loss of another.
            Doubt::IdenticalTasks | Doubt::HiddenLoss => true,
            // The lab disturbed the run: it delayed a response while counting, or changed a signed `Host` header.
            Doubt::SlowCount | Doubt::HostRewritten => true,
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

    /// A total that is too low normally means that a task is missing. Returns a doubt if there is another explanation.
    fn doubt_about_low_total(&self, intended: usize) -> Option<Doubt> {
        let ledger = self.ledger;
        if ledger.total_effects >= intended {
            return None;
        }

        // If effects are inferred from responses, an order for `["book", "lamp"]` counts as one, but may be two.
        if ledger.infers_effects_from_responses() {
            let may_miss_items = self.tasks_with_effect().any(|task| ledger.is_bulk_request(task));
            return may_miss_items.then_some(Doubt::Uncounted);
        }

        let may_have_stale_key = ledger.task_indices().any(|task| self.may_be_replayed_from_earlier_run(task));
        may_have_stale_key.then_some(Doubt::StaleKey)
    }

    /// Whether a task succeeded without an effect, and the same request took effect in an earlier run.
    ///
    /// The service may still know the key from that run (a *stale* key), and only have replayed its response.
    fn may_be_replayed_from_earlier_run(&self, task: usize) -> bool {
        let ledger = self.ledger;
        let succeeded_without_effect = ledger.task_results[task].first_success.is_some() && !ledger.has_effect(task);
        succeeded_without_effect && ledger.took_effect_in_earlier_run(task)
    }

    /// Surplus ids may mean that the count has missed a duplicate, or only that every response gets a new id.
    fn report_surplus_ids(&self, intended: usize, assessment: &mut Assessment) {
        // If the count is unreliable, surplus ids make the verdict unknown.
        if !self.is_count_reliable()
            && let Some(doubt) = self.tasks_with_effect().find_map(|task| self.doubt_about_surplus_ids(task))
        {
            assessment.doubts.insert(doubt);
        }

        // A run with the right total may pass, so mention the ids beside its verdict.
        let is_total_right = self.ledger.total_effects == intended;
        if is_total_right && self.has_surplus_ids_of_finished_writes() {
            assessment.remarks.insert(Remark::SurplusIds);
        }
    }

    /// The ids of queued jobs are left out, because a service may well deduplicate two jobs into one effect.
    fn has_surplus_ids_of_finished_writes(&self) -> bool {
        self.tasks_with_effect().any(|task| {
            let was_queued = self.has_outcome(task, Outcome::Accepted);
            !was_queued && self.has_surplus_ids(task)
        })
    }

    /// Whether the count is up to date, and the lab never had to guess which task had raised it.
    fn is_count_reliable(&self) -> bool {
        let ledger = self.ledger;
        // If the service responds first and writes later, the count may lag.
        let may_lag = ledger.attribution.service_writes_late && !ledger.has_waited_for_late_effects;
        !may_lag && !ledger.task_results.iter().any(|task_result| task_result.was_credited_by_guess)
    }
}
