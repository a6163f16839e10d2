//! Says which commands still work after a speaker has *locked* the lesson with Ctrl-L.
//!
//! The lock guards against stray presses. For example, `→` still turns the page, but a click does not open a run.

use crate::app::App;
use crate::app::command::Command;
use crate::keys::Action;

impl App {
    /// Whether all keys except the presentation keys are silently ignored. The lock does not apply in a modal list,
    /// such as the menu.
    pub fn is_locked(&self) -> bool {
        self.lesson_on_screen().is_some_and(|lesson| lesson.locked) && self.modal.is_none()
    }

    pub(super) fn works_while_locked(&self, command: Command) -> bool {
        match command {
            // Esc can still undo a jump to another page, such as a stray `End`. It can also close a *prepared answer*,
            // which is an advanced chapter that the speaker opened for a question from the audience.
            Command::Perform(Action::Close) => {
                let has_just_jumped = self.talk.lesson_before_jump.is_some();
                has_just_jumped || self.place.origin.is_prepared_answer()
            }
            // `InPopup` is an action within the help, the details or a list.
            Command::Perform(action) | Command::InPopup(action) => action.works_while_locked(),
            Command::RestartLesson | Command::OpenRun(_) => false,
            // These are either part of presenting, or too deliberate for a stray press, such as picking from a list.
            Command::AnyKey
            | Command::DismissNotice
            | Command::ReturnToLesson
            | Command::Seek(_)
            | Command::OpenTarget(_)
            | Command::DiscardWorkshop
            | Command::SaveResults => true,
        }
    }
}
