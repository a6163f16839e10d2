//! The presenter's notes, for the second terminal and for the audience's screen.

use std::time::Duration;

use retryscope_core::model::Text;
use serde::{Deserialize, Serialize};

use super::state::LessonState;

/// The current page, its notes and the next page.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", deny_unknown_fields)]
pub struct PresenterNotes {
    pub title: Text,
    /// Elapsed time of the talk, in seconds.
    pub talked_s: u64,
    /// The text of the current page.
    pub say: Vec<Text>,
    /// A description of the current screen, if it is not the lesson.
    pub now: Option<Text>,
    pub note: Option<Text>,
    /// Each option of the open question: whether it is right, its text, and its votes in the current round.
    pub answers: Vec<(bool, Text, u16)>,
    /// The text of the next page.
    pub next: Vec<Text>,
}

/// The page's note for the audience's screen. Once the talk timer runs, it also says how far the talk is from its
/// schedule, as in `Note (1:30 behind): …`.
pub(crate) fn on_screen(lesson: &LessonState, talk_time: Duration) -> String {
    let note = if lesson.begun {
        lesson.presenter_note().map_or("none for this page.", |note| &**note)
    } else {
        "the lesson has not started. F5 or l opens it."
    };
    let planned_slot = if talk_time.is_zero() { None } else { lesson.schedule_slot() };
    match planned_slot.and_then(|slot| slot.deviation_text(talk_time.as_secs())) {
        Some(deviation) => format!("Note ({deviation}): {note}"),
        None => format!("Note: {note}"),
    }
}
