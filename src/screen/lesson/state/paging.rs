//! Turns the pages of a lesson, and finds the page that closes it.
//!
//! Pages follow in order, except on a [detour](super::chapters). Paging out of that, in either direction, leads to the
//! [closing page](crate::lesson#terms).
//!
//! A lesson has up to two *parts*: the main lesson, and the advanced chapters. Each may have several summaries or none.

use std::num::NonZero;
use std::ops::Range;

use retryscope_core::lesson::View;
use retryscope_core::model::spec::RunSpec;

use super::{LessonState, PageKind};

impl LessonState {
    /// The index of the page that follows, if any.
    pub(crate) fn next_index(&self) -> Option<usize> {
        if self.is_on_last_page_of_detour() {
            return Some(self.closing_page_index());
        }
        if self.is_at_end() { None } else { Some(self.page_index + 1) }
    }

    pub(crate) fn is_on_last_page_of_detour(&self) -> bool {
        self.pages_of_detour().is_some_and(|pages| self.page_index + 1 == pages.end)
    }

    /// Turns to the next page. Returns `false` on a last page.
    pub fn turn_to_next_page(&mut self) -> bool {
        // Paging on from a quiz's results starts the review, in which the first answer follows the results.
        if self.page().kind == PageKind::Results && self.is_quiz_hiding_answers() {
            self.start_quiz_review();
        }
        let next = self.next_index();
        self.page_index = next.unwrap_or(self.page_index);
        self.close_revealed_polls();
        next.is_some()
    }

    /// The user's answer is final once the right answer or the score has been seen.
    fn close_revealed_polls(&mut self) {
        let page = self.page();
        match page.kind {
            PageKind::Answer => self.polls[page.beat].is_closed = true,
            PageKind::Results => self.polls.iter_mut().for_each(|poll| poll.is_closed = true),
            PageKind::Text | PageKind::Question => {}
        }
    }

    pub(crate) fn turn_back(&mut self) {
        if self.pages_of_detour().is_some_and(|pages| self.page_index == pages.start) {
            return self.go_to_closing_page();
        }
        self.turn_to_previous_page();

        // After a jump past a question, every phone in the room would see its answer.
        if self.votes_by_phone() && self.is_on_answer_to_unasked_question() {
            self.back_before_reveal();
        }
    }

    fn is_on_answer_to_unasked_question(&self) -> bool {
        if self.page().kind != PageKind::Answer || self.is_quiz_in_any_phase() {
            return false;
        }
        // A jump to the next chapter closes a poll too, so that alone does not show that the room saw the question.
        let was_shown = self.poll().is_closed && self.seen_pages.contains(&(self.page_index - 1));
        self.poll().is_unanswered() && !was_shown
    }

    /// Unlike [`Self::turn_back`], this makes no exception for a detour.
    pub(crate) const fn turn_to_previous_page(&mut self) {
        self.page_index = self.page_index.saturating_sub(1);
    }

    /// Turns back to the question from an answer page whose run is still playing, and has not yet revealed the answer.
    /// A user who turned the page without picking an option may still pick one.
    pub(crate) fn back_before_reveal(&mut self) {
        self.turn_to_previous_page();
        if let Some(poll) = self.question_page_poll_mut() {
            poll.is_closed = poll.picked.is_some();
        }
    }

    /// Goes to the page of the main lesson that has this number in its title row. An answer's number leads to its
    /// question, which the audience may not have seen.
    pub(crate) fn go_to_page_number(&mut self, number: NonZero<usize>) {
        self.page_index = number.get().min(self.main_page_count()) - 1;
        if self.page().kind == PageKind::Answer {
            self.turn_to_previous_page();
        }
    }

    /// Goes to the last summary of the main lesson, or else to its last page.
    pub(crate) fn go_to_closing_page(&mut self) {
        self.page_index = self.closing_page_index();
    }

    /// Whether this page closes the main lesson: it is the last summary, or the last page if there is no summary.
    pub(crate) fn is_on_closing_page(&self) -> bool {
        self.page_index == self.closing_page_index()
    }

    /// The index of the main lesson's last summary, or of its last page if it has no summary.
    pub(crate) fn closing_page_index(&self) -> usize {
        let main_pages = 0..self.main_page_count();
        self.last_summary_in(main_pages.clone()).unwrap_or(main_pages.end - 1)
    }

    /// The run of the main lesson's last summary, if it has one.
    pub(crate) fn summary_run(&self) -> Option<RunSpec> {
        let beat = self.pages[self.closing_page_index()].beat;
        if self.lesson.beats[beat].screen == View::Summary { Some(self.run_of_beat(beat)) } else { None }
    }

    /// Whether this is the last summary of the current part. Only on that summary can the user select a run and open
    /// it.
    pub fn is_on_selectable_summary(&self) -> bool {
        // A summary's beat can also have a question page.
        self.page().kind != PageKind::Question
            && self.last_summary_in(self.pages_of_current_part()) == Some(self.page_index)
    }

    /// In a lesson without a summary, this is never true.
    pub(crate) fn is_on_last_summary_of_main_lesson(&self) -> bool {
        self.is_on_selectable_summary() && !self.is_advanced()
    }

    fn last_summary_in(&self, mut pages: Range<usize>) -> Option<usize> {
        pages.rfind(|index| self.lesson.beats[self.pages[*index].beat].screen == View::Summary)
    }
}
