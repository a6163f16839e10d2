//! Counts the effects and the operations at the clock's time, and says whether the count is a failure.
//!
//! Each operation should have one effect. So `2 charges` is a duplicate in a run with one operation, but a run that
//! charges two invoices correctly has `2 charges for 2 operations`.
//!
//! Each operation that the scenario lists has its own count. If a simulation charges three invoices once each,
//! `snapshot.charged_each()` is `[1, 1, 1]`. But a real client can perform more operations than its scenario lists.
//! Those operations are *pooled* in one count, so the same three invoices give `[3]`.

use retryscope_core::trace::Verdict;

use super::Scene;
use crate::explain::wording;

impl Scene<'_> {
    /// The number of effects in words: `2 charges`, or `2 charges for 2 operations`.
    pub(crate) fn effect_count_text(&self) -> String {
        let counted = self.trace.scenario().task.effect().counted(self.snapshot.charged());
        let operations = self.operation_count();
        if operations > 1 { format!("{counted} for {operations} operations") } else { counted }
    }

    /// The number of operations so far.
    pub(crate) fn operation_count(&self) -> usize {
        if self.has_pooled_operations() {
            // Count the operations by their first charges. An invoice's first charge has `nth` 1, and a duplicate 2.
            self.snapshot.ledger.iter().filter(|charge| charge.nth == 1).count()
        } else {
            // Two agents can work on the same operation, so count the distinct IDs.
            let mut ids: Vec<_> = self.agents_so_far().map(|agent| self.trace.task_id_of(agent)).collect();
            ids.sort_unstable();
            ids.dedup();
            ids.len()
        }
    }

    /// Texts to show in place of a misleading total, longest first. `None` if the total does not mislead.
    ///
    /// If one invoice is charged twice and another not at all, `2 charges for 2 operations` looks correct. The text is
    /// then `1 charge too many, 1 missing`.
    pub(crate) fn uneven_counts(&self) -> Option<Vec<String>> {
        // The total can mislead only if some operation has no effect.
        let each_has_effect = self.agents_so_far().all(|agent| self.snapshot.charged_for(agent) > 0);
        if each_has_effect {
            return None;
        }
        let counts_per_operation = self.snapshot.charged_each();
        wording::uneven_counts(self.trace.scenario().task.effect(), &counts_per_operation, self.snapshot.ended)
    }

    /// The failure to show for `charges`, which is an entry of `snapshot.charged_each()`. `None` if nothing is wrong so
    /// far.
    pub(crate) fn failing_verdict(&self, charges: u32) -> Option<Verdict> {
        // A pooled count cannot show that an invoice was missed. So at the end, use the verdict of the whole run.
        if self.has_pooled_operations() && self.snapshot.ended {
            return self.failure_of_pooled_operations();
        }
        if charges == 0 {
            return self.failure_without_effect();
        }

        // A pooled count of 2 may be two different invoices, so also check that some invoice was charged twice.
        let is_any_charged_twice = self.snapshot.is_duplicate();
        if charges > 1 && is_any_charged_twice { Some(Verdict::Duplicate) } else { None }
    }

    /// Judges a finished run by its worst operation.
    fn failure_of_pooled_operations(&self) -> Option<Verdict> {
        match self.trace.verdict() {
            Verdict::Missing => self.failure_without_effect(),
            Verdict::ExactlyOnce => None,
            Verdict::Duplicate => Some(Verdict::Duplicate),
        }
    }

    /// Judges an operation that has no effect.
    fn failure_without_effect(&self) -> Option<Verdict> {
        // The effect may still come.
        if !self.snapshot.ended {
            return None;
        }
        // Having no effect is acceptable if the agent admits it, by reporting "failed" or "unknown". The stage then
        // shows no failure, although the run's verdict is still `Missing`.
        let worst_outcome = self.trace.worst();
        if worst_outcome.is_honest() { None } else { Some(Verdict::Missing) }
    }

    /// Whether a real client was charged for more operations (tasks) than the scenario lists.
    fn has_pooled_operations(&self) -> bool {
        self.trace.has_more_tasks()
    }
}
