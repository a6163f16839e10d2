//! Puts a playback at a given moment, without playing up to it.
//!
//! A playback's `PlaybackPosition` has the simulated time twice: `clock_time` is rounded for the clock's label, and
//! `exact_time` is exact, so that messages move smoothly.

use retryscope_core::model::Time;

use super::OngoingPlayback;
use crate::app::App;
use crate::runs::pace::Pace;
use crate::runs::schedule::{PlaybackPosition, PlaybackRange, PlaybackSchedule};

impl App {
    /// Pauses all runs of the summary at `clock_time`. The summary's only clock is its playback, so this starts one
    /// first.
    pub(in crate::app) fn seek_in_summary(&mut self, clock_time: Time) {
        self.replay();
        self.player.pause();
        let Some(OngoingPlayback { schedule, position }) = &mut self.place.playback else { return };
        // The schedule would round the clock to a tick or an event, so set the requested time itself.
        *position = PlaybackPosition {
            clock_time,
            exact_time: clock_time,
            ..schedule.position(schedule.playing_time(clock_time))
        };
        if clock_time >= schedule.range().end {
            self.finish_playback();
        }
    }

    /// Sets up one frame of an export: playing at a position or, with `None`, finished.
    pub(crate) fn show_position(&mut self, position: Option<PlaybackPosition>) {
        self.player.playing = position.is_some();
        if let Some(position) = position {
            self.set_clock(position.clock_time);
            // The export takes its positions from a schedule of its own, so this one is empty.
            let schedule =
                PlaybackSchedule::new(&[], Pace::RUN, PlaybackRange::between(position.clock_time, position.clock_time));
            self.place.playback = Some(OngoingPlayback { schedule, position });
            self.place.page_progress = self.place.page_progress.marked_unfinished();
        } else {
            self.place.playback = None;
            self.clamp_clock_to_run();
            self.place.page_progress = self.place.page_progress.marked_finished();
        }
    }
}
