//! Which page comes next or before, and what does turning to it do to the user's answers?
//!
//! Pages normally follow in order. The exception is a *detour*, an optional chapter that the speaker has picked from a
//! list. Paging out of it, in either direction, returns to the main lesson's *closing page*. That is the last page with
//! the table of all runs, or else the very last page of the main lesson.
//!
//! A *poll* holds the votes on one question, or the option that a single user has picked.

use super::{LessonState, PageKind};

impl LessonState {
    /// The index of the page that follows, if any.
    pub(crate) fn next_index(&self) -> Option<usize> {
        if self.is_on_detour() && self.page_index + 1 == self.pages_of_current_chapter().end {
            return Some(self.closing_page_index());
        }
        if self.is_at_end() { None } else { Some(self.page_index + 1) }
    }

    /// Turns to the next page. Returns `false` on a last page.
    pub(crate) fn turn_to_next_page(&mut self) -> bool {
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
        if self.is_on_detour() && self.page_index == self.pages_of_current_chapter().start {
            self.go_to_closing_page();
        } else {
            self.turn_to_previous_page();
        }
    }

    /// Unlike [`Self::turn_back`], this makes no exception for a detour.
    pub(crate) const fn turn_to_previous_page(&mut self) {
        self.page_index = self.page_index.saturating_sub(1);
    }

    /// Turns back to the question from an answer page whose run is still playing, and has not yet revealed the answer.
    /// A user who turned the page without picking an option may still pick one.
    pub fn back_before_reveal(&mut self) {
        self.turn_to_previous_page();
        if let Some(poll) = self.question_page_poll_mut() {
            poll.is_closed = poll.picked.is_some();
        }
    }
}
