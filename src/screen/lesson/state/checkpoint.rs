//! The part of a lesson's state that outlives the program: its page and its [polls](crate::lesson#terms). The server
//! keeps phone votes.

use serde::{Deserialize, Serialize};

use super::LessonState;
use super::poll::{FIRST_ROUND, HANDS_MAX, Poll, SECOND_ROUND};
use super::saved::SavedResults;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct LessonCheckpoint {
    /// The index of the open page.
    pub(crate) page: usize,
    /// Whether a quiz has gone on from its results to its answers.
    shows_answers: bool,
    /// Whether the talk has reached its end, after which phones may save the lesson.
    has_reached_ending: bool,
    /// Whether all keys except the presentation keys are disabled.
    is_locked: bool,
    /// One for each question.
    polls: Vec<PollCheckpoint>,
    /// The quiz results as last written to a file.
    saved: Option<SavedResults>,
}

/// Everything that the speaker's keys have set in a lesson, by which two moments can be compared.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct LessonInputs {
    checkpoint: LessonCheckpoint,
    /// The picked option and the selected option of each poll.
    selections: Vec<[Option<usize>; 2]>,
    has_voting_audience: bool,
    option_being_counted: Option<usize>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct PollCheckpoint {
    /// Whether the question is closed, as it is after its answer, a quiz's results or a jump to the next chapter.
    is_closed: bool,
    is_second_round: bool,
    /// Whether phone votes are visible before the answer.
    is_shown: bool,
    /// Raised hands, by option and round of voting.
    hands: Vec<[u16; 2]>,
}

impl PollCheckpoint {
    fn of(poll: &Poll) -> Self {
        Self {
            is_closed: poll.is_closed,
            is_second_round: poll.is_second_round(),
            is_shown: poll.is_shown,
            hands: poll.hands.clone(),
        }
    }
}

impl LessonCheckpoint {
    /// Whether `lesson` has the same number of questions as this checkpoint, each with the same number of options.
    pub(crate) fn has_same_option_counts_as(&self, lesson: &LessonState) -> bool {
        let saved_option_counts = self.polls.iter().map(|poll| poll.hands.len());
        let option_counts = lesson.questions_with_polls().map(|(.., poll)| poll.hands.len());
        saved_option_counts.eq(option_counts)
    }

    pub(super) const fn question_count(&self) -> usize {
        self.polls.len()
    }

    /// The number of questions before the first open one. A question that a jump has closed counts as revealed too.
    pub(super) fn revealed_question_count(&self) -> usize {
        self.polls.iter().take_while(|poll| poll.is_closed).count()
    }

    /// The raised hands on all questions.
    pub(crate) fn hand_count(&self) -> usize {
        (0..self.polls.len()).map(|index| self.hands_on_question(index)).sum()
    }

    /// The raised hands of both rounds.
    pub(super) fn hands_on_question(&self, index: usize) -> usize {
        let hands = self.polls.get(index).into_iter().flat_map(|poll| poll.hands.iter().flatten());
        hands.map(|count| usize::from(*count)).sum()
    }

    /// This checkpoint with a poll for each question of the newly opened `lesson`. `matches` has the new index of each
    /// saved question that is still there. `None` if it lists another number of questions than were saved.
    pub(super) fn with_matched_polls(&self, matches: &[Option<usize>], lesson: &LessonState) -> Option<Self> {
        if matches.len() != self.polls.len() {
            return None;
        }
        let mut polls = lesson.checkpoint().polls;
        for (poll, new_index) in self.polls.iter().zip(matches) {
            if let Some(new_index) = new_index {
                polls.get_mut(*new_index)?.clone_from(poll);
            }
        }

        // After the ending, phones can save the lesson, which would give the answer to a new question away.
        let has_new_question = matches.iter().flatten().count() < polls.len();
        Some(Self { polls, has_reached_ending: self.has_reached_ending && !has_new_question, ..self.clone() })
    }
}

impl LessonState {
    pub(crate) fn checkpoint(&self) -> LessonCheckpoint {
        let polls = self.questions_with_polls().map(|(.., poll)| PollCheckpoint::of(poll));
        LessonCheckpoint {
            page: self.page_index,
            shows_answers: self.is_reviewing_quiz(),
            has_reached_ending: self.has_reached_ending,
            is_locked: self.locked,
            polls: polls.collect(),
            saved: self.saved_results.clone(),
        }
    }

    pub(crate) fn inputs(&self) -> LessonInputs {
        LessonInputs {
            checkpoint: self.checkpoint(),
            selections: self.polls.iter().map(|poll| [poll.picked, poll.choice]).collect(),
            has_voting_audience: self.has_voting_audience(),
            option_being_counted: self.option_being_counted(),
        }
    }

    /// Restores a checkpoint into a newly opened lesson. `None` if its page or its polls are invalid for this lesson.
    pub(crate) fn restored_from(mut self, checkpoint: &LessonCheckpoint) -> Option<Self> {
        // The review of a quiz has its own list of pages. Switch to that list before checking the saved page index.
        if checkpoint.shows_answers && self.is_quiz_hiding_answers() {
            self.start_quiz_review();
        }
        if checkpoint.page >= self.pages.len() || !checkpoint.has_same_option_counts_as(&self) {
            return None;
        }
        self.page_index = checkpoint.page;
        self.seen_pages = (0..checkpoint.page.min(self.main_page_count())).collect();
        self.has_reached_ending = checkpoint.has_reached_ending;
        self.locked = checkpoint.is_locked;
        self.saved_results.clone_from(&checkpoint.saved);

        // The lesson has a poll for every beat, but the checkpoint only for those with a question.
        let questions = self.lesson.beats.iter().zip(&mut self.polls).filter(|(beat, _)| beat.question.is_some());
        for ((_, poll), stored) in questions.zip(&checkpoint.polls) {
            if stored.hands.iter().flatten().any(|hands| *hands > HANDS_MAX) {
                return None;
            }
            poll.is_closed = stored.is_closed;
            poll.set_round(if stored.is_second_round { SECOND_ROUND } else { FIRST_ROUND });
            poll.is_shown = stored.is_shown;
            poll.hands.clone_from(&stored.hands);
        }
        Some(self)
    }
}
