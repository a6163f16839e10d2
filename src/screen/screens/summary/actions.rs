//! Actions on the summary. Its state is the grid of strategies and faults, whose `choice` is the selected cell.

use crate::keys::Action;
use crate::keys::step::StepDirection;
use crate::runs::grid::{Cell, Grid, Sets};
use crate::screens::reply::{NavigationTarget, ScreenReply};

pub(crate) fn act(grid: &mut Grid, action: Action) -> ScreenReply {
    let sets = grid.sets.clone();
    match action {
        // The app has already refused a digit that is out of range.
        Action::Nth(strategy) => {
            grid.choice.strategy = strategy;
            ScreenReply::Handled
        }
        Action::Move(direction) => {
            let Cell { strategy, fault } = grid.choice;
            let (strategy, fault) = direction.step((strategy, fault), (grid.strategies.len(), grid.faults.len()));
            grid.choice = Cell { strategy, fault };
            ScreenReply::Handled
        }
        Action::EveryStrategy => ScreenReply::ShowPresetSets(Sets { every_strategy: !sets.every_strategy, ..sets }),
        Action::EveryFault => ScreenReply::ShowPresetSets(Sets { every_fault: !sets.every_fault, ..sets }),
        Action::Open => ScreenReply::Go(NavigationTarget::SelectedRun),
        // The summary ends the talk, and the chapters after it answer questions from the audience.
        Action::Chapter(StepDirection::Forward) => ScreenReply::Go(NavigationTarget::PreparedAnswerList),
        // A presenter's remote sends the page keys, so they lead back to the talk.
        Action::PageBack | Action::PageForward => ScreenReply::Go(NavigationTarget::Lesson),
        _ => ScreenReply::Ignored,
    }
}
