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
            // A first press of Home is `FirstPage`, and a second is `RestartLesson`, which erases a quiz's answers.
            // Those may be irreplaceable: an audience that has heard the talk cannot retake the quiz that preceded it.
            Command::Perform(FirstPage) | Command::RestartLesson if self.is_on_unsaved_workshop_quiz() => {
                Some(key_bar_message("To start this quiz again, first save it with Ctrl-S."))
            }
            // A player in a seat who is watching a replay cannot click through to another run.
            Command::OpenRun(_) if self.is_watching_replay() => Some(key_bar_message("This run can only be played.")),
            _ => {
                // A command without an action, such as dismissing a message, is never refused here.
                let action = command.action()?;
                match self.refusal_reason(action) {
                    Some(reason) => Some(self.message_for_refusal(action, reason)),
                    None => self.refusal_of_digit(action),
                }
            }
        }
    }

    /// Puts the reason in place of either the run's caption or the key bar, the bottom line of the screen.
    fn message_for_refusal(&self, action: Action, reason: &'static str) -> StatusMessage {
        // A lesson page needs the caption's space for its own text, and a popup covers that space.
        let is_caption_taken = self.is_on_lesson_page() || self.has_popup();
        // A seat's limits do not depend on the run, and always appear in the key bar, as they do in a popup.
        let is_limit_of_seat = self.refusal_of_seat(action).is_some();
        if is_caption_taken || is_limit_of_seat { key_bar_message(reason) } else { caption_message(reason) }
    }

    /// A digit must name an item: `5`, which is `Nth(4)`, is refused if there are four strategies.
    fn refusal_of_digit(&self, action: Action) -> Option<StatusMessage> {
        let Nth(index) = action else { return None };
        let count = self.selectable_count();
        if count == 0 {
            return Some(key_bar_message(NOTHING_TO_SELECT));
        }
        (index >= count).then(|| StatusMessage::no_such_entry(index, count))
    }
}
