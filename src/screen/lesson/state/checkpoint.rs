//! The part of a lesson's state that outlives the program: its page and its answers. The room's server keeps the votes.

use serde::{Deserialize, Serialize};

use super::poll::HANDS_MAX;
use super::saved::SavedResults;
use super::{LessonState, PageKind, Poll};

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct LessonCheckpoint {
    /// The index of the open page.
    pub(crate) page: usize,
    /// Whether a quiz has gone on from its results to its answers.
    shows_answers: bool,
    has_reached_ending: bool,
    is_locked: bool,
    /// One for each question.
    polls: Vec<PollCheckpoint>,
    saved: Option<SavedResults>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
struct PollCheckpoint {
    is_closed: bool,
    is_second_round: bool,
    is_shown: bool,
    hands: Vec<[u16; 2]>,
}

impl LessonCheckpoint {
    /// Whether the lesson has as many questions, each with as many options.
    pub(crate) fn has_polls_of(&self, lesson: &LessonState) -> bool {
        self.polls.iter().map(|poll| poll.hands.len()).eq(lesson.items().map(|(.., poll)| poll.hands.len()))
    }

    /// The number of questions before the first one whose answer has not been shown.
    pub(super) fn revealed_questions(&self) -> usize {
        self.polls.iter().take_while(|poll| poll.is_closed).count()
    }
}

impl LessonState {
    pub(crate) fn checkpoint(&self) -> LessonCheckpoint {
        let of_poll = |poll: &Poll| PollCheckpoint {
            is_closed: poll.is_closed,
            is_second_round: poll.count == 1,
            is_shown: poll.is_shown,
            hands: poll.hands.clone(),
        };
        LessonCheckpoint {
            page: self.open,
            shows_answers: self.pages[0].kind == PageKind::Results,
            has_reached_ending: self.has_reached_ending,
            is_locked: self.locked,
            polls: self.items().map(|(.., poll)| of_poll(poll)).collect(),
            saved: self.saved.clone(),
        }
    }

    /// A lesson that has just been opened, moved on to a checkpoint. `None` if the checkpoint does not fit it.
    pub(crate) fn at_checkpoint(mut self, checkpoint: &LessonCheckpoint) -> Option<Self> {
        if checkpoint.shows_answers && self.is_quiz() {
            self.lay_out_quiz(PageKind::Answer);
        }
        if checkpoint.page >= self.pages.len() || !checkpoint.has_polls_of(&self) {
            return None;
        }
        self.open = checkpoint.page;
        self.has_reached_ending = checkpoint.has_reached_ending;
        self.locked = checkpoint.is_locked;
        self.saved.clone_from(&checkpoint.saved);

        let asked = self.lesson.beats.iter().zip(&mut self.polls).filter(|(beat, _)| beat.question.is_some());
        for ((_, poll), stored) in asked.zip(&checkpoint.polls) {
            if stored.hands.iter().flatten().any(|hands| *hands > HANDS_MAX) {
                return None;
            }
            poll.is_closed = stored.is_closed;
            poll.count = stored.is_second_round.into();
            poll.is_shown = stored.is_shown;
            poll.hands.clone_from(&stored.hands);
        }
        Some(self)
    }
}
