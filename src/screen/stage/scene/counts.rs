//! Counts the effects and the operations at the clock's time, and says whether the count is a failure.
//!
//! Each operation should have one effect. So `2 charges` is a duplicate in a run with one operation, but a run that
//! charges two invoices correctly has `2 charges for 2 operations`. The trace calls an operation a *task*.
//!
//! The scenario normally lists every operation. A real client can also run *unlisted* operations: it may charge three
//! invoices although the scenario lists one. `Trace::has_more_tasks` says whether that has happened.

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

    /// The number of operations to which the ledger's count belongs.
    pub(crate) fn operation_count(&self) -> usize {
        if self.trace.has_more_tasks() {
            // The ledger also covers the unlisted operations. Each operation in it has exactly one first effect.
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

    /// The verdict on one of the scenario's operations, or `None` if nothing is known to be wrong yet.
    ///
    /// `charges` is the number of charges that `Snapshot::charged_each` attributes to the operation. That number can be
    /// too high, because it can include the charges of unlisted operations.
    pub(crate) fn failing_verdict(&self, charges: u32) -> Option<Verdict> {
        let verdict = if self.trace.has_more_tasks() && self.snapshot.ended {
            // `charges` is unreliable here. The run is over, so its final verdict can be used instead.
            self.trace.verdict()
        } else {
            Verdict::of(charges)
        };
        let is_wrong = match verdict {
            Verdict::ExactlyOnce => false,
            // Having no effect is wrong at the end, unless the agent honestly reports "failed" or "unknown".
            Verdict::Missing => self.snapshot.ended && !self.trace.worst().is_honest(),
            // In case `charges` was too high, check that some single operation really has two charges.
            Verdict::Duplicate => self.snapshot.is_duplicate(),
        };
        is_wrong.then_some(verdict)
    }
}
