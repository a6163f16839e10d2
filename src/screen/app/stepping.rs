//! Steps the clock of a lesson page. `<` and `>` always do that, and so do the arrows once the user has paused.
//!
//! A speaker may have nothing but arrows, and must be able to leave the page. So an arrow steps only up to a *limit*:
//! the page's start, its planned stop or its end. There it has its usual meaning, while the other arrow still steps.
//! A finished page has shown its outcome, so its planned stop is no limit.
//!
//! Suppose that a page has a planned stop at 30 s:
//!
//! | The speaker presses | Then | [`PlaybackState`] |
//! |---|---|---|
//! | `space` at 28 s | The run pauses | `Paused(User)` |
//! | `→` | The clock reads 29 s | `Paused(Step(Forward))` |
//! | `→` | The page is at its stop | `AtPlannedStop(Step(Forward))` |
//! | `→` at once | [The gate](super::gate) ignores the key, which may be held down | The same |
//! | `→` a second later | The run plays on | `Moving` |

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};
use retryscope_core::model::Time;

use super::App;
use crate::keys::step::StepDirection::{self, Back, Forward};
use crate::runs::clock;
use crate::runs::playback_state::{PlaybackState, StoppedBy};
use crate::runs::schedule::PlaybackRange;

/// `None` for any key but a plain `←` or `→`.
pub(super) const fn arrow_of(key: KeyEvent) -> Option<StepDirection> {
    match (key.code, key.modifiers) {
        (KeyCode::Left, KeyModifiers::NONE) => Some(Back),
        (KeyCode::Right, KeyModifiers::NONE) => Some(Forward),
        _ => None,
    }
}

// What an arrow means.
impl App {
    pub(super) fn arrow_steps_page(&self, arrow: StepDirection) -> bool {
        if !self.may_arrows_step_page() {
            return false;
        }
        let steps = match self.playback_state() {
            PlaybackState::Paused(StoppedBy::User | StoppedBy::Step(_)) => true,
            PlaybackState::AtPlannedStop(StoppedBy::Step(last_step)) => arrow != last_step,
            // A finished summary needs its arrows to select a run.
            PlaybackState::AtEnd(StoppedBy::User | StoppedBy::Step(_)) => {
                arrow == Back && !self.is_on_selectable_summary()
            }
            _ => false,
        };
        steps && (arrow == Forward || self.is_past_page_start())
    }

    /// Whether the latest step was in this arrow's direction, and has reached a limit.
    pub(super) fn has_arrow_reached_limit(&self, arrow: StepDirection) -> bool {
        let has_stepped = self.playback_state().stopped_by() == Some(StoppedBy::Step(arrow));
        has_stepped && self.may_arrows_step_page() && !self.arrow_steps_page(arrow)
    }

    fn may_arrows_step_page(&self) -> bool {
        let Some(lesson) = self.lesson_on_screen() else { return false };
        // The first `→` must start the talk, and the lock promises that a stray key changes nothing about the arrows.
        !lesson.is_title_page() && !lesson.locked && !self.has_popup() && self.can_page_play()
    }

    fn is_past_page_start(&self) -> bool {
        let start = self.lesson_or_quiz.page_start();
        let now = self.time_on_screen();
        // A message can be under way before the clock shows its first tick.
        let has_played = self.places.playhead().position().is_some_and(|position| !position.played.is_zero());
        now > start || (now == start && has_played && !self.is_at_planned_stop())
    }
}

// One step.
impl App {
    pub(super) fn step_clock(&mut self, way: StepDirection) {
        let runs = self.runs_on_clock();
        let target = match way {
            Forward => clock::next_stop(&runs, self.time_on_screen()),
            Back => clock::stop_before(&runs, self.time_on_screen()),
        };
        if self.is_on_lesson_page() { self.step_page(way, target) } else { self.seek(target) }
    }

    /// A step lands on any limit that lies on its way. Only a step from that limit passes it.
    fn step_page(&mut self, way: StepDirection, next_tick_or_event: Time) {
        let schedule = self.schedule_from(Time::ZERO);
        let target = match way {
            Forward if !self.playback_state().is_at_end() => next_tick_or_event.min(schedule.range().end),
            Back if self.is_past_page_start() => next_tick_or_event.max(self.lesson_or_quiz.page_start()),
            Forward | Back => next_tick_or_event,
        };
        if let Some(reason) = self.reason_not_to_seek(target) {
            return self.show_in_key_bar(reason);
        }

        if self.step_reaches_planned_stop(way, target, schedule.range()) {
            self.wait_at_planned_stop(schedule);
        } else {
            self.seek(target);
        }
        self.places.playhead_mut().mark_stopped_by(StoppedBy::Step(way));
    }

    fn step_reaches_planned_stop(&self, way: StepDirection, target: Time, page: PlaybackRange) -> bool {
        let Some(stop) = page.stop else { return false };
        let reaches_stop = match way {
            Forward => !self.has_reached_planned_stop() && stop.at <= target,
            Back => (target..self.time_on_screen()).contains(&stop.at),
        };
        reaches_stop && self.is_page_unfinished()
    }
}
