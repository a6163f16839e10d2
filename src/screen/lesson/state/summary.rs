//! Finds a lesson's last *summary*, a page with the table of all runs.
//!
//! A lesson has up to two *parts*: the main lesson, and the advanced chapters after it. Each may have several summaries
//! or none.

use std::ops::Range;

use retryscope_core::internal::spec::RunSpec;
use retryscope_core::lesson::View;

use super::{LessonState, PageKind};

impl LessonState {
    /// Goes to the last summary of the main lesson, or else to its last page.
    pub(crate) fn go_to_closing_page(&mut self) {
        self.page_index = self.closing_page_index();
    }

    /// Whether this page closes the main lesson: it is the last summary, or the last page if there is no summary.
    pub(crate) fn is_on_closing_page(&self) -> bool {
        self.page_index == self.closing_page_index()
    }

    /// The index of the main lesson's last summary, or of its last page if it has no summary.
    pub(super) fn closing_page_index(&self) -> usize {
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
    pub(crate) fn is_on_selectable_summary(&self) -> bool {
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
