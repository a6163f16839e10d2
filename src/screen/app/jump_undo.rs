//! Lets Esc undo a jump between the pages of a lesson.
//!
//! A speaker who presses `End` by accident on page 5 lands on the summary. So the app keeps a copy of the lesson on
//! page 5 in `talk.lesson_before_jump`, until the next command.

use super::command::Command;
use super::{App, PlaceOrigin};
use crate::keys::Action;
use crate::lesson::state::LessonState;

pub(super) struct PositionBeforeJump {
    lesson: LessonState,
    /// A *prepared answer* is an advanced chapter that the speaker opens for a question from the audience. If one is
    /// open, this is the page from which it was opened.
    return_page: Option<usize>,
}

impl App {
    /// Called before a command runs. Returns `None` if the command cannot jump.
    pub(super) fn position_before_jump(&self, command: Command) -> Option<PositionBeforeJump> {
        if !matches!(command, Command::Perform(Action::End | Action::FirstPage | Action::Chapter(_))) {
            return None;
        }
        let return_page =
            if let PlaceOrigin::PreparedAnswer { return_page } = self.place.origin { Some(return_page) } else { None };
        Some(PositionBeforeJump { lesson: self.lesson_on_screen()?.clone(), return_page })
    }

    /// Called after every command. Any earlier jump can no longer be undone.
    pub(super) fn remember_for_undo_if_page_changed(&mut self, start: Option<PositionBeforeJump>) {
        self.talk.lesson_before_jump = start.and_then(|start| self.lesson_for_jump_undo(start));
    }

    /// The lesson as Esc would restore it. `None` if there is nothing to undo.
    fn lesson_for_jump_undo(&self, start: PositionBeforeJump) -> Option<Box<LessonState>> {
        let now = self.lesson_on_screen()?;
        let mut before = start.lesson;

        // Suppose that the speaker opens a prepared answer from page 5, and then jumps to page 1. That jump has closed
        // the prepared answer, so Esc leads to page 5.
        let is_in_main_chapters = !now.is_advanced();
        if is_in_main_chapters && let Some(page) = start.return_page {
            before.open_page(page);
        }
        if now.page_index() == before.page_index() { None } else { Some(Box::new(before)) }
    }

    pub(super) fn undo_jump(&mut self) {
        if let Some(lesson) = self.talk.lesson_before_jump.take() {
            self.lesson_or_quiz = *lesson;
            self.load_page_at_end();
        }
    }
}
