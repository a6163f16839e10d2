//! Actions on the Compare screen.

use super::state::{Compare, CompareBy};
use crate::keys::Action;
use crate::keys::step::wrapping_step;
use crate::runs::grid::{Cell, Grid};
use crate::screens::reply::{Reply, Target};

pub(crate) fn act(compare: &mut Compare, action: Action, grid: &Grid) -> Reply {
    let cell = compare.base();
    *compare = match action {
        Action::Move(_) | Action::Nth(_) => {
            let runs = &mut compare.runs;
            return Reply::handled_if(action.move_selection(&mut runs.row, runs.rows.len()));
        }
        Action::Open => return Reply::Go(Target::SelectedRun),
        Action::Fault(way) => {
            let fault = wrapping_step(cell.fault, grid.faults.len(), way);
            Compare::new(grid, Cell { fault, ..cell }, compare.by)
        }
        Action::Tab(way) => {
            let strategy = wrapping_step(cell.strategy, grid.strategies.len(), way);
            Compare::new(grid, Cell { strategy, ..cell }, compare.by)
        }
        Action::Compare => match compare.by {
            CompareBy::Strategies => Compare::new(grid, cell, CompareBy::Faults),
            CompareBy::Faults => Compare::new(grid, cell, CompareBy::Strategies),
        },
        _ => return Reply::Ignored,
    };
    Reply::RunsChanged
}
