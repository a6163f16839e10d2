//! Actions in a game.
//!
//! | Action | Meaning in a game |
//! |---|---|
//! | `Open` (Enter), `Nth` (a digit) | Makes a move |
//! | `JumpToEvent(Forward)` | Skips ahead to the next timer or report |
//! | `Play` | Shows the fix after a win |
//! | `Remove` | Undoes a move |
//! | `Start` | Restarts the game |
//! | `PageForward` | Opens the next challenge |
//!
//! With `Check`, the player claims that the level cannot be won. This module only decides whether `Check` and `Hint`
//! are available, and `challenges::actions` carries them out.
//!
//! A *fix* is the change that would have prevented the harm that the player caused.

use retryscope_core::challenge::game::{Game, Move, StopReason};
use retryscope_core::sim::TooManyEvents;

use super::buttons;
use super::state::{GamePhase, GameState};
use crate::frame::input::StatusMessage;
use crate::keys::step::StepDirection::Forward;
use crate::keys::{Action, Context};
use crate::screens::reply::{NavigationTarget, SaveRequest, ScreenReply};

/// Selects the key bindings. A finished game has its own, so that an extra press of a move's key cannot skip the
/// result.
pub(crate) fn key_context(state: &GameState) -> Context {
    if state.phase() == GamePhase::Playing { Context::Game } else { Context::GameOver }
}

/// Applies an action for which there is no [`refusal_reason`]. It replies `RunEdited` if the position has changed.
pub(crate) fn act(state: &mut GameState, action: Action) -> ScreenReply {
    match action {
        Action::Open | Action::Nth(_) => return make_move(state, action),
        Action::JumpToEvent(Forward) => return advance(state, state.game().after_skipping_to_timer(), None),
        Action::Undo | Action::Remove => state.undo(),
        Action::Redo => state.redo(),
        Action::Start => state.restart(),
        Action::Play => {
            let Some(fix) = state.fix() else { return ScreenReply::Handled };
            return ScreenReply::PlayRun(fix.spec.clone());
        }
        Action::PageForward => return ScreenReply::Go(NavigationTarget::NextChallenge),
        Action::Save => return ScreenReply::Save(SaveRequest::Scenario),
        // `Check` and `Hint` never get here, because `challenges::actions` handles them first.
        _ => return ScreenReply::Ignored,
    }
    ScreenReply::RunEdited
}

/// The reason if an action is unavailable in this position.
pub(crate) fn refusal_reason(state: &GameState, action: Action) -> Option<&'static str> {
    let is_idle = state.game().stop_reason() == StopReason::Idle;
    Some(match action {
        Action::Open if state.phase() != GamePhase::Playing => "This game is over. Choose one of the buttons.",
        Action::Open | Action::JumpToEvent(_) if is_idle => "Nothing else happens until you release a message.",
        Action::Undo | Action::Remove | Action::Start if !state.can_undo() => "You have not made a move yet.",
        Action::Redo if !state.can_redo() => "There is no move to redo.",
        Action::Play if state.fix().is_none() => "There is no fix to watch.",
        Action::PageForward if !state.is_solved() => "This challenge is not solved yet. Press j for the list.",
        Action::Hint | Action::Check if state.is_solved() => "This challenge is solved.",
        // A player must make one real try before claiming that the challenge is impossible.
        Action::Check if !state.may_claim_impossible() => {
            if state.claim_needs_trick() {
                "Try first: use a trick, and play that game to its end."
            } else {
                "Try first: play one game to its end."
            }
        }
        _ => return None,
    })
}

fn make_move(state: &mut GameState, action: Action) -> ScreenReply {
    let Some(chosen) = state.game().legal_moves().into_iter().find(|offered| buttons::action_of(*offered) == action)
    else {
        let key_bar_hint = StatusMessage::KeyBar("No button has that number now.".to_owned());
        return ScreenReply::Message(key_bar_hint);
    };
    if let Move::Trick(trick) = chosen {
        state.mark_as_tried(trick);
    }
    advance(state, state.game().after_move(chosen), Some(chosen))
}

/// Makes `next` the current position. `reached_by` is `None` if the player has skipped ahead.
fn advance(state: &mut GameState, next: Result<Game, TooManyEvents>, reached_by: Option<Move>) -> ScreenReply {
    match next {
        Ok(next) => {
            state.push(next, reached_by);
            ScreenReply::RunEdited
        }
        Err(error) => ScreenReply::Message(StatusMessage::Problem(format!("This move cannot be made: {error}."))),
    }
}
