//! Lets the speaker type how many people raised a hand for each option, instead of pressing a key once per hand.
//!
//! For example, `120 Enter 45 Enter 8 Enter` counts three options. Each digit takes effect at once, so a page turn
//! loses nothing.

use crossterm::event::{KeyCode, KeyEvent};

use super::LessonState;
use super::poll::HANDS_MAX;
use crate::keys;

/// The count that is being typed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct TypedCount {
    /// The index of the page on which typing began. On any other page, keys have their usual meaning.
    page: usize,
    option: usize,
    /// Whether a key has changed this count. If so, a digit is appended. Otherwise it replaces the old count.
    is_edited: bool,
}

impl LessonState {
    pub(crate) fn start_typing_counts(&mut self) {
        // Typing counts switches the lesson from a single user's answers to the votes of a room.
        self.room = true;
        self.start_typing_option(0);
    }

    /// The index of the option whose count is being typed.
    pub(crate) fn option_being_counted(&self) -> Option<usize> {
        self.typed_count.filter(|typed| typed.page == self.page_index).map(|typed| typed.option)
    }

    /// Applies a key to the count that is being typed, and returns whether it used the key. An unused key ends the
    /// typing, and keeps its usual meaning.
    ///
    /// | Key | Effect on a count of 12 |
    /// |---|---|
    /// | `5` | It becomes 125 if it has just been edited, and otherwise 5. |
    /// | Backspace | It becomes 1. |
    /// | Enter, `↓` or space | Typing moves to the next option, or ends after the last option. |
    /// | `↑` | Typing moves to the previous option, if there is one. |
    /// | Esc | Typing ends, and the count stays. |
    pub(crate) fn type_into_hand_count(&mut self, key: &KeyEvent) -> bool {
        // Taking the state ends the typing, unless a branch below stores it again.
        let Some(typed) = self.typed_count.take().filter(|typed| typed.page == self.page_index) else { return false };
        let Some(poll) = self.question_page_poll_mut() else { return false };
        let hands = poll.hands_mut(typed.option);
        let edited = Some(TypedCount { is_edited: true, ..typed });

        if let Some(digit) = keys::digit(key).and_then(|digit| digit.to_digit(10)) {
            let typed_so_far = if typed.is_edited { u32::from(*hands) } else { 0 };
            // A digit that would exceed the maximum is ignored.
            if let Ok(count @ ..=HANDS_MAX) = u16::try_from(typed_so_far * 10 + digit) {
                *hands = count;
            }
            self.typed_count = edited;
            return true;
        }
        match key.code {
            KeyCode::Backspace => {
                *hands /= 10;
                self.typed_count = edited;
            }
            KeyCode::Enter | KeyCode::Down | KeyCode::Char(' ') => self.start_typing_option(typed.option + 1),
            KeyCode::Up => self.start_typing_option(typed.option.saturating_sub(1)),
            KeyCode::Esc => {}
            _ => return false,
        }
        true
    }

    /// Selects an option, and starts typing its count. Does nothing if there is no such option.
    fn start_typing_option(&mut self, option: usize) {
        if let Some(poll) = self.question_page_poll_mut().filter(|poll| option < poll.option_count()) {
            poll.choice = Some(option);
            self.typed_count = Some(TypedCount { page: self.page_index, option, is_edited: false });
        }
    }
}
