//! Actions in the list of challenges and in an open challenge.
//!
//! An open challenge passes most actions to the view that is on screen:
//!
//! | `Kind` | The player has to | View | Graded |
//! |---|---|---|---|
//! | `Break` | Make an agent go wrong | [`game`] | After each move |
//! | `Read` | Diagnose a result by reproducing it | [`game`] | After each move |
//! | `Mend` | Fix an agent | [`fix_it`], a short list of settings | On [`submission`] |
//!
//! Tab switches between that view and the field [`editor`], in which the player changes the run's fields directly.

mod fix_it;
mod submission;

use retryscope_core::challenge::Kind;
pub(crate) use submission::{GradeAndRun, apply_finished_search};

use super::state::Challenges;
use crate::keys::step::StepDirection;
use crate::keys::{Action, Context};
use crate::runs::task::Spawner;
use crate::screens::editor::actions as editor;
use crate::screens::editor::state::Edit;
use crate::screens::game::actions as game;
use crate::screens::reply::{NavigationTarget, SaveRequest, ScreenReply};

pub(crate) fn act_in_list(challenges: &mut Challenges, action: Action) -> ScreenReply {
    if action == Action::Open {
        return ScreenReply::Go(NavigationTarget::SelectedChallenge);
    }
    let count = challenges.iter_with_status().len();
    ScreenReply::handled_if(action.move_selection(&mut challenges.choice, count))
}

/// Applies an action to the open challenge. `edit` holds the run that the fix-it view and the field editor change.
pub(crate) fn act(challenges: &mut Challenges, edit: &mut Edit, action: Action, spawner: &Spawner) -> ScreenReply {
    match action {
        Action::Tab(StepDirection::Forward) => switch_view(challenges, edit),
        Action::Hint => {
            challenges.next_hint();
            ScreenReply::Handled
        }
        // `Check` submits a fix or, in a game, claims that the level cannot be won.
        Action::Check => submission::submit(challenges, edit, spawner),
        // A game handles `PageForward` itself.
        Action::PageForward if challenges.game_on_screen().is_none() => {
            ScreenReply::Go(NavigationTarget::NextChallenge)
        }
        _ => {
            if challenges.game_on_screen().is_some() {
                act_in_game(challenges, action)
            } else if challenges.shows_fix_it_view() {
                fix_it::act(challenges, edit, action, spawner)
            } else {
                editor::act(edit, action)
            }
        }
    }
}

/// Selects the key bindings of the open challenge.
pub(crate) fn key_context(challenges: &Challenges, edit: Option<&Edit>) -> Context {
    if let Some(state) = challenges.game_on_screen() {
        game::key_context(state)
    } else if challenges.shows_solved_fix() {
        Context::FixSolved
    } else if challenges.shows_fix_it_view() {
        Context::FixIt
    } else {
        edit.map_or(Context::Edit, editor::key_context)
    }
}

/// The reason if an action is unavailable in the game on screen.
pub(crate) fn refusal_reason(challenges: &Challenges, action: Action) -> Option<&'static str> {
    let state = challenges.game_on_screen()?;
    let level = challenges.selected_spec();
    match action {
        // In the field editor, the player could inject faults that are not among the listed tricks.
        Action::Tab(_) if level.rules().lists_tricks() => Some("This level is played with its buttons."),
        // With `Check`, the player claims that the level cannot be won.
        Action::Check if level.challenge().kind == Kind::Read => Some("A diagnosis always has a solution."),
        Action::Hint if level.challenge().hints.is_empty() => Some("This challenge has no hints."),
        _ => game::refusal_reason(state, action),
    }
}

fn act_in_game(challenges: &mut Challenges, action: Action) -> ScreenReply {
    let Some(state) = challenges.game_mut() else { return ScreenReply::Ignored };
    match game::act(state, action) {
        ScreenReply::RunEdited => record_grade_and_request_save(challenges),
        reply => reply,
    }
}

fn record_grade_and_request_save(challenges: &mut Challenges) -> ScreenReply {
    let needs_saving = challenges.record_game_grade();
    if needs_saving { ScreenReply::Save(SaveRequest::Progress) } else { ScreenReply::Handled }
}

fn switch_view(challenges: &mut Challenges, edit: &mut Edit) -> ScreenReply {
    if challenges.selected_challenge().kind == Kind::Mend {
        // The fix-it view and the field editor show the same run, so there is nothing to carry over.
        challenges.toggle_field_editor();
        return ScreenReply::Handled;
    }

    // If no game is on screen, the field editor is open.
    let Some(state) = challenges.game_on_screen() else { return return_to_game(challenges) };

    // Leave the game for the field editor, which starts from any tricks that the player has played.
    if state.game().trick_count() > 0 {
        edit.replace_spec(state.game().to_spec());
    }
    challenges.toggle_field_editor();
    // The app must now show and grade the editor's run instead of the game.
    ScreenReply::RunEdited
}

fn return_to_game(challenges: &mut Challenges) -> ScreenReply {
    challenges.toggle_field_editor();
    if challenges.game_on_screen().is_some() {
        // Replace the grade of the editor's run with that of the game.
        return record_grade_and_request_save(challenges);
    }
    // This challenge cannot be played move by move, so the editor's run stays on screen.
    ScreenReply::RunEdited
}
