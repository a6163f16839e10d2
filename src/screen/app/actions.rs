//! Gives an action to the open screen or, if that has no use for it, applies its app-wide meaning.
//!
//! For example, the summary uses `Move` for its cursor. It ignores `Theme`, so the app switches the theme.

use retryscope_core::internal::challenge::Game;
use retryscope_core::model::Time;

use super::{App, Layer};
use crate::keys::Action;
use crate::keys::step::StepDirection;
use crate::runs::clock;
use crate::screens::reply::SaveRequest;

impl App {
    pub(super) fn act(&mut self, action: Action) {
        // Esc on a lesson page opens the page's run. In case that was an accident, PgUp and PgDn return to the page.
        // They stop doing so once the user explores the run, for example by picking a fault.
        self.forget_way_back_if_run_is_used(action);

        // An *observed* run comes from a real client, and has some keys of its own. For example, in `retryscope lab`,
        // `End` follows the live traffic.
        let is_handled_by_observed_run = self.act_on_observed(action);
        if is_handled_by_observed_run {
            return;
        }
        if action == Action::Close {
            return self.handle_escape();
        }

        // The summary hides its cursor while its runs play. So an arrow, a digit or Enter first skips to their end.
        let needs_cursor = matches!(action, Action::Move(_) | Action::Nth(_) | Action::Open);
        if self.shows_summary() && needs_cursor {
            self.finish_playback();
        }

        let game_time_before = self.current_game().map(Game::now);
        let screen = Layer::Screen(self.active_view());
        let is_handled_by_screen = self.offer_to_layer(screen, action);
        if !is_handled_by_screen {
            return self.apply_shared_action(action);
        }

        // In the game, a player's move can let time pass, for example from 0 s to 30 s. Play that time as an animation.
        // A player moves with Enter or a digit, or skips to the next timer with `]`.
        let may_be_game_move = matches!(action, Action::Open | Action::Nth(_) | Action::JumpToEvent(_));
        if may_be_game_move && let Some(start) = game_time_before {
            self.animate_game_move(start);
        }
    }

    /// The actions that screens share: moving the clock, changing a setting, and opening another screen.
    fn apply_shared_action(&mut self, action: Action) {
        let at = self.time_on_screen();
        match action {
            // A step goes to the nearest *stop*, which is a whole second or an event.
            Action::StepClock(StepDirection::Forward) => self.seek(clock::next_stop(&self.runs_on_clock(), at)),
            Action::StepClock(StepDirection::Back) => self.seek(clock::stop_before(&self.runs_on_clock(), at)),
            // A jump goes straight to the nearest event, however many seconds away it is.
            Action::JumpToEvent(StepDirection::Forward) => {
                self.seek(clock::next_event(&self.runs_on_clock(), at).unwrap_or(at));
            }
            Action::JumpToEvent(StepDirection::Back) => {
                self.seek(clock::event_before(&self.runs_on_clock(), at).unwrap_or(at));
            }
            Action::Start => self.seek(Time::ZERO),
            Action::End => self.seek(self.end_of_visible_runs()),
            Action::Play => self.toggle_playback(),
            Action::Replay => self.replay(),
            Action::Speed(direction) => self.change_speed(direction),

            Action::Future => self.set_wants_future_events(!self.wants_future_events()),
            Action::Code => self.place.run.shows_code = !self.place.run.shows_code,
            Action::Contract(direction) => self.cycle_contract(direction),
            Action::ResetContract => self.switch_contract(self.grid().scenario_as_opened().contract.clone()),
            Action::Theme => self.look.theme = self.look.theme.next(),
            // Shows or hides the presenter's notes.
            Action::Notes => self.notes = !self.notes,
            Action::LargeType => self.toggle_letter_size(),
            // The event loop then writes the run as an HTML page.
            Action::Save => self.save_request = Some(SaveRequest::Page),

            // An action such as `WhatIf` opens its screen. Any other action does nothing.
            _ => self.open_screen(action),
        }
    }
}
