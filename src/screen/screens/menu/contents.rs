//! What the menu lists.

use crate::keys::Action;
use crate::keys::menu::{ENTRIES, MenuEntry, WORKSHOP_ENTRIES};
use crate::lesson::state::LessonState;

pub(crate) struct MenuContents<'a> {
    pub(super) headline: &'static str,
    pub(super) entries: Vec<&'static MenuEntry>,
    /// The lesson whose chapters follow the entries. A seat has none.
    pub(super) lesson: Option<&'a LessonState>,
}

impl<'a> MenuContents<'a> {
    pub(crate) fn with_lesson(lesson: &'a LessonState) -> Self {
        Self {
            headline: "Follow the lesson, or explore on your own.",
            entries: ENTRIES.iter().collect(),
            lesson: Some(lesson),
        }
    }

    pub(crate) fn of_workshop(lesson: &'a LessonState) -> Self {
        // A workshop has its own entries for the lesson, the quizzes and the levels.
        let others =
            ENTRIES.iter().filter(|entry| !matches!(entry.action, Action::Lesson | Action::Quiz | Action::Challenges));
        let entries = WORKSHOP_ENTRIES.iter().chain(others).collect();
        Self { headline: "Open a part of the workshop. Phones follow you.", entries, lesson: Some(lesson) }
    }

    pub(crate) fn of_seat() -> Self {
        Self {
            headline: "Play, or explore the runs.",
            entries: ENTRIES.iter().filter(|entry| entry.action.works_in_seat()).collect(),
            lesson: None,
        }
    }

    /// The number of entries before the chapters.
    pub(crate) const fn entry_count(&self) -> usize {
        self.entries.len()
    }
}
