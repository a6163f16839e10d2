//! Actions on the Advice screen: a questionnaire about the user's client and service, followed by pages of advice.
//!
//! The user picks each answer from a list. Only the *retention*, how long the service keeps a key, can also be typed.

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};
use ratatui::layout::Size;

use super::state::{AdviceState, Page};
use super::view;
use crate::keys::{Action, Context, Direction};
use crate::screens::reply::{Reply, SaveRequest};

pub(crate) fn context(advising: &AdviceState) -> Context {
    if advising.typed_retention().is_some() { Context::Typing } else { Context::Advice }
}

/// Edits the retention that is being typed. Returns `false` for a key that has its usual action, such as Enter.
pub(crate) fn type_key(advising: &mut AdviceState, key: &KeyEvent) -> bool {
    if advising.typed_retention().is_none() || key.modifiers.contains(KeyModifiers::CONTROL) {
        return false;
    }
    match key.code {
        KeyCode::Enter => return false,
        KeyCode::Esc => advising.cancel_typing(),
        KeyCode::Backspace => advising.delete_character(),
        KeyCode::Char(character) if character.is_ascii_alphanumeric() => advising.type_character(character),
        // No other key may leave the screen while the field is open.
        _ => {}
    }
    true
}

pub(crate) fn act(advising: &mut AdviceState, action: Action, screen: Option<Size>) -> Reply {
    let shows_questions = advising.page() == Page::Questions;
    match action {
        Action::Open if advising.typed_retention().is_some() => advising.apply_typed(),
        Action::Open => advance(advising, screen),
        Action::Tab(_) => advising.start_typing(),
        Action::Move(Direction::Left | Direction::Up) if !shows_questions => advising.go_back(),
        Action::Move(Direction::Right | Direction::Down) if !shows_questions => advance(advising, screen),
        Action::Move(direction @ (Direction::Left | Direction::Right)) => advising.cycle_answer(direction.way()),
        Action::Value { row, index } if shows_questions && row == advising.cursor => advising.choose_answer(index),
        Action::Contract(way) => advising.cycle_contract(way),
        // The first press of `=` shows the advice, and the second applies its fix to the answers.
        Action::Check if shows_questions => advising.show_advice(),
        Action::Check => advising.apply_fix(),
        Action::Save => {
            // If the search is still running, the request stays pending, and the app saves once the advice is ready.
            advising.request_save();
            if advising.take_save() {
                return Reply::Save(SaveRequest::Advice);
            }
        }
        Action::Play => return Reply::PlayRun(advising.adopt_example_run()),
        _ => {
            if !action.move_selection(&mut advising.cursor, advising.questions.len()) {
                return Reply::Ignored;
            }
            advising.show_questions();
        }
    }
    Reply::Handled
}

/// Shows the rest of the details if they do not fit, and otherwise the next question or page.
fn advance(advising: &mut AdviceState, screen: Option<Size>) {
    match screen.and_then(|screen| view::first_sentence_of_next_screen(advising, screen)) {
        Some(sentence) => advising.details_screen_starts.push(sentence),
        None => advising.advance(),
    }
}
