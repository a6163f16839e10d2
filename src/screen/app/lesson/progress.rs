//! Says how far a lesson page has played, which decides whether its text may appear.
//!
//! A page is *unfinished* until it has played its run up to the page's *end time*. Suppose that this time is 30 s:
//!
//! | The speaker | The clock | [`Progress`] |
//! |---|---|---|
//! | turns forward to the page, and pauses | 10 s | `FirstPlay` |
//! | plays on to the end | 30 s | `Played` |
//! | steps back with `<` | 29 s | still `Played` |
//! | replays with `r` | 0 s | `Replay` |
//! | later turns back to the page, or jumps to it | 30 s | `OpenedAtEnd` |

use retryscope_core::model::Text;

use crate::app::{App, PlaceView};
use crate::lesson::state::PageKind;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::app) enum Progress {
    /// Finished, without having played.
    OpenedAtEnd,
    /// Unfinished, and nobody has seen the end yet.
    FirstPlay,
    /// Finished, after playing.
    Played,
    /// Unfinished, but the audience has seen the end before.
    Replay,
}

impl Progress {
    /// The progress once a replay starts, or an export draws a frame from the middle of the run.
    pub(in crate::app) const fn marked_unfinished(self) -> Self {
        match self {
            Self::FirstPlay => Self::FirstPlay,
            Self::OpenedAtEnd | Self::Played | Self::Replay => Self::Replay,
        }
    }

    /// The progress once the clock reaches the page's end time.
    pub(in crate::app) const fn marked_finished(self) -> Self {
        match self {
            // The user has only stepped back and returned to the end, which is not a replay.
            Self::OpenedAtEnd => Self::OpenedAtEnd,
            Self::FirstPlay | Self::Played | Self::Replay => Self::Played,
        }
    }
}

impl App {
    /// Whether the current page has yet to reach its end time. Its clock may be moving or paused.
    pub(crate) fn is_page_unfinished(&self) -> bool {
        self.is_on_lesson_page() && matches!(self.place.page_progress, Progress::FirstPlay | Progress::Replay)
    }

    /// Whether an answer page is unfinished. The answer stays hidden until its run has ended.
    pub fn is_playing_answer(&self) -> bool {
        self.is_page_unfinished() && self.lesson_or_quiz.page().kind == PageKind::Answer
    }

    /// Whether nobody has seen the end of the lesson's page yet. Another screen may cover that page.
    pub(super) fn is_page_on_first_play(&self) -> bool {
        let page = self.places().rfind(|place| place.view() == PlaceView::LessonPage);
        page.is_some_and(|page| page.page_progress == Progress::FirstPlay)
    }

    /// Whether the page's text or question is still hidden, because its run has not ended.
    pub(in crate::app) fn is_page_text_withheld(&self) -> bool {
        self.sentence_while_playing().is_some()
    }

    /// The sentence that replaces the page's text until its run has ended. At first this is the *setup sentence*,
    /// which introduces the run. A page may wait for the speaker at a *planned stop*, and shows the sentence about
    /// that stop from then on. A page with neither sentence shows its text at once.
    pub(in crate::app) fn sentence_while_playing(&self) -> Option<&Text> {
        if !self.is_page_unfinished() {
            return None;
        }
        match self.lesson_or_quiz.stop_sentence() {
            Some(sentence) if self.has_reached_planned_stop() => Some(sentence),
            _ => self.lesson_or_quiz.setup_sentence(),
        }
    }

    /// Whether the clock is moving to the current page's end time.
    pub fn is_animating(&self) -> bool {
        self.is_on_lesson_page() && self.player.playing
    }

    /// Whether the page is finished, and no *playback* is under way. A playback moves the clock, and survives a pause.
    /// A finished page has one if the user steps back, and then plays on.
    pub(in crate::app) fn has_finished_playing(&self) -> bool {
        !self.is_mid_playback() && !self.is_page_unfinished()
    }

    /// Whether the user has stepped the clock away from the page's end time. For example, a page has played to 30 s,
    /// and the user presses `<` to look at an earlier moment.
    pub(crate) fn has_user_moved_clock(&self) -> bool {
        // A step discards the playback. So if there still is a playback, the user has not set the current time.
        if self.is_mid_playback() {
            return false;
        }
        self.is_on_lesson_page() && self.shows_run_screen() && self.clock_time() != self.page_end_time()
    }
}
