//! Compares a lesson with its edited file, and takes that file's pages.

use std::ops::Range;

use retryscope_core::internal::spec::RunSpec;
use retryscope_core::lesson::{MarkedRun, ResolvedQuestion, Staging, View};
use retryscope_core::model::{Text, Time};

use super::{LessonState, PageKind};

/// The words of a question and of its options. Votes belong to these words, whatever else is edited.
type QuestionWording<'a> = (&'a str, Vec<&'a str>);

/// What the audience and the speaker see of one page.
#[derive(PartialEq)]
struct PageContent<'a> {
    /// Only the title page can show it.
    lesson_title: Option<&'a Text>,
    chapter_title: &'a Text,
    screen: View,
    /// `None` on a slide.
    run_and_end_time: Option<(RunSpec, Time)>,
    hides_future: bool,
    marks: &'a [MarkedRun],
    staging: &'a Staging,
    narration: &'a [Text],
    note: Option<&'a Text>,
    question: Option<QuestionWording<'a>>,
    answer: Option<&'a ResolvedQuestion>,
}

impl LessonState {
    /// The index of the first page of `edited` that differs. If pages were only cut from the end of the main lesson or
    /// of the advanced chapters, it is the last page that is left.
    pub(crate) fn first_changed_page(&self, edited: &Self) -> Option<usize> {
        for (old_pages, new_pages) in self.parts().into_iter().zip(edited.parts()) {
            let pairs = old_pages.clone().zip(new_pages.clone());
            let same_count = pairs.take_while(|(old, new)| self.content_of(*old) == edited.content_of(*new)).count();
            if same_count < old_pages.len().max(new_pages.len()) {
                return Some((new_pages.start + same_count).min(new_pages.end - 1));
            }
        }
        None
    }

    /// The pages of the main lesson, and those of the advanced chapters.
    fn parts(&self) -> [Range<usize>; 2] {
        [0..self.main_page_count(), self.main_page_count()..self.pages.len()]
    }

    fn content_of(&self, index: usize) -> PageContent<'_> {
        let page = self.pages[index];
        let beat = &self.lesson.beats[page.beat];
        let staging = self.staging_of(page);
        let shows_lesson_title = index == 0 && staging.headline.is_none() && staging.slide.is_none();
        PageContent {
            lesson_title: shows_lesson_title.then_some(&self.lesson.title),
            chapter_title: &beat.title,
            screen: beat.screen,
            run_and_end_time: staging.slide.is_none().then(|| self.run_and_end_time_of(page)),
            hides_future: beat.hidden,
            marks: &beat.mark,
            staging,
            narration: self.narration_of(page),
            note: self.presenter_note_of(page),
            question: beat.question.as_ref().map(wording_of),
            answer: if page.kind == PageKind::Answer { beat.question.as_ref() } else { None },
        }
    }

    pub(crate) fn question_wordings(&self) -> Vec<QuestionWording<'_>> {
        self.questions_with_polls().map(|(_, question, _)| wording_of(question)).collect()
    }

    /// Keeps the page's number as far as that page exists, and the answers to the questions that are worded as before.
    pub(crate) fn adopt_edited(&mut self, mut edited: Self) {
        let mut old_polls: Vec<_> =
            self.questions_with_polls().map(|(_, question, poll)| (wording_of(question), poll)).collect();
        for (beat, poll) in edited.lesson.beats.iter().zip(&mut edited.polls) {
            let Some(wording) = beat.question.as_ref().map(wording_of) else { continue };
            if let Some(index) = old_polls.iter().position(|(old_wording, _)| *old_wording == wording) {
                poll.clone_from(old_polls.remove(index).1);
            }
        }

        let page_count = if self.is_advanced() { edited.pages.len() } else { edited.main_page_count() };
        edited.page_index = self.page_index.min(page_count - 1);
        if self.pages != edited.pages {
            self.seen_pages.clear();
        }
        self.replace_pages(edited);
    }

    pub(crate) fn chapter_of_page(&self, index: usize) -> usize {
        self.lesson.beats[self.pages[index].beat].chapter
    }
}

fn wording_of(question: &ResolvedQuestion) -> QuestionWording<'_> {
    (question.ask.as_str(), question.options.iter().map(|option| option.text.as_str()).collect())
}
