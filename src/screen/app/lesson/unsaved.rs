//! Which answers have been saved, and which would be lost by quitting.

use crate::app::App;
use crate::lesson::state::PageKind;

/// A question's pick and its first round of votes, which are all that a results file counts.
type Answers = (Option<usize>, Vec<u16>);

/// The attempts to save the results of a quiz.
#[derive(Debug, Default)]
pub(in crate::app) struct QuizSave {
    /// The confirmation or the error of the latest attempt.
    pub(in crate::app) outcome: Option<Result<String, String>>,
    /// The answers at the latest successful attempt.
    saved: Option<Vec<Answers>>,
}

impl App {
    /// Keeps the outcome for the results page. An empty confirmation means that there is no file to save to.
    pub(crate) fn record_quiz_save(&mut self, outcome: Result<String, String>) {
        if outcome.as_ref().is_ok_and(String::is_empty) {
            return;
        }
        if outcome.is_ok() {
            self.talk.quiz_save.saved = Some(self.answers());
        }
        self.talk.quiz_save.outcome = Some(outcome);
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
            Some(_) => is_room_in_use.then_some("The results are saved. Press q again to quit."),
            None if has_answers => Some("Press q again to quit and discard all answers."),
            None => is_room_in_use.then_some("Press q again to quit and close the room."),
        }
    }
}
