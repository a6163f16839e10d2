//! Opens the lesson, or returns to it.
//!
//! A *place* is an open screen. Places form a stack, and `place_at(0)` is the screen on which the program started.
//! The lesson's screen is `View::Page`, whichever page it shows.

use crate::app::{App, Origin, Place, View};

impl App {
    /// Starts the program with the lesson.
    pub(crate) fn start_talk(&mut self) {
        self.start_at(View::Page);
        self.begin_lesson();
        self.load_page_at_end();
    }

    pub(in crate::app) fn started_with_lesson(&self) -> bool {
        self.place_at(0).view() == View::Page
    }

    fn begin_lesson(&mut self) {
        self.adapt_lesson_to_task();
        self.lesson_or_quiz.begun = true;
    }

    pub(super) fn push_page(&mut self, origin: Origin) {
        self.push(Place::new(View::Page, self.grid().clone(), self.clock_time()).opened_by(origin));
        self.begin_lesson();
        self.load_page_at_end();
    }

    /// Closes any quiz, and returns to the lesson's page. Opens the lesson if it is not open yet.
    pub(in crate::app) fn return_to_lesson(&mut self) {
        if self.is_on_workshop_quiz() {
            return self.continue_after_workshop_quiz();
        }
        self.close_quiz();
        // A page that is on screen skips to its end. A covered page reappears as the user left it.
        if self.is_on_lesson_page() { self.load_page_at_end() } else { self.uncover_or_open_page() }
    }

    /// In a workshop, the audience takes a quiz before the lesson. That quiz has covered the title page until now, so
    /// the title page plays its run when the quiz closes. Any other page stays as the host left it.
    fn continue_after_workshop_quiz(&mut self) {
        self.close_quiz();
        self.uncover_or_open_page();
        if self.is_on_title_page_with_run() {
            self.play_page();
        }
    }

    fn uncover_or_open_page(&mut self) {
        match self.depth_of(View::Page) {
            Some(depth) => self.unwind_to(depth),
            None => self.push_page(Origin::Ordinary),
        }
    }
}
