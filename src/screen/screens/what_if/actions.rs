//! Actions on the "What if" screen. It starts with a `list` of questions, such as "What if the agent restarts?" Tab
//! replaces that with `faults`: the other things that could happen to one message, such as arriving late.

use retryscope_core::model::Time;
use retryscope_core::what_if::WhatIfQuestion;

use super::state::{QuestionList, WhatIf};
use crate::frame::input::StatusMessage;
use crate::keys::Action;
use crate::keys::step::{StepDirection, wrapping_step};
use crate::runs::grid::Grid;
use crate::runs::message_faults::MessageFaults;
use crate::screens::reply::ScreenReply;

/// Applies an action to the list of questions, or to the faults of one message if those are open. `asked_at` is the
/// clock's time before the screen opened.
pub(crate) fn act(state: &mut WhatIf, action: Action, grid: &Grid, asked_at: Time) -> ScreenReply {
    match (action, &mut state.message_faults) {
        (Action::WhatIf, _) => ScreenReply::Close,
        (Action::Tab(way), faults) => switch_message(&mut state.questions, faults, way, grid, asked_at),
        (_, Some(faults)) => act_on_message(faults, action, grid),
        (_, None) => act_in_list(&mut state.questions, action, grid),
    }
}

fn act_in_list(list: &mut QuestionList, action: Action, grid: &Grid) -> ScreenReply {
    let index = match (action, list.variation()) {
        (Action::Open, Some(variation)) => return ScreenReply::ApplyWhatIf(variation.change.clone()),
        (Action::Open, None) => {
            return ScreenReply::Message(StatusMessage::KeyBar("This question has no run to open.".to_owned()));
        }
        (Action::Move(direction), _) => wrapping_step(list.selected, WhatIfQuestion::ALL.len(), direction.way()),
        (Action::Nth(index), _) => index,
        _ => return ScreenReply::Ignored,
    };
    list.select(grid, index);
    ScreenReply::ComparedRunsChanged
}

fn act_on_message(faults: &mut MessageFaults, action: Action, grid: &Grid) -> ScreenReply {
    let trace = grid.current_run();
    if action == Action::Open {
        let Some(chosen) = faults.selected_alternative() else { return ScreenReply::Handled };
        // The option that changes nothing has no run of its own.
        return ScreenReply::OpenRun(chosen.run.as_ref().unwrap_or(trace).spec().clone());
    }
    if !faults.move_selection(trace, action) {
        return ScreenReply::Ignored;
    }
    faults.update_comparison(trace);
    ScreenReply::ComparedRunsChanged
}

/// Tab goes from the list through every message, and then back to the list. It starts at the most relevant message and
/// wraps around. With three messages, that may be: list, 2, 3, 1, list. Shift-Tab takes the same cycle backwards.
fn switch_message(
    list: &mut QuestionList,
    open_faults: &mut Option<MessageFaults>,
    way: StepDirection,
    grid: &Grid,
    asked_at: Time,
) -> ScreenReply {
    let trace = grid.current_run();
    let Some(faults) = open_faults else {
        // The list is on screen, so the cycle starts.
        let Some(mut faults) = MessageFaults::new(trace, asked_at) else {
            return ScreenReply::Message(StatusMessage::News("This run has no messages.".to_owned()));
        };
        list.tab_cycle_start = faults.message;
        // Backwards, the cycle starts at its last message.
        if way == StepDirection::Back {
            faults.move_selection(trace, Action::Tab(way));
            faults.update_comparison(trace);
        }
        *open_faults = Some(faults);
        return ScreenReply::ComparedRunsChanged;
    };

    let is_cycle_over = match way {
        StepDirection::Forward => wrapping_step(faults.message, faults.messages.len(), way) == list.tab_cycle_start,
        StepDirection::Back => faults.message == list.tab_cycle_start,
    };
    if is_cycle_over {
        *open_faults = None;
    } else {
        faults.move_selection(trace, Action::Tab(way));
        faults.update_comparison(trace);
    }
    ScreenReply::ComparedRunsChanged
}
