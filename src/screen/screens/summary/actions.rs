//! Actions on the summary. Its state is the grid of strategies and faults, whose `choice` is the selected cell.

use crate::keys::Action;
use crate::keys::step::StepDirection;
use crate::runs::grid::{Cell, Grid, Sets};
use crate::screens::reply::{Reply, Target};

pub(crate) fn act(grid: &mut Grid, action: Action) -> Reply {
    let sets = grid.sets.clone();
    match action {
        // The app has already refused a digit that is out of range.
        Action::Nth(strategy) => {
            grid.choice.strategy = strategy;
            Reply::Handled
        }
        Action::Move(direction) => {
            let Cell { strategy, fault } = grid.choice;
            let (strategy, fault) = direction.step((strategy, fault), (grid.strategies.len(), grid.faults.len()));
            grid.choice = Cell { strategy, fault };
            Reply::Handled
        }
        Action::EveryStrategy => Reply::ShowSets(Sets { every_strategy: !sets.every_strategy, ..sets }),
        Action::EveryFault => Reply::ShowSets(Sets { every_fault: !sets.every_fault, ..sets }),
        Action::Open => Reply::Go(Target::SelectedRun),
        // The summary ends the talk, and the chapters after it answer questions from the audience.
        Action::Chapter(StepDirection::Forward) => Reply::Go(Target::PreparedAnswerList),
        // A presenter's remote sends the page keys, so they lead back to the talk.
        Action::PageBack | Action::PageForward => Reply::Go(Target::Lesson),
        _ => Reply::Ignored,
    }
}
