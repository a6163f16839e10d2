//! A lesson together with the way that its pages are presented.
//!
//! The *main* chapters form the talk, and the optional *advanced* chapters follow its end.
//! Independently of that, a chapter can be *extra*, which `--short` skips.

use std::sync::LazyLock;

use super::{BeatStaging, Lesson, check, full_text};
use crate::model::{Task, json};

/// Everything in a lesson file.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Talk {
    /// The chapters and beats, including the advanced ones.
    pub lesson: Lesson,
    /// The presentation of each of the lesson's beats.
    pub staging: Vec<BeatStaging>,
    /// The number of main chapters. They come first in `lesson.chapters`, and the rest are advanced.
    pub main_chapters: usize,
}

impl Talk {
    /// Parses and validates a lesson file.
    ///
    /// # Errors
    ///
    /// Returns all errors in file order. If the JSON or the chapter structure is invalid, the beats are not checked.
    pub fn from_json(text: &str) -> Result<Self, json::Errors> {
        check::parse_talk(text)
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

    /// Moves the advanced chapters behind the others, because a file may list the talk's closing page after them.
    /// `is_advanced` has one entry for each chapter.
    pub(super) fn with_advanced_chapters_last(lesson: Lesson, staging: Vec<BeatStaging>, is_advanced: &[bool]) -> Self {
        // If only the middle one of three chapters is advanced, `old_indices` is [0, 2, 1].
        let (advanced, main): (Vec<usize>, Vec<usize>) = (0..is_advanced.len()).partition(|index| is_advanced[*index]);
        let main_chapters = main.len();
        let old_indices = [main, advanced].concat();
        let chapters = old_indices.iter().map(|old| lesson.chapters[*old].clone()).collect();

        // Each beat moves with its chapter.
        let mut staged_beats: Vec<_> = lesson.beats.into_iter().zip(staging).collect();
        for (beat, _) in &mut staged_beats {
            beat.chapter = old_indices.iter().position(|old| *old == beat.chapter).expect("every chapter is listed");
        }
        staged_beats.sort_by_key(|(beat, _)| beat.chapter);
        let (beats, staging) = staged_beats.into_iter().unzip();

        Self { lesson: Lesson { chapters, beats, ..lesson }, staging, main_chapters }
    }
}

impl From<Lesson> for Talk {
    /// Gives every beat the default staging, which emphasises nothing.
    fn from(lesson: Lesson) -> Self {
        let staging = vec![BeatStaging::default(); lesson.beats.len()];
        Self { staging, main_chapters: lesson.chapters.len(), lesson }
    }
}
