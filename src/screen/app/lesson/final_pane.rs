//! The summary as the lesson's last page. It is the same pane that `s` opens, and also turns pages.
//!
//! `grid.choice` is the selected cell. Strategies are the columns, so strategy 0 is the left edge.

use super::Progress;
use crate::app::{App, Layer, Origin, Place, View};
use crate::frame::input::StatusMessage;
use crate::keys::{Action, Direction};
use crate::lesson::state::LessonState;
use crate::runs::grid::Cell;
use crate::screens::reply::Reply;
use crate::screens::summary;

impl App {
    /// Whether the lesson is on its last summary, in which a run can be selected.
    pub(crate) fn is_on_final_pane(&self) -> bool {
        self.lesson().is_some_and(LessonState::offers_next_steps)
    }

    /// Whether `←` leaves the summary instead of selecting a run. Some clickers send only arrows, so a speaker who came
    /// from a page, or with `→` from the end of a run, needs `←` to go back. Once the user has moved the selection, `←`
    /// leaves only from the first column.
    pub(in crate::app) fn left_leaves_summary(&self) -> bool {
        let is_over_page =
            self.place_below().is_some_and(|below| below.view() == View::Page) && !self.is_over_summary();
        let has_way_back = self.lesson().is_some() || is_over_page || matches!(self.place.origin, Origin::EndOfRun);
        has_way_back && (!self.place.is_selecting || self.grid().choice.strategy == 0)
    }

    pub(in crate::app) fn act_in_summary(&mut self, action: Action) -> Reply {
        if action == Action::Move(Direction::Left) && self.lesson().is_none() && self.left_leaves_summary() {
            return Reply::Close;
        }
        let before = self.grid().choice;
        let reply = summary::actions::act(&mut self.place.grid, action);
        self.place.is_selecting |= self.grid().choice != before;
        reply
    }

    /// Returns whether the action was handled.
    pub(in crate::app) fn act_on_final_pane(&mut self, action: Action) -> bool {
        let Cell { strategy, fault } = self.place.grid.choice;
        let is_unmoved = !self.place.is_selecting;
        let is_rightmost = strategy + 1 == self.place.grid.strategies.len();
        let is_lowest = fault + 1 == self.place.grid.faults.len();
        let has_next_page = self.talk.lesson.next_index().is_some();
        match action {
            // Some clickers send arrows, so those turn the page until the speaker starts to select, and at the edges.
            Action::Move(Direction::Left) if self.left_leaves_summary() => {
                // On a page that has played, "back" would first rewind to its pause for the speaker. Skip that.
                self.place.progress = Progress::Skipped;
                self.act(Action::PageBack);
            }
            Action::Move(Direction::Right) if has_next_page && (is_unmoved || is_rightmost) => {
                self.act(Action::PageForward);
            }
            Action::Move(Direction::Up) if fault == 0 && (strategy == 0 || is_rightmost) => self.act(Action::PageBack),
            Action::Move(Direction::Down) if is_lowest && has_next_page => self.act(Action::PageForward),
            Action::Move(_) | Action::Nth(_) => return self.act_in(Layer::Place(View::Summary), action),
            Action::Open => self.open_selected_run(),
            Action::Summary if !self.talk.lesson.is_advanced() => {
                let hint = "This is the summary. Enter opens the selected run.";
                self.told = Some(StatusMessage::Elsewhere(hint.to_owned()));
            }
            // These change the runs, so the page's text would be wrong. They open a separate summary over the page.
            Action::EveryStrategy | Action::EveryFault | Action::Contract(_) => {
                self.push(Place::new(View::Summary, self.grid().clone(), self.at()));
                return self.act_in(Layer::Place(View::Summary), action);
            }
            Action::ResetContract => {}
            _ => return self.act_in_lesson(action),
        }
        true
    }
}
