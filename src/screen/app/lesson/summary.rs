//! The keys of the summary, the table of runs with a column for each strategy and a row for each fault.
//!
//! The summary is a screen of its own, and also appears on lesson pages. The last such page is *selectable*: the arrows
//! move a cursor, `grid.choice`, as on that screen. But some presenters' clickers send only arrows, so those must turn
//! the page too:
//!
//! | Key | Turns | If the cursor |
//! |---|---|---|
//! | `←` | back | has not moved yet, or is in the first column |
//! | `→` | forward | has not moved yet, or is in the last column |
//! | `↑` | back | is in a top corner |
//! | `↓` | forward | is in the last row |

use super::Progress;
use crate::app::{App, Layer, Origin, Place, View};
use crate::keys::{Action, Direction};
use crate::lesson::state::LessonState;
use crate::runs::grid::Cell;
use crate::screens::reply::Reply;
use crate::screens::summary;

impl App {
    /// Whether the lesson is on its last summary, in which a run can be selected.
    pub(crate) fn is_on_selectable_summary(&self) -> bool {
        self.lesson_if_on_page().is_some_and(LessonState::is_on_selectable_summary)
    }

    /// Whether `←` leaves the summary instead of moving the cursor. The rule in the table also applies to the summary
    /// screen, if it was opened at the end of a run, or from any page but the selectable summary.
    pub(in crate::app) fn left_arrow_leaves_summary(&self) -> bool {
        let came_from_page = self.place_below().is_some_and(|below| below.view() == View::Page);
        let came_from_summary = self.is_over_summary();
        let came_from_run = matches!(self.place.origin, Origin::EndOfRun);
        let has_way_back = self.is_on_page() || came_from_run || (came_from_page && !came_from_summary);
        has_way_back && (!self.place.has_moved_summary_cursor || self.grid().choice.strategy == 0)
    }

    pub(in crate::app) fn act_in_summary(&mut self, action: Action) -> Reply {
        if action == Action::Move(Direction::Left) && !self.is_on_page() && self.left_arrow_leaves_summary() {
            return Reply::Close;
        }
        let before = self.grid().choice;
        let reply = summary::actions::act(&mut self.place.grid, action);
        self.place.has_moved_summary_cursor |= self.grid().choice != before;
        reply
    }

    /// Returns whether the action was handled.
    pub(in crate::app) fn act_on_selectable_summary(&mut self, action: Action) -> bool {
        let Cell { strategy, fault } = self.place.grid.choice;
        let is_unmoved = !self.place.has_moved_summary_cursor;
        let is_rightmost = strategy + 1 == self.place.grid.strategies.len();
        let is_lowest = fault + 1 == self.place.grid.faults.len();
        let is_in_top_corner = fault == 0 && (strategy == 0 || is_rightmost);
        let has_next_page = self.lesson_or_quiz.next_index().is_some();

        match action {
            Action::Move(Direction::Left) if self.left_arrow_leaves_summary() => {
                // On a page that has played, "back" would first rewind to its pause for the speaker. Skip that.
                self.place.progress = Progress::Skipped;
                self.act(Action::PageBack);
            }
            Action::Move(Direction::Right) if has_next_page && (is_unmoved || is_rightmost) => {
                self.act(Action::PageForward);
            }
            Action::Move(Direction::Up) if is_in_top_corner => self.act(Action::PageBack),
            Action::Move(Direction::Down) if is_lowest && has_next_page => self.act(Action::PageForward),

            Action::Move(_) | Action::Nth(_) => return self.act_in(Layer::Place(View::Summary), action),
            Action::Open => self.open_selected_run(),
            Action::Summary if !self.lesson_or_quiz.is_advanced() => {
                self.show_hint("This is the summary. Enter opens the selected run.");
            }
            // These change the runs, so the page's text would be wrong. They open a separate summary over the page.
            Action::EveryStrategy | Action::EveryFault | Action::Contract(_) => {
                self.push(Place::new(View::Summary, self.grid().clone(), self.clock_time()));
                return self.act_in(Layer::Place(View::Summary), action);
            }
            // The page's own contract never changes, so there is nothing to reset.
            Action::ResetContract => {}
            _ => return self.act_in_lesson(action),
        }
        true
    }
}
