//! The lab is about to judge a run by comparing its total of effects with the number that the client intended. This
//! file looks for a reason to distrust that total.
//!
//! For example, the responses to one task name orders 1 and 2, but the service's count rose by only one. The task then
//! has *surplus ids*. Either the count has missed a duplicate, or the service gives every response a new id.

use crate::evidence::ledger::judge::Judge;
use crate::evidence::{Assessment, Doubt, Outcome, Remark};

impl Judge<'_> {
    /// A [`Doubt`] keeps the run from passing, whereas a [`Remark`] is only a note beside the verdict.
    pub(super) fn warn_if_total_may_mislead(&self, intended: usize, assessment: &mut Assessment) {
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

    /// Whether a task succeeded without an effect, and the same request took effect in an earlier run.
    ///
    /// The service may still know the key from that run (a *stale* key), and only have replayed its response.
    fn may_be_replayed_from_earlier_run(&self, task: usize) -> bool {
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
}
