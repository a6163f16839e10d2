//! A lesson that is taken as a quiz.
//!
//! A quiz has two phases, and `pages` holds only the pages of the current phase. Leaving the results page starts the
//! review. With two questions:
//!
//! | Phase | Pages |
//! |---|---|
//! | Taking the quiz | Question 1, Question 2, Results |
//! | Reviewing it | Results, Answer 1, Answer 2 |

use retryscope_core::lesson::Lesson;

use super::{LessonState, Page, PageKind};
use crate::lesson::quiz_score::{QuestionScore, question_scores};
use crate::lesson::workshop::WorkshopQuiz;

impl LessonState {
    /// Opens a lesson as a quiz: all questions first, then the results, then each answer.
    pub fn quiz(lesson: Lesson) -> Self {
        let mut quiz = Self { first_advanced_page: None, ..Self::new(lesson) };
        quiz.start_quiz_questions();
        quiz
    }

    /// One of a workshop's two quizzes. The room votes by phone, and the quiz counts as already opened (`begun`).
    pub(crate) fn of_workshop(lesson: Lesson, which: WorkshopQuiz) -> Self {
        Self { room: true, phones: true, begun: true, workshop_quiz: Some(which), ..Self::quiz(lesson) }
    }

    pub(super) fn start_quiz_questions(&mut self) {
        self.pages = self.quiz_pages(PageKind::Question);
        self.page_index = 0;
    }

    pub(super) fn start_quiz_review(&mut self) {
        self.pages = self.quiz_pages(PageKind::Answer);
        self.seen_pages.clear();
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
            // Every page needs a beat, so the results borrow the beat of the last question.
            pages.push(Page { beat: last.beat, kind: PageKind::Results });
        }
        pages
    }

    /// Whether a quiz is being taken. Only in that phase do the pages start with a question and end with the results.
    pub fn is_quiz_hiding_answers(&self) -> bool {
        matches!(self.pages[..], [Page { kind: PageKind::Question, .. }, .., Page { kind: PageKind::Results, .. }])
    }

    /// Whether a quiz is being reviewed. Only in that phase do the pages start with the results.
    pub(super) fn is_reviewing_quiz(&self) -> bool {
        self.pages[0].kind == PageKind::Results
    }

    pub(crate) fn is_quiz_in_any_phase(&self) -> bool {
        self.is_quiz_hiding_answers() || self.is_reviewing_quiz()
    }

    /// Whether a quiz has reached its results. Call this only on a quiz.
    pub fn is_quiz_finished(&self) -> bool {
        let is_past_questions = self.page().kind != PageKind::Question;
        // Reaching the results closes every poll, so the quiz stays finished if the host turns back to a question.
        is_past_questions || self.polls.iter().all(|poll| poll.is_closed)
    }

    /// The score of each question, such as 7 right answers of 10.
    pub(crate) fn quiz_scores(&self) -> Vec<QuestionScore> {
        question_scores(self.answer_counts(), self.is_quiz_finished())
    }
}
