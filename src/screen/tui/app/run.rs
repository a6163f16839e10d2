//! Actions on the run screen: selectors, mouse clicks, the Code pane, and moving to and from the summary.

use super::{App, Screen};
use crate::model::{Strategy, Time};
use crate::tui::choice::{StepDirection, wrapping_step};
use crate::tui::grid::Cell;
use crate::tui::keymap::{Action, Context};

/// The target of a mouse click.
#[derive(Clone, Copy, Debug)]
pub(in crate::tui) enum Click {
    Action(Action),
    /// An option of a selector, or a cell of the summary.
    Run(Cell),
}

#[derive(Debug, Default)]
pub(super) struct RunState {
    /// Whether the code replaces the timeline, in a terminal too small for both.
    pub(super) shows_code: bool,
    /// The strategy before the last switch.
    pub(super) previous_strategy: Option<Strategy>,
    pub(super) is_from_summary: bool,
}

impl App {
    /// Returns whether the action was handled.
    pub(super) fn act_on_run(&mut self, action: Action) -> bool {
        let Cell { strategy, fault } = self.grid.chosen;
        let strategies = self.grid.strategies.len();
        let faults = self.grid.faults.len();
        let is_at_end = self.at >= self.end_of_run() && !self.is_observed();
        match action {
            Action::Nth(strategy) => self.choose(Cell { strategy, fault }),
            Action::Tab(way) => self.choose(Cell { strategy: wrapping_step(strategy, strategies, way), fault }),
            Action::Fault(way) => self.choose(Cell { strategy, fault: wrapping_step(fault, faults, way) }),
            Action::Tick(StepDirection::Forward) | Action::Event(StepDirection::Forward) if is_at_end => {
                self.show_summary();
            }
            Action::Summary => self.show_summary(),
            Action::Close if self.returns_to_summary() => self.show_summary(),
            Action::Close => return self.go_back(),
            _ => return false,
        }
        true
    }

    /// Opens the summary with the current run selected.
    fn show_summary(&mut self) {
        self.leave();
        self.screen = Screen::Summary;
        self.grid.choice = self.grid.chosen;
        self.run.is_from_summary = false;
    }

    /// Opens the run that is selected in the summary. The clock restarts, unless that run was left midway.
    pub(super) fn open_selected_run(&mut self) {
        let previous = self.grid.chosen;
        self.screen = Screen::Run;
        self.choose(self.grid.choice);
        if self.grid.chosen != previous || self.at >= self.end_of_run() {
            self.step(Time::ZERO);
        }
        self.run.is_from_summary = true;
    }

    /// Whether Esc leads back to the summary.
    pub(in crate::tui) const fn returns_to_summary(&self) -> bool {
        self.run.is_from_summary
    }

    pub(in crate::tui) fn click(&mut self, click: Click) {
        match click {
            Click::Action(action) => _ = self.apply(Some(action)),
            Click::Run(_) if self.is_locked() => {}
            Click::Run(cell) if self.screen == Screen::Summary => {
                self.apply(None);
                if self.lesson().is_some() {
                    self.apply(Some(Action::Summary));
                }
                self.grid.choice = cell;
                self.apply(Some(Action::Open));
            }
            Click::Run(cell) => {
                self.apply(None);
                if self.lesson().is_some() {
                    self.step(Time::ZERO);
                }
                self.leave();
                self.choose(cell);
                self.update_tasks();
                self.sync_phones();
            }
        }
    }

    /// Whether the current screen can show the strategy's code.
    pub(in crate::tui) fn has_code(&self) -> bool {
        self.screen == Screen::Run && !self.is_observed() && !matches!(self.context(), Context::Details | Context::Menu)
    }

    pub(in crate::tui) fn shows_code(&self) -> bool {
        self.run.shows_code && self.has_code()
    }

    /// The strategy that the code is compared with. In the lesson, a strategy is compared with its predecessor only
    /// while it is new.
    pub(in crate::tui) fn previous_strategy(&self) -> Option<&Strategy> {
        let Some(lesson) = self.lesson() else { return self.run.previous_strategy.as_ref() };
        if lesson.is_quiz() {
            return None;
        }
        let current = &self.trace().scenario().strategy;
        let mut earlier = lesson.lesson.beats[..=lesson.page().beat].iter().rev().map(|beat| &beat.scenario.strategy);
        let previous = earlier.find(|strategy| *strategy != current)?;
        let is_new = earlier.all(|strategy| strategy != current);
        is_new.then_some(previous)
    }
}
