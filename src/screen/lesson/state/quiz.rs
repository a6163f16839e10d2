//! A lesson that is taken as a quiz.
//!
//! A quiz has two phases, and `pages` holds only the pages of the current phase. Leaving the results page starts the
//! review. With two questions:
//!
//! | Phase | Pages |
//! |---|---|
//! | Taking the quiz | Question 1, Question 2, Results |
//! | Reviewing it | Results, Answer 1, Answer 2 |

use retryscope_core::lesson::{Lesson, Talk, quizzes};

use super::{LessonState, Page, PageKind};
use crate::lesson::quiz_score::{QuestionScore, question_scores};
use crate::lesson::workshop::WorkshopQuiz;

impl LessonState {
    /// Opens a lesson as a quiz: all questions first, then the results, then each answer.
    pub fn quiz(lesson: Lesson) -> Self {
        // A `Talk` is a `Lesson` plus its staging, which hides the columns that would give the answers away. So if this
        // lesson is a built-in quiz, use that quiz's `Talk`.
        let mut built_in = quizzes().into_iter().filter_map(|json| Talk::from_json(json).ok());
        let talk = built_in.find(|talk| talk.lesson == lesson).unwrap_or_else(|| lesson.into());
        Self::quiz_of_talk(talk)
    }

    pub(crate) fn quiz_of_talk(talk: Talk) -> Self {
        let mut quiz = Self { beat_stagings: talk.staging, ..Self::new(talk.lesson) };
        quiz.start_quiz_questions();
        quiz
    }

    pub(crate) fn of_workshop(talk: Talk, which: WorkshopQuiz) -> Self {
        Self { room: true, phones: true, begun: true, workshop_quiz: Some(which), ..Self::quiz_of_talk(talk) }
    }

    pub(super) fn start_quiz_questions(&mut self) {
        self.pages = self.quiz_pages(PageKind::Question);
        self.page_index = 0;
    }

    pub(super) fn start_quiz_review(&mut self) {
        self.pages = self.quiz_pages(PageKind::Answer);
        // Move the results from the end to the front.
        self.pages.rotate_right(1);
        // A workshop ends on the results again, because they compare its two quizzes.
        if self.workshop_quiz.is_some() {
            let results = self.pages[0];
            self.pages.push(results);
        }
        self.page_index = 0;
    }

    /// One page of this kind for each beat with a question, followed by the results page.
    fn quiz_pages(&self, kind: PageKind) -> Vec<Page> {
        let question_beats = self.lesson.beats.iter().enumerate().filter(|(_, beat)| beat.question.is_some());
        let mut pages: Vec<Page> = question_beats.map(|(index, _)| Page { beat: index, kind }).collect();
        if let Some(&last) = pages.last() {
            pages.push(Page { kind: PageKind::Results, ..last });
        }
        pages
    }

    /// Whether this is a quiz on its questions or its results, before the review of the answers has started.
    pub(crate) fn is_quiz_hiding_answers(&self) -> bool {
        matches!(self.pages[..], [Page { kind: PageKind::Question, .. }, .., Page { kind: PageKind::Results, .. }])
    }

    pub(super) fn is_reviewing_quiz(&self) -> bool {
        self.pages[0].kind == PageKind::Results
    }

    pub(crate) fn is_quiz_in_any_phase(&self) -> bool {
        self.is_quiz_hiding_answers() || self.is_reviewing_quiz()
    }

    /// Whether a quiz has reached its results. Reaching them ends the voting on every question, so the quiz stays
    /// finished if the host turns back to a question. For an ordinary lesson, the return value is meaningless.
    pub(crate) fn is_quiz_finished(&self) -> bool {
        self.page().kind != PageKind::Question || self.polls.iter().all(|poll| poll.is_closed)
    }

    /// How many of the answers to each question were right. Unlike in `answer_counts`, a skipped question counts as
    /// wrong if one person has finished the quiz alone.
    pub(crate) fn quiz_scores(&self) -> Vec<QuestionScore> {
        question_scores(self.answer_counts(), self.is_quiz_finished())
    }
}
