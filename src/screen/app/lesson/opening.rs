//! Opens the three kinds of page: the lesson, a prepared answer, and a quiz from the menu.
//!
//! A *prepared answer* is an advanced chapter that the speaker opens if the audience asks its question.
//!
//! A *place* is an open screen. Places form a stack, and `place_at(0)` is the screen on which the program started.
//!
//! All three kinds show `App::lesson_or_quiz`. A quiz replaces the lesson in that field, and the lesson waits in the
//! `Origin` of the quiz's place until that place closes.

use retryscope_core::internal::lesson::quiz_about;
use retryscope_core::lesson::Talk;
use retryscope_core::model::Task;

use crate::app::{App, Origin, Place, View};
use crate::keys::Action;
use crate::lesson::state::LessonState;

impl App {
    /// Starts the program with the lesson.
    pub(crate) fn start_talk(&mut self) {
        self.start_at(View::Page);
        self.begin_lesson();
        self.show_finished_page();
    }

    pub(in crate::app) fn started_with_lesson(&self) -> bool {
        self.place_at(0).view() == View::Page
    }

    /// Until it has begun, the lesson takes on the task of the user's scenario: after opening a file about emails, it
    /// talks about emails. A recorded run leaves the lesson as it is.
    pub(in crate::app) fn adapt_lesson_to_task(&mut self) {
        if !self.lesson_or_quiz.begun && !self.has_observed_run() {
            let task = self.place_at(0).grid.base.task.clone();
            self.lesson_or_quiz.adopt_task(&task);
        }
    }

    fn begin_lesson(&mut self) {
        self.adapt_lesson_to_task();
        self.lesson_or_quiz.begun = true;
    }

    fn push_page(&mut self, origin: Origin) {
        self.push(Place::new(View::Page, self.grid().clone(), self.clock_time()).opened_by(origin));
        self.begin_lesson();
        self.show_finished_page();
    }

    /// Closes the quiz from the menu, if one is open, and every place above it.
    pub(in crate::app) fn close_quiz(&mut self) {
        self.unwind_to(self.depth_below(Origin::is_quiz));
    }

    /// Returns to the page that was left, or opens the lesson.
    pub(in crate::app) fn return_to_lesson(&mut self) {
        let was_on_workshop_quiz = self.is_on_workshop_quiz();
        self.close_quiz();
        match self.depth_of(View::Page) {
            // The page is already on top, so show it afresh, without its animation.
            Some(depth) if depth == self.depth() && !was_on_workshop_quiz => self.show_finished_page(),
            Some(depth) => self.unwind_to(depth),
            None => self.push_page(Origin::Ordinary),
        }

        // A workshop begins with its first quiz, so the title page plays after that.
        if was_on_workshop_quiz && self.is_on_title_page_with_run() {
            self.play_page();
        }
    }

    /// Jumps to a chapter of the lesson. A prepared answer opens over the current place instead.
    pub(in crate::app) fn open_chapter(&mut self, chapter: usize) {
        self.modal = None;
        self.unwind_to(self.depth_below(|origin| origin.is_quiz() || origin.is_prepared_answer()));
        if self.lesson_or_quiz.advanced_chapters().contains(&chapter) {
            self.push_page(Origin::PreparedAnswer { return_page: self.lesson_or_quiz.page_index() });
        } else {
            self.return_to_lesson();
        }
        self.lesson_or_quiz.open_chapter(chapter);
        self.show_finished_page();
    }

    /// Closes a prepared answer if this action has turned the page out of it.
    pub(super) fn close_prepared_answer_if_left(&mut self, action: Action) {
        if self.lesson_or_quiz.is_advanced() || !self.place.origin.is_prepared_answer() {
            return;
        }
        let page = self.lesson_or_quiz.page_index();
        // Paging out of an answer puts the lesson on its summary page. That only means "done", so the speaker returns
        // to the screen from which they opened the answer. Any other page is the target of a jump, as by Home.
        let has_jumped = !self.lesson_or_quiz.is_on_summary_or_last_page();
        self.pop();

        if has_jumped {
            self.return_to_lesson();
            self.lesson_or_quiz.open_page(page);
            self.show_finished_page();
        } else if matches!(action, Action::Summary | Action::End) && self.drawn_view() != View::Summary {
            self.open_summary(Origin::Ordinary);
        }
    }

    pub(in crate::app) fn open_quiz(&mut self) {
        self.close_quiz();
        self.push_quiz(LessonState::quiz_of_talk(quiz_about(&self.task_for_exercises())));
    }

    pub(in crate::app) fn push_quiz(&mut self, quiz: LessonState) {
        let suspended_lesson = Box::new(std::mem::replace(&mut self.lesson_or_quiz, quiz));
        self.push_page(Origin::Quiz { suspended_lesson });
    }

    /// The lesson that a quiz from the menu has replaced.
    fn suspended_lesson(&self) -> Option<&LessonState> {
        self.places().find_map(|place| match &place.origin {
            Origin::Quiz { suspended_lesson } => Some(&**suspended_lesson),
            _ => None,
        })
    }

    /// The lesson itself, even while a quiz from the menu is open.
    pub(crate) fn main_lesson(&self) -> &LessonState {
        self.suspended_lesson().unwrap_or(&self.lesson_or_quiz)
    }

    pub(crate) fn is_in_menu_quiz(&self) -> bool {
        self.suspended_lesson().is_some()
    }

    /// The task for the quiz and the challenges: that of the lesson's first page or, until the lesson has begun, that
    /// of the user's own scenario.
    pub(in crate::app) fn task_for_exercises(&self) -> Task {
        let lesson = self.main_lesson();
        let first_grid = &self.place_at(0).grid;
        let started_with_recording = first_grid.seen.is_some();
        let task = if lesson.begun || started_with_recording {
            &lesson.lesson.beats[0].scenario.task
        } else {
            &first_grid.base.task
        };

        // Any task but the default rewrites the exercises. The built-in lesson's task must not: only its ID differs.
        if *task == Talk::built_in().lesson.beats[0].scenario.task { Task::default() } else { task.clone() }
    }
}
