//! What the player can do now, as data. The view draws these buttons, and a click on one is a press of its key.
//!
//! The buttons differ at each [stop](retryscope_core::challenge#terms) of the game.

use retryscope_core::challenge::game::{Game, Move, StopReason};
use retryscope_core::challenge::trick::Trick;

use super::state::{GamePhase, GameState};
use crate::explain::wording::message_name;
use crate::keys::Action;
use crate::keys::step::StepDirection::Forward;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GameButton {
    /// The name of its key, such as `Enter` or `1`.
    pub key: String,
    pub label: String,
    /// Whether it makes a move. A level has at most six such buttons at a stop.
    pub is_move: bool,
    pub(crate) action: Action,
}

/// The buttons of the current position: the moves, and then controls such as undo.
pub(crate) fn available(state: &GameState) -> Vec<GameButton> {
    let game = state.game();
    let has_moved = state.can_undo();

    let mut buttons = Vec::new();
    match state.phase() {
        GamePhase::Playing => {
            buttons.extend(game.legal_moves().into_iter().map(|game_move| move_button(game, game_move)));
            if has_moved && matches!(game.stop_reason(), StopReason::MessageInFlight(_)) {
                buttons.push(control("]", "skip ahead", Action::JumpToEvent(Forward)));
            }
        }
        GamePhase::Lost => {
            if has_moved {
                buttons.push(control("Home", "try again", Action::Start));
            }
        }
        GamePhase::Won | GamePhase::ProvedUnwinnable => {
            buttons.push(next_level_button());
            if state.fix().is_some() {
                buttons.push(control("space", "watch the fix", Action::Play));
            }
            if has_moved {
                buttons.push(control("Home", "play again", Action::Start));
            }
        }
    }
    if has_moved {
        buttons.push(control("u", "undo", Action::Undo));
    }
    buttons
}

/// The buttons of a solved level in which the player had to fix an agent.
pub(crate) fn after_fix() -> Vec<GameButton> {
    vec![next_level_button(), control("space", "watch it", Action::Play), control("←", "change it", Action::Start)]
}

/// The button that has ended the game, with its index among the buttons of its stop.
pub(crate) fn final_move_button(state: &GameState) -> Option<(usize, GameButton)> {
    if !matches!(state.phase(), GamePhase::Won | GamePhase::Lost) {
        return None;
    }
    let (before, game_move) = state.last_move()?;
    let index = before.legal_moves().iter().position(|offered| *offered == game_move)?;
    Some((index, move_button(before, game_move)))
}

fn next_level_button() -> GameButton {
    control("→", "next", Action::PageForward)
}

fn control(key: &str, label: &str, action: Action) -> GameButton {
    GameButton { key: key.to_owned(), label: label.to_owned(), is_move: false, action }
}

fn move_button(game: &Game, game_move: Move) -> GameButton {
    let key = digit_of(game_move).map_or_else(|| "Enter".to_owned(), |digit| digit.to_string());
    GameButton { key, label: move_label(game, game_move), is_move: true, action: action_of(game_move) }
}

pub(super) fn action_of(game_move: Move) -> Action {
    // A move without a digit is made with Enter, whose action is `Open`.
    digit_of(game_move).map_or(Action::Open, |digit| Action::Nth(digit - 1))
}

/// A move has the same digit at every stop and in every level. `None` for `Proceed`, whose key is Enter.
const fn digit_of(game_move: Move) -> Option<usize> {
    Some(match game_move {
        Move::Proceed => return None,
        Move::Trick(Trick::Lose) => 1,
        Move::Trick(Trick::Hold) => 2,
        // The player can hold two messages, in hands 0 and 1.
        Move::Release(hand) => 3 + hand,
        Move::Trick(Trick::Copy) => 5,
        Move::Trick(Trick::Crash) => 6,
        Move::Trick(Trick::SecondWorker) => 7,
        Move::Trick(Trick::Reword) => 8,
        Move::Trick(Trick::SecondOperation) => 9,
        // Circumstances are chosen before the run starts. No `Trick` is offered then, so they can reuse the tricks'
        // digits.
        Move::ToggleCircumstance(index) => 1 + index,
    })
}

fn move_label(game: &Game, game_move: Move) -> String {
    let trace = game.trace();
    match game_move {
        Move::Proceed => match game.stop_reason() {
            StopReason::Opening => "start",
            StopReason::MessageInFlight(_) => "deliver",
            // The model is about to write its retry, which the player could make it reword.
            StopReason::BeforeSecondCall(_) => "same words",
            StopReason::BetweenMessages | StopReason::Idle | StopReason::End => "let time pass",
        }
        .to_owned(),
        Move::Trick(trick) => trick_label(game, trick),
        Move::Release(hand) => {
            format!("release {}", game.message_in_hand(hand).map_or_default(|held| message_name(trace, held)))
        }
        Move::ToggleCircumstance(index) => {
            let mark = if game.has_played(game_move) { "x" } else { " " };
            format!("[{mark}] {}", circumstance_clause(game, index))
        }
    }
}

/// A circumstance that the player can turn on, such as "the agent restarts".
pub(super) fn circumstance_clause(game: &Game, index: usize) -> &'static str {
    let kind = game.level().rules().offered_circumstances[index].kind();
    let [_long, short] = kind.long_and_short_clause(&game.trace().scenario().task);
    short
}

pub(super) fn trick_label(game: &Game, trick: Trick) -> String {
    match trick {
        Trick::Lose => "lose",
        Trick::Hold => "hold",
        Trick::Copy => "copy",
        Trick::Crash => "crash",
        // The new agent gets the next number on the stage: "start agent 2" if the challenge begins with one agent.
        Trick::SecondWorker => return format!("start agent {}", game.level().initial_run().agent_ids().count() + 1),
        Trick::Reword => "new words",
        Trick::SecondOperation => "second operation",
    }
    .to_owned()
}
