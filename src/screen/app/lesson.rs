//! The lesson within the app. This file says which kind of page is open, and the modules below act on that page.
//!
//! A quiz has the same type as the lesson, and can open over the lesson. The field `lesson_or_quiz` then holds the
//! quiz, so a "lesson page" can also be a page of a quiz.
//!
//! | Modules | Job |
//! |---|---|
//! | `opening`, `chapters`, `quiz`, `task` | Open the lesson, a chapter or a quiz, and choose the example task |
//! | `key_meaning`, `actions`, `summary` | Interpret a key, and apply it to the page or to its table of runs |
//! | `loading`, `playback`, `autoplay` | Load, play and turn pages |
//! | `progress`, `talk` | Say how far the page has played, and whether a talk is under way |
//! | `room`, `notes` | Update the phones and the presenter's notes |
//! | `saving`, `quit_warning` | Save a quiz's results, and warn before quitting |

mod actions;
mod autoplay;
mod chapters;
mod key_meaning;
mod loading;
mod notes;
mod opening;
mod playback;
mod progress;
mod quit_warning;
mod quiz;
mod room;
mod saving;
mod summary;
mod talk;
mod task;

pub(super) use progress::Progress;
use retryscope_core::lesson::Slide;

use super::{App, PlaceView};
use crate::lesson::state::LessonState;

impl App {
    /// Whether the screen that was opened last is a page of the lesson or of a quiz. The help or the menu may cover it.
    pub(super) fn is_on_lesson_page(&self) -> bool {
        self.place.view() == PlaceView::LessonPage
    }

    /// The lesson or the quiz whose page is the open screen.
    pub(super) fn lesson_on_screen(&self) -> Option<&LessonState> {
        self.is_on_lesson_page().then_some(&self.lesson_or_quiz)
    }

    /// The released name of `lesson_on_screen`.
    pub fn lesson(&self) -> Option<&LessonState> {
        self.lesson_on_screen()
    }

    /// The released getter of `lesson_or_quiz`.
    pub const fn lesson_state(&self) -> &LessonState {
        &self.lesson_or_quiz
    }

    /// Whether an audience answers the questions, by hand or by phone, instead of a single user.
    pub(super) const fn has_voting_audience(&self) -> bool {
        self.lesson_or_quiz.has_voting_audience()
    }

    /// Whether the page is a question, and an audience or the user of a quiz is about to answer it.
    pub(super) fn awaits_votes_or_quiz_answer(&self) -> bool {
        self.lesson_on_screen().is_some_and(|lesson| {
            let is_taking_quiz = lesson.is_quiz_hiding_answers();
            lesson.has_open_question() && (self.has_voting_audience() || is_taking_quiz)
        })
    }

    /// Whether the page has a run that can play. A *slide*, such as a checklist, takes the place of the run. A
    /// comparison on a page is a still picture.
    pub(super) fn can_page_play(&self) -> bool {
        self.slide().is_none() && !self.is_on_text_only_page() && !self.shows_comparison()
    }

    pub(super) fn is_on_title_page_with_run(&self) -> bool {
        self.lesson_on_screen().is_some_and(LessonState::is_title_page) && self.shows_run_screen()
    }

    /// The slide that covers the run screen, if the lesson is on one.
    pub fn slide(&self) -> Option<&Slide> {
        self.lesson_on_screen()?.staging().slide.as_ref()
    }

    /// Whether the page has only text: a question without a picture, or the results of a quiz.
    pub(super) fn is_on_text_only_page(&self) -> bool {
        self.lesson_on_screen().is_some_and(|lesson| lesson.is_on_text_only_page(self.medium))
    }

    pub(super) fn is_on_recipe(&self) -> bool {
        self.lesson_on_screen().is_some_and(LessonState::is_on_recipe)
    }

    /// Whether `PgDn` and `PgUp` return to the lesson. They do so on a screen that the user opened by pressing Esc on a
    /// page, because that may have been an accident.
    pub fn page_keys_resume(&self) -> bool {
        self.place.origin.is_escape_from_page()
    }
}
