//! Opens the lesson, or returns to it.
//!
//! The lesson has one place for all its pages. `place_at(0)` is the screen on which the program started.

use crate::app::{App, Place, PlaceOrigin, PlaceView};

impl App {
    /// Starts the program with the lesson.
    pub(crate) fn start_talk(&mut self) {
        self.reset_stack_to(PlaceView::LessonPage);
        self.begin_lesson();
        self.load_page_at_end();
    }

    pub(in crate::app) fn started_with_lesson(&self) -> bool {
        self.place_at(0).view() == PlaceView::LessonPage
    }

    fn begin_lesson(&mut self) {
        // If the program was started with a scenario about e-mails, the lesson talks about e-mails instead of charges.
        self.adapt_lesson_to_startup_task();
        self.lesson_or_quiz.begun = true;
    }

    pub(super) fn open_lesson_screen(&mut self, origin: PlaceOrigin) {
        let runs_of_current_screen = self.grid().clone();
        self.push_place(Place::new(PlaceView::LessonPage, runs_of_current_screen, self.clock_time()).opened_by(origin));
        self.begin_lesson();
        self.load_page_at_end();
    }

    /// Closes any quiz, and returns to the lesson's page. Opens the lesson if it is not open yet.
    pub(in crate::app) fn return_to_lesson(&mut self) {
        let was_on_workshop_quiz = self.is_on_workshop_quiz();
        self.close_quiz();

        // A workshop begins with a quiz, which is drawn over the lesson's title page. The audience has yet to see that
        // page's run, so play it now. Any other page reappears as the host left it.
        if was_on_workshop_quiz {
            self.uncover_or_open_page();
            if self.is_on_title_page_with_run() {
                self.play_page();
            }
            return;
        }

        if self.is_on_lesson_page() { self.load_page_at_end() } else { self.uncover_or_open_page() }
    }

    /// If other screens cover the lesson, this closes them, and the page reappears as the user left it.
    fn uncover_or_open_page(&mut self) {
        match self.depth_of(PlaceView::LessonPage) {
            Some(depth) => self.close_screens_above(depth),
            None => self.open_lesson_screen(PlaceOrigin::Ordinary),
        }
    }
}
