//! What the menu lists.

use crate::keys::menu::{ENTRIES, Entry};
use crate::lesson::state::LessonState;

pub(crate) struct Contents<'a> {
    pub(super) entries: Vec<&'static Entry>,
    /// The lesson whose chapters follow the entries. A seat has none.
    pub(super) lesson: Option<&'a LessonState>,
}

impl<'a> Contents<'a> {
    pub(crate) fn with_lesson(lesson: &'a LessonState) -> Self {
        Self { entries: ENTRIES.iter().collect(), lesson: Some(lesson) }
    }

    pub(crate) fn of_seat() -> Self {
        Self { entries: ENTRIES.iter().filter(|entry| entry.action.works_in_seat()).collect(), lesson: None }
    }
}
