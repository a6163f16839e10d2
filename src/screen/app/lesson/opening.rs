//! Opens the lesson, or returns to it.
//!
//! A *place* is an open screen. Places form a stack, and `place_at(0)` is the screen on which the program started.
//! The lesson's screen is `View::Page`, whichever page it shows.
//!
//! A page can play its run as an animation. A *fully played* page shows the last picture of that animation.

use crate::app::{App, Origin, Place, View};

impl App {
    /// Starts the program with the lesson.
    pub(crate) fn start_talk(&mut self) {
        self.start_at(View::Page);
        self.begin_lesson();
        self.show_page_fully_played();
    }

    pub(in crate::app) fn started_with_lesson(&self) -> bool {
        self.place_at(0).view() == View::Page
    }

    fn begin_lesson(&mut self) {
        // If the program was started with a scenario about e-mails, the lesson talks about e-mails instead of charges.
        self.adapt_lesson_to_startup_task();
        self.lesson_or_quiz.begun = true;
    }

    pub(super) fn open_lesson_screen(&mut self, origin: Origin) {
        let runs_of_current_screen = self.grid().clone();
        self.push(Place::new(View::Page, runs_of_current_screen, self.clock_time()).opened_by(origin));
        self.begin_lesson();
        self.show_page_fully_played();
    }

    /// Closes any quiz, and returns to the lesson's page. Opens the lesson if it is not open yet.
    pub(in crate::app) fn return_to_lesson(&mut self) {
        let was_on_workshop_quiz = self.is_on_workshop_quiz();
        self.close_quiz();

        // A workshop begins with a quiz, which covers the lesson's title page. The audience has yet to see that page's
        // run, so play it now. Any other page reappears as the host left it.
        if was_on_workshop_quiz {
            self.uncover_or_open_page();
            if self.is_on_title_page_with_run() {
                self.play_page();
            }
            return;
        }

        if self.is_on_lesson_page() { self.show_page_fully_played() } else { self.uncover_or_open_page() }
    }

    /// If other screens cover the lesson, this closes them, and the page reappears as the user left it.
    fn uncover_or_open_page(&mut self) {
        match self.depth_of(View::Page) {
            Some(depth) => self.close_screens_above(depth),
            None => self.open_lesson_screen(Origin::Ordinary),
        }
    }
}
