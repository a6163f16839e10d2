//! Counts the effects and the operations at the clock's time, and says whether the count is a failure.
//!
//! Each operation should have one effect. So `2 charges` is a duplicate in a run with one operation, but a run that
//! charges two invoices correctly has `2 charges for 2 operations`. The trace calls an operation a *task*.
//!
//! A simulation's scenario lists every operation. A real client's scenario lists only one, even if the client charges
//! three invoices. The other two are *unlisted* operations.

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
        if self.has_unlisted_operations() {
            // Count the operations by their first charges. An invoice's first charge has `nth` 1, and a duplicate 2.
            self.snapshot.ledger.iter().filter(|charge| charge.nth == 1).count()
        } else {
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
        let each_has_effect = self.agents_so_far().all(|agent| self.snapshot.charged_for(agent) > 0);
        if each_has_effect {
            return None;
        }
        wording::uneven_counts(self.trace.scenario().task.effect(), &self.snapshot.charged_each(), self.snapshot.ended)
    }

    /// The verdict on a number of `charges`, or `None` if nothing is known to be wrong yet.
    ///
    /// For a simulation, pass the charges of one operation. For a real client, pass the total of all its operations.
    pub(crate) fn failing_verdict(&self, charges: u32) -> Option<Verdict> {
        let verdict = self.verdict_so_far(charges);
        let is_wrong = match verdict {
            Verdict::ExactlyOnce => false,
            Verdict::Duplicate => true,
            // Having no effect is wrong at the end, unless the agent honestly reports "failed" or "unknown".
            Verdict::Missing => self.snapshot.ended && !self.trace.worst().is_honest(),
        };
        is_wrong.then_some(verdict)
    }

    fn verdict_so_far(&self, charges: u32) -> Verdict {
        // Suppose that a real client charges two invoices, and fails to charge a third. The total of 2 does not show
        // that a charge is missing, but the verdict of the finished run does.
        if self.has_unlisted_operations() && self.snapshot.ended {
            return self.trace.verdict();
        }

        match charges {
            0 => Verdict::Missing,
            // The same invoice was charged twice.
            2.. if self.snapshot.is_duplicate() => Verdict::Duplicate,
            // There is one charge, or a real client has charged several invoices once each.
            _ => Verdict::ExactlyOnce,
        }
    }

    fn has_unlisted_operations(&self) -> bool {
        self.trace.has_more_tasks()
    }
}
