//! The parts of lessons that the screen, the exports and the command line share.

pub use crate::challenge::built_in::challenge_about;
pub use crate::lesson::check::idle_marks;
pub use crate::lesson::retelling::quiz_about;
use crate::lesson::rewording::Rewording;
pub use crate::lesson::staging::{Bar, Step};
pub use crate::lesson::template::{OwnLesson, full_text_with_drift};
use crate::lesson::{BeatStaging, Code, Listing, Staging};
use crate::model::{SimDuration, Task, Text};

/// The numbered steps of a page's code, in order. Generated code has none.
pub fn steps(code: &Code) -> &[Step] {
    match code {
        Code::Own(Listing { steps, .. }) => steps,
        Code::Harness | Code::Service => &[],
    }
}

/// The bar chart of a text slide. Empty if it has none.
pub fn bars(page: &Staging) -> &[Bar] {
    &page.bars
}

/// The presenter note of a beat's answer page, if it has its own.
pub const fn answer_note(beat: &BeatStaging) -> Option<&Text> {
    beat.answer_note.as_ref()
}

/// The time that the speaker plans for a beat's whole chapter.
pub const fn chapter_duration(beat: &BeatStaging) -> Option<SimDuration> {
    beat.chapter_duration
}

/// The name of the argument that the lesson's model rewords, and its value in the retry.
pub fn reworded_argument(task: &Task) -> [String; 2] {
    let Rewording { name, retry, .. } = Rewording::of(task, false);
    [name, retry]
}
