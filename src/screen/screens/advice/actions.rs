//! Actions on the Advice screen.

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};
use ratatui::layout::Size;

use super::state::{AdviceState, Page};
use super::view;
use crate::keys::{Action, Context, Direction};
use crate::screens::reply::{Reply, SaveRequest};

pub(crate) fn context(advising: &AdviceState) -> Context {
    if advising.typed().is_some() { Context::Typing } else { Context::Advice }
}

/// Edits the retention that is being typed. Returns `false` for a key that has its usual action, such as Enter.
pub(crate) fn type_key(advising: &mut AdviceState, key: &KeyEvent) -> bool {
    if advising.typed().is_none() || key.modifiers.contains(KeyModifiers::CONTROL) {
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
    let is_asking = advising.page() == Page::Questions;
    match action {
        Action::Open if advising.typed().is_some() => advising.apply_typed(),
        Action::Open => advance(advising, screen),
        Action::Tab(_) => advising.start_typing(),
        Action::Move(Direction::Left | Direction::Up) if !is_asking => advising.go_back(),
        Action::Move(_) if !is_asking => advance(advising, screen),
        Action::Move(direction @ (Direction::Left | Direction::Right)) => advising.cycle_answer(direction.way()),
        Action::Value { row, index } if is_asking && row == advising.cursor => advising.choose_answer(index),
        Action::Contract(way) => advising.cycle_contract(way),
        Action::Check if is_asking => advising.show_advice(),
        Action::Check => advising.apply_fix(),
        Action::Export => {
            advising.save();
            if advising.take_save() {
                return Reply::Save(SaveRequest::Advice);
            }
        }
        Action::Play => return Reply::Play(advising.open_run()),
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
    match screen.and_then(|screen| view::continuation(advising, screen)) {
        Some(sentence) => advising.continuations.push(sentence),
        None => advising.advance(),
    }
}
