//! Actions on the Compare screen.

use super::state::{Compare, CompareBy};
use crate::keys::Action;
use crate::keys::step::wrapping_step;
use crate::runs::grid::Grid;
use crate::screens::reply::{Reply, Target};

pub(crate) fn act(compare: &mut Compare, action: Action, grid: &Grid) -> Reply {
    let mut cell = compare.base();
    let mut by = compare.by;
    let runs = &mut compare.runs;
    match action {
        Action::Move(_) | Action::Nth(_) => {
            return Reply::handled_if(action.move_selection(&mut runs.row, runs.rows.len()));
        }
        Action::Open => return Reply::Go(Target::SelectedRun),
        Action::Fault(way) => cell.fault = wrapping_step(cell.fault, grid.faults.len(), way),
        Action::Tab(way) => cell.strategy = wrapping_step(cell.strategy, grid.strategies.len(), way),
        Action::Compare if by == CompareBy::Strategies => by = CompareBy::Faults,
        Action::Compare => by = CompareBy::Strategies,
        _ => return Reply::Ignored,
    }
    *compare = Compare::new(grid, cell, by);
    Reply::RunsChanged
}
