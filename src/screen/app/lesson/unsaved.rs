//! Which answers have been saved, and which would be lost by quitting.

use crate::app::App;
use crate::frame::input::StatusMessage;
use crate::keys::Action;
use crate::lesson::state::PageKind;
use crate::screens::reply::SaveRequest;

const SAVED: &str = "The results are saved. Press q again to quit.";

/// A question's pick and its first round of votes, which are all that a results file counts.
type Answers = (Option<usize>, Vec<u16>);

/// The attempts to save the results of a quiz.
#[derive(Debug, Default)]
pub(in crate::app) struct QuizSave {
    /// The confirmation or the error of the latest attempt.
    outcome: Option<Result<String, String>>,
    /// The answers at the latest successful attempt.
    saved: Option<Vec<Answers>>,
    /// Whether the quiz had not reached its results then.
    is_partial: bool,
}

impl App {
    /// Keeps the outcome for the results page. An empty confirmation means that there is no file to save to.
    pub(crate) fn record_quiz_save(&mut self, outcome: Result<String, String>) {
        if outcome.as_ref().is_ok_and(String::is_empty) {
            return;
        }
        if self.workshop.is_some() {
            self.record_workshop_save(&outcome);
        } else if outcome.is_ok() {
            self.talk.quiz_save.saved = Some(self.answers());
        }
        if self.pending_confirmation == Some(Action::Quit) {
            self.told = Some(match &outcome {
                Ok(_) => StatusMessage::Elsewhere("The answers so far are saved. Press q again to quit.".to_owned()),
                Err(problem) => {
                    StatusMessage::Problem(format!("Press q again to quit and discard all answers. {problem}"))
                }
            });
        }
        self.talk.quiz_save.outcome = Some(outcome);
    }

    /// Saves a quiz that is abandoned before its results. It never replaces results that have been saved.
    pub(in crate::app) fn save_abandoned_quiz(&mut self) {
        let has_answers = self.talk.lesson.items().any(|(.., poll)| !poll.is_unanswered());
        let QuizSave { is_partial, saved, .. } = &mut self.talk.quiz_save;
        if self.analysis.quiz_out.is_some() && has_answers && (saved.is_none() || *is_partial) {
            *is_partial = true;
            self.save = Some(SaveRequest::Quiz);
        }
    }

    /// Saves a quiz that has reached its results.
    pub(super) const fn save_finished_quiz(&mut self) {
        self.talk.quiz_save.is_partial = false;
        self.save = Some(SaveRequest::Quiz);
    }

    /// The outcome of the latest attempt to save, unless a workshop has had more votes since.
    pub(in crate::app) fn current_quiz_save(&self) -> Option<&Result<String, String>> {
        self.talk.quiz_save.outcome.as_ref().filter(|outcome| outcome.is_err() || self.unsaved_quizzes().is_empty())
    }

    fn answers(&self) -> Vec<Answers> {
        self.talk
            .lesson
            .items()
            .map(|(.., poll)| (poll.picked, poll.counted().map(|votes| votes[0]).collect()))
            .collect()
    }

    /// The request for confirmation, if quitting would end a room or discard answers.
    pub(super) fn quit_warning_about_answers(&self) -> Option<&'static str> {
        if !self.unsaved_quizzes().is_empty() {
            return Some("The quiz is not saved. Ctrl-S saves it, and q quits.");
        }
        if self.workshop.is_some() && matches!(self.talk.quiz_save.outcome, Some(Ok(_))) {
            return Some(SAVED);
        }

        let lesson = &self.talk.lesson;
        let has_phones = self.analysis.phones.as_ref().is_some_and(|phones| phones.ballot.joined() > 0);
        let is_room_in_use = has_phones || self.audience().is_some_and(|audience| audience.seats() > 0);
        let is_asking = lesson.is_quiz() && lesson.page().kind == PageKind::Question;
        let answers_matter = lesson.room || is_asking || self.analysis.quiz_out.is_some();
        let has_answers = answers_matter && lesson.items().any(|(.., poll)| !poll.is_unanswered());
        match &self.talk.quiz_save.saved {
            Some(saved) if has_answers && *saved != self.answers() => {
                Some("The latest answers are not saved. Press q again to quit.")
            }
            Some(_) => is_room_in_use.then_some(SAVED),
            None if has_answers => Some("Press q again to quit and discard all answers."),
            None => is_room_in_use.then_some("Press q again to quit and close the room."),
        }
    }
}
