//! Where a lesson page is relative to its *planned stop*, at which it pauses its run and waits for the speaker.
//!
//! During a playback, the page has a schedule, which gives the stop in playing time, such as 3 s into the
//! animation. Without a playback, only the run's simulated clock is known.

use super::OngoingPlayback;
use crate::app::App;
use crate::lesson::input::StopProgress;

impl App {
    pub(in crate::app) fn planned_stop_progress(&self) -> StopProgress {
        if self.is_at_planned_stop() {
            StopProgress::Waiting
        } else if self.has_reached_planned_stop() {
            StopProgress::Passed
        } else {
            StopProgress::NotReached
        }
    }

    pub(in crate::app) fn is_at_planned_stop(&self) -> bool {
        let Some(OngoingPlayback { schedule, position }) = &self.place.playback else { return false };
        !self.player.playing && schedule.stop_playing_time() == Some(position.played)
    }

    /// Whether the page is at its stop or beyond it.
    pub(in crate::app) fn has_reached_planned_stop(&self) -> bool {
        match &self.place.playback {
            Some(OngoingPlayback { schedule, position }) => {
                schedule.stop_playing_time().is_some_and(|stop| stop <= position.played)
            }
            None => self.has_clock_reached_stop(),
        }
    }

    /// Whether the user has stepped the run's clock to the stop or beyond.
    fn has_clock_reached_stop(&self) -> bool {
        // Only a summary needs its runs to find its stop, and a summary has no clock without a playback.
        let runs_of_summary = [];
        self.lesson_or_quiz.speaker_stop(&runs_of_summary).is_some_and(|stop| stop.at <= self.clock_time())
    }
}
