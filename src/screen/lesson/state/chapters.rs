//! Jumps between the chapters of a lesson.
//!
//! The *advanced chapters* follow the main lesson, and open only on request. One that was picked from their list is a
//! *detour*: paging out of it returns to the summary.
//!
//! A page's *beat* is its entry in the lesson file, which knows its chapter and its run. A *summary* is a page with the
//! table of all runs.

use std::ops::Range;

use retryscope_core::internal::circumstance::Rewording;
use retryscope_core::internal::spec::{RunSpec, rewording_in};
use retryscope_core::lesson::View;

use super::{LessonState, Page, PageKind};

impl LessonState {
    /// The index of a chapter's first page.
    fn first_page_of(&self, chapter: usize) -> Option<usize> {
        self.pages.iter().position(|page| self.chapter_of(*page) == Some(chapter))
    }

    /// The results of a quiz belong to no chapter.
    fn chapter_of(&self, page: Page) -> Option<usize> {
        (page.kind != PageKind::Results).then(|| self.lesson.beats[page.beat].chapter)
    }

    /// The indices of the current chapter's pages.
    pub(super) fn pages_of_chapter(&self) -> Range<usize> {
        self.pages_of(self.beat().chapter)
    }

    pub(super) fn pages_of(&self, chapter: usize) -> Range<usize> {
        let before = |limit: usize| self.pages.partition_point(|page| self.lesson.beats[page.beat].chapter < limit);
        before(chapter)..before(chapter + 1)
    }

    /// Goes to a chapter. Unlike [`Self::chapter_forward`], it leaves the questions before it open.
    pub(crate) fn open_chapter(&mut self, chapter: usize) {
        self.open = self.first_page_of(chapter).unwrap_or(self.open);
        self.is_detour = self.is_advanced();
    }

    /// Lets the advanced chapters follow each other, instead of returning to the summary after each.
    pub(crate) const fn continue_in_order(&mut self) {
        self.is_detour = false;
    }

    /// The index of the current page.
    pub(crate) const fn index(&self) -> usize {
        self.open
    }

    pub(crate) const fn open_page(&mut self, index: usize) {
        self.open = index;
    }

    /// Whether this is an advanced chapter that was picked from a list.
    pub(crate) fn is_on_detour(&self) -> bool {
        self.is_detour && self.is_advanced()
    }

    /// Turns back a page. From the start of a chapter that was picked from a list, it returns to the summary.
    pub(crate) fn turn_back(&mut self) {
        if self.is_on_detour() && self.open == self.pages_of_chapter().start {
            self.summary_page();
        } else {
            self.back();
        }
    }

    /// Goes to the last summary of the main lesson, or else to its last page.
    pub(crate) fn summary_page(&mut self) {
        self.open = self.summary_index();
    }

    /// Whether this is the page that [`Self::summary_page`] goes to.
    pub(crate) fn is_on_summary_page(&self) -> bool {
        self.open == self.summary_index()
    }

    /// Whether this page is the last summary of the main lesson.
    pub(crate) fn is_on_final_summary(&self) -> bool {
        self.offers_next_steps() && !self.is_advanced()
    }

    /// The run of the main lesson's last summary, if it has one.
    pub(crate) fn summary_run(&self) -> Option<RunSpec> {
        let beat = self.pages[self.summary_index()].beat;
        (self.lesson.beats[beat].screen == View::Summary).then(|| self.run_of_beat(beat))
    }

    /// The words with which the lesson's model rewords a retry of the lesson's own operation, if it does.
    pub(crate) fn rewording(&self) -> Option<Rewording> {
        let tool = &self.beat().scenario.task.tool;
        let mut runs = (0..self.lesson.beats.len())
            .map(|beat| self.run_of_beat(beat))
            .filter(|run| run.plain().task.tool == *tool);
        runs.find_map(|run| run.rewording().cloned().or_else(|| rewording_in(run.plain())))
    }

    /// Whether the current page is a question whose answer has not been shown.
    pub(crate) fn has_open_question(&self) -> bool {
        self.page().kind == PageKind::Question && !self.is_answered()
    }

    /// Whether this is a quiz, before or after its results.
    pub(crate) fn has_results_page(&self) -> bool {
        self.is_quiz() || self.pages[0].kind == PageKind::Results
    }

    pub(super) fn summary_index(&self) -> usize {
        let main = 0..self.advanced_from.unwrap_or(self.pages.len());
        self.last_summary_in(main.clone()).unwrap_or(main.end - 1)
    }

    /// The indices of the advanced chapters.
    pub(crate) fn advanced_chapters(&self) -> Range<usize> {
        let all = self.lesson.chapters.len();
        self.advanced_from.map_or(all, |first| self.lesson.beats[self.pages[first].beat].chapter)..all
    }

    /// Whether the advanced chapters are listed from here: from the last main chapter, or from the summary before it.
    pub(crate) fn leads_to_advanced_chapters(&self) -> bool {
        let is_last_chapter = self.beat().chapter + 1 == self.advanced_chapters().start;
        self.advanced_from.is_some() && (is_last_chapter || self.is_on_summary_page())
    }

    /// Whether the advanced chapters are titled as questions.
    pub(crate) fn has_audience_questions(&self) -> bool {
        self.lesson.chapters[self.advanced_chapters()].iter().all(|chapter| chapter.title.ends_with('?'))
    }

    /// What the advanced chapters are called together.
    pub(crate) fn advanced_heading(&self) -> &'static str {
        if self.has_audience_questions() { "Questions from the audience" } else { "Advanced chapters" }
    }

    /// The same in one word, for the title bar.
    pub(crate) fn advanced_label(&self) -> &'static str {
        if self.has_audience_questions() { "Q&A" } else { "Advanced" }
    }

    /// `Q&A: Does my SDK retry?  1/2`. The pages are counted within the chapter.
    pub(super) fn advanced_title(&self) -> String {
        let title = format!("{}: {}", self.advanced_label(), self.beat().title);
        match self.pages_of_chapter() {
            pages if pages.len() > 1 => format!("{title}  {}/{}", self.open - pages.start + 1, pages.len()),
            _ => title,
        }
    }

    /// Whether this page leads to the recipe and the tools. A speaker's own closing page does not.
    pub(crate) fn offers_next_steps(&self) -> bool {
        self.page().kind != PageKind::Question && self.last_summary_in(self.part()) == Some(self.open)
    }

    fn last_summary_in(&self, mut pages: Range<usize>) -> Option<usize> {
        pages.rfind(|index| self.lesson.beats[self.pages[*index].beat].screen == View::Summary)
    }

    /// `page 7`, or for an advanced chapter `Q&A` or `advanced`.
    pub(crate) fn chapter_position(&self, chapter: usize) -> String {
        match self.first_page_of(chapter) {
            Some(first) if self.advanced_from.is_some_and(|advanced| first >= advanced) => {
                if self.has_audience_questions() { "Q&A" } else { "advanced" }.to_owned()
            }
            Some(first) => format!("page {}", first + 1),
            None => String::new(),
        }
    }

    /// The first words of a chapter: its question, its headline or its first sentence.
    pub(crate) fn chapter_summary(&self, chapter: usize) -> String {
        let Some(page) = self.first_page_of(chapter).map(|first| self.pages[first]) else { return String::new() };
        let question = self.lesson.beats[page.beat].question.as_ref().map(|question| question.ask.clone());
        question
            .or_else(|| self.text_of(page).into_iter().next())
            .map_or_else(String::new, |words| words.replace('`', ""))
    }

    pub fn chapter_forward(&mut self) {
        self.is_detour = self.is_on_detour();
        let chapter = self.beat().chapter;
        let next = self.pages.iter().position(|page| self.chapter_of(*page).is_some_and(|other| other > chapter));
        self.open = next.unwrap_or(self.open);
        // Questions that were jumped over count as skipped.
        for page in self.pages[..self.open].iter().filter(|page| page.kind == PageKind::Answer) {
            self.polls[page.beat].is_closed = true;
        }
    }

    /// Goes to the start of this chapter or, if already there, of the previous one.
    pub fn chapter_back(&mut self) {
        let chapter = self.beat().chapter;
        let here = self.first_page_of(chapter).unwrap_or(0);
        self.open = if here < self.open { here } else { self.first_page_of(chapter.saturating_sub(1)).unwrap_or(0) };
    }
}
