//! A lesson together with the way that its pages are presented.
//!
//! A *beat* is one step of a chapter. `--short` skips the *extra* chapters. *Advanced* chapters are optional ones after
//! the end of the talk, and all others are *main* chapters.

use std::sync::LazyLock;

use super::{BeatStaging, Lesson, ResolvedBeat, check, full_text};
use crate::model::{Task, json};

/// Everything in a lesson file.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Talk {
    /// The chapters and beats, including the advanced ones.
    pub lesson: Lesson,
    /// The presentation of each of the lesson's beats.
    pub staging: Vec<BeatStaging>,
    /// The number of chapters before the advanced ones, which the last of these links to.
    pub main_chapters: usize,
}

impl Talk {
    /// Parses and validates a lesson file.
    ///
    /// # Errors
    ///
    /// Returns all errors in file order. If the JSON or the chapter structure is invalid, the beats are not checked.
    pub fn from_json(text: &str) -> Result<Self, json::Errors> {
        check::talk(text)
    }

    /// The talk that comes with the program, about a payment.
    pub fn built_in() -> Self {
        static TALK: LazyLock<Talk> =
            LazyLock::new(|| Talk::about(&Task::default()).expect("the built-in lesson passes its check"));
        TALK.clone()
    }

    /// The built-in talk about another task.
    ///
    /// # Errors
    ///
    /// The task's arguments are so large that the lesson exceeds the size limit of a file.
    pub fn about(task: &Task) -> Result<Self, json::Errors> {
        Self::from_json(&full_text(task))
    }

    /// The talk without its extra chapters. Empty if all chapters are extra.
    #[must_use]
    pub fn short(self) -> Self {
        let chapters = &self.lesson.chapters;
        let mut staging = Vec::new();
        for (beat, full) in self.lesson.beats.iter().zip(self.staging) {
            if !chapters[beat.chapter].extra {
                staging.push(BeatStaging { chapter_duration: full.short_chapter_duration, ..full });
            }
        }
        let main_chapters = chapters.iter().take(self.main_chapters).filter(|chapter| !chapter.extra).count();
        Self { lesson: self.lesson.short(), staging, main_chapters }
    }

    /// Moves the advanced chapters behind the others, so that a file can end with a closing page.
    pub(super) fn with_advanced_chapters_last(lesson: Lesson, staging: Vec<BeatStaging>, is_advanced: &[bool]) -> Self {
        let mut order: Vec<usize> = (0..is_advanced.len()).collect();
        order.sort_by_key(|chapter| is_advanced[*chapter]);
        let chapters = order.iter().map(|chapter| lesson.chapters[*chapter].clone()).collect();
        let mut pages: Vec<_> = lesson.beats.into_iter().zip(staging).collect();
        for (beat, _) in &mut pages {
            beat.chapter = order.iter().position(|chapter| *chapter == beat.chapter).expect("every chapter is listed");
        }
        pages.sort_by_key(|(beat, _)| beat.chapter);
        let (beats, staging) = pages.into_iter().unzip();
        let main_chapters = is_advanced.iter().filter(|is_advanced| !**is_advanced).count();
        Self { lesson: Lesson { chapters, beats, ..lesson }, staging, main_chapters }
    }

    /// The main chapters and the advanced ones, as two lessons with the same title.
    pub(super) fn split(self) -> [Lesson; 2] {
        let mut main = self.lesson;
        let first_advanced = main.beats.partition_point(|beat| beat.chapter < self.main_chapters);
        let renumber = |beat: ResolvedBeat| ResolvedBeat { chapter: beat.chapter - self.main_chapters, ..beat };
        let advanced = Lesson {
            title: main.title.clone(),
            about: main.about.clone(),
            chapters: main.chapters.split_off(self.main_chapters),
            beats: main.beats.drain(first_advanced..).map(renumber).collect(),
        };
        [main, advanced]
    }
}

impl From<Lesson> for Talk {
    /// Presents every beat on its screen, with nothing emphasised.
    fn from(lesson: Lesson) -> Self {
        let staging = vec![BeatStaging::default(); lesson.beats.len()];
        Self { staging, main_chapters: lesson.chapters.len(), lesson }
    }
}
