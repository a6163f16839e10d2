//! Opens the three kinds of page: the lesson, a prepared answer, and a quiz from the menu.
//!
//! A *prepared answer* is an advanced chapter that the speaker opens if the audience asks its question.
//!
//! A *place* is an open screen. Places form a stack, and `place_at(0)` is the screen on which the program started.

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
        self.show_page();
    }

    /// Whether the program started with the lesson.
    pub(in crate::app) fn is_talk(&self) -> bool {
        self.place_at(0).view() == View::Page
    }

    /// Until it has begun, the lesson takes on the task of the user's scenario: after opening a file about emails, it
    /// talks about emails. A recorded run (`seen`) leaves the lesson as it is.
    pub(in crate::app) fn adapt_lesson(&mut self) {
        if !self.talk.lesson.begun && self.grid().seen.is_none() {
            let task = self.place_at(0).grid.base.task.clone();
            self.talk.lesson.adopt_task(&task);
        }
    }

    fn begin_lesson(&mut self) {
        self.adapt_lesson();
        self.talk.lesson.begun = true;
    }

    fn push_page(&mut self, origin: Origin) {
        self.push(Place::new(View::Page, self.grid().clone(), self.at()).opened_by(origin));
        self.begin_lesson();
        self.show_page();
    }

    /// Closes the lowest place with such an origin, and every place above it.
    fn close_pages(&mut self, is_closed: fn(&Origin) -> bool) {
        self.unwind_to(self.depth_below(is_closed));
    }

    pub(in crate::app) fn close_quiz(&mut self) {
        self.close_pages(|origin| matches!(origin, Origin::Quiz { .. }));
    }

    /// Returns to the page that was left, or opens the lesson.
    pub(in crate::app) fn return_to_lesson(&mut self) {
        let follows_quiz = self.is_on_workshop_quiz();
        self.close_quiz();
        match self.depth_of(View::Page) {
            Some(depth) if depth == self.depth() && !follows_quiz => self.show_page(),
            Some(depth) => self.unwind_to(depth),
            None => self.push_page(Origin::Ordinary),
        }
        if follows_quiz && self.is_on_opening_page() {
            self.play_page();
        }
    }

    /// Jumps to a chapter of the lesson. A prepared answer opens over the current place instead.
    pub(in crate::app) fn open_chapter(&mut self, chapter: usize) {
        self.modal = None;
        self.close_pages(|origin| matches!(origin, Origin::Quiz { .. } | Origin::Answer { .. }));
        if self.talk.lesson.advanced_chapters().contains(&chapter) {
            self.push_page(Origin::Answer { page: self.talk.lesson.index() });
        } else {
            self.return_to_lesson();
        }
        self.talk.lesson.open_chapter(chapter);
        self.show_page();
    }

    /// Closes a prepared answer if this action has turned the page out of it.
    pub(super) fn close_finished_answer(&mut self, action: Action) {
        if self.talk.lesson.is_advanced() || !matches!(self.place.origin, Origin::Answer { .. }) {
            return;
        }
        let page = self.talk.lesson.index();
        // Paging out of an answer puts the lesson on its summary page. That only means "done", so the speaker returns
        // to the screen from which they opened the answer. Any other page is the target of a jump, as by Home.
        let has_jumped = !self.talk.lesson.is_on_summary_page();
        self.pop();

        if has_jumped {
            self.return_to_lesson();
            self.talk.lesson.open_page(page);
            self.show_page();
        } else if matches!(action, Action::Summary | Action::End) && self.picture() != View::Summary {
            self.open_summary(Origin::Ordinary);
        }
    }

    pub(in crate::app) fn open_quiz(&mut self) {
        self.close_quiz();
        self.push_quiz(LessonState::quiz_of_talk(quiz_about(&self.own_task())));
    }

    pub(in crate::app) fn push_quiz(&mut self, quiz: LessonState) {
        let lesson = Box::new(std::mem::replace(&mut self.talk.lesson, quiz));
        self.push_page(Origin::Quiz { lesson });
    }

    /// The lesson whose place a quiz from the menu has taken.
    fn suspended_lesson(&self) -> Option<&LessonState> {
        self.places().find_map(|place| if let Origin::Quiz { lesson } = &place.origin { Some(&**lesson) } else { None })
    }

    /// The lesson whose chapters the menu lists, even during a quiz.
    pub(crate) fn main_lesson(&self) -> &LessonState {
        self.suspended_lesson().unwrap_or(&self.talk.lesson)
    }

    pub(crate) fn is_in_menu_quiz(&self) -> bool {
        self.suspended_lesson().is_some()
    }

    /// The task for the quiz and the challenges: that of the lesson's first page or, until the lesson has begun, that
    /// of the user's own scenario.
    pub(in crate::app) fn own_task(&self) -> Task {
        let lesson = self.main_lesson();
        let own = &self.place_at(0).grid;
        let task =
            if lesson.begun || own.seen.is_some() { &lesson.lesson.beats[0].scenario.task } else { &own.base.task };
        // The built-in lesson only gives the default task another ID.
        if *task == Talk::built_in().lesson.beats[0].scenario.task { Task::default() } else { task.clone() }
    }
}
