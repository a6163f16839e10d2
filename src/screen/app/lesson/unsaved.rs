//! Saving the results of a quiz, and the warning about answers that quitting would lose.
//!
//! Setting `App::save` only requests a save. The runtime writes the file, and reports back to `record_quiz_save`.

use crate::app::App;
use crate::app::command::Command;
use crate::frame::input::StatusMessage;
use crate::keys::Action;
use crate::lesson::state::{LessonState, PageKind};
use crate::lesson::workshop::WorkshopQuiz;
use crate::screens::reply::SaveRequest;

const SAVED: &str = "The results are saved. Press q again to quit.";
const CLOSES_ROOM: &str = "Press q again to quit and close the room.";

impl App {
    /// Keeps the outcome for the results page. An empty confirmation means that there is no file to save to.
    pub(crate) fn record_quiz_save(&mut self, outcome: Result<String, String>) {
        if outcome.as_ref().is_ok_and(String::is_empty) {
            return;
        }
        if outcome.is_ok() {
            self.talk.lesson.mark_saved();
            self.workshop.iter_mut().for_each(|workshop| workshop.mark_closed_quizzes_saved());
            self.sync_workshop();
        }

        let page_shows_outcome =
            !self.is_covered() && self.lesson().is_some_and(|lesson| lesson.page().kind == PageKind::Results);
        if self.is_asking_about(Command::Act(Action::Quit)) {
            self.told = Some(match &outcome {
                Ok(_) => StatusMessage::Elsewhere("The answers so far are saved. Press q again to quit.".to_owned()),
                Err(problem) => {
                    StatusMessage::Problem(format!("Press q again to quit and discard all answers. {problem}"))
                }
            });
        } else if self.workshop.is_some() && !page_shows_outcome {
            self.show_save_result(outcome.clone());
        }
        self.talk.save_outcome = Some(outcome);
    }

    /// Saves a quiz that is abandoned before its results. It never replaces results that have been saved.
    pub(in crate::app) fn save_abandoned_quiz(&mut self) {
        let quiz = &self.talk.lesson;
        if self.analysis.quiz_out.is_some() && quiz.has_answers() && !quiz.is_saved_in_full() {
            self.save = Some(SaveRequest::Quiz);
        }
    }

    /// Ctrl-C never asks, so it saves.
    pub(in crate::app) fn save_before_interrupt(&mut self) {
        self.save_abandoned_quiz();
        if !self.unsaved_quizzes().is_empty() {
            self.save = Some(SaveRequest::Quiz);
        }
    }

    /// The outcome of the latest attempt to save, unless a workshop has had more votes since.
    pub(crate) fn current_quiz_save(&self) -> Option<&Result<String, String>> {
        self.talk.save_outcome.as_ref().filter(|outcome| outcome.is_err() || self.unsaved_quizzes().is_empty())
    }

    pub(in crate::app) fn is_on_unsaved_quiz(&self) -> bool {
        self.is_on_workshop_quiz() && self.talk.lesson.has_unsaved_results()
    }

    /// The request for confirmation, if quitting would end a room or discard answers.
    pub(in crate::app) fn quit_warning_about_answers(&self) -> Option<&'static str> {
        if !self.unsaved_quizzes().is_empty() {
            return Some("The quiz is not saved. Ctrl-S saves it, and q quits.");
        }
        if WorkshopQuiz::BOTH.into_iter().filter_map(|which| self.workshop_quiz(which)).any(LessonState::is_saved) {
            return Some(SAVED);
        }

        let lesson = &self.talk.lesson;
        let has_phones = self.analysis.phones.as_ref().is_some_and(|phones| phones.ballot.joined() > 0);
        let is_room_in_use = has_phones || self.audience().is_some_and(|audience| audience.seats() > 0);
        if lesson.is_saved() && lesson.has_unsaved_results() {
            return Some("The latest answers are not saved. Press q again to quit.");
        }
        if lesson.is_saved() {
            return is_room_in_use.then_some(SAVED);
        }

        let is_asking = lesson.is_quiz() && lesson.page().kind == PageKind::Question;
        // `room` means that an audience votes. A single user's answers matter only during a quiz, or if there is a file
        // for the results (`quiz_out`).
        let answers_matter = lesson.room || is_asking || self.analysis.quiz_out.is_some();
        // During a quiz from the menu, `lesson` is that quiz, and the talk below it may have votes too.
        let talk = self.main_lesson();
        let has_answers = (answers_matter && lesson.has_answers()) || (talk.room && talk.has_answers());
        // A workshop keeps its answers and its page for the next start.
        if self.workshop.is_some() && (has_answers || self.is_mid_talk()) {
            return Some(CLOSES_ROOM);
        }
        if has_answers {
            return Some("Press q again to quit and discard all answers.");
        }
        is_room_in_use.then_some(CLOSES_ROOM)
    }
}
