//! The *advanced chapters*, which follow the main lesson and open only on request.
//!
//! If all their titles are questions, such as "Does my SDK retry?", they are presented as questions from the audience.
//!
//! The speaker can go through them in order, or pick one from a list. A picked chapter is a *detour*: paging out of it,
//! in either direction, returns to the main lesson's *summary*, its page with the table of all runs.

use std::ops::Range;

use super::{LessonState, Link};

impl LessonState {
    /// Whether this page belongs to the advanced chapters.
    pub fn is_advanced(&self) -> bool {
        self.first_advanced_page.is_some_and(|first| self.page_index >= first)
    }

    /// The indices of the advanced chapters. The range is empty if the lesson has none.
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

    /// Whether `]`, the key for the next chapter, offers the advanced chapters here.
    ///
    /// It does so throughout the main lesson's last chapter. It also does so on the summary, even if another chapter,
    /// such as "Further reading", follows the summary.
    pub(crate) fn leads_to_advanced_chapters(&self) -> bool {
        let is_last_main_chapter = self.beat().chapter + 1 == self.advanced_chapters().start;
        let has_advanced_chapters = self.first_advanced_page.is_some();
        has_advanced_chapters && (is_last_main_chapter || self.is_on_closing_page())
    }

    /// The keyboard shortcuts that the page offers. Only the last page of the main lesson has one, which lists
    /// the advanced chapters.
    pub fn links(&self) -> Vec<Link> {
        let is_last_main_page = self.page_index + 1 == self.main_page_count();
        if is_last_main_page && self.leads_to_advanced_chapters() {
            vec![Link { key: "]", label: self.advanced_heading() }]
        } else {
            Vec::new()
        }
    }

    pub(crate) fn advanced_titles_are_questions(&self) -> bool {
        self.lesson.chapters[self.advanced_chapters()].iter().all(|chapter| chapter.title.ends_with('?'))
    }

    /// What the advanced chapters are called together.
    pub(crate) fn advanced_heading(&self) -> &'static str {
        if self.advanced_titles_are_questions() { "Questions from the audience" } else { "Advanced chapters" }
    }

    /// A one-word form of [`Self::advanced_heading`], for the title bar.
    pub(crate) fn advanced_label(&self) -> &'static str {
        if self.advanced_titles_are_questions() { "Q&A" } else { "Advanced" }
    }

    /// The title of an advanced page, such as `Q&A: Does my SDK retry?  1/2`. The pages are counted within the chapter.
    pub(super) fn advanced_title(&self) -> String {
        let title = format!("{}: {}", self.advanced_label(), self.beat().title);
        let pages = self.pages_of_current_chapter();
        if pages.len() > 1 { format!("{title}  {}/{}", self.page_index - pages.start + 1, pages.len()) } else { title }
    }
}
