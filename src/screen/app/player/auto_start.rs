//! The animations that start without the play key: the title page, a move in a game, and a run with the player's fix.
//!
//! They are off at first, because a program that draws single frames, such as a test, needs each picture in its final
//! state.

use std::time::Duration;

use retryscope_core::model::Time;

use crate::app::{App, PlaceView};
use crate::runs::pace::Pace;
use crate::runs::schedule::{PlaybackRange, PlaybackSchedule};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::app) enum AutoStart {
    Off,
    On,
}

impl App {
    /// Turns these animations on.
    pub(crate) fn enable_animation(&mut self) {
        self.auto_start = AutoStart::On;
        if self.is_on_title_page_with_run() {
            self.play_page();
        }
    }

    /// Animates a game's last move, which the user made at the time `from`.
    pub(in crate::app) fn animate_game_move(&mut self, from: Time) {
        if self.auto_start == AutoStart::Off {
            return;
        }
        let Some(game) = self.current_game() else { return };
        let to = if game.is_over() { game.trace().end() } else { game.now() };
        let schedule = PlaybackSchedule::new(&[game.trace()], Pace::MOVE, PlaybackRange::between(from, to));
        let already_played = Duration::ZERO;
        self.play_schedule(schedule, already_played);
    }

    /// In some levels, the player fixes a strategy by choosing from a list of settings. Each choice replays the run.
    pub(in crate::app) fn replay_if_level_asks_for_fix(&mut self) {
        // A player in a browser gets this one animation, although the others are off there.
        let may_start = self.auto_start == AutoStart::On || self.is_seat();
        // The player can swap the list for the full editor, which does not replay.
        let is_on_list = self.active_view() == PlaceView::Fix && self.challenges().shows_fix_it_view();
        if may_start && is_on_list {
            self.replay();
        }
    }
}
