//! Says how far a lesson page has played, which decides whether its text may appear.
//!
//! A page is *unfinished* until it has played its run up to the page's *end time*. A *playback* is the animation that
//! moves the clock. It survives a pause, but ends at the end time, or when the user steps the clock by hand.
//!
//! Suppose that the end time is 30 s:
//!
//! | The speaker | The clock | [`Progress`] | The page | The playback |
//! |---|---|---|---|---|
//! | turns forward to the page, and pauses | 10 s | `FirstPlay` | unfinished | paused |
//! | plays on to the end | 30 s | `Played` | finished | none |
//! | steps back with `<` | 29 s | `Played` | finished | none |
//! | plays on from there | 29 s | `Played` | finished | moving |
//! | replays with `r` | 0 s | `Replay` | unfinished | moving |
//! | later turns back to the page, or jumps to it | 30 s | `OpenedAtEnd` | finished | none |
//!
//! Some pages also have a *planned stop*, at which the playback pauses and waits for the speaker.

use retryscope_core::model::Text;

use crate::app::{App, PlaceView};
use crate::lesson::state::PageKind;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::app) enum Progress {
    /// Finished, without having played. `←` goes straight to the previous page.
    OpenedAtEnd,
    /// Unfinished, and nobody has seen the end yet.
    FirstPlay,
    /// Finished, after playing. `←` first rewinds to the planned stop, if there is one.
    Played,
    /// Unfinished, but the audience has seen the end before.
    Replay,
}

impl Progress {
    /// The progress once the page is rewound to play again.
    pub(in crate::app) const fn marked_unfinished(self) -> Self {
        match self {
            Self::FirstPlay => Self::FirstPlay,
            Self::OpenedAtEnd | Self::Played | Self::Replay => Self::Replay,
        }
    }

    /// The progress once the clock reaches the page's end time.
    pub(in crate::app) const fn marked_finished(self) -> Self {
        match self {
            Self::FirstPlay | Self::Replay => Self::Played,
            // The page was already finished.
            Self::OpenedAtEnd | Self::Played => self,
        }
    }
}

impl App {
    /// Whether the current page has yet to reach its end time. Its clock may be moving or paused.
    pub(crate) fn is_page_unfinished(&self) -> bool {
        self.is_on_lesson_page() && matches!(self.place.page_progress, Progress::FirstPlay | Progress::Replay)
    }

    pub(super) fn is_page_finished(&self) -> bool {
        !self.is_page_unfinished()
    }

    /// Whether an answer page is unfinished. The answer stays hidden until its run has ended.
    pub fn is_playing_answer(&self) -> bool {
        self.is_page_unfinished() && self.lesson_or_quiz.page().kind == PageKind::Answer
    }

    /// Whether nobody has seen the end of the lesson's page yet. This also works while another screen, such as "Why",
    /// covers the page.
    pub(super) fn is_page_on_first_play(&self) -> bool {
        let page = self.places().rfind(|place| place.view() == PlaceView::LessonPage);
        page.is_some_and(|page| page.page_progress == Progress::FirstPlay)
    }

    /// Whether the page's text or question is still hidden, because its run has not ended.
    pub(in crate::app) fn is_page_text_withheld(&self) -> bool {
        self.sentence_while_playing().is_some()
    }

    /// The sentence that replaces an unfinished page's text, if the page has one. The *setup sentence* introduces the
    /// run. From the planned stop onwards, the *stop sentence* takes over.
    pub(in crate::app) fn sentence_while_playing(&self) -> Option<&Text> {
        if self.is_page_finished() {
            return None;
        }
        match self.lesson_or_quiz.stop_sentence() {
            Some(sentence) if self.has_reached_planned_stop() => Some(sentence),
            _ => self.lesson_or_quiz.setup_sentence(),
        }
    }

    /// Whether the current page's playback is moving.
    pub fn is_animating(&self) -> bool {
        self.is_on_lesson_page() && self.player.playing
    }

    /// Whether the page is finished, and has no playback, either moving or paused.
    pub(in crate::app) fn is_page_finished_and_at_rest(&self) -> bool {
        self.is_page_finished() && !self.is_mid_playback()
    }

    /// Whether the user has stepped the clock away from the page's end time. For example, a page has played to 30 s,
    /// and the user presses `<` to look at an earlier moment.
    pub(crate) fn has_user_moved_clock(&self) -> bool {
        // During a playback, the time on the clock comes from that playback, and not from the user.
        if self.is_mid_playback() {
            return false;
        }
        self.is_on_lesson_page() && self.shows_run_screen() && self.clock_time() != self.page_end_time()
    }
}
