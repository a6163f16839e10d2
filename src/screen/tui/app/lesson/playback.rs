//! The clock during a lesson: animating it to a page's moment, skipping the animation, and stepping by ticks.

use std::time::Duration;

use crate::lesson::{Code, View};
use crate::model::{Scenario, TICK, Time};
use crate::tui::app::run::CodeSubject;
use crate::tui::app::{App, SaveRequest, Screen, StatusMessage};
use crate::tui::choice::StepDirection;
use crate::tui::clock;
use crate::tui::compare::CompareBy;
use crate::tui::keymap::Action;
use crate::tui::lesson::PageKind;

/// The speed of an animation, in real time.
struct Pace {
    /// The longest time for which the clock moves.
    moving_secs: u64,
    /// The pause at each event.
    pause: Duration,
    /// The limit for all pauses together.
    pauses_max: Duration,
}

/// A page turn is brief, because its narration is already on screen.
const PAGE_TURN: Pace =
    Pace { moving_secs: 1, pause: Duration::from_millis(150), pauses_max: Duration::from_millis(500) };
/// An answer pauses long enough to read the caption of each event.
const ANSWER: Pace = Pace { moving_secs: 3, pause: Duration::from_secs(2), pauses_max: Duration::from_secs(8) };

/// A page turn animates at most this much simulated time. The player visits every tick, and a run can last for days.
const PAGE_TURN_MAX_MS: u64 = 180_000;

impl App {
    /// Whether the clock is moving to the current page's moment.
    pub fn is_animating(&self) -> bool {
        self.lesson().is_some() && self.player.playing
    }

    /// Whether an answer page is animating. The answer stays hidden until the animation ends.
    pub fn is_playing_answer(&self) -> bool {
        self.is_animating() && self.lesson.page().kind == PageKind::Answer
    }

    /// Whether the user has stepped the clock away from the current page's moment.
    pub fn is_stepped(&self) -> bool {
        self.lesson().is_some() && self.screen == Screen::Run && !self.player.playing && self.at != self.page_time()
    }

    /// Ends a running animation on a key press. Returns `true` if the key should do nothing else.
    pub(in crate::tui::app) fn skip_animation(&mut self, action: Option<Action>) -> bool {
        // Turning back must not reveal the answer first.
        if !self.is_animating() || action == Some(Action::PageBack) {
            return false;
        }
        self.step(self.page_time());
        match action {
            Some(Action::Nth(_)) => self.lesson.page().kind != PageKind::Question,
            None | Some(Action::PageForward | Action::Fault(_) | Action::Close) => true,
            Some(_) => false,
        }
    }

    /// Steps the clock by one tick, but not past an open question, which would give the answer away.
    pub(super) fn tick_in_lesson(&mut self, way: StepDirection) {
        if self.slide().is_some() {
            return;
        }
        let target = match way {
            StepDirection::Forward => clock::next_stop(&self.visible_runs(), self.at),
            StepDirection::Back => clock::stop_before(&self.visible_runs(), self.at),
        };
        if self.lesson.page().kind == PageKind::Question && target > self.page_time() {
            self.told = Some(StatusMessage::Elsewhere("Make your prediction, then turn the page.".to_owned()));
        } else {
            self.step(target);
        }
    }

    /// Turns to the next page and animates the clock to its moment.
    pub(in crate::tui::app) fn page_forward(&mut self) {
        if !self.lesson.forward() {
            return;
        }
        let start = self.animation_start();
        self.show_page();
        match self.lesson.page().kind {
            PageKind::Answer => self.animate_from(start, &ANSWER),
            PageKind::Results if self.lesson.is_quiz() => self.save = Some(SaveRequest::Quiz),
            _ if self.slide().is_some() => {}
            _ if self.screen == Screen::Run && !self.lesson.is_quiz() => self.animate_from(start, &PAGE_TURN),
            _ => {}
        }
    }

    /// The start time of the new page's animation. Call this while the previous page's run is still open.
    fn animation_start(&self) -> Time {
        let beat = self.lesson.beat();
        if self.lesson.page().kind == PageKind::Answer {
            return if *self.page_scenario() == beat.scenario { beat.at } else { Time::ZERO };
        }
        let continues = *self.trace().scenario() == beat.scenario && self.at <= beat.at;
        let start = if continues { self.at } else { Time::ZERO };
        start.max(Time::from_ms(beat.at.as_ms().saturating_sub(PAGE_TURN_MAX_MS)))
    }

    /// Rewinds the clock to `start` and plays it back to its current position.
    fn animate_from(&mut self, start: Time, pace: &Pace) {
        let end = self.at;
        if start >= end {
            return;
        }
        let next_event = |at: &Time| clock::next_event(&self.visible_runs(), *at).filter(|next| *next < end);
        let events = std::iter::successors(Some(start), next_event).count();
        let pause = pace.pause.min(pace.pauses_max / u32::try_from(events).unwrap_or(u32::MAX));
        let ticks = (end - start).as_ms() / TICK.as_ms();
        self.at = start;
        self.player.play_until(end, ticks.div_ceil(pace.moving_secs), pause);
        // The first event of a new run has not been on screen yet.
        if start == Time::ZERO {
            self.player.dwell();
        }
    }

    /// Shows the current page without animation.
    pub(in crate::tui::app) fn show_page(&mut self) {
        // Reopening also resets the summary to the four strategies and four faults that the narration refers to.
        self.open_anew(&self.page_scenario().clone());
        self.step(self.page_time());
        let code = self.lesson.staging().code.as_ref();
        self.run.shows_code = code.is_some();
        if code == Some(&Code::Service) {
            // Exploring this page's run continues with the same code.
            self.run.code = CodeSubject::Service { previous: None };
        }
        match self.lesson.beat().screen {
            View::Run => self.screen = Screen::Run,
            View::Summary => self.screen = Screen::Summary,
            View::CompareStrategies => self.compare(self.grid.chosen, CompareBy::Strategies),
            View::CompareFaults => self.compare(self.grid.chosen, CompareBy::Faults),
        }
    }

    fn page_scenario(&self) -> &Scenario {
        let beat = self.lesson.beat();
        match (&beat.question, self.lesson.page().kind) {
            (Some(question), PageKind::Answer) => question.reveal_run.as_ref().unwrap_or(&beat.scenario),
            _ => &beat.scenario,
        }
    }

    fn page_time(&self) -> Time {
        let beat = self.lesson.beat();
        let time = match (&beat.question, self.lesson.page().kind) {
            (Some(question), PageKind::Answer) => question.reveal_at,
            _ => beat.at,
        };
        time.min(self.trace().end())
    }
}
