//! The strategy that the run screen offers after a duplicate.

use retryscope_core::internal::spec::HasSpec as _;
use retryscope_core::internal::{caveat, judgement};
use retryscope_core::trace::{OutcomeKind, Trace};

use crate::runs::grid::{Cell, Grid};

/// The fix is offered as a digit to press, so it must be one of the first nine strategies.
const NUMBERED_STRATEGIES: usize = 9;

/// Whether the run has a duplicate. `nth` counts the effects of one operation from 1.
pub(crate) fn is_needed(run: &Trace) -> bool {
    // A duplicate follows its original, so search from the end.
    run.ledger().iter().rev().any(|effect| effect.nth > 1)
}

/// The index of a strategy that pins its key, and gets the chosen fault right under the same circumstances. Its run
/// must have no *caveat*, such as a request that is still in flight and could charge again.
pub(crate) fn recommended_strategy(grid: &Grid) -> Option<usize> {
    (0..grid.strategies.len().min(NUMBERED_STRATEGIES)).find(|strategy| {
        grid.run(Cell { strategy: *strategy, ..grid.chosen }).is_some_and(|run| {
            let is_right = judgement::outcome_of_run(run) == Some(OutcomeKind::Right) && caveat::of_run(run).is_none();
            let pins_key = run.spec().key_source().pin_options().is_some();
            is_right && pins_key
        })
    })
}
