//! Moves the open screen's simulated clock straight to a time.
//!
//! If the user chooses the time, call `seek`, which pauses there and works on every screen.
//!
//! If the runs change under the clock, call `clamp_clock_to_run` or `fit_clock_to_visible_runs`. For example, a clock
//! at 60 s moves back to 34 s if the new run ends there. These two do not pause, so a clock that was playing goes on
//! from its new time.

use retryscope_core::model::Time;

use super::App;

impl App {
    /// Pauses at a time that the user has chosen.
    pub(super) fn seek(&mut self, at: Time) {
        // A run is *live* while the lab is still recording it. Its clock follows the present, until the user seeks.
        if let Some(live) = &mut self.live {
            live.follows_traffic = false;
        }
        if self.shows_summary() {
            self.seek_in_summary(at);
        } else if self.is_on_lesson_page() {
            self.seek_in_lesson(at.min(self.end_of_visible_runs()));
        } else {
            self.pause_at(at.min(self.end_of_visible_runs()));
        }
    }

    /// Pauses at exactly this time, even if the current run ends earlier.
    pub(super) fn pause_at(&mut self, at: Time) {
        self.player.pause();
        self.place.jump_clock_to(at);
        // If the user now picks another strategy or fault, that run opens at this time too.
        self.place.grid.set_requested_time(at);
    }

    /// Sets the clock, clamped to the end of the run. This does not pause the player.
    pub fn set_clock(&mut self, at: Time) {
        self.place.jump_clock_to(at.min(self.end_of_run()));
    }

    /// Moves the clock back if the current run ends earlier. Even if the time stays, the old run's playback schedule is
    /// discarded. Playing on builds a new schedule.
    pub(super) fn clamp_clock_to_run(&mut self) {
        self.set_clock(self.clock_time());
    }

    /// Like `clamp_clock_to_run`, but for all runs on screen, and a clock that was at the end moves to the new end.
    pub(super) fn fit_clock_to_visible_runs(&mut self, was_at_end: bool) {
        let end = self.end_of_visible_runs();
        let at = if was_at_end { end } else { self.clock_time().min(end) };
        self.place.jump_clock_to(at);
    }
}
