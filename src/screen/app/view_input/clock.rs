//! What the clock on screen says: its time, and whether it is playing, paused or at its end.

use retryscope_core::model::Time;

use crate::app::App;
use crate::frame::input::{Clock, PlaybackStatus};

impl App {
    pub(super) fn clock(&self) -> Clock {
        let end = self.end_of_visible_runs();
        // How far the animation has got. `None` unless a run is playing, or is paused midway.
        let playback_position = self.playback_position();
        // The clock's label advances in steps, but the arrows of the messages must move smoothly. So the exact time may
        // be 12.4 s while the clock still says 12 s.
        let exact_time = playback_position.map(|position| position.exact_time);
        let is_skipping_wait = playback_position.is_some_and(|position| position.is_fast_forwarding);
        Clock {
            at: self.clock_time(),
            animated_at: exact_time.unwrap_or(self.clock_time()),
            // The summary needs no time outside an animation, because it then shows every run at its end.
            summary_playback_time: if self.shows_summary() { exact_time } else { None },
            end,
            // A run is *live* while the lab is still recording it from a real client. Its end is the present.
            live_end: if self.live.is_some() { Some(self.end_of_run()) } else { None },
            long_wait: self.long_wait_to_next_event(),
            playback: self.playback_status(end),
            playback_position,
            is_fast_forwarding: self.player.playing && is_skipping_wait,
        }
    }

    fn playback_status(&self, end_of_visible_runs: Time) -> PlaybackStatus {
        if let Some(left) = self.time_to_next_page() {
            return PlaybackStatus::NextPageIn(left);
        }
        if let Some(live) = &self.live {
            return if live.follows_traffic { PlaybackStatus::Live } else { PlaybackStatus::Frozen };
        }
        if self.player.playing {
            return PlaybackStatus::Playing { speed_factor: self.speed_factor() };
        }
        if self.is_mid_playback() || self.is_page_unfinished() {
            return PlaybackStatus::Paused;
        }
        // A finished lesson page is a still picture, even if it ends in the middle of its run.
        if self.is_on_lesson_page() {
            return PlaybackStatus::Still;
        }
        // The run has not been started, or the user is stepping through it by hand.
        if self.clock_time() < end_of_visible_runs {
            return PlaybackStatus::Paused;
        }
        PlaybackStatus::Ended
    }
}
