//! The *advanced chapters*, which follow the main lesson and open only on request.
//!
//! If all their titles are questions, such as "Does my SDK retry?", they are presented as questions from the audience.
//!
//! The speaker can go through them in order, or pick one from a list. A picked chapter is a *detour*: paging out of it,
//! in either direction, returns to the main lesson's summary.

use std::ops::Range;

use super::{LessonState, Link};

impl LessonState {
    /// Whether this page belongs to the advanced chapters.
    pub fn is_advanced(&self) -> bool {
        self.first_advanced_page.is_some_and(|first| self.page_index >= first)
    }

    /// The indices of the advanced chapters.
    pub(crate) fn advanced_chapters(&self) -> Range<usize> {
        let chapter_count = self.lesson.chapters.len();
        let Some(first_page) = self.first_advanced_page else { return chapter_count..chapter_count };
        let first_beat = &self.lesson.beats[self.pages[first_page].beat];
        first_beat.chapter..chapter_count
    }

    /// Whether this is an advanced chapter that was picked from a list.
    pub(crate) fn is_on_detour(&self) -> bool {
        self.has_started_detour && self.is_advanced()
    }

    /// Lets the advanced chapters follow each other, instead of returning to the summary after each.
    pub(crate) const fn continue_in_order(&mut self) {
        self.has_started_detour = false;
    }

    /// Turns back a page. From the start of a chapter that was picked from a list, it returns to the summary.
    pub(crate) fn turn_back(&mut self) {
        if self.is_on_detour() && self.page_index == self.pages_of_current_chapter().start {
            self.go_to_summary_page();
        } else {
            self.turn_to_previous_page();
        }
    }

    /// Whether this page leads on to the advanced chapters. That is so in the main lesson's last chapter, and on
    /// its closing page, which is the summary if it has one.
    pub(crate) fn leads_to_advanced_chapters(&self) -> bool {
        let is_last_main_chapter = self.beat().chapter + 1 == self.advanced_chapters().start;
        self.first_advanced_page.is_some() && (is_last_main_chapter || self.is_on_closing_page())
    }

    /// The keyboard shortcuts that the page offers. Only the last page of the main lesson has one, which lists
    /// the advanced chapters.
    pub fn links(&self) -> Vec<Link> {
        if self.is_at_end() && self.leads_to_advanced_chapters() {
            vec![Link { key: "]", label: self.advanced_heading() }]
        } else {
            Vec::new()
        }
    }

    pub(crate) fn has_questions_as_advanced_titles(&self) -> bool {
        self.lesson.chapters[self.advanced_chapters()].iter().all(|chapter| chapter.title.ends_with('?'))
    }

    /// What the advanced chapters are called together.
    pub(crate) fn advanced_heading(&self) -> &'static str {
        if self.has_questions_as_advanced_titles() { "Questions from the audience" } else { "Advanced chapters" }
    }

    /// A one-word form of [`Self::advanced_heading`], for the title bar.
    pub(crate) fn advanced_label(&self) -> &'static str {
        if self.has_questions_as_advanced_titles() { "Q&A" } else { "Advanced" }
    }

    /// `Q&A: Does my SDK retry?  1/2`. The pages are counted within the chapter.
    pub(super) fn advanced_title(&self) -> String {
        let title = format!("{}: {}", self.advanced_label(), self.beat().title);
        let pages = self.pages_of_current_chapter();
        if pages.len() > 1 { format!("{title}  {}/{}", self.page_index - pages.start + 1, pages.len()) } else { title }
    }
}
