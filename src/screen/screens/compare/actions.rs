//! Actions on the Compare screen.

use super::state::{Compare, CompareBy};
use crate::keys::Action;
use crate::keys::step::wrapping_step;
use crate::runs::grid::{Cell, Grid};
use crate::screens::reply::{NavigationTarget, ScreenReply};

pub(crate) fn act(compare: &mut Compare, action: Action, grid: &Grid) -> ScreenReply {
    let selected_cell = compare.base();
    *compare = match action {
        Action::Move(_) | Action::Nth(_) => {
            let runs = &mut compare.runs;
            return ScreenReply::handled_if(action.move_selection(&mut runs.row, runs.rows.len()));
        }
        Action::Open => return ScreenReply::Go(NavigationTarget::SelectedRun),
        Action::Fault(direction) => {
            let fault = wrapping_step(selected_cell.fault, grid.faults.len(), direction);
            Compare::new(grid, Cell { fault, ..selected_cell }, compare.by)
        }
        Action::Tab(direction) => {
            let strategy = wrapping_step(selected_cell.strategy, grid.strategies.len(), direction);
            Compare::new(grid, Cell { strategy, ..selected_cell }, compare.by)
        }
        Action::Compare => match compare.by {
            CompareBy::Strategies => Compare::new(grid, selected_cell, CompareBy::Faults),
            CompareBy::Faults => Compare::new(grid, selected_cell, CompareBy::Strategies),
        },
        _ => return ScreenReply::Ignored,
    };
    ScreenReply::ComparedRunsChanged
}
