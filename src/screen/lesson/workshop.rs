//! A workshop: two quizzes, the lesson and the levels in one room, and what its server is told about them.
//!
//! Questions and votes go through the released [`Ballot`](super::voting::Ballot). Everything else is a [`Broadcast`].

use std::fmt;
use std::ops::Range;

use serde::{Deserialize, Serialize};

use super::quiz_score::QuestionScore;
use super::state::{LessonCheckpoint, LessonState, QuestionBeats};

/// The two quizzes of a workshop.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub enum WorkshopQuiz {
    Before,
    After,
}

impl WorkshopQuiz {
    pub(crate) const BOTH: [Self; 2] = [Self::Before, Self::After];

    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Before => "Quiz before",
            Self::After => "Quiz after",
        }
    }
}

/// The numbers of the voting rounds of a quiz, or with `None` of the lesson. They do not overlap, so one room can keep
/// the votes of all three.
pub(crate) const fn rounds_of(quiz: Option<WorkshopQuiz>) -> Range<u32> {
    match quiz {
        None => 0..1_000_000,
        Some(WorkshopQuiz::Before) => 1_000_000..2_000_000,
        Some(WorkshopQuiz::After) => 2_000_000..3_000_000,
    }
}

/// Where the host is in a workshop. With the votes, it is enough to resume it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Checkpoint {
    pub(crate) part: Part,
    pub(crate) lesson: LessonCheckpoint,
    /// The quiz before and the quiz after, once they have been opened.
    pub(crate) quizzes: [Option<LessonCheckpoint>; 2],
    /// Whether the levels have been opened.
    pub(crate) has_seats: bool,
    pub(crate) talked_s: u32,
}

impl Checkpoint {
    /// Whether the lesson has as many questions, each with as many options.
    pub fn has_polls_of(&self, lesson: &LessonState) -> bool {
        self.lesson.has_polls_of(lesson)
    }

    /// Whether these are all the questions that the lesson had reached.
    pub fn has_reached_exactly(&self, questions: &QuestionBeats) -> bool {
        self.lesson.has_reached_exactly(questions)
    }

    /// Finds the page in a lesson that has been edited. `saved` has the positions of its questions before the edit.
    pub fn follow_moved_pages(&mut self, saved: &QuestionBeats, lesson: &LessonState) {
        self.lesson.follow_moved_pages(saved, lesson);
    }
}

/// What the first screen says about saved workshops.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct JoinNotice {
    /// Whether one has resumed. The screen then offers to start afresh.
    pub has_resumed: bool,
    pub sentences: Vec<String>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum Part {
    #[default]
    Lesson,
    Levels,
    Quiz(WorkshopQuiz),
}

/// The results of a first quiz that an earlier run of the program has saved.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EarlierQuiz {
    pub file_name: String,
    pub is_finished: bool,
    /// Each topic with its score.
    pub scores: Vec<(String, QuestionScore)>,
}

/// The state of the projector, as far as phones follow it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Broadcast {
    pub activity: Activity,
    /// The latest page of the lesson that the projector has shown. There is none during a quiz.
    pub still: Option<Still>,
    /// Whether a quiz is being answered, so that nobody may look anything up in the lesson's file.
    pub withholds_lesson: bool,
    /// The two voting rounds of each question of the open quiz.
    pub quiz_rounds: Vec<[u32; 2]>,
    /// The right votes of the quiz before and the quiz after, once the second has shown its results.
    pub right_votes: Option<[Vec<RightVote>; 2]>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Activity {
    /// A phone shows the projector's page, unless its owner is playing.
    #[default]
    Talk,
    /// Every phone shows the open question.
    Vote,
    /// The room looks at an answer or at results. Every phone stays where it is.
    Review,
    /// Every phone shows its seat.
    Levels,
}

/// A page of the lesson at one of the moments of which phones get a picture.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Still {
    /// The index of the page.
    pub page: usize,
    pub moment: Moment,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Moment {
    Start,
    /// The point at which the page's run waits for the speaker.
    Stop,
    End,
}

impl fmt::Display for Still {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let moment = match self.moment {
            Moment::Start => "start",
            Moment::Stop => "stop",
            Moment::End => "end",
        };
        write!(f, "{}-{moment}", self.page + 1)
    }
}

/// The index of the right option in the voting round with this number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RightVote {
    pub round: u32,
    pub option: usize,
}
