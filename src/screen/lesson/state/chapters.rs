//! Jumps between the chapters of a lesson, and describes each chapter for the menu.
//!
//! The optional *advanced chapters* follow the main lesson. If the speaker picks one from a list, it is a *detour*,
//! after which the lesson returns to its summary page. If the speaker gets there with "next chapter", the advanced
//! chapters follow each other in order. Pressing "next chapter" during a detour continues that detour.

use std::ops::Range;

use super::{LessonState, Page, PageKind};

impl LessonState {
    /// Goes to a chapter that was picked from a list. Any questions that this skips can still be answered.
    pub(crate) fn open_chapter(&mut self, chapter: usize) {
        self.page_index = self.first_page_of(chapter).unwrap_or(self.page_index);
        self.has_started_detour = self.is_advanced();
    }

    /// Goes to the start of the next chapter, if there is one. Voting ends on any questions that this skips.
    pub fn chapter_forward(&mut self) {
        // Going on from the main lesson is never a detour, even if the speaker took one earlier.
        let is_in_main_lesson = !self.is_advanced();
        if is_in_main_lesson {
            self.has_started_detour = false;
        }

        let chapter = self.beat().chapter;
        let is_in_later_chapter = |page: &Page| self.chapter_of(*page).is_some_and(|other| other > chapter);
        self.page_index = self.pages.iter().position(is_in_later_chapter).unwrap_or(self.page_index);

        // End the voting on every question whose answer page now lies before the current page.
        for page in self.pages[..self.page_index].iter().filter(|page| page.kind == PageKind::Answer) {
            self.polls[page.beat].is_closed = true;
        }
    }

    /// Goes to the start of this chapter or, if already there, of the previous one.
    pub fn chapter_back(&mut self) {
        let chapter = self.beat().chapter;
        let chapter_start = self.first_page_of(chapter).unwrap_or(0);
        self.page_index = if chapter_start < self.page_index {
            chapter_start
        } else {
            self.first_page_of(chapter.saturating_sub(1)).unwrap_or(0)
        };
    }

    /// The index of a chapter's first page.
    fn first_page_of(&self, chapter: usize) -> Option<usize> {
        self.pages.iter().position(|page| self.chapter_of(*page) == Some(chapter))
    }

    /// The chapter of a page, for jumping. `None` for the results of a quiz, so that no chapter starts there.
    fn chapter_of(&self, page: Page) -> Option<usize> {
        (page.kind != PageKind::Results).then(|| self.lesson.beats[page.beat].chapter)
    }

    /// The indices of the current chapter's pages.
    pub(super) fn pages_of_current_chapter(&self) -> Range<usize> {
        self.pages_of_chapter(self.beat().chapter)
    }

    pub(super) fn pages_of_chapter(&self, chapter: usize) -> Range<usize> {
        let start = self.pages.partition_point(|page| self.lesson.beats[page.beat].chapter < chapter);
        let end = self.pages.partition_point(|page| self.lesson.beats[page.beat].chapter <= chapter);
        start..end
    }

    /// Where a chapter starts: `page 7`, or for an advanced chapter `Q&A` or `advanced`. Empty if it has no pages.
    pub(crate) fn chapter_position(&self, chapter: usize) -> String {
        let Some(first_page) = self.first_page_of(chapter) else { return String::new() };
        if first_page < self.main_page_count() {
            format!("page {}", first_page + 1)
        } else if self.advanced_titles_are_questions() {
            // All advanced chapters are titled as questions, such as "Does my SDK retry?".
            "Q&A".to_owned()
        } else {
            "advanced".to_owned()
        }
    }

    /// The first words of a chapter: its question, its headline or its first sentence.
    pub(crate) fn first_words_of_chapter(&self, chapter: usize) -> String {
        let Some(page) = self.first_page_of(chapter).map(|first| self.pages[first]) else { return String::new() };
        let first_words = match &self.lesson.beats[page.beat].question {
            Some(question) => Some(question.ask.clone()),
            None => self.text_without_question(page).into_iter().next(),
        };
        first_words.map_or_else(String::new, |words| words.replace('`', ""))
    }
}
