//! Actions in a game.

use retryscope_core::internal::challenge::{Game, Move, Stop};
use retryscope_core::sim::TooManyEvents;

use super::buttons;
use super::state::{GameState, Phase};
use crate::frame::input::StatusMessage;
use crate::keys::step::StepDirection::Forward;
use crate::keys::{Action, Context};
use crate::screens::reply::{Reply, SaveRequest, Target};

/// Selects the key bindings. A finished game has its own, so that an extra press of a move's key cannot skip the
/// result.
pub(crate) fn context(state: &GameState) -> Context {
    if state.phase() == Phase::Playing { Context::Game } else { Context::GameOver }
}

/// Applies an action for which there is no [`refusal`]. It replies `Edited` if the position has changed.
pub(crate) fn act(state: &mut GameState, action: Action) -> Reply {
    match action {
        Action::Open | Action::Nth(_) => return make_move(state, action),
        Action::Event(Forward) => return go_on(state, state.game().after_running_on(), None),
        Action::Undo | Action::Remove => state.undo(),
        Action::Redo => state.redo(),
        Action::Start => state.restart(),
        Action::Play => return state.fix().map_or(Reply::Handled, |fix| Reply::Play(fix.spec.clone())),
        Action::PageForward => return Reply::Go(Target::NextChallenge),
        Action::Export => return Reply::Save(SaveRequest::Scenario),
        _ => return Reply::Ignored,
    }
    Reply::Edited
}

/// The reason if an action is unavailable in this position.
pub(crate) fn refusal(state: &GameState, action: Action) -> Option<&'static str> {
    let is_idle = state.game().stop() == Stop::Idle;
    Some(match action {
        Action::Open if state.phase() != Phase::Playing => "This game is over. Choose one of the buttons.",
        Action::Open | Action::Event(_) if is_idle => "Nothing else happens until you release a message.",
        Action::Undo | Action::Remove | Action::Start if !state.can_undo() => "You have not made a move yet.",
        Action::Redo if !state.can_redo() => "There is no move to redo.",
        Action::Play if state.fix().is_none() => "There is no fix to watch.",
        Action::PageForward if !state.is_solved() => "This challenge is not solved yet. Press j for the list.",
        Action::Hint | Action::Check if state.is_solved() => "This challenge is solved.",
        // `Check` claims that no moves can win. The player has to try before claiming that.
        Action::Check if !state.has_finished() && state.tricks_before_claim == 0 => {
            "Try first: play one game to its end."
        }
        Action::Check if !state.has_finished() => "Try first: use a trick, and play that game to its end.",
        _ => return None,
    })
}

fn make_move(state: &mut GameState, action: Action) -> Reply {
    let Some(made) = state.game().moves().into_iter().find(|made| buttons::action_of(*made) == action) else {
        return Reply::Message(StatusMessage::Elsewhere("No button has that number now.".to_owned()));
    };
    if let Move::Trick(trick) = made {
        state.learn(trick);
    }
    go_on(state, state.game().after(made), Some(made))
}

fn go_on(state: &mut GameState, next: Result<Game, TooManyEvents>, made: Option<Move>) -> Reply {
    match next {
        Ok(next) => {
            state.push(next, made);
            Reply::Edited
        }
        Err(error) => Reply::Message(StatusMessage::Problem(format!("This move cannot be made: {error}."))),
    }
}
