//! Says why a key does nothing at the moment.
//!
//! A speaker presses `→` on the last page. The key is bound to `PageForward`, but the app *refuses* that action, and
//! shows "This is the last page."
//!
//! [`App::refusal_reason`] has the rules for an action. The key bar, the help and the menu ask it which actions are
//! available. This file adds the checks that only a real key press or click needs, and places the message on screen.

mod action;
mod lesson_page;
mod observed_run;
mod other_screens;
mod spoilers;

use super::App;
use super::command::Command;
use super::message::{caption_message, key_bar_message};
use crate::frame::input::StatusMessage;
use crate::keys::Action::{self, FirstPage, Nth};

const NOTHING_TO_SELECT: &str = "There is nothing to select here.";

impl App {
    /// The message to show instead of running a command, or `None` if it may run. A *command* is what a key or a click
    /// means right now. Most commands just perform an action.
    pub(super) fn refusal_of_command(&self, command: Command) -> Option<StatusMessage> {
        match command {
            // The action stays inside a popup, such as the help, so the rules of the covered screen do not apply.
            // A seat's limits still do. For example, a player in a seat may not save a file.
            Command::InPopup(action) => self.refusal_of_seat(action).map(key_bar_message),
            Command::RestartLesson | Command::Perform(FirstPage) if self.is_on_unsaved_workshop_quiz() => {
                // Pressing Home twice restarts a quiz, which erases its answers. They must be saved first, because the
                // audience cannot retake the first quiz once it has seen the lesson.
                Some(key_bar_message("To start this quiz again, first save it with Ctrl-S."))
            }
            // A player in a seat who is watching a replay cannot click through to another run.
            Command::OpenRun(_) if self.is_watching_replay() => Some(key_bar_message("This run can only be played.")),
            _ => {
                let action = command.action()?;
                match self.refusal_reason(action) {
                    Some(reason) => Some(self.message_for_refusal(action, reason)),
                    None => self.refusal_of_digit(action),
                }
            }
        }
    }

    /// The reason usually replaces the run's caption. In three cases, it goes in the key bar instead.
    fn message_for_refusal(&self, action: Action, reason: &'static str) -> StatusMessage {
        let is_forbidden_in_seat = self.refusal_of_seat(action).is_some();
        if self.is_on_lesson_page() || self.has_popup() || is_forbidden_in_seat {
            key_bar_message(reason)
        } else {
            caption_message(reason)
        }
    }

    /// A digit must name an item: `5` is refused if there are four strategies.
    fn refusal_of_digit(&self, action: Action) -> Option<StatusMessage> {
        let Nth(index) = action else { return None };
        let count = self.selectable_count();
        if count == 0 {
            return Some(key_bar_message(NOTHING_TO_SELECT));
        }
        (index >= count).then(|| StatusMessage::no_such_entry(index, count))
    }
}
