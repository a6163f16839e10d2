//! Converts between wall time and playing time, at the speed that the user has chosen.
//!
//! At 2x, 100 ms of wall time advance the playback by 200 ms. Playback waits while a popup, such as the help, is open.

use std::time::Duration;

use super::OngoingPlayback;
use crate::app::{App, PlaceView};
use crate::keys::step::StepDirection;
use crate::runs::schedule::FRAME_INTERVAL;

/// The value of `Player::speed` that means 1x. The user chooses from 1 to 32, which is 0.25x to 8x.
const NORMAL_SPEED: u32 = 4;

impl App {
    pub(in crate::app) fn advance_playback(&mut self, elapsed: Duration) {
        if self.player.playing && !self.has_popup() {
            self.play_for(elapsed.saturating_mul(self.speed()) / NORMAL_SPEED);
        }
    }

    /// The wall time until the next frame of playback is due.
    pub(in crate::app) fn time_to_next_frame(&self) -> Option<Duration> {
        if !self.player.playing || self.has_popup() {
            return None;
        }

        // While the picture stands still, no frame is needed until it changes.
        if let Some(OngoingPlayback { schedule, position }) = &self.place.playback
            && let Some(time_to_change) = schedule.next_change(position.played)
            && time_to_change > FRAME_INTERVAL
        {
            return Some(FRAME_INTERVAL.max(time_to_change * NORMAL_SPEED / self.speed()));
        }
        Some(FRAME_INTERVAL)
    }

    /// A move of a game ignores the user's speed.
    fn speed(&self) -> u32 {
        if self.active_view() == PlaceView::Game { NORMAL_SPEED } else { self.player.speed() }
    }

    pub(in crate::app) fn speed_factor(&self) -> f64 {
        f64::from(self.speed()) / f64::from(NORMAL_SPEED)
    }

    pub(in crate::app) fn change_speed(&mut self, way: StepDirection) {
        self.player.turn_speed(way);
        self.show_in_key_bar(format!("Playback speed: {}x.", self.speed_factor()));
    }
}
