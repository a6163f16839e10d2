//! Opens the lesson, or returns to it.
//!
//! The lesson takes one place on the stack of open screens, whichever page it is on. A quiz that opens over the lesson
//! takes another place, whose view is also `LessonPage`.

use crate::app::{App, Place, PlaceOrigin, PlaceView};

impl App {
    /// Starts the program with the lesson.
    pub(crate) fn start_talk(&mut self) {
        self.reset_stack_to(PlaceView::LessonPage);
        self.begin_lesson();
        self.load_page_at_end();
    }

    pub(in crate::app) fn started_with_lesson(&self) -> bool {
        let startup_place = self.place_at(0);
        startup_place.view() == PlaceView::LessonPage
    }

    fn begin_lesson(&mut self) {
        // If the program was started with a scenario about e-mails, the lesson talks about e-mails instead of charges.
        self.adapt_lesson_to_startup_task();
        self.lesson_or_quiz.begun = true;
    }

    /// Opens the lesson's current page over the screen that the user is on.
    pub(super) fn open_lesson_screen(&mut self, origin: PlaceOrigin) {
        // A place needs a grid from the start. Showing the page then replaces that grid with the page's own runs.
        let placeholder_grid = self.grid().clone();
        self.push_place(Place::new(PlaceView::LessonPage, placeholder_grid, self.clock_time()).opened_by(origin));
        self.begin_lesson();
        self.load_page_at_end();
    }

    /// Closes any quiz, and returns to the lesson's page. Opens the lesson if it is not open yet.
    pub(in crate::app) fn return_to_lesson(&mut self) {
        let was_on_workshop_quiz = self.is_on_workshop_quiz();
        // Close the quiz first, or the search below would find the quiz's place instead of the lesson's.
        self.close_quiz();

        match self.depth_of(PlaceView::LessonPage) {
            None => self.open_lesson_screen(PlaceOrigin::Ordinary),
            // Other screens cover the page. Closing them shows it as the user left it.
            Some(depth) if depth < self.top_depth() => self.close_screens_above(depth),
            // Closing a workshop's quiz has already uncovered the page, which stays as the host left it.
            Some(_) if was_on_workshop_quiz => {}
            // The page is already on top, so reset it to the end of its animation.
            Some(_) => self.load_page_at_end(),
        }

        // A workshop begins with a quiz, so the audience has not seen the title page's run yet. Play that run now.
        if was_on_workshop_quiz && self.is_on_title_page_with_run() {
            self.play_page();
        }
    }
}
