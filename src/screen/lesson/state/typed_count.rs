//! Typing the number of hands for each option, in a room that is too large for one press for each hand.
//!
//! For example, `120 Enter 45 Enter 8 Enter` counts three options. Each digit takes effect at once, so a page turn
//! loses nothing.

use crossterm::event::{KeyCode, KeyEvent};

use super::LessonState;
use super::poll::HANDS_MAX;
use crate::keys;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct TypedCount {
    page: usize,
    option: usize,
    /// Until a key changes the option's count, a digit replaces it.
    is_edited: bool,
}

impl LessonState {
    pub(crate) fn start_typing_counts(&mut self) {
        self.room = true;
        self.type_count_of(0);
    }

    /// The index of the option whose count is being typed.
    pub(crate) fn typed_option(&self) -> Option<usize> {
        self.typed_count.filter(|typed| typed.page == self.open).map(|typed| typed.option)
    }

    /// Returns whether the key belongs to a count. Any other key ends the typing, and keeps its usual meaning.
    pub(crate) fn type_count(&mut self, key: &KeyEvent) -> bool {
        let Some(typed) = self.typed_count.take().filter(|typed| typed.page == self.open) else { return false };
        let Some(poll) = self.open_poll() else { return false };
        let hands = &mut poll.hands[typed.option][poll.count];
        let edited = Some(TypedCount { is_edited: true, ..typed });

        if let Some(digit) = keys::digit(key).and_then(|digit| digit.to_digit(10)) {
            let tens = if typed.is_edited { u32::from(*hands) } else { 0 };
            *hands = u16::try_from(tens * 10 + digit).ok().filter(|count| *count <= HANDS_MAX).unwrap_or(*hands);
            self.typed_count = edited;
            return true;
        }
        match key.code {
            KeyCode::Backspace => {
                *hands /= 10;
                self.typed_count = edited;
            }
            KeyCode::Enter | KeyCode::Down | KeyCode::Char(' ') => self.type_count_of(typed.option + 1),
            KeyCode::Up => self.type_count_of(typed.option.saturating_sub(1)),
            KeyCode::Esc => {}
            _ => return false,
        }
        true
    }

    /// Does nothing beyond the last option.
    fn type_count_of(&mut self, option: usize) {
        if let Some(poll) = self.open_poll().filter(|poll| option < poll.hands.len()) {
            poll.choice = Some(option);
            self.typed_count = Some(TypedCount { page: self.open, option, is_edited: false });
        }
    }
}
