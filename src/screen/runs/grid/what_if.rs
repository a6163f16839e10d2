//! Applies a change from the "What if" screen to a grid of strategies and faults.
//!
//! A new fault, such as a lost request, moves the current run (the cell `chosen`) to that fault's row. A new
//! circumstance, such as a restart, applies to every cell.

use retryscope_core::internal::spec::RunSpec;
use retryscope_core::internal::what_if::RunChange;

use super::Grid;
use super::circumstances::GridCircumstances;

impl Grid {
    /// The whole grid after a change.
    pub(crate) fn with_change(&self, change: &RunChange) -> Self {
        let mut builder = self.to_builder();
        builder.circumstances = self.circumstances_after(change);
        if let RunChange::Fault(fault) = change {
            // A grid has rows for the preset faults, and for the fault of the user's own scenario. Record the new fault
            // as an edit of that scenario, so that its row stays even after the user moves to another row.
            builder.user_specs.latest = builder.user_specs.latest.with_fault(fault.clone());
        }
        builder.build(&self.spec_with_fault_after(change))
    }

    /// The current run's whole spec after a change. This builds no grid, and simulates nothing.
    pub(crate) fn spec_after(&self, change: &RunChange) -> RunSpec {
        let spec = self.spec_with_fault_after(change);
        self.in_circumstances(&spec, self.chosen.strategy, &self.circumstances_after(change))
    }

    fn spec_with_fault_after(&self, change: &RunChange) -> RunSpec {
        let current = self.spec_without_circumstances(self.chosen);
        match change {
            RunChange::Fault(fault) => current.with_fault(fault.clone()),
            RunChange::Circumstance(_) => current,
        }
    }

    fn circumstances_after(&self, change: &RunChange) -> GridCircumstances {
        let mut circumstances = self.circumstances.clone();
        // A scenario file can state the result that it expects. That result may no longer hold after the change.
        circumstances.clears_expectation = true;
        if let RunChange::Circumstance(added) = change {
            circumstances.choose(added.clone());
        }
        circumstances
    }
}
