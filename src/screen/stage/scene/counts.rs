//! Counts the effects and the operations at the clock's time, and says whether the count is a failure.
//!
//! Each operation should have one effect. So `2 charges` is a duplicate in a run with one operation, but a run that
//! charges two invoices correctly has `2 charges for 2 operations`.
//!
//! The scenario of a simulated run lists every operation. The scenario of a real client lists just one, and any further
//! operation is *unlisted*. For a run that charges three invoices once each:
//!
//! | Run | Listed operations | Unlisted operations |
//! |---|---|---|
//! | Simulated | 3 | 0 |
//! | Recorded from a real client | 1 | 2 |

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

    /// What is wrong with a listed operation that has this many `charges`. `None` if nothing is wrong so far.
    ///
    /// If there are unlisted operations, `charges` includes their charges too.
    pub(crate) fn failing_verdict(&self, charges: u32) -> Option<Verdict> {
        // A total over several operations can hide a missing charge: `charges` is 2 if a real client charges only two
        // of three invoices. So a finished run is judged by the trace's verdict, which is that of the worst operation.
        if self.has_unlisted_operations() && self.snapshot.ended {
            return match self.trace.verdict() {
                Verdict::Missing => self.failure_without_effect(),
                Verdict::ExactlyOnce => None,
                Verdict::Duplicate => Some(Verdict::Duplicate),
            };
        }

        match charges {
            0 => self.failure_without_effect(),
            // The same invoice was charged twice.
            2.. if self.snapshot.is_duplicate() => Some(Verdict::Duplicate),
            // There is one charge, or each charge is for a different invoice.
            _ => None,
        }
    }

    /// Judges an operation that has no effect.
    fn failure_without_effect(&self) -> Option<Verdict> {
        // The effect may still come.
        if !self.snapshot.ended {
            return None;
        }
        // Having no effect is acceptable if the agent admits it, by reporting "failed" or "unknown".
        let worst_outcome = self.trace.worst();
        if worst_outcome.is_honest() { None } else { Some(Verdict::Missing) }
    }

    fn has_unlisted_operations(&self) -> bool {
        self.trace.has_more_tasks()
    }
}
