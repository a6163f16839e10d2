//! The data that a workshop saves, and the data that it sends to the audience's phones.
//!
//! A *workshop's* host leads an audience through a quiz, the lesson, the game's levels and a second quiz. The host's
//! screen is the *projector*. The server stores votes by [round number](super::voting).
//!
//! Questions and votes go through [`Ballot`](super::voting::Ballot). Everything else that the phones need is in a
//! [`Broadcast`]. A [`Checkpoint`] lets the workshop resume after a restart.

use std::fmt;
use std::ops::Range;

use serde::{Deserialize, Serialize};

use super::quiz_score::QuestionScore;
use super::state::{LessonCheckpoint, LessonState, PageKind, QuestionBeats};
use super::voting::Phones;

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

/// The round numbers that are reserved for a quiz, or for the lesson if `quiz` is `None`. The ranges do not overlap, so
/// one server can keep the votes of all three.
pub(crate) const fn round_numbers_of(quiz: Option<WorkshopQuiz>) -> Range<u32> {
    match quiz {
        None => 0..1_000_000,
        Some(WorkshopQuiz::Before) => 1_000_000..2_000_000,
        Some(WorkshopQuiz::After) => 2_000_000..3_000_000,
    }
}

/// Where the host is in a workshop. A checkpoint and the votes are enough to resume the workshop.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Checkpoint {
    pub(crate) part: Part,
    pub(crate) lesson: LessonCheckpoint,
    /// The first and the second quiz. Each is `None` until the host opens it.
    pub(crate) quizzes: [Option<LessonCheckpoint>; 2],
    /// Whether the players have seats, which they get when the host opens the game's levels.
    pub(crate) has_seats: bool,
    /// The time on the talk timer, in seconds.
    pub(crate) talked_s: u32,
}

impl Checkpoint {
    /// The raised hands that the host has counted, in the lesson and in both quizzes.
    pub fn hand_count(&self) -> usize {
        self.quizzes.iter().flatten().chain([&self.lesson]).map(LessonCheckpoint::hand_count).sum()
    }

    /// Whether `lesson` has the same number of questions as the saved lesson, each with the same number of options.
    pub fn has_same_option_counts_as(&self, lesson: &LessonState) -> bool {
        self.lesson.has_same_option_counts_as(lesson)
    }

    /// Whether `questions` includes every question that the host had asked.
    ///
    /// This is needed for an old save file, which has no list of its questions. The list is then rebuilt from the saved
    /// votes, and so misses any question on which nobody voted.
    pub fn matches_asked_questions(&self, questions: &QuestionBeats) -> bool {
        questions.has_every_asked_question(&self.lesson)
    }
}

/// A notice for the host, for example that a saved workshop has resumed. It appears on the screen that tells the
/// audience how to join.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct JoinNotice {
    /// Whether a saved workshop has resumed. The screen then offers to start afresh.
    pub has_resumed: bool,
    pub sentences: Vec<String>,
}

/// The part of the workshop that is open.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum Part {
    #[default]
    Lesson,
    Levels,
    Quiz(WorkshopQuiz),
}

impl Part {
    /// For example, `page 15 of the lesson`. `open` is the lesson or the quiz of this part.
    pub(crate) fn describe_position(self, open: &LessonState) -> String {
        let (page, _page_count) = open.page_number_and_count();
        let quiz = match self {
            Self::Lesson => return format!("page {page} of the lesson"),
            Self::Levels => return "the levels".to_owned(),
            Self::Quiz(WorkshopQuiz::Before) => "the first quiz",
            Self::Quiz(WorkshopQuiz::After) => "the second quiz",
        };
        match open.page().kind {
            PageKind::Question => format!("question {page} of {quiz}"),
            PageKind::Answer => format!("the answers of {quiz}"),
            PageKind::Results | PageKind::Text => format!("the results of {quiz}"),
        }
    }
}

/// The results of a first quiz that an earlier session has saved.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EarlierQuiz {
    pub file_name: String,
    pub is_finished: bool,
    /// Each topic with its score.
    pub scores: Vec<(String, QuestionScore)>,
}

/// What the phones need to know to follow the projector.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Broadcast {
    pub activity: Activity,
    /// The latest page of the lesson that the projector has shown. There is none during a quiz.
    pub still_id: Option<StillId>,
    /// Phones can normally download the lesson after the talk. This blocks the download during a quiz, so that nobody
    /// can look up the answers.
    pub withholds_lesson: bool,
    /// The two round numbers of each question of the open quiz.
    pub quiz_rounds: Vec<[u32; 2]>,
    /// The right answers of the first and the second quiz. `None` until the second quiz has shown its results.
    pub correct_answers: Option<[Vec<CorrectAnswer>; 2]>,
    pub second_quiz: QuizProgress,
}

/// How far a quiz has come, whether it is open or not.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum QuizProgress {
    /// It has shown no answer since it was started or cleared.
    #[default]
    BeforeAnswers,
    InAnswers,
    /// It is on the results that follow its last answer.
    AtEnd,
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
    /// Every phone shows its owner's game.
    Levels,
}

impl Activity {
    /// What the phones do while the host is in a lesson or a quiz.
    pub(crate) fn on_page(open: &LessonState, phones: Option<&Phones>) -> Self {
        if phones.is_some_and(|phones| phones.open_question.is_some()) {
            Self::Vote
        } else if open.page().kind == PageKind::Text {
            Self::Talk
        } else {
            // An answer, a quiz's results, or a question whose vote is not open.
            Self::Review
        }
    }
}

/// Identifies a picture of a lesson page. Phones show such still pictures instead of the animation.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct StillId {
    /// The index of the page.
    pub page: usize,
    pub moment: PageMoment,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum PageMoment {
    Start,
    /// The point at which the page's run waits for the speaker.
    Stop,
    End,
}

impl fmt::Display for StillId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let moment = match self.moment {
            PageMoment::Start => "start",
            PageMoment::Stop => "stop",
            PageMoment::End => "end",
        };
        write!(f, "{}-{moment}", self.page + 1)
    }
}

/// The right answer to a quiz question.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CorrectAnswer {
    /// Identifies the question by the round number of its first vote.
    pub round: u32,
    /// The index of the right option.
    pub option: usize,
}
