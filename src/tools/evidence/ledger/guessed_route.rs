//! Keeps a verdict from resting on a guess about which route raised the count.
//!
//! For example, `POST /logs` gets "202 Accepted", and the count then rises during `POST /charges`. Either request may
//! have written. The lab credits the log line, and the charge is its *rival*: a delivery that may have caused an effect
//! that another was credited with.
//!
//! Such a guess proves no loss and no duplicate, and a fault on the log line does not make the run tested.

use std::collections::HashSet;

use retryscope_core::trace::Verdict;

use super::judge::Judge;
use super::{Delivery, Ledger, TaskId};
use crate::evidence::{Assessment, Doubt, Fingerprint, Outcome, Remark};

impl Ledger {
    /// The tasks of the rivals. Empty unless the lab has had to choose between different routes.
    pub(super) fn rivals_for_guessed_route(&self) -> HashSet<TaskId> {
        let credited: Vec<_> = self.task_indices().filter(|task| self.has_guess_on_unproven_route(*task)).collect();
        let Some(&first) = credited.first() else { return HashSet::new() };

        let queued = self.deliveries.iter().filter(|delivery| delivery.response.outcome == Outcome::Accepted);
        let job_ids: HashSet<_> = queued.filter_map(|delivery| delivery.response.primary_id()).collect();
        let before_last_effect = &self.deliveries[..self.attribution.deliveries_before_last_credit];
        let rivals = before_last_effect.iter().filter(|delivery| self.is_rival(delivery, &job_ids));
        let rivals: HashSet<_> = rivals.map(|delivery| delivery.task).collect();

        let has_one_route = credited.iter().chain(&rivals).all(|task| self.have_like_routes(first, *task));
        if has_one_route { HashSet::new() } else { rivals }
    }

    /// Whether the lab has had to choose between different routes.
    pub(crate) fn has_guessed_route(&self) -> bool {
        !self.rivals_for_guessed_route().is_empty()
    }

    /// Whether a task was credited by a guess, and nothing has proven that its endpoint writes.
    pub(super) fn has_guess_on_unproven_route(&self, task: TaskId) -> bool {
        self.task_results[task].was_credited_by_guess
            && !self.attribution.endpoints_with_certain_effect.contains(&self.endpoint(task))
    }

    fn is_rival(&self, delivery: &Delivery, job_ids: &HashSet<Fingerprint>) -> bool {
        let Delivery { task, response, was_passed_over, .. } = *delivery;
        if self.is_known_read(task) {
            return false;
        }

        let looks_like_write = response.outcome == Outcome::Accepted
            || response.status == Some(201)
            || self.task_identity(task).key.is_some();
        if looks_like_write {
            let may_have_written_late =
                self.attribution.service_writes_late && delivery.may_have_uncredited_effect() && !self.has_effect(task);
            return was_passed_over || may_have_written_late;
        }

        // The count is expected to rise while a request waits for a queued job.
        let names_job = response.primary_id().is_some_and(|id| job_ids.contains(&id));
        was_passed_over && !names_job
    }

    fn have_like_routes(&self, task: TaskId, other: TaskId) -> bool {
        self.endpoint(task) == self.endpoint(other) || self.route_shape(task) == self.route_shape(other)
    }
}

impl Judge<'_> {
    pub(super) fn withdraw_verdict_that_rests_on_guessed_route(&self, assessment: &mut Assessment) {
        if self.rivals.is_empty() || !self.depends_on_guessed_route(assessment.verdict) {
            return;
        }

        assessment.verdict = None;
        assessment.missing = 0;
        assessment.remarks.remove(&Remark::OffsettingEffects);
        // These two suspect a loss because of the guess, and name remedies that cannot help.
        assessment.doubts.retain(|doubt| !matches!(doubt, Doubt::IdenticalTasks | Doubt::HiddenLoss));
        assessment.doubts.insert(Doubt::GuessedRoute);
    }

    fn depends_on_guessed_route(&self, verdict: Option<Verdict>) -> bool {
        let ledger = self.ledger;
        let differs_from_intent = self.knows_intended_effect_count()
            && ledger.expectation.is_some_and(|intended| intended.effects() != ledger.total_effects);
        match verdict {
            None => true,
            Some(Verdict::Missing) => !differs_from_intent,
            Some(Verdict::Duplicate) => {
                let is_certain = ledger.task_results.iter().any(|it| it.is_duplicated && !it.was_credited_by_guess);
                !differs_from_intent && !is_certain
            }
            Some(Verdict::ExactlyOnce) => ledger.total_effects > 1 && self.rival_may_have_written_twice(),
        }
    }

    /// If so, the right total may consist of a duplicate and a loss.
    fn rival_may_have_written_twice(&self) -> bool {
        let ledger = self.ledger;
        // If the user has selected every route with `--match`, no effect was credited to a log line.
        if ledger.tasks.all.iter().all(|task| task.identity.is_declared_write) {
            return false;
        }

        self.rivals.iter().any(|&task| {
            let possible_writes =
                self.deliveries(task).filter(|it| !it.response.outcome.rules_out_effect() && !it.looks_like_replay());
            // The retry of a failed task may be listed as another task.
            ledger.failed_for_client(task) || possible_writes.count() > 1
        })
    }
}
