//! Compares a lesson with its edited file, and takes that file's pages.

use std::ops::Range;

use retryscope_core::lesson::{MarkedRun, ResolvedQuestion, Staging, View};
use retryscope_core::model::spec::RunSpec;
use retryscope_core::model::{Text, Time};

use super::{LessonState, PageKind, Poll, QuestionBeats, QuestionIdentity};

/// The words of a question and of its options.
type QuestionWording<'a> = (&'a str, Vec<&'a str>);

/// The part of a page that an edit has changed, by the moment at which it is on screen.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum EditedPart {
    /// The sentence that shows while the page plays.
    Setup,
    Stop,
    /// The feedback of the option with this index, which an answer page shows only to those who chose it.
    Feedback(usize),
    /// Anything else.
    FinishedPage,
}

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

    /// What has changed on the page of `edited` that has this index. If the finished page has other words, they win.
    pub(crate) fn edited_part_of(&self, edited: &Self, index: usize) -> EditedPart {
        let page = edited.pages[index];
        let Some(old_page) = self.pages.get(index).copied() else { return EditedPart::FinishedPage };
        if old_page.kind != page.kind || self.text_with_question(old_page) != edited.text_with_question(page) {
            return EditedPart::FinishedPage;
        }

        let (old, new) = (self.content_of(index), edited.content_of(index));
        let setup = new.staging.headline_while_playing.as_ref();
        if setup.is_some() && setup != old.staging.headline_while_playing.as_ref() {
            return EditedPart::Setup;
        }
        let stop = new.staging.stop.as_ref();
        let has_same_run = old.run_and_end_time == new.run_and_end_time;
        if stop.is_some() && stop != old.staging.stop.as_ref() && has_same_run {
            return EditedPart::Stop;
        }

        let (Some(old_answer), Some(new_answer)) = (old.answer, new.answer) else { return EditedPart::FinishedPage };
        let mut options = old_answer.options.iter().zip(&new_answer.options);
        let edited_option = options.position(|(old, new)| old.why != new.why || old.see != new.see);
        edited_option.map_or(EditedPart::FinishedPage, EditedPart::Feedback)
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

    /// The polls of the questions that `edited` no longer has.
    pub(crate) fn polls_dropped_by(&self, edited: &Self) -> impl Iterator<Item = &Poll> {
        let polls = self.questions_with_polls().map(|(.., poll)| poll).zip(self.questions_in(edited));
        polls.filter(|(_, new_index)| new_index.is_none()).map(|(poll, _)| poll)
    }

    /// The index of each question among those of `edited`, if it is still there.
    fn questions_in(&self, edited: &Self) -> Vec<Option<usize>> {
        QuestionIdentity::matches(&QuestionIdentity::all_of(self), &QuestionIdentity::all_of(edited))
    }

    /// Keeps the page's number as far as that page exists, and the answers to the questions that are still there.
    pub(crate) fn adopt_edited(&mut self, mut edited: Self) {
        let QuestionBeats(new_beats) = QuestionBeats::of(&edited);
        for ((.., poll), new_index) in self.questions_with_polls().zip(self.questions_in(&edited)) {
            if let Some(new_index) = new_index {
                edited.polls[new_beats[new_index]].clone_from(poll);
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

pub(super) fn wording_of(question: &ResolvedQuestion) -> QuestionWording<'_> {
    (question.ask.as_str(), question.options.iter().map(|option| option.text.as_str()).collect())
}
