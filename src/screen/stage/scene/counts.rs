//! Counts the effects and the operations at the clock's time, and says whether the count is a failure.
//!
//! Each operation should have one effect. So `2 charges` is a duplicate in a run with one operation, but a run that
//! charges two invoices correctly has `2 charges for 2 operations`. The trace calls an operation a *task*.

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
            // A real client ran operations that the scenario does not list, so count the first effect of each.
            self.snapshot.ledger.iter().filter(|charge| charge.nth == 1).count()
        } else {
            let mut ids: Vec<_> = self.agents_so_far().map(|agent| self.trace.task_id_of(agent)).collect();
            ids.sort_unstable();
            ids.dedup();
            ids.len()
        }
    }

    /// Texts to show in place of the total, longest first, such as `1 charge too many, 1 missing`. `None` unless one
    /// operation has a duplicate and another that has begun has no effect.
    pub(crate) fn uneven_counts(&self) -> Option<Vec<String>> {
        let each_has_effect = self.agents_so_far().all(|agent| self.snapshot.charged_for(agent) > 0);
        if each_has_effect {
            return None;
        }
        wording::uneven_counts(self.trace.scenario().task.effect(), &self.snapshot.charged_each(), self.snapshot.ended)
    }

    /// The verdict on a task with this many charges, if it is already known to be a failure.
    pub(crate) fn failing_verdict(&self, charges: u32) -> Option<Verdict> {
        // If a real client ran more operations than the scenario lists, two charges may be one for each of two
        // operations. At the end, the trace's verdict settles that. Until then, `is_duplicate` below checks the count.
        let has_unlisted_operations = self.trace.has_more_tasks();
        let verdict =
            if has_unlisted_operations && self.snapshot.ended { self.trace.verdict() } else { Verdict::of(charges) };
        let is_wrong = match verdict {
            Verdict::ExactlyOnce => false,
            // Having no effect is wrong at the end, unless the agent honestly reports "failed" or "unknown".
            Verdict::Missing => self.snapshot.ended && !self.trace.worst().is_honest(),
            Verdict::Duplicate => self.snapshot.is_duplicate(),
        };
        is_wrong.then_some(verdict)
    }
}
