//! Counts the charges that a run has made so far, in a fixed amount of memory.
//!
//! Suppose that three tasks have 1, 2 and 1 charges. A simulation has at most one task per agent, so all three counts
//! are kept. A real client can have any number of tasks. Only its highest count, 2, is kept, as the count of task 0.
//! That is enough to show a duplicate.

use crate::model::{Scenario, TaskId};

#[derive(Clone, Debug, Default)]
pub(in crate::trace) struct ChargeCounts {
    pub(in crate::trace) total: usize,
    pub(in crate::trace) by_task: [u32; Scenario::AGENTS_MAX],
}

impl ChargeCounts {
    /// Only a real client's run states `number_in_task`. It is 1 for a task's first charge, and 2 for a duplicate.
    pub(super) fn count(&mut self, task: TaskId, number_in_task: Option<u32>) {
        self.total += 1;
        match number_in_task {
            None => self.by_task[task.index()] += 1,
            Some(number) => self.by_task[0] = self.by_task[0].max(number),
        }
    }

    /// Once a real client has charged two tasks, its total exceeds its highest count.
    pub(super) fn has_real_client_charged_several_tasks(&self) -> bool {
        self.total > self.by_task.iter().sum::<u32>() as usize
    }

    pub(in crate::trace) fn has_duplicate(&self) -> bool {
        self.by_task.iter().any(|charges| *charges > 1)
    }
}
