//! Actions on the [Advice screen](super::state). The user picks each answer from a list, and can also type a retention.

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};
use ratatui::layout::Size;

use super::state::{AdviceState, Page};
use super::view;
use crate::keys::{Action, Context, Direction};
use crate::screens::reply::{SaveRequest, ScreenReply};

pub(crate) fn key_context(state: &AdviceState) -> Context {
    if state.typed_retention().is_some() { Context::Typing } else { Context::Advice }
}

/// Edits the retention that is being typed. Returns `false` for a key that has its usual action, such as Enter.
pub(crate) fn type_key(state: &mut AdviceState, key: &KeyEvent) -> bool {
    if state.typed_retention().is_none() || key.modifiers.contains(KeyModifiers::CONTROL) {
        return false;
    }
    match key.code {
        KeyCode::Enter => return false,
        KeyCode::Esc => state.cancel_typing(),
        KeyCode::Backspace => state.delete_character(),
        KeyCode::Char(character) if character.is_ascii_alphanumeric() => state.type_character(character),
        // No other key may leave the screen while the field is open.
        _ => {}
    }
    true
}

pub(crate) fn act(state: &mut AdviceState, action: Action, window_size: Option<Size>, is_seat: bool) -> ScreenReply {
    if state.is_choosing_service() && act_on_services(state, action) {
        return ScreenReply::Handled;
    }

    let shows_questions = state.page() == Page::Questions;
    match action {
        Action::Open if state.typed_retention().is_some() => state.apply_typed(),
        Action::Open => advance(state, window_size),
        Action::Tab(_) => state.start_typing(),
        Action::Move(Direction::Left | Direction::Up) if !shows_questions => go_back(state, window_size),
        Action::Move(Direction::Right | Direction::Down) if !shows_questions => advance(state, window_size),
        Action::Move(direction @ (Direction::Left | Direction::Right)) => state.cycle_answer(direction.way()),
        Action::Value { row, index } if shows_questions && row == state.cursor => state.choose_answer(index),
        // On a phone, stepping through the services would take a dozen taps.
        Action::Contract(_) if is_seat => state.show_services(),
        Action::Contract(way) => state.cycle_contract(way),
        // The first press of `=` shows the advice, and the second previews its fix.
        Action::Check if shows_questions => state.show_advice(),
        Action::Check => state.start_preview(),
        Action::Save => {
            // The advice is computed in the background. If it is not ready, the app saves it later.
            state.request_save();
            let can_save_now = state.take_save();
            if can_save_now {
                return ScreenReply::Save(SaveRequest::Advice);
            }
        }
        Action::Play => return ScreenReply::PlayRun(state.leave_for_example_run()),
        _ => {
            if !action.move_selection(&mut state.cursor, state.questions.len()) {
                return ScreenReply::Ignored;
            }
            state.show_questions();
        }
    }
    ScreenReply::Handled
}

/// Returns `false` for an action that has its usual meaning in the list of services too.
fn act_on_services(state: &mut AdviceState, action: Action) -> bool {
    let direction = match action {
        Action::Contract(way) => way,
        Action::Move(direction) => direction.way(),
        Action::Nth(index) => {
            state.choose_contract(index);
            return true;
        }
        Action::Open => {
            state.show_questions();
            return true;
        }
        _ => return false,
    };
    state.cycle_contract(direction);
    state.show_services();
    true
}

/// Shows the rest of the details or the recipe if they do not fit, and otherwise the next question or page.
fn advance(state: &mut AdviceState, window_size: Option<Size>) {
    let Some(window_size) = window_size else { return state.advance() };
    if let Some(sentence_index) = view::first_sentence_of_next_screenful(state, window_size) {
        state.show_details_from(sentence_index);
    } else if view::has_more_of_recipe(state, window_size) {
        state.show_next_screenful_of_recipe();
    } else {
        state.advance();
    }
}

/// Goes back from the screenful that is shown. If the window has grown, the recipe may have fewer of them than before.
pub(crate) fn go_back(state: &mut AdviceState, window_size: Option<Size>) {
    if state.page() == Page::Recipe {
        let last = window_size.map_or(0, |size| view::last_screenful_of_recipe(state, size));
        state.limit_recipe_screenful(last);
    }
    state.go_back();
}
