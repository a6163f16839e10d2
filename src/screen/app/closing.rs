//! Predicts which screens a command would close, so that the app can ask before it discards edits or votes.
//!
//! A place's *depth* is its index in the stack. Suppose that the stack is:
//!
//! ```text
//! 2  a quiz's page (on screen)
//! 1  an edited run
//! 0  the lesson's page
//! ```
//!
//! `Action::Quiz` starts a new quiz, and first closes the old quiz. Depth 1 is then the highest that stays open.
//! `Action::Lesson` returns to depth 0, so it would also discard the edit.
//!
//! A *prepared answer* is an advanced chapter of the lesson, for a question from the audience. Like a quiz, it opens
//! as a place of its own.

use super::command::Command;
use super::{App, EscapeEffect, PlaceOrigin, PlaceView};
use crate::keys::Action;
use crate::keys::step::StepDirection;
use crate::screens::reply::NavigationTarget;

impl App {
    /// The depth of the highest place that stays open after the command. This closes nothing itself.
    pub(super) fn top_depth_after(&self, command: Command) -> usize {
        match command {
            // `Perform` comes from a key, and `OpenTarget` from a list such as the menu.
            Command::Perform(action) | Command::OpenTarget(NavigationTarget::Screen(action)) => {
                self.top_depth_after_action(action)
            }
            Command::OpenTarget(NavigationTarget::Chapter(chapter) | NavigationTarget::PreparedAnswer(chapter)) => {
                self.top_depth_after_opening_chapter(chapter)
            }
            Command::OpenTarget(NavigationTarget::AllPreparedAnswers) => {
                self.top_depth_after_opening_chapter(self.main_lesson().advanced_chapters().start)
            }
            // This stops at the nearest page, even a quiz's. `Action::Lesson` would close the quiz too.
            Command::ReturnToLesson => self.depth_of_nearest(PlaceView::LessonPage, self.top_depth()),
            _ => self.top_depth(),
        }
    }

    fn top_depth_after_action(&self, action: Action) -> usize {
        let top = self.top_depth();
        let top_without_quiz = self.depth_below(PlaceOrigin::is_quiz);
        match action {
            // Esc closes the top place, unless it has another job, such as stopping a search.
            Action::Close if matches!(self.escape_effect(), Some(EscapeEffect::Back(_))) => top.saturating_sub(1),

            // These return to the lesson.
            Action::Lesson => self.depth_of_nearest(PlaceView::LessonPage, top_without_quiz),
            Action::PageBack | Action::PageForward if self.active_view() == PlaceView::Summary => {
                self.depth_of_nearest(PlaceView::LessonPage, top_without_quiz)
            }
            Action::FirstPage | Action::Chapter(StepDirection::Back) if self.place.origin.is_prepared_answer() => {
                let top_without_answer = self.depth_below(PlaceOrigin::is_prepared_answer);
                self.depth_of_nearest(PlaceView::LessonPage, top_without_answer)
            }

            // Only one quiz can be open at a time: the menu's, or a workshop's quiz before or after the talk.
            Action::Quiz | Action::QuizBefore | Action::QuizAfter => top_without_quiz,
            // Going to the levels closes a workshop's quiz, which keeps its votes. Any other quiz would lose them.
            Action::Challenges if self.lesson_or_quiz.workshop_quiz.is_some() => {
                self.depth_of_nearest(PlaceView::Levels, top_without_quiz)
            }
            Action::Challenges => self.depth_of_nearest(PlaceView::Levels, top),
            _ => top,
        }
    }

    /// Opening a chapter first closes any open quiz or prepared answer. If the new chapter is itself a prepared
    /// answer, it opens over the remaining places. For any other chapter, the app returns to the lesson's page.
    fn top_depth_after_opening_chapter(&self, chapter: usize) -> usize {
        let depth = self.depth_without_quiz_or_prepared_answer();
        let is_prepared_answer = self.main_lesson().advanced_chapters().contains(&chapter);
        if is_prepared_answer { depth } else { self.depth_of_nearest(PlaceView::LessonPage, depth) }
    }

    pub(super) fn depth_without_quiz_or_prepared_answer(&self) -> usize {
        self.depth_below(|origin| origin.is_quiz() || origin.is_prepared_answer())
    }

    /// The depth just below the lowest place that must close, or the top depth if no place must. With a quiz opened
    /// over the lesson's page, `depth_below(PlaceOrigin::is_quiz)` is 0.
    pub(super) fn depth_below(&self, must_close: fn(&PlaceOrigin) -> bool) -> usize {
        // `places()` starts at the bottom, so a position is a depth.
        match self.places().position(|place| must_close(&place.origin)) {
            // A quiz or a prepared answer is opened over another place, so its depth is at least 1.
            Some(depth) => depth - 1,
            None => self.top_depth(),
        }
    }

    /// The depth of the nearest place with this view, searching down from `start`. If there is none, it is `start`.
    fn depth_of_nearest(&self, view: PlaceView, start: usize) -> usize {
        self.places().take(start + 1).rposition(|place| place.view() == view).unwrap_or(start)
    }
}
