//! Says what a playback covers on each screen: which runs, at which pace, and up to which time.
//!
//! Most screens play their visible runs, and keep their time in `place.clock_time`. The *summary*, the table of all
//! runs, plays its whole grid. Outside a playback, it shows every run at its end, whatever that clock reads.
//!
//! A lesson page can show the summary as its picture. Then both `is_on_lesson_page` and `shows_summary` are true.

use retryscope_core::model::Time;
use retryscope_core::trace::Trace;

use crate::app::{App, PlaceView};
use crate::runs::clock;
use crate::runs::pace::Pace;
use crate::runs::schedule::{PlaybackRange, PlaybackSchedule};

impl App {
    /// Plans a playback of the open screen, from the simulated time `start`.
    pub(super) fn schedule_from(&self, start: Time) -> PlaybackSchedule {
        let runs = self.runs_on_clock();
        if self.is_on_lesson_page() {
            return self.lesson_or_quiz.playback_schedule(&runs, start);
        }

        let end = clock::end(&runs);
        // A caller of the library can ask for an earlier end, with `Player::play_until`.
        let requested_end = self.player.animation_end().unwrap_or(end);
        let range = PlaybackRange::between(start, requested_end.min(end));
        match self.active_view() {
            PlaceView::Summary => PlaybackSchedule::new(&runs, Pace::SUMMARY, range),
            PlaceView::Fix => PlaybackSchedule::new(&runs, Pace::FIX, range),
            _ => PlaybackSchedule::new(&runs, Pace::RUN, range),
        }
    }

    /// The runs that a playback moves together: every run of the summary, or else the runs on screen.
    pub(in crate::app) fn runs_on_clock(&self) -> Vec<&Trace> {
        if !self.shows_summary() {
            return self.visible_runs();
        }
        self.grid().cells().filter_map(|cell| self.grid().run(cell)).map(|run| &**run).collect()
    }

    /// The simulated time that the screen shows.
    pub(in crate::app) fn time_on_screen(&self) -> Time {
        match self.playback_position() {
            Some(position) => position.clock_time,
            None if self.shows_summary() => clock::end(&self.runs_on_clock()),
            None => self.clock_time(),
        }
    }

    /// Whether the time on screen is short of the end. This holds again if the user steps back on a finished page.
    pub(in crate::app) fn has_more_to_play(&self) -> bool {
        if self.is_mid_playback() {
            return true;
        }
        // Outside a playback, the summary shows its runs at their end.
        if self.shows_summary() {
            return false;
        }
        // A lesson page may end before its run does, for example at the timeout.
        let end = if self.is_on_lesson_page() { self.page_end_time() } else { self.end_of_visible_runs() };
        self.clock_time() < end
    }

    /// `place.clock_time` belongs to the grid's current run. The summary and a game play other runs, so they leave that
    /// clock alone.
    pub(super) fn playback_moves_clock_of_place(&self) -> bool {
        !matches!(self.drawn_view(), PlaceView::Summary | PlaceView::Game)
    }

    /// Captions describe a run's events on screens such as Explore.
    pub(super) fn playback_has_captions(&self) -> bool {
        !self.is_on_lesson_page() && !self.shows_summary()
    }
}
