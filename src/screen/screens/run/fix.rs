//! The strategy that the run screen offers after a duplicate.

use retryscope_core::judgement;
use retryscope_core::model::spec::PinOptions;
use retryscope_core::trace::{OutcomeKind, Snapshot, Trace};

use crate::explain::causes::RunHistory;
use crate::explain::fix;
use crate::runs::grid::{Cell, Grid};

/// The fix is offered as a digit to press, so it must be one of the first nine strategies.
const NUMBERED_STRATEGIES: usize = 9;

/// Whether the run has a duplicate. `nth` counts the effects of one operation from 1.
pub(crate) fn is_needed(run: &Trace) -> bool {
    // A duplicate follows its original, so search from the end.
    run.ledger().iter().rev().any(|effect| effect.nth > 1)
}

/// The index of a strategy that shows the fix which the Why screen names, and gets the chosen fault right.
///
/// A right run alone is not enough. A preset may be right only because it lacks the user's SDK or long backoff, while
/// the service ignores or forgets its key.
pub(crate) fn recommended_strategy(grid: &Grid) -> Option<usize> {
    let (strategy, run) = (0..grid.strategies.len().min(NUMBERED_STRATEGIES)).find_map(|strategy| {
        let run = grid.run(Cell { strategy, ..grid.chosen })?;
        let pin = run.spec().key_source().pin_options()?;
        (pin.key_lifetime == PinOptions::DEFAULT_KEY_LIFETIME).then_some((strategy, run))
    })?;
    (is_right(run) && grid.is_fixed_by_preset(is_fixed_by_preset)).then_some(strategy)
}

fn is_fixed_by_preset(trace: &Trace) -> bool {
    let snapshot = Snapshot::at(trace, trace.end());
    let duplicate = trace.ledger().iter().rfind(|effect| effect.nth > 1);
    let Some(fix) = fix::find(RunHistory { trace, snapshot: &snapshot }, duplicate) else { return false };
    fix.is_shown_by_preset && fix.spec.simulate().is_ok_and(|fixed| is_right(&fixed))
}

fn is_right(run: &Trace) -> bool {
    judgement::outcome_of_run(run) == Some(OutcomeKind::Right)
}
